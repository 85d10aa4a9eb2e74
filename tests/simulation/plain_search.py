"""A reference search without reductions: it takes every single step of every role.

No step is deferred or pruned, no states are merged, votes and heartbeats are delivered, and leaders
learn. It is feasible only for the smallest clusters, where it defines the states that the real
search must find.
"""

from collections.abc import Iterator
from typing import NamedTuple

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import Role
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import Accept, Accepted, Prepare
from paxos_engine.simulation.exhaustive.moves import Bounds, Moves, State
from paxos_engine.simulation.exhaustive.rolestate import needs_command
from paxos_engine.simulation.exhaustive.steps import (
    ACCEPTORS,
    LEADERS,
    Deliver,
    LocalEvent,
    PacketTable,
    RoleSteps,
    SearchInput,
    request_of,
)


class ObservableState(NamedTuple):
    """The observable part of a state: the acceptors' state and the proposals made."""

    acceptors: tuple[tuple[str, str, str], ...]
    proposed: frozenset[tuple[str, str]]


class Node(NamedTuple):
    """A role's state, and all messages that the node has sent."""

    state: int
    sent: int


Plain = tuple[Node, ...]


class PlainSearch:
    """Visits everything within some bounds; `counts_votes` delivers votes to leaders too."""

    def __init__(self, bounds: Bounds, *, counts_votes: bool = True) -> None:
        shape = bounds.shape
        self.bounds = bounds
        self.counts_votes = counts_votes
        self.names = (*shape.leader_names, *shape.acceptor_names)
        self.leaders = shape.leader_names
        self.packets = PacketTable()
        self.steps = [
            RoleSteps(shape, name, self.packets, crashes=bounds.crashes, counts_votes=True)
            for name in self.names
        ]

    def states(self) -> set[Plain]:
        start = tuple(Node(steps.start, 0) for steps in self.steps)
        seen = {start}
        todo = [start]
        while todo:
            for after in self._after(todo.pop()):
                if after not in seen:
                    seen.add(after)
                    todo.append(after)
        return seen

    def seen(self, state: Plain) -> ObservableState:
        roles = [steps.role(node.state) for steps, node in zip(self.steps, state, strict=True)]
        sent = [packet.message for node in state for packet in self.packets.decode(node.sent)]
        return ObservableState(
            tuple(sorted(held(role) for role in roles if isinstance(role, PaxosAcceptor))),
            frozenset((str(m.number), str(m.value)) for m in sent if isinstance(m, Accept)),
        )

    def _after(self, state: Plain) -> Iterator[Plain]:
        for position, node in enumerate(state):
            for what in self._inputs(position, state):
                then, sent = self.steps[position].step(node.state, what)
                after = Node(then, node.sent | sent)
                if after != node:
                    yield (*state[:position], after, *state[position + 1 :])

    def _inputs(self, position: int, state: Plain) -> Iterator[SearchInput]:
        me = self.names[position]
        role = self.steps[position].role(state[position].state)
        group = LEADERS if me in self.leaders else ACCEPTORS
        for sender, node in zip(self.names, state, strict=True):
            for packet in self.packets.decode(node.sent):
                vote = packet.message if isinstance(packet.message, Accepted) else None
                if packet.to not in (me, group):
                    continue
                if vote is None or (
                    self.counts_votes and not has_duplicate_vote(role, sender, vote)
                ):
                    yield Deliver(sender, packet.message)
        if self.bounds.crashes:
            yield LocalEvent.CRASH
        if isinstance(role, PaxosLeader):
            sent = self.packets.decode(state[position].sent)
            used = {m.number for _, m in sent if isinstance(m, Prepare)}
            claims = role.state is LeaderState.FOLLOWING and not role.log.knows(1)
            if claims and len(used) < self.bounds.rounds:
                yield LocalEvent.SUSPECT  # who knows instance 1 prepares others
            if needs_command(role):
                yield request_of(me)


def has_duplicate_vote(leader: Role, voter: str, vote: Accepted) -> bool:
    """Return whether a leader holds a vote twice; more copies would only lengthen its list."""
    assert isinstance(leader, PaxosLeader)
    record = leader.learner.records.get(1)
    proposal = record.proposals.get(vote.number) if record else None
    return proposal is not None and proposal.voters.count(voter) > 1


def held(acceptor: PaxosAcceptor) -> tuple[str, str, str]:
    protocol = acceptor._load(1)
    return (str(protocol.promised), str(protocol.accepted_number), str(protocol.accepted_value))


def seen_by_search(moves: Moves, state: State) -> ObservableState:
    """Return the observable part of a state of the real search."""
    roles = [moves.acceptor_steps.role(moves.acceptor(acceptor).state) for acceptor in state[1:]]
    return ObservableState(
        tuple(sorted(held(role) for role in roles if isinstance(role, PaxosAcceptor))),
        frozenset((str(number), str(value)) for number, value in moves.proposed(state[0])),
    )
