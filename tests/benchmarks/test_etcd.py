"""The HTTP client for etcd."""

import json
import queue
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from benchmarks.measuring.driver import TIMEOUT, closed_loop
from benchmarks.systems.etcd import Client, is_complete, is_installed, load
from benchmarks.systems.ours import CommandLimit


class Member(BaseHTTPRequestHandler):
    """Answers a put as etcd does, or as it does when it cannot."""

    protocol_version = "HTTP/1.1"
    status = 200

    def do_POST(self) -> None:
        """Answer in two pieces, since a network may."""
        self.rfile.read(int(self.headers["Content-Length"]))
        body = json.dumps({"header": {"revision": "7"}}).encode()
        self.send_response(self.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[:5])
        self.wfile.flush()
        self.wfile.write(body[5:])

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - its name for it
        """Keep quiet."""


@pytest.fixture
def port() -> Iterator[int]:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Member)
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    yield server.server_address[1]
    server.shutdown()
    thread.join()
    server.server_close()


def test_every_command_of_a_closed_loop_is_answered(port: int) -> None:
    count = CommandLimit(40)
    with Client(port, 8, 16) as client:
        closed_loop(client.submit, 8, count)
    assert count.answers == 48


def test_an_answer_that_says_no_ends_the_loop_with_what_it_said(
    port: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Member, "status", 503)
    with Client(port, 2, 16) as client, pytest.raises(RuntimeError, match=r"etcd: .*503"):
        closed_loop(client.submit, 2, CommandLimit(10))


def test_nobody_asks_on_a_connection_that_failed(
    port: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Member, "status", 503)
    outcomes: queue.SimpleQueue[BaseException | None] = queue.SimpleQueue()
    with Client(port, 2, 16) as client:
        for _ in range(2):  # the second is asked once the first has failed
            client.submit(outcomes.put)
            assert isinstance(outcomes.get(timeout=TIMEOUT), RuntimeError)


@pytest.mark.parametrize(
    ("answer", "complete"),
    [
        (b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}", True),
        (b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{", False),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n", False),
        (b"", False),
    ],
)
def test_an_answer_is_whole_with_its_body(answer: bytes, complete: bool) -> None:
    assert is_complete(answer) is complete


@pytest.mark.soak
@pytest.mark.skipif(not is_installed(), reason="needs Debian's etcd-server")
def test_a_real_cluster_takes_part() -> None:
    assert load(8, 0.5, 0.1, 3, 16)["commands/s"] > 0
