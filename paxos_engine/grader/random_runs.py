"""Random runs that follow the protocol in outline: attempts that get partway, and faults."""

from __future__ import annotations

import random
from collections.abc import Iterable

from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import CRASH, TIMEOUT
from paxos_engine.grader.story import Move, Run, Story


def random_run(program: Program, seed: int) -> Story | None:
    """Play one run with 3 to 5 acceptors and 2 or 3 proposers; return its fault, if any."""
    rng = random.Random(seed)
    run = Run(program, rng.choice((3, 3, 3, 3, 4, 5)), rng.choice((2, 2, 3)))
    play_attempts(run, rng)
    return run.story()


def play_attempts(run: Run, rng: random.Random) -> None:
    """Continue a run with a few attempts of random proposers."""
    adversary = _Adversary(run, rng)
    for _ in range(rng.randint(2, 5)):
        adversary.attempt()


class _Adversary:
    """Decides the fate of messages. Each run uses only some kinds of fault, as in swarm testing."""

    def __init__(self, run: Run, rng: random.Random) -> None:
        self._run, self._rng = run, rng
        kinds = ("crash", "repeat", "stale answers", "votes", "late accept", "late accept")
        self._faults = {kind for kind in kinds if rng.random() < 1 / 3}

    def attempt(self) -> None:
        """Let a proposer time out, and take it through both phases with some of the acceptors."""
        run, rng = self._run, self._rng
        proposer, everyone = rng.choice(run.proposers), len(run.acceptors)
        quorum = everyone // 2 + 1
        sent = run.play([Move(proposer, "", TIMEOUT)])
        reached = rng.choice((quorum, quorum, quorum, everyone, quorum - 1))
        answers = self._deliver_to_some(sent, "prepare", reached)
        if self._uses("stale answers"):
            answers += [m for m in run.network if m.node == proposer and rng.random() < 0.5]
            rng.shuffle(answers)
        sent += self._deliver(answers)
        self._disturb()
        reached = rng.choice((quorum, quorum, quorum - 1, rng.randrange(quorum)))
        votes = self._deliver_to_some(sent, "accept", reached)
        if self._uses("stale answers"):
            votes += [m for m in run.network if m.node == proposer and m.message[0] == "accepted"]
        if self._uses("votes"):
            self._deliver(votes)
        self._disturb()

    def _uses(self, fault: str) -> bool:
        return fault in self._faults and self._rng.random() < 0.5

    def _deliver(self, moves: Iterable[Move]) -> list[Move]:
        return self._run.play([each for m in moves for each in [m] * (1 + self._uses("repeat"))])

    def _deliver_to_some(self, sent: list[Move], kind: str, count: int) -> list[Move]:
        names = self._rng.sample(self._run.acceptors, count)
        return self._deliver(m for a in names for m in sent if (m.node, m.message[0]) == (a, kind))

    def _disturb(self) -> None:
        run, rng = self._run, self._rng
        if self._uses("crash"):
            names = rng.sample([*run.states], rng.randint(1, min(3, len(run.states))))
            run.play([Move(name, "", CRASH) for name in names])
        if self._uses("late accept"):
            accepts = [move for move in run.network if move.message[0] == "accept"]
            late = rng.choice(accepts).message if accepts else None
            self._deliver([m for m in accepts if m.message == late and rng.random() < 0.6])
