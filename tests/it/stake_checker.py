"""Reads the line of a stake key with only docs/FORMAT.md, sections 4 and 15. c2sp_policy.py calls this."""
from datetime import UTC, datetime
from typing import NamedTuple

from c2sp_log import Checkpoint, Refused, need
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from format_checker import Reader, sha256

STAKE_PREFIX = b"wizefs stake v1\0"
PRECOMMIT, STAKED = 3, 3
PLACES = {"in": "in that block", "earlier": "in an earlier block", "before-switch": "from before the switch to stake"}
# The last second of the year 9999.
LATEST = 253_402_300_799


class Voters(NamedTuple):
    hash: bytes
    since: int
    """The size of the log after the block that brought them."""
    members: list[tuple[bytes, int]]
    """The key and the weight of each."""


class Certificate(NamedTuple):
    round: int
    signatures: list[tuple[int, bytes]]
    """Each after the place of its voter."""


class Header(NamedTuple):
    hash: bytes
    chain: bytes
    height: int
    time: int
    first_index: int


class Certified(NamedTuple):
    block: int
    time: str
    percent: int
    entry: str


def voters_of(r: Reader) -> Voters:
    start = r.at
    _epoch, since = r.uint(8), r.uint(8)
    members = [(r.take(32), r.uint(8)) for _ in range(r.uint(4))]
    return Voters(sha256(r.data[start : r.at]), since, members)


def certificate_of(r: Reader) -> Certificate:
    return Certificate(r.uint(4), [(r.uint(1), r.take(64)) for _ in range(r.uint(4))])


def header_of(data: bytes, log: Checkpoint) -> Header:
    """It must be that of a block under stake which ends this log."""
    r = Reader(data)
    need(r.uint(1) == 1, "version of a header")
    chain, height, _previous, time, _sealer = r.take(32), r.uint(8), r.take(32), r.uint(8), r.take(64)
    first_index, _count, size, root = r.uint(8), r.uint(4), r.uint(8), r.take(32)
    _state, _stamp_bits, kind = r.take(32), r.uint(1), r.uint(1)
    need(kind == STAKED, "the block is not under stake")
    need((f"wizefs.invalid/{chain.hex()}", size, root) == log[:3], "the block is not that of the checkpoint")
    return Header(sha256(data), chain, height, time, first_index)


def value_of(block: bytes, voters_after: bytes) -> bytes:
    return sha256(b"wizefs value v1\0", block, voters_after)


def share_of(certificate: Certificate, voters: Voters, chain: bytes, height: int, value: bytes) -> int:
    """The percent of the weight that has precommitted the value. The certificate must be valid."""
    places = [place for place, _ in certificate.signatures]
    need(places == sorted(set(places)), "the places of a certificate do not ascend")
    need(all(place < len(voters.members) for place in places), "a place is not that of a voter")
    step = height.to_bytes(8, "little") + certificate.round.to_bytes(4, "little") + bytes([PRECOMMIT])
    message = b"wizefs vote v1\0" + chain + voters.hash + step + b"\x01" + value + b"\x00"
    for place, signature in certificate.signatures:
        try:
            Ed25519PublicKey.from_public_bytes(voters.members[place][0]).verify(signature, message)
        except InvalidSignature as error:
            raise Refused("signature of a voter") from error
    signed, total = sum(voters.members[place][1] for place in places), sum(weight for _, weight in voters.members)
    need(3 * signed > 2 * total, "no more than two thirds of the stake have signed")
    return 100 * signed // total


def place_of(index: int | None, first: Voters, header: Header) -> str:
    """A proof of growth has no index."""
    if index is None:
        return "earlier"
    if index < first.since:
        return "before-switch"
    return "earlier" if index < header.first_index else "in"


def certified(key: bytes, line: bytes, log: Checkpoint) -> Certified:
    """What a line says, after its key id. It must be valid for this stake key."""
    r = Reader(line)
    first = voters = voters_of(r)
    changes = [(r.uint(8), r.take(32), certificate_of(r), voters_of(r)) for _ in range(r.uint(4))]
    header, voters_after, last = header_of(r.take(239), log), r.take(32), certificate_of(r)
    r.end()
    need(key == STAKE_PREFIX + first.hash, "the first voters are not those of the stake key")
    for height, block, certificate, after in changes:
        share_of(certificate, voters, header.chain, height, value_of(block, after.hash))
        voters = after
    percent = share_of(last, voters, header.chain, header.height, value_of(header.hash, voters_after))
    time = datetime.fromtimestamp(min(header.time // 1_000_000, LATEST), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    return Certified(header.height, time, percent, place_of(log.index, first, header))


def in_words(block: int, time: str, percent: int, entry: str) -> str:
    return f"block {block} of {time} is signed by {percent} % of the stake; the entry is {PLACES[entry]}"
