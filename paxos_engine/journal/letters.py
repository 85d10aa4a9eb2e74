"""Encodes simulated messages as datagram payloads, the journal's format for real runs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from paxos_engine.roles.messages import Envelope
from paxos_engine.wire.codec import MOST_COALESCED, Codec, letter_of

_CODEC: Final = Codec("", b"", MOST_COALESCED)


def letters(envelopes: Iterable[Envelope]) -> Iterator[bytes]:
    """Encode simulated messages, in order, as payloads: one per run of consecutive ids."""
    run: list[Envelope] = []
    for envelope in envelopes:
        if run and _place(envelope) != (run[0].sender, _place(run[-1])[1] + 1):
            yield from _written(run)
            run = []
        run.append(envelope)
    if run:
        yield from _written(run)


def _written(run: list[Envelope]) -> Iterator[bytes]:
    sender, first = _place(run[0])
    messages = [envelope.message for envelope in run]
    for datagram, _ in _CODEC.encode(sender, first, [run[0].to], messages):
        yield letter_of(datagram)


def _place(envelope: Envelope) -> tuple[str, int]:
    return envelope.sender, int(envelope.id.rpartition(".")[2])
