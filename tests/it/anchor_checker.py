"""Reads the anchor line of a shard with only docs/FORMAT.md, sections 2 and 16. c2sp_policy.py calls this."""
import re
from datetime import UTC, datetime
from typing import NamedTuple

from c2sp_log import Checkpoint, Refused, checkpoint, included, need
from excerpt_checker import signed
from format_checker import sha256
from stake_checker import LATEST

SHARD, ANCHOR = 26, 1


class Anchor(NamedTuple):
    shard: str
    restarts: int
    time: str
    main: str


def anchor_id(main: str) -> bytes:
    return sha256(main.encode(), b"\n\xffwizefs anchor v1\0")[:4]


def utf8(data: bytes) -> str:
    try:
        return data.decode()
    except UnicodeDecodeError as error:
        raise Refused("an anchor is not UTF-8") from error


def anchor_in(main: str, line: bytes, log: Checkpoint) -> tuple[Anchor, Checkpoint]:
    """What a line says after its id, and the checkpoint of the main chain, which a policy must judge."""
    data, inner = included(utf8(line))
    need(inner.origin == main, "the anchor is in another log than its line says")
    entry = signed(data, main, (SHARD,))
    need(entry.tag == SHARD, "the entry of an anchor line is no anchor")
    r = entry.body
    shard = utf8(r.bytes())
    need(re.fullmatch("[A-Za-z0-9_][A-Za-z0-9._-]{0,254}", shard), "name of a shard")
    need(r.uint(1) == ANCHOR, "the entry of an anchor line is no anchor")
    restarts, anchored = r.uint(4), checkpoint(utf8(r.bytes()))
    r.take(32 * r.uint(4))
    r.end()
    need(anchored[:3] == log[:3], "the anchor is that of another checkpoint")
    time = datetime.fromtimestamp(min(entry.time, LATEST), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    return Anchor(shard, restarts, time, main), inner


def place_of(found: dict) -> str:
    """What follows the `ok` of a verdict."""
    anchor = found.get("anchor")
    return f" in shard {anchor['shard']}, anchored on {anchor['time']}" if anchor else ""


def remarks_on(found: dict) -> list[str]:
    """Who vouches for the time of the anchor in a verdict, and what it does not show."""
    anchor = found.get("anchor")
    if not anchor:
        return []
    block = anchor.get("certified")
    remarks = [
        f"the main chain has the anchor in block {block['block']}, which {block['percent']} % of the stake have signed"
        if block
        else "the time of the anchor is by the clock of the main chain"
    ]
    if anchor["restarts"]:
        remarks.append(f"! restarts of {anchor['shard']}: {anchor['restarts']}; its earlier proofs may show another history")
    return remarks
