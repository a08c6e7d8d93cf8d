"""Plays the chapters of the scenario with one program."""

import tempfile
import traceback
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from . import leftovers, scenario
from .masks import result_of
from .record import Results
from .session import Session

Chapter = Callable[[Session], None]


@dataclass
class Run:
    results: Results = field(default_factory=dict)
    # The chapters that have not reached their end, with the reasons.
    failures: list[str] = field(default_factory=list)

    def play(self, program: Path, chapter: Chapter, *, is_json: bool) -> None:
        title = f"{chapter.__name__} --json" if is_json else chapter.__name__
        folder = Path(tempfile.mkdtemp(prefix="wizefs-")).resolve()
        session = Session(program, folder, is_json=is_json)
        try:
            chapter(session)
        # The steps so far may show the cause, and other chapters may have more differences.
        except Exception:  # noqa: BLE001
            self.failures.append(f"The chapter {title} has not reached its end.\n{traceback.format_exc()}")
        finally:
            leftovers.remove(folder)
        for step, outcome in session.outcomes.items():
            self.results[f"{title}: {step}"] = result_of(outcome, folder, session.kept)


def play(program: Path) -> Run:
    leftovers.adopt_orphans()
    run = Run()
    for chapter in scenario.COMMANDS:
        run.play(program, chapter, is_json=False)
        run.play(program, chapter, is_json=True)
    for chapter in scenario.ROUTES:
        run.play(program, chapter, is_json=False)
    return run
