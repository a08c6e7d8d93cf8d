"""BLAKE3, written from its specification, because neither Python nor the package cryptography has it. It is slow."""
import functools
import struct

IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
PERMUTATION = (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)
COLUMNS = ((0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15))
DIAGONALS = ((0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14))
CHUNK_START, CHUNK_END, PARENT, ROOT = 1, 2, 4, 8
MASK = 0xFFFFFFFF


def compress(chaining: bytes, block: bytes, counter: int, flags: int) -> bytes:
    v = [*struct.unpack("<8I", chaining), *IV[:4], counter & MASK, counter >> 32, len(block), flags]
    m = struct.unpack("<16I", block.ljust(64, b"\0"))
    for _ in range(7):
        for step, (a, b, c, d) in enumerate(COLUMNS + DIAGONALS):
            for word, first, second in ((m[2 * step], 16, 12), (m[2 * step + 1], 8, 7)):
                v[a] = (v[a] + v[b] + word) & MASK
                v[d] = rotated(v[d] ^ v[a], first)
                v[c] = (v[c] + v[d]) & MASK
                v[b] = rotated(v[b] ^ v[c], second)
        m = tuple(m[at] for at in PERMUTATION)
    return struct.pack("<8I", *(v[at] ^ v[at + 8] for at in range(8)))


def rotated(word: int, bits: int) -> int:
    return (word >> bits | word << 32 - bits) & MASK


def subtree(data: bytes, first_chunk: int, flags: int) -> bytes:
    chaining = struct.pack("<8I", *IV)
    if len(data) > 1024:
        chunks = 1 << ((len(data) - 1) // 1024).bit_length() - 1
        halves = subtree(data[: chunks * 1024], first_chunk, 0) + subtree(data[chunks * 1024 :], first_chunk + chunks, 0)
        return compress(chaining, halves, 0, PARENT | flags)
    for at in range(0, max(len(data), 1), 64):
        ends = (CHUNK_START if at == 0 else 0) | (CHUNK_END | flags if at + 64 >= len(data) else 0)
        chaining = compress(chaining, data[at : at + 64], first_chunk, ends)
    return chaining


@functools.lru_cache(maxsize=1)
def blake3(data: bytes) -> bytes:
    return subtree(data, 0, ROOT)
