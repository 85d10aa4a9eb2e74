"""Finds the instances that each line of a scenario's narration is about."""

import re
from bisect import bisect_right
from collections.abc import Sequence
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.roles.events import AcceptedValue, Entry, Proposed
from paxos_engine.scenarios import Performance
from paxos_tui.timeline.player import NarrationLine

_NAMED: Final = re.compile(r"(?:\binstances? |#)([1-9]\d{0,8})\b", re.IGNORECASE)
_VOTING: Final = (Proposed, AcceptedValue)


class LineInstances(NamedTuple):
    """The instance that a line is about, and the lowest one that it may speak of."""

    main: int
    lowest: int


def line_instances(performance: Performance, lines: Sequence[NarrationLine]) -> list[LineInstances]:
    """Return the instances before the first line, and then those of each line.

    The narration begins with the first instance it comes to, and moves on with its events. Once a
    line has named an instance, it stays there until a line names only others.
    """
    voting = [entry for entry in performance.entries if isinstance(entry.event, _VOTING)]
    played = [entry for entry in voting if entry.seq > performance.begins]
    main = next(map(_instance_of, played or reversed(voting)), 1)
    lowest = main
    is_named = False
    found = [LineInstances(main, lowest)]
    previous_seq = performance.begins
    for line in lines:
        if named := [int(number) for number in _NAMED.findall(line.text)]:
            main = main if main in named else named[0]
            lowest = min(named)
            is_named = True
        elif not is_named:
            main = _moved_on(performance, main, previous_seq, line.seq)
            lowest = min(lowest, main)
        found.append(LineInstances(main, lowest))
        previous_seq = line.seq
    return found


def _moved_on(performance: Performance, instance: int, after: int, until: int) -> int:
    """Return the instance to which the events of a line take the narration from `instance`."""
    events = _between(performance.entries, after, until)
    if performance.scenario.start.source:  # moves of the lab wait for no event
        return next(filter(None, map(_instance_of, reversed(events))), instance)
    awaited = {line.seq for line in _between(performance.narration, after, until)}
    return max([instance, *(_instance_of(entry) for entry in events if entry.seq in awaited)])


def _between[T](items: Sequence[T], after: int, until: int) -> Sequence[T]:
    seq_of = attrgetter("seq")
    return items[bisect_right(items, after, key=seq_of) : bisect_right(items, until, key=seq_of)]


def _instance_of(entry: Entry) -> int:
    """Return the instance of an event, or 0 if it has none."""
    return getattr(entry.event, "instance", 0)
