"""Checks that a node which runs undisturbed does not need more and more."""

import contextlib
import itertools
import re
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

from .machine import Machine
from .system import require

SMALL_BYTES = 64 << 10
HASH_GROUP_BYTES = 16 << 10
# Packs are merged when 32 have one of two sizes. In a quiet bucket, that takes longer than the whole measurement.
UNMERGED_PACKS = 64
# What may be added over the whole period. For the counts, it is less than one a week.
ALLOWANCES = {"KiB of memory": 12 << 10, "threads": 4, "descriptors": 7, "small files": 7}
# Caches fill and are emptied, so the lowest values of two such periods are compared.
WINDOW_DAYS = 30
QUIET_DAYS = 3 * WINDOW_DAYS


def count_small_files(machine: Machine) -> int:
    """A present file may have one file of hashes, and a bucket some unmerged packs. Only further ones count."""
    count = 0
    packs: Counter[Path] = Counter()
    for file in machine.files():
        parts = file.relative_to(machine.root).parts
        try:
            size = file.lstat().st_size
        except FileNotFoundError:
            # The node removes files at any time.
            continue

        if "data" in parts:
            count -= size > HASH_GROUP_BYTES
        elif parts[0] == "versions":
            packs[file.parent] += size < SMALL_BYTES
        else:
            count += size < SMALL_BYTES
    return count + sum(max(0, small - UNMERGED_PACKS) for small in packs.values())


def identities(paths: Iterable[Path]) -> list[tuple[int, int]]:
    found = []
    for path in paths:
        # The node closes and removes files at any time.
        with contextlib.suppress(FileNotFoundError):
            status = path.stat()
            found.append((status.st_dev, status.st_ino))
    return found


def count_descriptors(machine: Machine, process: Path) -> int:
    """A mount caches one descriptor for each present file, up to a limit. Only further ones count."""
    opened = identities((process / "fd").iterdir())
    present = identities(machine.root.glob("buckets/*/data/**/*"))
    return len(opened) - len(set(opened) & set(present))


def measure(machine: Machine) -> dict[str, int]:
    assert machine.node
    process = Path(f"/proc/{machine.node.pid}")
    status = dict(re.findall(r"(\w+):\s+(\d+)", (process / "status").read_text()))
    return {
        "KiB of memory": int(status["RssAnon"]),
        "threads": int(status["Threads"]),
        "descriptors": count_descriptors(machine, process),
        "small files": count_small_files(machine),
    }


def check(usage: dict[str, list[dict[str, int]]]) -> None:
    """`usage` has the daily measurements of each machine."""
    grown = []
    for (name, days), (what, allowance) in itertools.product(usage.items(), ALLOWANCES.items()):
        values = [day[what] for day in days]
        first = min(values[:WINDOW_DAYS])
        last = min(values[-WINDOW_DAYS:])
        print(f"{name}: {first} {what} in the first quiet month, {last} in the last")
        if last > first + allowance:
            grown.append(f"{what} of {name}, day by day: {values}")
    require(not grown, "growth", "\n".join(grown))
