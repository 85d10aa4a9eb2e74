"""Limits a stage by the work that it does. Time would make verdicts depend on the machine."""

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from paxos_engine.grader.program import Program

LOOKUP_COST: Final = 1
"""The work of looking at one memoised step. The other costs are measured against it."""

TURN_COST: Final = 6
"""The work of comparing one state of the cluster with those that are known."""

MOVE_COST: Final = 10
"""The work of one move in a run."""

CALL_COST: Final = 150
"""The work of one new call into the user's code."""

LIVE_CALL_COST: Final = 15
"""The work of one call in a live run of a log."""


class BudgetSpent(Exception):
    """A stage has done all the work that it may."""


class Budget:
    """The work that one stage may do. It counts the program's new calls by itself."""

    def __init__(self, program: Program, limit: float) -> None:
        self._program = program
        self._limit = limit
        self._charged = -CALL_COST * program.step_count

    @property
    def spent(self) -> int:
        """The work so far."""
        return self._charged + CALL_COST * self._program.step_count

    def charge(self, work: int) -> None:
        """Count work. Raises BudgetSpent if that exceeds the limit."""
        self._charged += work
        if self.spent > self._limit:
            raise BudgetSpent
