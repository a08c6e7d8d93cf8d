"""Finds the differences between two results of one step. A new field of a JSON object is none."""

import difflib
import json
from collections.abc import Iterator

from .record import Result

KINDS_WITH_JSON = ("json", "stderr")


def differences(expected: Result, found: Result) -> list[str]:
    if len(expected) != len(found):
        return [f"{len(expected)} lines have become {len(found)}", *changed_lines(expected, found)]
    return [difference for old, new in zip(expected, found) for difference in of_line(old, new)]


def changed_lines(expected: Result, found: Result) -> list[str]:
    return [line for line in difflib.ndiff(expected, found) if line.startswith(("- ", "+ "))]


def of_line(expected: str, found: str) -> Iterator[str]:
    kind, _, old = expected.partition(" ")
    found_kind, _, new = found.partition(" ")
    if kind == found_kind and kind in KINDS_WITH_JSON:
        yield from of_value(f"{kind} ", json.loads(old), json.loads(new))
    elif expected != found:
        yield f"- {expected}"
        yield f"+ {found}"


def of_value(path: str, expected: object, found: object) -> Iterator[str]:
    if isinstance(expected, dict) and isinstance(found, dict):
        for field, value in expected.items():
            if field in found:
                yield from of_value(f"{path}.{field}", value, found[field])
            else:
                yield f"{path}.{field} is missing"
    elif isinstance(expected, list) and isinstance(found, list) and len(expected) == len(found):
        for index, (old, new) in enumerate(zip(expected, found)):
            yield from of_value(f"{path}[{index}]", old, new)
    # For Python, true equals 1 and 1.0.
    elif type(expected) is not type(found) or expected != found:
        yield f"{path} was {json.dumps(expected)}, and is {json.dumps(found)}"
