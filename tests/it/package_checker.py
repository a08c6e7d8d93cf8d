"""Checks an unpacked package, written from sections 13 and 14 of docs/FORMAT.md. It shares no code with wizefs.

usage: package_checker.py [--json] [--ca ROOTS]... KEYS PACKAGE...
KEYS has verifier keys or a policy, and is - for none. ROOTS has certificates, which are trusted for time stamps beside those of wizefs.
Prints a line for each package: `ok` if all its files match and the signer is trusted, and otherwise `refused: why`. What `ok` does not
stand for goes to standard error. With --json, the line has all of it, with the verdict of FORMAT.md.
If a trusted main chain has anchored the package, the line ends with `in shard NAME, anchored on TIME`.
"""
import argparse
import bisect
import csv
import hashlib
import io
import json
import os
import re
import sys
import unicodedata
from datetime import UTC, datetime
from itertools import accumulate
from pathlib import Path

from anchor_checker import place_of, remarks_on
from c2sp_log import Checkpoint, Refused, b64, continues, growth, included, need
from c2sp_policy import Policy
from excerpt_checker import Entry, Event, Excerpt, Statement, json_of, record_of, signed
from format_checker import id_of, sha256
from proof_checker import read, roots_in
from stake_checker import in_words
from stamp_checker import Lacking, check_stamp, claimed_time
from time_checker import Witnessed, cosigned, witnesses

TAGS = "manifest-sha256.txt files.csv audit.csv evidence/log.txt bagit.txt bag-info.txt report.html".split()
TAG_MANIFEST, NAMES = "tagmanifest-sha256.txt", "evidence/names.txt"
AUDIT = "change time confirmed_by_time witness user uid program via operation path from size sha256 previous_sha256 cause note txid".split()
FILES = "path file kind size sha256 target salt change time confirmed_by_time witness cause".split()
# Bytes that are not UTF-8 are decoded as the surrogates in this class.
HIDDEN = r"\\\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\udc80-\udcff"
DATE_OR_TRUTH = "(?ai)true|false|(?=.*[0-9])[0-9 .,/-]*(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[0-9 .,/-]*"
# 9999-12-30T22:00:00Z
LATEST = 253_402_207_200


def utc(seconds: int) -> str:
    return datetime.fromtimestamp(min(seconds, LATEST), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def escaped(data: bytes, pattern: str, mark: str) -> str:
    in_hex = lambda found: "".join(f"{mark}{byte:02X}" for byte in found[0].encode(errors="surrogateescape"))
    return re.sub(pattern, in_hex, data.decode(errors="surrogateescape"))


def visible(data: bytes) -> str:
    return escaped(data, f"[{HIDDEN}]", "\\x")


def text(data: bytes) -> str:
    shown = visible(data)
    is_number = re.fullmatch(r"[ =+\-@'].*|(?=.*[0-9])[0-9 .,:/+\-%$()eE]*", shown)
    return "'" + shown if is_number or re.fullmatch(DATE_OR_TRUTH, shown) else shown


def table(columns: list[str], rows: list[dict]) -> bytes:
    quoted = lambda cell: '"' + cell.replace('"', '""') + '"' if re.search('[,"]', cell) else cell
    lines = [columns, *([str(row.get(column, "")) for column in columns] for row in rows)]
    return ("\ufeff" + "".join(",".join(map(quoted, cells)) + "\r\n" for cells in lines)).encode()


def is_name_of(file: str, path: bytes) -> bool:
    """Section 14, "The name in the bag"."""
    def fits(given: str, name: bytes) -> bool:
        whole, cut = escaped(name, f'[{HIDDEN}%~<>:"|?*]|[. ]\\Z', "~"), re.fullmatch("(.*?)~~([0-9]+)(.*)", given)
        if not cut:
            return given == whole
        if len(whole.encode()) > 200:
            return whole.startswith(cut[1]) and whole.endswith(cut[3])
        return any(cut[1] + cut[2][digits:] + cut[3] == whole for digits in range(1, len(cut[2]) + 1))

    (top, *given), names = file.split("/"), path.split(b"/")
    return top == "data" and len(given) == len(names) and all(map(fits, given, names))


class Bag:
    """The files of a package. Each must be taken exactly once."""

    def __init__(self, top: str) -> None:
        self.left: dict[str, str] = {}
        waiting = [(top, "")]
        while waiting:
            folder, above = waiting.pop()
            for entry in list(os.scandir(folder)):
                name = above + unicodedata.normalize("NFC", os.fsencode(entry.name).decode(errors="surrogateescape"))
                if entry.is_dir(follow_symlinks=False):
                    waiting.append((entry.path, name + "/"))
                else:
                    need(entry.is_file(follow_symlinks=False) and name not in self.left, f"{name!r} is no file of a package")
                    self.left[name] = entry.path

    def take(self, name: str, digest: str | None = None) -> Path:
        path = self.left.pop(unicodedata.normalize("NFC", name), None)
        need(path, f"{name!r} is not there, or is named twice")
        if digest is not None:
            with open(path, "rb") as file:
                need(hashlib.file_digest(file, "sha256").hexdigest() == digest, f"{name!r} has another SHA-256")
        return Path(path)


def lines_of(path: Path) -> list[str]:
    *lines, rest = path.read_bytes().decode(errors="replace").split("\n")
    need(not rest, f"end of {path.name}")
    return lines


def tags_of(bag: Bag, manifest: Path) -> dict[str, Path]:
    lines = [line.partition("  ") for line in lines_of(manifest)]
    return {name: bag.take(name, digest) for digest, _, name in lines}


def names_in(path: Path) -> dict[bytes, bytes]:
    pairs = [line.split(" ") for line in lines_of(path)]
    need(all(len(pair) == 2 for pair in pairs), "line of names.txt")
    names = {b64(stored): b64(plain) for stored, plain in pairs}
    need(len(names) == len(pairs), "names.txt has a name twice")
    return names


def is_stamp(statement: Statement) -> bool:
    return statement.value.startswith(b"\x30")


def judged(statement: Statement, policy: Policy, roots: list[bytes]) -> Witnessed:
    if not is_stamp(statement):
        return cosigned(statement.about, statement.value, policy)
    return judged_stamp(statement.value, statement.about.body.encode(), roots)


def judged_stamp(reply: bytes, stamped: bytes, roots: list[bytes]) -> Witnessed:
    try:
        return Witnessed(*check_stamp(reply, stamped, roots))
    except Lacking:
        return Witnessed()


class Tables:
    """The rows that an excerpt gives. Its statements are known to be well formed."""

    def __init__(self, excerpt: Excerpt, names: dict[bytes, bytes]) -> None:
        self.excerpt, self.names = excerpt, names
        dated = []
        for one in excerpt.statements.values():
            time = claimed_time(one.value) if is_stamp(one) else int.from_bytes(b64(one.value.split()[-1].decode())[4:12], "big")
            dated += [(one.about.size, time, one.name)] if time or is_stamp(one) else []
        dated.sort()
        self.sizes = [size for size, _, _ in dated]
        self.earliest = list(accumulate((one[1:] for one in reversed(dated)), min))[::-1]

    def plain(self, stored: bytes) -> bytes:
        return self.names.get(stored, stored)

    def when(self, event: Event) -> dict:
        row = {"change": event.number or "", "time": utc(event.entry.time)}
        at = bisect.bisect_right(self.sizes, event.index)
        if at < len(self.sizes):
            time, name = self.earliest[at]
            row |= {"confirmed_by_time": utc(time), "witness": text(name.encode())}
        return row

    def size(self, content: dict | None) -> int | str:
        stored = content.get("size", "") if content else ""
        if not self.excerpt.is_encrypted or not stored:
            return stored
        records, rest = divmod(stored, 4096)
        return 4040 * (records - 1) + rest if records and rest <= 4040 else ""

    def digest(self, content: dict | None) -> str:
        return content["hashes"][1].hex() if content and content.get("hashes") and not self.excerpt.is_encrypted else ""

    def audit_row(self, event: Event) -> dict:
        def user(actor: dict) -> str:
            node = f"@{actor['node']}" if "node" in actor else ""
            return actor.get("user", "") + node + (f" (login {actor['login_user']})" if "login_user" in actor else "")

        row = self.when(event)
        for column in ("user", "uid", "program", "via"):
            cells = [user(actor) if column == "user" else str(actor.get(column, "")) for actor in event.actors]
            joined = "; ".join(cells) if any(cells) else ""
            row[column] = joined if column == "uid" else text(joined.encode())
        other = event.after.get("target") if event.op in ("put", "accept") else event.source
        row |= {"operation": event.op, "path": text(self.plain(event.path)), "from": text(self.plain(other)) if other else ""}
        row |= {"size": self.size(event.after), "sha256": self.digest(event.after), "previous_sha256": self.digest(event.before)}
        return row | {"cause": event.cause, "note": text(event.text.encode()), "txid": event.entry.txid.hex()}

    def entries(self) -> dict[str, tuple[bytes, Entry]]:
        """The entries that count, each with its plain path, under the cell of that path."""
        found = {}
        for stored, entry in self.excerpt.folder.entries():
            if self.excerpt.is_encrypted and (stored == b"wizefs.key" or (entry.content is None and stored.endswith(b"~"))):
                continue
            path = self.plain(stored)
            need(text(path) not in found, "two entries have the same path")
            found[text(path)] = path, entry
        return found

    def file_row(self, given: dict, path: bytes, entry: Entry) -> dict:
        """The exporter chooses the name in the bag, and opens the commitment. All else is derived."""
        content = entry.content
        if content is None:
            return {"path": text(path), "kind": "folder"}
        row = {"path": text(path), "cause": entry.cause, **self.when(entry.put)}
        if content["kind"] == "link":
            return row | {"kind": "link", "target": text(self.plain(content["target"]))}
        row |= {"kind": "file", "size": self.size(content), "sha256": self.digest(content)}
        if not given["file"]:
            return row
        need(content["hashes"] and is_name_of(given["file"], path), f"{given['file']!r} cannot be the file of its row")
        if self.excerpt.is_encrypted:
            opened = sha256(b"wizefs commitment v1\0", id_of(given["salt"]), id_of(given["sha256"]))
            need(opened == content["hashes"][1], f"commitment of {given['file']!r}")
            row |= {"sha256": given["sha256"], "salt": given["salt"]}
        return row | {"file": given["file"]}


def rows_of(tables: Tables, given: bytes, is_complete: bool) -> tuple[list[dict], list[str]]:
    """The rows of files.csv, once they are known to be the derived ones, and the files and links that have none."""
    entries, rows = tables.entries(), []
    csv.field_size_limit(1 << 20)
    try:
        cells = list(csv.DictReader(io.StringIO(given.decode(errors="replace"), newline=""), FILES, restval=""))
    except csv.Error as error:
        raise Refused("files.csv is no table") from error
    for row in cells[1:]:
        need(row["path"] in entries, f"the row of {row['path']!r} has no entry")
        rows.append(tables.file_row(row, *entries.pop(row["path"])))
    need(table(FILES, rows) == given, "files.csv is not the derived table")
    need(not (is_complete and entries), "files.csv lacks an entry")
    return rows, sorted(cell.removeprefix("'") for cell, (_, entry) in entries.items() if entry.content)


def check_evidence(excerpt: Excerpt, tags: dict[str, Path]) -> None:
    """The tag manifest has the files that section 14 names, and no other."""
    copies = {}
    for one in filter(is_stamp, excerpt.statements.values()):
        copies[f"evidence/time/{one.about.size}.txt"] = one.about.body.encode()
        copies[f"evidence/time/{one.about.size}-{one.name}.tsr"] = one.value
    need(tags.keys() - ({NAMES} if excerpt.is_encrypted else set()) == {*TAGS, *copies}, "files of the tag manifest")
    need(all(tags[name].read_bytes() == copy for name, copy in copies.items()), "a file in evidence/time is not that of the log")


def excerpt_of(bag: Bag, tags: dict[str, Path], log: Checkpoint, bucket: bytes) -> Excerpt:
    need("evidence/log.txt" in tags, "no excerpt")
    with tags["evidence/log.txt"].open("rb") as file:
        excerpt = Excerpt(file, log.origin, bucket)
    grown = read(str(bag.take("export.growth")))
    need(grown.startswith("old "), "export.growth is no proof of growth")
    size, path, newer = growth(grown)
    need(size == excerpt.size and newer[:3] == log[:3], "export.growth is about other checkpoints")
    need(continues(excerpt.checkpoint(size), log, path), "the log does not continue the excerpt")
    check_evidence(excerpt, tags)
    return excerpt


def withheld_of(excerpt: Excerpt, record: dict) -> tuple[int, int]:
    """The numbers of changes and of notes."""
    need(excerpt.highest <= record["change"], "a change is later than the record says")
    need(max(excerpt.notes, default=0) <= record["note"], "a note is later than the record says")
    if record.get("part"):
        return 0, 0
    gaps = excerpt.passed_over + record["change"] - excerpt.highest
    return max(gaps, int(not excerpt.priors_fit)), record["note"] - len(excerpt.notes - {0})


def times_of(excerpt: Excerpt, found: list[tuple[Statement, Witnessed]]) -> dict:
    covering = [one for statement, one in found if one.trusted and statement.about.size > excerpt.last[0]]
    names = sorted({statement.name for statement, _ in found})
    own = {name: [one for statement, one in found if statement.name == name] for name in names}
    return {
        "confirmed": min(covering, key=lambda one: one.time).shown() if covering else None,
        "witnesses": [{"name": name, "statements": len(its), "trusted": all(one.trusted for one in its)} for name, its in own.items()],
    }


def check(package: str, policy: Policy, roots: list[bytes]) -> dict:
    bag = Bag(package)
    data, log = included(read(str(bag.take("export.tlog-proof"))))
    exported = signed(data, log.origin)
    key, value = record_of(exported)
    need(key[:-32] == b"\xffexport/", "the proof is not that of an export")
    record = json_of(value, {"change": int, "note": int, "sha256": str, "stamp": str, "part": bool}, "change", "note", "sha256")
    trust = policy.judge(log)
    witnesses(log, policy, roots)
    manifest = bag.take(TAG_MANIFEST, record["sha256"])
    if "stamp" in record:
        judged_stamp(bag.take("export.tsr", record["stamp"]).read_bytes(), manifest.read_bytes(), roots)
    tags = tags_of(bag, manifest)
    excerpt = excerpt_of(bag, tags, log, key[-32:])
    times = times_of(excerpt, [(one, judged(one, policy, roots)) for one in excerpt.statements.values()])
    withheld, withheld_notes = withheld_of(excerpt, record)
    is_complete = not record.get("part") and not withheld

    tables = Tables(excerpt, names_in(tags[NAMES]) if NAMES in tags else {})
    audit = table(AUDIT, [tables.audit_row(event) for event in excerpt.events])
    need(tags["audit.csv"].read_bytes() == audit, "audit.csv is not the derived table")
    rows, unlisted = rows_of(tables, tags["files.csv"].read_bytes(), is_complete)
    files = [row for row in rows if "file" in row]
    listed = "".join(f"{row['sha256']}  {row['file']}\n" for row in files)
    need(tags["manifest-sha256.txt"].read_bytes() == listed.encode(), "manifest-sha256.txt is not the derived one")
    for row in files:
        need(bag.take(row["file"], row["sha256"]).stat().st_size == row["size"], f"{row['file']!r} has another size")
    need(not bag.left, f"{next(iter(bag.left), '')!r} is no file of the package")

    missing = [row["path"].removeprefix("'") for row in rows if row["kind"] == "file" and "file" not in row]
    signer = trust.signer
    why = f"signer {signer}" if signer != "trusted" else f"{len(missing)} files are missing" if missing else None
    return {
        "verdict": "untrusted" if signer != "trusted" else "partial" if missing else "match",
        "why": why,
        **trust.shown(),
        "bucket": excerpt.name,
        "encrypted": excerpt.is_encrypted,
        "part": bool(record.get("part")),
        "complete": is_complete,
        "change": record["change"],
        "created": utc(excerpt.created),
        "files": len(files),
        "bytes": sum(row["size"] for row in files),
        "missing": missing,
        "unlisted": [] if record.get("part") else unlisted,
        "withheld": withheld,
        "withheld_notes": withheld_notes,
        **{cause: sum(row.get("cause") == cause for row in rows) for cause in ("foreign", "recovered")},
        **times,
    }


def verdict(args: argparse.Namespace, package: str) -> dict:
    try:
        policy = Policy("" if args.keys == "-" else read(args.keys))
    except Refused as why:
        return {"verdict": "bad-policy", "why": f"policy: {why}"}
    try:
        need(os.path.isdir(package), "not a folder; an archive must be unpacked first")
        return check(package, policy, roots_in(args.ca))
    except (Refused, OSError) as why:
        return {"verdict": "invalid", "why": str(why)}


def show(found: dict) -> None:
    print((f"refused: {found['why']}" if found["why"] else "ok") + place_of(found))
    if "signer" not in found:
        return
    confirmed, certified = found["confirmed"], found.get("certified")
    remarks = [
        (found["complete"] and not found["why"], f"exactly the folder {found['bucket']!r} after change {found['change']}"),
        (True, f"the folder was created on {found['created']}; an earlier one of that name is not covered"),
        (found["part"], "! this is a part of the folder, and only the owner says that nothing of it is left out"),
        (found["withheld"], f"! changes that are erased or withheld: {found['withheld']}"),
        (found["withheld_notes"], f"! notes that are erased or withheld: {found['withheld_notes']}"),
        *((True, f"! missing: {path}") for path in found["missing"]),
        *((True, f"! in the history, but not in the package: {path}") for path in found["unlisted"]),
        (found["foreign"], f"! files that came from outside wizefs: {found['foreign']}"),
        (found["recovered"], f"! files that were found after a crash: {found['recovered']}"),
        (found["encrypted"], "! the plain names are the owner's word"),
        *((not one["trusted"], f"! the witness {one['name']} is unchecked") for one in found["witnesses"]),
        (certified, certified and in_words(**certified)),
        *((True, remark) for remark in remarks_on(found)),
        (confirmed, confirmed and f"it existed by {confirmed['time']}, says {confirmed['by']!r}"),
        (not (confirmed or certified or "anchor" in found), "! only the owner's clock says when"),
    ]
    print("\n".join(remark for applies, remark in remarks if applies), file=sys.stderr)


def main(words: list[str]) -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--ca", action="append", default=[])
    parser.add_argument("keys")
    parser.add_argument("packages", nargs="+")
    args = parser.parse_args(words)
    for package in args.packages:
        found = verdict(args, package)
        if args.json:
            print(json.dumps(found))
        else:
            show(found)


if __name__ == "__main__":
    main(sys.argv[1:])
