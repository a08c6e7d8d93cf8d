"""The routes of the node."""

import http.client
import socket

from ..session import PATIENCE_SECONDS, Session


def rest(s: Session) -> None:
    s.start_node()
    s.request("GET /healthz")
    s.request("GET /readyz")
    s.request("GET /v1/unknown")
    s.request("POST /v1/buckets", {"origin": "docs"})
    s.request("POST /v1/buckets", {"origin": "docs"})
    s.request("POST /v1/buckets", {})
    s.request("PUT /v1/buckets/docs/files/sub/a.txt", "one\n")
    s.keep("first", "txid")
    s.request("PUT /v1/buckets/docs/files/sub/a.txt", "second\n")
    s.request("PUT /v1/buckets/docs/files/sub/a.txt", "third\n", If_None_Match="*")
    s.request("PUT /v1/buckets/docs/files/b.txt", "two\n")
    s.request("PUT /v1/buckets/unknown/files/b.txt", "two\n")
    s.request("GET /v1/buckets/docs/files/sub/a.txt")
    s.request("GET /v1/buckets/docs/files/sub/a.txt", Range="bytes=1-3")
    s.request("GET /v1/buckets/docs/files/sub/a.txt?at=$first")
    s.request("HEAD /v1/buckets/docs/files/sub/a.txt")
    s.request("GET /v1/buckets/docs/files/missing.txt")
    s.request("GET /v1/buckets/docs/entries")
    s.request("DELETE /v1/buckets/docs/files/b.txt")
    s.request("POST /v1/buckets/docs/sync")
    s.request("GET /v1/log?n=1")
    s.request("GET /v1/buckets/docs/entries?deleted=true")
    s.request("GET /v1/buckets/docs/versions/sub/a.txt")
    s.request("GET /v1/buckets/docs/diff?from=$first")
    s.request("POST /v1/buckets/docs/restore/sub/a.txt?at=$first")
    s.request("POST /v1/buckets/docs/notes/sub/a.txt", {"text": "checked"})
    s.request("GET /v1/buckets/docs/log")
    s.request("GET /v1/buckets/docs/proof/sub/a.txt")
    s.request("GET /v1/buckets/docs/verify")
    s.request("GET /v1/buckets/docs/findings")
    s.request("GET /v1/search?pattern=a.txt")
    s.request("GET /v1/blocks/0")
    s.request("GET /v1/wallets", varies="balance")
    s.request("GET /v1/problems")
    s.request("GET /v1/status", varies="requests")
    s.request("POST /v1/buckets/docs/mount", {})
    s.request("GET /v1/buckets")
    s.request("DELETE /v1/buckets/docs")
    s.request("POST /v1/buckets/docs/unmount")
    s.request("DELETE /v1/buckets/docs")


def access(s: Session) -> None:
    s.shell("mkdir work; wizefs create docs; wizefs create other; echo one | wizefs put - docs/a.txt")
    s.names["work"] = str(s.folder / "work")
    s.names["reader"] = s.ask("user add reader --role read --bucket docs")["token"]
    s.names["owner"] = s.ask("user add owner --role owner")["token"]
    s.names["roleless"] = s.ask("user add roleless")["token"]
    s.start_node()
    s.request("GET /v1/buckets/docs/files/a.txt", Authorization="Bearer $reader")
    s.request("DELETE /v1/buckets/docs/files/a.txt", Authorization="Bearer $reader")
    s.request("GET /v1/buckets/other/entries", Authorization="Bearer $reader")
    s.request("POST /v1/buckets", {"origin": "work", "from": "$work"}, Authorization="Bearer $roleless")
    s.request("POST /v1/buckets", {"origin": "work", "from": "$work"}, Authorization="Bearer $owner")
    s.request("GET /v1/buckets/docs/files/a.txt", Host="other.invalid")
    s.request("GET /v1/buckets/docs/files/a.txt", X_Forwarded_For="127.0.0.1")
    s.request("GET /v1/buckets/docs/files/a.txt", X_Forwarded_For="127.0.0.1", Authorization="Bearer $reader")
    request_as_http_1_0(s, "GET /metrics")


def request_as_http_1_0(s: Session, line: str) -> None:
    host, port = s.names["rest"].split(":")
    with socket.create_connection((host, int(port)), PATIENCE_SECONDS) as connection:
        connection.sendall(f"{line} HTTP/1.0\r\nHost: localhost\r\nConnection: close\r\n\r\n".encode())
        reply = http.client.HTTPResponse(connection)
        reply.begin()
        s.add_reply(f"{line} HTTP/1.0, Connection: close", reply)


def predecessor(s: Session) -> None:
    s.start_node()
    form = '--x\r\nContent-Disposition: form-data; name="filename"; filename="a.txt"\r\n\r\none\n\r\n--x--\r\n'
    s.request("POST /buckets", {"data": {"origin": "docs"}})
    s.request("POST /buckets", {"data": {"origin": "docs"}})
    s.request("POST /buckets/docs/mount")
    s.request("GET /buckets/docs/state")
    s.request("POST /buckets/docs/putfile", form, Content_Type="multipart/form-data; boundary=x")
    s.request("GET /buckets/docs/files/a.txt")
    s.request("DELETE /buckets/docs/files/a.txt")
    s.request("GET /buckets/docs/files/a.txt")
    s.request("POST /buckets/docs/unmount")
    s.request("DELETE /buckets/docs")
    s.request("DELETE /buckets/docs")
    s.request("GET /wallets/list")
    s.names["wallet"] = s.ask("wallet show")["address"]
    s.request("GET /wallet/$wallet", varies="credit")
    s.request("POST /wallet/new")


def webdav(s: Session) -> None:
    s.shell("wizefs create docs")
    s.start_node()
    sizes = '<propfind xmlns="DAV:"><prop><resourcetype/><getcontentlength/></prop></propfind>'
    s.request("OPTIONS /dav/docs/")
    s.request("MKCOL /dav/docs/sub")
    s.request("MKCOL /dav/docs/sub")
    s.request("PUT /dav/docs/sub/a.txt", "one\n")
    s.request("PUT /dav/docs/sub/a.txt", "two\n")
    s.request("PUT /dav/docs/missing/a.txt", "one\n")
    s.request("COPY /dav/docs/sub/a.txt", Destination="/dav/docs/b.txt")
    s.request("MOVE /dav/docs/sub/a.txt", Destination="/dav/docs/b.txt", Overwrite="F")
    s.request("MOVE /dav/docs/sub/a.txt", Destination="/dav/docs/c.txt")
    s.request("PROPFIND /dav/docs/c.txt", sizes, Depth="0")
    s.request("GET /dav/docs/c.txt")
    s.request("DELETE /dav/docs/sub")
    s.request("GET /dav/docs/sub/a.txt")
