"""Tests which results pass, with and without a correction."""

import unittest

from . import changelog, record
from .record import Release, Result
from .verdict import Promise

STEP = "files: wizefs list docs"
RECORDED = ["exit 0", "| a.txt", 'json {"entries": [{"size": 1}, {"size": 2}]}']
FAILING = ["exit 6", *RECORDED[1:]]
CORRECTION = ["row `list`", *FAILING]
ROW = "| `list` | Exit code 6. | It exited with 0 for an unknown bucket. |"


def section(version: str, row: str) -> str:
    return f"## {version}\n\n{changelog.TITLE}:\n\n{changelog.HEADER}\n{row}\n\n"


def faults(found: Result, correction: Result | None = None, changes: str = "") -> str:
    corrections = {} if correction is None else {STEP: correction}
    return "\n".join(Promise("0.2.0", {STEP: RECORDED}, corrections, changes).faults({STEP: found}))


def with_json(text: str) -> Result:
    return [*RECORDED[:2], f"json {text}"]


class Comparison(unittest.TestCase):
    def test_the_same_result_passes(self) -> None:
        self.assertEqual(faults(RECORDED), "")

    def test_a_changed_exit_code_fails(self) -> None:
        self.assertRegex(faults(FAILING), r"- exit 0\s+\+ exit 6")

    def test_a_changed_or_added_piped_line_fails(self) -> None:
        self.assertIn("+ | b.txt", faults(["exit 0", "| b.txt", RECORDED[2]]))
        self.assertIn("+ | b.txt", faults([*RECORDED, "| b.txt"]))

    def test_a_new_field_passes(self) -> None:
        self.assertEqual(faults(with_json('{"new": 1, "entries": [{"size": 1, "new": 1}, {"size": 2}]}')), "")

    def test_a_removed_field_fails(self) -> None:
        self.assertIn(".entries[1].size is missing", faults(with_json('{"entries": [{"size": 1}, {}]}')))

    def test_another_type_order_or_length_fails(self) -> None:
        for entries in ['{"size": true}, {"size": 2}', '{"size": 2}, {"size": 1}', '{"size": 1}']:
            self.assertIn(".entries", faults(with_json(f'{{"entries": [{entries}]}}')))

    def test_each_step_that_differs_is_missing_or_is_new_is_reported(self) -> None:
        promise = Promise("0.2.0", {"changed": RECORDED, "missing": RECORDED}, {}, "")
        reported = promise.faults({"changed": FAILING, "new": RECORDED})
        self.assertEqual([fault.splitlines()[0] for fault in reported], ["changed", "missing", "new"])


class Corrections(unittest.TestCase):
    def test_a_correction_with_its_row_passes(self) -> None:
        self.assertEqual(faults(FAILING, CORRECTION, section("0.10.0", ROW)), "")

    def test_a_row_alone_permits_nothing(self) -> None:
        self.assertIn("+ exit 6", faults(FAILING, None, section("0.3.0", ROW)))

    def test_a_correction_permits_only_its_result(self) -> None:
        self.assertIn("+ exit 7", faults(["exit 7", *RECORDED[1:]], CORRECTION, section("0.3.0", ROW)))

    def test_a_correction_must_name_a_row(self) -> None:
        self.assertIn("names no row", faults(FAILING, FAILING, section("0.3.0", ROW)))

    def test_the_row_must_be_newer_than_the_record(self) -> None:
        changes = "## 0.3.0\n\nScripts see no changes.\n\n" + section("0.2.0", ROW)
        self.assertIn("No table", faults(FAILING, CORRECTION, changes))

    def test_the_row_must_name_the_wrong_result(self) -> None:
        self.assertIn("needs a cell", faults(FAILING, CORRECTION, section("0.3.0", "| `list` | Exit code 6. | |")))

    def test_a_stale_correction_fails(self) -> None:
        self.assertIn("stale", faults(RECORDED, CORRECTION, section("0.3.0", ROW)))
        self.assertIn("stale", faults(RECORDED, ["row `list`", *RECORDED], section("0.3.0", ROW)))

    def test_a_correction_of_an_unknown_step_fails(self) -> None:
        self.assertIn("no such step", Promise("0.2.0", {}, {STEP: CORRECTION}, "").faults({})[0])

    def test_the_lines_that_a_failure_prints_are_a_correction(self) -> None:
        printed = faults(FAILING).partition("needs:\n")[2].replace("COMMAND", "`list`")
        self.assertEqual(record.parse(printed), {STEP: CORRECTION})


class Releases(unittest.TestCase):
    def test_only_a_clean_commit_is_a_release(self) -> None:
        self.assertEqual(Release.named_by("wizefs 0.2.0 (338ce390)\n"), Release("0.2.0", "338ce390"))
        self.assertIsNone(Release.named_by("wizefs 0.2.0 (338ce390-dirty)\n"))
        self.assertIsNone(Release.named_by("wizefs 0.2.0\n"))
