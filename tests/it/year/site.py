"""The machines and services of the office, and the steps of the manual that set them up."""

import contextlib
import re
import sys
from pathlib import Path

from s3_server import seaweedfs

from .disks import Disks
from .machine import BUCKETS, Machine
from .store import Store
from .system import STAFF, TESTS, Clock, background, read_line, run, shell, wait

SAMBA_FOLDERS = ["private dir", "lock directory", "state directory", "cache directory", "pid directory", "ncalrpc dir"]
# Who may read the files of each folder.
READERS = {
    "docs/letters": STAFF,
    "docs/archive": STAFF,
    "docs/board": ["ann", "bob"],
    "docs/private": ["carl"],
    "personnel/files": ["ann"],
}
PERMISSIONS = """cd srv
chgrp staff docs; chmod 2770 docs; setfacl -d -m group::rwx,other::- docs
mkdir docs/letters docs/archive docs/board docs/private docs/accounts personnel/files
setfacl -m u:ann:rwx,u:bob:rwx,g::-,d:u:ann:rwx,d:u:bob:rwx,d:g::- docs/board
setfacl -b docs/private; chown carl docs/private; chmod 700 docs/private
chmod 755 personnel; chown ann personnel/files; chmod 700 personnel/files
"""


class Site:
    def __init__(self, stack: contextlib.ExitStack, program: Path, weed: str, check_days: int) -> None:
        self.stack = stack
        self.program = program
        self.check_days = check_days
        self.clock = Clock("clock")
        self.machines: list[Machine] = []
        self.tokens: dict[str, str] = {}

        self.store = Store(stack.enter_context(seaweedfs(weed, Path("s3").absolute())), self.clock)
        self.authority = self.start_authority()
        self.start_samba()
        run("cc", "-shared", "-fPIC", TESTS / "wrong_clock.c", "-o", "node_clock.so")
        shell("root", "umask 077; echo 'four words are enough' > pass; touch mail")

        self.server = self.buy("office")
        self.server.start()
        self.server.wizefs("create", "docs")
        self.server.wizefs("create", "personnel", "--encrypt", "--passfile", "pass", "--recovery", "personnel.key")
        self.annex = self.add_machine("annex")
        self.serve(self.server)
        shell("root", PERMISSIONS)

    def start_authority(self) -> str:
        library = Path("authority_clock.so").absolute()
        run("cc", "-shared", "-fPIC", "-DWITH_GETTIMEOFDAY", TESTS / "wrong_clock.c", "-o", library)
        launcher = ["env", f"LD_PRELOAD={library}", f"CLOCK_FILE={self.clock.file}"]
        authority = background(*launcher, sys.executable, TESTS / "authority.py", "authority", "p256")
        return read_line(self.stack.enter_context(authority))

    def start_samba(self) -> None:
        state = Path("samba").absolute()
        state.mkdir()
        [share] = re.findall("```ini\n(.*?)```", (TESTS / "../../docs/OFFICE.md").read_text(), re.DOTALL)
        settings = "[global]\ninterfaces = 127.0.0.1\ndisable netbios = yes\nload printers = no\n"
        settings += "".join(f"{name} = {state}\n" for name in SAMBA_FOLDERS)
        settings += share.replace("/srv", f"{Path.cwd()}/srv").replace("@users", "@staff")
        Path("smb.conf").write_text(settings)

        for account in [*STAFF, "eve"]:
            run("pdbedit", "-s", "smb.conf", "-a", "-t", "-u", account, stdin="secret\nsecret\n")
        samba = background("smbd", "-F", "--no-process-group", "-l", state, "-s", Path("smb.conf").absolute())
        self.stack.enter_context(samba)
        wait("command", lambda: not run("ss", "-Hltn", "sport = 445").stdout)

    def buy(self, name: str) -> Machine:
        machine = Machine(name, self.program, self.clock)
        self.stack.callback(machine.kill)
        self.machines.append(machine)
        return machine

    def add_machine(self, name: str) -> Machine:
        machine = self.buy(name)
        invitation = self.server.wizefs("invite", "--as", self.server.name, "--at", "127.0.0.1").stdout.split()[-1]
        machine.wizefs("join", invitation, "--as", name)
        self.enable_service(machine)
        return machine

    def enable_service(self, machine: Machine) -> None:
        """Replace the node that a command has started."""
        machine.wizefs("stop")
        machine.start()
        self.set_up_alerts(machine)

    def set_up_alerts(self, machine: Machine) -> None:
        machine.wizefs("verify", "--every", str(self.check_days))
        machine.wizefs("notify", f'printf "%s\\n" "$WIZEFS_PROBLEM_JSON" >> {Path.cwd()}/mail')

    def add_store(self) -> None:
        name = self.server.name
        options = ["--keyfile", "s3.key", "--insecure", "--every", "1s", "--as", "cloud", "--recovery", f"{name}.rescue"]
        self.server.wizefs("offsite", "add", self.store.address(name), *options)

    def serve(self, server: Machine) -> None:
        """docs/OFFICE.md, docs/BACKUP.md and docs/AUDIT.md."""
        self.server = server
        server.wizefs("mount", "docs", server.srv / "docs", "--allow-other", "--at-start")
        server.wizefs(
            "mount", "personnel", server.srv / "personnel", "--allow-other", "--at-start", "--passfile", "pass"
        )
        run("ln", "-sfn", server.srv, "srv")

        for account in STAFF:
            limits = ["--role", "write", "--bucket", "docs", "--as", account]
            self.tokens[account] = server.ask("user", "add", f"{account}-laptop", *limits)["token"]

        self.add_store()
        self.disks = Disks(server)
        server.wizefs("witness", "add", "notary", self.authority, "--ca", "authority/ca.pem")
        self.set_up_alerts(server)

    def replace_server(self) -> None:
        """docs/CLUSTER.md, "Retiring a machine"."""
        old = self.server
        new = self.add_machine("successor")
        for bucket in BUCKETS:
            old.wizefs("unmount", bucket, "--not-at-start")
            old.wizefs("hand", bucket, new.name)

        old.wizefs("leave", "--yes")
        old.destroy()
        self.machines.remove(old)

        self.serve(new)
        for bucket in BUCKETS:
            new.wizefs("sync", bucket, "--copies", "2")

    def rescue_server(self) -> None:
        """docs/RESTORE.md, "A lost server"."""
        self.server.install_disk()
        self.server.installed = self.clock.now()
        has_lost_disk = not self.disks.drawer.exists()
        source = ["--from", str(self.disks.place)] if has_lost_disk else ["--keyfile", "s3.key", "--insecure"]
        self.server.wizefs("offsite", "rescue", f"{self.server.name}.rescue", *source)
        self.enable_service(self.server)

        # S3 has saves that only the second machine can bring back.
        wait("remedies", lambda: self.annex.ask("status")["ledger"]["height"] > self.server.ask("status")["ledger"]["height"])
        # A rescue returns to the default interval of uploads, and has at most one key.
        self.add_store()
        self.server.wizefs("offsite", "add", self.disks.place, "--every", "1s")
