"""Wrong rules for what a node writes to disk and recovers after a crash."""

from collections.abc import Iterable

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import (
    AcceptRecord,
    Effects,
    PromiseRecord,
    Record,
    RoundRecord,
)
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Envelope
from paxos_engine.roles.new_disks.recovery import RecoveryCheck


class ForgetsPromises(PaxosAcceptor):
    """A promise is not on disk: a crash forgets it (S10b)."""

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Recover votes but not promises."""
        super().restore([r for r in records if not isinstance(r, PromiseRecord)], mark)


class ForgetsVotes(PaxosAcceptor):
    """A vote is not on disk: a crash forgets it (S10a)."""

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Recover promises but not votes."""
        super().restore([r for r in records if not isinstance(r, AcceptRecord)], mark)


class AnswersBeforeTheDisk(PaxosAcceptor):
    """An acceptor responds without writing to its WAL, so a crash loses all its state."""

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Handle the message, but discard its WAL records."""
        effects = super().receive(envelope, now)
        effects.records.clear()
        return effects


class BelievesAnyCopy(RecoveryCheck):
    """Recovery accepts a stale copy of the WAL as complete (S31)."""

    def is_whole(self, found: int, expected: int | None) -> bool:
        """Accept any log."""
        return True


class ReusesNumbers(PaxosLeader):
    """The round is not on disk: after a restart the same number is used again (S12)."""

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Recover without the records of used rounds."""
        super().restore([r for r in records if not isinstance(r, RoundRecord)], mark)
