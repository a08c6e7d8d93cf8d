"""Runs SeaweedFS on loopback, behind a proxy that can misbehave: s3_server.py WEED FOLDER

It prints the port of the proxy and that of SeaweedFS, and ends when its input does. The bucket is archive, and FOLDER/s3.key has its key.
The proxy notes each request in FOLDER/requests, and does what FOLDER/behaviour says:

  flaky          of seven requests, one loses its answer, one gets 503, one 409 and one is hung up on
  stall          answers nothing
  refuse         answers 501 to the condition of a write, as Backblaze B2 has done
  ignore         passes a write on without the effect of its condition
  pages          lists two objects at a time, with an empty page first
  reading        refuses to write and to delete
  locked         refuses to overwrite and to delete, as a bucket lock of Cloudflare R2 does
  full           refuses to write until something is deleted, as the quota of MinIO does
  versions       says that a deletion has only hidden the object
  cold           lists all objects as DEEP_ARCHIVE, in the namespace of Google
  tls            speaks HTTPS with the key and the certificate in FOLDER/tls.pem

FOLDER/traffic has the bytes that each request has sent and received.
"""
import contextlib
import ctypes
import http.client
import itertools
import json
import re
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

KEY, SECRET = "AKIDEXAMPLE", "secret/of+the/test"
PR_SET_PDEATHSIG = 1
PAGE = 2
START_TIMEOUT = 240
LOCKED = (409, "ObjectLockedByBucketPolicy")
REFUSALS = {
    ("reading", "PUT"): (403, "AccessDenied"),
    ("reading", "DELETE"): (403, "AccessDenied"),
    ("locked", "DELETE"): LOCKED,
    ("full", "PUT"): (400, "XMinioAdminBucketQuotaExceeded"),
}


def sockets_of(port: int) -> list[Path]:
    """SeaweedFS also listens on a socket that is named after a port. It cannot replace one that another user has left."""
    return list(Path("/tmp").glob(f"seaweedfs-*-grpc-{port}.sock"))


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        ports = (stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in itertools.count())
        return list(itertools.islice((port for port in ports if not sockets_of(port)), count))


@contextlib.contextmanager
def seaweedfs(weed: str, folder: Path) -> Iterator[int]:
    """Gives the port of S3."""
    (folder / "data").mkdir(parents=True)
    (folder / "s3.key").write_text(f"{KEY}\n{SECRET}\n", encoding="ascii")
    identity = {"name": "test", "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin", "Read", "Write", "List"]}
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}), encoding="ascii")
    names = [f"{part}.port{kind}" for part in ["s3", "master", "volume", "filer"] for kind in ["", ".grpc"]]
    ports = dict(zip(names, free_ports(len(names))))
    line = [weed, "-logtostderr=true", "server", f"-dir={folder}/data", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-s3"]
    line += ["-s3.port.iceberg=0", f"-s3.config={folder}/s3.json", "-s3.domainName=localhost", "-master.volumeSizeLimitMB=256"]
    line += ["-volume.max=100", f"-filer.localSocket={folder}/filer.sock", f"-s3.localSocket={folder}/s3.sock"]
    line += [f"-{name}={port}" for name, port in ports.items()]
    with (folder / "log").open("wb") as log:
        end_with_parent = lambda: ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        server = subprocess.Popen(line, cwd=folder, stdout=log, stderr=log, preexec_fn=end_with_parent)  # noqa: PLW1509
    try:
        signed = ["curl", "-sfm60", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{KEY}:{SECRET}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
        bucket = f"http://127.0.0.1:{ports['s3.port']}/archive"
        deadline = time.monotonic() + START_TIMEOUT
        write = ["-X", "PUT", "-d", "up", f"{bucket}/up"]
        # The second write to a new server takes about 20 s, because it waits for more volumes.
        for request in [["-X", "PUT", bucket], write, write]:
            while subprocess.run(signed + request, stdout=subprocess.DEVNULL, check=False).returncode != 0:
                if server.poll() is not None or time.monotonic() > deadline:
                    sys.exit((folder / "log").read_text(encoding="utf-8"))
                time.sleep(0.2)
        yield ports["s3.port"]
    finally:
        server.kill()
        server.wait()
        for path in itertools.chain.from_iterable(map(sockets_of, ports.values())):
            path.unlink()


def paged(listing: bytes, query: dict[str, list[str]]) -> bytes:
    """One page of a whole listing, in reverse order."""
    objects = re.findall(rb"<Contents>.*?</Contents>", listing)[::-1]
    start = int(query.get("continuation-token", [str(-PAGE)])[0].removeprefix("page/"))
    more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>page/{start + PAGE}</NextContinuationToken>"
    end = more if start + PAGE < len(objects) else "<IsTruncated>false</IsTruncated>"
    shown = b"".join(objects[start : start + PAGE] if start >= 0 else [])
    return b'<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">' + end.encode() + shown + b"</ListBucketResult>"


class Proxy(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    folder: Path
    port: int
    turns = itertools.count()
    listings: dict[str, bytes] = {}  # noqa: RUF012

    def log_message(self, format: str, *args: object) -> None:
        pass

    def setup(self) -> None:
        if (self.folder / "behaviour").read_text(encoding="ascii") == "tls":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.folder / "tls.pem")
            self.request = context.wrap_socket(self.request, server_side=True)
        super().setup()

    def refusal(self, behaviour: str) -> tuple[int, str] | None:
        if behaviour == "full" and self.command == "DELETE":
            (self.folder / "behaviour").write_text("", encoding="ascii")
        return REFUSALS.get((behaviour, self.command))

    def answer(self, status: int, body: bytes, length: str | None = None) -> None:
        self.send_response(status)
        self.send_header("Content-Length", length or str(len(body)))
        if self.command == "DELETE" and (self.folder / "behaviour").read_text(encoding="ascii") == "versions":
            self.send_header("x-amz-delete-marker", "true")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status: int, code: str) -> None:
        self.answer(status, f"<Error><Code>{code}</Code></Error>".encode())

    def forward(self, body: bytes) -> tuple[int, bytes, str | None]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as server:
            server.request(self.command, self.path, body, dict(self.headers))
            reply = server.getresponse()
            return reply.status, reply.read(), reply.getheader("Content-Length")

    def serve(self) -> None:
        address, behaviour = urlsplit(self.path), (self.folder / "behaviour").read_text(encoding="ascii")
        with (self.folder / "requests").open("a", encoding="utf-8") as requests:
            requests.write(f"{self.command} {address.path}{' list' * ('list-type' in address.query)}\n")
        query, turn = parse_qs(address.query), next(self.turns) % 7 if behaviour == "flaky" else None
        self.close_connection = turn in (0, 6) or behaviour == "stall"
        body = b"" if turn == 6 else self.rfile.read(int(self.headers.get("Content-Length", "0")))
        while (self.folder / "behaviour").read_text(encoding="ascii") == "stall":
            time.sleep(0.1)
        if turn == 6 or behaviour == "stall":
            return
        if turn in (2, 4):
            status, code = (503, "SlowDown") if turn == 2 else (409, "ConditionalRequestConflict")
            self.refuse(status, code)
        elif refusal := self.refusal(behaviour):
            self.refuse(*refusal)
        elif behaviour == "refuse" and "If-None-Match" in self.headers:
            self.answer(501, b"<Error><Code>NotImplemented</Code></Error>")
        elif behaviour == "pages" and "list-type" in query:
            if "continuation-token" not in query:
                self.listings[query["prefix"][0]] = self.forward(body)[1]
            self.answer(200, paged(self.listings[query["prefix"][0]], query))
        else:
            status, reply, length = self.forward(body)
            with (self.folder / "traffic").open("a", encoding="ascii") as traffic:
                traffic.write(f"{len(body)} {len(reply)}\n")
            if behaviour == "locked" and status == 412:
                self.refuse(*LOCKED)
            elif behaviour == "cold" and "list-type" in query:
                self.answer(status, reply.replace(b"STANDARD", b"DEEP_ARCHIVE").replace(b"//s3.amazonaws", b"//doc.s3.amazonaws"))
            elif behaviour == "ignore" and status == 412:
                self.answer(200, b"")
            elif turn != 0:
                self.answer(status, reply, length)

    do_GET = do_PUT = do_HEAD = do_DELETE = serve


def main() -> None:
    Proxy.folder = Path(sys.argv[2])
    with seaweedfs(sys.argv[1], Proxy.folder) as Proxy.port:
        for name in ["behaviour", "requests"]:
            (Proxy.folder / name).touch()
        proxy = ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        print(proxy.server_port, Proxy.port, flush=True)
        sys.stdin.read()


if __name__ == "__main__":
    main()
