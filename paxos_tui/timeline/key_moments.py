"""Finds the events of one key, which the console treats as one moment."""

from array import array
from bisect import bisect_right
from typing import Final

from paxos_engine import Entry, Ladder
from paxos_engine.roles import events as ev
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.wire.pace import IDLE_RATE, REACTION

KEY_SECONDS: Final = 0.1
"""The real time from one node's event for a key to the next node's, at most."""

_FAULTS: Final = frozenset((*DOWN_OR_UP, ev.FaultsChanged, ev.NewDisk, ev.WrittenOff))

_RECOVERIES: Final = frozenset((ev.Recovered, ev.Resumed, ev.Restarted))


def is_from_outside(event: ev.Event) -> bool:
    """Return whether an event is a fault, or says that the user has caused it."""
    return type(event) in _FAULTS or getattr(event, "reason", "") == ev.BY_USER


def _may_share_key(first: ev.Event, second: ev.Event) -> bool:
    """Return whether two events from outside are of one kind. Only a fault has a key to itself."""
    kinds = {type(first), type(second)}
    return kinds <= _RECOVERIES or (len(kinds) == 1 and not kinds <= _FAULTS)


class KeyMoments:
    """The stretches of a run during which a key has had only some of its effects."""

    def __init__(self) -> None:
        self._starts = array("Q")  # the `seq` of each such event that another follows
        self._ends = array("Q")  # and of that other
        self._previous: Entry | None = None

    def add(self, entry: Entry, ladder: Ladder, *, is_real_time: bool) -> bool:
        """Note an event from outside, which `ladder` has; return whether it continues a key."""
        previous, self._previous = self._previous, entry
        if previous is None or not _may_share_key(previous.event, entry.event):
            return False
        seconds = KEY_SECONDS if is_real_time else 0.0
        if is_real_time and ladder.is_slow:  # the clock crawls while messages travel
            has_new_row = len(ladder.rows) > 1 and ladder.rows[-2].seq > previous.seq
            seconds = REACTION if has_new_row else KEY_SECONDS * IDLE_RATE
        if entry.t > previous.t + seconds:
            return False
        self._starts.append(previous.seq)
        self._ends.append(entry.seq)
        return True

    def end_key(self) -> None:
        """Let the next event from outside begin another key."""
        self._previous = None

    def is_midway(self, seq: int) -> bool:
        """Return whether a key has had some of its effects by event `seq`, but not all."""
        at = bisect_right(self._starts, seq) - 1
        return at >= 0 and seq < self._ends[at]
