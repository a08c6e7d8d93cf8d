#!/usr/bin/env python3
"""Measures the cost of snapshots in one run: benches/snapshots/run.py WIZEFS [PART...]

The parts are speed, stall and size. Without one, all are measured. TMPDIR chooses the disk. Needs bindfs and
PostgreSQL. WIZEFS_FILES (10000) and WIZEFS_LOAD_ROUNDS (5) change how long it takes. WIZEFS_EARLIER names an earlier
program as a further peer.
"""

import bisect
import json
import os
import shutil
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from datetime import datetime
from pathlib import Path
from random import randrange

FILES = int(os.environ.get("WIZEFS_FILES", "10000"))
ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "5"))
IS_ROOT = os.getuid() == 0
NOBODY = 65534
PAGE = os.urandom(4096)


def run(*command: str | Path, user: int | None = None) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, user=user, cwd="/").stdout


def seconds(work: Callable[[], object]) -> float:
    begun = time.monotonic()
    work()
    return time.monotonic() - begun


class Bucket:
    """A mounted bucket with a node of its own."""

    def __init__(self, folder: Path, program: str) -> None:
        self.command: list[str | Path] = [program, "--root", folder / "root", "-q"]
        self.mount = folder / "mount"
        self.packs = folder / "root/versions"

    def sync(self) -> None:
        run(*self.command, "sync")

    def kept_bytes(self) -> int:
        return sum(path.stat().st_size for path in self.packs.rglob("*"))


@contextmanager
def mounted(folder: Path, program: str, versions: str = "on") -> Iterator[Bucket]:
    bucket = Bucket(folder, program)
    bucket.mount.mkdir(parents=True)
    run(*bucket.command, "create", "work", "--versions", versions)
    run(*bucket.command, "mount", "work", bucket.mount, *(["--allow-other"] if IS_ROOT else []))
    try:
        yield bucket
    finally:
        run(*bucket.command, "stop")


def commits(folder: Path, journal: str) -> float:
    with closing(sqlite3.connect(folder / "test.db", isolation_level=None)) as db:
        db.executescript(f"pragma journal_mode={journal}; pragma synchronous=normal; create table t(x)")
        count = FILES // (5 if journal == "wal" else 50)
        return seconds(lambda: [db.execute("insert into t values(randomblob(200))") for _ in range(count)])


def pgbench(folder: Path) -> float:
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
    user = NOBODY if IS_ROOT else None
    data = folder / "data"
    folder.chmod(0o777)

    with tempfile.TemporaryDirectory() as sockets:
        os.chmod(sockets, 0o777)
        run(programs / "initdb", "-D", data, "-A", "trust", "-N", user=user)
        run(programs / "pg_ctl", "-D", data, "-l", "/dev/null", "-o", f"-k {sockets} -h ''", "start", user=user)
        try:
            client: list[str | Path] = [programs / "pgbench", "-h", sockets, "postgres"]
            subprocess.run([*client, "-iq"], check=True, user=user, cwd="/", capture_output=True)
            return seconds(lambda: run(*client, "-n", "-c", "2", "-t", str(FILES // 10), user=user))
        finally:
            run(programs / "pg_ctl", "-D", data, "-m", "immediate", "stop", user=user)


def small_files(folder: Path) -> float:
    return seconds(lambda: [(folder / str(number)).write_bytes(PAGE) for number in range(FILES // 2)])


def removal(folder: Path) -> float:
    small_files(folder)
    return seconds(lambda: shutil.rmtree(folder))


def large_file(folder: Path) -> float:
    size = f"count={FILES // 80}"
    return seconds(lambda: run("dd", "if=/dev/zero", f"of={folder}/large", "bs=1M", size, "conv=fsync", "status=none"))


def random_writes(folder: Path) -> float:
    with open(folder / "pages", "wb", buffering=0) as file:
        file.write(PAGE * 4096)
        return seconds(lambda: [os.pwrite(file.fileno(), PAGE, n * 2477 % 4096 * 4096) for n in range(2 * FILES)])


WORK: dict[str, Callable[[Path], float]] = {
    "SQLite, WAL": lambda folder: commits(folder, "wal"),
    "SQLite, rollback journal": lambda folder: commits(folder, "delete"),
    "pgbench": pgbench,
    "create files of 4 KiB": small_files,
    "remove them at once": removal,
    "write a large file": large_file,
    "write 4 KiB at random": random_writes,
}


def speed(top: Path, program: str) -> None:
    with ExitStack() as stack:
        buckets = {"on": stack.enter_context(mounted(top / "on", program))}
        buckets["versions off"] = stack.enter_context(mounted(top / "off", program, "off"))
        if earlier := os.environ.get("WIZEFS_EARLIER"):
            buckets["earlier"] = stack.enter_context(mounted(top / "earlier", earlier))

        places = {name: bucket.mount for name, bucket in buckets.items()} | {"bindfs": top / "bindfs"}
        places["bindfs"].mkdir()
        run("bindfs", *([] if IS_ROOT else ["--no-allow-other"]), places["bindfs"], places["bindfs"])
        stack.callback(run, "fusermount3", "-uz", places["bindfs"])

        for title, work in WORK.items():
            times: dict[str, list[float]] = {name: [] for name in places}
            for name, place in list(places.items()) * ROUNDS:
                (place / "work").mkdir()
                times[name].append(work(place / "work"))
                shutil.rmtree(place / "work", ignore_errors=True)
                if name in buckets:
                    buckets[name].sync()
                os.sync()

            own = statistics.median(times.pop("on"))
            ratios = [f"{statistics.median(found) / own:.2f} of {name}" for name, found in times.items()]
            print(f"{title}: {', '.join(ratios)}", flush=True)


def print_stalls(title: str, bucket: Bucket, step: Callable[[], object]) -> None:
    """How long the step takes that spans the instant of a snapshot, beside any instant without snapshots."""
    ends = [time.time()]
    while ends[-1] < ends[0] + ROUNDS:
        step()
        ends.append(time.time())
    others = [ends[0] + ROUNDS * number / 1000 for number in range(1000)]

    snapshots: list[float] = []
    for _ in range(40 * ROUNDS):
        sync = subprocess.Popen([*bucket.command, "sync", "--json"], stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        ends.append(time.time())
        while sync.poll() is None:
            step()
            ends.append(time.time())
        snapshots.append(datetime.fromisoformat(json.loads(sync.communicate()[0])["snapshots"][0]["time"]).timestamp())

    for when, instants in (("at a snapshot", snapshots), ("otherwise", others)):
        spanning = [bisect.bisect(ends, instant) for instant in instants]
        stalls = [1000 * (ends[at] - ends[at - 1]) for at in spanning]
        worst = statistics.quantiles(stalls, n=100, method="inclusive")[-1]
        print(f"{title} {when}: median {statistics.median(stalls):.2f} ms, 99th percentile {worst:.2f} ms")


def stall(top: Path, program: str) -> None:
    with mounted(top, program) as bucket:
        with open(bucket.mount / "pages", "wb", buffering=0) as file:
            print_stalls("write of 4 KiB", bucket, lambda: os.pwrite(file.fileno(), PAGE, randrange(1024) * 4096))

        with closing(sqlite3.connect(bucket.mount / "db", isolation_level=None)) as db:
            db.executescript("pragma journal_mode=wal; pragma synchronous=off")
            db.execute("create table t(id integer primary key, x)")
            change = "replace into t values(abs(random()) % 20000, randomblob(200))"
            print_stalls("SQLite commit", bucket, lambda: db.execute(change))


def size(top: Path, program: str) -> None:
    """A snapshot after one change, with all files in one folder."""
    with mounted(top / "small", program) as small, mounted(top / "large", program) as large:
        buckets = {FILES: small, 10 * FILES: large}
        for count, bucket in buckets.items():
            for number in range(count):
                (bucket.mount / str(number)).touch()
            bucket.sync()

        before = {count: bucket.kept_bytes() for count, bucket in buckets.items()}
        times: dict[int, list[float]] = {count: [] for count in buckets}
        for number, (count, bucket) in enumerate(list(buckets.items()) * 10 * ROUNDS):
            (bucket.mount / str(number)).write_text("changed")
            times[count].append(seconds(bucket.sync))

        for count, bucket in buckets.items():
            each = (bucket.kept_bytes() - before[count]) // len(times[count])
            print(f"sync after one change in {count} files: {1000 * statistics.median(times[count]):.1f} ms, {each} B")


def main(program: str, *parts: str) -> None:
    os.environ.update(WIZEFS_LISTEN="off", WIZEFS_GRPC_LISTEN="off")
    for part in (speed, stall, size):
        if part.__name__ in parts or not parts:
            with tempfile.TemporaryDirectory() as top:
                os.chmod(top, 0o755)
                part(Path(top), os.path.abspath(program))


if __name__ == "__main__":
    main(*sys.argv[1:])
