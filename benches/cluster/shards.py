"""Measures what each node pays with 1, 4 and 16 shards: benches/cluster/run.py WIZEFS shards

Each shard is one node, and gets 20,000 changes: values of 64 letters, 100 in a request. It is anchored four times meanwhile, which is far more
often than once a minute. Up to four nodes that are alone get the same changes, in turns with the shards, because a shared host changes its
speed. Then three nodes of our Raft and three members of etcd get the changes of all shards. The figures are means for one node: its processor
time during the changes, and the bytes that it has written to the disk for them.

The rest is measured once, with one shard: the growth of the main chain's log for an anchor, a proof that needs a new anchor, and joining with a
million transactions. The bytes of joining are all that pass over loopback meanwhile.

WIZEFS_CHANGES (20000) and WIZEFS_TRANSACTIONS (1000000) change how long it takes. With these, it takes about five minutes.
"""

import base64
import json
import os
import statistics
import sys
import time
import urllib.request
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from clusters import Cluster, Etcd, Wizefs, local, post, running

CHANGES = int(os.environ.get("WIZEFS_CHANGES", "20000"))
TRANSACTIONS = int(os.environ.get("WIZEFS_TRANSACTIONS", "1000000"))
BATCH = 100
ANCHORS = 4
MAX_ALONE = 4

# Seconds of processor time, and megabytes written.
Cost = tuple[float, float]


def used(pid: int) -> Cost:
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rsplit(")", 1)[1].split()
    counts = dict(line.split(": ") for line in Path(f"/proc/{pid}/io").read_text(encoding="ascii").splitlines())
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"), int(counts["write_bytes"]) / 1e6


class Meter:
    """What all members of some clusters have used since it was made."""

    def __init__(self, clusters: Sequence[Cluster]) -> None:
        self.before = {pid: used(pid) for pid in [cluster.pid(at) for cluster in clusters for at in cluster.members]}

    def mean(self) -> Cost:
        costs = [[now - then for now, then in zip(used(pid), before)] for pid, before in self.before.items()]
        return statistics.mean(cost[0] for cost in costs), statistics.mean(cost[1] for cost in costs)


def change(cluster: Cluster, at: int, first: int, count: int) -> None:
    """Set the keys with the numbers from `first` on."""
    for start in range(first, first + count, BATCH):
        keys = [f"{number:012}" for number in range(start, min(start + BATCH, first + count))]
        if isinstance(cluster, Etcd):
            value = base64.b64encode(b"x" * 64).decode()
            puts = [{"requestPut": {"key": base64.b64encode(key.encode()).decode(), "value": value}} for key in keys]
            url, body = local(cluster.ports[at]) + "/v3/kv/txn", json.dumps({"success": puts})
        else:
            url, body = cluster.url(at), json.dumps(dict.fromkeys(keys, "x" * 64))
        if not post(url, body, 60):
            sys.exit(f"{cluster.name} has refused a change")


def alone(stack: ExitStack, program: str) -> Wizefs:
    node = stack.enter_context(running(Wizefs, program, 1))
    node.start(0)
    return node


def invitation(main: Wizefs) -> str:
    return main.run(0, "invite", "--shard", "--at", "127.0.0.1:0").split()[-1]


def sharded(program: str, count: int) -> tuple[Cost, Cost, Cost]:
    """The cost for a shard, for a node that is alone, and for the main chain."""
    with ExitStack() as stack:
        main = alone(stack, program)
        shards = [alone(stack, program) for _ in range(count)]
        others = [alone(stack, program) for _ in range(min(count, MAX_ALONE))]
        for number, shard in enumerate(shards):
            shard.run(0, "join", invitation(main), "--as", f"shard{number}")
        meters = Meter(shards), Meter(others), Meter([main])
        part = CHANGES // ANCHORS
        for first in range(0, part * ANCHORS, part):
            for start in range(first, first + part, BATCH):
                for node in shards + others:
                    change(node, 0, start, min(BATCH, first + part - start))
            for node in shards + others:
                node.run(0, "sync", *(["--main"] if node in shards else []))
        return meters[0].mean(), meters[1].mean(), meters[2].mean()


def clustered(kind: type[Cluster], program: str, counts: list[int]) -> dict[int, Cost]:
    """The cost for a member, after the changes of each number of shards."""
    with running(kind, program, 3) as cluster:
        meter, leader, costs = Meter([cluster]), cluster.leader(), {}
        for done, count in zip([0, *counts], counts):
            change(cluster, leader, done * CHANGES, (count - done) * CHANGES)
            costs[count] = meter.mean()
        return costs


def loopback_bytes() -> int:
    return int(Path("/sys/class/net/lo/statistics/tx_bytes").read_text(encoding="ascii"))


def last_growth(main: Wizefs) -> int:
    """The bytes of the transactions in the last block."""
    block, size = main.ask(0, "block"), main.position(0)
    address = main.ask(0, "status")["node"]["rest"]
    with urllib.request.urlopen(f"http://{address}/log/tile/entries/000.p/{size}") as reply:
        bundle, lengths = reply.read(), []
    while bundle:
        lengths.append(int.from_bytes(bundle[:2], "big"))
        bundle = bundle[2 + lengths[-1] :]
    return sum(lengths[block["first_index"] :])


def single_figures(program: str) -> None:
    with ExitStack() as stack:
        main, shard = stack.enter_context(running(Wizefs, program, 1)), alone(stack, program)
        main.run(0, "node", "--listen", "127.0.0.1:0")
        change(shard, 0, 0, TRANSACTIONS)
        line = invitation(main)
        before, begun = loopback_bytes(), time.monotonic()
        shard.run(0, "join", line, "--as", "lab")
        print(f"joining with {shard.position(0)} transactions: {time.monotonic() - begun:.2f} s, {loopback_bytes() - before} bytes")
        for count in [1, CHANGES]:
            change(shard, 0, 0, count)
            shard.run(0, "sync", "--main")
            print(f"the main chain's log grows by {last_growth(main)} bytes for an anchor after {count} changes")
        file = Path(shard.folder, "a")
        file.write_text("a", encoding="ascii")
        shard.run(0, "create", "docs")
        shard.run(0, "put", str(file), "docs")
        begun = time.monotonic()
        proof = shard.run(0, "proof", "docs/a")
        print(f"a proof right after the last anchor, with a new one: {time.monotonic() - begun:.2f} s, {len(proof.encode())} bytes")


def compare(program: str) -> None:
    counts = [1, 4, 16]
    raft, etcd = clustered(Wizefs, program, counts), clustered(Etcd, program, counts)
    for count in counts:
        shard, lone, main = sharded(program, count)
        print(f"{count} shards with {CHANGES} changes each; a node alone needs {lone[0]:.2f} s, and writes {lone[1]:.0f} MB")
        for name, cost in [("a shard", shard), ("the main chain", main), ("a node of Raft", raft[count]), ("a member of etcd", etcd[count])]:
            print(f"  {name}: {cost[0] / lone[0]:.2f} times its processor time, {cost[1] / lone[1]:.2f} times its bytes")
    single_figures(program)
