"""Simulates a year in an office, and checks wizefs against records that are kept outside it.

As root, in tests/it: python3 -m year WIZEFS WEED --seed N

The seed chooses the work and the mishaps, but not the timing of the nodes. A failure begins with the broken rule:

  saves      every save comes back, with its author and permissions
  databases  the database of every snapshot is sound, and has what was committed before it
  reports    every mishap is reported
  remedies   every problem ends when the administrator follows its message
  alarms     a healthy day raises no alarm, and leaves no work undone
  erasures   no machine and no backup has an erased content
  access     nobody reads what they may not
  packages   each month's package verifies at the end
  growth     memory, threads, descriptors and small files do not grow in the last 90 days, which have no mishaps
"""

import argparse
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from . import growth
from .mishaps import YEARLY, Mishap
from .office import Office
from .site import Site
from .system import create_accounts, run

MONTH = 30


def plan(office: Office, days: int, names: list[str] | None) -> list[tuple[int, Mishap]]:
    """The mishaps with their days. One that finds another in progress comes after it."""
    if names is None:
        mishaps = [mishap for mishap, count in YEARLY.items() for _ in range(count)]
        office.dice.shuffle(mishaps)
    else:
        by_name = {mishap.__name__: mishap for mishap in YEARLY}
        mishaps = [by_name[name] for name in names]
    return list(zip(sorted(office.dice.randint(1, days) for _ in mishaps), mishaps))


def pass_day(office: Office) -> None:
    office.pass_day()
    months = len(office.records.packages)
    if office.day // MONTH > months:
        print(f"day {office.day}: export")
        office.oracle.export(f"month-{months + 1}")


def inspect(office: Office) -> None:
    office.oracle.check_present()
    office.oracle.check_access()
    office.oracle.check_erasures()


def audit(office: Office) -> None:
    print(f"day {office.day}: audit")
    inspect(office)
    office.oracle.export("final")
    office.oracle.check_encryption()
    office.oracle.check_packages()
    office.oracle.check_repository()
    office.oracle.check_saves()
    snapshots = office.oracle.check_databases()
    for machine in office.site.machines:
        machine.wizefs("integrity")
    office.let_nodes_finish()

    records = office.records
    print(f"checked {len(records.saves)} saves, {snapshots} snapshots and {len(records.packages)} packages")


def simulate(office: Office, days: int, names: list[str] | None) -> None:
    quiet_days = growth.QUIET_DAYS if days > growth.QUIET_DAYS else 0
    office.staff.move_in()

    for day, mishap in plan(office, days - quiet_days, names):
        while office.day < day:
            pass_day(office)
        print(f"day {office.day}: {mishap.__name__}")
        mishap(office)
        inspect(office)
        pass_day(office)
    while office.day < days - quiet_days:
        pass_day(office)

    usage: dict[str, list[dict[str, int]]] = {}
    for _ in range(quiet_days):
        pass_day(office)
        for machine in office.site.machines:
            usage.setdefault(machine.name, []).append(growth.measure(machine))

    audit(office)
    growth.check(usage)


def run_isolated() -> int:
    """Run this program again with its own mounts, network and processes, so that nothing outlives it."""
    folder = Path(tempfile.mkdtemp(prefix="wizefs-year-"))
    folder.chmod(0o755)
    unshare = ["unshare", "--mount-proc", "--net", "--pid", "--kill-child"]
    # The first process must reap the nodes that commands leave in the background.
    init = ["bash", "-c", '"$@"; exit', "-"]
    line = [*unshare, *init, sys.executable, "-Bum", "year", *sys.argv[1:], "--folder", str(folder)]
    environment = {name: value for name, value in os.environ.items() if name in ["PATH", "WIZEFS_YEAR_TIMEOUT"]}
    code = subprocess.run(line, env=environment, umask=0o022, check=False).returncode

    if code == 0:
        shutil.rmtree(folder)
    else:
        print(f"the disks and logs are in {folder}")
    return code


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("wizefs", type=os.path.abspath)
    parser.add_argument("weed", type=os.path.abspath, help="the program of SeaweedFS")
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--days", type=int, default=365)
    parser.add_argument("--check-days", type=int, default=MONTH, help="the interval of scheduled checks")
    parser.add_argument("--mishaps", nargs="*", choices=[mishap.__name__ for mishap in YEARLY], help="only these")
    parser.add_argument("--folder", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.folder:
        sys.exit(run_isolated())

    os.chdir(options.folder)
    # The copies in this namespace would keep the mounts of other nodes busy.
    run("umount", "--all", "--lazy", "--types", "fuse.wizefs")
    run("ip", "link", "set", "lo", "up")
    create_accounts()
    with contextlib.ExitStack() as stack:
        site = Site(stack, Path(options.wizefs), options.weed, options.check_days)
        simulate(Office(site, options.seed), options.days, options.mishaps)


main()
