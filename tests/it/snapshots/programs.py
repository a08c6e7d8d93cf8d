"""Keeps real programs busy in a folder, and runs their own checks on a folder.

programs.py init|work FOLDER PROGRAM...    `work` writes the number of its last commit into ./progress/PROGRAM
programs.py check FOLDER PROGRAM...        the folder must have the commits that ./expected/PROGRAM names
"""

import contextlib
import glob
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

NOBODY = 65534
stopping = threading.Event()


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **options).stdout.strip()


class Sqlite:
    def __init__(self, folder, mode):
        self.db = sqlite3.connect(folder / f"{mode}.db", isolation_level=None)
        self.mode = mode

    def init(self):
        self.db.executescript(f"""pragma journal_mode={self.mode};
            create table accounts(id integer primary key, balance, pad); create index pads on accounts(pad);
            create table commits(count); insert into commits values(0);
            with recursive n(i) as (select 0 union all select i + 1 from n where i < 1999)
            insert into accounts select i, 0, randomblob(200) from n;""")

    def work(self):
        choices = random.Random(1)
        self.db.executescript("pragma synchronous=off; pragma cache_size=8; pragma wal_autocheckpoint=200")
        while not stopping.is_set():
            self.db.execute("begin")
            for amount in (7, -7) * 5:
                update = "update accounts set balance = balance + ?, pad = ? where id = ?"
                self.db.execute(update, (amount, choices.randbytes(200), choices.randrange(2000)))
            self.db.execute("update commits set count = count + 1")
            self.db.execute("commit")
            yield self.count()

    def count(self):
        return self.db.execute("select count from commits").fetchone()[0]

    def check(self):
        assert self.db.execute("pragma integrity_check").fetchall() == [("ok",)]
        assert self.db.execute("select count(*), sum(balance) from accounts").fetchone() == (2000, 0)
        return self.count()


class Git:
    def __init__(self, folder, _):
        self.folder = folder / "git"

    def git(self, *command):
        settings = ["user.name=test", "user.email=test@example.org", "gc.auto=0", "init.defaultBranch=main"]
        return run("git", *(part for setting in settings for part in ("-c", setting)), *command, cwd=self.folder)

    def init(self):
        self.folder.mkdir()
        self.git("init")
        self.git("commit", "--allow-empty", "-m", "first")

    def count(self):
        return int(self.git("rev-list", "--count", "HEAD"))

    def work(self):
        for lock in self.folder.glob(".git/**/*.lock"):
            lock.unlink()
        count = self.count()
        while not stopping.is_set():
            count += 1
            (self.folder / str(count % 7)).write_text(f"{count}\n" * 500)
            self.git("add", ".")
            self.git("commit", "--allow-empty", "-m", str(count))
            if count % 20 == 0:
                self.git("repack", "-adq")
            yield count

    def check(self):
        self.git("fsck", "--strict", "--no-dangling")
        return self.count()


class Postgres:
    def __init__(self, folder, _):
        self.data = folder / "postgres"
        self.bin = Path(max(glob.glob("/usr/lib/postgresql/*/bin")))
        self.user = {"user": NOBODY, "group": NOBODY} if os.getuid() == 0 else {}
        self.environment = {"PGUSER": "test", "PGDATABASE": "postgres", "LC_ALL": "C"}

    def run(self, program, *arguments):
        return run(self.bin / program, *arguments, env=self.environment, cwd="/", **self.user)

    def sql(self, query):
        return self.run("psql", "-Atc", query)

    @contextlib.contextmanager
    def server(self):
        (self.data / "postmaster.pid").unlink(missing_ok=True)
        sockets = self.environment["PGHOST"] = tempfile.mkdtemp()
        os.chmod(sockets, 0o777)
        settings = ["listen_addresses=", "shared_buffers=1MB", "max_wal_size=4MB", "min_wal_size=2MB", "fsync=off"]
        settings += ["log_min_messages=panic"]
        command = [self.bin / "postgres", "-D", self.data, "-k", sockets, *(f"--{it}" for it in settings)]
        server = subprocess.Popen(command, env=self.environment, cwd="/", **self.user)
        try:
            while subprocess.run([self.bin / "pg_isready", "-q"], env=self.environment, check=False).returncode:
                assert server.poll() is None, "PostgreSQL does not start"
                time.sleep(0.05)
            yield
        finally:
            server.send_signal(signal.SIGQUIT)
            server.wait()
            shutil.rmtree(sockets)

    def init(self):
        self.data.mkdir(0o700)
        if self.user:
            os.chown(self.data, NOBODY, NOBODY)
        self.run("initdb", "-D", self.data, "-U", "test", "-A", "trust", "--wal-segsize=1", "--data-checksums", "-N")
        with self.server():
            self.run("pgbench", "-iq")
            self.sql("create extension amcheck")

    def count(self):
        return int(self.sql("select count(*) from pgbench_history"))

    def work(self):
        with self.server():
            while not stopping.is_set():
                self.run("pgbench", "-n", "-c", "2", "-T", "1")
                yield self.count()

    def check(self):
        with self.server():
            self.run("pg_amcheck", "--heapallindexed", "-t", "pgbench_*")
            columns = {"abalance": "accounts", "tbalance": "tellers", "bbalance": "branches", "delta": "history"}
            sums = {self.sql(f"select coalesce(sum({it}), 0) from pgbench_{table}") for it, table in columns.items()}
            assert len(sums) == 1, sums
            return self.count()


PROGRAMS = {"wal": Sqlite, "delete": Sqlite, "git": Git, "postgres": Postgres}


def work(folder, name):
    for count in PROGRAMS[name](folder, name).work():
        Path(f"{name}.new").write_text(str(count))
        os.rename(f"{name}.new", f"progress/{name}")


def main(action, folder, *names):
    folder = Path(folder).absolute()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    threads = [threading.Thread(target=work, args=(folder, name)) for name in names if action == "work"]
    for thread in threads:
        thread.start()
    for thread in threads:
        # Another thread may get the signal, but only this one runs its handler.
        while thread.is_alive():
            thread.join(0.1)

    for name in names:
        if action == "init":
            PROGRAMS[name](folder, name).init()
        elif action == "check":
            found = PROGRAMS[name](folder, name).check()
            assert found >= int(Path(f"expected/{name}").read_text()), (name, found)


main(*sys.argv[1:])
