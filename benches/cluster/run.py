#!/usr/bin/env python3
"""Compares three wizefs nodes with three members of etcd, all on this machine: benches/cluster/run.py [WIZEFS [PART...]]

The parts are alone, writes, growth, kills and files. Without one, all of these are measured. TMPDIR chooses the disk.
The part stake compares four voters with our Raft and with etcd. It also needs strace, and stake.py has its method and its settings.
The part shards compares them with a node that is alone and with clusters; shards.py has its method.
Needs wrk and etcd (Debian: apt-get install wrk etcd-server; or micromamba create -p DIR -c conda-forge etcd, with DIR/bin in PATH).
WIZEFS_LOAD_SECONDS (10), WIZEFS_KILLS (100), WIZEFS_WRITES (10000), WIZEFS_FILES (5000) and WIZEFS_LOAD_MIB (512) change how
long it takes. Everything stays below temporary directories and on loopback.
"""
import os
import shutil
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import shards
import stake
from clusters import NAMES, Cluster, Etcd, Wizefs, running, until
from load import Load, write

SECONDS = int(os.environ.get("WIZEFS_LOAD_SECONDS", "10"))
KILLS = int(os.environ.get("WIZEFS_KILLS", "100"))
WRITES = int(os.environ.get("WIZEFS_WRITES", "10000"))
FILES = int(os.environ.get("WIZEFS_FILES", "5000"))
MIB = int(os.environ.get("WIZEFS_LOAD_MIB", "512"))


def resident(pid: int) -> float:
    """Resident memory in MiB."""
    with open(f"/proc/{pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS")) / 1024


def outages(cluster: Cluster) -> list[float]:
    """Seconds from kill -9 of the leader until a write on another member succeeds."""
    found = []
    for round_ in range(KILLS):
        leader = cluster.leader()
        other = (leader + 1) % 3
        cluster.kill(leader)
        found.append(write(cluster, other, f"kill{round_}", cluster.retry_after))
        cluster.start(leader)
        write(cluster, leader, "back", cluster.retry_after)
    return sorted(found)


def catching_up(cluster: Cluster, leader: int) -> tuple[float, int]:
    """Transactions per second that a member gets which was away, from the start of its process."""
    away = (leader + 1) % 3
    before = cluster.position(away)
    cluster.kill(away)
    Load(cluster, leader, 256, SECONDS).result()
    until("the last write", lambda: cluster.put(leader, "last"))
    missing, begun = cluster.position(leader) - before, time.monotonic()
    cluster.start(away)
    until("it to catch up", lambda: cluster.has(away, leader, "last"))
    return missing / (time.monotonic() - begun), missing


def latency(work: Callable[[int], bool]) -> str:
    """Median and 99th percentile of 200 calls, as text."""
    found = sorted(until("a write", lambda: work(number)) * 1000 for number in range(200))
    return f"median {found[100]:.1f} ms, 99 % {found[197]:.1f} ms"


def memory(cluster: Cluster, when: str) -> None:
    print(f"{cluster.name}: memory of each {when}: {[round(resident(cluster.pid(at))) for at in range(3)]} MiB")


def clients(cluster: Cluster, leader: int) -> None:
    for connections in [1, 16, 64, 256]:
        print(f"{cluster.name}: {connections} clients: writes/s, median ms, 99 % ms, errors: "
              f"{Load(cluster, leader, connections, SECONDS).result()}")


def writes(cluster: Cluster) -> None:
    memory(cluster, "at the start")
    leader = cluster.leader()
    print(f"{cluster.name}: a value of 1 KiB through a follower: {latency(lambda n: cluster.put((leader + 1) % 3, f'one{n}'))}")
    clients(cluster, leader)
    memory(cluster, "after these writes")
    rate, missing = catching_up(cluster, leader)
    print(f"{cluster.name}: catching up with {missing} transactions: {rate:.0f}/s")


def growth(cluster: Cluster) -> None:
    """Whether writes get slower: the median of the 200 writes around number 100, and around number WRITES."""
    follower = (cluster.leader() + 1) % 3
    took = [write(cluster, follower, f"grow{number:08}") * 1000 for number in range(WRITES + 100)]
    early = statistics.median(took[:200])
    late = statistics.median(took[-200:])
    print(f"{cluster.name}: write 100 takes {early:.2f} ms, write {WRITES} takes {late:.2f} ms: {late / early:.2f} times")


def alone(cluster: Wizefs) -> None:
    """A node that has invited nobody, for comparison."""
    cluster.start(0)
    cluster.put(0, "first")
    print(f"wizefs alone: memory at the start: {resident(cluster.pid(0)):.0f} MiB")
    clients(cluster, 0)
    print(f"wizefs alone: memory after these writes: {resident(cluster.pid(0)):.0f} MiB")


def kills(cluster: Cluster) -> None:
    found = outages(cluster)
    print(f"{cluster.name}: next write after kill -9 of the leader, {KILLS} times: median {statistics.median(found):.1f} s, "
          f"longest {found[-1]:.1f} s, {sum(seconds > 5 for seconds in found)} over 5 s")


def files(cluster: Wizefs) -> None:
    """What etcd has no counterpart for: files until they are final, and until they are copied."""
    small, large = f"{cluster.folder}/small", f"{cluster.folder}/large"
    with open(small, "wb") as file:
        file.write(os.urandom(1024))
    cluster.run(1, "create", "docs")
    print("wizefs: the command put with 1 KiB on a follower:",
          latency(lambda n: cluster.ask(1, "put", small, f"docs/{n}")["status"] == "final"))
    with open(large, "wb") as file:
        file.writelines(os.urandom(1 << 20) for _ in range(MIB))
    cluster.run(1, "put", large, "docs")
    os.remove(large)
    begun = time.monotonic()
    cluster.run(1, "sync", "--copies", "3")
    print(f"wizefs: {MIB} MiB copied to two nodes: {(MIB << 20) / (time.monotonic() - begun) / 1e6:.0f} MB/s each")
    many_files(cluster)


def many_files(cluster: Wizefs) -> None:
    """Each node adopts a folder of small files at the same time."""
    tree = f"{cluster.folder}/tree"
    os.mkdir(tree)
    for number in range(FILES):
        with open(f"{tree}/{number}", "w", encoding="ascii") as file:
            file.write(f"{number}")
    os.sync()
    before, begun = cluster.position(0), time.monotonic()
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda at: cluster.run(at, "create", NAMES[at], "--from", tree), range(3)))
    until("everything to be final", lambda: cluster.position(0) >= before + 3 * FILES)
    print(f"wizefs: {3 * FILES} files of three nodes at once: {3 * FILES / (time.monotonic() - begun):.0f} final transactions/s")
    for at in range(3):
        cluster.run(at, "sync", "--copies", "3")
    print(f"wizefs: until each is on the two other nodes: {6 * FILES / (time.monotonic() - begun):.0f} copied files/s")


def beside_etcd(part: Callable[[Cluster], None], program: str) -> None:
    kinds: list[type[Cluster]] = [Wizefs, Etcd]
    for kind in kinds:
        with running(kind, program, 3) as cluster:
            part(cluster)


def only_wizefs(part: Callable[[Wizefs], None], program: str, size: int) -> None:
    with running(Wizefs, program, size) as cluster:
        part(cluster)


def main() -> None:
    program = sys.argv[1] if len(sys.argv) > 1 else f"{os.environ['CARGO_TARGET_DIR']}/release/wizefs"
    parts: dict[str, Callable[[], None]] = {
        "alone": lambda: only_wizefs(alone, program, 1),
        "writes": lambda: beside_etcd(writes, program),
        "growth": lambda: beside_etcd(growth, program),
        "kills": lambda: beside_etcd(kills, program),
        "files": lambda: only_wizefs(files, program, 3),
        "stake": lambda: stake.compare(program),
        "shards": lambda: shards.compare(program),
    }
    names = sys.argv[2:] or [name for name in parts if name not in ["stake", "shards"]]
    if not parts.keys() >= set(names):
        sys.exit(__doc__)
    for needed in ["wrk", "etcd", program] + (["strace"] if "stake" in names else []):
        if not shutil.which(needed):
            sys.exit(f"missing: {needed}")
    print(f"{os.cpu_count()} processors, load {os.getloadavg()[0]:.1f} before")
    for name in names:
        parts[name]()


if __name__ == "__main__":
    main()
