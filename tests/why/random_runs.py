"""Traces of random simulated runs, for the explanations to explain."""

from paxos_engine import Entry
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan


def run(seed: int, rules: Rules = RIGHT, *, new_disks: bool = False) -> list[Entry]:
    """Return the trace of a simulated run with faults of every kind."""
    entries: list[Entry] = []
    run_plan(generate_plan(seed, rules, new_disks=new_disks), (entries.append,))
    return entries
