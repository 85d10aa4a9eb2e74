"""Crash recovery: a restart recovers all synced state, and nothing that was never written.

("Paxos Made Simple", 2.5: stable storage, preserved during failures, maintains the information
that the acceptor must remember.)
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Final

from paxos_engine.checks.acceptor_state import WIPE, AcceptorTracker, TrackedAcceptor
from paxos_engine.checks.base import Invariant, InvariantCheck, violated
from paxos_engine.roles.events import (
    Applied,
    Crashed,
    Entry,
    Restarted,
    SnapshotMade,
    Synced,
    Violation,
)
from paxos_engine.roles.values import ZERO

SURVIVES: Final = "what is durable survives a restart"
NOT_INVENTED: Final = "a restart invents nothing"


@dataclass(slots=True)
class _Disk:
    """A node's durable progress, with the `seq` of the entries that prove it."""

    mark: int = 0  # highest synced mark
    mark_seq: int = 0
    applied: int = 0
    applied_durably: int = 0
    applied_seq: int = 0


class RestartCheck(InvariantCheck):
    """Checks the state in each `Restarted` event against the node's earlier writes.

    State from before the trace is unknown, and a wiped disk is expected to be empty. A restart may
    break several rules; the first violation that `is_excused` does not accept is reported.

    Args:
        acceptors: the acceptors' state, which must observe each entry after this check.
    """

    watches = (Synced, Applied, SnapshotMade, Crashed, Restarted)
    rules = (
        Invariant(
            SURVIVES,
            '"Paxos Made Simple", 2.5',
            "A node that restarts finds every record on its disk that had been synced: promises,"
            " votes, and how far a leader had applied.",
        ),
        Invariant(
            NOT_INVENTED,
            '"Paxos Made Simple", 2.5',
            "A node that restarts finds nothing on its disk that it has not written.",
        ),
    )

    def __init__(self, acceptors: AcceptorTracker) -> None:
        self.is_excused: Callable[[Violation, Entry], bool] = lambda violation, entry: False
        self._acceptors = acceptors
        self._disks: dict[str, _Disk] = defaultdict(_Disk)

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Applied:
            if not event.more:
                self._disks[entry.node].applied = event.instance
        elif type(event) is Synced:
            disk = self._disks[entry.node]
            disk.mark = event.mark
            disk.mark_seq = entry.seq
            if disk.applied != disk.applied_durably:
                disk.applied_durably = disk.applied
                disk.applied_seq = entry.seq
        elif type(event) is SnapshotMade:
            disk = self._disks[entry.node]
            disk.applied = max(disk.applied, event.applied)
        elif type(event) is Crashed and event.kind == WIPE:
            self._disks[entry.node] = _Disk()
        elif type(event) is Restarted:
            return self._check_restart(entry, event)
        return None

    def _check_restart(self, entry: Entry, event: Restarted) -> Violation | None:
        node = entry.node
        known = self._disks.get(entry.node)
        state = self._acceptors.state_of(node)
        self._disks[node] = _Disk(event.mark, entry.seq, event.applied, event.applied, entry.seq)
        if known is None and state is None:
            return None  # the node's state predates this trace
        disk = known or _Disk()
        expected = state or TrackedAcceptor()
        violations = (
            *_check_disk(entry, event, disk),
            *_check_votes(entry, event, expected),
            *_check_promises(entry, event, expected),
        )
        return next((found for found in violations if not self.is_excused(found, entry)), None)


def _check_disk(entry: Entry, event: Restarted, disk: _Disk) -> Iterator[Violation]:
    if (found := event.mark) < disk.mark:
        yield violated(entry, SURVIVES, "records lost", disk.mark_seq, found=found, had=disk.mark)
    if (found := event.applied) < (had := disk.applied_durably):
        yield violated(entry, SURVIVES, "history lost", disk.applied_seq, found=found, had=had)
    if found > disk.applied:
        yield violated(entry, NOT_INVENTED, "history gained", found=found, had=disk.applied)


def _check_votes(entry: Entry, event: Restarted, state: TrackedAcceptor) -> Iterator[Violation]:
    is_acceptor = event.promised is not None
    mark_unknown = state.compaction_in_doubt or state.wiped
    if is_acceptor and event.mark > state.written and not mark_unknown:
        yield violated(entry, NOT_INVENTED, "records gained", found=event.mark, had=state.written)
    votes = state.votes_up_to(event.mark)
    if event.accepted < votes:
        yield violated(entry, SURVIVES, "votes lost", found=event.accepted, had=votes)
    if event.accepted > votes and not (state.inherited or state.compaction_in_doubt):
        yield violated(entry, NOT_INVENTED, "votes gained", found=event.accepted, had=votes)


def _check_promises(entry: Entry, event: Restarted, state: TrackedAcceptor) -> Iterator[Violation]:
    promised = event.promised
    if promised is None:
        return
    binding = state.binding_up_to(event.mark)
    if promised < binding:
        kind = "promise lost" if promised == ZERO else "promise lowered"
        if not state.has_promised(binding):
            kind = "restarts below vote"
        yield violated(entry, SURVIVES, kind, found=promised, had=binding)
    if promised > state.highest_up_to(event.mark):
        yield violated(entry, NOT_INVENTED, "promise gained", found=promised)
