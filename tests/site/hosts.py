"""A web host on loopback that misbehaves as a test tells it to."""

import threading
from contextlib import contextmanager, suppress
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple


class Answer(NamedTuple):
    """What the host sends instead of a file."""

    status: int
    headers: dict[str, str]
    body: bytes = b""


@contextmanager
def faulty_host(folder, answer_for):
    """Serve `folder`, except where `answer_for(path)` has an `Answer`. Yield the address."""

    class Handler(SimpleHTTPRequestHandler):
        def __init__(self, *arguments):
            super().__init__(*arguments, directory=folder)

        def do_GET(self):
            with suppress(ConnectionError):  # the page gives up on other files
                if (answer := answer_for(self.path)) is None:
                    super().do_GET()
                else:
                    self._send(answer)

        def _send(self, answer):
            self.send_response(answer.status)
            for name, value in answer.headers.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(answer.body)

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()
