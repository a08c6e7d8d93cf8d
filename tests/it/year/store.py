"""The S3 provider. The clock of SeaweedFS cannot be moved, so a gateway checks date and key id, and signs again."""

import calendar
import contextlib
import hashlib
import hmac
import http.client
import re
import threading
import time
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

from s3_server import KEY, SECRET

from .system import Clock

MAX_SKEW = 15 * 60
DATE = "%Y%m%dT%H%M%SZ"


def sign(method: str, target: str, host: str) -> dict[str, str]:
    """The headers of AWS Signature Version 4."""
    date = time.strftime(DATE, time.gmtime())
    headers = {"host": host, "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": date}
    names = ";".join(headers)
    scope = f"{date[:8]}/us-east-1/s3/aws4_request"

    address = urlsplit(target)
    query = urlencode(sorted(parse_qsl(address.query, keep_blank_values=True)), quote_via=quote)
    lines = "".join(f"{name}:{value}\n" for name, value in headers.items())
    request = f"{method}\n{address.path}\n{query}\n{lines}\n{names}\nUNSIGNED-PAYLOAD"
    text = f"AWS4-HMAC-SHA256\n{date}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"

    key = f"AWS4{SECRET}".encode()
    for part in [*scope.split("/"), text]:
        key = hmac.digest(key, part.encode(), "sha256")
    signature = f"AWS4-HMAC-SHA256 Credential={KEY}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
    return {**headers, "authorization": signature}


class Store(ThreadingHTTPServer):
    def __init__(self, port: int, clock: Clock) -> None:
        super().__init__(("127.0.0.1", 0), Gateway)
        self.backend = f"127.0.0.1:{port}"
        self.clock = clock
        self.is_absent = False
        self.keys = 0
        self.replace_key()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def address(self, prefix: str) -> str:
        return f"http://127.0.0.1:{self.server_port}/archive/{prefix}"

    def replace_key(self) -> None:
        self.keys += 1
        self.key = f"OFFICE{self.keys}KEY"
        Path("s3.key").write_text(f"{self.key}\nsecret\n")
        Path("s3.key").chmod(0o600)

    def forward(
        self, method: str, target: str, body: bytes, headers: dict[str, str]
    ) -> tuple[http.client.HTTPResponse, bytes]:
        with contextlib.closing(http.client.HTTPConnection(self.backend)) as backend:
            backend.request(method, target, body, headers | sign(method, target, self.backend))
            reply = backend.getresponse()
            return reply, reply.read()

    def get(self, target: str) -> bytes:
        return self.forward("GET", f"/archive{target}", b"", {})[1]

    def names(self, prefix: str) -> list[str]:
        listing = self.get(f"?list-type=2&prefix={quote(prefix, safe='')}").decode()
        assert "<IsTruncated>false" in listing, listing
        return re.findall("<Key>(.*?)</Key>", listing)


class Gateway(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Store

    def handle(self) -> None:
        # A node may be killed at any time.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def answer(self, status: int, body: bytes, length: str | None = None) -> None:
        self.send_response_only(status)
        self.send_header("Date", formatdate(self.server.clock.now(), usegmt=True))
        self.send_header("Content-Length", length or str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def serve(self) -> None:
        length = int(self.headers.get("Content-Length", "0"))
        body = self.rfile.read(length)
        if self.server.is_absent or len(body) < length:
            self.close_connection = True
            return

        address = urlsplit(self.path)
        query = dict(parse_qsl(address.query, keep_blank_values=True))
        signed = calendar.timegm(time.strptime(query["X-Amz-Date"], DATE))
        # The clock may have jumped while the request was on its way.
        skew = min(abs(signed - self.server.clock.now()), abs(signed - self.server.clock.before_jump))

        if not query["X-Amz-Credential"].startswith(self.server.key):
            self.answer(403, b"<Error><Code>InvalidAccessKeyId</Code></Error>")
        elif skew > MAX_SKEW:
            self.answer(403, b"<Error><Code>RequestTimeTooSkewed</Code></Error>")
        else:
            plain = {name: value for name, value in query.items() if not name.startswith("X-Amz-")}
            headers = {name: self.headers[name] for name in ["Range", "If-None-Match"] if name in self.headers}
            reply, content = self.server.forward(self.command, f"{address.path}?{urlencode(plain)}", body, headers)
            self.answer(reply.status, content, reply.getheader("Content-Length"))

    do_GET = do_PUT = do_HEAD = do_DELETE = serve
