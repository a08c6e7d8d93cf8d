"""The places in which sustained work is done. Each has a disk of its own, and a way to make the work last."""

import json
import os
import select
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

PASSWORD = "only for this benchmark"


def run(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, cwd="/").stdout


@dataclass
class Place:
    folder: Path
    # The commands that record the present files.
    recording: list[list[str | Path]]
    node: int | None = None

    def finish(self) -> None:
        """Return when everything is recorded, and on the disk."""
        for command in self.recording:
            run(*command)
        run("sync", "--file-system", self.folder.parent)


Opener = Callable[[Path], AbstractContextManager[Place]]


@contextmanager
def new_disk() -> Iterator[Path]:
    """As root, an empty ext4 with a journal. Otherwise an empty folder."""
    with tempfile.TemporaryDirectory() as top:
        disk, image = Path(top, "disk"), Path(top, "image")
        disk.mkdir()
        if os.getuid() != 0:
            (disk / "files").mkdir()
            yield disk
            return

        run("truncate", "--size", "24G", image)
        run("mkfs.ext4", "-q", "-O", "has_journal", "-E", "lazy_journal_init,nodiscard", image)
        # With direct access, the bytes are not cached a second time as those of the image.
        device = run("losetup", "--find", "--show", "--direct-io=on", image).strip()
        try:
            run("mount", "-o", "noinit_itable", device, disk)
        finally:
            # The device stays until it is unmounted.
            run("losetup", "--detach", device)
        try:
            (disk / "files").mkdir()
            yield disk
        finally:
            run("umount", "--lazy", disk)


@contextmanager
def plain(disk: Path) -> Iterator[Place]:
    yield Place(disk / "files", [])


@contextmanager
def restic(disk: Path) -> Iterator[Place]:
    (disk / "password").write_text(PASSWORD)
    command: list[str | Path] = ["restic", "-q", "-r", disk / "repository", "-p", disk / "password"]
    command += ["--cache-dir", disk / "cache"]
    run(*command, "init")
    yield Place(disk / "files", [[*command, "backup", disk / "files"]])


@contextmanager
def git(disk: Path) -> Iterator[Place]:
    command: list[str | Path] = ["git", "-C", disk / "files"]
    for setting in ("user.name=benchmark", "user.email=benchmark@example.org", "gc.auto=0", "maintenance.auto=false"):
        command += ["-c", setting]
    run(*command, "init", "-q")
    yield Place(disk / "files", [[*command, "add", "-A"], [*command, "commit", "-q", "--allow-empty", "-m", "state"]])


@contextmanager
def served(disk: Path, *command: str | Path) -> Iterator[Place]:
    """The mount that this command makes of the folder `backing`."""
    run(*command, disk / "backing", disk / "files")
    try:
        yield Place(disk / "files", [])
    finally:
        run("fusermount3", "-uz", disk / "files")


def bindfs(disk: Path) -> AbstractContextManager[Place]:
    (disk / "backing").mkdir()
    return served(disk, "bindfs", "--no-allow-other")


def gocryptfs(disk: Path) -> AbstractContextManager[Place]:
    (disk / "backing").mkdir()
    (disk / "password").write_text(PASSWORD)
    command: list[str | Path] = ["gocryptfs", "-q", "-passfile", disk / "password"]
    run(*command, "-init", disk / "backing")
    return served(disk, *command)


@contextmanager
def bucket(disk: Path, program: str, is_encrypted: bool) -> Iterator[Place]:
    """A mounted bucket with the default settings. It is verified at the end."""
    (disk / "password").write_text(PASSWORD)
    command: list[str | Path] = [program, "--root", disk / "root", "-q"]
    unlock: list[str | Path] = ["--passfile", disk / "password"] if is_encrypted else []
    run(*command, "create", "work", *(["--encrypt"] if is_encrypted else []), *unlock)
    run(*command, "mount", "work", disk / "files", *unlock)

    node = json.loads(run(*command, "status", "--json"))["node"]["pid"]
    ended = os.pidfd_open(node)
    try:
        yield Place(disk / "files", [[*command, "sync", "--strict"]], node)
        run(*command, "verify", "work")
    finally:
        run(*command, "stop")
        select.select([ended], [], [])
        os.close(ended)
