"""Counterexamples of the exhaustive search: reconstruction, description and replay."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations, permutations
from typing import NamedTuple

from paxos_engine.roles.messages import Accept, Accepted
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.simulation.moves import Bounds, Moves, State
from paxos_engine.simulation.steps import Act, Deliver, Input, Letter, RoleSteps


class Turn(NamedTuple):
    """One node's turn in a counterexample: its inputs in order, and the messages it sent.

    An echo sends a message without changing the node's state.
    """

    node: str
    inputs: tuple[Input, ...]
    sent: tuple[Letter, ...] = ()
    is_echo: bool = False


@dataclass(frozen=True, slots=True)
class Path:
    """The turns from the initial state to a state in which two values can be learned.

    Args:
        bounds: the bounds of the search.
        turns: the turns, including echoes whose messages are delivered later.
        learning: final turns in which two leaders receive votes and learn different values.
        length: the search depth, which counts neither echoes nor `learning`.
    """

    bounds: Bounds
    turns: tuple[Turn, ...]
    learning: tuple[Turn, ...]
    length: int


def path_through(moves: Moves, states: Sequence[State]) -> Path:
    """Reconstruct the turns that connect a sequence of canonical states.

    This undoes the symmetry reduction, so that each acceptor keeps one name throughout.
    """
    walk = _Walk(moves, states[0])
    for wanted in states[1:]:
        walk.go_to(wanted)
    return Path(moves.bounds, walk.needed(), walk.learning(), len(states) - 1)


class _Walk:
    """Rebuilds a counterexample turn by turn.

    Args:
        moves: the transition relation.
        start: the initial state.
    """

    def __init__(self, moves: Moves, start: State) -> None:
        self._moves = moves
        self._here = start
        self._turns: list[Turn] = []
        self._said = dict.fromkeys(moves.shape.acceptor_names, 0)

    def go_to(self, wanted: State) -> None:
        """Append the turn that reaches `target`, up to a permutation of the acceptors."""
        canonical = self._moves.canonical
        there, turn = next(x for x in self._possible() if canonical(x[0]) == wanted)
        self._here = there
        self._turns.append(turn)
        if turn.node in self._said:
            self._note(turn)
        self._turns += self._echoes()

    def needed(self) -> tuple[Turn, ...]:
        """Return the turns so far, without echoes whose messages are never delivered."""
        kept: list[Turn] = []
        heard: set[tuple[str, object]] = set()
        for turn in reversed(self._turns):
            if turn.is_echo and not any((turn.node, m) in heard for _, m in turn.sent):
                continue
            kept.append(turn)
            heard |= {(x.sender, x.message) for x in turn.inputs if isinstance(x, Deliver)}
        return tuple(kept[::-1])

    def learning(self) -> tuple[Turn, ...]:
        """Return two turns in which different leaders learn different values from votes."""
        for one, other in combinations(self._moves.learnable(self._here), 2):
            if one[1] != other[1]:
                for learners in permutations(self._moves.shape.leader_names, 2):
                    turns = [self._learns(learners[0], *one), self._learns(learners[1], *other)]
                    if all(turn.inputs for turn in turns):
                        return tuple(turns)
        return ()

    def _learns(self, leader: str, number: ProposalNumber, value: Value) -> Turn:
        """Return a turn in which `leader` learns `value`; it has no inputs if impossible."""
        accept = Accept(number, 1, value, 0)
        inputs: list[Input] = []
        if leader != number.leader:
            inputs.append(Deliver(number.leader, accept))
        elif not self._remembers(leader, accept):
            return Turn(leader, ())
        voters = self._moves.votes_by_number(self._here)[number]
        vote = Accepted(number, ((1, 1),))
        heard = self._moves.votes_to_learn(number, value, voters)
        return Turn(leader, (*inputs, *(Deliver(voter, vote) for voter in heard)))

    def _remembers(self, leader: str, accept: Accept) -> bool:
        """Return whether `leader` still holds `accept` as its proposal for that number."""
        for turn in reversed(self._turns):
            if turn.node == leader:
                proposed = [m for _, m in turn.sent if isinstance(m, Accept)]
                if any(m.number == accept.number for m in proposed):
                    return accept in proposed
                if Act.CRASH in turn.inputs:
                    return False
        return False

    def _possible(self) -> Iterator[tuple[State, Turn]]:
        """Yield (next state, turn) for every turn that is possible in the current state."""
        moves, here = self._moves, self._here
        leaders, *acceptors = here
        for position, name in enumerate(moves.shape.acceptor_names):
            before = moves.acceptor(acceptors[position]).state
            for then, how in moves.acceptor_outcomes(acceptors[position], leaders).items():
                there = (*here[: position + 1], then, *here[position + 2 :])
                yield there, self._turn(name, moves.acceptor_steps, before, how)
        for which, name in enumerate(moves.shape.leader_names):
            before = moves.leaders(leaders)[which].state
            answers = [moves.to_leader[which](acceptor) for acceptor in acceptors]
            for others, how in moves.leader_outcomes(which, leaders, answers).items():
                there = (others, *[moves.settle(acceptor, others) for acceptor in acceptors])
                yield there, self._turn(name, moves.leader_steps[which], before, how)

    def _turn(self, name: str, steps: RoleSteps, state: int, how: Iterable[Input]) -> Turn:
        sent = 0
        for what in how:
            state, out = steps.step(state, what)
            sent |= out
        return Turn(name, tuple(how), tuple(self._moves.letters.of(sent)))

    def _echoes(self) -> list[Turn]:
        """Return the acceptors' new echoes: responses that leave their state unchanged."""
        moves = self._moves
        found = []
        for name, acceptor in zip(moves.shape.acceptor_names, self._here[1:], strict=True):
            state, sent = moves.acceptor(acceptor)
            for what in moves.claims(self._here[0]):
                then, out = moves.acceptor_steps.step(state, what)
                if then == state and out & sent & ~self._said[name]:
                    found.append(Turn(name, (what,), tuple(moves.letters.of(out)), True))
                    self._note(found[-1])
        return found

    def _note(self, turn: Turn) -> None:
        for letter in turn.sent:
            self._said[turn.node] |= self._moves.letters.bit(letter)
