"""Long messages arrive even if the system only sends short datagrams."""

import errno
import socket
from collections.abc import Iterator
from typing import Any, ClassVar

import pytest

from paxos_engine.roles.events import Lost, Refused
from paxos_engine.roles.messages import Reply
from paxos_engine.wire.codec import MAX_DATAGRAM
from paxos_engine.wire.fields import WireError
from paxos_engine.wire.fragments import FRAGMENT_MARKER, Reassembler, split_datagram
from paxos_engine.wire.pump import bind_ports
from tests.runtime.driving import new_cluster
from tests.wire.network import Net, beat

DEFAULT_SEND_BUFFER = 9_216
"""Bytes of a send buffer on macOS and FreeBSD, unless more is asked for."""


class BsdSocket(socket.socket):
    """A socket that refuses a buffer beyond a limit, and a datagram beyond its send buffer."""

    most: ClassVar[int]
    granted: dict[int, int]

    def __init__(self, *how: Any) -> None:
        super().__init__(*how)
        self.granted = {socket.SO_SNDBUF: DEFAULT_SEND_BUFFER, socket.SO_RCVBUF: 42_080}

    def setsockopt(self, level: int, name: int, value: int) -> None:  # type: ignore[override]
        """Refuse a large buffer instead of granting a smaller one."""
        if value > self.most:
            raise OSError(errno.ENOBUFS, "No buffer space available")
        self.granted[name] = value

    def getsockopt(self, level: int, name: int, *size: int) -> Any:
        """Return the granted buffer size, or the real value of any other option."""
        return (
            self.granted[name] if name in self.granted else super().getsockopt(level, name, *size)
        )

    def sendto(self, data: bytes, address: tuple[str, int]) -> int:  # type: ignore[override]
        """Refuse a datagram that the buffer does not hold."""
        if len(data) > self.granted[socket.SO_SNDBUF]:
            raise OSError(errno.EMSGSIZE, "Message too long")
        return super().sendto(data, address)


def long_reply(sequence: int) -> Reply:
    """Return a distinct reply that needs several fragments at the default buffer size."""
    return Reply("C1", sequence, 1, str(sequence) * 30_000)


@pytest.fixture
def bsd(monkeypatch: pytest.MonkeyPatch) -> type[BsdSocket]:
    """Replace all sockets with `BsdSocket`, allowing buffers of up to 2 MiB."""
    monkeypatch.setattr(socket, "socket", BsdSocket)
    monkeypatch.setattr(BsdSocket, "most", 2 * 1024 * 1024, raising=False)
    return BsdSocket


@pytest.fixture
def net(bsd: type[BsdSocket], monkeypatch: pytest.MonkeyPatch) -> Iterator[Net]:
    """Return pumps whose buffers cannot grow beyond the default."""
    monkeypatch.setattr(bsd, "most", DEFAULT_SEND_BUFFER)
    made = Net(adversarial=True)
    yield made
    made.close()


def test_buffers_are_as_large_as_the_system_allows(bsd: type[BsdSocket]) -> None:
    (sock,) = bind_ports(1)
    with sock:
        assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF) > bsd.most // 2
        assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF) > MAX_DATAGRAM


def test_long_messages_arrive_whole_and_in_order(net: Net) -> None:
    messages = [long_reply(1), beat(1), long_reply(2)]
    net.send("A1", *messages)
    assert [envelope.message for envelope in net.receive("A1", 3)] == messages
    assert net.events(Lost) == []


def test_a_cluster_takes_the_largest_values(
    bsd: type[BsdSocket], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(bsd, "most", DEFAULT_SEND_BUFFER)
    with new_cluster() as cluster:
        assert cluster.submit("x" * 59_900).result(60).result == "ordered"


def test_parts_of_a_stranger_are_refused(net: Net) -> None:
    net.raw("A1", FRAGMENT_MARKER * 100)
    assert net.settle("A1") == []
    assert [event.reason for _, event in net.events(Refused) if isinstance(event, Refused)] == [
        "a part of a datagram from no member of the cluster"
    ]


def reassemble(*parts: bytes) -> list[bytes]:
    """Return the datagrams completed by these fragments from one sender."""
    reassembler = Reassembler()
    complete = [reassembler.add(part, ("127.0.0.1", 1)) for part in parts]
    return [datagram for datagram in complete if datagram is not None]


FIRST, SECOND = (bytes([number]) * 3_500 for number in (1, 2))


@pytest.mark.parametrize("lost", range(4))
def test_a_lost_part_costs_its_datagram_and_no_other(lost: int) -> None:
    parts = split_datagram(FIRST, 1_000)
    assert reassemble(*parts) == [FIRST]
    del parts[lost]
    assert reassemble(*parts, *split_datagram(SECOND, 1_000)) == [SECOND]


def test_parts_of_different_datagrams_are_not_joined() -> None:
    assert reassemble(*split_datagram(FIRST, 1_000)[:2], *split_datagram(SECOND, 1_000)[2:]) == []


def test_parts_of_different_senders_are_kept_apart() -> None:
    reassembler = Reassembler()
    pairs = zip(split_datagram(FIRST, 1_000), split_datagram(SECOND, 1_000), strict=True)
    complete = [
        reassembler.add(part, ("127.0.0.1", at)) for pair in pairs for at, part in enumerate(pair)
    ]
    assert complete == [None] * 6 + [FIRST, SECOND]


def test_a_part_that_is_too_short_is_refused() -> None:
    with pytest.raises(WireError, match="truncated: 5 bytes"):
        reassemble(FRAGMENT_MARKER * 5)
