"""The daily work of three people, with real programs."""

import contextlib
import random
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from .records import Records, digest
from .site import READERS, Site
from .system import STAFF, Result, as_account, background, read_line, require, run, shell

DATABASE = "srv/docs/accounts/books.db"
# More than a mass change needs.
ARCHIVED_FILES = 210
# A save is a close that is followed by 100 ms without a write.
SAVE_PAUSE = 0.3
MOUNT_SCRIPTS = {
    "in place": 'cat draft > "$1"',
    "rename": 'cat draft > "$1.tmp"; mv -f "$1.tmp" "$1"',
    "fsync": 'cat draft > "$1.tmp"; sync "$1.tmp"; mv -f "$1.tmp" "$1"; sync "${1%/*}"',
}
# The database is so large that it changes while a snapshot reads it.
SCHEMA = """pragma journal_mode = {};
create table accounts(id integer primary key, balance, memo); create index by_balance on accounts(balance);
insert into accounts select value, 0, zeroblob(10000) from generate_series(0, 199);
create table bookings(count); insert into bookings values (0);
"""
BOOKING = """begin; update bookings set count = count + 1;
update accounts set balance = balance + 7 where id = (select count * 31 % 199 from bookings);
update accounts set balance = balance - 7 where id = (select count * 17 % 197 from bookings);
commit; select count from bookings;
"""


def samba(account: str, command: str, check: bool = True) -> Result:
    return run("smbclient", "-s", "smb.conf", "//127.0.0.1/docs", "-U", f"{account}%secret", "-c", command, check=check)


class Staff:
    def __init__(self, site: Site, records: Records, dice: random.Random) -> None:
        self.site = site
        self.records = records
        self.dice = dice
        self.committed = 0

    def move_in(self) -> None:
        run(*as_account("bob"), "sqlite3", DATABASE, stdin=SCHEMA.format(self.dice.choice(["wal", "delete"])))
        shell("carl", "HOME=home/carl git init -q --template= srv/docs/website")
        for number in range(ARCHIVED_FILES):
            self.save(self.dice.choice(STAFF), "in place", f"docs/archive/invoice-{number}")

    def webdav(self, account: str, path: str, *options: str, check: bool = True) -> Result:
        address = f"http://127.0.0.1:{self.site.server.port}/dav/{path}"
        return run("curl", "-sSf", "-u", f"{account}:{self.site.tokens[account]}", *options, address, check=check)

    def save(self, account: str, way: str, path: str, check: bool = True) -> bytes:
        """Without `check`, the save may be refused."""
        content = self.dice.randbytes(self.dice.choice([300, 2000, 5000, 20_000, 100_000]))
        Path("draft").write_bytes(content)
        if path in self.records.present and not self.records.present[path].is_in_snapshot:
            time.sleep(SAVE_PAUSE)

        author = account
        if way == "samba":
            result = samba(account, f"put draft {path.removeprefix('docs/')}", check)
        elif way == "webdav":
            result = self.webdav(account, path, "-T", "draft", check=check)
            author = f"{account}-laptop"
        else:
            result = shell(account, MOUNT_SCRIPTS[way], f"srv/{path}", check=check)

        if result.returncode == 0:
            save = self.records.note_save(path, author)
            require(save.state.sha256 == digest(content), "saves", f"{path} differs from what was just saved")
        return content

    def remove(self, account: str, path: str) -> None:
        shell(account, 'rm "$1"', f"srv/{path}")
        del self.records.present[path]

    def edit(self) -> None:
        folder = self.dice.choice(["docs/letters", "docs/letters", "docs/board", "docs/private", "personnel/files"])
        account = self.dice.choice(READERS[folder])
        path = f"{folder}/paper-{self.dice.randrange(6)}"
        ways = list(MOUNT_SCRIPTS)
        if folder.startswith("docs/"):
            ways += ["samba", "webdav"] * 2

        last = self.records.present.get(path)
        if self.dice.random() < 0.1 and last and last.is_in_snapshot:
            self.remove(account, path)
        else:
            self.save(account, self.dice.choice(ways), path)

    def write_minutes(self) -> None:
        Path("minutes.txt").write_text(f"The meeting has approved {self.dice.randrange(10**9)} euros.\n")
        shell("ann", "HOME=$PWD/home/ann soffice --headless --convert-to odt --outdir srv/docs/board minutes.txt")

        last = self.records.present.get("docs/board/minutes.odt")
        save = self.records.note_save("docs/board/minutes.odt", "ann")
        require(not last or last.state != save.state, "saves", "LibreOffice could not save")

    def commit(self) -> None:
        self.save("carl", "in place", "docs/website/index")
        script = """export HOME=$PWD/home/carl; cd srv/docs/website; git add index
            git -c user.name=Carl -c user.email=carl@example.org commit -qm Update; git rev-parse HEAD"""
        self.records.commits.append(shell("carl", script).stdout.strip())

    def book(self, sqlite: subprocess.Popen[str]) -> bool:
        assert sqlite.stdin
        print(BOOKING, file=sqlite.stdin, flush=True)
        count = read_line(sqlite)
        if count:
            self.committed = int(count)
        return bool(count)

    @contextlib.contextmanager
    def bookkeeping(self) -> Iterator[None]:
        """Keep the database busy. Its program is killed in the end, or fails with the server."""
        is_over = threading.Event()

        def keep_booking() -> None:
            while not is_over.wait(0.005) and self.book(sqlite):
                pass

        frequent_checkpoints = ["-cmd", ".once /dev/null", "-cmd", "pragma wal_autocheckpoint = 10"]
        with background(*as_account("bob"), "sqlite3", "-bail", *frequent_checkpoints, DATABASE) as sqlite:
            require(self.book(sqlite), "databases", "the database accepts no transaction")
            require(self.committed > self.records.bookings, "databases", "committed transactions are gone")

            clerk = threading.Thread(target=keep_booking)
            clerk.start()
            try:
                yield
            finally:
                is_over.set()
                clerk.join()

    def take_snapshot(self) -> None:
        self.records.bookings = self.committed
        snapshots = self.site.server.ask("sync")["snapshots"]
        [docs] = [snapshot for snapshot in snapshots if snapshot["bucket"] == "docs"]
        self.records.note_snapshot(docs["at"])

    def work(self, day: int) -> None:
        if day % 7 == 1:
            self.write_minutes()
        if day % 7 == 2:
            self.commit()

        with self.bookkeeping():
            for _ in range(self.dice.randint(2, 5)):
                self.edit()
            self.take_snapshot()
        self.take_snapshot()
