"""An RFC 3161 time-stamp authority for tests: `openssl ts` behind HTTP on loopback.

usage: authority.py FOLDER [rsa|p256|p384]
Prints its URL, and ends when its standard input closes. Its root is FOLDER/ca.pem, and its signer is "Test Authority".
Each request adds a line to FOLDER/requests: its Authorization header, or -.
The optional file FOLDER/behaviour makes the next answers wrong:

  silent   no answer
  html     a web page
  nonce    a valid stamp of the right imprint, with another nonce
  imprint  a valid stamp with the right nonce, of another imprint
  refuse   a reply with the status "rejection"
  huge     a body without an end
  error    HTTP 500
"""
import contextlib
import http.server
import os
import subprocess
import sys
import threading
from pathlib import Path

CONFIG = """[tsa]
default_tsa = test
[test]
serial = serial
signer_cert = tsa.pem
signer_key = tsa.key
signer_digest = {digest}
default_policy = 1.2.3.4
digests = sha256
ess_cert_id_alg = sha256
clock_precision_digits = 3
accuracy = secs:1
"""
KEYS = {"rsa": "rsa:2048", "p256": "ec -pkeyopt ec_paramgen_curve:P-256", "p384": "ec -pkeyopt ec_paramgen_curve:P-384"}
REPLY = "application/timestamp-reply"
REJECTION = bytes.fromhex("30053003020102")
# In a request, these bytes come before the imprint: an OCTET STRING of 32 bytes.
IMPRINT = b"\x04\x20"
# openssl counts its stamps in a file, so one runs at a time.
LOCK = threading.Lock()


def openssl(line: str, *more: str, data: bytes = b"") -> bytes:
    with LOCK:
        return subprocess.run(["openssl", *line.split(), *more], input=data, capture_output=True, check=True).stdout


def set_up(kind: str) -> None:
    new = f"req -x509 -nodes -days 3650 -newkey {KEYS[kind]}"
    openssl(f"{new} -keyout ca.key -out ca.pem -addext keyUsage=critical,keyCertSign -subj", "/CN=Test Root")
    usage = "-addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=critical,timeStamping"
    openssl(f"{new} -keyout tsa.key -out tsa.pem -CA ca.pem -CAkey ca.key {usage} -subj", "/CN=Test Authority")
    Path("tsa.cnf").write_text(CONFIG.format(digest="sha384" if kind == "p384" else "sha256"))


def stamp(request: bytes, behaviour: str) -> bytes:
    start = request.find(IMPRINT) + len(IMPRINT)
    if behaviour == "nonce":
        request = openssl("ts -query -sha256 -cert -digest", request[start : start + 32].hex())
    if behaviour == "imprint":
        request = request[:start] + bytes([request[start] ^ 1]) + request[start + 1 :]
    return openssl("ts -reply -config tsa.cnf -queryfile /dev/stdin", data=request)


class Authority(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers["Content-Length"]))
        behaviour = ""
        with contextlib.suppress(FileNotFoundError):
            behaviour = Path("behaviour").read_text().strip()
        with LOCK, open("requests", "a", encoding="utf-8") as requests:
            requests.write(f"{self.headers.get('Authorization', '-')}\n")
        # A client may hang up at any time.
        with contextlib.suppress(ConnectionError):
            self.behave(request, behaviour)

    def behave(self, request: bytes, behaviour: str) -> None:
        match behaviour:
            case "silent":
                self.rfile.read()
            case "html":
                self.answer(200, "text/html", b"<!doctype html><title>Sign in</title><p>Sign in to use this network.")
            case "refuse":
                self.answer(200, REPLY, REJECTION)
            case "error":
                self.answer(500, "text/plain", b"out of order\n")
            case "huge":
                self.answer(200, REPLY, None)
                while True:
                    self.wfile.write(bytes(1 << 16))
            case _:
                self.answer(200, REPLY, stamp(request, behaviour))

    def answer(self, status: int, kind: str, body: bytes | None) -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        if body is not None:
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body or b"")

    def log_message(self, *_: object) -> None:
        """FOLDER/requests is the log."""


def main(folder: str, kind: str = "rsa") -> None:
    os.makedirs(folder, exist_ok=True)
    os.chdir(folder)
    if not os.path.exists("tsa.cnf"):
        set_up(kind)
    Path("requests").touch()
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Authority)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(f"http://127.0.0.1:{server.server_port}/", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main(*sys.argv[1:])
