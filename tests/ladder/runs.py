"""Runs from which the tests build ladders."""

from functools import cache

from paxos_engine import Entry
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan

LOST_REPORT = (
    "claim L1", "deliver prepare L1->*", "deliver promise *->L1", "deliver accept L1->A1",
    "lose accept L1->*", "lose accepted *->*", "claim L2", "deliver prepare L2->*",
    "lose promise A1->L2", "deliver promise *->L2",
)  # fmt: skip


@cache
def storm(seed: int) -> tuple[Entry, ...]:
    """Return a simulated run with faults of every kind."""
    entries: list[Entry] = []
    run_plan(generate_plan(seed), (entries.append,))
    return tuple(entries)
