#!/usr/bin/env python3
"""Compares three wizefs nodes with three members of etcd, all on this machine: benches/cluster/run.py [WIZEFS [PART...]]

The parts are alone, writes, growth, kills and files. Without one, all are measured. TMPDIR chooses the disk.
Needs wrk and etcd (Debian: apt-get install wrk etcd-server; or micromamba create -p DIR -c conda-forge etcd, with DIR/bin in PATH).
WIZEFS_LOAD_SECONDS (10), WIZEFS_KILLS (100), WIZEFS_WRITES (10000), WIZEFS_FILES (5000) and WIZEFS_LOAD_MIB (512) change how
long it takes. Everything stays below one temporary directory and on loopback.
"""
import json
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

SECONDS = int(os.environ.get("WIZEFS_LOAD_SECONDS", "10"))
KILLS = int(os.environ.get("WIZEFS_KILLS", "100"))
WRITES = int(os.environ.get("WIZEFS_WRITES", "10000"))
FILES = int(os.environ.get("WIZEFS_FILES", "5000"))
MIB = int(os.environ.get("WIZEFS_LOAD_MIB", "512"))
NAMES = ["office", "lab", "vault"]
# Each request has a key of its own. As base64, which etcd expects, every text of 12 digits is valid.
LOAD = """
local threads = 0
function setup(thread) threads = threads + 1; thread:set("id", threads) end
local count = 0
function request()
  count = count + 1
  local key = string.format("%02d%010d", id, count + START)
  return wrk.format("POST", nil, nil, string.format(BODY, key, string.rep("x", 64)))
end
function done(summary, latency)
  local errors = summary.errors.status + summary.errors.timeout + summary.errors.read + summary.errors.connect
  print(string.format("RESULT %.0f %.1f %.1f %d", summary.requests * 1e6 / summary.duration, latency:percentile(50) / 1000,
    latency:percentile(99) / 1000, errors))
end
"""


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def until(what, is_so, patience=300):
    """Wait until something is true, and return how many seconds that took."""
    begun = time.monotonic()
    while not is_so():
        if time.monotonic() - begun > patience:
            sys.exit(f"waited in vain for {what}")
        time.sleep(0.02)
    return time.monotonic() - begun


def post(url, body, timeout=15):
    """Whether the request succeeds."""
    try:
        with urllib.request.urlopen(urllib.request.Request(url, body.encode(), method="POST"), timeout=timeout) as reply:
            reply.read()
            return reply.status == 200
    except OSError:
        return False


def resident(pid):
    """Resident memory in MiB."""
    with open(f"/proc/{pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS")) / 1024


class Wizefs:
    """Three nodes, each with a root."""

    name, body, path = "wizefs", '{"k%s": "%s"}', "/key"
    retry_after = 15

    def __init__(self, folder, program):
        self.folder, self.program = folder, program
        self.ports = [free_port() for _ in NAMES]

    def begin(self):
        for at in [1, 2]:
            self.run(at, "join", self.run(0, "invite", "--at", "127.0.0.1:0").split()[-1], "--as", NAMES[at])
        until("three votes", lambda: [node["role"] for node in self.nodes(0)].count("voter") == 2)

    def run(self, at, *line):
        ports = {"WIZEFS_LISTEN": "off", "WIZEFS_GRPC_LISTEN": "off", "WIZEFS_KEY_LISTEN": f"127.0.0.1:{self.ports[at]}"}
        command = [self.program, "--root", f"{self.folder}/{NAMES[at]}", *line]
        return subprocess.run(command, env=os.environ | ports, check=True, capture_output=True, text=True).stdout

    def nodes(self, at):
        return json.loads(self.run(at, "nodes", "--json"))["nodes"]

    def url(self, at):
        return f"http://127.0.0.1:{self.ports[at]}"

    def put(self, at, key, timeout=15):
        return post(self.url(at) + "/key", json.dumps({key: "x" * 1024}), timeout)

    def pid(self, at):
        with open(f"{self.folder}/{NAMES[at]}/node.lock", encoding="ascii") as lock:
            return int(lock.read())

    def leader(self):
        return next(at for at in range(3) if any(n["own"] and n["role"] == "master" for n in self.nodes(at)))

    def kill(self, at):
        pid = self.pid(at)
        os.kill(pid, signal.SIGKILL)
        until("its end", lambda: not os.path.exists(f"/proc/{pid}/fd/0"))

    def start(self, at):
        self.run(at, "node")

    def position(self, at):
        return json.loads(self.run(at, "status", "--json"))["ledger"]["transactions"]

    def end(self):
        for at in range(3):
            if os.path.exists(f"{self.folder}/{NAMES[at]}"):
                self.run(at, "stop")


class Etcd:
    """Three members."""

    name, body, path = "etcd", '{"key": "%s", "value": "%s"}', "/v3/kv/put"
    # A request that was passed to a dead leader waits for seconds, so the client asks again.
    retry_after = 0.25

    def __init__(self, folder, program):
        self.folder, self.program = folder, program
        self.ports, self.peers = [free_port() for _ in NAMES], [free_port() for _ in NAMES]
        self.running = [None] * 3

    def begin(self):
        for at in range(3):
            self.start(at)
        until("etcd", lambda: self.put(0, "first"))

    def start(self, at):
        def local(port):
            return f"http://127.0.0.1:{port}"
        members = ",".join(f"{name}={local(port)}" for name, port in zip(NAMES, self.peers))
        flags = {
            "name": NAMES[at], "data-dir": f"{self.folder}/etcd-{NAMES[at]}", "initial-cluster": members,
            "listen-client-urls": local(self.ports[at]), "advertise-client-urls": local(self.ports[at]),
            "listen-peer-urls": local(self.peers[at]), "initial-advertise-peer-urls": local(self.peers[at]),
        }
        line = [self.program, "--logger=zap", "--log-level=error", *(f"--{name}={value}" for name, value in flags.items())]
        with open(f"{self.folder}/etcd.log", "a", encoding="utf-8") as log:
            self.running[at] = subprocess.Popen(line, stdout=log, stderr=log)

    def url(self, at):
        return f"http://127.0.0.1:{self.ports[at]}"

    def put(self, at, key, timeout=15):
        # Any text whose length is a multiple of four is valid base64.
        return post(self.url(at) + self.path, json.dumps({"key": key.ljust(12, "0"), "value": "x" * 1368}), timeout)

    def pid(self, at):
        return self.running[at].pid

    def status(self, at):
        request = urllib.request.Request(self.url(at) + "/v3/maintenance/status", b"{}", method="POST")
        with urllib.request.urlopen(request, timeout=5) as reply:
            return json.load(reply)

    def leader(self):
        status = self.status(0)
        return next(at for at in range(3) if self.status(at)["header"]["member_id"] == status["leader"])

    def kill(self, at):
        self.running[at].kill()
        self.running[at].wait()

    def position(self, at):
        try:
            return int(self.status(at)["header"].get("revision", 0))
        except OSError:
            return 0

    def end(self):
        for member in self.running:
            member.terminate()
            member.wait()


def load(cluster, leader, connections, start):
    """Requests per second, median and 99th percentile in ms, and errors, of writes to the leader."""
    script = f"{cluster.folder}/load.lua"
    with open(script, "w", encoding="ascii") as file:
        file.write(f"START = {start}\nBODY = '{cluster.body}'\n{LOAD}")
    threads = "2" if connections > 1 else "1"
    line = ["wrk", "-t", threads, "-c", str(connections), "-d", f"{SECONDS}s", "--timeout", "30s", "-s", script]
    done = subprocess.run([*line, cluster.url(leader) + cluster.path], check=True, capture_output=True, text=True).stdout
    return done.split("RESULT ")[1].strip()


def outages(cluster):
    """Seconds from kill -9 of the leader until a write on another member succeeds."""
    found = []
    for round_ in range(KILLS):
        leader = cluster.leader()
        other = (leader + 1) % 3
        cluster.kill(leader)
        found.append(until("the next leader", lambda: cluster.put(other, f"kill{round_}", cluster.retry_after)))
        cluster.start(leader)
        until("it to be back", lambda: cluster.put(leader, "back", cluster.retry_after))
    return sorted(found)


def catching_up(cluster, leader):
    """Transactions per second that a member gets which was away, from the start of its process."""
    away = (leader + 1) % 3
    before = cluster.position(away)
    cluster.kill(away)
    load(cluster, leader, 256, 1 << 30)
    missing, begun = cluster.position(leader) - before, time.monotonic()
    cluster.start(away)
    until("it to catch up", lambda: cluster.position(away) >= before + missing)
    return missing / (time.monotonic() - begun), missing


def latency(work):
    """Median and 99th percentile of 200 calls, as text."""
    found = sorted(until("a write", lambda: work(number)) * 1000 for number in range(200))
    return f"median {found[100]:.1f} ms, 99 % {found[197]:.1f} ms"


def memory(cluster, when):
    print(f"{cluster.name}: memory of each {when}: {[round(resident(cluster.pid(at))) for at in range(3)]} MiB")


def clients(cluster, leader):
    for number, connections in enumerate([1, 16, 64, 256]):
        print(f"{cluster.name}: {connections} clients: writes/s, median ms, 99 % ms, errors: "
              f"{load(cluster, leader, connections, number * 10_000_000)}")


def writes(cluster):
    memory(cluster, "at the start")
    leader = cluster.leader()
    print(f"{cluster.name}: a value of 1 KiB through a follower: {latency(lambda n: cluster.put((leader + 1) % 3, f'one{n}'))}")
    clients(cluster, leader)
    memory(cluster, "after these writes")
    rate, missing = catching_up(cluster, leader)
    print(f"{cluster.name}: catching up with {missing} transactions: {rate:.0f}/s")


def growth(cluster: Wizefs | Etcd) -> None:
    """Whether writes get slower: the median of the 200 writes around number 100, and around number WRITES."""
    follower = (cluster.leader() + 1) % 3
    took = [until("a write", lambda: cluster.put(follower, f"grow{number:08}")) * 1000 for number in range(WRITES + 100)]
    early = statistics.median(took[:200])
    late = statistics.median(took[-200:])
    print(f"{cluster.name}: write 100 takes {early:.2f} ms, write {WRITES} takes {late:.2f} ms: {late / early:.2f} times")


def alone(cluster):
    """A node that has invited nobody, for comparison."""
    cluster.start(0)
    cluster.put(0, "first")
    print(f"wizefs alone: memory at the start: {resident(cluster.pid(0)):.0f} MiB")
    clients(cluster, 0)
    print(f"wizefs alone: memory after these writes: {resident(cluster.pid(0)):.0f} MiB")


def kills(cluster):
    found = outages(cluster)
    print(f"{cluster.name}: next write after kill -9 of the leader, {KILLS} times: median {statistics.median(found):.1f} s, "
          f"longest {found[-1]:.1f} s, {sum(seconds > 5 for seconds in found)} over 5 s")


def files(cluster):
    """What etcd has no counterpart for: files until they are final, and until they are copied."""
    small, large = f"{cluster.folder}/small", f"{cluster.folder}/large"
    with open(small, "wb") as file:
        file.write(os.urandom(1024))
    cluster.run(1, "create", "docs")
    print("wizefs: the command put with 1 KiB on a follower:",
          latency(lambda n: json.loads(cluster.run(1, "put", small, f"docs/{n}", "--json"))["status"] == "final"))
    with open(large, "wb") as file:
        file.writelines(os.urandom(1 << 20) for _ in range(MIB))
    cluster.run(1, "put", large, "docs")
    os.remove(large)
    begun = time.monotonic()
    cluster.run(1, "sync", "--copies", "3")
    print(f"wizefs: {MIB} MiB copied to two nodes: {(MIB << 20) / (time.monotonic() - begun) / 1e6:.0f} MB/s each")
    many_files(cluster)


def many_files(cluster):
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


def main():
    program = sys.argv[1] if len(sys.argv) > 1 else f"{os.environ['CARGO_TARGET_DIR']}/release/wizefs"
    parts = {"alone": alone, "writes": writes, "growth": growth, "kills": kills, "files": files}
    for needed in ["wrk", "etcd", program]:
        shutil.which(needed) or sys.exit(f"missing: {needed}")
    print(f"{os.cpu_count()} processors, load {os.getloadavg()[0]:.1f} before")
    for part in [parts.get(name) or sys.exit(__doc__) for name in sys.argv[2:] or parts]:
        for make, binary in [(Wizefs, program)] + ([] if part in [alone, files] else [(Etcd, "etcd")]):
            with tempfile.TemporaryDirectory(prefix="wizefs-cluster-") as folder:
                cluster = make(folder, binary)
                try:
                    if part is not alone:
                        cluster.begin()
                    part(cluster)
                finally:
                    cluster.end()


if __name__ == "__main__":
    main()
