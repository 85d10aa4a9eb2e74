"""Every reachable state of a small cluster, one by one: no order of events breaks agreement.

A message, once sent, may be delivered at any later time, any number of times, or never: so the
messages are a set that only grows, and each step delivers one of them. That covers all orders,
all duplicates and all losses at once. The rules under test are the per-instance protocols
themselves; what is here is only the exploration.
"""

from collections.abc import Iterator
from itertools import permutations
from typing import NamedTuple

import pytest

from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol, PromiseReceived
from paxos_engine.roles.messages import Accept, AcceptedReport, Prepare
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ZERO, Command, ProposalNumber, Value
from paxos_engine.scenarios.wrong_rules.promises import AcceptsBelowPromise, ReportsPromised
from paxos_engine.scenarios.wrong_rules.value_choice import LastReplyOnly, OnlyMajorityReports
from tests.roles.stage import Disagreement

ACCEPTORS = ("A1", "A2", "A3")
QUORUMS = Quorums.majorities(ACCEPTORS)
NUMBERS = (ProposalNumber(1, 1), ProposalNumber(1, 2), ProposalNumber(2, 1))
OWN_VALUES = {n: Command("c", i, "xyz"[i]) for i, n in enumerate(NUMBERS)}
"""The value that each number's leader would like to see chosen."""


class Slot(NamedTuple):
    """The state of one acceptor."""

    promised: ProposalNumber = ZERO
    accepted: tuple[ProposalNumber, Value] | None = None


class State(NamedTuple):
    """The acceptors, and everything that was ever sent."""

    slots: tuple[Slot, ...] = (Slot(), Slot(), Slot())
    promises: frozenset[tuple[int, ProposalNumber, AcceptedReport | None]] = frozenset()
    accepts: frozenset[tuple[ProposalNumber, Value]] = frozenset()
    votes: frozenset[tuple[int, ProposalNumber, Value]] = frozenset()


class StateExplorer:
    """Walks through all states that the given rules can reach under the first `numbers`."""

    def __init__(
        self,
        numbers: int,
        acceptor: type[PaxosAcceptorProtocol] = PaxosAcceptorProtocol,
        leader: type[PaxosLeaderProtocol] = PaxosLeaderProtocol,
    ) -> None:
        self.numbers = NUMBERS[:numbers]
        self.acceptor = acceptor
        self.leader = leader

    def explore(self) -> set[State]:
        """Return every reachable state; raise `Disagreement` at the first bad one."""
        seen = {State()}
        todo = [State()]
        while todo:
            for after in self._steps(todo.pop()):
                # Acceptors differ in nothing but their name: one order of them is enough.
                canonical = _canonical(after)
                if canonical not in seen:
                    _check_agreement(canonical)
                    seen.add(canonical)
                    todo.append(canonical)
        return seen

    def _steps(self, state: State) -> Iterator[State]:
        for index in range(len(ACCEPTORS)):
            for number in self.numbers:
                yield from self._prepare(state, index, number)
            for number, value in state.accepts:
                yield from self._accept(state, index, number, value)
        for number in self.numbers:
            if all(number != sent for sent, _ in state.accepts):
                yield from self._propose(state, number)

    def _prepare(self, state: State, index: int, number: ProposalNumber) -> Iterator[State]:
        protocol = self.acceptor(1, *state.slots[index])
        if protocol.transition(Prepare(number, 1, 1, 1)):
            promise = (index, number, protocol.report())
            yield _with(state, index, protocol)._replace(promises=state.promises | {promise})

    def _accept(
        self, state: State, index: int, number: ProposalNumber, value: Value
    ) -> Iterator[State]:
        protocol = self.acceptor(1, *state.slots[index])
        if protocol.transition(Accept(number, 1, value, 0)):
            vote = (index, number, value)
            yield _with(state, index, protocol)._replace(votes=state.votes | {vote})

    def _propose(self, state: State, number: ProposalNumber) -> Iterator[State]:
        received = [(index, report) for index, n, report in state.promises if n == number]
        for quorum in permutations(received, QUORUMS.phase1):
            if len({index for index, _ in quorum}) < QUORUMS.phase1:
                continue
            protocol = self.leader(1, number, QUORUMS)
            for index, report in quorum:
                protocol.transition(PromiseReceived(ACCEPTORS[index], report))
            sent = (number, protocol.propose(OWN_VALUES[number]))
            yield state._replace(accepts=state.accepts | {sent})


def _with(state: State, index: int, protocol: PaxosAcceptorProtocol) -> State:
    accepted = None
    if protocol.accepted_number is not None and protocol.accepted_value is not None:
        accepted = (protocol.accepted_number, protocol.accepted_value)
    slots = list(state.slots)
    slots[index] = Slot(protocol.promised, accepted)
    return state._replace(slots=tuple(slots))


def _canonical(state: State) -> State:
    """Sort the acceptors by state and sent messages, so that symmetric states are equal."""
    marks = [
        (
            repr(state.slots[index]),
            sorted(repr(p[1:]) for p in state.promises if p[0] == index),
            sorted(repr(v[1:]) for v in state.votes if v[0] == index),
        )
        for index in range(len(ACCEPTORS))
    ]
    order = sorted(range(len(ACCEPTORS)), key=marks.__getitem__)
    new_index = {old: new for new, old in enumerate(order)}
    return State(
        tuple(state.slots[old] for old in order),
        frozenset((new_index[w], n, r) for w, n, r in state.promises),
        state.accepts,
        frozenset((new_index[w], n, v) for w, n, v in state.votes),
    )


def _check_agreement(state: State) -> None:
    chosen = {
        value
        for number, value in state.accepts
        if sum(1 for _, n, v in state.votes if (n, v) == (number, value)) >= QUORUMS.phase2
    }
    if len(chosen) > 1:
        raise Disagreement(f"both chosen: {sorted(map(str, chosen))}")


@pytest.fixture(scope="module")
def states() -> set[State]:
    """Return every state that two proposals can reach under the right rules."""
    return StateExplorer(numbers=2).explore()


def test_two_competing_proposals_keep_agreement_in_every_delivery_order(states: set[State]) -> None:
    everyone = [{v for _, _, v in s.votes} for s in states]
    assert any(len(voted) == 2 for voted in everyone), "the two proposals never competed"


def test_each_proposal_number_has_one_value_in_every_reachable_state(states: set[State]) -> None:
    for state in states:
        numbers = [number for number, _ in state.accepts]
        assert len(numbers) == len(set(numbers))


@pytest.mark.parametrize(
    "world",
    [
        pytest.param(StateExplorer(2, leader=LastReplyOnly), id="last reply only"),
        pytest.param(StateExplorer(2, leader=OnlyMajorityReports), id="only majority reports"),
        pytest.param(StateExplorer(2, acceptor=ReportsPromised), id="reports promised"),
        pytest.param(StateExplorer(2, acceptor=AcceptsBelowPromise), id="accepts below promise"),
    ],
)
def test_exhaustive_search_finds_disagreement_under_each_wrong_rule(world: StateExplorer) -> None:
    with pytest.raises(Disagreement):
        world.explore()
