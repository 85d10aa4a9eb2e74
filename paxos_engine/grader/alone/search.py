"""Tries one node against all that its peers could send: every state, or random walks."""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cache, lru_cache
from typing import Final, NamedTuple

from paxos_engine.grader.alone.doubts import Doubts
from paxos_engine.grader.alone.peers import NodeBounds, Peers
from paxos_engine.grader.alone.rules import History, RuleChecker
from paxos_engine.grader.budget import MOVE_COST, TURN_COST, Budget
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import CRASH, INTEGER, RANKS, TIMEOUT
from paxos_engine.grader.story import FaultModel, Move

WALK_LENGTH: Final = 24
WALK_WEIGHTS: Final = {"crash": 2, "promise": 12, "accepted": 8, "nack": 2, "request": 10}
"""How likely each kind of move is in a random walk; 4 for the requests of proposers."""

COMPARED_TIMEOUTS: Final = 12
"""The timeouts within which the numbers of proposers that hear nothing are compared."""


class _Visit(NamedTuple):
    """A state of the node with its history, and the moves that first led to it."""

    state: int
    history: History
    moves: tuple[Move, ...] = ()


class NodeSearch:
    """The searches of single nodes. `states` counts those of the latest one."""

    def __init__(self, program: Program, model: FaultModel) -> None:
        self._program, self.model, self.doubts, self.states = program, model, Doubts(), 0
        self._rules = cache(lambda acceptors: RuleChecker(program, acceptors))
        self._peers = cache(lambda b: Peers(program, self._rules(b.acceptors), b, model))

    def run(self, bounds: NodeBounds, budget: Budget, report: Callable[[int, int], None]) -> None:
        """Visit every state, breadth first. Acceptors that a state knows nothing of are alike."""
        peers = self._peers(bounds)
        queue = [self._start(peers, budget)]
        seen: dict[object, list[frozenset[Move]]] = defaultdict(list)
        known = {peers.start: 0}  # how many acceptors a state may know of: the first by name
        for index, visit in enumerate(queue):
            self.states = len(queue)
            if index % 100 == 0:
                report(index, len(queue))
            stranger = f"A{known[visit.state] + 1}"
            tries = [
                (_swapped(visit, move.sender, stranger), move._replace(sender=stranger))
                if move.is_answer and move.sender > stranger
                else (visit, move)
                for move in peers.moves(visit.history)
            ]
            self._program.steps([visit.state], [move.input for _, move in tries])  # in one request
            for before, move in tries:
                if after := self._advance(peers, before, move, budget):
                    known.setdefault(after.state, known[visit.state] + (move.sender == stranger))
                    # To have heard more only narrows what may come, and excuses more.
                    others = seen[after.state, after.history.sent]
                    if not any(heard <= after.history.heard for heard in others):
                        others.append(after.history.heard)
                        queue.append(after)

    def walk(
        self, limits: NodeBounds, rng: random.Random, budget: Budget, length: int = WALK_LENGTH
    ) -> tuple[Peers, list[Move]]:
        """Give any node of a kind random moves, in any cluster; return those that had an effect."""
        rules, starts = self._rules(3), [0, 0, 0, 1, 1, 8]
        if any(number[1] == INTEGER for number in rules.numbers(1, 1)):
            starts += [rules.timeouts_to_large_numbers()] * 2
        bounds = replace(limits, lost=rng.choice(starts))
        if not limits.is_acceptor:
            size, rivals = rng.choice((2, 3, 3, 3, 4, 5)), rng.choice((0, 1, limits.rivals))
            bounds = replace(bounds, node=f"L{rng.choice(RANKS)}", acceptors=size, rivals=rivals)
        peers = self._peers(bounds)
        visit = self._start(peers, budget)
        # An acceptor that got all numbers would soon refuse everything.
        numbers = [number for number, _ in peers.attempts if limits.is_acceptor]
        unused: set[object] = {number for number in numbers if rng.random() < 0.5}
        # Each walk does without some faults, as in swarm testing.
        unused |= {kind for kind in ("crash", "nack") if rng.random() < 0.5}
        withholds_majority = rng.random() < 0.7  # of votes, after which any learn would be right
        for _ in range(length):
            moves = [m for m in peers.moves(visit.history) if unused.isdisjoint(m.message[:2])]
            budget.charge(MOVE_COST * 2)
            after = moves and self._advance(peers, visit, _pick(moves, visit, rng), budget)
            if after and not (withholds_majority and peers.rules.chosen(after.history)):
                visit = after
        return peers, [*peers.prefix, *visit.moves]

    def _start(self, peers: Peers, budget: Budget) -> _Visit:
        for rank in RANKS:
            for number, timeouts in peers.rules.numbers(rank, COMPARED_TIMEOUTS).items():
                moves = [Move(f"L{rank}", "", TIMEOUT)] * timeouts
                self.doubts.add_use(peers, moves, number, budget)
        return _Visit(peers.start, History())

    def _advance(self, peers: Peers, visit: _Visit, move: Move, budget: Budget) -> _Visit | None:
        """Return the visit after a move, unless that has no effect, fails or leaves the bounds."""
        budget.charge(TURN_COST)
        step = self._program.step(visit.state, move.input)
        if step.after == visit.state and not (step.sent or step.error):
            return None
        is_fresh = not visit.moves or visit.moves[-1].message == CRASH
        if move.message[0] == "request" and not (is_fresh or step.sent or step.error):
            return None  # it went to another slot or into a queue, of which there is no end
        history, breach = peers.rules.check(visit.history, move, step)
        if not peers.rules.is_possible(history):
            return None
        moves = (*visit.moves, move)
        if breach:
            self.doubts.add_breach(peers, moves, breach.rule, budget)
        for kind, number, *_ in sorted(history.sent - visit.history.sent):
            if kind in ("prepare", "accept"):
                self.doubts.add_use(peers, [*peers.prefix, *moves], number, budget)
        if step.error or len({message[1] for message in history.sent}) > peers.bounds.numbers:
            return None
        return _Visit(step.after, history, moves)


@lru_cache(maxsize=8)
def _swapped(visit: _Visit, one: str, other: str) -> _Visit:
    """Return a visit in whose past two acceptors have changed places."""
    names = {one: other, other: one}
    heard, moves = (
        [Move(node, names.get(sender, sender), message) for node, sender, message in each]
        for each in (visit.history.heard, visit.moves)
    )
    return _Visit(visit.state, History(frozenset(heard), visit.history.sent), tuple(moves))


def _pick(moves: Sequence[Move], visit: _Visit, rng: random.Random) -> Move:
    """Choose a kind of move, and mostly a new one, which often concerns the highest number."""
    latest = max((message[1] for message in visit.history.sent), default=None)
    has_proposed = any(message[:2] == ("accept", latest) for message in visit.history.sent)
    weights = WALK_WEIGHTS | {"timeout": 10 if has_proposed else 2}
    kinds = sorted({move.message[0] for move in moves})
    (kind,) = rng.choices(kinds, [weights.get(each, 4) for each in kinds])
    moves = [move for move in moves if move.message[0] == kind]
    heard = {(move.sender, move.message[:2]) for move in visit.history.heard}
    if rng.random() < 0.8:
        moves = [move for move in moves if (move.sender, move.message[:2]) not in heard] or moves
    current = [move for move in moves if move.message[1:2] == (latest,)]
    return rng.choice(current if current and rng.random() < 0.6 else moves)
