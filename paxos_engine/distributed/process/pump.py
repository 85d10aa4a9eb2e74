"""The pump of a node process: the usual datagrams, carried by ZeroMQ instead of UDP."""

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final

import zmq

from paxos_engine.distributed.disk_ids import MAX_HEADER_BYTES, split_header
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process.disk_guard import DiskGuard
from paxos_engine.distributed.process.identity_check import IdentityCheck, shares_port
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.transport import Listeners, PeerDialer, drain
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import Refused
from paxos_engine.roles.messages import Envelope
from paxos_engine.wire.codec import MAX_DATAGRAM, VERSION, Codec
from paxos_engine.wire.fields import WireError
from paxos_engine.wire.injector import FaultInjector
from paxos_engine.wire.sender import PublishEvent, Sender

MAX_PEER_MESSAGE_BYTES: Final = MAX_HEADER_BYTES + MAX_DATAGRAM + 64
"""The disk ids, a datagram and the overhead of CURVE."""

_PAUSE_NOTICE: Final = b"\0pause "
"""Begins a frame without disk ids or a datagram. A 1 or 0 and the sender's name follow."""

_BEACON: Final = b"\0primary %d " % VERSION
"""Starts the frame in which a primary announces itself. No datagram starts with a zero."""


class ZmqPump(Sender):
    """Receives on a PULL socket and sends on a PUSH socket per peer; drops what would block.

    Args:
        name: the node id.
        spec: the cluster.
        key: the cluster key.
        listeners: creates the listening socket.
        publish: publishes message events.
        flush_events: called before datagrams leave, so that a kill cannot lose their `Sent`.
        disks: makes and checks the header of each datagram.
    """

    def __init__(
        self,
        name: str,
        spec: ClusterSpec,
        key: ClusterKey,
        listeners: Listeners,
        publish: PublishEvent,
        flush_events: Callable[[], None],
        *,
        disks: DiskGuard,
    ) -> None:
        # CURVE authenticates the sender, so the datagram's own MAC needs no secret.
        super().__init__(name, Codec(spec.fingerprint, key.public), publish)
        self.plan: FaultPlan | None = None  # the faults to inject
        self._injector = FaultInjector(self, self._transmit)
        self.bytes_sent = 0
        self.blocked: tuple[str, ...] = ()  # the nodes that the fault plan cuts off
        self.heard_at: dict[str, float] = {}  # by peer
        self.beacon_at: dict[str, float] = {}  # when each leader last announced that it leads
        self.refusal = ""  # why the last datagram was refused, if any was
        address = spec.listen_address(name, "peer")
        self.socket = listeners.listen(zmq.PULL, name, address, MAX_PEER_MESSAGE_BYTES)
        self.on_pause: Callable[[str, bool], None] = lambda peer, begins: None
        self._listeners = listeners
        self._peer_connections = 0  # at the last `check_connections`
        self._disks = disks
        self._flush_events = flush_events
        self._beacon_prefix = _BEACON + spec.fingerprint.encode()
        self._outbox: list[tuple[str, bytes, range]] = []
        self._peers = {
            peer: PeerDialer(
                listeners.context, key, spec.nodes[peer], spec.local_address(peer, "peer")
            )
            for peer in (spec.nodes if name in spec.leaders else spec.leaders)
            if peer != name
        }
        self._identity_checks = {
            peer: IdentityCheck(spec, key, peer, dialer)
            for peer, dialer in self._peers.items()
            if shares_port(spec, peer)
        }

    @property
    def deadline(self) -> float | None:
        """When the next delayed datagram is due."""
        return self._injector.deadline

    def fileno(self) -> int:
        """Return the socket's descriptor. It is edge-triggered, so prefer to poll `socket`."""
        return self.socket.fileno()

    def check_connections(self) -> None:
        """Look for peers that have moved. Call this regularly."""
        if self._peer_connections != self._listeners.peer_connections:
            # A machine that comes back dials us, and its name may be back too.
            self._peer_connections = self._listeners.peer_connections
            for dialer in self._peers.values():
                dialer.reset_backoff()
        for check in self._identity_checks.values():
            check.tick()

    def unreachable(self) -> tuple[str, ...]:
        """Return the peers to which nothing can be sent now."""
        return tuple(peer for peer in self._peers if not self.reaches(peer))

    def send_beacon(self, clients: Iterable[str]) -> None:
        """Tell client nodes that this leader is a primary which a quorum answers.

        Beacons are no protocol messages, so they leave no events.
        """
        beacon = self._disks.header() + self._beacon_prefix + self.name.encode()
        for client in clients:
            self._peers[client].send(beacon)

    def reaches(self, peer: str) -> bool:
        """Return whether something can be sent to `peer` now."""
        return self._peers[peer].check() and not self._is_misdirected(peer)

    def announce_pause(self, peers: Sequence[str], *, begins: bool) -> None:
        """Tell `peers` at once that a pause begins or has ended; see `SnapshotPauses`."""
        for peer in peers:
            if peer not in self.blocked:
                self._peers[peer].send(b"%b%d%b" % (_PAUSE_NOTICE, begins, self.name.encode()))

    def receive_all(self, limit: int) -> list[Envelope]:
        """Drain the socket without blocking, up to about `limit` messages.

        Raises:
            StorageError: this node's disk is superseded, so it must handle none of them.
        """
        envelopes: list[Envelope] = []
        for data in drain(self.socket, limit):
            try:
                envelopes += self._decode(data)
            except WireError as error:
                self.refusal = str(error)
                if self._publish is not None:
                    self._publish(self.name, Refused("", "a peer", self.refusal))
            if len(envelopes) >= limit:
                break
        self._disks.save()
        return envelopes

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        """Send the messages for each peer."""
        super().send(batches, now)
        self._flush_outbox()

    def tick(self, now: float) -> None:
        """Send the delayed datagrams that are due."""
        if self.plan is not None:
            self._injector.release(self.plan, now)
        if self._outbox:
            self._flush_outbox()

    def close(self) -> None:
        """Close all sockets."""
        self.socket.close()
        for peer in self._peers.values():
            peer.close()
        for check in self._identity_checks.values():
            check.close()

    def _is_misdirected(self, peer: str) -> bool:
        check = self._identity_checks.get(peer)
        return check is not None and check.has_failed

    def _decode(self, frame: bytes) -> list[Envelope]:
        if frame.startswith(_PAUSE_NOTICE):
            notice = frame.removeprefix(_PAUSE_NOTICE).decode(errors="replace")
            if notice[1:] in self._peers:
                self.on_pause(notice[1:], notice.startswith("1"))
            return []
        header, data = split_header(frame)
        if data.startswith(self._beacon_prefix):
            leader = data.removeprefix(self._beacon_prefix).decode(errors="replace")
            if leader in self._peers:
                self.beacon_at[leader] = time.monotonic()
                return []
        try:
            envelopes = self._codec.decode(data, self.name)
        except WireError as error:
            raise WireError(f"{error}; compare cluster.toml and the versions") from error
        if envelopes:
            if (sender := envelopes[0].sender) not in self._peers:
                raise WireError(f"{sender!r} is not a peer of {self.name}")
            self._disks.check(sender, header)
            self.heard_at[sender] = time.monotonic()
        return envelopes

    def _dispatch(self, to: str, data: bytes, ids: range, now: float) -> None:
        """Queue a datagram, with the same faults as in `AdversarialMessagePump`."""
        if self.plan is None:
            self._transmit(to, data, ids)
        else:
            self._injector.send(self.plan, to, data, ids, now)

    def _transmit(self, to: str, data: bytes, ids: range) -> None:
        self._outbox.append((to, data, ids))

    def _flush_outbox(self) -> None:
        self._flush_events()
        header = self._disks.header()
        for to, data, ids in self._outbox:
            dialer = self._peers.get(to)
            if dialer and not self._is_misdirected(to) and dialer.send(header + data):
                self.bytes_sent += len(data)
            else:
                self.lose(to, ids, "unreachable")
        self._outbox.clear()
