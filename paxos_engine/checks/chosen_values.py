"""What a leader applies, passes on or keeps in a snapshot is what the votes have chosen.

("Paxos Made Simple", 2.1: a process never learns that a value has been chosen unless it actually
has been.) A true `learned` event does not prove that the leader goes on with that value.
"""

from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import InvariantCheck, violated
from paxos_engine.checks.batches import BatchAssembler
from paxos_engine.checks.history import LEARNED_IS_CHOSEN
from paxos_engine.roles.events import Applied, Entry, Restarted, Sent, SnapshotMade, Violation
from paxos_engine.roles.messages import CatchUpReply
from paxos_engine.roles.values import Value, value_of


class ChosenValueCheck(InvariantCheck):
    """Extends the rule of `LearnerCheck` to applied instances, catch-up replies and snapshots.

    Args:
        agreement: the source of chosen values.
        acceptors: knows whether values may have been chosen before the trace began.
    """

    watches = (Applied, Restarted, SnapshotMade, CatchUpReply)

    def __init__(self, agreement: AgreementChecker, acceptors: AcceptorTracker) -> None:
        self._agreement = agreement
        self._acceptors = acceptors
        self._assembler = BatchAssembler()
        self._applied_up_to = 0

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Applied:
            if event.instance <= self._applied_up_to:
                self._assembler.discard(entry.node)  # `ApplyOrderCheck` compares it with the first
            elif rows := self._assembler.add(entry, event):
                self._applied_up_to = event.instance
                value = value_of([row.command for _, row in rows if row.command is not None])
                return self._check_value(entry, "applied unchosen", event.instance, value)
        elif type(event) is Sent and type(event.body) is CatchUpReply:
            for instance, (_, value) in enumerate(event.body.entries, event.body.first):
                if violation := self._check_value(entry, "sent unchosen", instance, value):
                    return violation
        elif type(event) is SnapshotMade:
            return self._check_snapshot(entry, event.applied)
        elif type(event) is Restarted:
            self._assembler.discard(entry.node)
        return None

    def _check_value(
        self, entry: Entry, kind: str, instance: int, value: Value
    ) -> Violation | None:
        is_chosen = self._agreement.is_chosen(instance, value)
        if is_chosen or (is_chosen is None and self._acceptors.has_inherited):
            return None
        evidence = self._agreement.evidence(instance)
        return violated(entry, LEARNED_IS_CHOSEN, kind, *evidence, instance=instance, value=value)

    def _check_snapshot(self, entry: Entry, applied: int) -> Violation | None:
        if not applied or self._agreement.is_decided(applied) or self._acceptors.has_inherited:
            return None
        return violated(entry, LEARNED_IS_CHOSEN, "snapshot unchosen", instance=applied)
