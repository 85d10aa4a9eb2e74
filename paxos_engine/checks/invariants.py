"""The registry of invariants and checks, for the checker, the console and the docs."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import Check, Invariant
from paxos_engine.checks.compaction import DroppedIsCovered
from paxos_engine.checks.deliveries import DeliveredWasSent
from paxos_engine.checks.demands import ProposedIsDemanded
from paxos_engine.checks.durability import DurableBeforeSent
from paxos_engine.checks.history import AnsweredOnce, AppliedInOrder, LearnedIsChosen
from paxos_engine.checks.holdings import Holdings
from paxos_engine.checks.numbers import NumbersOwned, ProposedOnce
from paxos_engine.checks.origins import ChosenWasSubmitted
from paxos_engine.checks.promises import PromisesKept
from paxos_engine.checks.quorums import QuorumsMeet
from paxos_engine.checks.reports import ReportsTrue
from paxos_engine.checks.restarts import DurableSurvives
from paxos_engine.checks.results import AnsweredRight
from paxos_engine.roles.quorum import Quorums
from paxos_engine.trace.level import TraceLevel

INVARIANTS: Final[tuple[Invariant, ...]] = (
    *AgreementChecker.rules,
    *NumbersOwned.rules,
    *ProposedOnce.rules,
    *PromisesKept.rules,
    *ReportsTrue.rules,
    *ProposedIsDemanded.rules,
    *DurableBeforeSent.rules,
    *DurableSurvives.rules,
    *DeliveredWasSent.rules,
    *QuorumsMeet.rules,
    *LearnedIsChosen.rules,
    *ChosenWasSubmitted.rules,
    *AppliedInOrder.rules,
    *AnsweredOnce.rules,
    *AnsweredRight.rules,
    *DroppedIsCovered.rules,
)
"""Every invariant that `SafetyChecker` checks."""


def all_checks(quorums: Quorums, agreement: AgreementChecker) -> tuple[Check, ...]:
    """Create all checks, in the order in which they must observe an entry.

    Args:
        quorums: the acceptors and both quorum sizes.
        agreement: the agreement checker, which other checks query.
    """
    holdings = Holdings()
    return (
        DurableSurvives(holdings),  # needs the state from before a restart
        holdings,
        agreement,
        NumbersOwned(),
        ProposedOnce(),
        PromisesKept(),
        ReportsTrue(holdings),
        ProposedIsDemanded(quorums),
        DurableBeforeSent(holdings),
        DeliveredWasSent(),
        QuorumsMeet(),
        LearnedIsChosen(quorums, agreement, holdings),
        ChosenWasSubmitted(agreement, holdings),
        AppliedInOrder(),
        AnsweredOnce(agreement),
        AnsweredRight(),
        DroppedIsCovered(),
    )


def checks_at(level: TraceLevel, checks: Iterable[Check]) -> tuple[Check, ...]:
    """Return the checks that can run on a trace of this level, in the same order."""
    match level:
        case TraceLevel.EVERYTHING:
            return tuple(checks)
        case TraceLevel.PROTOCOL:
            return tuple(check for check in checks if not check.needs_messages)
        case TraceLevel.COUNTERS:
            return ()
