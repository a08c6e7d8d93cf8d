"""Flip one bit of a file as a failing disk does. On tmpfs, a write to a mapped page that was read changes no time."""

import mmap
import os
import sys


def rot(path, offset, is_busy=False):
    with open(path, "r+b") as file, mmap.mmap(file.fileno(), 0) as pages:
        before = os.fstat(file.fileno())
        pages[offset] ^= 0x80
        assert is_busy or os.fstat(file.fileno()).st_mtime_ns == before.st_mtime_ns


if __name__ == "__main__":
    rot(sys.argv[1], int(sys.argv[2]), is_busy=sys.argv[3:] == ["busy"])
