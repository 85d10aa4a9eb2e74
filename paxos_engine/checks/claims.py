"""Agreement by the nodes' own word: no two of them learn different values for an instance.

This needs neither the votes nor the order of the lines, so it still holds where a format error or
a missing file has stopped `LearnerCheck`.

Memory: the first claim in each of the last `MAX_RECENT_DECISIONS` instances.
"""

from __future__ import annotations

from collections import OrderedDict

from paxos_engine.checks.agreement import MAX_RECENT_DECISIONS
from paxos_engine.checks.base import violated
from paxos_engine.checks.history import LEARNED_IS_CHOSEN
from paxos_engine.roles.events import Entry, Learned, Violation
from paxos_engine.roles.values import Value


class LearnedValues:
    """The first value that any node has learned in each instance."""

    def __init__(self) -> None:
        self._first: OrderedDict[int, tuple[Value, int]] = OrderedDict()  # with its `seq`

    def add(self, entry: Entry, event: Learned) -> Violation | None:
        """Record a learned value; return a violation if another was learned there before."""
        value, seq = self._first.setdefault(event.instance, (event.value, entry.seq))
        if len(self._first) > MAX_RECENT_DECISIONS:
            self._first.popitem(last=False)
        if value == event.value:
            return None
        return violated(entry, LEARNED_IS_CHOSEN, "learned two", seq, other=value)
