"""Datagram sockets and a selector in memory: as much of them as the nodes use."""

from collections import deque
from collections.abc import Callable
from selectors import SelectorKey
from typing import Any, Final

type Address = tuple[str, int]

HOST: Final = "127.0.0.1"
BUFFER_BYTES: Final = 1 << 20


class MemoryNetwork:
    """Makes sockets, whose ports count from 1. `on_send` is called for each datagram."""

    def __init__(self, on_send: Callable[[], None]) -> None:
        self._on_send = on_send
        self._sockets: list[MemorySocket] = []

    def new_socket(self, *_: object) -> Any:
        """Return a socket that is bound to the next port."""
        self._sockets.append(MemorySocket(self, (HOST, len(self._sockets) + 1)))
        return self._sockets[-1]

    def socket_pair(self) -> tuple[Any, Any]:
        """Return two sockets that `send` to each other."""
        one = self.new_socket()
        other = self.new_socket()
        one.peer = other.address
        other.peer = one.address
        return one, other

    def deliver(self, data: bytes, sender: Address, to: Address) -> None:
        """Queue a datagram."""
        self._sockets[to[1] - 1].queue.append((bytes(data), sender))
        self._on_send()


class MemorySocket:
    """A socket that never blocks, and never drops a datagram."""

    def __init__(self, network: MemoryNetwork, address: Address) -> None:
        self._network = network
        self.address = address
        self.peer = address
        self.queue: deque[tuple[bytes, Address]] = deque()

    def sendto(self, data: bytes, address: Address) -> None:
        self._network.deliver(data, self.address, address)

    def send(self, data: bytes) -> None:
        self.sendto(data, self.peer)

    def recvfrom(self, size: int) -> tuple[bytes, Address]:
        if not self.queue:
            raise BlockingIOError
        return self.queue.popleft()

    def recv(self, size: int) -> bytes:
        return self.recvfrom(size)[0]

    def getsockname(self) -> Address:
        return self.address

    def getsockopt(self, level: int, option: int, size: int = 0) -> int | bytes:
        return bytes(size) if size else BUFFER_BYTES

    def fileno(self) -> MemorySocket:
        return self  # only a `MemorySelector` asks

    def _ignore(self, *_: object) -> None:
        pass

    bind = _ignore
    close = _ignore
    setblocking = _ignore
    setsockopt = _ignore


class MemorySelector:
    """Finds the sockets that have datagrams, and never waits."""

    def __init__(self) -> None:
        self._keys: dict[Any, SelectorKey] = {}
        self.unregister = self._keys.pop
        self.close = self._keys.clear

    def register(self, owner: Any, events: int, data: object) -> None:
        self._keys[owner] = SelectorKey(owner, -1, events, data)

    def select(self, timeout: float) -> list[tuple[SelectorKey, int]]:
        return [(key, key.events) for owner, key in self._keys.items() if owner.fileno().queue]
