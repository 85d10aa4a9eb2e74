"""Chooses the exhaustive searches for a variant."""

from __future__ import annotations

from dataclasses import replace

from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.quorum import Quorums
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.search import MAX_ACCEPTORS


def default_searches(variant: Rules, quorums: Quorums | None) -> list[Bounds]:
    """Return the bounds of the usual exhaustive searches: for `quorums`, or 3 to 5 acceptors."""
    small = Bounds(rounds=1, rules=variant)
    if quorums is not None:
        count = len(quorums.acceptors)
        small = replace(small, acceptors=count, phase1=quorums.phase1, phase2=quorums.phase2)
    searches = [replace(small, crashes=True), replace(small, mode="classic")]
    if quorums is None:
        searches += [replace(small, acceptors=4), replace(small, acceptors=5)]
    if small.acceptors <= Bounds().acceptors:
        searches.append(replace(small, rounds=2))
    return searches if small.acceptors <= MAX_ACCEPTORS else []


def chosen_search(
    variant: Rules, quorums: Quorums, leaders: int, rounds: int, mode: str, crashes: bool | None
) -> Bounds:
    """Return the bounds of the exhaustive search that the options ask for.

    If `crashes` is None, nodes crash only if the variant can change what they store or restore.
    """
    if crashes is None:
        restores_leader = variant.leader.restore is not RIGHT.leader.restore
        crashes = restores_leader or variant.acceptor is not RIGHT.acceptor
    sizes = (quorums.phase1, quorums.phase2)
    return Bounds(len(quorums.acceptors), leaders, rounds, mode, variant, crashes, *sizes)
