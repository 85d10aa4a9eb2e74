"""Encodes and decodes WAL records, the bodies of the frames in a WAL file.

This format is deliberately separate from the wire format, so that each can grow on its own.
Later versions must read both, because recordings store datagrams.
"""

from collections.abc import Callable
from itertools import chain
from typing import Any, Final

import msgpack
import msgspec

from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    CompactedRecord,
    DisksRecord,
    PromiseRecord,
    Record,
    RoundRecord,
    SnapshotRecord,
)
from paxos_engine.roles.history.snapshot import PIECE_BYTES, Snapshot
from paxos_engine.roles.values import NOOP, Batch, Command, NoOp, ProposalNumber, Value
from paxos_engine.storage.wal_format import Body, StreamedBody

_ARRAY_OF_FOUR: Final = b"\x94"
_BIN_32: Final = b"\xc6"


def pack(record: Record) -> bytes:
    """Encode a record with msgpack."""
    match record:
        case PromiseRecord(number, first, last):
            plain: list[Any] = [1, *number, first, last]
        case AcceptRecord(number, instance, value):
            plain = [2, *number, instance, _plain(value)]
        case RoundRecord(round_):
            plain = [3, round_]
        case ChosenRecord(instance, number, value):
            plain = [4, instance, *number, _plain(value)]
        case CompactedRecord(up_to):
            plain = [5, up_to]
        case SnapshotRecord(Snapshot(applied, state, body)):
            plain = [6, applied, state, b"".join(body)]
        case DisksRecord(disks, is_joining):
            plain = [7, disks, is_joining]
    packed: bytes = msgpack.packb(plain, unicode_errors="surrogatepass")
    return packed


def pack_lazily(record: Record) -> Body:
    """Return what `pack` does, but a large snapshot in pieces that are encoded on demand."""
    if type(record) is not SnapshotRecord or len(record.snapshot.body) <= PIECE_BYTES:
        return pack(record)
    applied = record.snapshot.applied
    state = record.snapshot.state
    body = record.snapshot.body
    fields = b"".join(map(msgpack.packb, (6, applied, state)))
    head = _ARRAY_OF_FOUR + fields + _BIN_32 + len(body).to_bytes(4)
    return StreamedBody(len(head) + len(body), lambda: chain([head], body))


def unpack(body: bytes | memoryview) -> Record:
    """Decode a record.

    Raises:
        ValueError: `body` is not a known record. Its checksum was valid, so another program or a
            later version wrote it.
    """
    try:
        if len(body) > PIECE_BYTES and body[:2] == _ARRAY_OF_FOUR + b"\x06":
            # Unlike msgpack, msgspec can return a part of its input without a copy.
            layout = tuple[int, int, str, memoryview]
            return _snapshot(*msgspec.msgpack.decode(body, type=layout)[1:])
        kind, *fields = msgpack.unpackb(body, unicode_errors="surrogatepass")
        return _READERS[kind](*fields)
    except (KeyError, TypeError, ValueError, msgpack.UnpackException, msgspec.DecodeError) as error:
        raise ValueError(f"no record of this version: {error}") from error


def _plain(value: Value) -> list[Any] | None:
    match value:
        case Command(client, sequence, content, oldest, session):
            return [client, sequence, oldest, session, content]
        case Batch(commands):
            return [_plain(command) for command in commands]
        case NoOp():
            return None


def _value(plain: Any) -> Value:
    if plain is None:
        return NOOP
    if type(plain[0]) is list:
        return Batch(tuple(_command(*fields) for fields in plain))
    return _command(*plain)


def _command(
    client: str, sequence: int, oldest: int, session: int, content: str | bytes
) -> Command:
    return Command(client, sequence, content, oldest, session)


def _promise(round_: int, rank: int, first: int, last: int | None) -> Record:
    return PromiseRecord(ProposalNumber(round_, rank), first, last)


def _accept(round_: int, rank: int, instance: int, value: Any) -> Record:
    return AcceptRecord(ProposalNumber(round_, rank), instance, _value(value))


def _chosen(instance: int, round_: int, rank: int, value: Any) -> Record:
    return ChosenRecord(instance, ProposalNumber(round_, rank), _value(value))


def _snapshot(applied: int, state: str, body: bytes | memoryview) -> Record:
    return SnapshotRecord(Snapshot(applied, state, body))


def _disks(disks: list[Any], is_joining: bool) -> Record:
    return DisksRecord(tuple((node, disk) for node, disk in disks), is_joining)


_READERS: Final[dict[int, Callable[..., Record]]] = {
    1: _promise,
    2: _accept,
    3: RoundRecord,
    4: _chosen,
    5: CompactedRecord,
    6: _snapshot,
    7: _disks,
}
