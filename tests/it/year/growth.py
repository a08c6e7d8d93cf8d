"""Checks that a node which runs undisturbed does not need more and more."""

import contextlib
import itertools
import re
from pathlib import Path

from .machine import Machine
from .system import require

SMALL_BYTES = 64 << 10
# What may be added over the whole period. For the counts, it is less than one a week.
ALLOWANCES = {"KiB of memory": 12 << 10, "threads": 4, "descriptors": 7, "small files": 7}
# Caches fill and are emptied, so the lowest values of two such periods are compared.
WINDOW_DAYS = 30
QUIET_DAYS = 3 * WINDOW_DAYS


def count_small_files(machine: Machine) -> int:
    count = 0
    for file in machine.files():
        # The node removes files at any time.
        with contextlib.suppress(FileNotFoundError):
            count += "data" not in file.relative_to(machine.root).parts and file.lstat().st_size < SMALL_BYTES
    return count


def count_descriptors(process: Path) -> int:
    """A mount caches one descriptor for each present file, up to a limit. Only further ones count."""
    targets = []
    for link in (process / "fd").iterdir():
        # The node closes files at any time.
        with contextlib.suppress(FileNotFoundError):
            targets.append(link.readlink())
    return len(targets) - len({target for target in targets if "data" in target.parts and target.exists()})


def measure(machine: Machine) -> dict[str, int]:
    assert machine.node
    process = Path(f"/proc/{machine.node.pid}")
    status = dict(re.findall(r"(\w+):\s+(\d+)", (process / "status").read_text()))
    return {
        "KiB of memory": int(status["RssAnon"]),
        "threads": int(status["Threads"]),
        "descriptors": count_descriptors(process),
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
