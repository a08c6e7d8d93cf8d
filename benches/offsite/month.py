#!/usr/bin/env python3
"""Counts the requests and bytes of a month of office work, and then compares a rescue with restic: benches/offsite/month.py WIZEFS WEED

The documents do not compress, and their median size is 80 kB. Each save replaces one completely, and is uploaded by itself. A quarter of the saves
make a new document. Each fifth day ends with a check. The clock is real, so `offsite prune` deletes the merged packs at the end of a day.
restic makes one backup a day, which leaves it few packs. The rescues are trials, so that they can take turns with its restores.

WIZEFS_FILES (3000), WIZEFS_DAYS (22), WIZEFS_SAVES (60 a day) and WIZEFS_LOAD_ROUNDS (5) change how long it takes.
"""

import json
import math
import os
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

from run import Line, measured, new_bucket

FILES = int(os.environ.get("WIZEFS_FILES", "3000"))
DAYS = int(os.environ.get("WIZEFS_DAYS", "22"))
SAVES = int(os.environ.get("WIZEFS_SAVES", "60"))
ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "5"))
GENERATOR = random.Random(1)


def call(*line: str | Path) -> None:
    subprocess.run(line, check=True, stdout=subprocess.DEVNULL)


def upload(root: Path) -> None:
    """Like an automatic upload. `sync --offsite` would also list the store."""
    request: Line = ["curl", "-sf", "-X", "POST", "--unix-socket", root / "node.sock", "http://localhost/v1/offsite/sync"]
    reply = json.loads(subprocess.check_output(request).splitlines()[-1])
    assert reply["block"], reply


def save(folder: Path, number: int) -> int:
    path = folder / f"{number // 50}/{number}.docx"
    path.parent.mkdir(parents=True, exist_ok=True)
    size = int(random.Random(number).lognormvariate(math.log(80_000), 1.1))
    return path.write_bytes(GENERATOR.randbytes(size))


def work(wizefs: Line, restic: Line, mount: Path, data: Path) -> int:
    """Returns the bytes that were saved."""
    files = FILES
    saved = 0
    for day in range(1, DAYS + 1):
        in_use = GENERATOR.sample(range(files), 15)
        for turn in range(SAVES):
            is_new = turn % 4 == 0
            saved += save(mount, files if is_new else GENERATOR.choice(in_use))
            files += is_new
            upload(mount.parents[1])

        call(*wizefs, "offsite", "prune", "work", "--yes")
        call(*restic, "backup", data)
        if day % 5 == 0:
            call(*wizefs, "offsite", "check")
    return saved


def take_traffic(server: Path) -> str:
    """What has passed the proxy since the last call."""
    lines = (server / "requests").read_text(encoding="utf-8").splitlines()
    requests = Counter("LIST" if line.endswith(" list") else line.split()[0] for line in lines)
    sizes = [int(size) for size in (server / "traffic").read_text(encoding="ascii").split()]
    for name in ["requests", "traffic"]:
        (server / name).write_bytes(b"")
    return f"{len(lines)} requests {dict(requests)}, {sum(sizes[::2]) / 1e6:.0f} MB up, {sum(sizes[1::2]) / 1e6:.0f} MB down"


def main() -> None:
    program, weed = sys.argv[1:]
    os.environ.update(WIZEFS_LISTEN="off", WIZEFS_GRPC_LISTEN="off")
    with new_bucket(weed, Path(tempfile.gettempdir())) as (direct, proxied, folder):
        data = folder / "data"
        new = folder / "new"
        wizefs: Line = [program, "--quiet", "--root", folder / "root"]
        restic: Line = ["restic", "--quiet", "--repo", f"s3:{direct}/restic", "--no-cache", "--password-command", "echo bench"]
        size = sum(save(data, number) for number in range(FILES))
        call(*restic, "init")
        call(*wizefs, "create", "work", "--from", data)
        call(*wizefs, "mount", "work", folder / "root/mnt/work")
        try:
            call(*wizefs, "offsite", "add", f"{proxied}/office", "--recovery", folder / "rescue")
            call(*wizefs, "sync", "--offsite")
            print(f"first upload of {size / 1e6:.0f} MB: {take_traffic(folder / 's3')}")
            saved = work(wizefs, restic, folder / "root/mnt/work", data)
            print(f"{DAYS * SAVES} saves of {saved / 1e6:.0f} MB: {take_traffic(folder / 's3')}", flush=True)
        finally:
            call(*wizefs, "stop")

        rescue: Line = [program, "--quiet", "--root", new, "offsite", "rescue", folder / "rescue", "--trial"]
        call(*rescue)
        call("diff", "-r", data, new / "buckets/work/data")
        print(f"rescue: {take_traffic(folder / 's3')}")

        ours: list[float] = []
        theirs: list[float] = []
        for _ in range(ROUNDS):
            shutil.rmtree(new)
            ours.append(measured([*rescue, "--from", f"{direct}/office"])[0])
            shutil.rmtree(new)
            theirs.append(measured([*restic, "restore", "latest", "--target", new])[0])

    ratios = sorted(one / other for one, other in zip(ours, theirs))
    print(f"wizefs {statistics.median(ours):.1f} s, restic {statistics.median(theirs):.1f} s")
    print(f"wizefs / restic: {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})")


if __name__ == "__main__":
    main()
