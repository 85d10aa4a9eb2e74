"""Random runs of a cluster whose numbers are high and far apart, since many attempts fail.

One proposal gets only the vote of A1, and a later one is chosen by A2 and A3. From then on, a
proposer that hears from A1 and A2 does harm if it compares their reports wrongly, or if it has come
back to the number of the chosen proposal.
"""

import random
from collections.abc import Iterable, Sequence
from typing import Final

from paxos_engine.grader.alone.rules import MAX_WAITS
from paxos_engine.grader.counterexample import FaultModel, Move, Run
from paxos_engine.grader.messages import CRASH, NO_OP, TIMEOUT, Number
from paxos_engine.grader.program import Program
from paxos_engine.grader.serial_runs import PromptedRun, of_kind
from paxos_engine.grader.steps import RANKS

MAX_CLIMB: Final = 40
"""The most attempts that fail in a row. It bounds the jumps and the digits that a run can show."""

MAX_TRIES: Final = 3 * MAX_CLIMB
"""How often a proposer may prepare to outbid the others. It may ignore nacks, and count up."""

_WITNESSES: Final = ("A1", "A2")
_CHOOSERS: Final = ("A2", "A3")


class LongRun(PromptedRun):
    """One such run, with three acceptors."""

    def __init__(self, program: Program, model: FaultModel, rng: random.Random) -> None:
        super().__init__(Run(program, 3, len(RANKS), model), rng, is_log=program.is_log)

    def play(self) -> Run:
        """Get the two proposals their votes, and then try both kinds of harm."""
        run, rng = self._run, self._rng
        first, second = rng.sample(run.proposers, 2)
        self._climb(first)
        run.play(_sent_to(["A1"], self._lead(first, _WITNESSES)))
        self._climb(second if rng.random() < 0.3 else first)
        if rng.random() < 0.5:  # an acceptor that compares text takes round 2 for higher than 10
            self._prepare(second, [])
        chosen = _sent_to(_CHOOSERS, self._lead(second, _CHOOSERS))
        run.play(chosen)
        if chosen:
            witnesses = rng.sample(_WITNESSES, 2)
            self._contradict(chosen, self._repeat(second, chosen[-1].message.number, witnesses))
            self._contradict(chosen, self._lead(rng.choice(run.proposers), witnesses))
        return run

    def _climb(self, proposer: str) -> None:
        """Let attempts fail: their prepares are lost, or two proposers outbid each other."""
        run, rng = self._run, self._rng
        crash_rate = rng.choice((0, 0, 0.3, 1))
        rival = rng.choice([name for name in run.proposers if name != proposer])
        is_duel = rng.random() < 0.3
        # Ten has a weight of its own, since "9" against "10" is the commonest mistake.
        attempts = rng.choice((1, 2, 10, rng.randint(0, 12), rng.randint(0, MAX_CLIMB)))
        for _ in range(attempts):
            if rng.random() < crash_rate:
                run.play([Move(proposer, "", CRASH)])
            if is_duel:
                numbers = [self._outbid(name, _WITNESSES) for name in (rival, proposer)]
                if numbers == [None, None]:  # more of this would only spend the budget
                    break
            else:
                self._prepare(proposer, [])

    def _prepare(self, proposer: str, sent: list[Move]) -> list[Move]:
        """Return the latest prepares in `sent`, or else prompt a proposer for more of them.

        Timeouts come first, to spare the commands. A copy of a prepare on its way does not count.
        """
        for _ in range(MAX_WAITS):
            if any(self._run.network[move] == 1 for move in of_kind(sent, "prepare")):
                break
            sent = self._run.play([Move(proposer, "", TIMEOUT)])
        prepares = self._prompt(proposer, "prepare", sent)
        return [move for move in prepares if move.message == prepares[-1].message]

    def _outbid(self, proposer: str, acceptors: Sequence[str]) -> Number | None:
        """Return a number of a proposer that these acceptors have promised. It hears only nacks."""
        run = self._run
        sent: list[Move] = []
        for _ in range(MAX_TRIES):
            prepares = _sent_to(acceptors, self._prepare(proposer, sent))
            if not prepares:
                break
            answers = run.play(prepares)
            if len(of_kind(answers, "promise")) >= len(acceptors):
                return prepares[0].message.number
            sent = run.play(of_kind(answers, "nack"))
        return None

    def _lead(self, proposer: str, acceptors: Sequence[str]) -> list[Move]:
        """Lead a proposer through phase 1 with these acceptors, and return its accepts."""
        number = self._outbid(proposer, acceptors)
        return [] if number is None else self._propose(proposer, number, acceptors)

    def _propose(self, proposer: str, number: Number, senders: Sequence[str]) -> list[Move]:
        """Deliver the promises of a number in the order of `senders`, and return the accepts."""
        promises = {
            move.sender: move
            for move in _sent_to([proposer], self._run.network)
            if move.message.matches("promise", number)
        }
        sent = self._run.play(promises[name] for name in senders if name in promises)
        accepts = self._prompt(proposer, "accept", sent) if promises else []
        if accepts and all(move.message.value == NO_OP for move in accepts):  # it needs a command
            accepts += self._prompt(proposer, "accept", [])
        return accepts

    def _repeat(self, proposer: str, number: Number, senders: Sequence[str]) -> list[Move]:
        """Set a proposer back, and return its accepts if it comes to `number` again."""
        run = self._run
        sent = self._set_back(proposer)
        is_heard = self._rng.random() < 0.5  # by A1, whose nack may cause the same jump as before
        for _ in range(MAX_CLIMB):
            prepares = _sent_to(["A1"], self._prepare(proposer, sent))
            if not prepares or prepares[0].message.number > number:
                break
            if prepares[0].message.number == number:
                run.play(prepares)
                return self._propose(proposer, number, senders)
            sent = run.play(of_kind(run.play(prepares), "nack")) if is_heard else []
        return []

    def _set_back(self, proposer: str) -> list[Move]:
        """Give a proposer a crash or a late nack, and return what it sends."""
        run, rng = self._run, self._rng
        if rng.random() < 0.25:
            prepares = of_kind(_sent_to(["A1"], run.network), "prepare")
            run.play([move for move in prepares if move.sender == proposer][:1])  # for a low nack
            if nacks := of_kind(_sent_to([proposer], run.network), "nack"):
                return run.play([rng.choice(nacks)])
        return run.play([Move(proposer, "", CRASH)])

    def _contradict(self, chosen: list[Move], accepts: list[Move]) -> None:
        """Deliver accepts if they differ from the chosen ones, and then all votes."""
        values = {move.message.slot: move.message.value for move in chosen}
        if any(values.get(sent.slot, sent.value) != sent.value for _, _, sent in accepts):
            self._run.play(accepts)
            self._run.play(of_kind(self._run.network, "accepted"))


def _sent_to(nodes: Sequence[str], moves: Iterable[Move]) -> list[Move]:
    return [move for move in moves if move.node in nodes]
