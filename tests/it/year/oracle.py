"""Compares what wizefs returns with the records."""

import contextlib
import shutil
import sqlite3
import time
import zipfile
from collections.abc import Iterator
from pathlib import Path

from .machine import Machine
from .records import Package, Records, Save, State, digest
from .site import READERS, Site
from .staff import Staff, samba
from .system import HOUR, STAFF, require, run, shell

# Contents are random, so they are stored uncompressed. A piece of this length is found in a pack.
SAMPLE_BYTES = 64
PUBLIC_SETTINGS = ["node.conf", "users", "wizedb.conf"]


def readable(account: str, folder: Path) -> set[str]:
    """The files below a folder that an account can open if it knows their names."""
    files = [file for file in folder.rglob("*") if file.is_file()]
    script = 'for file; do if true 2>/dev/null <"$file"; then echo "$file"; fi; done'
    return set(shell(account, script, *files).stdout.splitlines())


def find_content(machine: Machine, content: bytes) -> Iterator[tuple[Path, int]]:
    """The files of a root that have this content, with its position."""
    for file in machine.files():
        # The node removes files at any time.
        with contextlib.suppress(FileNotFoundError):
            if file.is_file() and (position := file.read_bytes().find(content[:SAMPLE_BYTES])) >= 0:
                yield file, position


class Oracle:
    def __init__(self, site: Site, records: Records, staff: Staff) -> None:
        self.site = site
        self.records = records
        self.staff = staff

    @contextlib.contextmanager
    def restored(self, rule: str, path: str, moment: str) -> Iterator[Path]:
        result = self.site.server.wizefs("restore", path, "--at", moment, "--to", "restored", check=False)
        require(result.returncode == 0, rule, f"{path} at {moment} is not restored: {result.stderr}")
        yield Path("restored")
        shutil.rmtree("restored")

    def check_present(self) -> None:
        for path, save in self.records.present.items():
            require(Path("srv", path).exists(), "saves", f"{path} is gone")
            found = State.of(Path("srv", path))
            require(found == save.state, "saves", f"{path} is {found}, and not {save.state}")

        for folder in READERS:
            for file in Path("srv", folder).iterdir():
                require(f"{folder}/{file.name}" in self.records.present, "saves", f"{file} should not exist")

    def check_saves(self) -> None:
        by_path: dict[str, dict[str, Save]] = {}
        for save in self.records.saves:
            by_path.setdefault(save.path, {})[save.state.sha256] = save

        log = self.site.server.lines("log")
        authors = {line["txid"]: {actor.get("user") for actor in line.get("by", [])} for line in log}
        for path, missing in by_path.items():
            self.find_saves(path, missing, authors)

    def find_saves(self, path: str, missing: dict[str, Save], authors: dict[str, set[str]]) -> None:
        near_misses = []
        for version in reversed(self.site.server.lines("versions", path)):
            # The ledger has the hashes of encrypted files only as they are stored.
            if not version["kept"] or (path.startswith("docs/") and version["sha256"] not in missing):
                continue

            with self.restored("saves", path, version["txid"]) as folder:
                [file] = folder.iterdir()
                state = State.of(file)
            save = missing.get(state.sha256)
            if not save:
                continue

            named = authors[version["txid"]]
            if named == {save.author} and (state == save.state or not save.is_in_snapshot):
                del missing[state.sha256]
            else:
                near_misses.append((version["txid"], named, state))

        near_misses = [miss for miss in near_misses if miss[2].sha256 in missing]
        require(not missing, "saves", f"no version has {list(missing.values())}. Similar: {near_misses}")

    def check_databases(self) -> int:
        """Restore every snapshot since the first requested one, and return their number."""
        log = reversed(self.site.server.lines("log"))
        snapshots = [line["txid"] for line in log if line["op"] == "snapshot" and line["bucket"] == "docs"]
        requested = dict(self.records.snapshots)
        bookings = None
        checked = 0

        for snapshot in snapshots:
            bookings = requested.pop(snapshot, bookings)
            if bookings is not None:
                self.check_database(snapshot, bookings)
                checked += 1

        require(not requested, "databases", f"these snapshots are gone: {requested}")
        return checked

    def check_database(self, snapshot: str, bookings: int) -> None:
        query = "select *, (select sum(balance) from accounts), (select count >= ? from bookings) from pragma_integrity_check"
        with self.restored("databases", "docs/accounts", snapshot) as folder:
            try:
                with contextlib.closing(sqlite3.connect(folder / "books.db")) as database:
                    found = database.execute(query, [bookings]).fetchall()
            except sqlite3.DatabaseError as error:
                found = [error]
        require(found == [("ok", 0, True)], "databases", f"integrity, balance and freshness at {snapshot}: {found}")

    def check_repository(self) -> None:
        with self.restored("saves", "docs/website", "now") as folder:
            script = 'export HOME=$PWD/home/carl; cd "$1"; git fsck --strict >&2; git rev-list --reverse --all'
            commits = shell("carl", script, folder).stdout.split()
        require(commits == self.records.commits, "saves", f"the repository has the commits {commits}")

    def check_access(self) -> None:
        for account in [*STAFF, "eve"]:
            for folder, readers in READERS.items():
                files = {f"srv/{path}" for path in self.records.present if path.startswith(folder)}
                wrong = readable(account, Path("srv", folder)) ^ (files if account in readers else set())
                require(not wrong, "access", f"{account} has the wrong access to {wrong}")

            for machine in self.site.machines:
                found = readable(account, machine.root) - {str(machine.root / name) for name in PUBLIC_SETTINGS}
                require(not found, "access", f"{account} reads {found}")
                address = f"http://127.0.0.1:{machine.port}/v1/buckets/docs/entries/board"
                reply = shell(account, 'curl -sSf "$1"', address, check=False)
                require("error: 40" in reply.stderr, "access", f"{account} uses the port without a token: {reply}")

        reply = samba("carl", "ls board/*", check=False)
        require("ACCESS_DENIED" in reply.stdout, "access", f"carl lists the board's folder: {reply}")
        reply = self.staff.webdav("bob", "personnel/files/", "-XPROPFIND", "-HDepth: 1", check=False)
        require("error: 40" in reply.stderr, "access", f"a token for docs lists personnel: {reply}")

    def check_encryption(self) -> None:
        for file in list(Path("srv/personnel/files").iterdir())[:1]:
            for machine in self.site.machines:
                found = list(find_content(machine, file.read_bytes()))
                require(not found, "access", f"{file} is stored in plain text: {found}")

    def backup(self) -> bytes:
        """All packs of the stores, decrypted without wizefs."""
        name = self.site.server.name
        stored = [self.site.store.get(f"/{key}") for key in self.site.store.names(f"{name}/packs/")]
        for file in self.site.disks.packs():
            with contextlib.suppress(FileNotFoundError):
                stored.append(file.read_bytes())

        packs = []
        for pack in stored:
            if b"<Code>NoSuchKey" not in pack:
                Path("pack.age").write_bytes(pack)
                run("age", "--decrypt", "--identity", f"{name}.rescue", "--output", "pack", "pack.age")
                packs.append(Path("pack").read_bytes())
        return b"".join(packs)

    def traces(self, content: bytes) -> set[str]:
        """The places that have a content."""
        places = {machine.name for machine in self.site.machines if any(find_content(machine, content))}
        if content[:SAMPLE_BYTES] in self.backup():
            places.add("the store")
        return places

    def check_erasures(self) -> None:
        for path, content in self.records.erased.items():
            places = self.traces(content)
            require(not places, "erasures", f"{path} is still in {places}")

    def export(self, name: str) -> None:
        server = self.site.server
        server.wizefs("export", "docs", f"{name}.zip")
        Path(f"{name}.keys").write_text(server.wizefs("witness", "list", "--policy").stdout)

        files = {path: save.state for path, save in self.records.present.items() if path.startswith("docs/")}
        self.records.packages.append(Package(f"{name}.zip", f"{name}.keys", self.site.clock.now(), files))

    def check_packages(self) -> None:
        for package in self.records.packages:
            before = time.strftime("%FT%TZ", time.gmtime(package.exported + HOUR))
            trust = ["--policy", package.policy, "--ca", "authority/ca.pem", "--before", before]
            result = self.site.annex.wizefs("verify", package.file, "--export", *trust, check=False)
            require(result.returncode == 0, "packages", f"{package.file}: {result.stdout}{result.stderr}")

            with zipfile.ZipFile(package.file) as archive:
                found = {name.partition("data/")[2]: digest(archive.read(name)) for name in archive.namelist()}
            for path, state in package.files.items():
                require(found.get(path.removeprefix("docs/")) == state.sha256, "packages", f"{package.file}: {path}")
