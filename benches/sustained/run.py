#!/usr/bin/env python3
"""Measures long work until all of it is recorded and on the disk: benches/sustained/run.py WIZEFS [WORD...]

wizefs takes turns with a plain folder, with such a folder and restic or git, with bindfs and with gocryptfs. Words choose
the jobs whose titles have them. TMPDIR chooses the disk; as root, each turn gets a new ext4 there. WIZEFS_FILES (50000),
WIZEFS_LOAD_MIB (2048) and WIZEFS_LOAD_ROUNDS (3) change how long it takes. WIZEFS_EARLIER names a further program.
"""

import os
import random
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import places
from places import Opener, Place, new_disk, run

FILES = int(os.environ.get("WIZEFS_FILES", "50000"))
LOAD_MIB = int(os.environ.get("WIZEFS_LOAD_MIB", "2048"))
ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "3"))
MIB = 1 << 20
LARGE_FILES = 8

# Gets a place and the folder with the sources, and returns seconds.
Job = Callable[[Place, Path], float]


def seconds(work: Callable[[], object]) -> float:
    begun = time.monotonic()
    work()
    return time.monotonic() - begun


def until_recorded(place: Place, work: Callable[[], object]) -> float:
    place.finish()
    return seconds(work) + seconds(place.finish)


def make_sources(top: Path) -> None:
    """Small files of 1 to 8 KiB in folders of 100, half of them text, and large files that cannot be compressed."""
    chance = random.Random(1)
    words = [chance.randbytes(chance.randint(1, 5)).hex() for _ in range(2000)]
    for name, count in (("small", FILES), ("few", FILES // 10)):
        for number in range(count):
            size = chance.randint(1024, 8192)
            text = " ".join(chance.choices(words, k=size // 7)).encode()
            path = top / name / str(number // 100) / str(number)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(text if number % 2 else chance.randbytes(size))

    (top / "large").mkdir()
    for number in range(LARGE_FILES):
        (top / "large" / str(number)).write_bytes(os.urandom(LOAD_MIB // LARGE_FILES * MIB))
    run("sync", "--file-system", top)


def copy(name: str, place: Place, sources: Path) -> float:
    # Bring the source into the kernel's cache.
    run("find", sources / name, "-type", "f", "-exec", "cksum", "{}", "+")
    return until_recorded(place, lambda: run("cp", "-r", sources / name, place.folder))


def append(place: Place, sources: Path) -> float:
    def add_lines() -> None:
        for path in place.folder.glob("few/*/*"):
            with path.open("ab", buffering=0) as file:
                file.write(b"one more line\n")

    run("cp", "-r", sources / "few", place.folder)
    return until_recorded(place, add_lines)


def edit(place: Place, sources: Path) -> float:
    with (place.folder / "image").open("wb") as image:
        for part in (sources / "large").iterdir():
            image.write(part.read_bytes())

    def change_page() -> None:
        with (place.folder / "image").open("r+b", buffering=0) as image:
            os.pwrite(image.fileno(), os.urandom(4096), LOAD_MIB * MIB // 2)

    return until_recorded(place, change_page)


def first_read(place: Place, sources: Path) -> float:
    def read() -> None:
        buffer = bytearray(MIB)
        with (place.folder / "new").open("rb", buffering=0) as file:
            while file.readinto(buffer):
                pass

    run("dd", f"if={sources}/large/0", f"of={place.folder}/new", "bs=1M", "conv=fsync", "status=none")
    return seconds(read)


def longest_save(place: Place, sources: Path) -> float:
    """Each of eight programs saves a page of its file five times a second, which is more than two cores can hash."""

    def save_often(number: int) -> float:
        def save() -> None:
            with (place.folder / str(number)).open("r+b", buffering=0) as file:
                os.pwrite(file.fileno(), os.urandom(4096), random.randrange(size // 4096) * 4096)

        longest = 0.0
        while time.monotonic() < end:
            longest = max(longest, seconds(save))
            time.sleep(0.2)
        return longest

    size = LOAD_MIB * MIB // 64
    for number in range(LARGE_FILES):
        (place.folder / str(number)).write_bytes(os.urandom(size))
    place.finish()

    end = time.monotonic() + LOAD_MIB / 40
    with ThreadPoolExecutor(LARGE_FILES) as programs:
        return max(programs.map(save_often, range(LARGE_FILES)))


def processor_seconds(pid: int) -> float:
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def print_footprint(opener: Opener, sources: Path) -> None:
    """The memory for the small files, and the processor time of the node when it has nothing left to do."""
    with new_disk() as disk, opener(disk) as place:
        if place.node is None:
            return
        copy("small", place, sources)
        peak_kib = int(Path(f"/proc/{place.node}/status").read_text().split("VmHWM:")[1].split()[0])

        pause = FILES / 1000
        time.sleep(pause)
        before = processor_seconds(place.node)
        time.sleep(pause)
        share = (processor_seconds(place.node) - before) / pause
        print(f"\nfootprint: at most {peak_kib // 1024} MiB for {FILES} files, and then {share:.2%} of a core")


def measure(job: Job, openers: dict[str, Opener], sources: Path) -> dict[str, float]:
    times: dict[str, list[float]] = {name: [] for name in openers}
    for name, opener in list(openers.items()) * ROUNDS:
        with new_disk() as disk, opener(disk) as place:
            times[name].append(job(place, sources))
    return {name: statistics.median(found) for name, found in times.items()}


def main(program: str, *words: str) -> None:
    os.environ.update(WIZEFS_LISTEN="off", WIZEFS_GRPC_LISTEN="off", WIZEFS_CHAIN_LISTEN="off")
    own: dict[str, Opener] = {
        "wizefs": partial(places.bucket, program=os.path.abspath(program), is_encrypted=False),
        "encrypted": partial(places.bucket, program=os.path.abspath(program), is_encrypted=True),
    }
    if earlier := os.environ.get("WIZEFS_EARLIER"):
        own["earlier"] = partial(places.bucket, program=os.path.abspath(earlier), is_encrypted=False)
    mounts = own | {"plain": places.plain, "bindfs": places.bindfs, "gocryptfs": places.gocryptfs}
    with_restic = mounts | {"restic": places.restic}
    everywhere = with_restic | {"git": places.git}

    jobs: list[tuple[str, Job, dict[str, Opener]]] = [
        (f"copy {LOAD_MIB} MiB in large files", partial(copy, "large"), with_restic),
        (f"copy {FILES} small files", partial(copy, "small"), everywhere),
        (f"append a line to {FILES // 10} files", append, everywhere),
        (f"change 4 KiB in {LOAD_MIB} MiB", edit, with_restic),
        ("first read of a new file", first_read, mounts),
        ("longest save under overload", longest_save, own),
    ]

    def is_wanted(title: str) -> bool:
        return not words or any(word in title for word in words)

    with tempfile.TemporaryDirectory() as top:
        make_sources(Path(top))
        print(f"| seconds | {' | '.join(everywhere)} |\n|---|{'--:|' * len(everywhere)}")
        for title, job, openers in jobs:
            if is_wanted(title):
                times = measure(job, openers, Path(top))
                cells = [f"{times[name]:.3g}" if name in times else "" for name in everywhere]
                print(f"| {title} | {' | '.join(cells)} |", flush=True)
        if is_wanted("footprint"):
            print_footprint(own["wizefs"], Path(top))


if __name__ == "__main__":
    main(*sys.argv[1:])
