"""Encodes, compresses and decodes node inputs for the journal.

Decoding creates only numbers, strings and the few classes named here, so an untrusted file can be
invalid but cannot execute code.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, Final, TypeAlias

import msgspec
from msgspec import Struct

from paxos_engine.inputs import Aside, Call, Input, Order, Turn
from paxos_engine.storage.recordform import pack, unpack

Given: TypeAlias = tuple[int, Input]
"""A node index and one input of that node."""


class JournalError(ValueError):
    """Journal data is missing, malformed or incompatible; the message says why."""


def version_error(detail: object) -> JournalError:
    """Return the error for recorded inputs that this version cannot replay."""
    return JournalError(
        "this version cannot replay the recording: another version wrote it, or it was edited"
        f" ({detail!s:.80}); read_trace still reads its events"
    )


class _Order(Struct, frozen=True, array_like=True, tag=2):
    """An `Order` whose records are bytes."""

    what: str
    text: str
    is_first: bool
    mark: int
    records: list[bytes] | None
    written_off: tuple[str, ...]
    answers: list[int | float]
    failure: str


def _text_of(code: int, data: memoryview) -> str:
    if code != _TEXT:
        raise JournalError(f"an extension {code}")
    return bytes(data).decode("utf-8", "surrogatepass")


_TEXT: Final = 1
"""The msgpack extension code for strings with lone surrogates, which are not valid UTF-8."""

_ENCODER: Final = msgspec.msgpack.Encoder()
_DECODER: Final = msgspec.msgpack.Decoder(
    list[tuple[int, Turn | Aside | _Order]], ext_hook=_text_of
)


def encode(given: Iterable[Given]) -> bytes:
    """Encode inputs with msgpack."""
    plain = [(at, _plain(item) if type(item) is Order else item) for at, item in given]
    try:
        return _ENCODER.encode(plain)
    except UnicodeEncodeError:
        return _ENCODER.encode([(at, _escaped(item)) for at, item in plain])


def decode(data: bytes) -> list[Given]:
    """Decode the output of `encode`.

    Raises:
        JournalError: the data is malformed.
    """
    try:
        return [(at, _restored(item)) for at, item in _DECODER.decode(data)]
    except (msgspec.MsgspecError, ValueError) as error:
        raise version_error(f"no inputs of this version: {error}") from error


def _plain(order: Order) -> _Order:
    records = None if order.records is None else [pack(record) for record in order.records]
    return _Order(
        *(order.what, order.text, order.is_first, order.mark, records),
        *(tuple(order.written_off), [*order.answers], order.failure),
    )


def _restored(item: Turn | Aside | _Order) -> Input:
    if not isinstance(item, _Order):
        return item
    records = None if item.records is None else [unpack(body) for body in item.records]
    return Order(
        *(item.what, item.text, item.is_first, item.mark, records),
        *(item.written_off, item.answers, item.failure),
    )


def _escaped(item: Any) -> Any:
    """Wrap a turn's call arguments that are not valid UTF-8 in the text extension."""
    if not isinstance(item, Turn):
        return item
    calls = [Call(call.name, tuple(map(_writable, call.arguments))) for call in item.calls]
    return msgspec.structs.replace(item, calls=calls)


def _writable(value: Any) -> Any:
    if not isinstance(value, str):
        return value
    try:
        value.encode()
    except UnicodeEncodeError:
        return msgspec.msgpack.Ext(_TEXT, value.encode("utf-8", "surrogatepass"))
    return value
