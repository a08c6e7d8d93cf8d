"""An HTTP proxy on loopback that passes nothing on."""

import contextlib
import http.server
import threading
from collections.abc import Iterator
from pathlib import Path


@contextlib.contextmanager
def refusing_proxy(log: Path) -> Iterator[str]:
    """Yields its URL. The first line of each request is added to the log."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_error(http.HTTPStatus.FORBIDDEN)

        def log_message(self, format: str, *args: object) -> None:
            with log.open("a") as file:
                print(self.requestline, file=file)

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
            thread.join()
