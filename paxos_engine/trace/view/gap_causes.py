"""Why a leader has missed an instance: what became of the accepts and votes on their way to it."""

from enum import Flag, auto
from typing import Final

from paxos_engine.roles.messages import Accept, Accepted, Accepts, Decision, Message
from paxos_engine.trace.holes import Spans
from paxos_engine.trace.view.instance_sets import InstanceBitmap

MAX_DELAYED: Final = 512
"""The delayed messages that are remembered for one leader."""

MAX_SPAN: Final = 65_536
"""The instances of one interval that are recorded. A damaged recording may name any number."""


class GapCause(Flag):
    """What kept messages from a leader. Several may apply."""

    UNKNOWN = 0
    DOWN = auto()  # they came while the leader was down
    LOST = auto()  # by the network
    LATE = auto()  # they were still under way when the leader found the gap


class Undelivered:
    """The accepts, votes and decisions that have not reached one leader."""

    def __init__(self) -> None:
        self._lost = InstanceBitmap()
        self._while_down = InstanceBitmap()
        self._delayed: dict[str, Spans] = {}  # by message id, oldest first

    def copy(self) -> Undelivered:
        """Return an independent copy."""
        clone = Undelivered()
        clone._lost = self._lost.copy()
        clone._while_down = self._while_down.copy()
        clone._delayed = self._delayed.copy()
        return clone

    def on_delayed(self, message: str, body: Message | None) -> None:
        """Record that the network holds back the message with this id."""
        if spans := _instances(body):
            self._delayed[message] = spans
            if len(self._delayed) > MAX_DELAYED:
                del self._delayed[next(iter(self._delayed))]

    def on_delivered(self, message: str) -> None:
        """Record that a message is no longer under way."""
        self._delayed.pop(message, None)

    def on_lost(self, message: str, body: Message | None, *, is_down: bool) -> None:
        """Record that a message will not arrive. `is_down` is the state of the leader."""
        instances = self._while_down if is_down else self._lost
        for first, last in self._delayed.pop(message, None) or _instances(body):
            instances.add_range(first, min(last, first + MAX_SPAN))

    def cause(self, first: int, last: int) -> GapCause:
        """Return what has happened so far to messages about the instances `first` to `last`."""
        if self._while_down.count(first, last):
            return GapCause.DOWN
        cause = GapCause.LOST if self._lost.count(first, last) else GapCause.UNKNOWN
        delayed = (span for spans in self._delayed.values() for span in spans)
        if any(low <= last and first <= high for low, high in delayed):
            cause |= GapCause.LATE
        return cause


def _instances(body: Message | None) -> Spans:
    """Return the instances that a leader could have learned with the help of a message."""
    match body:
        case Accept(instance=instance):
            return ((instance, instance),)
        case Accepts(first=first, last=last) if first <= last:
            return ((first, last),)
        case Accepted(intervals=intervals) | Decision(intervals=intervals):
            return tuple((first, last) for first, last in intervals if first <= last)
    return ()
