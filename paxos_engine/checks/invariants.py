"""The registry of invariants and checks, for the checker, the console and the docs."""

from collections.abc import Iterable
from typing import Final

from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import Invariant, InvariantCheck
from paxos_engine.checks.chosen_values import ChosenValueCheck
from paxos_engine.checks.compaction import CompactionCheck
from paxos_engine.checks.deliveries import DeliveryCheck
from paxos_engine.checks.durability import WriteAheadCheck
from paxos_engine.checks.history import ApplyOrderCheck, LearnerCheck, ReplyOnceCheck
from paxos_engine.checks.new_disks import AdmissionCheck, AdmittedHistoryCheck, ReplacedDiskCheck
from paxos_engine.checks.numbers import ProposalNumberCheck
from paxos_engine.checks.promises import PromiseCheck
from paxos_engine.checks.proposals import ProposalValueCheck
from paxos_engine.checks.proposed_values import UniqueProposalCheck
from paxos_engine.checks.quorums import QuorumIntersectionCheck
from paxos_engine.checks.replies import SentReplyCheck
from paxos_engine.checks.reports import PromiseReportCheck
from paxos_engine.checks.restarts import RestartCheck
from paxos_engine.checks.results import ReplyResultCheck
from paxos_engine.checks.validity import ValidityCheck
from paxos_engine.roles.quorum import Quorums
from paxos_engine.trace.level import TraceLevel

INVARIANTS: Final[tuple[Invariant, ...]] = (
    *AgreementChecker.rules,
    *ProposalNumberCheck.rules,
    *UniqueProposalCheck.rules,
    *PromiseCheck.rules,
    *PromiseReportCheck.rules,
    *ProposalValueCheck.rules,
    *WriteAheadCheck.rules,
    *RestartCheck.rules,
    *DeliveryCheck.rules,
    *QuorumIntersectionCheck.rules,
    *LearnerCheck.rules,
    *ValidityCheck.rules,
    *ApplyOrderCheck.rules,
    *ReplyOnceCheck.rules,
    *ReplyResultCheck.rules,
    *CompactionCheck.rules,
    *AdmissionCheck.rules,
    *AdmittedHistoryCheck.rules,
    *ReplacedDiskCheck.rules,
)
"""Every invariant that `SafetyChecker` checks."""


def all_checks(quorums: Quorums, agreement: AgreementChecker) -> tuple[InvariantCheck, ...]:
    """Create all checks, in the order in which they must observe an entry.

    Args:
        quorums: the acceptors and both quorum sizes.
        agreement: the agreement checker, which other checks query.
    """
    acceptors = AcceptorTracker()
    applied = ApplyOrderCheck()
    return (
        RestartCheck(acceptors),  # needs the state from before a restart
        acceptors,
        agreement,
        ProposalNumberCheck(),
        UniqueProposalCheck(agreement),
        PromiseCheck(),
        PromiseReportCheck(acceptors),
        ProposalValueCheck(quorums),
        WriteAheadCheck(acceptors),
        DeliveryCheck(),
        QuorumIntersectionCheck(),
        LearnerCheck(quorums, agreement, acceptors),
        ValidityCheck(agreement, acceptors),
        applied,
        ChosenValueCheck(agreement, acceptors),
        ReplyOnceCheck(agreement),
        ReplyResultCheck(),
        SentReplyCheck(),
        CompactionCheck(),
        AdmissionCheck(quorums),
        AdmittedHistoryCheck(applied),
        ReplacedDiskCheck(),
    )


def checks_at(level: TraceLevel, checks: Iterable[InvariantCheck]) -> tuple[InvariantCheck, ...]:
    """Return the checks that can run on a trace of this level, in the same order."""
    if level == TraceLevel.COUNTERS:
        return ()
    return tuple(it for it in checks if level == TraceLevel.EVERYTHING or not it.needs_messages)
