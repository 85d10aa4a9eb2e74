"""A per-test budget counted in operations, so that machine speed and load do not matter."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import wraps
from typing import Any, Final

import pytest
from hypothesis import settings

from paxos_engine import Cluster
from paxos_engine.simulation.nodes import SimulatedNodes

TURNS = "turns of simulated nodes"
COMMANDS = "commands submitted to a real cluster"

WORK_LIMITS: Final = {TURNS: 50_000, COMMANDS: 10_000}
"""Each limit is at most five seconds of work on an idle machine, or ten on a slow one."""

SOAK_EXAMPLES: Final = 1_000


def is_soak_profile() -> bool:
    """Return whether Hypothesis draws new examples, as under `make soak`."""
    return not settings.default.derandomize


def examples(few: int) -> int:
    """Return the number of examples for a property: `few`, except under `make soak`."""
    return SOAK_EXAMPLES if is_soak_profile() else few


def seeds(few: int, many: int) -> pytest.MarkDecorator:
    """Parametrize `seeds` with the first `few` seeds, and under `make soak` the rest to `many`."""
    soak = pytest.param(range(few, many), id=f"{few} to {many}", marks=pytest.mark.soak)
    return pytest.mark.parametrize("seeds", [pytest.param(range(few), id=f"{few} seeds"), soak])


def one_in(every: int, parameters: Iterable[Any]) -> list[Any]:
    """Mark all parameters as `soak`, except one in `every`."""
    marked = []
    for index, parameter in enumerate(parameters):
        values = parameter if isinstance(parameter, tuple) else (parameter,)
        given = parameter if hasattr(parameter, "marks") else pytest.param(*values)
        marks = [*given.marks, pytest.mark.soak] if index % every else given.marks
        marked.append(pytest.param(*given.values, id=given.id, marks=marks))
    return marked


@contextmanager
def bounded_work(soak: bool = False) -> Iterator[Counter[str]]:
    """Count the work that this process does in the block; child processes are not counted.

    Args:
        soak: whether any amount is allowed; if not, the test fails with one line.
    """
    spent: Counter[str] = Counter()

    def counting(unit: str, method: Callable[..., Any]) -> Callable[..., Any]:
        @wraps(method)
        def counted(*args: Any, **kwargs: Any) -> Any:
            spent[unit] += 1
            return method(*args, **kwargs)

        return counted

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(SimulatedNodes, "turn", counting(TURNS, SimulatedNodes.turn))
        for name in ("submit", "submit_then"):
            patch.setattr(Cluster, name, counting(COMMANDS, getattr(Cluster, name)))
        yield spent
    for unit, limit in WORK_LIMITS.items():
        if spent[unit] > limit and not soak:
            message = (
                f"{spent[unit]:,} {unit}, {limit:,} are allowed: mark the test soak, or do less"
            )
            pytest.fail(message, pytrace=False)
