"""Checks a proof of ownership with only docs/FORMAT.md. proof_checker.py calls this for such a proof."""
import hashlib

from format_checker import Reader, check_row, proven, rows_of, sha256
from proof_checker import Refused, need, number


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


def ownership(text, vkey, digest):
    """Section 8: the block, the present key of the owner, and the users."""
    head, _, rest = text.partition("\n\n")
    lines = head.split("\n")
    need(len(lines) > 3 and lines[0] == "wizefs.invalid/state-proof@v1" and lines[1].startswith("block "), "first lines")
    need(lines[2] == "token " + digest.hex(), "another content")
    block, coinbase, rows = number(lines[1][6:]), proven(rest, vkey)[2], rows_of(lines[3:])
    need(coinbase["op"] == "coinbase" and coinbase["height"] == block + 1, "coinbase")

    def value_of(row):
        need(rows and rows[0][0] == row, "a row is missing")
        return check_row(*rows.pop(0), coinbase["state"])

    r = Reader(value_of(b"t" + digest) or b"")
    need(r.uint(1) == 1, "version of a token")
    _mint, key, _size, _blake3, _title, _seats = r.take(32), r.take(64), r.uint(8), r.take(32), r.bytes(), r.uint(1)
    users = "".join(f" user {r.take(20).hex()} until {r.uint(8)}" for _ in range(r.uint(4)))
    r.end()
    while later := next_key(value_of(b"w" + hashlib.new("ripemd160", sha256(key)).digest())):
        key = later
    need(not rows, "more rows")
    return f"block {block} owner {key.hex()}{users}"


def verdict(text, vkey, digest):
    try:
        return "ok " + ownership(text, vkey, digest)
    except Refused as why:
        return f"refused: {why}"
