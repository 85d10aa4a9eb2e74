"""Tells whether a promise or a vote has bound an acceptor to a number, which no nack says."""

from collections.abc import Iterable
from typing import Final

from paxos_engine.roles.events import AcceptedValue, Entry, Promised
from paxos_engine.roles.values import ProposalNumber

PROMISED: Final = "promised"
VOTED: Final = "voted under"
EITHER: Final = "promised or voted under"

MAX_BOUNDS: Final = 256
"""The pairs of an acceptor and a number that are remembered."""


def common_verb(verbs: Iterable[str]) -> str:
    """Return the verb that is true of several acceptors."""
    distinct = set(verbs)
    return distinct.pop() if len(distinct) == 1 else EITHER


class NackCauses:
    """Remembers how each acceptor came by its latest numbers, beginning with `entries`."""

    def __init__(self, entries: Iterable[Entry] = ()) -> None:
        self._verbs: dict[tuple[str, ProposalNumber], str] = {}
        for entry in entries:
            if isinstance(entry.event, Promised | AcceptedValue):
                self.observe(entry, entry.event)

    def copy_from(self, source: NackCauses) -> None:
        """Take over the state of `source`."""
        self._verbs = source._verbs.copy()

    def observe(self, entry: Entry, event: Promised | AcceptedValue) -> None:
        """Note a promise or a vote, if it is the acceptor's first with that number."""
        key = (entry.node, event.number)
        if key not in self._verbs:
            self._verbs[key] = PROMISED if type(event) is Promised else VOTED
            if len(self._verbs) > MAX_BOUNDS:
                del self._verbs[next(iter(self._verbs))]

    def verb(self, acceptor: str, number: ProposalNumber) -> str:
        """Return the words that complete "A1 has ... 1.L2"."""
        return self._verbs.get((acceptor, number), EITHER)
