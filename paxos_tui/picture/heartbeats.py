"""Heartbeat strips: a mark for each beat that a node sent or heard, and for each that it missed."""

import math
import statistics
from collections.abc import Iterator
from itertools import groupby, islice, pairwise
from typing import Final, NamedTuple

from paxos_engine import ClusterView, NodeView
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part

DEFAULT_INTERVAL: Final = 0.2
"""Seconds between heartbeats, assumed until the trace has enough of them to measure it."""

MIN_INTERVAL: Final = 0.02
"""Beats that follow each other faster come from takeovers or duplicates, not from the timer."""

MIN_SAMPLES = 3
MAX_SAMPLES = 9
"""How many of the latest intervals the median is taken of."""

BEATS_PER_TICK: Final = 4
"""About one beat in this many is drawn taller, so that a strip without misses visibly moves."""

HEARD_INTERVALS: Final = 4
"""For so many intervals after a beat, a node still counts as hearing its sender."""


class HeartbeatClock(NamedTuple):
    """What the strips of all nodes share at one moment.

    Args:
        now: the time of the view.
        interval: the usual number of seconds between two heartbeats.
        first: the time of the oldest heartbeat that any node remembers.
        senders: the leaders that are sending heartbeats.
        max_marks: how many of a strip's marks a preview has read; None for all.
    """

    now: float
    interval: float
    first: float
    senders: tuple[str, ...]
    max_marks: int | None = None


def heartbeat_clock(view: ClusterView) -> HeartbeatClock | None:
    """Measure the heartbeat interval; return None without a heartbeat, or if a preview cannot."""
    nodes = [node for node in view.nodes.values() if node.heartbeats]
    if not nodes:
        return None
    # The sender's own times are free of the network's losses and delays.
    sender = max(nodes, key=lambda node: (node.heartbeat_from == node.name, node.heartbeats[-1]))
    # Without messages, beats are told apart by who heard the last one, back to the very first.
    if view.is_preview and (len(sender.heartbeats) <= MAX_SAMPLES or not view.tells_messages):
        return None
    latest = islice(reversed(sender.heartbeats), MAX_SAMPLES + 1)
    gaps = [later - earlier for later, earlier in pairwise(latest)]
    gaps = [gap for gap in gaps if gap >= MIN_INTERVAL]
    interval = statistics.median_low(gaps) if len(gaps) >= MIN_SAMPLES else DEFAULT_INTERVAL
    first = min(node.heartbeats[0] for node in nodes)
    since = view.now - HEARD_INTERVALS * interval
    senders = tuple(leader.name for leader in view.leaders if _is_sending(leader, since))
    max_marks = int((view.now - first) / interval) - 2 if view.is_preview else None
    return HeartbeatClock(view.now, interval, first, senders, max_marks)


def _is_sending(leader: NodeView, since: float) -> bool:
    has_stopped = leader.status != "up" or leader.phase == "following"
    return not has_stopped and leader.heard_at.get(leader.name, -math.inf) >= since


def heard_leaders(node: NodeView, clock: HeartbeatClock) -> list[str]:
    """Return the leaders whose beats still reach a node, itself included if it sends.

    A leader that has just stopped counts until the node hears another.
    """
    since = clock.now - HEARD_INTERVALS * clock.interval
    candidates = sorted({*clock.senders, node.heartbeat_from})
    return [name for name in candidates if node.heard_at.get(name, -math.inf) >= since]


def heartbeat_step(view: ClusterView) -> object:
    """Return a value that changes once per heartbeat, whether it is sent or missing."""
    clock = heartbeat_clock(view)
    if clock is None:
        return None
    newest = max(node.heartbeats[-1] for node in view.nodes.values() if node.heartbeats)
    return newest, _missed(clock.now - newest, clock.interval)


def heartbeat_strip(
    node: NodeView,
    clock: HeartbeatClock | None,
    width: int,
    glyphs: Glyphs = GLYPHS,
    paint: str = "primary",
) -> list[Part]:
    """Return the node's latest beats in `width` cells, the newest on the right.

    Time that the view knows nothing about is blank, because a dot would mean a missed beat.
    """
    marks = list(islice(_marks(node, clock, glyphs), width)) if clock is not None else []
    if clock is not None and clock.max_marks is not None:
        marks = [*marks[: clock.max_marks], *"?" * width][:width]
    marks += [" "] * (width - len(marks))
    heard = paint if node.status == "up" else "dim"
    missed = "fault" if node.status == "up" else "down"
    return [
        Part("".join(run), missed if is_missed else heard)
        for is_missed, run in groupby(reversed(marks), key=lambda mark: mark == glyphs.nothing)
    ]


def labelled_strip(
    node: NodeView, clock: HeartbeatClock, width: int, glyphs: Glyphs = GLYPHS
) -> list[Part]:
    """Return the node's strip. While several leaders send, it begins with those that it hears."""
    label = _label(node, clock, width) if len(clock.senders) > 1 else ""
    strip = heartbeat_strip(node, clock, width - len(label), glyphs)
    return [Part(label, "fault"), *strip] if label else strip


def _label(node: NodeView, clock: HeartbeatClock, width: int) -> str:
    """Return "L1" or "L1+2", or less if that would leave no room for a beat."""
    heard = heard_leaders(node, clock)
    if not heard or node.status != "up":
        return ""
    ranks = "+".join(name.removeprefix("L") for name in heard)
    if len(ranks) + 1 < width:
        return f"L{ranks}"
    return ranks if len(ranks) <= width else "+"


def _marks(node: NodeView, clock: HeartbeatClock, glyphs: Glyphs) -> Iterator[str]:
    """Yield a glyph for each beat and each missed beat, newest first."""
    # A power of two does not change with the noise in the measured interval.
    tick = 2.0 ** round(math.log2(BEATS_PER_TICK * clock.interval))
    later = clock.now
    beats = reversed(node.heartbeats)
    t = next(beats, None)
    if t is not None and node.heartbeat_at is not None:
        later -= node.heartbeat_at - t  # the next beat may take as long as the last one did
    while t is not None:
        yield from (glyphs.nothing for _ in range(_missed(later - t, clock.interval)))
        earlier = next(beats, None)
        is_tick = earlier is None or earlier // tick != t // tick
        yield glyphs.tall_beat if is_tick else glyphs.beat
        later = t
        t = earlier
    if len(node.heartbeats) != node.heartbeats.maxlen:  # it missed all before its first
        silence = later - clock.first + clock.interval
        yield from (glyphs.nothing for _ in range(_missed(silence, clock.interval)))


def _missed(silence: float, interval: float) -> int:
    """Return how many beats are overdue by half an interval or more, `silence` after the last."""
    return max(0, math.floor(silence / interval - 0.5))
