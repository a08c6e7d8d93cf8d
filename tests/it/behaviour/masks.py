"""Turns the outcome of a step into its result, in which placeholders replace what differs between runs and machines.

A timer seals the blocks, and each block adds a transaction. So no number of a block or position in the log is stable.
"""

import json
import re
from dataclasses import dataclass
from pathlib import Path

from .record import Result
from .session import Outcome

# In any text, in this order.
PATTERNS = [
    (r"^wizefs \d+\.\d+\.\d+.*", "wizefs <version>"),
    (r"(?<![\d.])(v?)\d+\.\d+\.\d+(?![\d.])", r"\1<version>"),
    # The scenario's own dates are in the year 2999.
    (r"(?!2999)\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z", "<time>"),
    (r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)? UTC", "<local time>"),
    (r"\d{8}T\d{6}(\.\d+)?Z", "<compact time>"),
    (r"\b\d+(\.\d+)? s$", "<seconds> s"),
    (r"\+[0-9a-f]{8}\+[A-Za-z0-9+/]{44}", "+<key id>+<key>"),
    (r"\+[0-9a-f]{8}\b", "+<key id>"),
    (r"\b[0-9a-f]{4}( [0-9a-f]{4}){5}\b", "<fingerprint>"),
    (r"\b\d{5}( \d{5}){11}\b", "<code>"),
    (r"\b[0-9a-f]{64}\b", "<id>"),
    (r"\b[0-9a-f]{32}\b", "<half id>"),
    (r"\b[0-9a-f]{12}\b", "<short id>"),
    (r"\b[0-9a-f]{128}\b", "<public key>"),
    (r"\b1[1-9A-HJ-NP-Za-km-z]{25,34}\b", "<address>"),
    (r"\b(127\.0\.0\.1|localhost):\d+", r"\1:<port>"),
    (r"\b(pid|block|blocks 0 to) \d+", r"\1 <number>"),
    (r"\b\d+ (transactions|entries)\b", r"<number> \1"),
]
SIZE = re.compile(r"\b\d+(\.\d+)? (B|[KMGT]iB)\b")

# Fields of JSON, as FIELD or PARENT.FIELD. They are masked only if they have this type.
NUMBERS = {
    *"block height index first_index log_size transactions state_block complete_since undo behind confirmed_size".split(),
    *"pid uid seconds lag versions.space versions.bytes offsite.bytes deleted.bytes".split(),
}
TEXTS = {
    *"message hint remedy warnings problem problems data.error exceptions.text differences.text".split(),
    *"by.user by.program moment.at proof checkpoint card age".split(),
}
BOOLEANS = {"is_within_block"}
# The file system decides which of these is the `evidence` of a closed file.
EVIDENCE = ("lease", "stat")
# It is there only if two changes were made in the same second.
OPTIONAL = "needs_fraction"

# Hashes of the scenario's contents are the same in each run.
HASH_FIELDS = {"blake3", "sha256", "expected", "found"}
HASH_LINE = re.compile(r" +(expected|found) +[0-9a-f]+")
HASH_COLUMN = "CONTENT"

NUMBER_COLUMNS = {"BLOCK", "BEHIND", "TRANSACTIONS"}
TABLE_HEADING = re.compile(r" *[A-Z/]+( +[A-Z/]+)+")
CELL_BORDER = re.compile(" {2,}")


def json_of(line: str) -> dict[str, object] | None:
    try:
        value = json.loads(line)
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


def result_of(outcome: Outcome, folder: Path, kept: dict[str, str]) -> Result:
    masks = Masks(folder, kept, outcome.varies)
    failures = [value for value in map(json_of, outcome.stderr.splitlines()) if value is not None]
    return outcome.head + masks.output(outcome.output) + [f"stderr {masks.document(value)}" for value in failures]


@dataclass(frozen=True)
class Masks:
    folder: Path
    kept: dict[str, str]
    varies: list[str]

    def output(self, output: str) -> Result:
        result: Result = []
        headings: list[str] = []
        for line in output.splitlines():
            value = json_of(line)
            if value is not None:
                # Their number depends on the speed.
                if list(value) != ["progress"]:
                    result.append(f"json {self.document(value)}")
            elif "TEXT" not in self.varies:
                if TABLE_HEADING.fullmatch(line):
                    headings = CELL_BORDER.split(line.strip())
                masked = self.row(headings, line) if headings else self.line(line)
                result.append(f"| {masked}".rstrip())
        return result

    def line(self, line: str) -> str:
        if "SIZES" in self.varies:
            line = SIZE.sub("<size>", line)
        return line if HASH_LINE.fullmatch(line) else self.text(line)

    def row(self, headings: list[str], line: str) -> str:
        """Masked values change the widths of a table, so its cells get two spaces between them."""
        cells = CELL_BORDER.split(line.strip())
        if cells == headings:
            return "  ".join(cells)
        columns = headings + [""] * len(cells)
        return "  ".join(self.cell(column, cell) for column, cell in zip(columns, cells))

    def cell(self, column: str, cell: str) -> str:
        if column in self.varies:
            return "<varies>"
        if column in NUMBER_COLUMNS and cell.isdigit():
            return "<number>"
        # A line without an account has the name of the wallet.
        if column == "BY" and cell != "default":
            return "<account> (<program>)" if cell.endswith(")") else "<account>"
        return cell if column == HASH_COLUMN else self.text(cell)

    def text(self, text: str) -> str:
        text = text.replace(str(self.folder), "<folder>")
        for name, value in self.kept.items():
            text = text.replace(value, f"<{name}>")
            if re.fullmatch("[0-9a-f]{64}", value):
                text = text.replace(value[:12], f"<short {name}>")
        for pattern, placeholder in PATTERNS:
            text = re.sub(pattern, placeholder, text)
        return text

    def document(self, value: dict[str, object]) -> str:
        return json.dumps(self.value("", "", value), ensure_ascii=False)

    def value(self, parent: str, field: str, value: object) -> object:
        names = {field, f"{parent}.{field}"}
        if not names.isdisjoint(self.varies):
            return "<varies>"
        match value:
            case dict():
                # The file system chooses the size of a folder.
                fields = value | {"size": "<number>"} if is_folder_with_size(value) else value
                return {name: self.value(field, name, item) for name, item in fields.items() if name != OPTIONAL}
            case list():
                return [self.value(parent, field, item) for item in value]
            case bool():
                return "<boolean>" if names & BOOLEANS else value
            case int() | float() if names & NUMBERS:
                return "<number>"
            case str() if field == "evidence" and value in EVIDENCE:
                return "<lease or stat>"
            case str() if names & TEXTS:
                return "<text>"
            case str() if not names & HASH_FIELDS:
                return self.text(value)
        return value


def is_folder_with_size(entry: dict[str, object]) -> bool:
    return entry.get("kind") == "directory" and isinstance(entry.get("size"), int)
