"""Message pumps: the UDP transport through which a node sends and receives all messages.

A `MessagePump` owns a UDP socket and no thread: its loop waits on `fileno`, and
`receive_all` empties the socket as fast as datagrams come, since the kernel drops what does not
fit its buffer. `AdversarialMessagePump` also loses, duplicates, delays and reorders datagrams. A
running cluster always uses that one, so that faults can be switched on at any time.
"""

import socket
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import chain
from typing import TYPE_CHECKING, Final

from paxos_engine.roles.effects import Outgoing, earliest
from paxos_engine.roles.events import BY_USER, Overflowed, Refused
from paxos_engine.roles.messages import Envelope
from paxos_engine.wire.codec import MAX_DATAGRAM, Codec, payload_of
from paxos_engine.wire.fields import WireError
from paxos_engine.wire.fragments import FRAGMENT_MARKER, Address, Reassembler, split_datagram
from paxos_engine.wire.injector import FaultInjector
from paxos_engine.wire.pace import Flights, Pace, is_routine
from paxos_engine.wire.sender import PublishEvent, Sender

if TYPE_CHECKING:
    from paxos_engine.faults.plan import FaultPlan

RECEIVE_BUFFER: Final = 4 * 1024 * 1024
"""The requested `SO_RCVBUF` in bytes; the default is too small (see `receive_capacity`)."""

SEND_BUFFER: Final = 256 * 1024
"""The requested `SO_SNDBUF` in bytes.

On macOS and BSD it limits the size of a datagram, and defaults to only 9,216 bytes.
"""

DROP_POLL_INTERVAL: Final = 0.5
"""Seconds between two polls of the kernel's drop counter."""

_SO_MEMINFO: Final = 55
"""Linux's number of the option; Python has no name for it."""

_DROPS: Final = slice(32, 36)
"""The position of the drop counter (`SK_MEMINFO_DROPS`) in the `SO_MEMINFO` result."""


class PortInUse(OSError):
    """A requested port cannot be bound; the message names the port and a remedy."""


def bind_ports(
    count: int,
    base_port: int | None = None,
    new_socket: Callable[..., socket.socket] = socket.socket,
) -> list[socket.socket]:
    """Bind `count` UDP sockets on 127.0.0.1, in ascending order of their ports.

    Args:
        count: how many.
        base_port: the first port, the others follow; None takes free ones.
        new_socket: makes a socket.

    Raises:
        PortInUse: one of the fixed ports is taken, or may not be used.
        ValueError: the fixed ports do not all lie between 1 and 65535.
    """
    if base_port is not None and not 1 <= base_port <= 65_536 - count:
        raise ValueError(f"{count} ports from {base_port} on do not fit between 1 and 65535")
    sockets: list[socket.socket] = []
    try:
        for offset in range(count):
            sock = new_socket(socket.AF_INET, socket.SOCK_DGRAM)
            sockets.append(sock)
            sock.setblocking(False)
            _set_buffer_size(sock, socket.SO_RCVBUF, RECEIVE_BUFFER)
            _set_buffer_size(sock, socket.SO_SNDBUF, SEND_BUFFER)
            port = 0 if base_port is None else base_port + offset
            try:
                sock.bind(("127.0.0.1", port))
            except OSError as error:
                raise PortInUse(
                    f"UDP port {port} on 127.0.0.1 cannot be bound ({error.strerror}):"
                    " choose another --base-port, or leave it out to use free ports"
                ) from error
    except BaseException:
        for sock in sockets:
            sock.close()
        raise
    return sorted(sockets, key=_port_of)


def _port_of(sock: socket.socket) -> int:
    _, port = sock.getsockname()
    return int(port)


def _set_buffer_size(sock: socket.socket, buffer: int, size: int) -> None:
    """Set a socket buffer to `size` bytes, halving the size until the kernel accepts it."""
    while size:
        try:
            sock.setsockopt(socket.SOL_SOCKET, buffer, size)
        except OSError:
            size //= 2
        else:
            return


def receive_capacity(sockets: Iterable[socket.socket]) -> int:
    """Return how many bytes a client may have in flight without overflowing these sockets.

    The kernel grants up to `net.core.rmem_max` and reports twice that, half being for its
    per-datagram overhead. A third of the usable half is reserved for retransmissions and for other
    traffic.
    """
    return min(sock.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF) for sock in sockets) // 3


def kernel_drops(sock: socket.socket) -> int:
    """Return the count of datagrams dropped on receive buffer overflow; 0 if unavailable."""
    if not sys.platform.startswith("linux"):
        return 0
    try:
        meminfo = sock.getsockopt(socket.SOL_SOCKET, _SO_MEMINFO, _DROPS.stop)
    except OSError:
        return 0
    return int.from_bytes(meminfo[_DROPS], sys.byteorder)


class MessagePump(Sender):
    """Sends and receives one node's messages on its UDP socket.

    Args:
        name: the node id.
        sock: a bound, non-blocking UDP socket; the pump takes ownership.
        codec: the datagram codec.
        peers: the address of every node.
        publish: publishes message events to the trace; with None, messages are only counted.
    """

    def __init__(
        self,
        name: str,
        sock: socket.socket,
        codec: Codec,
        peers: Mapping[str, Address],
        publish: PublishEvent | None,
    ) -> None:
        super().__init__(name, codec, publish)
        self.bytes_sent = 0
        self._drops = 0  # the kernel's drop counter at the last poll
        self._next_drop_poll = 0.0
        # if set, collects received payloads for the journal
        self.payloads: list[bytes] | None = None
        self._sock = sock
        self._peers = peers
        self._max_send_bytes = sock.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF)  # per datagram
        self._reassembler = Reassembler()

    @property
    def deadline(self) -> float | None:
        """When a delayed datagram is due: never, since this pump delays none."""
        return None

    def fileno(self) -> int:
        """Return the socket's descriptor, for a selector."""
        return self._sock.fileno()

    def receive_all(self, limit: int) -> list[Envelope]:
        """Drain the socket without blocking, up to about `limit` messages.

        Undecodable datagrams and those from unknown senders are counted, traced and dropped. A
        closed socket yields no messages.
        """
        envelopes: list[Envelope] = []
        # Refused datagrams and errors count too: no flood of garbage and no broken socket may keep
        # the node from its timers.
        for _ in range(limit):
            try:
                data, address = self._sock.recvfrom(MAX_DATAGRAM + 1)
            except BlockingIOError:
                break
            except OSError:
                continue  # ignore an ICMP error of an earlier send, or a closed socket
            try:
                is_fragment = data.startswith(FRAGMENT_MARKER)
                datagram = self._reassemble(data, address) if is_fragment else data
                if datagram is None:
                    continue
                envelopes += self._decode(datagram)
                if self.payloads is not None:
                    self.payloads.append(payload_of(datagram))
            except WireError as error:
                self.counts["refused"] += 1
                if self._publish is not None:
                    host, port = address
                    self._publish(self.name, Refused("", f"{host}:{port}", str(error)))
            if len(envelopes) >= limit:
                break
        self.counts["received"] += len(envelopes)
        return envelopes

    def tick(self, now: float) -> None:
        """Report the datagrams that the kernel has dropped."""
        if now >= self._next_drop_poll:
            self._next_drop_poll = now + DROP_POLL_INTERVAL
            drops = kernel_drops(self._sock)
            if drops > self._drops:
                count = drops - self._drops
                self._drops = drops
                self.counts["overflowed"] += count
                if self._publish is not None:
                    self._publish(self.name, Overflowed(count))

    def close(self) -> None:
        """Close the socket."""
        self._sock.close()

    def _reassemble(self, data: bytes, sender: Address) -> bytes | None:
        """Return the datagram that the fragment `data` completes; None if others are missing."""
        if sender not in self._peers.values():
            raise WireError("a part of a datagram from no member of the cluster")
        return self._reassembler.add(data, sender)

    def _decode(self, data: bytes) -> list[Envelope]:
        envelopes = self._codec.decode(data, self.name)
        if envelopes and envelopes[0].sender not in self._peers:
            raise WireError(f"sender {envelopes[0].sender!r} is no member of the cluster")
        return envelopes

    def _dispatch(self, to: str, data: bytes, ids: range, now: float) -> None:
        self._transmit(to, data, ids)

    def _transmit(self, to: str, data: bytes, ids: range) -> None:
        address = self._peers.get(to)
        if address is None:
            self.lose(to, ids, f"no node {to} is known")
            return
        self.bytes_sent += len(data)
        try:
            for fragment in split_datagram(data, self._max_send_bytes):
                self._sock.sendto(fragment, address)
        except OSError as error:
            self.lose(to, ids, f"the system refused it: {error.strerror}")


class AdversarialMessagePump(MessagePump):
    """A pump that throttles, loses, duplicates, delays and reorders the datagrams that it sends.

    A delayed datagram waits until the node's loop calls `tick`, and later ones may overtake it.

    Args:
        name: the node id.
        sock: a bound, non-blocking UDP socket; the pump takes ownership.
        codec: the datagram codec.
        peers: the address of every node.
        publish: see `MessagePump`.
        plan: decides what happens to each datagram, and may change at any time.
        pace: the cluster's clock. In slow motion a datagram meets its fate at the end of its
            flight, so that a fault also hits what is on its way.
    """

    def __init__(
        self,
        name: str,
        sock: socket.socket,
        codec: Codec,
        peers: Mapping[str, Address],
        publish: PublishEvent | None,
        plan: FaultPlan,
        pace: Pace,
    ) -> None:
        super().__init__(name, sock, codec, peers, publish)
        self.plan = plan
        self.flights = Flights(pace, self._inject)
        self._pace = pace
        self._injector = FaultInjector(self, self._transmit)

    @property
    def deadline(self) -> float | None:
        """When the next delayed datagram is due."""
        if self.flights.deadline is None:
            return self._injector.deadline
        return earliest((self.flights.deadline, self._injector.deadline))

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        """Send the messages for each peer. A slow clock crawls for all but routine ones."""
        if self._pace.flight_seconds and not all(map(is_routine, chain(*batches.values()))):
            self._pace.crawl()
        Sender.send(self, batches, now)

    def tick(self, now: float) -> None:
        """Send the delayed datagrams that are due, and report what the kernel has dropped."""
        if self.flights.deadline is not None:
            self.flights.land(now)
        self._injector.release(self.plan, now, obeys_barriers=self._pace.flight_seconds > 0)
        super().tick(now)

    @property
    def has_flights(self) -> bool:
        """Whether a datagram travels in slow motion, or is delayed; any thread may ask."""
        return self.flights.deadline is not None or self._injector.holds_any

    def lose_flights(self) -> None:
        """Lose those datagrams, as the user has ordered; only on the node's thread."""
        for to, ids in (*self._injector.take_all(), *self.flights.take_all()):
            self.lose(to, ids, BY_USER)

    def _dispatch(self, to: str, data: bytes, ids: range, now: float) -> None:
        if self._pace.flight_seconds or self.flights.deadline is not None:
            self.flights.add(to, data, ids)
        else:
            self._injector.send(self.plan, to, data, ids, now)

    def _inject(self, to: str, data: bytes, ids: range, now: float) -> None:
        self._injector.send(self.plan, to, data, ids, now)
