#!/usr/bin/env python3
"""Measures what keeping a destroyed content costs, in turns with an earlier program: benches/snapshots/keeping.py WIZEFS EARLIER

It needs root, because each round gets a new ext4 on a loop device. WIZEFS_FILES (10000) and WIZEFS_LOAD_ROUNDS (5)
change how long it takes.
"""

import json
import os
import sqlite3
import statistics
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from run import FILES, ROUNDS, Bucket, run, seconds

MIB = 1 << 20


@contextmanager
def disk(top: Path, size: int) -> Iterator[Path]:
    folder, image = top / "disk", top / "image"
    folder.mkdir(exist_ok=True)
    run("truncate", "-s", str(size), image)
    run("mkfs.ext4", "-q", "-m0", image)
    run("mount", "-o", "loop", image, folder)
    try:
        yield folder
    finally:
        # The process of the node ends a moment after `stop`.
        run("umount", "--lazy", folder)
        image.unlink()


@contextmanager
def adopted(folder: Path, program: str) -> Iterator[Bucket]:
    """The bucket with the files in `folder/files`."""
    bucket = Bucket(folder, program)
    bucket.mount.mkdir()
    run(*bucket.command, "create", "work", "--from", folder / "files")
    run(*bucket.command, "mount", "work", bucket.mount)
    try:
        bucket.sync()
        os.sync()
        yield bucket
    finally:
        run(*bucket.command, "stop")


def packed_bytes(bucket: Bucket) -> int:
    return sum(path.stat().st_size for path in bucket.packs.glob("*/[0-9]*"))


def remove(top: Path, program: str, count: int, size: int) -> tuple[float, float, int]:
    """The times until `rm -r` ends and until that is final, on a disk that is 70 % full, and the growth of the packs."""
    disk_size = max(count * size * 10 // 7, 1024 * MIB)
    with disk(top, disk_size) as folder:
        for number in range(count):
            path = folder / f"files/all/{number // 100}/{number}"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(os.urandom(size))
        run("fallocate", "-l", str(max(disk_size * 6 // 10 - count * size, 1)), folder / "other")

        with adopted(folder, program) as bucket:
            before = packed_bytes(bucket)
            removed = seconds(lambda: run("rm", "-r", bucket.mount / "all"))
            return removed, removed + seconds(bucket.sync), packed_bytes(bucket) - before


def removals(top: Path, programs: list[str]) -> None:
    for count, size in ((2 * FILES, 4096), (FILES // 20, 4 * MIB)):
        rounds = [[remove(top, program, count, size) for program in programs] for _ in range(ROUNDS)]
        own, earlier = ([statistics.median(it[side][at] for it in rounds) for at in range(3)] for side in range(2))
        print(
            f"remove {count} files of {size} B: {earlier[0] / own[0]:.2f} of the earlier speed ({own[0]:.2f} s), "
            f"{earlier[1] / own[1]:.2f} until final; the packs grow by {own[2]:.0f} B",
            flush=True,
        )


def repacking(top: Path, program: str) -> None:
    """What the node writes for a database whose versions have long filled their share."""
    with disk(top, 1024 * MIB) as folder:
        (folder / "files").mkdir()
        with adopted(folder, program) as bucket, closing(sqlite3.connect(bucket.mount / "db")) as db:
            db.execute("create table t(x)")
            db.executemany("insert into t values(randomblob(900))", [()] * 20000)
            pid = json.loads(run(*bucket.command, "status", "--json"))["node"]["pid"]

            def written_for_each(updates: int) -> float:
                before = int(Path(f"/proc/{pid}/io").read_text().split()[3])
                for number in range(updates):
                    db.execute("update t set x = randomblob(900) where rowid % 200 = ?", [number])
                    db.commit()
                    bucket.sync()
                return (int(Path(f"/proc/{pid}/io").read_text().split()[3]) - before) / updates / MIB

            _, with_room, _, when_full = map(written_for_each, (1, 10, 40, max(FILES // 100, 10)))
            print(f"a change of a database writes {with_room:.1f} MiB, and {when_full:.1f} MiB with a full share")


def main(program: str, earlier: str) -> None:
    os.environ.update(WIZEFS_LISTEN="off", WIZEFS_GRPC_LISTEN="off")
    with tempfile.TemporaryDirectory() as top:
        removals(Path(top), [os.path.abspath(program), os.path.abspath(earlier)])
        repacking(Path(top), os.path.abspath(program))


if __name__ == "__main__":
    main(*sys.argv[1:])
