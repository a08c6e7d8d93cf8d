#!/usr/bin/env python3
"""Compares sending and rescuing with restic on the same SeaweedFS: benches/offsite/run.py WIZEFS WEED

The data are one file of 1 GiB that does not compress, and 10,000 small texts. restic has to read, cut and hash them, and a bucket has done that
when they were written. So sending is measured twice: for a bucket that keeps its contents, and for one that kept none before, which flatters us
least. A rescue makes the ledger too, and checks each file against it. The two programs take turns, and each time ends when the disk has everything.

The memory is the highest resident size of the node or the rescue, minus that of a node that is idle. TMPDIR chooses the disk, which needs 5 GiB.
Needs restic. WIZEFS_FILES (10000), WIZEFS_LOAD_MIB (1024) and WIZEFS_LOAD_ROUNDS (3) change how long it takes.
"""

import os
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

FILES = int(os.environ.get("WIZEFS_FILES", "10000"))
MIB = int(os.environ.get("WIZEFS_LOAD_MIB", "1024"))
ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "3"))
SERVER = Path(__file__).resolve().parents[2] / "tests/it/s3_server.py"
Line = list[str | Path]


def measured(*lines: Line) -> tuple[float, float]:
    """The seconds that some commands take, and the most MiB that one of them has."""
    os.sync()
    begun, most = time.monotonic(), 0
    for line in lines:
        child = subprocess.Popen(line, stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(child.pid, 0)
        if status != 0:
            sys.exit(f"{line} has failed")
        most = max(most, usage.ru_maxrss)
    os.sync()
    return time.monotonic() - begun, most / 1024


def resident(root: Path, field: str) -> float:
    status = Path(f"/proc/{(root / 'node.lock').read_text(encoding='ascii').strip()}/status").read_text(encoding="ascii")
    return int(status.split(f"{field}:")[1].split()[0]) / 1024


def make_data(folder: Path) -> None:
    generator = random.Random(1)
    words = ["".join(generator.choices("etaoinshrdlu", k=generator.randint(2, 9))) for _ in range(5000)]
    for number in range(FILES):
        path = folder / f"{number // 100}/{number}.txt"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(" ".join(generator.choices(words, k=generator.randint(50, 1200))), encoding="ascii")
    with (folder / "large").open("wb") as file:
        file.writelines(generator.randbytes(1 << 20) for _ in range(MIB))


@contextmanager
def new_bucket(weed: str, top: Path) -> Iterator[tuple[str, str, Path]]:
    """The address of an empty bucket, that behind the proxy, and a folder for work."""
    with tempfile.TemporaryDirectory(dir=top) as folder:
        line: Line = [sys.executable, SERVER, weed, Path(folder, "s3")]
        with subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
            assert server.stdout
            proxied, direct = server.stdout.readline().split()
            key = Path(folder, "s3/s3.key").read_text(encoding="ascii").split()
            os.environ.update(AWS_ACCESS_KEY_ID=key[0], AWS_SECRET_ACCESS_KEY=key[1])
            yield f"http://127.0.0.1:{direct}/archive", f"http://127.0.0.1:{proxied}/archive", Path(folder)


def with_restic(weed: str, data: Path) -> dict[str, float]:
    with new_bucket(weed, data.parent) as (bucket, _, folder):
        restic: Line = ["restic", "--quiet", "--repo", f"s3:{bucket}/restic", "--no-cache", "--password-command", "echo bench"]
        measured([*restic, "init"])
        sent, rescued = measured([*restic, "backup", data]), measured([*restic, "restore", "latest", "--target", folder / "new"])
        return {"sending, s": sent[0], "sending, MiB": sent[1], "rescuing, s": rescued[0], "rescuing, MiB": rescued[1]}


def with_wizefs(program: str, weed: str, data: Path, mode: str) -> dict[str, float]:
    with new_bucket(weed, data.parent) as (bucket, _, folder):
        root, recovery = folder / "root", folder / "rescue"
        wizefs: Line = [program, "--quiet", "--root", root]
        measured([*wizefs, "create", "work", "--from", data, "--versions", mode], [*wizefs, "bucket", "versions", "work", "--space", "1T", "--yes"])
        measured([*wizefs, "sync", "--strict"], [*wizefs, "node"])
        idle = resident(root, "VmRSS")
        sent, _ = measured([*wizefs, "offsite", "add", f"{bucket}/office", "--recovery", recovery], [*wizefs, "sync", "--offsite"])
        figures = {"sending, s": sent, "sending, MiB": resident(root, "VmHWM") - idle}
        measured([*wizefs, "stop"])
        shutil.rmtree(root)
        if mode == "on":
            # A rescue would use the surviving folder.
            away = data.rename(data.with_name("away"))
            data.touch()
            rescued = measured([*wizefs, "offsite", "rescue", recovery])
            data.unlink()
            away.rename(data)
            measured([*wizefs, "stop"], ["diff", "-r", data, root / "buckets/work/data"])
            figures |= {"rescuing, s": rescued[0], "rescuing, MiB": rescued[1] - idle}
        return figures


def copy_into_mount(program: str, weed: str, data: Path, has_store: bool) -> float:
    """The seconds for the small files. A store gets a round each second, and answers none."""
    with new_bucket(weed, data.parent) as (_, bucket, folder):
        wizefs: Line = [program, "--quiet", "--root", folder / "root"]
        measured([*wizefs, "create", "work", "--mount"], [*wizefs, "bucket", "versions", "work", "--space", "1T", "--yes"])
        if has_store:
            measured([*wizefs, "offsite", "add", f"{bucket}/office", "--every", "1s", "--recovery", folder / "rescue"])
            (folder / "s3/behaviour").write_text("stall", encoding="ascii")
        seconds, _ = measured(["cp", "-r", *filter(Path.is_dir, data.iterdir()), folder / "root/mnt/work"], [*wizefs, "sync"])
        (folder / "s3/behaviour").write_text("", encoding="ascii")
        measured([*wizefs, "stop"])
        return seconds


def main() -> None:
    program, weed = sys.argv[1:]
    os.environ.update(WIZEFS_LISTEN="off", WIZEFS_GRPC_LISTEN="off")
    pairs: dict[str, list[tuple[float, float]]] = defaultdict(list)
    stalls: list[float] = []
    with tempfile.TemporaryDirectory(prefix="wizefs-offsite-") as top:
        data = Path(top, "data")
        make_data(data)
        for _ in range(ROUNDS):
            kept, theirs, unkept = with_wizefs(program, weed, data, "on"), with_restic(weed, data), with_wizefs(program, weed, data, "off")
            for suffix, ours in [("", kept), (", nothing kept before", unkept)]:
                for name, value in ours.items():
                    pairs[name + suffix].append((value, theirs[name]))
            stalls.append(copy_into_mount(program, weed, data, True) / copy_into_mount(program, weed, data, False))
    print(f"copying into a mount, with a silent store / without one: {statistics.median(stalls):.2f} ({min(stalls):.2f} to {max(stalls):.2f})")
    print("| | wizefs | restic | wizefs / restic |\n|---|--:|--:|--:|")
    for name, all_rounds in pairs.items():
        own, other = (statistics.median(side) for side in zip(*all_rounds))
        ratios = sorted(one / two for one, two in all_rounds)
        print(f"| {name} | {own:.1f} | {other:.1f} | {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f}) |")


if __name__ == "__main__":
    main()
