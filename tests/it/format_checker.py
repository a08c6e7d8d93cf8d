"""Reads transactions and state proofs with only docs/FORMAT.md. proof_checker.py compares files with them."""
import hashlib

from c2sp_log import Checkpoint, Refused, b64, included, leaf_hash, need, number
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature

ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
EMPTY = b"SPARSE_MERKLE_PLACEHOLDER_HASH__"
OPERATIONS = dict(enumerate(("put", "remove", "rename", "exchange", "mkdir", "rmdir", "accept"), 1))
CAUSES = dict(enumerate(("mount", "put", "import", "recovered", "foreign")))


def sha256(*parts):
    return hashlib.sha256(b"".join(parts)).digest()


class Reader:
    """Borsh, section 1."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, count):
        need(self.at + count <= len(self.data), "cut short")
        self.at += count
        return self.data[self.at - count : self.at]

    def uint(self, size):
        return int.from_bytes(self.take(size), "little")

    def bytes(self):
        return self.take(self.uint(4))

    def opt(self, read):
        tag = self.uint(1)
        need(tag in (0, 1), "option")
        return read() if tag else None

    def end(self):
        need(self.at == len(self.data), "trailing bytes")


def known(names: dict[int, str], tag: int) -> str:
    need(tag in names, "unknown tag")
    return names[tag]


def path_of(data: bytes) -> bytes:
    """Section 1."""
    is_name = lambda name: name not in (b"", b".", b"..") and len(name) <= 255 and 0 not in name
    need(len(data) <= 16383 and (not data or all(map(is_name, data.split(b"/")))), "path")
    return data


def is_below(path: bytes, folder: bytes) -> bool:
    return (path + b"/").startswith(folder + b"/")


def content(r: Reader) -> dict:
    """Section 2, `state` after its path."""
    found: dict = {"kind": known({0: "file", 1: "link", 2: "encrypted"}, r.uint(1))}
    if found["kind"] == "link":
        found["target"] = r.bytes()
        need(0 < len(found["target"]) <= 4095, "target")
    else:
        found["size"], found["hashes"] = r.uint(8), r.opt(lambda: (r.take(32), r.take(32)))
    mode, _owner_and_time, evidence = r.uint(4), r.take(16), r.uint(1)
    need(mode <= 0o7777 and evidence <= 2, "state")
    need(found["kind"] == "link" or (found["hashes"] is None) == (evidence == 2), "hashes and evidence")
    return found


def change(r: Reader) -> dict:
    """Section 2, body 3. `moves` has each new path with its old one."""
    bucket, count, cause = r.take(32), r.uint(8), known(CAUSES, r.uint(1))
    prior, source = r.opt(lambda: r.take(32)), r.opt(lambda: r.take(32))
    op, path = known(OPERATIONS, r.uint(1)), path_of(r.bytes())
    found = {"bucket": bucket, "cause": cause, "op": op, "path": path, "moves": [], "content": None}
    found |= {"number": count, "prior": prior, "source": source}
    need(path or op == "mkdir", "the root")
    if op in ("rename", "exchange"):
        to = path_of(r.bytes())
        need(to and not is_below(to, path) and not is_below(path, to), "paths of a move")
        found["moves"] = [(to, path)] if op == "rename" else [(to, path), (path, to)]
    need(source is None or found["moves"], "source")
    if op in ("put", "accept"):
        found["content"] = content(r)
    need(op != "mkdir" or r.uint(4) <= 0o7777, "mode")
    return found


def transaction(data: bytes, log: Checkpoint) -> dict | None:
    """Section 2: a signed transaction about a file, or a coinbase. None for any other entry."""
    r = Reader(data)
    try:
        need(r.uint(1) == 1, "version")
        chain, envelope = r.take(32), r.uint(1)
        if envelope == 2:
            found = {"op": "coinbase", "height": r.uint(8), "block": r.take(32), "state": r.take(32)}
            r.take(20 + 8)
        else:
            author, _sequence, time, _salt = r.take(64), r.uint(8), r.uint(8), r.take(16)
            need(envelope == 0 and r.uint(1) == 3, "not about a file")
            found = {**change(r), "time": time, "txid": leaf_hash(data)}
            r.take(64)
        r.end()
    except Refused:
        return None
    if envelope == 0:
        check_signature(author, data[:-64], data[-64:])
    need(log.origin == f"wizefs.invalid/{chain.hex()}", "another chain")
    return found


def takes_away(said: dict, path: bytes) -> bool:
    """Section 8, "The file is gone"."""
    if said["content"]:
        return path != said["path"] and is_below(path, said["path"])
    gone = [said["path"]] if said["op"] in ("remove", "rmdir") else [old for _, old in said["moves"]]
    return any(is_below(path, folder) for folder in gone)


def check_signature(author, message, signature):
    """Sections 1 and 2: ECDSA r||s over SHA-256, s in the lower half."""
    low, high = (int.from_bytes(half, "big") for half in (signature[:32], signature[32:]))
    need(0 < high <= ORDER // 2, "s is not in the lower half")
    try:
        key = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256K1(), b"\x04" + author)
        key.verify(encode_dss_signature(low, high), b"wizefs tx v1\x00" + message, ec.ECDSA(hashes.SHA256()))
    except (InvalidSignature, ValueError) as error:
        raise Refused("author's signature") from error


def bit(key, at):
    return key[at // 8] >> (7 - at % 8) & 1


def check_row(row, kind, siblings, root):
    """Section 6, and the rule of section 8 for a row."""
    key, depth = sha256(b"wizefs state v1\x00", row), len(siblings)
    if kind[0] == "value":
        found = sha256(b"JMT::LeafNode", key, sha256(kind[1]))
    elif kind[0] == "empty":
        found = EMPTY
    else:
        _, other, value = kind
        need(len(other) == 32 and len(value) == 32 and other != key, "other")
        need(all(bit(other, at) == bit(key, at) for at in range(depth)), "other is elsewhere")
        found = sha256(b"JMT::LeafNode", other, value)
    for up, sibling in enumerate(siblings):
        pair = (sibling, found) if bit(key, depth - 1 - up) else (found, sibling)
        found = sha256(b"JMT::IntrnalNode", *pair)
    need(found == root, "state root")
    return kind[1] if kind[0] == "value" else None


def rows_of(lines):
    rows = []
    for line in lines:
        words = line.split(" ")
        if words[0] == "row":
            need(len(words) > 2, "row")
            row, kind = b64(words[1]), words[2]
            need((kind, len(words)) in (("value", 4), ("empty", 3), ("other", 5)), "row")
            rows.append((row, (kind, *map(b64, words[3:])), []))
        else:
            need(rows and len(words) == 1 and len(b64(line)) == 32, "hash")
            rows[-1][2].append(b64(line))
    return rows


class State:
    """Section 8: what all proofs of the state have. `words` begin the lines that say what the proof is about."""

    def __init__(self, text: str, *words: str) -> None:
        head, _, rest = text.partition("\n\n")
        first, *lines = head.split("\n")
        fields = [line.partition(" ") for line in lines[: len(words) + 1]]
        need(first == "wizefs.invalid/state-proof@v1" and [field[0] for field in fields] == ["block", *words], "first lines")
        self.block, self.subject = number(fields[0][2]), [field[2] for field in fields[1:]]
        self.rows = rows_of(lines[len(fields) :])
        entry, self.log = included(rest)
        coinbase = transaction(entry, self.log)
        need(coinbase and coinbase["op"] == "coinbase" and coinbase["height"] == self.block + 1, "coinbase")
        self.root = coinbase["state"]

    def value_of(self, row: bytes) -> bytes | None:
        """The value of the next row, which must be this one."""
        need(self.rows and self.rows[0][0] == row, "a row is missing")
        return check_row(*self.rows.pop(0), self.root)

    def end(self) -> None:
        need(not self.rows, "more rows")


def id_of(digits: str) -> bytes:
    need(len(digits) == 64 and not digits.strip("0123456789abcdef"), "id")
    return bytes.fromhex(digits)


def bucket_is_open(value: bytes | None) -> bool:
    r = Reader(value or b"")
    need(r.uint(1) == 1, "bucket")
    _name, kind, _owner, _mode, closed = r.bytes(), r.uint(1), r.take(64), r.opt(lambda: r.uint(4)), r.uint(1)
    r.end()
    need(1 <= kind <= 4 and closed <= 1, "bucket")
    return closed == 0


def entry_of(value: bytes) -> dict:
    """Section 6, `entry`. `txid` is the transaction that recorded the content."""
    r = Reader(value)
    need(r.uint(1) == 1, "entry")
    txid, kind = r.take(32), r.uint(1)
    need(kind <= 1, "entry")
    if kind == 1:
        found = {"txid": txid, "kind": "folder", "id": r.take(32), "mode": r.opt(lambda: r.uint(4))}
    else:
        found = {"txid": r.opt(lambda: r.take(32)) or txid, "cause": known(CAUSES, r.uint(1)), **content(r)}
    r.end()
    return found


def standing(text: str) -> tuple[State, bytes, bytes, dict | None]:
    """Section 8, "Proof of the state": the proof, the bucket, the path, and the entry there."""
    state = State(text, "bucket", "path")
    bucket, path = id_of(state.subject[0]), path_of(b64(state.subject[1]))
    need(path, "the root")
    entry = {"kind": "folder", "id": bucket} if bucket_is_open(state.value_of(b"b" + bucket)) else None
    for name in path.split(b"/"):
        value = state.value_of(b"e" + bucket + entry["id"] + name) if entry and entry["kind"] == "folder" else None
        entry = None if value is None else entry_of(value)
    state.end()
    return state, bucket, path, entry


def is_stated(entry: dict | None, path: bytes, said: dict) -> bool:
    """Section 8, "The file is the current version" and "The file is gone"."""
    if entry is None:
        return takes_away(said, path)
    if entry["txid"] != said["txid"]:
        return False
    if entry["kind"] != "folder":
        return said["content"] is not None
    return entry["mode"] is not None if said["op"] == "mkdir" else any(new == path for new, _ in said["moves"])
