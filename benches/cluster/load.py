"""Writes values to a cluster: one at a time, or with many clients through wrk."""

import itertools
import subprocess
from pathlib import Path
from typing import NamedTuple

from clusters import Cluster, until

# Each request has a key of its own. As base64, which etcd expects, every text of 12 digits is valid.
SCRIPT = """
local threads = 0
function setup(thread) threads = threads + 1; thread:set("id", threads) end
local count = 0
local value = string.rep("x", LETTERS)
function request()
  count = count + 1
  return wrk.format("POST", nil, nil, string.format(BODY, string.format("%04d%d%07d", RUN, id, count), value))
end
function done(summary, latency)
  local errors = summary.errors.status + summary.errors.timeout + summary.errors.read + summary.errors.connect
  print(string.format("RESULT %f %f %f %d", (summary.requests - summary.errors.status) * 1e6 / summary.duration,
    latency:percentile(50) / 1000, latency:percentile(99) / 1000, errors))
end
"""
RUNS = itertools.count()


class Result(NamedTuple):
    """What the clients have seen. The rate counts only the writes that have succeeded."""

    rate: float
    median_ms: float
    slow_ms: float
    errors: float

    def __str__(self) -> str:
        return f"{self.rate:.0f} {self.median_ms:.1f} {self.slow_ms:.1f} {self.errors:.0f}"


class Load:
    """Clients that write to one member for some seconds, in the background."""

    def __init__(self, cluster: Cluster, at: int, clients: int, seconds: int, letters: int = 64) -> None:
        run = next(RUNS)
        script = Path(cluster.folder, f"load-{run}.lua")
        script.write_text(f"RUN = {run}\nLETTERS = {letters}\nBODY = '{cluster.body(at)}'\n{SCRIPT}", encoding="ascii")
        line = ["wrk", "-t", str(min(clients, 2)), "-c", str(clients), "-d", f"{seconds}s", "--timeout", "30s"]
        self.process = subprocess.Popen([*line, "-s", str(script), cluster.url(at)], stdout=subprocess.PIPE, text=True)

    def result(self) -> Result:
        """Wait for the end."""
        return Result(*map(float, self.process.communicate()[0].split("RESULT ")[1].split()))


def write(cluster: Cluster, at: int, key: str, retry_after: float = 15) -> float:
    """The seconds until a value of 1 KiB is final. A write that fails is repeated."""
    return until(f"a write to {cluster.name}", lambda: cluster.put(at, key, retry_after))
