"""Ends the processes and mounts that a chapter leaves, also after a failure."""

import contextlib
import ctypes
import os
import shutil
import signal
import subprocess
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36


def adopt_orphans() -> None:
    """Become the parent of each node that a command leaves in the background."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot become a subreaper")


def children() -> list[int]:
    return [int(pid) for pid in Path(f"/proc/self/task/{os.getpid()}/children").read_text().split()]


def mounts_below(folder: Path) -> list[Path]:
    table = Path("/proc/self/mountinfo").read_text(errors="replace")
    mountpoints = [Path(line.split(" ")[4]) for line in table.splitlines()]
    return [mountpoint for mountpoint in mountpoints if mountpoint.is_relative_to(folder)]


def remove(folder: Path) -> None:
    while pids := children():
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        for pid in pids:
            with contextlib.suppress(ChildProcessError):
                os.waitpid(pid, 0)
    for mountpoint in mounts_below(folder):
        subprocess.run(["fusermount3", "-u", "-z", "--", mountpoint], check=True)
    # Some folders are write-protected.
    subprocess.run(["chmod", "-R", "u+rwX", folder], check=True)
    shutil.rmtree(folder)
