"""Snapshot transfer between leaders, in chunks that the receiver requests by offset."""

from __future__ import annotations

from typing import Final, NamedTuple

from paxos_engine.roles.messages import SnapshotChunk, SnapshotRequest
from paxos_engine.roles.snapshot import Snapshot

CHUNK_BYTES: Final = 32_000


class TransferProgress(NamedTuple):
    """How many bytes of a snapshot a leader has received from the peer `source`."""

    source: str
    received: int
    size: int


def make_chunk(snapshot: Snapshot, request: SnapshotRequest) -> SnapshotChunk:
    """Return the requested chunk, or the first chunk if the request is for another snapshot."""
    same = request.applied == snapshot.applied
    offset = min(request.offset, len(snapshot.body)) if same else 0
    data = snapshot.body.read(offset, CHUNK_BYTES)
    size = len(snapshot.body)
    return SnapshotChunk(snapshot.applied, snapshot.state, size, snapshot.digest, offset, data)


class SnapshotTransfer:
    """Assembles a snapshot from chunks in order, and verifies its digest.

    Args:
        first: any chunk of the snapshot to fetch.
    """

    def __init__(self, first: SnapshotChunk) -> None:
        self.applied, self.size = first.applied, first.size
        self._identity = (first.applied, first.state, first.size, first.digest)
        self._body = bytearray()

    def matches(self, incoming: SnapshotChunk) -> bool:
        """Return whether a chunk belongs to the snapshot being fetched."""
        return (incoming.applied, incoming.state, incoming.size, incoming.digest) == self._identity

    @property
    def received(self) -> int:
        """The number of bytes received."""
        return len(self._body)

    @property
    def request(self) -> SnapshotRequest:
        """The request for the next chunk."""
        return SnapshotRequest(self.applied, len(self._body))

    def add(self, incoming: SnapshotChunk) -> Snapshot | None:
        """Append a chunk; return the snapshot once it is complete and its digest matches.

        Duplicate and out-of-order chunks are ignored. A digest mismatch restarts the transfer.
        """
        if not self.matches(incoming) or incoming.offset != len(self._body):
            return None
        self._body += incoming.data
        if len(self._body) < incoming.size:
            return None
        body, self._body = self._body, bytearray()
        snapshot = Snapshot(self.applied, incoming.state, memoryview(body))
        return snapshot if snapshot.digest == incoming.digest else None
