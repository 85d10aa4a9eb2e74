"""Model checking: a breadth-first search of all reachable states of a small cluster.

Because the search is breadth-first, the first state in which two values can be learned gives a
shortest counterexample. `moves.py` defines the transitions and justifies the state-space
reductions.
"""

import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from paxos_engine.roles.assembly.clone import CopyRefused
from paxos_engine.simulation.exhaustive.counterexample import Counterexample, build_counterexample
from paxos_engine.simulation.exhaustive.moves import Bounds, Moves, State
from paxos_engine.simulation.exhaustive.steps import SearchRefused

MAX_ACCEPTORS: Final = 5
"""The largest cluster that `explore` searches."""

MAX_STATES: Final = 3_000_000
"""About a gigabyte of memory."""

PROGRESS_EVERY: Final = 256
"""Number of states expanded between progress callbacks."""

_INTERRUPTED: Final = "it was interrupted"

type ProgressCallback = Callable[[int, int], None]
"""Called with the number of states found so far and the current depth in turns."""


@dataclass(frozen=True, slots=True)
class Searched:
    """The result of an exhaustive search.

    Args:
        bounds: the bounds of the search.
        states: the number of distinct states found.
        transitions: the number of turns explored.
        depth: the distance of the farthest state, in turns.
        role_steps: the number of distinct steps of single roles.
        seconds: the wall-clock duration.
        unfinished: why the search stopped early; empty if it completed or found a violation.
        path: the counterexample, if there is one.
    """

    bounds: Bounds
    states: int
    transitions: int
    depth: int
    role_steps: int
    seconds: float
    unfinished: str = ""
    path: Counterexample | None = None

    @property
    def is_interrupted(self) -> bool:
        """Whether a KeyboardInterrupt ended the search."""
        return self.unfinished == _INTERRUPTED

    @property
    def verdict(self) -> str:
        """One of "safe", "violated" and "not whole" (the search is incomplete)."""
        if self.path is not None:
            return "violated"
        return "not whole" if self.unfinished else "safe"


class Search:
    """An exhaustive search for a violation of agreement.

    Args:
        bounds: the cluster size and other limits.
        symmetric: whether to merge states that differ only by a permutation of acceptors.
        max_states: the number of states at which to give up.
    """

    def __init__(
        self, bounds: Bounds, *, symmetric: bool = True, max_states: int = MAX_STATES
    ) -> None:
        self.bounds = bounds
        self.max_states = max_states
        self._restart(Moves(bounds, symmetric))

    def _restart(self, moves: Moves) -> None:
        self.moves = moves
        self.came_from: dict[State, State | None] = {}
        self.transitions = 0
        self.depth = 0

    def run(self, told: ProgressCallback = lambda states, depth: None) -> Searched:
        """Search until all states are visited, a violation is found, or `max_states` is hit.

        A KeyboardInterrupt ends the search with a partial result.

        Args:
            told: the progress callback.

        Raises:
            SearchRefused: the rules notice a simplification, tell a role from its copy, or have
                states without end.
        """
        began = time.monotonic()
        path = None
        unfinished = ""
        try:
            path, unfinished = self._search(told)
        except KeyboardInterrupt:
            unfinished = _INTERRUPTED
        except SearchRefused, CopyRefused:
            raise
        except Exception:
            self.moves.require_twins_alike()  # a variant may fail only in the simplified world
            raise
        steps = [*self.moves.leader_steps, self.moves.acceptor_steps]
        return Searched(
            self.bounds,
            len(self.came_from),
            self.transitions,
            self.depth,
            sum(step.step_count for step in steps),
            time.monotonic() - began,
            unfinished,
            path,
        )

    def _search(self, on_progress: ProgressCallback) -> tuple[Counterexample | None, str]:
        came_from = self.came_from
        moves = self.moves
        came_from[moves.start] = None
        level = [moves.start]
        while level:
            next_level: list[State] = []
            for count, state in enumerate(level):
                if count % PROGRESS_EVERY == 0:
                    on_progress(len(came_from), self.depth)
                if len(came_from) >= self.max_states:
                    return None, f"it gave up at {self.max_states:,} states"
                for successor in moves.successors(state):
                    self.transitions += 1
                    if successor not in came_from:
                        came_from[successor] = state
                        if not moves.agrees(successor):
                            self.depth += 1
                            exact = moves.with_fewer_reductions(has_finding=True)
                            states = self._path_to(successor)
                            if not exact and (path := build_counterexample(moves, states)):
                                return path, ""
                            self._restart(exact or moves.unmerged())
                            return self._search(on_progress)
                        next_level.append(successor)
            if exact := moves.with_fewer_reductions(has_finding=False):
                self._restart(exact)
                return self._search(on_progress)
            level = next_level
            self.depth += bool(level)
        moves.require_twins_alike()
        moves.require_faithful_copies()
        moves.require_equal_acceptors()
        return None, ""

    def _path_to(self, state: State) -> list[State]:
        states = [state]
        while (parent := self.came_from[states[-1]]) is not None:
            states.append(parent)
        return states[::-1]
