"""What the judge of a variant needs from its caller: workers, and a display of progress."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Protocol

from paxos_engine.explore.failures import StopSignal
from paxos_engine.simulation.campaign import Tally
from paxos_engine.simulation.executors import Players


class StageProgress(Protocol):
    """The progress of one stage."""

    def advance(self, steps: int = 1) -> None:
        """Count more scripts, chains or runs as done."""

    def show_states(self, states: int, depth: int) -> None:
        """Show how far the present exhaustive search has got."""


class Host(Protocol):
    """The program in which the judge runs. Each context lasts for one stage."""

    def stage(self, stage: str, total: int, done: int = 0) -> AbstractContextManager[StageProgress]:
        """Show the name of a stage, and how many of its `total` steps are done."""

    def spinner(self, text: str) -> AbstractContextManager[object]:
        """Show `text` during work of unknown length."""

    def run_progress(self, runs: int) -> AbstractContextManager[Callable[[Tally], None]]:
        """Provide a callback that shows the results of the random runs so far."""

    def chain_workers(self) -> AbstractContextManager[Players]:
        """Provide local workers that have loaded the variant."""

    def run_workers(self) -> AbstractContextManager[tuple[Players, StopSignal]]:
        """Provide the workers for the random runs, and the signal that stops them."""
