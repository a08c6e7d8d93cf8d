"""The days of the office. The clock advances only while the nodes have nothing to do."""

import contextlib
import random
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from .administrator import Administrator, Alert
from .machine import Machine
from .oracle import Oracle
from .records import Records
from .site import Site
from .staff import Staff
from .system import DAY, HOUR, require, wait


class Office:
    def __init__(self, site: Site, seed: int) -> None:
        self.site = site
        self.dice = random.Random(seed)
        self.records = Records()
        self.staff = Staff(site, self.records, self.dice)
        self.administrator = Administrator(site)
        self.oracle = Oracle(site, self.records, self.staff)
        self.day = 0

    def unfinished_work(self, machine: Machine) -> str | None:
        """What a node would finish long before the morning."""
        assert machine.node
        require(machine.node.poll() is None, "alarms", f"the node of {machine.name} has ended")
        machine.wizefs("nodes")
        status = machine.ask("status")
        now = self.site.clock.now()

        for problem in machine.suspicions():
            if Alert(machine, problem["code"], problem["subject"]) not in self.administrator.open:
                return f"nobody is notified of {problem}"
        if status["ledger"]["pending"] or status["ledger"]["unsettled"]:
            return f"changes are not final: {status['ledger']}"
        if now - machine.oldest_check(status) > self.site.check_days * DAY:
            return "a scheduled check does not run"

        store = status.get("offsite")
        if not store or store["problem"]:
            return None
        connected = [one for one in store["stores"] if one["connected"] and not one["problem"]]
        if any(one["block"] != status["ledger"]["height"] for one in connected):
            return f"a backup is behind: {store}"

        tested = datetime.fromisoformat(store["tested"]).timestamp() if store["tested"] else machine.installed
        return "the backup is not tested" if now - tested > 8 * DAY else None

    def let_nodes_finish(self) -> None:
        def obstacle() -> str | None:
            self.administrator.read_mail()
            for machine in self.site.machines:
                if work := self.unfinished_work(machine):
                    return f"{machine.name}: {work}"
            return None

        wait("alarms", obstacle)

    def let_authority_confirm(self) -> None:
        """It is asked once an hour."""

        def authority() -> Any:
            return self.site.server.ask("status")["witnesses"][0]

        while (before := authority())["unconfirmed"]:
            self.site.clock.jump(HOUR)
            wait("alarms", lambda: authority() == before and f"the log gets no time stamp: {before}")
            self.let_nodes_finish()

    def swap_disks(self) -> None:
        """A person needs seconds for it, in which a running upload meets the empty place."""

        def obstacle(expected: list[str]) -> str | None:
            self.site.clock.advance(1)
            stores = self.site.server.ask("offsite")["stores"]
            connected = [one["name"] for one in stores if one["connected"] and one["name"] != "cloud"]
            return None if connected == expected else f"the swap is not noticed: {stores}"

        self.site.disks.unplug()
        wait("alarms", lambda: obstacle([]))
        self.site.disks.plug_in_other()
        wait("alarms", lambda: obstacle(self.site.disks.names[:1]))
        self.let_nodes_finish()

    def pass_day(self) -> None:
        if self.day % 7 < 5:
            self.staff.work(self.day)
        self.let_nodes_finish()
        self.let_authority_confirm()

        if self.day % 7 == 4:
            self.swap_disks()

        self.day += 1
        self.site.clock.jump(DAY - self.site.clock.offset() % DAY)
        # The nodes would have greeted each other at night, and learnt that both have the last block.
        for machine in self.site.machines:
            machine.wizefs("nodes")

    def await_report(self, *codes: str) -> None:
        """Nobody asks the nodes anything until one of these alerts has arrived."""

        def silence() -> str | None:
            self.site.clock.advance(5)
            self.administrator.read_mail()
            return None if self.administrator.reported & set(codes) else f"none of {codes} is reported"

        wait("reports", silence)

    def await_remedies(self) -> None:
        def open_problems() -> object:
            self.site.clock.advance(10)
            self.administrator.act()
            if self.administrator.open:
                return self.administrator.open
            return [problem for machine in self.site.machines for problem in machine.ask("status")["problems"]]

        wait("remedies", open_problems)

    @contextlib.contextmanager
    def trouble(self, *codes: str) -> Iterator[None]:
        """A period in which these alerts are justified. It ends when the administrator has dealt with them."""
        self.let_nodes_finish()
        self.administrator.explained = set(codes)
        self.administrator.reported = set()
        yield

        self.await_remedies()
        self.let_nodes_finish()
        self.await_remedies()
        self.administrator.explained = set()
