"""The safety verdict shown in the top line."""

from dataclasses import dataclass
from typing import Final

from paxos_engine import SafetyChecker, Violation

ONE_VALUE: Final = SafetyChecker.INVARIANTS[0].name
INVARIANT_COUNT: Final = len(SafetyChecker.INVARIANTS)


@dataclass(frozen=True, slots=True)
class SafetyVerdict:
    """The result of the safety checks up to some event.

    Args:
        unchecked: the reason why checking is incomplete; empty if it is complete.
        violation: the first violation, if any.
        rules: the number of invariants checked; fewer than all if the trace has no messages.
        by_outcomes: whether only what is chosen and learned counts, as for a user's own Paxos.
    """

    unchecked: str = ""
    violation: Violation | None = None
    rules: int = INVARIANT_COUNT
    by_outcomes: bool = False

    @property
    def is_good(self) -> bool:
        """Whether every event was checked and no invariant was violated."""
        return self.violation is None and not self.unchecked

    @property
    def label(self) -> str:
        """The verdict as text, with the number of invariants if not all were checked."""
        if self.violation is not None:
            return f"NOT SAFE: {describe_violation(self.violation)}"
        if self.unchecked:
            return f"NOT CHECKED: {self.unchecked}"
        return (
            "SAFE"
            if self.rules == INVARIANT_COUNT or self.by_outcomes
            else f"SAFE: {self.rules} of {INVARIANT_COUNT} invariants"
        )


def describe_violation(violation: Violation) -> str:
    """Describe the failure itself; an invariant's name would state the opposite."""
    if violation.rule == ONE_VALUE and (instance := dict(violation.fields).get("instance")):
        return f"#{instance} has two chosen values"
    return violation.text or violation.rule
