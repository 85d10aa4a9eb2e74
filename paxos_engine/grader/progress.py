"""Tests whether a proposer can learn a value once it has a majority and a perfect network."""

import random
from itertools import product

from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.alone.rules import RuleChecker
from paxos_engine.grader.alone.search import NodeSearch
from paxos_engine.grader.alone.staging import Staging
from paxos_engine.grader.budget import MOVE_COST, Budget
from paxos_engine.grader.counterexample import (
    Counterexample,
    FaultModel,
    Found,
    Move,
    Run,
    confirm,
    serve_clients,
)
from paxos_engine.grader.log.runs import CLUSTER_SIZES, finish_log
from paxos_engine.grader.messages import TIMEOUT
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import RANKS, acceptor_names


def perfect_network_fault(program: Program, *, needs_all: bool = True) -> Counterexample | None:
    """Let each proposer run on its own with all of 3, 4 and 5 acceptors, or a majority of them."""
    for acceptors, rank in product((3, 4, 5), RANKS):
        alone = (f"L{rank}", *acceptor_names(acceptors if needs_all else acceptors // 2 + 1))
        if counterexample := confirm(
            program, Counterexample(Fault.STUCK, acceptors, max(2, rank), (), alone)
        ):
            is_stuck_log = program.is_log and counterexample.fault is Fault.STUCK
            return (
                (_invented_command(program) or counterexample) if is_stuck_log else counterexample
            )
    return None


def _invented_command(program: Program) -> Counterexample | None:
    """Test L2 for validity. Code that always proposes X is only stuck as L1, which gets X first."""
    run = Run(program, acceptors=3, proposers=2)
    serve_clients(run, ("L2", "A1", "A2"), timeouts=1)
    return run.counterexample() if run.fault is Fault.UNREQUESTED_COMMAND else None


def progress_run(nodes: NodeSearch, program: Program, seed: int, budget: Budget) -> None:
    """Stage a random walk in a cluster, and test progress from a few points. Raises `Found`."""
    if seed == 0 and (counterexample := lone_fault(program)):
        raise Found(counterexample)
    # These walks begin like those that have checked the rules, so their steps are memoised.
    limits = NodeBounds("L2", 4, rivals=4) if seed % 4 else NodeBounds("A1", 10)
    rng = random.Random(seed)
    length = (2, 4, 8, 12, 12)[seed % 5]
    peers, walk = nodes.walk(limits, rng, budget, length)
    run = Staging(peers, walk, rng).play()
    if counterexample := run.counterexample():
        raise Found(counterexample)
    # A majority that disagrees is the hardest, so the first such moment is always tried.
    disagreements = _disagreements(run)
    ends = rng.choices(range(len(run.played) + 1), k=2) + list(disagreements)[:1]
    for end in ends:
        moves = run.moves[:end]
        alone = _choose_survivors(run, moves, disagreements.get(end, []), rng)
        if counterexample := confirm(
            program, Counterexample(Fault.STUCK, len(run.acceptors), 3, moves, alone)
        ):
            raise Found(counterexample)
        budget.charge(MOVE_COST * (2 * end + len(run.played)))


def _disagreements(run: Run) -> dict[int, list[str]]:
    """Return acceptors whose latest votes differ in their value, by the number of moves made."""
    latest: dict[str, str] = {}
    disagreements = {}
    for count, (move, _, step, _) in enumerate(run.played, 1):
        for message in step.messages:
            if message.kind == "accepted":
                latest[move.node] = message.value
        voter_by_value = {value: name for name, value in latest.items()}
        if len(voter_by_value) > 1:
            disagreements[count] = list(voter_by_value.values())
    return disagreements


def _choose_survivors(
    run: Run, moves: list[Move], preferred: list[str], rng: random.Random
) -> tuple[str, ...]:
    """Choose a proposer, mostly the last to move, and a majority that begins with `preferred`."""
    active = [move.node for move in moves if move.node in run.proposers]
    proposer = active[-1] if active and rng.random() < 0.6 else rng.choice(run.proposers)
    candidates = dict.fromkeys([*preferred, *rng.sample(run.acceptors, run.majority)])
    majority = list(candidates)[: run.majority]
    return (proposer, *sorted(majority))


def lone_leader_run(
    program: Program, model: FaultModel, seed: int, *, progress: bool
) -> Counterexample | None:
    """Let a leader without rivals serve its clients, perhaps after a crash of all nodes."""
    if progress and seed == 0 and (counterexample := lone_fault(program)):
        return counterexample
    rng = random.Random(seed)
    run = Run(program, rng.choice(CLUSTER_SIZES), len(RANKS), model)
    return finish_log(run, rng.choice(run.proposers), 1, rng, progress=progress)


def lone_fault(program: Program) -> Counterexample | None:
    """Test a proposer without rivals: in each size of cluster, and with numbers that break `is`."""
    if counterexample := perfect_network_fault(program, needs_all=False) or perfect_network_fault(
        program
    ):
        return counterexample
    lost = [Move("L1", "", TIMEOUT)] * RuleChecker(program, 3).timeouts_to_large_numbers()
    counterexample = confirm(program, Counterexample(Fault.STUCK, 3, 2, lost, ("L1", "A1", "A2")))
    # Code that keeps all these attempts may only exceed our limit on its size.
    return counterexample if counterexample and counterexample.fault is Fault.STUCK else None
