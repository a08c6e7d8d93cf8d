"""Takes a content out of packs with only section 12 of docs/FORMAT.md: pack_reader.py FOLDER BLAKE3 OUTPUT.

It compares each piece with its id. The caller compares the whole content, because BLAKE3 is slow in Python.
"""
import functools
import re
import struct
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from blake3_hash import blake3

HEADER = struct.Struct("<4sB32sI4s")
ENTRY = struct.Struct("<32sQ")
BYTES, ZSTD, LIST = range(3)


def records(pack: bytes) -> Iterator[tuple[bytes, int, bytes]]:
    """The id, kind and body of each record whose header is intact."""
    at = pack.find(b"wzv1")
    while 0 <= at <= len(pack) - HEADER.size:
        _, kind, record_id, length, check = HEADER.unpack_from(pack, at)
        if blake3(pack[at : at + 41])[:4] == check:
            yield record_id, kind, pack[at + HEADER.size : at + HEADER.size + length]
            at += HEADER.size + length - 1
        at = pack.find(b"wzv1", at + 1)


class Packs:
    def __init__(self, folder: Path) -> None:
        self.records: dict[bytes, list[tuple[int, bytes]]] = defaultdict(list)
        for path in folder.iterdir():
            if re.fullmatch("[0-9]+-[0-9a-f]{16}", path.name):
                for record_id, kind, body in records(path.read_bytes()):
                    self.records[record_id].append((kind, body))
        self.content = functools.cache(self.read)

    def read(self, record_id: bytes) -> bytes | None:
        if record_id == blake3(b""):
            return b""
        found = (self.unpacked(record_id, kind, body) for kind, body in self.records[record_id])
        return next((content for content in found if content is not None), None)

    def unpacked(self, record_id: bytes, kind: int, body: bytes) -> bytes | None:
        if kind == LIST:
            parts = [(self.content(below), size) for below, size in ENTRY.iter_unpack(body)]
            whole = [part for part, size in parts if part is not None and len(part) == size]
            return b"".join(whole) if len(whole) == len(parts) else None
        if kind == ZSTD:
            body = subprocess.run(["zstd", "-dcq"], input=body, capture_output=True, check=False).stdout
        return body if blake3(body) == record_id else None


if __name__ == "__main__":
    wanted = Packs(Path(sys.argv[1])).content(bytes.fromhex(sys.argv[2]))
    if wanted is None:
        sys.exit("the packs do not have it")
    Path(sys.argv[3]).write_bytes(wanted)
