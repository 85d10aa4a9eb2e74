"""Tracks which promises a leader has received, and in which rows."""

from typing import Final

from paxos_engine.ladder.bounded import BoundedDict
from paxos_engine.ladder.rows import Row
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Promise
from paxos_engine.roles.values import ProposalNumber

MAX_ELECTIONS: Final = 64
"""The proposal numbers whose promises are remembered."""


class ReceivedPromises:
    """For each recent proposal number, the row in which each acceptor's promise first arrived."""

    def __init__(self) -> None:
        # Copies share the inner dictionaries, so these are never changed.
        self._rows: BoundedDict[ProposalNumber, dict[str, int]] = BoundedDict(MAX_ELECTIONS)

    def copy_from(self, source: ReceivedPromises) -> None:
        """Take over the state of `source`."""
        self._rows = source._rows.copy()

    def add(self, row: Row, acceptor: str, promise: Promise) -> None:
        """Record a promise that arrives in `row`. One in several parts counts with its last."""
        if promise.final:
            self._rows.put(promise.number, {acceptor: row.seq} | self._rows.get(promise.number, {}))

    def forget(self, entry: ev.Entry, event: ev.Skipped | ev.PromiseDropped) -> None:
        """Forget all promises, because they may differ from those that the leader counts."""
        self._rows = BoundedDict(MAX_ELECTIONS)

    def split_quorum(self, number: ProposalNumber, quorum: int) -> list[str]:
        """Return who has promised, if they are exactly a quorum and no single row shows it."""
        rows = self._rows.get(number, {})
        is_split = len(set(rows.values())) > 1
        return list(rows) if is_split and len(rows) == quorum else []
