"""Compares four voters by stake with four nodes of our Raft and four members of etcd: benches/cluster/run.py WIZEFS stake

Each round makes a new cluster of each kind, one after the other, and begins with another kind. A figure is the median of the
rounds. A ratio is taken within each round, and printed as the median with its range. A write counts when it is final.

- One value: the median of 100 writes of 1 KiB, through a follower and through the leader. Stake has no leader, so it gains
  nothing in the second case. All three clusters run, and take turns after ten writes, because a shared host changes its speed.
- The rate: 256 clients write values of 64 letters, first 64 to each member, and then all to the leader.
- Kills: each member in turn gets kill -9, and a survivor writes eight values. The figures are those of the worst member. The
  slowest of the eight is the one to judge by, because a dead voter may be missed only when its turn comes. Then the 256 clients
  write again, before the member returns and catches up.
- The flood: the leader gets small values from 256 clients, and values of 1,000,000 bytes from 16. Meanwhile one client on each
  other member writes values of 1 KiB, until the whole flood is final. The allowance is raised, so it does not end the flood.
- The return: the leader and another voter are killed, and a survivor gets a write that cannot become final. After the pause, the
  time runs from the start of both processes until a new write is final. The three clusters share the pause.
- Idle: strace counts the syncs of all members, once. It must count some for a write afterwards, or the run fails.
- The proof: two voters raise their weights, one after the other, so four still sign. The time is the median of ten runs of
  `wizefs verify`, with the start of the process. The proof of Raft has no such changes, and etcd has no proofs.

Only three of four nodes vote in our Raft, so its blocks need two machines. Stake and etcd need three. All members and clients
share the processors, so a kill leaves more for the others, which flatters each rate after it. No link is delayed.

WIZEFS_LOAD_ROUNDS (3), WIZEFS_LOAD_SECONDS (2, for each load), WIZEFS_PAUSE_SECONDS (3, in each round) and WIZEFS_IDLE_SECONDS (5)
change how long it takes. With these, it takes about five minutes.
"""

import os
import signal
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

from clusters import Cluster, Etcd, Staked, Wizefs, running, until
from load import Load, Result, write

ROUNDS = int(os.environ.get("WIZEFS_LOAD_ROUNDS", "3"))
SECONDS = int(os.environ.get("WIZEFS_LOAD_SECONDS", "2"))
PAUSE = int(os.environ.get("WIZEFS_PAUSE_SECONDS", "3"))
IDLE = int(os.environ.get("WIZEFS_IDLE_SECONDS", "5"))
KINDS: list[type[Cluster]] = [Staked, Wizefs, Etcd]
SYNCS = "fsync,fdatasync,syncfs,sync_file_range,msync,sync"

# Figures with their labels.
Figures = Iterator[tuple[str, float]]


class Table:
    """The figures of all rounds, by label and by kind of cluster."""

    def __init__(self) -> None:
        self.rows: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))

    def add(self, cluster: Cluster, figures: Figures) -> None:
        for label, figure in figures:
            self.rows[label][cluster.name].append(figure)
            print(f"{cluster.name}: {label}: {number(figure)}", file=sys.stderr)

    def print(self) -> None:
        print("\n| | stake | Raft | etcd | stake / Raft | stake / etcd |\n|---|--:|--:|--:|--:|--:|")
        for label, row in self.rows.items():
            ours, *others = (row[kind.name] for kind in KINDS)
            medians = [number(statistics.median(found)) if found else "" for found in [ours, *others]]
            print("|", " | ".join([label, *medians, *(ratio(ours, theirs) for theirs in others)]), "|")


def number(figure: float) -> str:
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.3g}"


def ratio(ours: list[float], theirs: list[float]) -> str:
    if not theirs or not all(theirs):
        return ""
    found = sorted(one / other for one, other in zip(ours, theirs))
    spread = f" ({found[0]:.2f} to {found[-1]:.2f})" if len(found) > 1 else ""
    return f"{statistics.median(found):.2f}{spread}"


def other_voters(cluster: Cluster, but: int) -> list[int]:
    return [at for at in cluster.voters() if at != but]


def settle(cluster: Cluster) -> None:
    """Wait until each running member has finished the earlier writes."""
    for at in cluster.alive():
        write(cluster, at, "settle")


def places(cluster: Cluster) -> dict[str, int]:
    leader = cluster.leader()
    return {"a follower": other_voters(cluster, leader)[0], "the leader": leader}


def one_value(clusters: list[Cluster], round_: int, table: Table) -> None:
    members = [places(cluster) for cluster in clusters]
    for place in members[0]:
        took: list[list[float]] = [[] for _ in clusters]
        for turn in range(10):
            for cluster, member, times in zip(clusters, members, took):
                at = member[place]
                times += [write(cluster, at, f"r{round_}a{at}t{turn}x{count}") for count in range(10)]
        for cluster, times in zip(clusters, took):
            table.add(cluster, iter([(f"one value through {place}, ms", statistics.median(times) * 1000)]))


def many_clients(cluster: Cluster, members: list[int]) -> list[Result]:
    """Let 256 clients write, with an equal number at each of these members."""
    loads = [Load(cluster, at, 256 // len(members), SECONDS) for at in members]
    results = [load.result() for load in loads]
    settle(cluster)
    return results


def kill_and_return(cluster: Cluster, victim: int) -> tuple[list[float], Result]:
    """The seconds of eight writes after the kill of a member, and the load without it."""
    survivor = other_voters(cluster, victim)[0]
    begun = time.monotonic()
    cluster.kill(victim)
    write(cluster, survivor, "next", cluster.retry_after)
    took = [time.monotonic() - begun]
    took += [write(cluster, survivor, f"next{count}", cluster.retry_after) for count in range(7)]
    [without] = many_clients(cluster, [cluster.leader()])
    cluster.start(victim)
    settle(cluster)
    return took, without


def rates_and_kills(cluster: Cluster) -> Figures:
    settle(cluster)
    spread = many_clients(cluster, cluster.alive())
    yield "values a second, 64 clients at each member", sum(result.rate for result in spread)
    # The full rate comes second, because a cold cluster would flatter the share after a kill.
    [full] = many_clients(cluster, [cluster.leader()])
    yield "values a second, 256 clients at the leader", full.rate
    writes, loads = zip(*[kill_and_return(cluster, victim) for victim in cluster.members])
    yield "next write after the worst kill, ms", max(took[0] for took in writes) * 1000
    yield "slowest of eight writes after the worst kill, ms", max(map(max, writes)) * 1000
    lowest = min(result.rate for result in loads)
    yield "values a second after the worst kill", lowest
    yield "the same, as a share of the full rate", lowest / full.rate if full.rate else float("nan")
    yield "errors in all these loads", sum(result.errors for result in [full, *spread, *loads])


def writes_during(cluster: Cluster, at: int, work: Future[list[Result]]) -> list[float]:
    took = [write(cluster, at, f"m{at}x0")]
    while not work.done():
        took.append(write(cluster, at, f"m{at}x{len(took)}"))
    return took


def pour(cluster: Cluster, at: int) -> list[Result]:
    """Flood a member, twice as long as another load so that its queues fill, and wait until it has emptied them."""
    loads = [Load(cluster, at, 256, 2 * SECONDS), Load(cluster, at, 16, 2 * SECONDS, cluster.letters(1_000_000))]
    results = [load.result() for load in loads]
    write(cluster, at, "drained")
    return results


def flood(cluster: Cluster) -> Figures:
    flooder = cluster.leader()
    others = [at for at in cluster.members if at != flooder]
    with ThreadPoolExecutor(len(cluster.members)) as pool:
        pouring = pool.submit(pour, cluster, flooder)
        took = [one for some in pool.map(lambda at: writes_during(cluster, at, pouring), others) for one in some]
    yield "the others' writes in a flood: median, ms", statistics.median(took) * 1000
    yield "the others' writes in a flood: slowest, ms", max(took) * 1000
    of_small, of_large = pouring.result()
    yield "the flood: small values a second", of_small.rate
    yield "the flood: large values a second", of_large.rate
    yield "the flood: errors", of_small.errors + of_large.errors


def lose_two(cluster: Cluster) -> None:
    leader = cluster.leader()
    for at in [leader, other_voters(cluster, leader)[0]]:
        cluster.kill(at)
    if cluster.put(cluster.alive()[0], "waiting", timeout=0.2):
        sys.exit(f"{cluster.name} has made a value final without two of its voters")


def return_of_two(cluster: Cluster) -> Figures:
    survivor, away = cluster.alive()[0], list(cluster.killed)
    begun = time.monotonic()
    with ThreadPoolExecutor(len(away)) as pool:
        list(pool.map(cluster.start, away))
    write(cluster, survivor, "returned", cluster.retry_after)
    yield f"next write when two voters return after {PAUSE} s, ms", (time.monotonic() - begun) * 1000
    settle(cluster)


def is_traced(pid: int) -> bool:
    return "TracerPid:\t0\n" not in Path(f"/proc/{pid}/status").read_text(encoding="ascii")


@contextmanager
def tracing(cluster: Cluster) -> Iterator[None]:
    """Record the syncs of all members for `syncs`."""
    pids = [cluster.pid(at) for at in cluster.members]
    line = ["strace", "-f", "-qq", "-e", f"trace={SYNCS}", "-e", "signal=none", "-o", f"{cluster.folder}/syncs"]
    with subprocess.Popen([*line, *(f"--attach={pid}" for pid in pids)]) as strace:
        try:
            until("strace, which needs root or kernel.yama.ptrace_scope=0", lambda: all(map(is_traced, pids)), patience=10)
            yield
        finally:
            strace.send_signal(signal.SIGINT)


def syncs(cluster: Cluster) -> int:
    # A call that another thread interrupts has a second line, without an opening bracket.
    return Path(cluster.folder, "syncs").read_text(encoding="ascii").count("(")


def since_idle(cluster: Cluster, height: int) -> Figures:
    counted = syncs(cluster)
    yield f"syncs of all members in {IDLE} idle seconds", counted
    yield f"blocks in {IDLE} idle seconds", cluster.height(0) - height
    write(cluster, 0, "awake")
    until("strace to count the syncs of a write", lambda: syncs(cluster) > counted, patience=10)


def idle(clusters: list[Cluster], table: Table) -> None:
    # A member may sync the last write a moment after its answer.
    time.sleep(2)
    heights = [cluster.height(0) for cluster in clusters]
    with ExitStack() as stack:
        for cluster in clusters:
            stack.enter_context(tracing(cluster))
        time.sleep(IDLE)
        for cluster, height in zip(clusters, heights):
            table.add(cluster, since_idle(cluster, height))


def change_voters_twice(cluster: Staked) -> None:
    for at in [0, 1]:
        cluster.run(at, "stake", "100")
        cluster.agree("nodes")


def proof(cluster: Wizefs) -> Figures:
    file, keys, output = (Path(cluster.folder, name) for name in ["report", "keys", "report.proof"])
    keys.write_text(cluster.run(0, "nodes", "--policy"), encoding="utf-8")
    if isinstance(cluster, Staked):
        change_voters_twice(cluster)
    file.write_bytes(os.urandom(1024))
    cluster.run(0, "create", "docs")
    cluster.run(0, "put", str(file), "docs")
    cluster.run(0, "proof", "docs/report", "-o", str(output))
    yield "a proof, bytes", output.stat().st_size
    line = ["verify", str(file), "--proof", str(output), "--policy", str(keys)]
    took = [until("a verdict", lambda: cluster.run(0, *line) is not None) for _ in range(10)]
    yield "its check, ms", statistics.median(took) * 1000


def under_load(wizefs: str, round_: int, table: Table) -> None:
    first = round_ % len(KINDS)
    for kind in KINDS[first:] + KINDS[:first]:
        with running(kind, wizefs, 4) as cluster:
            for measure in [rates_and_kills, flood]:
                table.add(cluster, measure(cluster))


def at_rest(wizefs: str, table: Table) -> None:
    with ExitStack() as stack:
        clusters = [stack.enter_context(running(kind, wizefs, 4)) for kind in KINDS]
        for round_ in range(ROUNDS):
            one_value(clusters, round_, table)
        for _ in range(ROUNDS):
            for cluster in clusters:
                lose_two(cluster)
            time.sleep(PAUSE)
            for cluster in clusters:
                table.add(cluster, return_of_two(cluster))
        idle(clusters, table)
        for cluster in clusters:
            if isinstance(cluster, Wizefs):
                table.add(cluster, proof(cluster))


def compare(wizefs: str) -> None:
    """Print each figure to standard error when it is measured, and the table at the end."""
    table = Table()
    for round_ in range(ROUNDS):
        under_load(wizefs, round_, table)
    at_rest(wizefs, table)
    table.print()
