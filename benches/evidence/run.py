#!/usr/bin/env python3
"""Compares packages with bagit-python, and a mount that records names with one that does not: benches/evidence/run.py WIZEFS [PART...]

The parts are small, large and who. Without one, all are measured. TMPDIR chooses the disk, which needs 8 GiB. Needs bagit.py in PATH
(pip install bagit). WIZEFS_FILES (100000), WIZEFS_LOAD_MIB (1024) and WIZEFS_LOAD_ROUNDS (3) change how long it takes.
"""

import math
import os
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from functools import partial
from pathlib import Path

FILES = int(os.environ.get("WIZEFS_FILES", "100000"))
MIB = int(os.environ.get("WIZEFS_LOAD_MIB", "1024"))
ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "3"))
RANDOM = random.Random(1)
WIZEFS = str(Path(sys.argv[1]).resolve())
ENVIRONMENT = os.environ | {"WIZEFS_LISTEN": "off", "WIZEFS_GRPC_LISTEN": "off", "w": WIZEFS}


def measure(script: str, folder: Path) -> tuple[float, float]:
    """The seconds of a script, and the most megabytes that one of its processes has needed."""
    os.sync()
    start = time.monotonic()
    with tempfile.TemporaryFile() as log:
        process = subprocess.Popen(["sh", "-ec", script], cwd=folder, env=ENVIRONMENT, stdout=log, stderr=log)
        _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            log.seek(0)
            sys.exit(f"{script} has failed: {log.read()[-2000:].decode(errors='replace')}")
    return time.monotonic() - start, usage.ru_maxrss * 1024 / 1e6


def fill(folder: Path, files: int, size: int) -> None:
    for number in range(files):
        path = folder / f"folder-{number // 100:04}" / f"document-{number:06}.bin"
        path.parent.mkdir(parents=True, exist_ok=True)
        # In pieces, because a child process inherits the peak of this one's memory.
        with path.open("wb") as file:
            file.writelines(RANDOM.randbytes(min(size - at, 1 << 20)) for at in range(0, size, 1 << 20))


def show(name: str, ours: list[float], theirs: list[float], rest: str = "") -> None:
    ratios = [one / other for one, other in zip(ours, theirs, strict=True)]
    seconds = f"{statistics.median(ours):.2f} s beside {statistics.median(theirs):.2f} s"
    print(f"  {name:22} {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})  {seconds}  {rest}", flush=True)


def package(work: Path, files: int, size: int) -> None:
    """The command is the node, so its memory includes that."""
    fill(work / "docs", files, size)
    measure("$w --root root create docs --from docs; $w --root root export docs first; rm -r first", work)
    scripts = {
        "bag": "cp -r docs bag; bagit.py --quiet --sha256 bag; sync -f bag",
        "export to a folder": "$w --root root export docs case",
        "export to an archive": "$w --root root export docs case.zip",
        "validate": "bagit.py --quiet --validate bag",
        "check the folder": "$w --root root verify case --export",
        "check the archive": "$w --root root verify case.zip --export",
    }
    seconds, megabytes = defaultdict(list), defaultdict(list)
    for _ in range(ROUNDS):
        for name, script in scripts.items():
            took, needed = measure(script, work)
            seconds[name].append(took)
            megabytes[name].append(needed)
        measure("rm -r bag case case.zip", work)
    print(f"{files} files of {size} bytes: time beside cp -r and bagit.py, or beside bagit.py --validate")
    for name in list(scripts)[1:3] + list(scripts)[4:]:
        show(name, seconds[name], seconds["bag" if name.startswith("export") else "validate"], f"{max(megabytes[name]):.0f} MB")


def show_pairs(name: str, ours: list[float], theirs: list[float]) -> None:
    """The median of many ratios, and the interval that has the true median with a confidence of 95 %."""
    ratios = sorted(one / other for one, other in zip(ours, theirs, strict=True))
    rank = max(0, math.floor((len(ratios) - 1.96 * math.sqrt(len(ratios))) / 2) - 1)
    interval = f"{ratios[rank]:.3f} to {ratios[-1 - rank]:.3f}"
    seconds = f"{statistics.median(ours):.2f} s beside {statistics.median(theirs):.2f} s"
    print(f"  {name:22} {statistics.median(ratios):.3f} ({interval})  {seconds}", flush=True)


def who(work: Path) -> None:
    """One mount does the same with names and without them in turns. Each time includes that the changes are final."""
    files = FILES // 100
    fill(work / "docs", files, 1024)
    measure("tar cf docs.tar docs", work)
    works = {
        f"unpack {files} files": "tar xf ../../../../docs.tar",
        f"{files // 10} programs": f"for n in $(seq {files // 10}); do mkdir $n; done",
    }
    print("time of a mount that records names, beside the same mount without them")
    try:
        measure("$w --root root create docs --versions off; $w --root root mount docs", work)
        for number, (name, script) in enumerate(works.items()):
            seconds = defaultdict(list)
            for turn in range(50 * ROUNDS):
                for setting in ("on", "off") if turn % 2 else ("off", "on"):
                    folder = work / "root/mnt/docs" / f"{number}-{turn}-{setting}"
                    folder.mkdir()
                    measure(f"$w --root root user record {setting}; $w --root root sync", work)
                    seconds[setting].append(measure(f"{script}; $w --root {work / 'root'} sync", folder)[0])
            show_pairs(name, seconds["on"], seconds["off"])
    finally:
        measure("$w --root root stop", work)


def main() -> None:
    parts = sys.argv[2:] or ["small", "large", "who"]
    jobs = {
        "small": partial(package, files=FILES, size=1024),
        "large": partial(package, files=8, size=(MIB << 20) // 8),
        "who": partial(who),
    }
    for job in (jobs[part] for part in parts):
        work = Path(tempfile.mkdtemp(prefix="wizefs-bench-"))
        try:
            job(work)
        finally:
            shutil.rmtree(work)


if __name__ == "__main__":
    main()
