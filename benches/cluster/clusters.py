"""Starts and drives the clusters that are compared: wizefs with Raft, wizefs under stake, and etcd."""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, TypeVar

NAMES = ["office", "lab", "vault", "court"]


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def local(port: int) -> str:
    return f"http://127.0.0.1:{port}"


def until(what: str, is_so: Callable[[], object], patience: float = 300) -> float:
    """Wait until something is true, and return how many seconds that took."""
    begun = time.monotonic()
    while not is_so():
        if time.monotonic() - begun > patience:
            sys.exit(f"waited in vain for {what}")
        time.sleep(0.02)
    return time.monotonic() - begun


def answer(url: str, body: str | None = None, timeout: float = 5) -> bytes | None:
    """The body of the reply, or None if the request fails. A request with a body is a POST."""
    try:
        with urllib.request.urlopen(url, None if body is None else body.encode(), timeout) as reply:
            return bytes(reply.read()) if reply.status == 200 else None
    except OSError:
        return None


def post(url: str, body: str, timeout: float) -> bool:
    """Whether the request succeeds."""
    return answer(url, body, timeout) is not None


def padded(key: str) -> str:
    return key.rjust(12, "0")


class Cluster(ABC):
    """Members on loopback, which are numbered from 0."""

    name: str
    path: str
    # The seconds after which a client repeats a write while a member is away.
    retry_after: float

    def __init__(self, folder: str, program: str, size: int) -> None:
        self.folder, self.program, self.members = folder, program, range(size)
        self.ports = [free_port() for _ in self.members]
        self.killed: set[int] = set()

    def alive(self) -> list[int]:
        return [at for at in self.members if at not in self.killed]

    def url(self, at: int) -> str:
        return local(self.ports[at]) + self.path

    def put(self, at: int, key: str, timeout: float = 15) -> bool:
        """Whether a value of 1 KiB has become final. The key has at most 12 letters and digits."""
        return post(self.url(at), self.body(at) % (padded(key), "x" * self.letters(1024)), timeout)

    def letters(self, size: int) -> int:
        """The length in a request of a value of this size."""
        return size

    def voters(self) -> list[int]:
        return list(self.members)

    def kill(self, at: int) -> None:
        pid = self.pid(at)
        os.kill(pid, signal.SIGKILL)
        self.killed.add(at)
        until("its end", lambda: not os.path.exists(f"/proc/{pid}/fd/0"))

    def start(self, at: int) -> None:
        self.launch(at)
        self.killed.discard(at)

    @abstractmethod
    def begin(self) -> None:
        """Start all members, and wait until they are one cluster."""

    @abstractmethod
    def launch(self, at: int) -> None:
        """Start the process of a member."""

    @abstractmethod
    def body(self, at: int) -> str:
        """The body of a write to this member, with %s for the key and for the value."""

    @abstractmethod
    def pid(self, at: int) -> int:
        """The process of a member."""

    @abstractmethod
    def leader(self) -> int:
        """The running member at which writes are fastest."""

    @abstractmethod
    def position(self, at: int) -> int:
        """The number of writes that a member has."""

    @abstractmethod
    def has(self, at: int, author: int, key: str) -> bool:
        """Whether a member has what was put through `author`. This asks over HTTP, so it takes little from the member's cores."""

    @abstractmethod
    def height(self, at: int) -> int:
        """The number of blocks, or of entries in the log of etcd."""

    @abstractmethod
    def end(self) -> None:
        """Stop all members."""


class Wizefs(Cluster):
    """Nodes with Raft, each with a root."""

    name, path, retry_after = "wizefs", "/key", 15

    def begin(self) -> None:
        for at in self.members[1:]:
            line = self.run(0, "invite", "--as", NAMES[0], "--at", "127.0.0.1:0")
            self.run(at, "join", line.split()[-1], "--as", NAMES[at])
        until("three votes", lambda: len(self.voters()) == 3)

    def run(self, at: int, *line: str) -> str:
        """Run a command in the root of a node. This starts the node if it does not run."""
        ports = {"WIZEFS_LISTEN": "off", "WIZEFS_GRPC_LISTEN": "off", "WIZEFS_KEY_LISTEN": f"127.0.0.1:{self.ports[at]}"}
        command = [self.program, "--root", f"{self.folder}/{NAMES[at]}", *line]
        done = subprocess.run(command, env=os.environ | ports, check=False, capture_output=True, text=True)
        if done.returncode:
            sys.exit(f"{NAMES[at]}: wizefs {' '.join(line)} ended with {done.returncode}: {done.stderr}")
        return done.stdout

    def ask(self, at: int, *line: str) -> Any:
        return json.loads(self.run(at, *line, "--json"))

    def launch(self, at: int) -> None:
        self.run(at, "node")

    def body(self, at: int) -> str:
        # Under stake, a node may write only the keys below its name.
        return f'{{"{NAMES[at]}/%s": "%s"}}'

    def pid(self, at: int) -> int:
        with open(f"{self.folder}/{NAMES[at]}/node.lock", encoding="ascii") as lock:
            return int(lock.read())

    def voters(self) -> list[int]:
        nodes = self.ask(self.alive()[0], "nodes")["nodes"]
        return [NAMES.index(node["name"]) for node in nodes if node["role"] in ["master", "voter"]]

    def is_master(self, at: int) -> bool:
        return any(node["own"] and node["role"] == "master" for node in self.ask(at, "nodes")["nodes"])

    def leader(self) -> int:
        return next(at for at in self.alive() if self.is_master(at))

    def position(self, at: int) -> int:
        return int(self.ask(at, "status")["ledger"]["transactions"])

    def has(self, at: int, author: int, key: str) -> bool:
        return b"xxx" in (answer(f"{self.url(at)}/{NAMES[author]}/{padded(key)}") or b"")

    def height(self, at: int) -> int:
        return int(self.ask(at, "status")["ledger"]["height"])

    def end(self) -> None:
        for at in self.alive():
            if os.path.exists(f"{self.folder}/{NAMES[at]}"):
                self.run(at, "stop")


class Staked(Wizefs):
    """Nodes that vote by stake, with equal weights. Their allowance is so large that it slows no load."""

    name = "stake"

    def begin(self) -> None:
        super().begin()
        for at in self.members[1:]:
            self.run(0, "send", "default", NAMES[at], "2000", "--minenow")
        for at in self.members:
            self.run(at, "stake", "1000")
        self.agree("switch")
        self.run(0, "agree", "--allowance", "100G")
        self.agree("allowance")

    def requests(self, at: int, kind: str) -> list[str]:
        return [request["id"] for request in self.ask(at, "agree")["requests"] if request["kind"] == kind]

    def agree(self, kind: str) -> None:
        """Let one node after the other agree to the open request of this kind, until it has taken effect."""
        for at in self.members:
            until(f"the request of kind {kind}", lambda: self.requests(at, kind))
            if self.ask(at, "agree", self.requests(at, kind)[0], "-y")["is_done"]:
                height = self.height(at)
                until("all to have the result", lambda: all(self.height(other) >= height for other in self.members))
                return
        sys.exit(f"all have agreed, but the request of kind {kind} is still open")

    def leader(self) -> int:
        # The voters take turns, so any of them will do.
        return self.alive()[0]


class Etcd(Cluster):
    """Members of etcd."""

    # A request that was passed to a dead leader waits for seconds, so the client asks again.
    name, path, retry_after = "etcd", "/v3/kv/put", 0.25

    def __init__(self, folder: str, program: str, size: int) -> None:
        super().__init__(folder, program, size)
        self.peers = [free_port() for _ in self.members]
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def begin(self) -> None:
        for at in self.members:
            self.start(at)
        for at in self.members:
            until("etcd", lambda: self.put(at, "first"))

    def launch(self, at: int) -> None:
        members = ",".join(f"{name}={local(port)}" for name, port in zip(NAMES, self.peers))
        flags = {
            "name": NAMES[at], "data-dir": f"{self.folder}/etcd-{NAMES[at]}", "initial-cluster": members,
            "listen-client-urls": local(self.ports[at]), "advertise-client-urls": local(self.ports[at]),
            "listen-peer-urls": local(self.peers[at]), "initial-advertise-peer-urls": local(self.peers[at]),
        }
        line = [self.program, "--logger=zap", "--log-level=error", *(f"--{name}={value}" for name, value in flags.items())]
        with open(f"{self.folder}/etcd.log", "a", encoding="utf-8") as log:
            self.processes[at] = subprocess.Popen(line, stdout=log, stderr=log)

    def body(self, at: int) -> str:
        return '{"key": "%s", "value": "%s"}'

    def letters(self, size: int) -> int:
        # etcd expects base64. Any letters and digits are valid, if their number is a multiple of four.
        return (size + 2) // 3 * 4

    def pid(self, at: int) -> int:
        return self.processes[at].pid

    def status(self, at: int) -> Any:
        request = urllib.request.Request(local(self.ports[at]) + "/v3/maintenance/status", b"{}", method="POST")
        with urllib.request.urlopen(request, timeout=5) as reply:
            return json.load(reply)

    def leader(self) -> int:
        leader = self.status(self.alive()[0])["leader"]
        return next(at for at in self.alive() if self.status(at)["header"]["member_id"] == leader)

    def kill(self, at: int) -> None:
        self.processes[at].kill()
        self.processes[at].wait()
        self.killed.add(at)

    def position(self, at: int) -> int:
        try:
            return int(self.status(at)["header"].get("revision", 0))
        except OSError:
            return 0

    def has(self, at: int, author: int, key: str) -> bool:
        body = json.dumps({"key": padded(key), "serializable": True})
        return b"xxx" in (answer(local(self.ports[at]) + "/v3/kv/range", body) or b"")

    def height(self, at: int) -> int:
        return int(self.status(at)["raftIndex"])

    def end(self) -> None:
        for at in self.processes:
            self.kill(at)


Kind = TypeVar("Kind", bound=Cluster)


@contextmanager
def running(kind: type[Kind], wizefs: str, size: int) -> Iterator[Kind]:
    """A new cluster in a temporary directory. Both are gone afterwards."""
    with tempfile.TemporaryDirectory(prefix="wizefs-cluster-") as folder:
        cluster = kind(folder, "etcd" if issubclass(kind, Etcd) else wizefs, size)
        try:
            if size > 1:
                cluster.begin()
            yield cluster
        finally:
            cluster.end()
