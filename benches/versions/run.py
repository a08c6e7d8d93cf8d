#!/usr/bin/env python3
"""Compares kept versions with restic and borg in one run: benches/versions/run.py [WIZEFS [PART...]]

The parts are bytes, restore and million. Without one, all are measured. TMPDIR chooses the disk, which needs 8 GiB.
Needs git, restic and borg (Debian: apt-get install restic borgbackup). WIZEFS_FILES (10000), WIZEFS_LOAD_MIB (1024),
WIZEFS_TRANSACTIONS (1000000) and WIZEFS_LOAD_ROUNDS (3) change how long it takes.
"""

import json
import os
import random
import shutil
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

FILES = int(os.environ.get("WIZEFS_FILES", "10000"))
MIB = int(os.environ.get("WIZEFS_LOAD_MIB", "1024"))
TRANSACTIONS = int(os.environ.get("WIZEFS_TRANSACTIONS", "1000000"))
ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "3"))
PROJECT = Path(__file__).resolve().parents[2]
HEADER_BYTES = 45
# A record's row in the index has an id and a place. That of a list also has the list.
ROW_BYTES = 80
RANDOM = random.Random(1)
WORDS = ["".join(RANDOM.choices("etaoinshrdlu", k=RANDOM.randint(2, 9))) for _ in range(5000)]


def run(*command: str | Path, env: dict[str, str] | None = None, cwd: Path | None = None) -> str:
    done = subprocess.run(command, env=os.environ | (env or {}), cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{command}: {done.stderr}")
    return done.stdout


def seconds(work: Callable[[], object]) -> float:
    """The time until the result of some work is on the disk."""
    os.sync()
    begun = time.monotonic()
    work()
    os.sync()
    return time.monotonic() - begun


def files_in(folder: Path) -> list[Path]:
    return [path for path in folder.rglob("*") if path.is_file()]


def text(words: int) -> str:
    return " ".join(RANDOM.choices(WORDS, k=words))


class Stores:
    """One mounted bucket, and a repository of restic and one of borg for its files."""

    def __init__(self, folder: Path, program: str) -> None:
        self.folder = folder
        self.program = program
        self.mount = folder / "root/mnt/work"
        self.backing = folder / "root/buckets/work/data"
        self.saved = 0

    def wizefs(self, *line: str | Path) -> str:
        env = {"WIZEFS_LISTEN": "off", "WIZEFS_GRPC_LISTEN": "off"}
        return run(self.program, "--root", self.folder / "root", *line, env=env)

    def restic_command(self, *line: str | Path) -> list[str | Path]:
        places: list[str | Path] = ["--repo", self.folder / "restic", "--cache-dir", self.folder / "cache"]
        return ["restic", *places, "--password-command", "echo bench", *line]

    def restic(self, *line: str | Path) -> str:
        return run(*self.restic_command(*line), cwd=self.backing)

    def borg(self, *line: str, cwd: Path | None = None) -> str:
        env = {"BORG_REPO": str(self.folder / "borg"), "BORG_BASE_DIR": str(self.folder / "cache")}
        return run("borg", *line, env=env, cwd=cwd or self.backing)

    def begin(self) -> None:
        self.wizefs("create", "work", "--mount")
        self.restic("init")
        self.borg("init", "--encryption", "none")

    def sync(self) -> str:
        """Make everything final and kept. Returns the block."""
        return str(json.loads(self.wizefs("sync", "--strict", "--json"))["height"])

    def sizes(self) -> list[int]:
        ours = sum(pack_bytes(path) for path in files_in(self.folder / "root/versions") if path.name != "settings")
        theirs = [sum(path.stat().st_size for path in files_in(self.folder / name)) for name in ["restic", "borg"]]
        return [ours, *theirs]

    def save(self) -> list[int]:
        """Keep the present files in all three. Returns what each has then."""
        self.sync()
        self.saved += 1
        self.restic("backup", ".")
        self.borg("create", "--compression", "zstd,3", f"::{self.saved}", ".")
        return self.sizes()


def pack_bytes(path: Path) -> int:
    """The bytes of a pack and of its rows."""
    data = path.read_bytes()
    total, at = len(data), 0
    while at < len(data):
        length = int.from_bytes(data[at + 37 : at + 41], "little")
        total += ROW_BYTES + (length if data[at + 4] == 2 else 0)
        at += HEADER_BYTES + length
    return total


@contextmanager
def new_stores(program: str) -> Iterator[Stores]:
    with tempfile.TemporaryDirectory(prefix="wizefs-versions-") as folder:
        stores = Stores(Path(folder), program)
        try:
            stores.begin()
            yield stores
        finally:
            stores.wizefs("stop")


def measure(stores: Stores, name: str, changes: list[Callable[[], object]]) -> None:
    """Print the mean number of bytes that each store needs for one of these changes."""
    before = after = stores.sizes()
    for change in changes:
        change()
        after = stores.save()
    grown = [(new - old) / len(changes) / 1000 for old, new in zip(before, after, strict=True)]
    print(f"| {name} | " + " | ".join(f"{kb:,.0f} kB" for kb in grown) + f" | {grown[0] / min(grown[1:]):.2f} |")


def sources(stores: Stores) -> None:
    def checkout(commit: str) -> Callable[[], object]:
        env = {"GIT_INDEX_FILE": str(stores.folder / "index"), "GIT_WORK_TREE": str(stores.mount)}
        return lambda: run("git", "-C", PROJECT, "read-tree", "--reset", "-u", commit, env=env)

    first, *later = reversed(run("git", "-C", PROJECT, "rev-list", "--max-count", "51", "HEAD").split())
    measure(stores, "the sources of wizefs", [checkout(first)])
    measure(stores, f"each of {len(later)} commits", [checkout(commit) for commit in later])


def large_file(stores: Stores) -> None:
    path = stores.mount / "large"
    content = bytearray(b"".join(RANDOM.randbytes(1 << 20) for _ in range(MIB // 4)))

    def replace(length: int) -> None:
        at = RANDOM.randrange(len(content))
        content[at : at + length] = RANDOM.randbytes(100)
        path.write_bytes(content)

    measure(stores, f"{MIB // 4} MiB of random bytes", [lambda: path.write_bytes(content)])
    measure(stores, "overwrite 100 bytes", [lambda: replace(100)] * 5)
    measure(stores, "insert 100 bytes", [lambda: replace(0)] * 5)


def log_file(stores: Stores) -> None:
    def append(size: int) -> None:
        with (stores.mount / "log").open("a", encoding="ascii") as log:
            end = log.tell() + size
            while log.tell() < end:
                log.write(f"2026-12-{RANDOM.randint(10, 28)} INFO request {RANDOM.getrandbits(32):x} {text(6)}\n")

    append(20_000_000)
    stores.save()
    measure(stores, "append 20 kB to a log of 20 MB", [lambda: append(20_000)] * 10)


def database(stores: Stores) -> None:
    rows = MIB * 150

    def execute(statement: str, values: list[tuple[str, int]]) -> None:
        with closing(sqlite3.connect(stores.mount / "db")) as db, db:
            db.execute("create table if not exists notes (body text, id integer primary key)")
            db.executemany(statement, values)

    def fill() -> None:
        execute("insert into notes values (?, ?)", [(text(55), row) for row in range(rows)])

    def update() -> None:
        execute("update notes set body = ? where id = ?", [(text(50), RANDOM.randrange(rows)) for _ in range(20)])

    measure(stores, f"SQLite with {rows:,} rows", [fill])
    measure(stores, "change 20 rows", [update] * 5)


def stored_bytes(program: str) -> None:
    print("| | wizefs | restic | borg | wizefs / the smaller |\n|---|--:|--:|--:|--:|")
    for work in [sources, large_file, log_file, database]:
        with new_stores(program) as stores:
            work(stores)


def small_files(folder: Path) -> None:
    for number in range(FILES):
        (folder / str(number // 100)).mkdir(exist_ok=True)
        (folder / str(number // 100) / f"{number}.txt").write_text(text(RANDOM.randint(100, 2000)))


def large_files(folder: Path) -> None:
    for number in range(8):
        with (folder / f"{number}.bin").open("wb") as file:
            file.writelines(RANDOM.randbytes(1 << 20) for _ in range(MIB // 8))


def read_all(folder: Path) -> None:
    run("sh", "-c", "find . -type f -exec cat {} + > /dev/null", cwd=folder)


def restore_round(stores: Stores, block: str) -> dict[str, float]:
    """Bring all files back in each way once, and compare them."""
    out = stores.folder / "out"
    for path in files_in(stores.mount):
        path.write_bytes(b"encrypted by somebody else")
    stores.sync()
    times = {"restore": seconds(lambda: stores.wizefs("restore", "work", "--at", block, "--delete", "--yes"))}
    ways: dict[str, Callable[[], object]] = {
        "restore --to": lambda: stores.wizefs("restore", "work", "--at", block, "--to", out),
        "restic restore": lambda: stores.restic("restore", "latest", "--target", out),
        "borg extract": lambda: stores.borg("extract", "::1", cwd=out),
    }
    for name, way in ways.items():
        out.mkdir()
        times[name] = seconds(way)
        run("diff", "-r", out, stores.backing)
        shutil.rmtree(out)
    out.mkdir()
    stores.wizefs("mount", "work", out, "--at", block)
    times["read mount --at"] = seconds(lambda: read_all(out))
    stores.wizefs("unmount", f"work@{block}")
    with subprocess.Popen(stores.restic_command("mount", "--quiet", out), stdout=subprocess.DEVNULL) as restic:
        while restic.poll() is None and not (out / "snapshots/latest").exists():
            time.sleep(0.05)
        times["read restic mount"] = seconds(lambda: read_all(out / "snapshots/latest"))
        run("fusermount3", "-u", out)
    out.rmdir()
    return times


def restore(program: str) -> None:
    for name, fill in [(f"{FILES:,} small files", small_files), (f"{MIB} MiB in 8 files", large_files)]:
        with new_stores(program) as stores:
            fill(stores.mount)
            stores.save()
            block = stores.sync()
            rounds = [restore_round(stores, block) for _ in range(ROUNDS)]
        times = {way: statistics.median(one[way] for one in rounds) for way in rounds[0]}
        print(f"\n| {name} | seconds | speed beside restic |\n|---|--:|--:|")
        for way, took in times.items():
            restic = times["read restic mount" if way.startswith("read") else "restic restore"]
            print(f"| {way} | {took:.2f} | {restic / took:.2f} |")


def million(program: str) -> None:
    """A tenth of the transactions create files, and the others overwrite them."""
    with new_stores(program) as stores:
        paths = [stores.mount / str(number // 1000) / str(number) for number in range(TRANSACTIONS // 10)]
        blocks = []
        for version in range(10):
            for path in paths:
                if version == 0:
                    path.parent.mkdir(exist_ok=True)
                path.write_text(f"{path.name} {version}")
            blocks.append(stores.sync())
        size = json.loads(stores.wizefs("status", "--json"))["ledger"]["transactions"]

        def get(version: int) -> float:
            path = RANDOM.choice(paths)
            begun = time.monotonic()
            got = stores.wizefs("get", path.relative_to(stores.mount), "work", "-", "--at", blocks[version])
            if got != f"{path.name} {version}":
                sys.exit(f"{path} had {got!r}")
            return time.monotonic() - begun

        def mount(version: int) -> float:
            begun = time.monotonic()
            stores.wizefs("mount", "work", "--at", blocks[version])
            took = time.monotonic() - begun
            stores.wizefs("unmount", f"work@{blocks[version]}")
            return took

        print(f"\n| {size:,} transactions | seconds |\n|---|--:|")
        print(f"| the first `get --at` | {get(0):.3f} |")
        for name, work in [("get --at", get), ("mount --at", mount)]:
            times = [work(version) for version in range(10)]
            print(f"| `{name}`: median and slowest of 10 | {statistics.median(times):.3f}, {max(times):.3f} |")


def main() -> None:
    program = sys.argv[1] if len(sys.argv) > 1 else f"{os.environ['CARGO_TARGET_DIR']}/release/wizefs"
    parts = {"bytes": stored_bytes, "restore": restore, "million": million}
    for needed in ["git", "restic", "borg", program]:
        if not shutil.which(needed):
            sys.exit(f"missing: {needed}")
    print(run("restic", "version").split(" compiled")[0], run("borg", "--version").strip(), sep=", ")
    print(f"{os.cpu_count()} processors, load {os.getloadavg()[0]:.1f} before\n")
    for part in [parts.get(name) or sys.exit(__doc__) for name in sys.argv[2:] or parts]:
        part(os.path.abspath(shutil.which(program) or program))


if __name__ == "__main__":
    main()
