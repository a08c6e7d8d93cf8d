"""Reads the excerpt of a package with only docs/FORMAT.md, sections 2, 13 and 14. package_checker.py calls this."""
import base64
import json
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import BinaryIO, NamedTuple

from c2sp_log import Checkpoint, Refused, b64, digest, leaf_hash, need, node_hash, number, with_line
from format_checker import Reader, change, check_signature, sha256

CREATE, FILE, NODES, VALUE, ROTATE = 1, 3, 16, 21, 23
BODIES = (1, 2, 3, 4, 5, 6, 8, 16, 18, 21, 23)
ENCRYPTED = 4
UNLOGGED = math.inf
"""The index of a `moved` line."""
DEPARTURES = ("remove", "rmdir")
ACTOR = {"via": str, "uid": int, "user": str, "login": int, "login_user": str, "program": str, "node": str}


class Signed(NamedTuple):
    txid: bytes
    author: bytes
    time: int
    """In seconds."""
    salt: bytes
    tag: int | None
    """That of the body. A transfer has none."""
    body: Reader


def signed(data: bytes, origin: str, tags: tuple[int, ...] = BODIES) -> Signed:
    r = Reader(data[:-64])
    need(r.uint(1) == 1 and origin == f"wizefs.invalid/{r.take(32).hex()}", "an entry is not of this chain")
    envelope, author = r.uint(1), r.take(64)
    need(envelope <= 1 and len(data) <= 65535, "an entry is no signed transaction")
    _sequence, time, salt = r.take(0 if envelope else 8), r.uint(8), r.take(16)
    check_signature(author, data[:-64], data[-64:])
    tag = None if envelope else r.uint(1)
    need(envelope or tag in tags, "an entry is of an unknown kind")
    return Signed(leaf_hash(data), author, time // 1_000_000, salt, tag, r)


def record_of(entry: Signed) -> tuple[bytes, bytes]:
    """The key and the value of a `value` of one part. Both are empty for any other entry."""
    if entry.tag != VALUE:
        return b"", b""
    r = entry.body
    key, other_parts, part = r.bytes(), r.uint(2), r.opt(r.bytes)
    r.end()
    return (key, part) if part is not None and not other_parts else (b"", b"")


def fields_of(found: object, types: dict[str, type], *required: str) -> dict:
    """The known fields of an object. Numbers are those of a u64."""
    need(isinstance(found, dict), "not an object")
    known = {name: found[name] for name in types if found.get(name) is not None}
    need(all(name in known for name in required), "a field is missing")
    for name, value in known.items():
        need(type(value) is types[name], f"type of {name}")
        need(types[name] is not int or 0 <= value < 1 << 64, f"range of {name}")
        need(types[name] is not str or not re.search("[\ud800-\udfff]", value), f"text of {name}")
    return known


def json_of(value: bytes, types: dict[str, type], *required: str) -> dict:
    try:
        return fields_of(json.loads(value.decode(), parse_constant=lambda _: need(False, "not JSON")), types, *required)
    except (ValueError, RecursionError) as error:
        raise Refused("not JSON") from error


@dataclass
class Event:
    """A change or a note. `before` and `after` are the contents at its path."""

    index: int
    entry: Signed
    actors: list[dict]
    op: str
    number: int
    path: bytes
    source: bytes | None = None
    cause: str = ""
    text: str = ""
    before: dict | None = None
    after: dict | None = None
    prior_fits: bool = False
    origin: int | None = None
    """Of a put: the index of the first put of this content."""

    def mark(self) -> str | None:
        return "accepted" if self.op == "accept" else self.cause if self.cause in ("foreign", "recovered") else None


@dataclass
class Entry:
    """`txid` has last set or moved it. A folder has `names`, and anything else the other fields."""

    txid: bytes | None
    names: dict[bytes, "Entry"] | None = field(default=None, repr=False)
    content: dict | None = None
    put: Event | None = None
    cause: str = ""
    mark: str | None = None


class Folder:
    """Section 2, "What the ledger accepts"."""

    def __init__(self) -> None:
        self.root = Entry(None, {})
        self.gaps: set[bytes] = set()

    def at(self, path: bytes) -> Entry | None:
        found: Entry | None = self.root
        for name in path.split(b"/"):
            found = found.names.get(name) if found and found.names else None
        return found

    def set(self, path: bytes, entry: Entry | None, txid: bytes) -> None:
        if entry is None and self.at(path) is None:
            return
        *above, last = path.split(b"/")
        names = self.root.names
        for name in above:
            if name not in names or names[name].names is None:
                names[name] = Entry(txid, {})
            names = names[name].names
        if entry is None:
            del names[last]
        else:
            names[last], entry.txid = entry, txid

    def apply(self, said: dict, event: Event) -> bool:
        """Whether `prior` and `source` are the entries that were there."""
        path, txid, content = event.path, event.entry.txid, said["content"]
        old, moved = self.at(path), self.at(event.source) if event.source else None
        fits = (said["prior"], said["source"]) == (old and old.txid, moved and moved.txid)
        event.before = old and old.content
        event.prior_fits = bool(old) and old.txid == said["prior"]
        for place, entry, named in ((path, old, said["prior"]), (event.source, moved, said["source"])):
            if named and event.op not in ("mkdir", "rmdir") and (not entry or (entry.content and entry.txid != named)):
                self.gaps.add(place)
        if content:
            is_same = event.before == content and content.get("hashes", ()) is not None
            cause = "accepted" if event.op == "accept" else event.cause
            put, mark = (old.put, old.mark) if is_same else (event, None)
            event.origin = put.index
            self.set(path, Entry(txid, None, content, put, cause, event.mark() or mark), txid)
        elif event.op in ("remove", "rmdir"):
            self.set(path, None, txid)
        elif event.op == "mkdir" and path:
            self.set(path, old if old and old.names is not None else Entry(txid, {}), txid)
        elif event.op == "exchange" or (event.op == "rename" and moved):
            self.set(event.source, old if event.op == "exchange" else None, txid)
            self.set(path, moved, txid)
        new = self.at(path)
        event.after = new and new.content
        return fits

    def entries(self) -> Iterator[tuple[bytes, Entry]]:
        waiting = list(self.root.names.items())
        while waiting:
            path, entry = waiting.pop()
            need(len(path) <= 16383, "a path is too long")
            yield path, entry
            waiting += [(path + b"/" + name, below) for name, below in (entry.names or {}).items()]


class Statement(NamedTuple):
    name: str
    about: Checkpoint
    value: bytes


class Subtree(NamedTuple):
    """The last complete subtree of a log, and those before it."""

    count: int
    hash: bytes
    before: "Subtree | None"


class Excerpt:
    """What the lines say about one bucket."""

    def __init__(self, file: BinaryIO, origin: str, bucket: bytes) -> None:
        self.origin, self.bucket = origin, bucket
        self.size = 0
        self.ends: dict[int, Subtree] = {}
        self.name: str | None = None
        self.is_encrypted = False
        self.created: Event | None = None
        self.dates: list[tuple[str, int, Checkpoint]] = []
        self.last_needed = 0
        """The index of the last entry that needs a trusted checkpoint."""
        self.authors: list[bytes] = []
        self.first_keys: dict[bytes, bytes] = {}
        self.members: dict[bytes, dict[str, None]] = {}
        self.last: tuple[int, Signed] | None = None
        self.who: dict[tuple[bytes, bytes], list[dict]] = {}
        self.statements: dict[tuple[str, int], Statement] = {}
        self.events: list[Event] = []
        self.highest = self.passed_over = 0
        self.notes: set[int] = set()
        self.folder = Folder()
        self.priors_fit = True
        self.has_moves = False
        first = re.fullmatch(rb"wizefs\.invalid/excerpt@v([12])\n", file.readline(100))
        need(first, "first line of the excerpt")
        self.format = int(first[1])
        while line := file.readline(1_000_001):
            need(line.endswith(b"\n"), "end of a line of the excerpt")
            self.walk(line[:-1].decode(errors="replace").split(" "))
        need(self.last, "the bucket is not created")

    def walk(self, words: list[str]) -> None:
        match words:
            case ["entry", encoded]:
                entry = signed(b64(encoded), self.origin)
                self.take(entry)
                self.grow(1, entry.txid)
            case ["skip", digits, encoded]:
                count = number(digits[:21])
                need(count.bit_count() == 1 and self.size % count == 0 and self.size + count < 1 << 64, "count of a skip")
                self.grow(count, digest(encoded))
            case ["moved", encoded]:
                self.take_move(Reader(b64(encoded)))
            case ["voters" | "anchor" as kind, digits, *line]:
                self.dates.append((f"({kind})", number(digits[:21]), with_line(self.checkpoint(self.size), " ".join(line) + "\n")))
            case _:
                need(False, "not a line of an excerpt")

    def grow(self, count: int, found: bytes) -> None:
        top = Subtree(count, found, self.ends.get(self.size))
        while top.before and top.before.count == top.count:
            top = Subtree(2 * top.count, node_hash(top.before.hash, top.hash), top.before.before)
        self.size += count
        self.ends[self.size] = top

    def checkpoint(self, size: int) -> Checkpoint:
        need(size in self.ends, "no line ends at the size of a statement")
        _, root, before = self.ends[size]
        while before:
            root, before = node_hash(before.hash, root), before.before
        return Checkpoint(self.origin, size, root, f"{self.origin}\n{size}\n{base64.b64encode(root).decode()}\n", [])

    def take(self, entry: Signed) -> None:
        key, value = record_of(entry)
        if entry.tag in (FILE, NODES):
            self.last_needed = self.size
        if entry.txid == self.bucket:
            need(entry.tag == CREATE and not self.last, "the id of the bucket is not that of one create")
            self.name, self.is_encrypted = entry.body.bytes().decode(errors="replace"), entry.body.uint(1) == ENCRYPTED
            entry.body.end()
            self.created, self.last = Event(self.size, entry, [], "create", 0, self.name.encode()), (self.size, entry)
            self.add_author(entry)
        elif entry.tag in (NODES, ROTATE):
            self.take_membership(entry)
        elif entry.tag == FILE:
            self.take_change(entry)
        elif key.startswith(b"\xfftime/") and value:
            found = re.fullmatch(rb"\xfftime/([a-z0-9._-]{1,64})/(.{8})", key, re.DOTALL)
            need(found, "key of a statement")
            name, size = found[1].decode(), int.from_bytes(found[2], "big")
            need((name, size) not in self.statements, "a statement appears twice")
            self.statements[name, size] = Statement(name, self.checkpoint(size), value)
        elif key == b"\xffwho/" + sha256(value)[:8]:
            self.take_who(entry, key[-8:], value)
        elif key[:-8] == b"\xffnote/" + self.bucket:
            self.take_note(entry, int.from_bytes(key[-8:], "big"), value)

    def event(self, entry: Signed, op: str, count: int, path: bytes) -> Event:
        need(self.last, "something comes before the bucket is created")
        self.add_author(entry)
        self.events.append(Event(self.size, entry, self.who.get((entry.author, entry.salt[8:]), []), op, count, path))
        return self.events[-1]

    def take_change(self, entry: Signed) -> None:
        said = change(entry.body)
        entry.body.end()
        if said["bucket"] != self.bucket:
            return
        path, source = said["moves"][0] if said["moves"] else (said["path"], None)
        event = self.event(entry, said["op"], said["number"], path)
        event.source, event.cause = source, said["cause"]
        self.apply(said, event, self.size)

    def take_move(self, r: Reader) -> None:
        txid, author, who, time = r.take(32), r.take(64), r.take(8), r.uint(8)
        said = change(r)
        r.end()
        need(self.last and said["bucket"] == self.bucket and not said["moves"] and said["path"], "a moved line is malformed")
        entry = Signed(txid, author, time // 1_000_000, b"", FILE, r)
        event = Event(UNLOGGED, entry, self.who.get((author, who), []), said["op"], said["number"], said["path"], cause=said["cause"])
        self.events.append(event)
        self.has_moves = True
        self.apply(said, event, 0 if event.op in DEPARTURES else UNLOGGED)

    def apply(self, said: dict, event: Event, index: float) -> None:
        """A witness must confirm the entry `index` to confirm the folder after this change."""
        self.priors_fit &= self.folder.apply(said, event) and event.number > self.highest
        self.passed_over += max(0, event.number - self.highest - 1)
        self.highest = max(self.highest, event.number)
        self.last = max(self.last[0], index), event.entry

    def wallet_of(self, key: bytes) -> bytes:
        return self.first_keys.get(key, key)

    def add_author(self, entry: Signed) -> None:
        if self.wallet_of(entry.author) not in self.authors:
            self.authors.append(self.wallet_of(entry.author))
            self.last_needed = self.size

    def take_membership(self, entry: Signed) -> None:
        r = entry.body
        if entry.tag == ROTATE:
            old, new = r.take(64), r.take(64)
            self.first_keys[new] = self.wallet_of(old)
            if old != entry.author:
                self.last_needed = self.size
            return
        r.take(4 + 8 + 8)
        nodes = [(r.uint(8), r.bytes(), r.take(64), r.take(32 + 32 + 1), r.uint(8)) for _ in range(r.uint(4))]
        for _number, name, wallet, *_ in nodes:
            names = self.members.setdefault(wallet, {})
            if any(weight for *_, weight in nodes):
                names[name.decode(errors="replace")] = None

    def take_who(self, entry: Signed, name: bytes, value: bytes) -> None:
        try:
            actors = json_of(value, {"blind": str, "by": list}, "blind", "by")["by"]
            self.who[entry.author, name] = [fields_of(actor, ACTOR, "via") for actor in actors]
        except Refused:
            return

    def take_note(self, entry: Signed, count: int, value: bytes) -> None:
        try:
            note = json_of(value, {"path": str, "path_b64": str, "change": int, "text": str}, "path", "change", "text")
            path = b64(note["path_b64"]) if "path_b64" in note else note["path"].encode()
        except Refused:
            return
        self.event(entry, "note", note["change"], path).text = note["text"]
        self.notes.add(count)
