#!/usr/bin/env python3
"""Does the same small jobs in a bucket and in one with ten times the files: benches/versions/growth.py WIZEFS [EARLIER_WIZEFS]

All buckets take turns. TMPDIR chooses the disk. WIZEFS_FILES (10000) is the size of the small bucket, and WIZEFS_LOAD_ROUNDS (7) the number of rounds.
"""

import hashlib
import json
import os
import random
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

FILES = int(os.environ.get("WIZEFS_FILES", "10000"))
ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "7"))
RANDOM = random.Random(1)


def path_of(number: int) -> str:
    """Folders have 20 files."""
    return f"d{number // 500}/e{number // 20 % 25}/f{number}.txt"


class Root:
    """A node with the mounted bucket b."""

    def __init__(self, program: str, folder: Path) -> None:
        self.program = program
        self.folder = folder
        self.mount = folder / "root/mnt/b"

    def run(self, *line: str) -> str:
        env = os.environ | {"WIZEFS_LISTEN": "off", "WIZEFS_GRPC_LISTEN": "off"}
        command = [self.program, "--root", str(self.folder / "root"), *line]
        done = subprocess.run(command, env=env, cwd=self.folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{command}: {done.stderr}")
        return done.stdout

    def timed(self, *line: str) -> float:
        begun = time.monotonic()
        self.run(*line)
        return (time.monotonic() - begun) * 1000

    def write(self, number: int) -> bytes:
        content = RANDOM.randbytes(1024)
        (self.mount / path_of(number)).write_bytes(content)
        return content

    def sync(self) -> str:
        """Returns the last block."""
        return str(json.loads(self.run("sync", "--json"))["height"])


@contextmanager
def new_root(program: str, files: int) -> Iterator[Root]:
    with tempfile.TemporaryDirectory(prefix="wizefs-growth-") as folder:
        root = Root(program, Path(folder))
        root.run("create", "b", "--mount")
        try:
            for number in range(files):
                (root.mount / path_of(number)).parent.mkdir(parents=True, exist_ok=True)
                root.write(number)
            root.sync()
            root.run("list", "b/d0/e0", "--at", "now")
            yield root
        finally:
            root.run("stop")


def diff(root: Root, number: int) -> float:
    before = root.sync()
    root.write(number)
    return root.timed("diff", "b", before, root.sync())


def export(root: Root, number: int) -> float:
    return root.timed("export", "b/d0/e1", f"package-{number}.zip")


def search(root: Root, number: int) -> float:
    content = root.write(number)
    root.sync()
    return root.timed("search", hashlib.sha256(content).hexdigest())


def settings(root: Root, number: int) -> float:
    root.write(number)
    root.sync()
    return root.timed("bucket", "versions", "b")


def erase(root: Root, number: int) -> float:
    root.write(number)
    root.sync()
    return root.timed("forget", "--content", f"b/{path_of(number)}", "--yes")


def mount_after_kill(root: Root, number: int) -> float:
    pid = json.loads(root.run("status", "--json"))["node"]["pid"]
    file = os.open(root.mount / path_of(number), os.O_WRONLY | os.O_APPEND)
    os.write(file, b"unfinished")
    os.kill(pid, signal.SIGKILL)
    while os.path.exists(f"/proc/{pid}/exe"):
        time.sleep(0.01)

    # The mount is dead, so the close fails.
    try:
        os.close(file)
    except OSError:
        subprocess.run(["fusermount3", "-uz", root.mount], check=False, capture_output=True)
    took = root.timed("mount", "b")
    root.sync()
    return took


def save(root: Root, _number: int) -> float:
    root.write(7)
    return root.timed("sync")


def upload(root: Root, number: int) -> float:
    """The kilobytes of the new objects in the store."""
    store = root.folder / "store"
    root.run("sync", "--offsite")
    before = {path: path.stat().st_mtime_ns for path in store.rglob("*")}
    root.write(500 + number * 1000)
    root.run("sync", "--offsite")

    new = [path for path in store.rglob("*") if path.is_file() and before.get(path) != path.stat().st_mtime_ns]
    return sum(path.stat().st_size for path in new) / 1000


def compare(name: str, job: Callable[[Root, int], float], roots: list[Root]) -> None:
    """Print the medians for each small and large bucket, and their ratio."""
    rounds = [[job(root, number) for root in roots] for number in range(ROUNDS)]
    medians = [statistics.median(results) for results in zip(*rounds, strict=True)]

    pairs = zip(medians[::2], medians[1::2], strict=True)
    print(f"| {name} | " + " | ".join(f"{few:,.0f} | {many:,.0f} | {many / few:.1f}" for few, many in pairs) + " |")
    print(f"  the first round: {[round(result) for result in rounds[0]]}", file=sys.stderr, flush=True)


def main() -> None:
    programs = [os.path.abspath(program) for program in sys.argv[1:]] or sys.exit(__doc__)
    with ExitStack() as stack:
        roots = [stack.enter_context(new_root(program, files)) for program in programs for files in (FILES, FILES * 10)]
        print("| ms |" + f" {FILES:,} files | {FILES * 10:,} files | ratio |" * len(programs))
        print("|---|" + "--:|--:|--:|" * len(programs))

        compare("`diff` of one change", diff, roots)
        compare("`export` of a folder with 20 files", export, roots)
        compare("`search` for a hash", search, roots)
        compare("`bucket versions`", settings, roots)
        compare("`forget --content` of one file", erase, roots)
        compare("`mount` after a kill", mount_after_kill, roots)

        for root in roots:
            root.run("bucket", "versions", "b", "present", "--yes")
        compare("a save and `sync` in mode `present`", save, roots)

        for root in roots:
            root.run("offsite", "add", str(root.folder / "store"), "--recovery", "rescue")
        compare("kB uploaded for such a save", upload, roots)


if __name__ == "__main__":
    main()
