"""A violation that a format error may have caused, with queries over its log."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import takewhile
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Message

LOOKAHEAD: Final = 100_000
"""How many entries after a violation are searched."""


@dataclass(frozen=True, slots=True)
class Suspect:
    """The first violation of a trace.

    Attributes:
        entry: the entry at which the violation was found.
        involved: `entry`, and those entries of the evidence that are still in memory.
        reread: returns the trace from its start. Each query stops as soon as it has its result.
        is_merged: whether the trace was merged from several files, in the order of its messages.
    """

    violation: ev.Violation
    entry: ev.Entry
    involved: Sequence[ev.Entry]
    header: ev.Header
    reread: Callable[[], Iterable[ev.Entry]]
    is_merged: bool

    def entries(self) -> Iterator[ev.Entry]:
        """Yield the entries of the trace, up to `LOOKAHEAD` beyond the violation."""
        end = self.entry.seq + LOOKAHEAD
        return takewhile(lambda entry: entry.seq <= end, self.reread())

    def events[E: ev.Event](self, kind: type[E], node: str = "") -> Iterator[tuple[ev.Entry, E]]:
        """Yield (entry, event) for each event of a kind, at `node` or anywhere."""
        for entry in self.entries():
            if type(entry.event) is kind and node in ("", entry.node):
                yield entry, entry.event

    def messages[M: Message](self, kind: type[M]) -> Iterator[tuple[ev.Entry, ev.Sent, M]]:
        """Yield (entry, event, message) for each message of a kind that is sent."""
        for entry, sent in self.events(ev.Sent):
            if isinstance(sent.body, kind):
                yield entry, sent, sent.body

    def has(self, kind: type[ev.Event], node: str = "") -> bool:
        """Return whether the trace has an event of a kind, at `node` or anywhere."""
        return any(self.events(kind, node))

    def has_message(self, *kinds: type[Message]) -> bool:
        """Return whether any message of these kinds is sent."""
        return any(type(sent.body) in kinds for _, sent in self.events(ev.Sent))

    def has_arrival(self, *kinds: type[Message]) -> bool:
        """Return whether any message of these kinds is delivered after it is sent."""
        ids = set()
        for entry in self.entries():
            event = entry.event
            if type(event) is ev.Sent and type(event.body) in kinds:
                ids.add(event.message)
            elif type(event) is ev.Delivered and event.message in ids:
                return True
        return False

    def has_node(self, node: str) -> bool:
        """Return whether any line is written by `node`."""
        return any(entry.node == node for entry in self.entries())
