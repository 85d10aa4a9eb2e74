"""Collects the rules that single nodes break, and stages each way to break them."""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Sequence
from typing import Final, NamedTuple

from paxos_engine.grader.alone.peers import Peers
from paxos_engine.grader.alone.rules import History, Rule
from paxos_engine.grader.alone.staging import Staging
from paxos_engine.grader.budget import MOVE_COST, Budget
from paxos_engine.grader.steps import Number
from paxos_engine.grader.story import Found, Move, Run

MAX_BREACHES: Final = 100
MAX_STAGED: Final = 12
STAGINGS: Final = 24
"""For each rule, a search shortens so many breaches, and stages so many, each in so many runs."""


class Doubt(NamedTuple):
    """Moves in which a node breaks a rule, and the cluster that it believes to be in."""

    peers: Peers
    moves: tuple[Move, ...]


class Doubts:
    """The `shortest` known way to break each rule. Methods raise `Found` if one does harm."""

    def __init__(self) -> None:
        self.shortest: dict[Rule, Doubt] = {}
        self._seen: dict[tuple[Budget, Rule], list[Doubt]] = defaultdict(list)  # by search
        self._owners: dict[tuple[int, Number], tuple[Move, ...]] = {}
        self._rng = random.Random(0)

    def add_breach(self, peers: Peers, moves: Sequence[Move], rule: Rule, budget: Budget) -> None:
        """Note that the last of these moves, which follow the lost timeouts, breaks a rule."""
        spent = budget.spent
        if len(self._seen[budget, rule]) < MAX_BREACHES and (moves := _breach(peers, moves, rule)):
            for index in reversed(range(len(moves))):
                before, (move, *after) = moves[:index], moves[index:] or moves
                plain = [*before, move._replace(message=move.message[:2]), *after]
                fewer = _breach(peers, [*before, *after], rule)
                moves = fewer or _breach(peers, plain, rule) or moves
            self._add(Doubt(peers, (*peers.prefix, *moves)), rule, budget)
        budget.charge(spent - budget.spent)  # or a harmless doubt would cut the search short

    def add_use(self, peers: Peers, moves: Sequence[Move], number: Number, budget: Budget) -> None:
        """Note that a proposer uses a number after these moves. Another may have used it too."""
        first = self._owners.setdefault((peers.bounds.acceptors, number), tuple(moves))
        if first[0].node != moves[0].node and len(self._seen[budget, Rule.OWN_NUMBERS]) < 3:
            self._add(Doubt(peers, (*first, *moves)), Rule.OWN_NUMBERS, budget)

    def stage_again(self, budget: Budget) -> Run:
        """Stage one more run of any doubt, and return it if it does no harm."""
        doubts = self._rng.choice([each for each in self._seen.values() if each])
        run = Staging(*self._rng.choice(doubts), self._rng).play()
        if story := run.story():
            raise Found(story)
        budget.charge(MOVE_COST * 2 * len(run.played))
        return run

    def _add(self, doubt: Doubt, rule: Rule, budget: Budget) -> None:
        if len(doubt.moves) < len(self.shortest.setdefault(rule, doubt).moves):
            self.shortest[rule] = doubt
        seen = self._seen[budget, rule]
        is_due = doubt not in seen and len(set(seen)) < MAX_STAGED
        seen.append(doubt)
        runs = [Staging(*doubt, self._rng).play() for _ in range(STAGINGS if is_due else 0)]
        if stories := [story for run in runs if (story := run.story())]:
            raise Found(*stories)


def _breach(peers: Peers, cues: Sequence[Move], rule: Rule) -> list[Move]:
    """Make the moves, or the plainest like them; return them if the last one breaks the rule."""
    state, history, breach, moves = peers.start, History(), None, []
    for cue in cues:
        offered = (move for move in peers.moves(history) if move.sender == cue.sender)
        like = [move for move in offered if move.message[:2] == cue.message[:2]]
        if not like:
            return []
        moves.append(cue if cue in like else like[0])
        step = peers.program.step(state, moves[-1].input)
        state, (history, breach) = step.after, peers.rules.check(history, moves[-1], step)
    return moves if breach and breach.rule is rule else []
