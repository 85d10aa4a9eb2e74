"""Estimates how far the clocks of several processes are apart, from their messages.

As in NTP, the quickest message in each direction is assumed to have taken equally long. The result
changes only the times that are shown, and the choice among events that are ready.
"""

import math
from collections.abc import Mapping, Sequence

from paxos_engine.distributed.events.msgpack_codec import TimedEvent
from paxos_engine.roles import events as ev

type _Delays = dict[tuple[str, str], float]
"""The shortest apparent delay from one file to another, which includes the offset."""


def clock_offsets(samples: Mapping[str, Sequence[TimedEvent]]) -> dict[str, float]:
    """Return the seconds by which each file's clock is ahead, given its first events.

    If no message seems to arrive before it is sent, the clocks are believed.
    """
    delays = _shortest_delays(samples)
    if all(delay >= 0 for delay in delays.values()):
        return dict.fromkeys(samples, 0.0)
    offsets: dict[str, float] = {}
    while unplaced := [name for name in samples if name not in offsets]:
        pairs = [(known, name) for known in offsets for name in unplaced]
        linked = [pair for pair in pairs if pair in delays or pair[::-1] in delays]
        if not linked:
            offsets[unplaced[0]] = 0.0
            continue
        known, name = min(linked, key=lambda pair: _round_trip(delays, *pair))
        offsets[name] = offsets[known] + _lead(delays, known, name)
    return offsets


def _shortest_delays(samples: Mapping[str, Sequence[TimedEvent]]) -> _Delays:
    sendings: dict[tuple[str, str], tuple[str, float]] = {}
    for name, events in samples.items():
        for t, node, event in events:
            if type(event) is ev.Sent or type(event) is ev.SentOwn:
                sendings.setdefault((node, event.message), (name, t))
    delays: _Delays = {}
    for name, events in samples.items():
        for t, _, event in events:
            if type(event) is ev.Delivered:
                source, sent_at = sendings.get((event.from_, event.message), (name, t))
                if source != name:
                    delays[source, name] = min(t - sent_at, delays.get((source, name), math.inf))
    return delays


def _round_trip(delays: _Delays, first: str, second: str) -> float:
    return delays.get((first, second), math.inf) + delays.get((second, first), math.inf)


def _lead(delays: _Delays, known: str, other: str) -> float:
    """Return how far the clock of `other` is ahead; a message without an answer took no time."""
    there = delays.get((known, other))
    back = delays.get((other, known))
    if there is None:
        return -delays[other, known]
    return there if back is None else (there - back) / 2
