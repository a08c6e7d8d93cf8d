"""The administrator reads the mail from `wizefs notify`, and does what it says. They never look at a machine."""

import json
import re
import shlex
from dataclasses import dataclass
from pathlib import Path

from .machine import Machine
from .site import Site
from .system import require

# A command ends with its clause.
COMMAND = re.compile(r"wizefs ((?:'[^']*'|[^,;()'])*?)(?=\. | shows | says | names | lists |[,;()]|$)")
ACKNOWLEDGEMENT = re.compile(r" \(to acknowledge it: wizefs (.*)\)$")
# These conditions never hold here.
ALTERNATIVE = re.compile(r"\. (If (they are|it is) gone|If nobody has ordered|To keep the changes).*")
# The office keeps its history, and makes room in another way.
ERASURE = re.compile(r"; deleted and overwritten files of .* erases them for good")
# These report an event, and stay until they are acknowledged.
EVENTS = {"unclean-stop", "mass-change", "versions-damaged", "replica-damaged", "recovery-differs"}


@dataclass(frozen=True)
class Alert:
    machine: Machine
    code: str
    subject: str

    def __repr__(self) -> str:
        return f"{self.machine.name}: {self.code} {self.subject}"


class Administrator:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.read = 0
        self.open: set[Alert] = set()
        # The remedies that wait until the administrator has time.
        self.tasks: dict[Alert, str] = {}
        # The codes that the current mishap explains, and those that have arrived since it began.
        self.explained: set[str] = set()
        self.reported: set[str] = set()

    def read_mail(self) -> None:
        machines = {str(machine.root): machine for machine in self.site.machines}
        for line in Path("mail").read_text().split("\n")[self.read : -1]:
            self.read += 1
            mail = json.loads(line)
            if mail["root"] in machines:
                self.receive(Alert(machines[mail["root"]], mail["code"], mail["subject"]), mail)

    def receive(self, alert: Alert, mail: dict[str, str]) -> None:
        if mail["event"] in ["ended", "acknowledged"]:
            self.open.discard(alert)
            self.tasks.pop(alert, None)
            return

        print(f"  {alert}: {mail['message']}\n    remedy: {mail['remedy']}")
        require(alert.code in self.explained, "alarms", f"nothing explains {alert}: {mail['message']}")
        self.reported.add(alert.code)
        self.open.add(alert)
        self.tasks[alert] = mail["remedy"]

    def act(self) -> None:
        self.read_mail()
        while self.tasks:
            alert = next(iter(self.tasks))
            self.follow(alert, self.tasks.pop(alert))

    def follow(self, alert: Alert, remedy: str) -> None:
        machine = alert.machine
        if elsewhere := re.match(r"on (\w+),", remedy):
            [machine] = [other for other in self.site.machines if other.name == elsewhere[1]]

        steps = ERASURE.sub("", ALTERNATIVE.sub("", ACKNOWLEDGEMENT.sub("", remedy)))
        if "with --delete also removes the new files" in steps:
            steps += " --delete"
        self.do_by_hand(machine, steps)
        for command in COMMAND.findall(steps):
            self.type(machine, command)

        acknowledgement = ACKNOWLEDGEMENT.search(remedy)
        if acknowledgement and alert.code in EVENTS:
            self.type(alert.machine, acknowledgement[1])

    def do_by_hand(self, machine: Machine, steps: str) -> None:
        if "free some space" in steps:
            (machine.disk / "films").unlink(missing_ok=True)
        if "set the clock" in steps or "set the wrong clock" in steps:
            self.site.server.set_clock(self.site.clock)
        if "start the node" in steps and not machine.image.exists():
            self.site.rescue_server()

    def type(self, machine: Machine, command: str) -> None:
        """A remedy is judged by whether its problem ends. Its command may fail, for example to report damage."""
        words = shlex.split(command)
        if words == ["offsite", "add"]:
            self.site.add_store()
            return
        if words == ["offsite", "prune"]:
            words.append("--yes")
        if words[:2] == ["mount", "personnel"]:
            words += ["--passfile", "pass"]

        result = machine.wizefs(*words, check=False)
        print(f"  {machine.name}$ wizefs {command}: {result.returncode} {result.stderr.splitlines()[:1]}")
        require(result.returncode != 2, "remedies", f"this is not a valid command: {command}")
