"""Searches a variant with random chains of takeovers, which `lab/takeovers.py` generates.

In these, promises often report different values for one instance. Random runs hardly ever get
there, and the exhaustive search has only one instance, and so no gaps.
"""

from __future__ import annotations

import random
from collections.abc import Iterator
from concurrent.futures import Executor
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from paxos_engine.lab.lab import Lab, VariantLab
from paxos_engine.lab.shrink import Finding, client_violation, violation_of
from paxos_engine.lab.takeovers import play_random_branch
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.revisions.selection import CURRENT_REVISION
from paxos_engine.scenarios.model import DEFAULT_START, Setup
from paxos_engine.scenarios.parser import MAX_NODES
from paxos_engine.simulation.cut import LabError

LEADERS: Final = 3
CONTENDED_ACCEPTORS: Final = 3
ORDINARY_ACCEPTORS: Final = 5

RUNS_PER_CONTENDED_CHAIN: Final = 8
RUNS_PER_ORDINARY_CHAIN: Final = 2
RUNS_PER_ORDINARY_CHAIN_IF_STATEFUL: Final = 20
"""Five acceptors matter most for the rules of one instance, so other variants get fewer chains."""

CHAINS_PER_TASK: Final = 10

_STATEFUL_FIELDS: Final = ("acceptor", "leader", "client", "log", "election")


class ChainSearch(NamedTuple):
    """A number of chains of one kind, and the cluster in which they start."""

    start: Setup
    is_contended: bool
    chains: int

    def open_lab(self, variant: RuleSet) -> Lab:
        """Return the lab in which the chains start; `LabError` if it gets no primary."""
        return VariantLab(variant, self.start)

    def try_chain(self, start: Lab, seed: int, index: int) -> Finding | None:
        """Play one chain in a copy of `start`, and return its moves if they end in a violation.

        Raises:
            VariantRaised: the variant raised an exception.
        """
        lab = start.fork()
        rng = random.Random(f"{seed}/{index}")
        play_random_branch(lab, rng, violation_of, contended=self.is_contended)
        violation = violation_of(lab) or client_violation(lab)
        return Finding(lab.moves, violation) if violation else None

    def play(self, variant: RuleSet, seed: int, executor: Executor) -> Iterator[Finding | None]:
        """Yield the result of each chain in order, up to the first finding.

        Raises:
            VariantRaised: the variant raised an exception.
        """
        indexes = range(self.chains)
        batches = (indexes[first:][:CHAINS_PER_TASK] for first in indexes[::CHAINS_PER_TASK])
        for results in executor.map(partial(self._play_batch, variant, seed), batches):
            yield from results
            if results[-1] is not None:
                return

    def _play_batch(self, variant: RuleSet, seed: int, indexes: range) -> list[Finding | None]:
        start = self.open_lab(variant)
        results = []
        for index in indexes:
            found = self.try_chain(start, seed, index)
            results.append(found)
            if found is not None:
                break  # an exception in a later chain must not hide it
        return results


def chain_searches(rules: Rules, runs: int, quorums: Quorums | None = None) -> list[ChainSearch]:
    """Return the searches that go with `runs` random runs, in the cluster of `quorums` if given."""
    if quorums is not None and len(quorums.acceptors) > MAX_NODES["acceptors"]:
        return []
    is_stateful = any(getattr(rules, name) is not getattr(RIGHT, name) for name in _STATEFUL_FIELDS)
    runs_per_chain = RUNS_PER_ORDINARY_CHAIN_IF_STATEFUL if is_stateful else RUNS_PER_ORDINARY_CHAIN
    contended = ChainSearch(
        _start(CONTENDED_ACCEPTORS, quorums),
        is_contended=True,
        chains=runs // RUNS_PER_CONTENDED_CHAIN,
    )
    ordinary = ChainSearch(
        _start(ORDINARY_ACCEPTORS, quorums), is_contended=False, chains=runs // runs_per_chain
    )
    return [search for search in (contended, ordinary) if search.chains]


def _start(default_acceptors: int, quorums: Quorums | None) -> Setup:
    start = Setup(
        default_acceptors, LEADERS, timers=True, source=DEFAULT_START, revision=CURRENT_REVISION
    )
    if quorums is None:
        return start
    return replace(
        start, acceptors=len(quorums.acceptors), phase1=quorums.phase1, phase2=quorums.phase2
    )


def savable_branch(lab: Lab, finding: Finding) -> Lab | None:
    """Repeat a finding of `lab` from the start that a saved branch can name.

    That start has majorities, and the built-in rules play its opening. Returns None if the moves
    do not end in the same violation there.
    """
    usual = Lab(lab.rules, acceptors=lab.config.acceptors, leaders=lab.config.leaders)
    if usual.config.quorums != lab.config.quorums:
        return None
    try:
        usual.go_to(finding.moves)
    except LabError:
        return None
    violation = violation_of(usual) or client_violation(usual)
    return usual if violation and violation.text == finding.violation.text else None
