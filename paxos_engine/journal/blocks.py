"""A journal block: the node inputs and event timestamps of part of a run, as bytes.

Replay regenerates a node's events from its inputs, so for most events only the node and the time
are stored. Events that replay cannot regenerate are stored verbatim: network faults, and other
events that do not come from a role.
"""

from __future__ import annotations

from array import array
from collections.abc import Iterable, Iterator, Sequence
from itertools import compress, repeat
from operator import attrgetter
from typing import Final

import msgspec
from msgspec import Struct

from paxos_engine.journal.form import Given, JournalError, decode, encode
from paxos_engine.journal.squeeze import squeeze, unsqueeze
from paxos_engine.roles.events import (
    ALL_EVENTS,
    Delayed,
    Duplicated,
    Entry,
    Event,
    Lost,
    Overflowed,
    Refused,
    TurnsTaken,
    ValueChosen,
    Waiting,
)
from paxos_engine.trace.jsonform import from_line, to_line

TOLD: Final = 255
"""The node index that marks a verbatim entry; no cluster has this many nodes."""

STANDINGS: Final = frozenset({"failed", "paused", "crashed", "broken"})
"""The `Lost` reasons that a receiving node emits; all other reasons come from the network."""


class Stamps(Struct, frozen=True, array_like=True):
    """The nodes and timestamps of consecutive trace entries.

    Args:
        first: the sequence number of the first entry.
        nodes: one byte per entry: the node index, or `VERBATIM`.
        times: one native 8-byte float per entry: its time.
        verbatim: the encoded entries that are stored in full.
        event_hashes: eight bytes per entry: the event's hash, valid in this process only. Empty
            if the replay need not be verified.
    """

    first: int
    nodes: bytes
    times: bytes
    told: list[bytes]
    proofs: bytes = b""

    def hashes(self) -> Sequence[int]:
        """Return the hash of each event; empty if none were stored."""
        hashes = array("q")
        hashes.frombytes(self.proofs)
        return hashes

    def seconds(self) -> Sequence[float]:
        """Return the time of each entry."""
        times = array("d")
        times.frombytes(self.times)
        return times


class _Block(Struct, array_like=True):
    given: bytes
    stamps: list[Stamps]


_NODE: Final = attrgetter("node")
_TIME: Final = attrgetter("t")
_EVENT: Final = attrgetter("event")

_ENCODER: Final = msgspec.msgpack.Encoder()
_DECODER: Final = msgspec.msgpack.Decoder(_Block)


def stamps_of(
    entries: Sequence[Entry], places: dict[str, int], *, prove: bool = False
) -> list[Stamps]:
    """Return one `Stamps` for each run of entries with consecutive sequence numbers.

    Args:
        entries: the trace entries, in order.
        node_index: the index of each node.
        verify: also store event hashes, so that the replay can be checked.
    """
    if entries and entries[-1].seq - entries[0].seq == len(entries) - 1:
        return [_stamps_of(entries, places, prove)]
    rows: list[list[Entry]] = []
    for entry in entries:
        if not rows or entry.seq != rows[-1][-1].seq + 1:
            rows.append([])
        rows[-1].append(entry)
    return [_stamps_of(row, places, prove) for row in rows]


def _stamps_of(entries: Sequence[Entry], places: dict[str, int], prove: bool) -> Stamps:
    # Hot path: every entry of a running cluster passes here, hence the bulk operations.
    nodes = bytearray(map(places.get, map(_NODE, entries), repeat(TOLD)))
    others = map(_OF_OTHERS.__contains__, map(type, map(_EVENT, entries)))
    for at in compress(range(len(entries)), others):
        event = entries[at].event
        if type(event) not in _OF_BOTH or not _follows(event):
            nodes[at] = TOLD
    times = array("d", map(_TIME, entries)).tobytes()
    told = [_whole(entries[at]) for at in _places_of(TOLD, nodes)]
    proofs = b""
    if prove:
        rows = zip(entries, nodes, strict=True)
        proofs = array("q", [0 if at == TOLD else hash(e.event) for e, at in rows]).tobytes()
    return Stamps(entries[0].seq, bytes(nodes), times, told, proofs)


def _places_of(what: int, nodes: bytearray) -> Iterator[int]:
    at = nodes.find(what)
    while at >= 0:
        yield at
        at = nodes.find(what, at + 1)


def _whole(entry: Entry) -> bytes:
    """Encode an entry in full: as msgpack, or as slower JSON if it has lone surrogates."""
    event = entry.event
    if type(event) is TurnsTaken:  # the journal already has these inputs
        event = TurnsTaken(b"")
    try:
        return _ENCODER.encode((entry.node, event.name, event))
    except UnicodeEncodeError:
        return to_line(Entry(entry.seq, entry.t, entry.node, event))


def _follows(event: Event) -> bool:
    """Return whether the node itself emitted this `Lost` or `Refused` event."""
    if isinstance(event, Lost):
        return event.reason in STANDINGS
    return isinstance(event, Refused) and bool(event.message)  # no id: refused by the pump


_OF_OTHERS: Final = frozenset(
    {Lost, Delayed, Duplicated, Refused, Overflowed, ValueChosen, Waiting}
)
"""Event types that the network, vote counter or submission queue publishes for a node."""

_OF_BOTH: Final = frozenset({Lost, Refused})
"""The external event types that a node can also emit itself."""


def pack_block(given: Iterable[Given], stamps: list[Stamps]) -> bytes:
    """Encode and compress a block."""
    return squeeze(_ENCODER.encode(_Block(encode(given), stamps)))


def unpack_block(data: bytes) -> tuple[list[Given], list[Stamps]]:
    """Decompress a block, and return its inputs and stamps.

    Raises:
        JournalError: the block is malformed.
    """
    try:
        block = _DECODER.decode(unsqueeze(data))
    except msgspec.MsgspecError as error:
        raise JournalError(f"no block ({error!s:.80})") from error
    return decode(block.given), block.stamps


def told_entry(whole: bytes) -> tuple[str, Event]:
    """Decode a verbatim entry into its node and event.

    Raises:
        TraceFormatError: the JSON form is malformed.
        JournalError: the msgpack form is malformed.
    """
    if whole.startswith(b"{"):
        entry = from_line(whole)
        return entry.node, entry.event
    try:
        node, name, event = _WHOLE.decode(whole)
        return node, msgspec.msgpack.decode(event, type=_BY_NAME[name])
    except (msgspec.MsgspecError, KeyError) as error:
        raise JournalError(f"no event ({error!s:.80})") from error


_WHOLE: Final = msgspec.msgpack.Decoder(tuple[str, str, msgspec.Raw])
_BY_NAME: Final[dict[str, type[Event]]] = {event.name: event for event in ALL_EVENTS}
