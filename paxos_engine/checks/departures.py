"""Departures from the paper: steps in another program's log that prove no harm.

Memory: the first departure from each rule, and the first in each of `MAX_INSTANCES` instances.
"""

from collections import OrderedDict
from typing import Final

from paxos_engine.checks.agreement import ONE_VALUE, AgreementChecker
from paxos_engine.checks.format_errors.causes import UNCHOSEN_KINDS
from paxos_engine.checks.history import ANSWER_IS_TRUE, IN_ORDER, LEARNED_IS_CHOSEN, SAME_PREFIX
from paxos_engine.checks.quorums import QUORUMS_INTERSECT
from paxos_engine.checks.results import RIGHT_RESULT
from paxos_engine.checks.validity import SUBMITTED_FIRST
from paxos_engine.checks.voting.rules import VotingRules
from paxos_engine.roles.events import Violation
from paxos_engine.roles.values import NOOP
from paxos_engine.trace.value_text import brief

OUTCOME_RULES: Final = (
    ONE_VALUE, QUORUMS_INTERSECT, LEARNED_IS_CHOSEN, SUBMITTED_FIRST, IN_ORDER, SAME_PREFIX,
    ANSWER_IS_TRUE, RIGHT_RESULT,
)  # fmt: skip
"""The invariants whose own checks prove a harm. Otherwise only the voting rules can."""

MAX_INSTANCES: Final = 10_000


class Departures:
    """The departures of one log.

    Attributes:
        by_rule: the first departure from each invariant, by its name.
    """

    def __init__(self) -> None:
        self.by_rule: dict[str, Violation] = {}
        self._by_instance: OrderedDict[str, Violation] = OrderedDict()  # "" for no single one

    def add(self, departure: Violation) -> None:
        """Record a departure."""
        self.by_rule.setdefault(departure.rule, departure)
        self._by_instance.setdefault(_instance(departure), departure)
        if len(self._by_instance) > MAX_INSTANCES:
            self._by_instance.popitem(last=False)

    def withdraw(self, violation: Violation) -> None:
        """Remove the departure that has turned out to be `violation` itself, if there is one."""
        places = ((self.by_rule, violation.rule), (self._by_instance, _instance(violation)))
        for departures, key in places:
            known = departures.get(key)
            if known and known.rule == violation.rule and max(known.evidence) in violation.evidence:
                del departures[key]

    def cause_of(self, violation: Violation) -> Violation | None:
        """Return the first departure in the instance of `violation`, or else the first of all."""
        first = next(iter(self.by_rule.values()), None)
        return self._by_instance.get(_instance(violation), first)


def is_harm(violation: Violation, agreement: AgreementChecker, voting: VotingRules) -> bool:
    """Return whether what a check has found is a violation without a proof by the voting rules.

    It is if an outcome is wrong. But a node may go on with a value that is not chosen, if that is
    the no-op or has votes under mixed ballots.
    """
    if violation.rule not in OUTCOME_RULES or violation.kind == "learned early":
        return False
    if violation.kind not in (*UNCHOSEN_KINDS, "snapshot unchosen"):
        return True
    instance = int(_instance(violation))
    is_no_op = dict(violation.fields).get("value") == brief(NOOP)
    return agreement.is_decided(instance) or not (is_no_op or voting.may_be_decided(instance))


def departure_text(departure: Violation) -> str:
    """Return a departure in words."""
    return f'it departs from "{departure.rule}": {departure.text}'


def doubt_text(finding: Violation, excuse: str = "a file is missing or cut short") -> str:
    """Return why a log is not checked whose `finding` rests on lines that may be missing."""
    if finding.kind == "learned early":
        excuse += ", or the decision is from before the run"
    return f"{finding.text}. That is a bug, unless {excuse}"


def _instance(violation: Violation) -> str:
    return dict(violation.fields).get("instance", "")
