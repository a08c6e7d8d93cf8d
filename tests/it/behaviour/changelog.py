"""Finds the rows of "Scripts see these changes" that are newer than a release."""

import re

TITLE = "Scripts see these changes"
WRONG_RESULT = "wrong result that it corrects"
COLUMNS = ["command", "change", WRONG_RESULT]
HEADER = f"| {' | '.join(COLUMNS)} |\n{'|---' * len(COLUMNS)}|"

SECTION = re.compile(r"^## (\d+\.\d+\.\d+)", re.MULTILINE)
TABLE = re.compile(rf"{TITLE}:\n\n((?:\|.*\n?)+)")
BORDER = re.compile(r"(?<!\\)\|")


def numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def cells(line: str) -> list[str]:
    return [cell.strip() for cell in BORDER.split(line)[1:-1]]


def rows_after(release: str, changelog: str) -> list[dict[str, str]]:
    """Each row maps the headings of its table to its cells."""
    _, *parts = SECTION.split(changelog)
    rows: list[dict[str, str]] = []
    for version, section in zip(parts[::2], parts[1::2]):
        table = TABLE.search(section)
        if table and numbers(version) > numbers(release):
            headings, _rule, *lines = table[1].splitlines()
            rows += [dict(zip(cells(headings), cells(line))) for line in lines]
    return rows
