"""Runs the scenario, and compares its exit codes, piped output and JSON with the record of the last release.

In tests/it: python3 -Bm behaviour PROGRAM

New fields in JSON pass. Any other difference needs a correction and a row in the changelog; the failure says how to add them.
After a release, or after adding steps, run it with --record and the released program.
"""

import argparse
import re
import signal
import subprocess
import sys
from pathlib import Path

from . import record, scenario
from .play import Run, play
from .verdict import CORRECTIONS, HOW_TO_ADD_A_ROW, Promise

TOP = Path(__file__).resolve().parents[3]
RECORDS = (TOP / CORRECTIONS).parent

LISTED_COMMAND = re.compile(r"^  ([a-z]+)(?: \([a-z]+\))?  ", re.MULTILINE)
COMMAND_OF_STEP = re.compile(r"\bwizefs (?:--root \S+ )?([a-z]+)")


def output_of(program: Path, option: str) -> str:
    return subprocess.run([program, option], capture_output=True, encoding="utf-8", check=True).stdout


def commands_without_step(program: Path, run: Run) -> list[str]:
    listed = set(LISTED_COMMAND.findall(output_of(program, "--help")))
    if "create" not in listed:
        sys.exit("cannot read the commands from --help")
    played = {command for step in run.results for command in COMMAND_OF_STEP.findall(step)}
    return sorted(listed - played - scenario.LEFT_OUT.keys())


def write_record(program: Path) -> None:
    version = output_of(program, "--version").strip()
    release = record.Release.named_by(version)
    if release is None:
        sys.exit(f"only a release can be recorded, and `{version}` names no clean commit")
    run = play(program)
    if run.failures:
        sys.exit("\n".join(run.failures))
    if missing := commands_without_step(program, run):
        sys.exit(f"add steps for these commands to the scenario, or reasons to its LEFT_OUT: {', '.join(missing)}")
    print(f"{len(run.results)} steps are in {record.write(RECORDS, release, run.results)}")


def compare_with_record(program: Path) -> None:
    records = sorted(set(RECORDS.glob("*.txt")) - {TOP / CORRECTIONS})
    if len(records) != 1:
        sys.exit(f"{RECORDS} must have one record, that of the last release, but has {len(records)}")
    release, recorded = record.read(records[0])
    corrections = record.parse((TOP / CORRECTIONS).read_text(encoding="utf-8"))
    promise = Promise(release.version, recorded, corrections, (TOP / "CHANGELOG.md").read_text(encoding="utf-8"))

    run = play(program)
    faults = promise.faults(run.results) + run.failures
    if faults:
        sys.exit("\n\n".join([*faults, HOW_TO_ADD_A_ROW]))
    print(f"{len(run.results)} steps agree with {release.version} ({release.commit})")


def main() -> None:
    parser = argparse.ArgumentParser("behaviour", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("--record", action="store_true", help="write the record of this program's commit")
    arguments = parser.parse_args()
    # An exception lets the chapter clean up.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    job = write_record if arguments.record else compare_with_record
    job(arguments.program.absolute())


if __name__ == "__main__":
    main()
