"""The safety verdict shown in the top line."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from paxos_engine import SafetyChecker, Violation

ONE_VALUE: Final = SafetyChecker.INVARIANTS[0].name
EVERY: Final = len(SafetyChecker.INVARIANTS)


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of the safety checks up to some event.

    Args:
        unchecked: the reason why checking is incomplete; empty if it is complete.
        violation: the first violation, if any.
        rules: the number of invariants checked; fewer than all if the trace has no messages.
    """

    unchecked: str = ""
    broken: Violation | None = None
    rules: int = EVERY

    @property
    def is_good(self) -> bool:
        """Whether every event was checked and no invariant was violated."""
        return self.broken is None and not self.unchecked

    @property
    def words(self) -> str:
        """The verdict as text, with the number of invariants if not all were checked."""
        if self.broken is not None:
            return f"NOT SAFE: {wrong_in(self.broken)}"
        if self.unchecked:
            return f"NOT CHECKED: {self.unchecked}"
        return "SAFE" if self.rules == EVERY else f"SAFE: {self.rules} of {EVERY} invariants"


def wrong_in(violation: Violation) -> str:
    """Describe the failure itself; an invariant's name would state the opposite."""
    where, _, _ = violation.text.partition(":")
    if violation.rule == ONE_VALUE and where.startswith("instance "):
        return f"#{where.removeprefix('instance ')} has two chosen values"
    return violation.text or violation.rule
