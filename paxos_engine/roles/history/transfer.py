"""Snapshot transfer between leaders, in chunks that the receiver requests by offset.

The sender keeps the snapshot, and the log after it, while the peer asks. Under load, the next
snapshot would otherwise interrupt every transfer.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from paxos_engine.roles.history.catch_up import MAX_INSTANCES_AHEAD
from paxos_engine.roles.history.snapshot import PIECE_BYTES, Snapshot
from paxos_engine.roles.history.window import MAX_REQUESTS, RequestWindow
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.messages import SnapshotChunk, SnapshotRequest

CHUNK_BYTES: Final = 32_000

MAX_CHUNKS_AHEAD: Final = 8 * MAX_REQUESTS
"""How far a transfer goes on beyond a chunk that is missing."""

TRANSFER_STALLS: Final = 4
"""A snapshot transfer restarts after this many `catch_up_after` periods without a chunk."""

PAUSE_SECONDS_PER_BYTE: Final = 2e-7
"""How much longer it waits for a large snapshot: the sender is silent while it takes the next."""

MAX_PAUSE_SECONDS: Final = 10.0
"""The cap on that longer wait."""

IDLE_SECONDS: Final = 1.5 * MAX_PAUSE_SECONDS
"""A sender stops keeping anything for a peer that has asked for nothing in this time."""


class TransferProgress(NamedTuple):
    """How many bytes of a snapshot a leader has received from the peer `source`."""

    source: str
    received: int
    size: int


class _LogHold(NamedTuple):
    """A peer needs the log entries after the instance `after`, until the time `until`."""

    after: int
    until: float


def window_for(buffer_bytes: int) -> int:
    """Return how many requests may be in flight, if their replies may take half of a buffer."""
    return max(1, min(buffer_bytes // 2 // CHUNK_BYTES, MAX_REQUESTS))


def make_chunk(snapshot: Snapshot, request: SnapshotRequest) -> SnapshotChunk:
    """Return the requested chunk, or the first chunk if the request is for another snapshot."""
    same = request.applied == snapshot.applied
    offset = min(request.offset, len(snapshot.body)) if same else 0
    data = snapshot.body.read(offset, CHUNK_BYTES)
    size = len(snapshot.body)
    return SnapshotChunk(snapshot.applied, snapshot.state, size, snapshot.digest, offset, data)


class SnapshotSender:
    """Keeps what the peers that fetch a snapshot still need: that snapshot, and the log after it.

    Otherwise newer snapshots would overtake a slow transfer, and the peer would never finish.
    """

    def __init__(self) -> None:
        self._served: dict[str, Snapshot] = {}
        self._holds: dict[str, _LogHold] = {}

    def served(self, peer: str, request: SnapshotRequest) -> Snapshot | None:
        """Return the snapshot of the transfer that `request` continues, if any."""
        served = self._served.get(peer)
        return served if served is not None and served.applied == request.applied else None

    def serve(
        self, peer: str, snapshot: Snapshot, request: SnapshotRequest, now: float
    ) -> SnapshotChunk:
        """Return the requested chunk of `snapshot`."""
        chunk = make_chunk(snapshot, request)
        self._served[peer] = snapshot
        is_last_chunk = chunk.offset + len(chunk.data) == chunk.size
        if is_last_chunk and chunk.size > PIECE_BYTES:
            del self._served[peer]  # too large to keep in case the last chunk is lost
        if chunk.size > CHUNK_BYTES:
            self._keep_log_after(snapshot, peer, now)
        return chunk

    def _keep_log_after(self, snapshot: Snapshot, peer: str, now: float) -> None:
        self._holds[peer] = _LogHold(snapshot.applied, now + IDLE_SECONDS)

    def on_catch_up_request(self, peer: str, first: int, now: float) -> None:
        """Release what a peer no longer needs, now that it asks for the entries from `first` on."""
        hold = self._holds.get(peer)
        if hold is not None and first > hold.after:
            after = max(hold.after, first - MAX_INSTANCES_AHEAD)  # earlier requests may be repeated
            self._holds[peer] = _LogHold(after, now + IDLE_SECONDS)
            self._served.pop(peer, None)

    def forget_idle_peers(self, now: float) -> None:
        """Keep nothing more for the peers that have stopped asking."""
        idle = [peer for peer, hold in self._holds.items() if hold.until <= now]
        for peer in idle:
            del self._holds[peer]
            self._served.pop(peer, None)

    def needs_any_up_to(self, instance: int) -> bool:
        """Return whether a peer may still ask for a log entry up to `instance`."""
        return any(hold.after < instance for hold in self._holds.values())


class SnapshotTransfer:
    """Assembles a snapshot from chunks in any order, and verifies its digest.

    Args:
        first: any chunk of the snapshot to fetch.
    """

    def __init__(self, first: SnapshotChunk) -> None:
        self.applied = first.applied
        self.size = first.size
        self.received = 0  # in bytes
        self._identity = (first.applied, first.state, first.size, first.digest)
        self._body = bytearray()
        self._early: dict[int, bytes] = {}  # the chunks after a missing one, by offset
        self._chunk_bytes = CHUNK_BYTES  # the sender's

    def matches(self, incoming: SnapshotChunk) -> bool:
        """Return whether a chunk belongs to the snapshot being fetched."""
        return (incoming.applied, incoming.state, incoming.size, incoming.digest) == self._identity

    @property
    def request(self) -> SnapshotRequest:
        """The request for the first missing chunk."""
        return SnapshotRequest(self.applied, len(self._body))

    def missing(self) -> Iterator[range]:
        """Yield the byte ranges of the chunks that may be requested now.

        The last chunk waits for all others, because the sender drops the snapshot after it.
        """
        first = len(self._body)
        step = self._chunk_bytes
        yield range(first, first + step)
        for offset in self._later_offsets():
            if offset not in self._early:
                yield range(offset, offset + step)

    def add(self, incoming: SnapshotChunk) -> Snapshot | None:
        """Add a chunk; return the snapshot once it is complete and its digest matches.

        Duplicates are ignored. A digest mismatch restarts the transfer.
        """
        offset = incoming.offset
        data = incoming.data
        if not self.matches(incoming):
            return None
        if offset != len(self._body):
            fits = offset in self._later_offsets() and len(data) == self._chunk_bytes
            if fits and offset not in self._early:
                self._early[offset] = data
                self.received += len(data)
            return None
        if offset == 0 and data:
            self._chunk_bytes = len(data)
        self._body += data
        while len(self._body) in self._early:
            self._body += self._early.pop(len(self._body))
        self.received = len(self._body) + len(self._early) * self._chunk_bytes
        if len(self._body) < self.size:
            return None
        body = self._body
        self._body = bytearray()
        self._early = {}
        self.received = 0
        snapshot = Snapshot(self.applied, incoming.state, memoryview(body))
        return snapshot if snapshot.digest == incoming.digest else None

    def _later_offsets(self) -> range:
        """Return the offsets that may arrive before the first missing chunk.

        There are none until the first chunk has shown the sender's chunk size.
        """
        first = len(self._body)
        step = self._chunk_bytes
        end = min(first + MAX_CHUNKS_AHEAD * step, self.size - step) if first else 0
        return range(first + step, end, step)


class SnapshotFetch:
    """Requests the chunks of one snapshot from one peer, and decides when to give up.

    Args:
        source: the peer.
        first: any chunk of the snapshot.
        window: the most requests in flight.
        timing: the timeouts.
    """

    def __init__(self, source: str, first: SnapshotChunk, window: int, timing: Timing) -> None:
        self.source = source
        self.transfer = SnapshotTransfer(first)
        self.window = RequestWindow(window, timing)
        self._stall_seconds = TRANSFER_STALLS * timing.catch_up_after
        self._pause_seconds = min(first.size * PAUSE_SECONDS_PER_BYTE, MAX_PAUSE_SECONDS)

    @property
    def stall_timeout(self) -> float:
        """The seconds without a new chunk after which the source counts as gone."""
        return self._stall_seconds + self._pause_seconds

    def on_other_snapshot(self) -> None:
        """Shorten `stall_timeout`: the source answers, but no longer has this snapshot."""
        self._pause_seconds = 0.0

    def on_new_chunk(self, offset: int, now: float) -> list[SnapshotRequest]:
        """Return the requests to send after the chunk at `offset` has been added."""
        self.window.on_reply(offset, now)
        added = self.window.fill(self.transfer.missing(), now)
        return [SnapshotRequest(self.transfer.applied, chunk.start) for chunk in added]

    def on_timeout(self) -> list[SnapshotRequest]:
        """Return the requests to repeat. The first missing chunk is always among them."""
        offsets = sorted({self.transfer.request.offset, *self.window.on_timeout()})
        return [SnapshotRequest(self.transfer.applied, offset) for offset in offsets]
