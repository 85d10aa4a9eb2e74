"""Replays a counterexample on full simulated nodes, and checks the resulting trace."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.events import Entry, Header
from paxos_engine.roles.messages import Envelope
from paxos_engine.simulation.intake import Intake
from paxos_engine.simulation.path import Path
from paxos_engine.simulation.plan import Plan
from paxos_engine.simulation.schedule import Rehearsal, Step
from paxos_engine.simulation.steps import Act, Input

PATIENCE: Final = 10.0
"""Time after which a client is certain to have retried with the next leader."""

STEP: Final = 1e-6
"""Time between replayed steps, short enough that no timer fires."""


class Played(NamedTuple):
    """The result of replaying a counterexample.

    Args:
        entries: the trace, starting with the header.
        broken: the distinct names of the violated invariants, in trace order.
    """

    entries: list[Entry]
    broken: list[str]


def play_path(path: Path, command: str = "") -> Played:
    """Replay a counterexample on a simulated cluster, and check its trace.

    Args:
        path: the counterexample.
        command: the command line that found it, for the header.
    """
    entries: list[Entry] = []
    plan = Plan(seed=0, shape=path.bounds.shape)
    intake = Intake()
    rehearsal = Rehearsal(plan, (entries.append,), command, intake.write)
    rehearsal.take([*_steps(path)], lambda: False)
    entries.append(intake.entry(entries[-1].seq + 1, entries[-1].t, plan.shape))
    header = entries[0].event
    assert isinstance(header, Header), "a trace begins with its header"
    checker = SafetyChecker.of(header)
    for entry in entries[1:]:
        checker.observe(entry)
    return Played(entries, [*dict.fromkeys(violation.rule for violation in checker.violations)])


def _steps(path: Path) -> Iterator[Step]:
    shape = path.bounds.shape
    begins = 0.0
    for position, client in enumerate(shape.client_names, 1):
        # A client tries the last leader first, then the others in order. Let each client time out
        # until it has sent its request to its own leader.
        yield Step("ask", 0.0, 0.0, client, (f"of {client}",))
        for turns in range(1, position % len(shape.leader_names) + 1):
            begins = max(begins, turns * PATIENCE)
            yield Step("turn", turns * PATIENCE, turns * PATIENCE, client)
    clock = (begins + STEP * count for count in range(1, 1_000_000))
    for node in (*shape.leader_names, *shape.acceptor_names):
        t = next(clock)
        yield Step("turn", t, t, node)
    for turn in (*path.turns, *path.learning):
        for what in turn.inputs:
            yield from _step(turn.node, what, next(clock))


def _step(node: str, what: Input, t: float) -> Iterable[Step]:
    match what:
        case Act.SUSPECT:
            yield Step("act", t, 0.0, node, ("suspect", 0.0))
            yield Step("turn", t, t, node)
        case Act.CRASH:
            yield Step("act", t, 0.0, node, ("crash", 0.0))
            yield Step("act", t, 0.0, node, ("recover", 0.0))
            yield Step("turn", t, t, node)
        case _:
            yield Step("turn", t, t, node, (Envelope("", what.sender, node, what.message),))
