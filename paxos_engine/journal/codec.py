"""Encodes and compresses node inputs for the journal.

Messages are stored as datagram payloads, in simulated runs too. Blocks compress well, because
several nodes often receive the same messages. Decoding creates only numbers, strings and the few
classes named here, so an untrusted file can be invalid but cannot execute code.
"""

import zlib
from collections.abc import Iterable, Iterator
from typing import Any, Final

import msgspec
from msgspec import Struct
from msgspec.structs import asdict

from paxos_engine.node.inputs import Call, Input, Order, RoleCall, Turn
from paxos_engine.roles.messages import Envelope
from paxos_engine.storage.record_codec import pack, unpack
from paxos_engine.trace.recording.zstandard import HAS_ZSTD, zstd
from paxos_engine.wire.codec import MAX_COALESCE_BYTES, Codec, payload_of

_TEXT_EXT: Final = 1
"""The msgpack extension code for strings with lone surrogates, which are not valid UTF-8."""

_ENCODER: Final = msgspec.msgpack.Encoder()

MAX_BLOCK_BYTES: Final = 64 << 20
"""The limit on a block's decompressed size, against decompression bombs; ours are far smaller."""

_ZLIB_MAGIC: Final = b"x"
"""The first byte of a zlib block, and never of a zstd block."""

_CODEC: Final = Codec("", b"", MAX_COALESCE_BYTES)

type NodeInput = tuple[int, Input]
"""A node index and one input of that node."""


class JournalError(ValueError):
    """Journal data is missing, malformed or incompatible; the message says why."""


def version_error(detail: object) -> JournalError:
    """Return the error for recorded inputs that this version cannot replay."""
    return JournalError(
        "this version cannot replay the recording: another version wrote it, or it was edited"
        f" ({detail!s:.80}); read_trace still reads its events"
    )


class _PackedOrder(Struct, frozen=True, array_like=True, tag=2):
    """An `Order` whose records are bytes."""

    what: str
    text: str
    is_first: bool
    mark: int
    records: list[bytes] | None
    written_off: tuple[str, ...]
    answers: list[int | float]
    failure: str


def _decode_text_ext(code: int, data: memoryview) -> str:
    if code != _TEXT_EXT:
        raise JournalError(f"an extension {code}")
    return bytes(data).decode("utf-8", "surrogatepass")


_DECODER: Final = msgspec.msgpack.Decoder(
    list[tuple[int, Turn | RoleCall | _PackedOrder]], ext_hook=_decode_text_ext
)


def encode(inputs: Iterable[NodeInput]) -> bytes:
    """Encode inputs with msgpack."""
    plain = [(index, _pack_order(item) if type(item) is Order else item) for index, item in inputs]
    try:
        return _ENCODER.encode(plain)
    except UnicodeEncodeError:
        return _ENCODER.encode([(index, _escaped(item)) for index, item in plain])


def decode(data: bytes) -> list[NodeInput]:
    """Decode the output of `encode`.

    Raises:
        JournalError: the data is malformed.
    """
    try:
        return [(index, _unpack_input(item)) for index, item in _DECODER.decode(data)]
    except (msgspec.MsgspecError, ValueError) as error:
        raise version_error(f"no inputs of this version: {error}") from error


def _pack_order(order: Order) -> _PackedOrder:
    records = None if order.records is None else [pack(record) for record in order.records]
    fields: dict[str, Any] = asdict(order) | {"records": records}
    return _PackedOrder(**fields)


def _unpack_input(item: Turn | RoleCall | _PackedOrder) -> Input:
    if not isinstance(item, _PackedOrder):
        return item
    records = None if item.records is None else [unpack(body) for body in item.records]
    fields: dict[str, Any] = asdict(item) | {"records": records}
    return Order(**fields)


def _escaped(item: Any) -> Any:
    """Wrap a turn's call arguments that are not valid UTF-8 in the text extension."""
    if not isinstance(item, Turn):
        return item
    calls = [Call(call.name, tuple(map(_escape_text, call.arguments))) for call in item.calls]
    return msgspec.structs.replace(item, calls=calls)


def _escape_text(value: Any) -> Any:
    if not isinstance(value, str):
        return value
    try:
        value.encode()
    except UnicodeEncodeError:
        return msgspec.msgpack.Ext(_TEXT_EXT, value.encode("utf-8", "surrogatepass"))
    return value


def compress_block(data: bytes) -> bytes:
    """Compress with zstd, or with the slower zlib; several nodes often get the same messages."""
    return zstd.compress(data, 1) if HAS_ZSTD else zlib.compress(data, 1)


def decompress_block(data: bytes) -> bytes:
    """Decompress a zstd or zlib block.

    Raises:
        JournalError: it is damaged, larger than any block of ours, or needs the missing zstd.
    """
    try:
        decompressor = (
            zlib.decompressobj() if data.startswith(_ZLIB_MAGIC) else zstd.ZstdDecompressor()
        )
        result = decompressor.decompress(data, MAX_BLOCK_BYTES + 1)
    except OSError as error:
        raise JournalError(f"{error.strerror}") from error
    except (zlib.error, zstd.ZstdError) as error:
        raise JournalError(f"a damaged block ({error!s:.80})") from error
    if len(result) > MAX_BLOCK_BYTES or not decompressor.eof:
        raise JournalError("a block that is cut off, or too long")
    return result


def encode_payloads(envelopes: Iterable[Envelope]) -> Iterator[bytes]:
    """Encode simulated messages, in order, as payloads: one per run of consecutive ids."""
    run: list[Envelope] = []
    for envelope in envelopes:
        if run and _split_id(envelope) != (run[0].sender, _split_id(run[-1])[1] + 1):
            yield from _encode_run(run)
            run = []
        run.append(envelope)
    if run:
        yield from _encode_run(run)


def _encode_run(run: list[Envelope]) -> Iterator[bytes]:
    sender, first = _split_id(run[0])
    messages = [envelope.message for envelope in run]
    for datagram, _ in _CODEC.encode(sender, first, [run[0].to], messages):
        yield payload_of(datagram)


def _split_id(envelope: Envelope) -> tuple[str, int]:
    return envelope.sender, int(envelope.id.rpartition(".")[2])
