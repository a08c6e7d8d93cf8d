"""The accounts, the clock, and running programs."""

import contextlib
import os
import shlex
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

HOUR = 3600
DAY = 24 * HOUR
# Real seconds. This only ends a run that hangs.
TIMEOUT = int(os.environ.get("WIZEFS_YEAR_TIMEOUT", "240"))
TESTS = Path(__file__).resolve().parent.parent

STAFF = ["ann", "bob", "carl"]
STAFF_GROUP = 6000
# The user and group id of each account. Eve does not work here.
ACCOUNTS = {
    "root": (0, 0),
    "ann": (6001, STAFF_GROUP),
    "bob": (6002, STAFF_GROUP),
    "carl": (6003, STAFF_GROUP),
    "eve": (6004, 6004),
    "nobody": (65534, 65534),
}

Word = str | Path
Result = subprocess.CompletedProcess[str]


def require(condition: object, rule: str, message: str) -> None:
    if not condition:
        raise AssertionError(f"{rule}: {message}")


def as_account(account: str) -> list[str]:
    user, group = ACCOUNTS[account]
    return ["setpriv", f"--reuid={user}", f"--regid={group}", "--clear-groups"]


def run(*line: Word, check: bool = True, stdin: str = "") -> Result:
    result = subprocess.run(
        line, input=stdin, capture_output=True, text=True, errors="replace", timeout=TIMEOUT, check=False
    )
    if check:
        output = result.stdout[-2000:] + result.stderr
        require(result.returncode == 0, "command", f"{shlex.join(map(str, line))}: {result.returncode}\n{output}")
    return result


def shell(account: str, script: str, *arguments: Word, check: bool = True) -> Result:
    return run(*as_account(account), "sh", "-ec", script, "-", *arguments, check=check)


@contextlib.contextmanager
def background(*line: Word) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, process_group=0) as process:
        try:
            yield process
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)


def read_line(process: subprocess.Popen[str]) -> str:
    assert process.stdout
    return process.stdout.readline().strip()


def wait(rule: str, obstacle: Callable[[], object]) -> None:
    """Wait until there is no obstacle. The last one is the message of a failure."""
    deadline = time.monotonic() + TIMEOUT
    while found := obstacle():
        require(time.monotonic() < deadline, rule, str(found))
        time.sleep(0.25)


def create_accounts() -> None:
    """They exist only in this mount namespace."""
    users = ""
    for name, (user, group) in ACCOUNTS.items():
        home = Path("home", name).absolute()
        home.mkdir(parents=True)
        os.chown(home, user, group)
        users += f"{name}:x:{user}:{group}::{home}:/bin/sh\n"

    Path("passwd").write_text(users)
    Path("group").write_text(f"root:x:0:\nstaff:x:{STAFF_GROUP}:\neve:x:6004:\nnogroup:x:65534:\n")
    for name in ["passwd", "group"]:
        run("mount", "--bind", name, f"/etc/{name}")


class Clock:
    """The size of its file is the number of seconds that it is ahead of the kernel's clock. See wrong_clock.c."""

    def __init__(self, name: str, offset: int = 0) -> None:
        self.file = Path(name).absolute()
        self.file.touch()
        os.truncate(self.file, offset)
        self.before_jump = self.now()

    def offset(self) -> int:
        return self.file.stat().st_size

    def advance(self, seconds: int) -> None:
        os.truncate(self.file, self.offset() + seconds)

    def jump(self, seconds: int) -> None:
        self.before_jump = self.now()
        self.advance(seconds)

    def now(self) -> float:
        return time.time() + self.offset()
