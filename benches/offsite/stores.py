#!/usr/bin/env python3
"""Measures an undelete from a store, a swap of two disks, and the memory of a second store: benches/offsite/stores.py WIZEFS WEED

The data are those of run.py. The bucket may keep 16 MiB here, so the deleted files come from the store. restic restores them from the same kind of
store, in turns. The bytes that are read pass the proxy, which is slow, so they are counted in a round of their own.

Needs restic. WIZEFS_FILES (10000), WIZEFS_LOAD_MIB (1024) and WIZEFS_LOAD_ROUNDS (3) change how long it takes. The memory is measured with ten
times as many files.
"""

import os
import random
import statistics
import sys
import tempfile
from pathlib import Path

from run import FILES, ROUNDS, Line, make_data, measured, new_bucket, resident


def bytes_below(folder: Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def take_traffic(folder: Path) -> tuple[int, int]:
    """The bytes that have been uploaded and downloaded since the last call."""
    sizes = [int(size) for size in (folder / "s3/traffic").read_text(encoding="ascii").split()]
    (folder / "s3/traffic").write_bytes(b"")
    return sum(sizes[::2]), sum(sizes[1::2])


def back_up_and_delete(program: str, store: str, data: Path, folder: Path) -> Line:
    """Returns the command of that root."""
    wizefs: Line = [program, "--quiet", "--root", folder / "root"]
    mount = folder / "root/mnt/work"
    measured([*wizefs, "create", "work", "--mount"], [*wizefs, "bucket", "versions", "work", "--space", "16M", "--yes"])
    measured([*wizefs, "offsite", "add", store, "--recovery", folder / "rescue"])
    measured(["cp", "-r", data, mount], [*wizefs, "sync", "--offsite"], ["rm", "-r", mount / data.name], [*wizefs, "sync", "--offsite"])
    return wizefs


def undelete(wizefs: Line, data: Path, folder: Path) -> float:
    seconds, _ = measured([*wizefs, "restore", f"work/{data.name}"])
    measured(["diff", "-r", data, folder / "root/mnt/work" / data.name], [*wizefs, "stop"])
    return seconds


def time_in_turns(program: str, weed: str, data: Path, is_s3: bool) -> tuple[float, float]:
    """The seconds of wizefs and of restic."""
    with new_bucket(weed, data.parent) as (bucket, _, folder):
        ours, theirs = (f"{bucket}/office", f"s3:{bucket}/restic") if is_s3 else (f"{folder}/office", f"{folder}/restic")
        seconds = undelete(back_up_and_delete(program, ours, data, folder), data, folder)
        restic: Line = ["restic", "--quiet", "--repo", theirs, "--no-cache", "--password-command", "echo bench"]
        measured([*restic, "init"], [*restic, "backup", data])
        return seconds, measured([*restic, "restore", "latest", "--target", folder / "new"])[0]


def share_read(program: str, weed: str, data: Path) -> float:
    """The bytes that an undelete downloads, as a multiple of those that were uploaded."""
    with new_bucket(weed, data.parent) as (_, proxied, folder):
        wizefs = back_up_and_delete(program, f"{proxied}/office", data, folder)
        stored, _ = take_traffic(folder)
        undelete(wizefs, data, folder)
        return take_traffic(folder)[1] / stored


def share_swapped(program: str, data: Path, folder: Path) -> float:
    """The most that a returning disk grows, as a multiple of what has changed. The changes do not compress."""
    wizefs: Line = [program, "--quiet", "--root", folder / "root"]
    place, drawer, mount = folder / "place", folder / "drawer", folder / "root/mnt/work"
    upload: Line = [*wizefs, "sync", "--offsite"]
    measured([*wizefs, "create", "work", "--mount"], [*wizefs, "bucket", "versions", "work", "--space", "16M", "--yes"], ["cp", "-r", data, mount])
    measured([*wizefs, "offsite", "add", place, "--as", "one", "--away", "14d", "--recovery", folder / "rescue"], upload)
    place.rename(drawer)
    measured([*wizefs, "offsite", "add", place, "--as", "two", "--away", "14d"], upload)

    generator = random.Random(1)
    shares: list[float] = []
    for week in range(3):
        changed = sum((mount / f"{week}-{number}.docx").write_bytes(generator.randbytes(200_000)) for number in range(100))
        measured(upload)
        before = bytes_below(drawer)
        place.rename(folder / "hand")
        drawer.rename(place)
        (folder / "hand").rename(drawer)
        measured(upload)
        shares.append((bytes_below(place) - before) / changed)
    measured([*wizefs, "stop"])
    return max(shares)


def memory_of_stores(program: str, folder: Path) -> list[float]:
    """The most MiB that a node has had after it has filled its first store, and then its second."""
    wizefs: Line = [program, "--quiet", "--root", folder / "root"]
    for number in range(10 * FILES):
        path = folder / f"many/{number // 100}/{number}.txt"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"{number}\n" * 100, encoding="ascii")
    measured([*wizefs, "create", "work", "--from", folder / "many"], [*wizefs, "sync", "--strict"], [*wizefs, "node"])

    peaks: list[float] = []
    additions: list[Line] = [[folder / "one", "--recovery", folder / "rescue"], [folder / "two", "--as", "two"]]
    for addition in additions:
        measured([*wizefs, "offsite", "add", *addition], [*wizefs, "sync", "--offsite"])
        peaks.append(resident(folder / "root", "VmHWM"))
    measured([*wizefs, "stop"])
    return peaks


def main() -> None:
    program, weed = sys.argv[1:]
    os.environ.update(WIZEFS_LISTEN="off", WIZEFS_GRPC_LISTEN="off")
    with tempfile.TemporaryDirectory(prefix="wizefs-stores-") as top:
        data = Path(top, "data")
        make_data(data)
        print("| undeleting from | wizefs | restic | wizefs / restic |\n|---|--:|--:|--:|")
        for name, is_s3 in [("a folder", False), ("SeaweedFS", True)]:
            rounds = [time_in_turns(program, weed, data, is_s3) for _ in range(ROUNDS)]
            own, other = (statistics.median(side) for side in zip(*rounds))
            ratios = sorted(one / two for one, two in rounds)
            print(f"| {name} | {own:.1f} s | {other:.1f} s | {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f}) |", flush=True)

        print(f"read / stored: {share_read(program, weed, data):.2f}", flush=True)
        with tempfile.TemporaryDirectory(dir=top) as folder:
            print(f"uploaded at a swap / changed: {share_swapped(program, data, Path(folder)):.2f}", flush=True)
        with tempfile.TemporaryDirectory(dir=top) as folder:
            first, second = memory_of_stores(program, Path(folder))
            print(f"most memory with one store and with two: {first:.0f} and {second:.0f} MiB")


if __name__ == "__main__":
    main()
