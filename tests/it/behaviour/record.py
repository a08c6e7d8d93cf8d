"""Reads and writes the text form of results.

A step begins with `== NAME`. Each line of its result begins with its kind:

  exit, status, type   the exit code of a command; the status and content type of a reply
  |                    a line of text on stdout, or in the body
  json                 a line of JSON there
  stderr               a line of JSON on stderr
"""

import re
from dataclasses import dataclass
from pathlib import Path

Result = list[str]
Results = dict[str, Result]

HEADING = "== "
COMMENT = "#"
RELEASE = re.compile(r"wizefs (?P<version>\d+\.\d+\.\d+) \((?P<commit>[0-9a-f]{7,40})\)")


@dataclass(frozen=True)
class Release:
    version: str
    commit: str

    @staticmethod
    def named_by(text: str) -> "Release | None":
        """Read the output of --version. A build from a changed or unknown commit is no release."""
        found = RELEASE.fullmatch(text.strip())
        return Release(found["version"], found["commit"]) if found else None


def parse(text: str) -> Results:
    results: Results = {}
    result: Result = []
    # A failure prints its correction indented.
    for line in map(str.lstrip, text.split("\n")):
        if line.startswith(HEADING):
            step = line.removeprefix(HEADING)
            if step in results:
                raise ValueError(f"this step is there twice: {step}")
            result = results[step] = []
        elif line and not line.startswith(COMMENT):
            result.append(line)
    return results


def render(step: str, result: Result) -> str:
    return "\n".join([HEADING + step, *result, ""])


def write(folder: Path, release: Release, results: Results) -> Path:
    path = folder / f"{release.commit[:7]}.txt"
    header = (
        f"{COMMENT} wizefs {release.version} ({release.commit})\n"
        f"{COMMENT} Written by `python3 -Bm behaviour PROGRAM --record`. Do not edit it: see corrections.txt.\n"
    )
    steps = [render(step, result) for step, result in results.items()]
    path.write_text("\n".join([header, *steps]), encoding="utf-8")
    return path


def read(path: Path) -> tuple[Release, Results]:
    text = path.read_text(encoding="utf-8")
    release = Release.named_by(text.partition("\n")[0].removeprefix(COMMENT))
    if release is None:
        raise ValueError(f"the first line of {path} names no release")
    return release, parse(text)
