"""Random runs of a whole cluster: a second opinion on safety, which knows nothing of the rules.

Uniformly random deliveries almost never choose two values, since that takes several attempts with
just the right majorities. So the adversary follows a plot. It leaves a value with a minority, lets
a rival get another one chosen, and then tells later attempts as little as they will go on with.
Each run uses only some kinds of fault, as in swarm testing.
"""

import copy
import random
from collections.abc import Iterable, Sequence
from typing import Final

from paxos_engine.grader.budget import MOVE_COST, Budget
from paxos_engine.grader.counterexample import (
    ALL_FAULTS,
    FaultModel,
    Found,
    Move,
    Run,
)
from paxos_engine.grader.messages import CRASH, TIMEOUT, Message
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import VALUES

FAULT_RATES: Final = {
    "acceptor crash": 0.3,
    "proposer crash": 0.2,
    "repeat": 0.2,
    "stale answers": 0.15,
    "late answers": 0.3,
    "late prepare": 0.25,
    "late accept": 0.2,
    "nacks": 0.2,
    "rival": 0.15,
    "votes": 0.3,
    "noise": 0.1,
    "high numbers": 0.05,
}
"""The share of runs that use each kind of fault."""

REHEARSALS: Final = (
    ("late answers",),
    ("late answers", "rival"),
    ("late answers", "nacks", "votes"),
    ("repeat", "votes"),
    ("rival", "votes"),
)
"""The faults with which a branch of the run makes the attempt that is to choose a value."""

CHALLENGES: Final = (
    (),
    ("repeat",),
    ("stale answers",),
    ("stale answers", "votes"),
    ("acceptor crash",),
    ("late prepare", "acceptor crash"),
    ("late accept",),
    ("late answers",),
    ("rival",),
    ("proposer crash",),
    ("proposer crash", "stale answers"),
    ("old nacks", "stale answers"),
)
"""The faults with which an attempt may try to overturn a chosen value."""

CHALLENGES_PER_RUN: Final = 5
MAX_OUTBIDS: Final = 12
MAX_STALE_ANSWERS: Final = 8
MAX_MOVES: Final = 400
"""A limit for code that sends very many messages."""


def safety_run(program: Program, seed: int, budget: Budget, model: FaultModel = ALL_FAULTS) -> None:
    """Play one run with 3 to 5 acceptors and 2 or 3 proposers. Raises `Found` at a fault."""
    _Adversary(program, random.Random(seed), budget, model).attack()


class _Adversary:
    """Decides the fate of every message of one run. Its methods raise `Found` at a fault."""

    def __init__(
        self, program: Program, rng: random.Random, budget: Budget, model: FaultModel
    ) -> None:
        self.run = Run(program, rng.choice((3, 3, 3, 4, 5)), rng.choice((2, 2, 3)), model)
        self._program = program
        self._rng = rng
        self._budget = budget
        self._proposer = ""  # of the latest attempt
        self.faults = self._draw_faults()
        self.fault_rate = 0.7
        self._interrupted: tuple[str, ...] = ()  # proposers that were left in phase 1

    # --- plots ---------------------------------------------------------------------------

    def attack(self) -> None:
        """Divide the acceptors, get a value chosen, and try to get another one chosen."""
        run = self.run
        rng = self._rng
        self._begin()
        for _ in range(rng.choice((0, 1, 1, 1, 1, 1, 1, 2, 2))):
            self.attempt(self._next_proposer(), rng.choice((0, 0, 1, *[run.majority - 1] * 2)))
        if self._sent("accepted") and not run.chosen and rng.random() < 0.6:
            self._branch(("stale answers", "votes")).mix_votes()
        self._branch(rng.choice(REHEARSALS)).attempt(self._next_proposer(), run.majority)
        self.attempt(self._next_proposer(), run.majority)
        if rng.random() < 0.25:
            self.attempt(self._next_proposer(), rng.choice((0, 0, 1, run.majority)))
        for faults in rng.sample(CHALLENGES, CHALLENGES_PER_RUN):
            self._branch(faults).challenge()
        votes = {move.message.number for move in self._sent("accepted")}
        if any(move.message.number not in votes for move in self._sent("accept")):
            self._branch(("late accept",)).challenge()
        for proposer in self._interrupted:
            self._branch(()).resume(proposer)

    def mix_votes(self) -> None:
        """Let a proposer try again, and get a majority of votes only with those of last time."""
        votes = self._sent("accepted")
        if self._rng.random() < 0.6:
            self._play(votes)
        self.attempt(votes[-1].node, self.run.majority - 1)

    def challenge(self) -> None:
        """Make one more attempt, mostly by a proposer that wants another value."""
        run = self.run
        rng = self._rng
        self._disturb()
        losers = [
            name
            for name, value in zip(run.proposers, VALUES, strict=False)
            if value not in run.chosen
        ]
        proposer = rng.choice(losers if losers and rng.random() < 0.8 else run.proposers)
        if self.faults & {"proposer crash", "old nacks"} and rng.random() < 0.7:
            proposer = self._proposer  # it may use its number again, for another value
        if self._uses("old nacks"):
            own = [move for move in self._sent("prepare") if move.sender == proposer]
            self._play(
                move
                for move in self._play(own[: len(run.acceptors)])
                if move.message.kind == "nack"
            )
            self._play([move for move in self._sent("nack") if move.node == proposer][:1])
        self.attempt(proposer, int("votes" in self.faults))

    def _begin(self) -> None:
        if "high numbers" in self.faults:  # so that they gain a digit during the run
            for name in self.run.proposers:
                self._play([Move(name, "", TIMEOUT)] * self._rng.choice((8, 9)))

    def _next_proposer(self) -> str:
        rivals = [name for name in self.run.proposers if name != self._proposer]
        return self._rng.choice(rivals if self._rng.random() < 0.85 else self.run.proposers)

    def attempt(self, proposer: str, voters: int) -> None:
        """Take a proposer through phase 1, and its proposal to this many acceptors."""
        run = self.run
        self._proposer = proposer
        known = len(run.network)
        if self._uses("proposer crash"):
            self._play([Move(self._proposer, "", CRASH)])
        self._phase_one(gives_up=not voters and not run.chosen and self._rng.random() < 0.5)
        self._branch().deliver_all_accepts()
        accepts = [move for move in list(run.network)[known:] if move.message.kind == "accept"]
        if accepts:
            self._phase_two(accepts[0], voters)
        if self._uses("late answers"):
            self.resume(proposer)
        if voters or not run.chosen:
            self._disturb()

    # --- the phases ----------------------------------------------------------------------

    def _phase_one(self, *, gives_up: bool) -> None:
        """Collect promises until the proposer proposes, first from those that know least."""
        rng = self._rng
        highest = max((move.message.number for move in self._sent("prepare")), default=None)
        outbids = rng.random() < 0.95
        asked = 0
        for _ in range(MAX_OUTBIDS):
            sent = self._play([Move(self._proposer, "", TIMEOUT)])
            if _has_accept(sent) or not sent:
                return
            is_low = highest is not None and sent[-1].message.number < highest
            if is_low and outbids and not self._uses("nacks"):
                continue
            names = self._by_ignorance(sent[-1])
            if rng.random() < 0.6:
                names[: self.run.majority] = self._shuffled(names[: self.run.majority])
            if self._uses("rival") and rng.random() < 0.6:
                names.insert(0, names.pop())
                self._outbid(sent[-1], names[0])
            if gives_up:
                self._interrupted += (self._proposer,)
                del names[rng.randrange(1, self.run.majority) :]
            asked += 1
            has_proposed = self._collect(sent[-1], names)
            if not self.run.chosen and rng.random() < 0.4:  # their answers stay on the way
                self._play(move for move in sent if self.run.network[move])
            if has_proposed or gives_up or not outbids or asked == 3:
                return

    def _collect(self, prepare: Move, names: Sequence[str]) -> bool:
        """Ask one acceptor after the other; return whether the proposer has proposed."""
        old = [
            move
            for move in self.run.network
            if move.node == prepare.sender and self.run.allows(move)
        ]
        uses_old = self._uses("stale answers")
        if uses_old and self._rng.random() < 0.7:  # one new promise is to complete the old ones
            earlier = [move for move in old if move.message.number != prepare.message.number]
            senders = [name for name in names[1:] if any(move.sender == name for move in earlier)]
            earlier = [move for move in earlier if move.sender in senders[: self.run.majority - 1]]
            if _has_accept(self._deliver(earlier[:MAX_STALE_ANSWERS])):
                return True
        for name in names:
            stale = [move for move in old if move.sender == name and uses_old]
            stale = self._shuffled(stale)[:2]
            sent = self._deliver(stale)
            if not _has_accept(sent):
                answers = self._deliver([prepare._replace(node=name)])
                # An old promise of the same number takes the place of the new answer.
                if not any(
                    move.message.matches("promise", prepare.message.number) for move in stale
                ):
                    sent += self._deliver(answers)
            if _has_accept(sent):
                return True
            if sent and sent[-1].message != prepare.message:  # it has begun again after a nack
                prepare = sent[-1]
            if self._uses("noise"):
                self._make_noise()
        return False

    def _phase_two(self, accept: Move, voters: int) -> None:
        """Deliver a proposal to some acceptors, and perhaps their answers to the proposer."""
        run = self.run
        rng = self._rng
        names = self._shuffled(run.acceptors)
        if rng.random() < 0.7:  # prefer those that have not voted, or else have not promised
            earlier = self._sent("accepted") or self._sent("promise")[1 - run.majority :]
            names.sort(key={move.sender for move in earlier}.__contains__)
        if self._uses("rival"):
            self._play([_prepare_for(accept)._replace(node=names[-1])])
            self._outbid(accept, names[-1])
            self._deliver(self._play([accept._replace(node=names[-1])]))
        hears = self._uses("votes")
        if self._uses("stale answers"):
            old = [move for move in self._sent("accepted") if move.node == accept.sender]
            self._deliver(self._shuffled(old)[:MAX_STALE_ANSWERS])
        for name in names[:voters]:
            answers = self._ask_for_vote(accept._replace(node=name))
            if hears:
                self._deliver(answers)

    def _ask_for_vote(self, accept: Move) -> list[Move]:
        """Deliver an accept. Some acceptors vote only for a number that they have promised."""
        step = self._program.step(self.run.states[accept.node], accept.input)
        if not any(message.kind == "accepted" for message, _ in step.sent):
            self._play([_prepare_for(accept)])
        return self._play([accept])

    def deliver_all_accepts(self) -> None:
        """Give every proposal its best chance to be chosen: from the lowest number up."""
        accepts = sorted(self._sent("accept"), key=lambda move: move.message.number)
        if len({move.message.value for move in accepts}) < 2:
            return
        if self._uses("late prepare"):
            self._play(reversed(self._sent("prepare")))
        if self._uses("acceptor crash"):
            self._play(Move(name, "", CRASH) for name in self.run.acceptors)
        for accept in accepts:
            if accept.message.value not in self.run.chosen:
                self._ask_for_vote(accept)

    # --- faults --------------------------------------------------------------------------

    def _disturb(self) -> None:
        """Make some of this run's faults, in any order."""
        run = self.run
        rng = self._rng
        kinds = ("late prepare", "late accept", "late answers", "acceptor crash", "noise")
        for kind in self._shuffled(list(filter(self._uses, kinds))):
            if kind == "acceptor crash":
                self._play(Move(name, "", CRASH) for name in run.acceptors if rng.random() < 0.8)
            elif kind == "late answers":
                self.resume(self._next_proposer())
            elif kind == "noise":
                self._make_noise()
            elif requests := self._sent(kind.removeprefix("late ")):
                late = rng.choice(requests[: -len(run.acceptors)] or requests).message
                self._play(move for move in requests if move.message == late and rng.random() < 0.8)

    def _outbid(self, request: Move, acceptor: str) -> None:
        """Let a rival's higher prepare reach one acceptor, which will then refuse a request."""
        rival = self._rng.choice([name for name in self.run.proposers if name != request.sender])
        for _ in range(MAX_OUTBIDS):
            sent = self._play([Move(rival, "", TIMEOUT)])
            if not sent or sent[-1].message.number > request.message.number:
                self._play(move for move in sent if move.node == acceptor)
                return

    def resume(self, proposer: str) -> None:
        """Deliver a proposer's latest prepare to the rest, and the answers that it has missed."""
        prepares = [move for move in self._sent("prepare") if move.sender == proposer]
        again = self._uses("repeat")
        latest = prepares[-len(self.run.acceptors) :]
        self._play(move for move in latest if again or self.run.network[move] > 0)
        missed = [
            move
            for move, copies in self.run.network.items()
            if move.node == proposer and (again or copies > 0)
        ]
        missed = self._shuffled(missed[-MAX_STALE_ANSWERS:])
        if self._rng.random() < 0.5:
            missed.sort(key=lambda move: move.message.kind != "nack")
        sent = self._play(missed)
        if sent and sent[-1].message.kind == "prepare":  # it has begun again after a nack
            self._collect(sent[-1], self._by_ignorance(sent[-1]))
        if sent:
            self._branch().deliver_all_accepts()

    def _make_noise(self) -> None:
        """Make moves without any plan, for the faults that no plot foresees."""
        run = self.run
        rng = self._rng
        for _ in range(rng.randint(1, 6)):
            moves = list(run.network)[-rng.choice((4, 12, MAX_MOVES)) :]
            moves.append(Move(rng.choice(run.proposers), "", TIMEOUT))
            moves.append(Move(rng.choice(list(run.states)), "", CRASH))
            self._play([rng.choice(moves)])

    def _draw_faults(self) -> set[str]:
        return {kind for kind, rate in FAULT_RATES.items() if self._rng.random() < rate}

    def _uses(self, fault: str) -> bool:
        return fault in self.faults and self._rng.random() < self.fault_rate

    # --- moves ---------------------------------------------------------------------------

    def _branch(self, faults: Iterable[str] | None = None) -> _Adversary:
        """Return an adversary for a copy of the run. With `faults`, it always makes just those."""
        branch = copy.copy(self)
        branch.run = copy.copy(self.run)
        for name in ("network", "states", "played", "chosen", "learners", "voters"):
            setattr(branch.run, name, getattr(self.run, name).copy())
        if faults is not None:
            branch.faults = set(faults)
            branch.fault_rate = 1
        return branch

    def _play(self, moves: Iterable[Move]) -> list[Move]:
        run = self.run
        made = len(self.run.played)
        sent = run.play(list(moves)[: max(0, MAX_MOVES - made)])
        if counterexample := run.counterexample():
            raise Found(counterexample)
        self._budget.charge(MOVE_COST * (len(run.played) - made))
        return sent

    def _deliver(self, moves: Sequence[Move]) -> list[Move]:
        """Deliver messages, perhaps each as often as a majority has members."""
        times = self.run.majority if moves and self._uses("repeat") else 1
        return self._play(move for move in moves for _ in range(times))

    def _sent(self, kind: str) -> list[Move]:
        return [move for move in self.run.network if move.message.kind == kind]

    def _by_ignorance(self, prepare: Move) -> list[str]:
        """Return the acceptors by how well their answers to a prepare would hide a chosen value."""
        run = self.run

        def knowledge(name: str) -> tuple[object, ...]:
            step = self._program.step(run.states[name], prepare.message)
            reports = [message for message in step.messages if message.kind == "promise"]
            if not reports or not reports[0].value:
                return (1 if run.chosen else 0,)
            report = reports[0]
            return (2 if report.value in run.chosen or not run.chosen else 0, report.voted)

        names = self._shuffled(run.acceptors)
        return names if self._rng.random() < 0.1 else sorted(names, key=knowledge)

    def _shuffled[T](self, items: Sequence[T]) -> list[T]:
        return self._rng.sample(items, len(items))


def _prepare_for(accept: Move) -> Move:
    return accept._replace(message=Message("prepare", accept.message.number))


def _has_accept(moves: Iterable[Move]) -> bool:
    return any(move.message.kind == "accept" for move in moves)
