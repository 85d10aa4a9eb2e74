"""Limits the clients of a process, and keeps some file descriptors free for its disk and peers.

ZeroMQ accepts every connection. But the system hands out the lowest free descriptor, so the highest
ones serve as a reserve: a client that gets one is refused, and disconnected soon after.
"""

import contextlib
import errno
import select
import socket
import time
from collections.abc import Callable, Iterator
from typing import Final

from paxos_engine.runtime.openfiles import raise_file_limit
from paxos_engine.storage.disk import StorageError

MAX_CLIENTS: Final = 512
"""The most programs that a client node serves, and the most subscriptions that a leader does."""

WANTED_FILES: Final = 8192
"""Enough for a supervisor, to which a waiting program connects once for each node."""

RESERVED_FILES: Final = 64

SWEEP_SECONDS: Final = 0.1
"""The least time between two looks at the open connections."""

GRACE_SECONDS: Final = 2.0
"""How long a client may stay in the lower half of the reserve, to learn why it is refused."""

RECLAIM_SECONDS: Final = 5.0
"""How long a file waits for a descriptor."""


class FileReserve:
    """The highest descriptors of this process, which connections to `client_ports` may not keep."""

    def __init__(self) -> None:
        limit = raise_file_limit(WANTED_FILES)
        self.descriptors = range(limit - min(RESERVED_FILES, limit // 4), limit)
        self.client_ports: set[int] = set()
        self._sweep_at = 0.0
        self._seen_at: dict[object, float] = {}  # by the address of a client in the reserve

    def tick(self) -> None:
        """Disconnect the clients in the reserve, if that is due. Call this regularly."""
        if (now := time.monotonic()) >= self._sweep_at:
            self._sweep_at = now + SWEEP_SECONDS
            self._sweep(GRACE_SECONDS)

    def open_file[T](self, open_: Callable[[], T]) -> T:
        """Return `open_()`, and make room for it if clients have just taken every descriptor."""
        deadline = time.monotonic() + RECLAIM_SECONDS
        while True:
            try:
                return open_()
            except (OSError, StorageError) as error:
                cause = error if isinstance(error, OSError) else error.__cause__
                if getattr(cause, "errno", None) != errno.EMFILE or time.monotonic() > deadline:
                    raise
            self._sweep(grace=0)
            time.sleep(0.001)  # ZeroMQ's thread closes them

    def _sweep(self, grace: float) -> None:
        now = time.monotonic()
        seen_at = self._seen_at
        self._seen_at = {}
        upper_half = self.descriptors[len(self.descriptors) // 2 :]
        for descriptor in _open_descriptors(self.descriptors):
            with contextlib.suppress(OSError), _borrow(descriptor) as connection:
                is_tcp = connection.family in (socket.AF_INET, socket.AF_INET6)
                if is_tcp and connection.getsockname()[1] in self.client_ports:
                    address = connection.getpeername()  # raises for the listening socket
                    since = seen_at.get(address, now)
                    self._seen_at[address] = since
                    if descriptor in upper_half or now - since >= grace:
                        connection.shutdown(socket.SHUT_RDWR)


class ClientLimit:
    """Admits up to `MAX_CLIENTS` connections to a port of `node`. A closed one frees its place."""

    def __init__(self, node: str, reserve: FileReserve) -> None:
        self._node = node
        self._reserve = reserve
        self._admitted: dict[bytes, tuple[int, object]] = {}  # connection -> descriptor, address
        self._sweep_at = 0.0

    def refusal(self, connection: bytes, descriptor: int, is_exempt: bool = False) -> str:
        """Return why a connection is not served; empty if it is.

        An exempt one counts, but is refused only for lack of descriptors. Backups are exempt, and
        so are subscriptions that any leader has served: they must survive the loss of that leader.
        """
        if connection in self._admitted:
            return ""
        if descriptor in self._reserve.descriptors:
            return (
                f"{self._node} has too many clients for its {self._reserve.descriptors.stop:,}"
                " open files: close some, or raise the limit of paxos-tui up (ulimit -n)"
            )
        if len(self._admitted) >= MAX_CLIENTS:
            self._forget_closed()
        if len(self._admitted) >= MAX_CLIENTS and not is_exempt:
            return f"{self._node} has too many clients: it serves at most {MAX_CLIENTS} at a time"
        if (address := _peer_address(descriptor)) is not None:
            self._admitted[connection] = (descriptor, address)
        return ""

    def _forget_closed(self) -> None:
        if (now := time.monotonic()) >= self._sweep_at:
            self._sweep_at = now + SWEEP_SECONDS
            self._admitted = {
                connection: (descriptor, address)
                for connection, (descriptor, address) in self._admitted.items()
                if _peer_address(descriptor) == address
            }


def _open_descriptors(descriptors: range) -> list[int]:
    """Return those of `descriptors` that are open, with one system call: usually there are none."""
    poll = select.poll()
    for descriptor in descriptors:
        poll.register(descriptor, select.POLLIN)
    closed = {descriptor for descriptor, events in poll.poll(0) if events & select.POLLNVAL}
    return [descriptor for descriptor in descriptors if descriptor not in closed]


def _peer_address(descriptor: int) -> object:
    with contextlib.suppress(OSError), _borrow(descriptor) as connection:
        return connection.getpeername()
    return None


@contextlib.contextmanager
def _borrow(descriptor: int) -> Iterator[socket.socket]:
    """Wrap a socket of ZeroMQ without closing it; OSError if the descriptor is not a socket."""
    connection = socket.socket(fileno=descriptor)
    try:
        yield connection
    finally:
        connection.detach()
