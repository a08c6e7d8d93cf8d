"""Mixes the work of programs with damage, outside edits, kills and `accept`, in the bucket `s` that is mounted at `m`.

The oracle:
- A put that is not foreign has a content that programs have written, or that the owner has accepted.
- Each synced save and each outside edit is a version at the end.
- `verify` names each file that differs, and no file that only programs have touched.
"""

import errno
import glob
import json
import os
import random
import signal
import subprocess
import sys
import time
from pathlib import Path

from rot import rot

PROGRAM, KIND, SEED, STEPS, *MOUNT_OPTIONS = sys.argv[1:]
NAMES = ["a", "b", "c"]
DISK = "disk" if KIND == "adopted" else "root"
chance = random.Random(int(SEED))

honest = {b""}  # The contents that a put may have without a mark.
saved = {}  # The contents that must be versions, with the step that made them.
files = {}


class File:
    def __init__(self):
        self.written = b""  # What programs have written.
        self.is_touched = False  # By anything else, since it was last emptied, accepted or repaired.
        self.is_unsynced = False
        self.handle = None

    def close(self):
        if self.handle is not None:
            try:
                os.close(self.handle)
            except OSError as error:
                assert error.errno == errno.ENOTCONN
        self.handle = None

    def becomes(self, content):
        self.written = content
        self.is_unsynced = True
        honest.add(content)


def wizefs(*args, codes=(0,)):
    done = subprocess.run([PROGRAM, *args], capture_output=True, check=False)
    assert done.returncode in codes, (args, done.returncode, done.stdout[-500:], done.stderr)
    return done


def lines(*args, codes=(0,)):
    return [json.loads(line) for line in wizefs(*args, "--json", codes=codes).stdout.splitlines()]


def text():
    return bytes(chance.choices(b"abcdefghijklmnopqrstuvwxyz", k=chance.choice([9, 500, 4096, 20_000, 50_000])))


def backing(name):
    if KIND == "lz":
        # The stage gets the content when the file is opened for writing.
        os.close(os.open(f"m/{name}", os.O_RDWR))
        return next(Path("root").glob(f"buckets/s/**/tree/{name}"))
    folder = "disk/folder" if KIND == "adopted" else "root/buckets/s/data"
    if KIND != "encrypted":
        return Path(folder, name)
    return next(Path(path) for path in glob.glob(f"{folder}/*") if os.stat(path).st_ino == os.stat(f"m/{name}").st_ino)


def sync(_name=None):
    wizefs("sync")
    for name, file in files.items():
        if file.is_unsynced and not file.is_touched:
            saved[file.written] = step
        elif file.is_unsynced and KIND != "encrypted":
            saved[backing(name).read_bytes()] = step
        elif file.is_unsynced:
            assert lines("versions", f"s/{name}")[0]["kept"]
        file.is_unsynced = False


def forget(name):
    if name in files:
        files.pop(name).close()


def overwrite(name):
    forget(name)
    files[name] = File()
    files[name].becomes(text())
    how = chance.choice(["truncate", "rename", "put"])
    Path({"truncate": f"m/{name}", "rename": "m/new", "put": "new"}[how]).write_bytes(files[name].written)
    if how == "rename":
        os.rename("m/new", f"m/{name}")
    if how == "put":
        wizefs("put", "new", f"s/{name}")


def change(name, act):
    file = files[name]
    try:
        if file.handle is None:
            file.handle = os.open(f"m/{name}", os.O_RDWR)
        act(file)
    except OSError as error:
        assert error.errno == errno.EIO and KIND == "encrypted" and file.is_touched, error
    if chance.random() < 0.5:
        file.close()


def write(name):
    def act(file):
        offset = chance.choice([len(file.written), chance.randrange(len(file.written) + 20_000)])
        data = text()
        # The kernel splits a write at the end of a page, and a snapshot may fall in between.
        first = data[: -offset % 4096]
        for at, part in [(offset, first), (offset + len(first), data[len(first) :])]:
            if part:
                part = part[: os.pwrite(file.handle, part, at)]
                file.becomes(file.written[:at].ljust(at, b"\0") + part + file.written[at + len(part) :])

    change(name, act)


def resize(name):
    def act(file):
        size = chance.randrange(1, len(file.written) + 5000)
        os.ftruncate(file.handle, size)
        file.becomes(file.written[:size].ljust(size, b"\0"))

    change(name, act)


def only_open(name):
    change(name, lambda _: None)


def set_attributes(name):
    if chance.random() < 0.5:
        os.chmod(f"m/{name}", chance.choice([0o600, 0o640, 0o644]))
    else:
        os.utime(f"m/{name}", (1e9, chance.randrange(10**9, 2 * 10**9)))


def rename(name):
    other = chance.choice([other for other in NAMES if other != name])
    forget(other)
    os.rename(f"m/{name}", f"m/{other}")
    files[other] = files.pop(name)


def remove(name):
    forget(name)
    if chance.random() < 0.5:
        os.unlink(f"m/{name}")
    else:
        wizefs("remove", name, "s")


def behind_the_mount(name, act):
    path = backing(name)
    sync()
    # A second change would destroy bytes that wizefs has had no reason to look at.
    if not files[name].is_touched:
        time.sleep(0.03)
        files[name].is_touched = True
        act(path, chance.randrange(min(path.stat().st_size, len(files[name].written))))


def damage(name):
    behind_the_mount(name, rot)
    # Otherwise a check would nearly always find it before a program writes the file.
    chance.choice([write, write, resize, only_open])(name)


def edit(name):
    def act(path, offset):
        content = bytearray(path.read_bytes())
        content[offset] ^= 0x80
        if KIND in ("plain", "adopted") and chance.random() < 0.5:
            files[name].close()
            Path(f"{DISK}/edited").write_bytes(content)
            os.chmod(f"{DISK}/edited", path.stat().st_mode)
            os.rename(f"{DISK}/edited", path)
            # The kernel learns of the new file when it is opened.
            Path(f"m/{name}").read_bytes()
        else:
            with open(path, "r+b") as file:
                file.write(content)
        if KIND in ("plain", "adopted"):
            saved[bytes(content)] = step

    behind_the_mount(name, act)


def move_change_time(name):
    path = backing(name)
    os.link(path, f"{DISK}/link")
    os.unlink(f"{DISK}/link")


def verify(_name=None):
    sync()
    named = {line["path"] for line in lines("verify", "s", codes=(0, 26)) if line["type"] in ("damaged", "foreign")}
    assert named <= {name for name, file in files.items() if file.is_touched}, named
    for name, file in files.items():
        if KIND != "encrypted" and file.handle is None and backing(name).read_bytes() != file.written:
            assert name in named, name


def resolve(name):
    file = files[name]
    file.close()
    sync()
    if file.is_touched and wizefs(chance.choice(["accept", "repair"]), f"s/{name}", codes=(0, 26)).returncode == 0:
        file.written = wizefs("get", name, "s", "-").stdout
        file.is_touched = False
        if lines("versions", f"s/{name}")[0]["op"] == "accept":
            honest.add(file.written)
        assert file.written in honest
        if not file.written:
            remove(name)


def restart(_name):
    pid = int(Path("root/node.lock").read_text())
    if chance.random() < 0.6:
        os.kill(pid, signal.SIGKILL)
    else:
        wizefs("stop")
    while os.path.exists(f"/proc/{pid}/exe"):
        time.sleep(0.01)
    for file in files.values():
        file.close()
    subprocess.run(["fusermount3", "-uzq", "m"], check=False)
    wizefs("mount", "s", "m", *MOUNT_OPTIONS)
    sync()


def judge():
    for name in list(files):
        remove(name)
    sync()

    kept = {path.read_bytes() for path in Path("root").glob("replaced/*/*/*")}
    for put in lines("log", "s"):
        if put["op"] in ("put", "accept") and put.get("blake3") and put["path"] in [*NAMES, "new"]:
            is_foreign = put["cause"] == "foreign"
            content = wizefs("get", put["path"], "s", "-", "--at", put["txid"], codes=(0, 26 * is_foreign)).stdout
            assert is_foreign or content in honest, f"signed: {put}"
            kept.add(content)

    lost = [step for content, step in saved.items() if content not in kept]
    assert not lost, f"lost: the bytes of the steps {lost}"
    wizefs("verify", "s")


WEIGHTS = {write: 8, damage: 3, edit: 3, restart: 2, verify: 2, resolve: 2, set_attributes: 2, only_open: 2}
WEIGHTS |= dict.fromkeys([overwrite, resize, rename, remove, move_change_time, sync], 1)

for step in range(int(STEPS)):
    name = chance.choice(NAMES)
    action = chance.choices(list(WEIGHTS), list(WEIGHTS.values()))[0] if name in files else overwrite
    print(step, action.__name__, name, file=sys.stderr)
    action(name)
verify()
judge()
