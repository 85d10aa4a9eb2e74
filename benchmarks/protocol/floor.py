"""The floor: a command's message pattern without any protocol logic.

Fixed-size datagrams go over loopback from the client to the leader, to all acceptors and back. The
leader replies after a majority. Each node is a thread that blocks on its socket. Any cost above
this is due to the protocol and our code. When coalesced, one datagram counts as many commands.

Run it alone with `python -m benchmarks.protocol.floor`.
"""

import socket
import struct
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Final

from benchmarks import report
from benchmarks.measuring import machine
from benchmarks.measuring.driver import Window
from benchmarks.measuring.harness import Progress, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import USUAL, Scale

ACCEPTORS: Final = 5
SIZE: Final = 64
PLAIN: Final = "a datagram each"
COALESCED: Final = 32
RECEIVE_BUFFER: Final = 4 * 1024 * 1024
RETRANSMIT_TIMEOUT: Final = 0.2
"""Seconds without a reply before the client retransmits its outstanding requests."""

REQUEST: Final = b"c"
REPLY: Final = b"a"
END: Final = b"."
IDENT: Final = slice(1, 9)

type Address = tuple[str, int]


def run(
    outstanding: int, seconds: float, warm_up: float, acceptors: int = ACCEPTORS, coalesced: int = 1
) -> dict[str, float]:
    """Return throughput and latencies, with `coalesced` commands per datagram."""
    size = SIZE * coalesced
    datagrams = max(1, outstanding // coalesced)
    window = Window(warm_up, seconds, datagrams)
    with _nodes(acceptors, size) as (client, leader):
        _run_client(client, leader, size, datagrams, window)
    figures = window.figures()
    return {**figures, "commands/s": figures["commands/s"] * coalesced}


@contextmanager
def _nodes(acceptors: int, size: int) -> Iterator[tuple[socket.socket, Address]]:
    """Run a leader and acceptors; yield the client's socket and the leader's address."""
    sockets = [_bound() for _ in range(acceptors + 2)]
    client, leader, *others = sockets
    addresses: list[Address] = [socket.getsockname() for socket in sockets]
    threads = [
        threading.Thread(target=_run_leader, args=(leader, addresses[0], addresses[2:], size)),
        *(
            threading.Thread(target=_run_acceptor, args=(other, addresses[1], size))
            for other in others
        ),
    ]
    for thread in threads:
        thread.start()
    try:
        yield client, addresses[1]
    finally:
        for address in addresses[1:]:
            client.sendto(END, address)
        for thread in threads:
            thread.join()
        for endpoint in sockets:
            endpoint.close()


def _bound() -> socket.socket:
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER)
    sock.bind(("127.0.0.1", 0))
    return sock


def _run_leader(sock: socket.socket, client: Address, acceptors: list[Address], size: int) -> None:
    quorum = len(acceptors) // 2 + 1
    votes: dict[bytes, int] = {}
    while (data := sock.recv(size)) != END:
        if data[:1] == REQUEST:
            for acceptor in acceptors:
                sock.sendto(data, acceptor)
            continue
        ident = data[IDENT]
        count = votes.get(ident, 0) + 1
        if count == quorum:
            sock.sendto(data, client)
        if count == len(acceptors):
            del votes[ident]
        else:
            votes[ident] = count


def _run_acceptor(sock: socket.socket, leader: Address, size: int) -> None:
    while (data := sock.recv(size)) != END:
        sock.sendto(REPLY + data[1:], leader)


def _run_client(
    sock: socket.socket, leader: Address, size: int, outstanding: int, window: Window
) -> None:
    # `settimeout` would make the socket non-blocking, which costs two system calls per wait.
    limit = struct.pack("ll", 0, int(RETRANSMIT_TIMEOUT * 1e6))
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, limit)
    sent_at: dict[bytes, float] = {}
    count = 0

    def send() -> None:
        nonlocal count
        count += 1
        ident = count.to_bytes(8, "big")
        sent_at[ident] = time.perf_counter()
        sock.sendto((REQUEST + ident).ljust(size, b"."), leader)

    for _ in range(outstanding):
        send()
    while sent_at:
        try:
            ident = sock.recv(size)[IDENT]
        except BlockingIOError:
            for lost in sent_at:
                sock.sendto((REQUEST + lost).ljust(size, b"."), leader)
            continue
        start = sent_at.pop(ident, None)
        if start is not None:
            window.on_reply(time.perf_counter() - start)
            if window.wants_more():
                send()


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the table, plain and coalesced."""
    table = Table(f"{ACCEPTORS} acceptors, {SIZE} bytes a command, a blocking thread per node")
    for outstanding in (1, 64) if scale.is_quick else (1, 64, 256, 1_024, 4_096):
        common = (outstanding, scale.seconds, scale.warm_up, ACCEPTORS)
        samplers: dict[str, Sampler] = {PLAIN: partial(run_isolated, run, *common)}
        if outstanding >= COALESCED:
            samplers[f"{COALESCED} a datagram"] = partial(run_isolated, run, *common, COALESCED)
        results = interleave(samplers, scale.rounds, progress)
        table.rows += make_rows(results, [PLAIN], f"{outstanding:,} outstanding")
    return [table]


def main() -> None:
    """Print rate and latency."""
    tables = measure(USUAL, lambda step: None)
    report.show(machine.describe(), {"floor": tables}, report.console_for(sys.stdout))


if __name__ == "__main__":
    main()
