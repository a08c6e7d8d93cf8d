"""Runs the steps of one chapter in a folder of its own, and collects their outcomes."""

import http.client
import json
import shlex
import string
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# It only ends a run that hangs.
PATIENCE_SECONDS = 180
PAUSE_SECONDS = 0.05


@dataclass(frozen=True)
class Outcome:
    # The exit code, or the status and the content type.
    head: list[str]
    output: str
    stderr: str
    # What differs between runs only in this step: fields of JSON, columns of a table, the SIZES in text, or all TEXT.
    varies: list[str]


def until(what: str, is_so: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not is_so():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited in vain for {what}")
        time.sleep(PAUSE_SECONDS)


class Session:
    """In a command or a request, `$NAME` stands for a value of `names`."""

    def __init__(self, program: Path, folder: Path, *, is_json: bool) -> None:
        self.program = program
        self.folder = folder
        self.is_json = is_json
        self.outcomes: dict[str, Outcome] = {}
        self.names: dict[str, str] = {}
        self.kept: dict[str, str] = {}
        self.environment = {
            "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
            "HOME": str(folder),
            "TMPDIR": str(folder),
            "TZ": "UTC",
            "LC_ALL": "C.UTF-8",
            "WIZEFS_ROOT": str(folder / "root"),
            "WIZEFS_LISTEN": "off",
            "WIZEFS_GRPC_LISTEN": "off",
            "WIZEFS_STAMP_BITS": "0",
        }

    def run(self, line: str, *, stdin: str = "", cwd: str = "", varies: str = "") -> None:
        """A step: run wizefs with these arguments."""
        done = self.wizefs(f"--json {line}" if self.is_json else line, stdin, cwd)
        step = f"cd {cwd}; wizefs {line}" if cwd else f"wizefs {line}"
        self.add(step, Outcome([f"exit {done.returncode}"], done.stdout, done.stderr, varies.split()))

    def look(self, script: str) -> None:
        """A step: show with the shell what the commands have done to the files."""
        done = self.spawn(["sh", "-c", script])
        self.add(script, Outcome([f"exit {done.returncode}"], done.stdout, "", []))

    def request(self, line: str, body: object = None, *, varies: str = "", **headers: str) -> None:
        """A step: send `METHOD PATH` to the address that is named `rest`. A body that is no text is sent as JSON."""
        method, path = self.expand(line).split(" ")
        fields = {name.replace("_", "-"): self.expand(value) for name, value in headers.items()}
        text = body if body is None or isinstance(body, str) else self.expand(json.dumps(body))
        if text is not body:
            fields["Content-Type"] = "application/json"
        connection = http.client.HTTPConnection(self.names["rest"], timeout=PATIENCE_SECONDS)
        connection.request(method, path, text, fields)
        shown = [f"{name.replace('_', '-')}: {value}" for name, value in headers.items()]
        self.add_reply(", ".join([line, *shown]), connection.getresponse(), varies)
        connection.close()

    def add_reply(self, step: str, reply: http.client.HTTPResponse, varies: str = "") -> None:
        head = [f"status {reply.status}", f"type {reply.getheader('Content-Type', 'none')}"]
        self.add(step, Outcome(head, reply.read().decode(errors="backslashreplace"), "", varies.split()))

    def add(self, step: str, outcome: Outcome) -> None:
        name, count = step, 1
        while name in self.outcomes:
            count += 1
            name = f"{step} ({count})"
        self.outcomes[name] = outcome

    def keep(self, name: str, field: str) -> None:
        """Name a value of the last step: this field of its JSON, or else its last word. The record shows <NAME>."""
        output = list(self.outcomes.values())[-1].output
        value = json.loads(output)[field] if output.startswith("{") else output
        self.names[name] = self.kept[name] = value.split()[-1]

    def ask(self, line: str) -> Any:
        """Run wizefs without recording it, and return its first line of JSON."""
        done = self.wizefs(f"--json {line}")
        if not done.stdout:
            raise RuntimeError(f"wizefs {line} has printed nothing, and exited with {done.returncode}: {done.stderr}")
        return json.loads(done.stdout.splitlines()[0])

    def start_node(self) -> None:
        """Commands are much faster with a node. Its address is named `rest`."""
        self.names["rest"] = self.ask("node --listen 127.0.0.1:0")["node"]["rest"]

    def shell(self, script: str) -> None:
        """Prepare something without recording it. The script can call wizefs."""
        wizefs = f'wizefs() {{ {shlex.quote(str(self.program))} "$@"; }}'
        done = self.spawn(["sh", "-ec", f"{wizefs}\n{self.expand(script)}"])
        if done.returncode != 0:
            raise RuntimeError(f"`{script}` has exited with {done.returncode}: {done.stderr}")

    def expand(self, text: str) -> str:
        return string.Template(text).safe_substitute(self.names)

    def wizefs(self, line: str, stdin: str = "", cwd: str = "") -> subprocess.CompletedProcess[str]:
        return self.spawn([str(self.program), *shlex.split(self.expand(line))], stdin, cwd)

    def spawn(self, command: list[str], stdin: str = "", cwd: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command,
            input=stdin,
            cwd=self.folder / cwd,
            env=self.environment,
            umask=0o022,
            capture_output=True,
            encoding="utf-8",
            errors="backslashreplace",
            timeout=PATIENCE_SECONDS,
            check=False,
        )
