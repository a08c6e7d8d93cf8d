"""A machine with its own disk and clock, which runs a node."""

import fcntl
import itertools
import json
import os
import struct
import subprocess
import uuid
from datetime import datetime
from pathlib import Path
from typing import Any

from .system import Clock, Result, Word, require, run, wait

BUCKETS = ["docs", "personnel"]
DISK_BYTES = 4 << 30
BLOCK_BYTES = 4096
FIBMAP = 1
FS_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = 2
PORTS = itertools.count(13000, 2)


class Machine:
    def __init__(self, name: str, program: Path, clock: Clock) -> None:
        self.name = name
        self.program = program
        self.folder = Path(name).absolute()
        self.image = self.folder / "image"
        self.disk = self.folder / "disk"
        self.root = self.disk / "root"
        self.srv = self.folder / "srv"
        self.port = next(PORTS)
        self.node: subprocess.Popen[bytes] | None = None
        self.installed = clock.now()
        self.launcher = [
            "env",
            f"LD_PRELOAD={Path.cwd()}/node_clock.so",
            f"CLOCK_FILE={self.folder}/clock",
            f"WIZEFS_ROOT={self.root}",
            f"WIZEFS_LISTEN=127.0.0.1:{self.port}",
            f"WIZEFS_PEER_LISTEN=127.0.0.1:{self.port + 1}",
            "WIZEFS_GRPC_LISTEN=off",
        ]

        self.disk.mkdir(parents=True)
        self.srv.mkdir()
        self.set_clock(clock)
        self.install_disk()

    def wizefs(self, *arguments: Word, check: bool = True) -> Result:
        return run(*self.launcher, self.program, *arguments, check=check)

    def lines(self, *arguments: Word) -> list[Any]:
        return [json.loads(line) for line in self.wizefs(*arguments, "--json").stdout.splitlines()]

    def ask(self, *arguments: Word) -> Any:
        return json.loads(self.wizefs(*arguments, "--json").stdout)

    def set_clock(self, clock: Clock) -> None:
        link = self.folder / "next-clock"
        link.symlink_to(clock.file)
        link.replace(self.folder / "clock")

    def install_disk(self) -> None:
        run("truncate", "--size", str(DISK_BYTES), self.image)
        run("mkfs.ext4", "-q", "-m0", f"-b{BLOCK_BYTES}", "-E", "lazy_journal_init", self.image)
        self.mount_disk()

    def mount_disk(self) -> None:
        run("mount", "-o", "loop,noinit_itable", self.image, self.disk)
        for bucket in BUCKETS:
            (self.disk / "srv" / bucket).mkdir(parents=True, exist_ok=True)
        run("mount", "--bind", self.disk / "srv", self.srv)

    def start(self) -> None:
        with (self.folder / "journal").open("ab") as journal:
            node = subprocess.Popen([*self.launcher, self.program, "node", "--fg"], stdout=journal, stderr=journal)
        self.node = node

        def is_starting() -> str:
            require(node.poll() is None, "remedies", f"the node of {self.name} does not start")
            return run("curl", "-sS", f"http://127.0.0.1:{self.port}/healthz", check=False).stderr

        wait("remedies", is_starting)

    def kill(self) -> None:
        if self.node:
            self.node.kill()
            self.node.wait()
        self.node = None

    def cut_power(self) -> None:
        """Everything that has not reached the disk is lost."""
        disk = os.open(self.disk, os.O_RDONLY)
        fcntl.ioctl(disk, FS_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        os.close(disk)

        self.kill()
        run("umount", "--lazy", "--no-canonicalize", self.srv)
        run("umount", "--lazy", "--no-canonicalize", self.disk)

    def power_on(self) -> None:
        wait("command", lambda: run("losetup", "--associated", self.image).stdout)

        # A node tells a power cut from a kill by this file. The office has its own /proc.
        boot_id = self.folder / str(uuid.uuid4())
        boot_id.write_text(f"{boot_id.name}\n")
        run("mount", "--bind", boot_id, "/proc/sys/kernel/random/boot_id")

        self.mount_disk()
        self.start()

    def destroy(self) -> None:
        self.cut_power()
        self.image.unlink()

    def fill_disk(self) -> None:
        # This fails when it has taken all the space.
        run("fallocate", "--length", str(DISK_BYTES), self.disk / "films", check=False)

    def flip_bit(self, file: Path, position: int) -> None:
        """Damage a file below its file system, so that no time stamp changes."""
        with file.open("rb") as opened, self.image.open("r+b", buffering=0) as image:
            os.fsync(opened)
            [block] = struct.unpack("i", fcntl.ioctl(opened, FIBMAP, struct.pack("i", position // BLOCK_BYTES)))
            offset = block * BLOCK_BYTES + position % BLOCK_BYTES

            [byte] = os.pread(image.fileno(), 1, offset)
            os.pwrite(image.fileno(), bytes([byte ^ 1]), offset)

    def files(self) -> list[Path]:
        return [Path(folder, name) for folder, _, names in os.walk(self.root) for name in names]

    def oldest_check(self, status: Any) -> float:
        """When the part that has waited longest had its last check. A check by hand counts too."""
        files = [self.root / "health.ledger-checked"]
        files += [self.root / "buckets" / bucket / "versions-checked" for bucket in BUCKETS]
        times = [int(file.read_text()) / 1e6 if file.exists() else self.installed for file in files]

        for bucket in status["buckets"]:
            checked = bucket.get("checked")
            times.append(datetime.fromisoformat(checked["time"]).timestamp() if checked else self.installed)
        return min(times)

    def suspicions(self) -> list[Any]:
        """The problems of the node, including those that it still tolerates."""
        book = self.root / "health.problems"
        entries = json.loads(book.read_text())["entries"] if book.exists() else []
        return [entry["problem"] for entry in entries if not entry["ended_us"]]
