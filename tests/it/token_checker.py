"""Reads a proof of ownership with only docs/FORMAT.md. proof_checker.py calls this for such a proof."""
import hashlib

from c2sp_log import need
from format_checker import Reader, State, id_of, sha256


def next_key(value):
    """Section 6, row `w`: the key that replaced this one, or None."""
    if value is None:
        return None
    r = Reader(value)
    need(r.uint(1) == 1, "version of a key's row")
    r.take(64)
    handover = r.opt(lambda: r.take(256))
    r.end()
    return handover and handover[64:128]


def ownership(text: str) -> tuple[State, bytes, str]:
    """Section 8: the proof, the SHA-256 of the content, and a line with the block, the present key of the owner, and the users."""
    state = State(text, "token")
    digest = id_of(state.subject[0])
    r = Reader(state.value_of(b"t" + digest) or b"")
    need(r.uint(1) == 1, "version of a token")
    _mint, key, _size, _blake3, _title, _seats = r.take(32), r.take(64), r.uint(8), r.take(32), r.bytes(), r.uint(1)
    users = "".join(f" user {r.take(20).hex()} until {r.uint(8)}" for _ in range(r.uint(4)))
    r.end()
    while later := next_key(state.value_of(b"w" + hashlib.new("ripemd160", sha256(key)).digest())):
        key = later
    state.end()
    return state, digest, f"block {state.block} owner {key.hex()}{users}"
