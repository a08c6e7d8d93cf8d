"""Derives the two tables of a package with only docs/FORMAT.md, section 14. package_checker.py calls this."""
import bisect
import csv
import io
import re
from datetime import UTC, datetime
from itertools import accumulate

from c2sp_log import Refused, b64, need
from excerpt_checker import DEPARTURES, UNLOGGED, Entry, Event, Excerpt, Statement
from format_checker import id_of, sha256
from stamp_checker import claimed_time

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


def table(columns: list[str], rows: list[dict], version: int) -> bytes:
    quoted = lambda cell: '"' + cell.replace('"', '""') + '"' if re.search('[,"]' if version == 1 else '[,;"]', cell) else cell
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


def is_stamp(statement: Statement) -> bool:
    return statement.value.startswith(b"\x30")


class Tables:
    """The rows that an excerpt gives. Its statements are known to be well formed."""

    def __init__(self, excerpt: Excerpt, names: dict[bytes, bytes]) -> None:
        self.excerpt, self.names = excerpt, names
        dated = [(log.size, time, name) for name, time, log in excerpt.dates]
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
        before = event.before if event.prior_fits or self.excerpt.format == 1 else None
        other = event.after.get("target") if event.op in ("put", "accept") else event.source
        row |= {"operation": event.op, "path": text(self.plain(event.path)), "from": text(self.plain(other)) if other else ""}
        row |= {"size": self.size(event.after), "sha256": self.digest(event.after), "previous_sha256": self.digest(before)}
        row |= {"cause": event.cause, "note": text(event.text.encode())}
        if event.index == UNLOGGED:
            return row | {"operation": "move-out" if event.op in DEPARTURES else "move-in"}
        return row | {"txid": event.entry.txid.hex()}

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
        row = {"path": text(path), "cause": entry.cause, "entry": entry, **self.when(entry.put)}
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
    need(table(FILES, rows, tables.excerpt.format) == given, "files.csv is not the derived table")
    need(not (is_complete and entries), "files.csv lacks an entry")
    return rows, sorted(cell.removeprefix("'") for cell, (_, entry) in entries.items() if entry.content)
