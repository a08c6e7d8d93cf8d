"""What goes wrong. Each mishap names the alerts that it justifies, and the one that must arrive."""

import itertools
from collections.abc import Callable
from pathlib import Path

from .machine import BUCKETS, Machine
from .office import Office
from .oracle import find_content
from .staff import ARCHIVED_FILES
from .system import DAY, HOUR, STAFF, Clock, require, shell, wait

ABSENCE = ["machine-down", "chain-stalled", "copy-incomplete", "witness-failed"]
RESTART = [*ABSENCE, "unclean-stop", "not-recording", "bucket-broken"]
BACKUP = ["backup-failed", "backup-behind"]
NUMBERS = itertools.count()


def new_path(folder: str = "docs/letters") -> str:
    return f"{folder}/case-{next(NUMBERS)}"


def any_machine(office: Office) -> Machine:
    return office.site.annex if office.dice.random() < 0.25 else office.site.server


def save_durably(office: Office) -> None:
    office.staff.save("ann", "fsync", new_path("personnel/files"))
    office.staff.save("bob", "webdav", new_path("docs/board"))
    office.staff.save("carl", "fsync", new_path())


def kill(office: Office) -> None:
    machine = any_machine(office)
    with office.trouble(*RESTART):
        with office.staff.bookkeeping():
            save_durably(office)
            machine.kill()
        office.records.bookings = office.staff.committed

        machine.start()
        office.await_report("unclean-stop")


def power_cut(office: Office) -> None:
    machines = office.dice.choice([[office.site.server], office.site.machines])
    with office.trouble(*RESTART):
        with office.staff.bookkeeping():
            save_durably(office)
            # Without a sync of its folder, SQLite may roll back its last transaction.
            office.records.bookings = office.staff.committed - 1
            for machine in machines:
                machine.cut_power()

        for machine in machines:
            machine.power_on()
        office.await_report("unclean-stop")


def full_disk(office: Office) -> None:
    paths = [new_path() for _ in STAFF]
    with office.trouble(*ABSENCE, *BACKUP, "disk-space", "versions-missing", "backup-incomplete", "task-failed"):
        any_machine(office).fill_disk()
        for account, way, path in zip(STAFF, ["in place", "samba", "webdav"], paths):
            office.staff.save(account, way, path, check=False)
        office.await_report("disk-space")

    for account, path in zip(STAFF, paths):
        if path not in office.records.present:
            office.staff.save(account, "in place", path)


def flip_bit(office: Office, machine: Machine, folder: str, code: str) -> None:
    content = Path(f"srv/docs/archive/invoice-{office.dice.randrange(ARCHIVED_FILES)}").read_bytes()
    places = [place for place in find_content(machine, content) if place[0].is_relative_to(machine.root / folder)]
    require(places, "saves", f"{machine.name} lacks a current file in {folder}")

    with office.trouble(code, "copy-incomplete"):
        for file, position in places:
            machine.flip_bit(file, position)

        deadline = office.day + office.site.check_days + 1
        while office.day <= deadline and code not in office.administrator.reported:
            office.pass_day()
        office.await_report(code)


def damaged_file(office: Office) -> None:
    flip_bit(office, office.site.server, "buckets", "files-differ")


def damaged_version(office: Office) -> None:
    flip_bit(office, office.site.annex, "versions", "versions-damaged")


def wrong_clock(office: Office) -> None:
    site = office.site
    error = office.dice.choice([-3 * DAY, -2 * HOUR, 2 * HOUR, 3 * DAY, 400 * DAY])
    print(f"  by {error / HOUR} hours")
    overdue = ["check-overdue", "backup-unchecked"]

    with office.trouble(*ABSENCE, *BACKUP, *overdue, "clock-wrong"):
        site.server.set_clock(Clock("wrong-clock", max(0, site.clock.offset() + error)))
        office.staff.work(office.day)
        # Each of two machines may only say that the other's clock differs. Any other remedy would leave it wrong.
        office.await_report("clock-wrong", "backup-failed", "machine-down")


def absent_store(office: Office) -> None:
    # Each time stamp waits ten seconds for the store, and the clock may jump by an hour meanwhile.
    with office.trouble(*BACKUP, "backup-unchecked", "witness-failed"):
        office.site.store.is_absent = True
        office.staff.edit()
        office.await_report("backup-failed")

        for _ in range(office.dice.randint(1, 4)):
            office.pass_day()
        office.site.store.is_absent = False


def revoked_key(office: Office) -> None:
    with office.trouble(*BACKUP):
        office.site.store.replace_key()
        office.staff.edit()
        office.await_report("backup-failed")


def mass_overwrite(office: Office) -> None:
    culprit, colleague = office.dice.sample(STAFF, 2)
    attack = office.dice.choice(['echo pay > "$file"', 'echo pay > "$file"; mv "$file" "$file.locked"'])
    with office.trouble("mass-change"):
        shell(culprit, f"for file in srv/docs/archive/*; do {attack}; done")
        office.staff.save(colleague, "samba", new_path())
        office.await_report("mass-change")


def hold(office: Office) -> None:
    """The oracle later asks for the versions that nobody could erase."""
    office.site.server.wizefs("bucket", "hold", "docs", "Case 17")
    office.pass_day()

    for machine in office.site.machines:
        for command in ["forget --content docs --yes", "bucket versions docs off --yes"]:
            result = machine.wizefs(*command.split(), check=False)
            require(result.returncode and "Case 17" in result.stderr, "saves", f"the hold allows {result}")
    office.site.server.wizefs("bucket", "hold", "docs", "--end", "--yes")


def erasure(office: Office) -> None:
    path = new_path()
    content = office.staff.save("ann", office.dice.choice(["samba", "webdav", "rename"]), path)
    office.pass_day()
    office.swap_disks()
    everywhere = {"the store", *(machine.name for machine in office.site.machines)}
    wait("saves", lambda: everywhere - office.oracle.traces(content))

    office.staff.remove("ann", path)
    office.site.server.wizefs("sync", "docs", "--copies", "2")
    for machine in office.site.machines:
        machine.wizefs("forget", "--content", path, "--yes")
    office.records.note_erasure(path, content)

    with office.trouble("backup-erasing"):
        office.swap_disks()
        office.await_report("backup-erasing")


def replacement(office: Office) -> None:
    with office.trouble(*ABSENCE, "backup-behind"):
        office.site.replace_server()


def fire(office: Office, takes_disk: bool = False) -> None:
    """The last saves are on the second machine, but may not be in the backup."""
    server = office.site.server
    with office.trouble(*RESTART, *BACKUP, "node-excluded", "backup-incomplete", "versions-missing", "recovery-differs"):
        with office.staff.bookkeeping():
            save_durably(office)
            office.staff.take_snapshot()
        for bucket in BUCKETS:
            server.wizefs("sync", bucket, "--copies", "2")

        server.destroy()
        if takes_disk:
            office.site.disks.burn()
        office.await_report("machine-down")


def fire_with_disk(office: Office) -> None:
    """The server is rescued from the disk that was in the drawer."""
    office.swap_disks()
    fire(office, takes_disk=True)
    office.site.disks.replace_burnt()


Mishap = Callable[[Office], None]
# How often each one happens in a year.
YEARLY: dict[Mishap, int] = {
    kill: 3,
    power_cut: 3,
    full_disk: 2,
    damaged_file: 1,
    damaged_version: 1,
    wrong_clock: 2,
    absent_store: 2,
    revoked_key: 1,
    mass_overwrite: 1,
    hold: 1,
    erasure: 2,
    replacement: 1,
    fire: 1,
    fire_with_disk: 1,
}
