"""Judges a run by the record, the corrections and the changelog, and says what to do about each fault."""

from dataclasses import dataclass
from textwrap import indent

from . import changelog
from .compare import differences
from .record import Result, Results, render

CORRECTIONS = "tests/data/behaviour/corrections.txt"
ROW = "row "

HOW_TO_ADD_A_ROW = f"""\
Scripts rely on the behaviour of the last release, so undo each difference that does not correct a wrong result.
A correction needs its lines in {CORRECTIONS}, and a row in the newest section of CHANGELOG.md.
The first row replaces the sentence "Scripts see no changes." with this table:

{changelog.TITLE}:

{changelog.HEADER}
| COMMAND | what it does now | what it did, and why that was wrong |"""


@dataclass(frozen=True)
class Correction:
    # The first cell of its row in the changelog.
    row: str | None
    result: Result

    @staticmethod
    def of(lines: Result) -> "Correction":
        if lines and lines[0].startswith(ROW):
            return Correction(lines[0].removeprefix(ROW), lines[1:])
        return Correction(None, lines)


@dataclass(frozen=True)
class Promise:
    """What scripts may expect of this version."""

    release: str
    recorded: Results
    corrections: Results
    changelog: str

    def faults(self, found: Results) -> list[str]:
        steps = self.recorded | found | self.corrections
        faults = [(step, fault) for step in steps for fault in self.faults_of_step(step, found.get(step))]
        return [f"{step}\n{indent(fault, '    ')}" for step, fault in faults]

    def faults_of_step(self, step: str, found: Result | None) -> list[str]:
        if step not in self.recorded and found is None:
            return [f"There is no such step. Remove it from {CORRECTIONS}."]
        if step not in self.recorded:
            return [f"The record lacks this step. Record again with the program of {self.release}."]
        if found is None:
            return ["This step is in the record, but has not run."]
        if step not in self.corrections:
            return unexpected(step, self.recorded[step], found, row="COMMAND")

        correction = Correction.of(self.corrections[step])
        is_as_released = not differences(self.recorded[step], found)
        if is_as_released or not differences(self.recorded[step], correction.result):
            return [f"Its correction is stale: it or the program agrees with the record. Remove it from {CORRECTIONS}."]
        return self.faults_of_row(correction.row) + unexpected(step, correction.result, found, correction.row)

    def faults_of_row(self, command: str | None) -> list[str]:
        if command is None:
            return [f"Its correction names no row. Begin it with `{ROW}COMMAND`, the first cell of that row."]
        rows = [row for row in changelog.rows_after(self.release, self.changelog) if row.get("command") == command]
        if not rows:
            return [f'No table "{changelog.TITLE}" after {self.release} in CHANGELOG.md has the row {command}.']
        if not all(row.get(changelog.WRONG_RESULT) for row in rows):
            return [f'The row {command} in CHANGELOG.md needs a cell "{changelog.WRONG_RESULT}".']
        return []


def unexpected(step: str, expected: Result, found: Result, row: str | None) -> list[str]:
    lines = differences(expected, found)
    if not lines:
        return []
    correction = render(step, [ROW + (row or "COMMAND"), *found])
    return ["\n".join([*lines, f"If that is intended, {CORRECTIONS} needs:", indent(correction, "    ")])]
