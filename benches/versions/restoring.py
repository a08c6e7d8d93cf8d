#!/usr/bin/env python3
"""Measures how getting files back grows with the work around it: benches/versions/restoring.py WIZEFS

TMPDIR chooses the disk. WIZEFS_FILES (10000) is the larger number of deleted files, and of the snapshots in a year. WIZEFS_LOAD_ROUNDS (7) is
the number of rounds.
"""

import os
import shutil
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from growth import FILES, RANDOM, ROUNDS, Root, new_root, path_of

WRONG_CLOCK = Path(__file__).parents[2] / "tests/it/wrong_clock.c"
YEAR = 365 * 86400


def in_turns(name: str, first: Callable[[], float], second: Callable[[], float]) -> None:
    one, other = (statistics.median(times) for times in zip(*((first(), second()) for _ in range(ROUNDS)), strict=True))
    print(f"| {name} | {one:,.0f} ms | {other:,.0f} ms | {other / one:.1f} |", flush=True)


def undelete(root: Root, files: int) -> float:
    for folder in list(root.mount.iterdir()):
        shutil.rmtree(folder)
    root.sync()
    took = root.timed("restore", "b", "--deleted", "--last", "--yes")
    if not all((root.mount / path_of(number)).exists() for number in range(files)):
        sys.exit("not all files are back")
    root.sync()
    return took


def restore_note(root: Root) -> float:
    root.write(0)
    return root.timed("restore", f"b/{path_of(0)}", "--yes")


@contextmanager
def open_image(root: Root) -> Iterator[None]:
    """A virtual machine that writes to its disk ten times a second."""
    image = os.open(root.mount / "vm.img", os.O_RDWR | os.O_CREAT)
    os.truncate(image, 2 << 30)
    stopped = threading.Event()

    def run() -> None:
        while not stopped.wait(0.1):
            os.pwrite(image, os.urandom(4096), RANDOM.randrange(2000) * 4096)
            os.fdatasync(image)

    machine = threading.Thread(target=run)
    machine.start()
    try:
        yield
    finally:
        stopped.set()
        machine.join()
        os.unlink(root.mount / "vm.img")
        os.close(image)


def list_year(program: str) -> None:
    with TemporaryDirectory() as top:
        library, clock, history = (Path(top) / name for name in ("clock.so", "clock", "history"))
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, WRONG_CLOCK], check=True)
        clock.touch()
        history.mkdir()
        os.environ.update(LD_PRELOAD=str(library), CLOCK_FILE=str(clock))

        with new_root(program, 20) as root:
            for number in range(FILES):
                os.truncate(clock, number * YEAR // FILES)
                root.write(number % 20)
                root.sync()
            root.run("mount", "b", "--history", str(history))

            begun = time.monotonic()
            listed = subprocess.run(["ls", "-l", history], check=True, capture_output=True).stdout.count(b"@GMT")
            print(f"ls -l of the {listed} folders of a year with {FILES:,} snapshots: {time.monotonic() - begun:.2f} s")


def main(program: str) -> None:
    with new_root(program, FILES // 10) as few, new_root(program, FILES) as many:
        name = f"undelete {FILES // 10:,} files, and {FILES:,}"
        in_turns(name, lambda: undelete(few, FILES // 10), lambda: undelete(many, FILES))

    with new_root(program, 20) as alone, new_root(program, 20) as beside, open_image(beside):
        name = "restore a small file alone, and beside an open image of 2 GiB"
        in_turns(name, lambda: restore_note(alone), lambda: restore_note(beside))
    list_year(program)


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]))
