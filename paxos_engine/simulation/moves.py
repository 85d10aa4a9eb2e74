"""The transition relation of the exhaustive search, with its state-space reductions.

The network is a set that only grows. A sent message may arrive at any later time, any number of
times, or never, which models loss, duplication and reordering. All reductions follow from this and
from the roles being deterministic.

*Silent steps are deferred.* No other node can observe a step that sends nothing new, and its input
stays available. So one *turn* of a node is any number of silent steps, followed by one step that
sends a new message.

*Echoes are eager.* An echo sends a new message without changing its node (a nack, or a repeated
promise). It disables no other step, so it is taken as early as possible.

*Obsolete messages are dropped.* A response for a number that its leader has abandoned, or a promise
for a number that the leader has already proposed under, has no effect.

*Votes are counted, not delivered.* A leader that learns the value stops proposing, so delivering
votes only removes turns. Instead, `learnable` asks the leaders' own protocol in every state which
values they would learn.

*Subsumed outcomes are dropped.* If one outcome of a turn reaches another by silent steps, only the
first is kept.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from typing import NamedTuple, TypeAlias

from paxos_engine.roles.assembly import RIGHT, Rules, Shape
from paxos_engine.roles.election import Standing
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leader_protocol import AcceptedHeard, AcceptSeen, ProposalState
from paxos_engine.roles.messages import Accept, Accepted, Heartbeat, Nack, Prepare, Promise
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.simulation.rolestate import has_proposed, hears_promises, needs_command
from paxos_engine.simulation.steps import (
    ACCEPTORS,
    LEADERS,
    Act,
    Deliver,
    Input,
    Letter,
    Letters,
    Numbers,
    RoleSteps,
    request_of,
)


@dataclass(frozen=True, slots=True)
class Bounds:
    """The limits of an exhaustive search, which covers a single instance.

    Args:
        acceptors: the number of acceptors.
        leaders: the number of leaders; each proposes the command of its own client.
        rounds: the number of proposal numbers that each leader may use.
        mode: "multi" or "classic".
        rules: the classes that implement the roles.
        crashes: whether any node may crash at any time and recover from its disk.
    """

    acceptors: int = 3
    leaders: int = 2
    rounds: int = 2
    mode: str = "multi"
    rules: Rules = RIGHT
    crashes: bool = False

    @property
    def shape(self) -> Shape:
        """The protocol configuration for these bounds."""
        return Shape(
            leaders=self.leaders,
            acceptors=self.acceptors,
            clients=self.leaders,
            mode=self.mode,
            rules=self.rules,
        )


class Spoken(NamedTuple):
    """A node in the search: its role's state id, and a bitset of all messages it has sent."""

    state: int
    sent: int


State: TypeAlias = tuple[int, ...]
"""A cluster state: one id for all leaders together, then one id per acceptor."""

Outcomes: TypeAlias = dict[Spoken, tuple[Input, ...]]
"""Maps each possible result of a turn to the inputs that produce it."""


class Moves:
    """Computes and memoises the turns that the nodes of a cluster can take.

    A cluster state is a tuple of interned ids. With `symmetric`, the acceptor ids are sorted. This
    is sound because acceptors differ only in name, no leader state between turns names an acceptor
    (asserted with `RoleSteps.is_symmetric`), and an acceptor's messages are part of its state.
    Permuting acceptors thus preserves turns and verdicts, and one state per orbit suffices (Clarke,
    Enders, Filkorn, Jha: "Exploiting Symmetry in Temporal Logic Model Checking").

    Args:
        bounds: the cluster size and other limits.
        symmetric: whether to merge states that differ only by a permutation of acceptors.
    """

    def __init__(self, bounds: Bounds, symmetric: bool = True) -> None:
        shape = bounds.shape
        self.bounds = bounds
        self.shape = shape
        self.symmetric = symmetric
        self.letters = Letters()
        self.leader_steps = [self._steps(name) for name in shape.leader_names]
        self.acceptor_steps = self._steps(shape.acceptor_names[0])
        # Use the leaders' quorums, which a wrong rule may have changed.
        self._quorums = _leader(self.leader_steps[0], self.leader_steps[0].start).quorums
        self._forgets = bounds.rules.leader is not PaxosLeader  # old replies may matter
        self._spoken = Numbers[Spoken]()
        self._leaders = Numbers[tuple[int, ...]]()
        self._acceptor_turns: dict[tuple[int, int], list[int]] = {}
        self._leader_turns: dict[tuple[int, ...], list[int]] = {}
        self._settled: dict[tuple[int, int], int] = {}
        self._verdicts: dict[tuple[int, ...], bool] = {}
        self.to_leader = [cache(self._to(name)) for name in shape.leader_names]
        self.votes = cache(self._to(LEADERS))
        self.numbers_used = cache(self._count_numbers)

    def _steps(self, name: str) -> RoleSteps:
        crashes = self.bounds.crashes
        return RoleSteps(self.shape, name, self.letters, crashes=crashes, counts_votes=False)

    @property
    def start(self) -> State:
        """The initial state, in which no message has been sent."""
        leaders = [self._spoken.of(Spoken(steps.start, 0)) for steps in self.leader_steps]
        acceptor = self._spoken.of(Spoken(self.acceptor_steps.start, 0))
        return (self._leaders.of(tuple(leaders)), *[acceptor] * len(self.shape.acceptor_names))

    def canonical(self, state: State) -> State:
        """Return the representative of `state` under permutations of the acceptors."""
        return (state[0], *sorted(state[1:])) if self.symmetric else state

    def after(self, state: State) -> Iterator[State]:
        """Yield every state that one turn leads to, some of them more than once."""
        leaders, *acceptors = state
        for position, acceptor in enumerate(acceptors):
            if self.symmetric and position and acceptors[position - 1] == acceptor:
                continue
            for then in self._acceptor_turn(acceptor, leaders):
                yield self._with(state, position, then)
        for which in range(len(self.leader_steps)):
            for others in self._leader_turn(which, leaders, acceptors):
                yield self.canonical((others, *[self.settle(a, others) for a in acceptors]))

    def _with(self, state: State, position: int, acceptor: int) -> State:
        new = (*state[: position + 1], acceptor, *state[position + 2 :])
        return self.canonical(new)

    def agrees(self, state: State) -> bool:
        """Return whether at most one value can be learned from the votes in `state`."""
        key = (state[0], *sorted(self.votes(acceptor) for acceptor in state[1:]))
        known = self._verdicts.get(key)
        if known is None:
            known = self._verdicts[key] = len({value for _, value in self.learnable(state)}) < 2
        return known

    def learnable(self, state: State) -> list[tuple[ProposalNumber, Value]]:
        """Return every (number, value) that a leader could learn from the votes in `state`."""
        votes = self.votes_by_number(state)
        found = []
        for number, value in self.proposed(state[0]):
            if self.votes_to_learn(number, value, votes[number]):
                found.append((number, value))
        return found

    def votes_to_learn(
        self, number: ProposalNumber, value: Value, voters: Iterable[str]
    ) -> list[str]:
        """Return a sequence of `voters` whose votes make a leader learn `value`, or []."""
        proposal = self.bounds.rules.leader_protocol(1, number, self._quorums)
        proposal.transition(AcceptSeen(value))
        heard: list[str] = []
        for voter in [*voters] * self._quorums.phase2:  # votes may be duplicated
            heard.append(voter)
            if proposal.transition(AcceptedHeard(voter)) is ProposalState.CHOSEN:
                return heard
        return []

    def proposed(self, leaders: int) -> list[tuple[ProposalNumber, Value]]:
        """Return every (number, value) that the leaders have proposed."""
        sent = [m for node in self.leaders(leaders) for _, m in self.letters.of(node.sent)]
        return list(dict.fromkeys((m.number, m.value) for m in sent if isinstance(m, Accept)))

    def votes_by_number(self, state: State) -> dict[ProposalNumber, list[str]]:
        """Return the acceptors that have voted for each number."""
        found: dict[ProposalNumber, list[str]] = defaultdict(list)
        for name, acceptor in zip(self.shape.acceptor_names, state[1:], strict=True):
            for _, message in self.letters.of(self.votes(acceptor)):
                assert isinstance(message, Accepted)
                found[message.number].append(name)
        return found

    # --- looking up ids -------------------------------------------------------------------

    def leaders(self, number: int) -> list[Spoken]:
        """Return the state of each leader, given their combined id."""
        return [self._spoken[each] for each in self._leaders[number]]

    def acceptor(self, number: int) -> Spoken:
        """Return the state of an acceptor, given its id."""
        return self._spoken[number]

    # --- the turns of acceptors --------------------------------------------------------------

    def acceptor_outcomes(self, acceptor: int, leaders: int) -> dict[int, tuple[Input, ...]]:
        """Map each state id that an acceptor can reach in one turn to that turn's inputs."""
        inputs: list[Input] = [*self.claims(leaders)]
        if self.bounds.crashes:
            inputs.append(Act.CRASH)
        node = self._spoken[acceptor]
        outcomes, _ = self._turns(self.acceptor_steps, node, inputs)
        found: dict[int, tuple[Input, ...]] = {}
        for then, how in outcomes.items():
            settled = self.settle(self._spoken.of(then), leaders)
            if settled != acceptor:
                found.setdefault(settled, how)
        return found

    def _acceptor_turn(self, acceptor: int, leaders: int) -> list[int]:
        key = (acceptor, leaders)
        known = self._acceptor_turns.get(key)
        if known is None:
            known = self._acceptor_turns[key] = [*self.acceptor_outcomes(acceptor, leaders)]
        return known

    def claims(self, leaders: int) -> list[Deliver]:
        """Return the prepares and accepts that can be delivered to an acceptor."""
        return [
            Deliver(name, letter.message)
            for name, node in zip(self.shape.leader_names, self.leaders(leaders), strict=True)
            for letter in self.letters.of(node.sent)
            if letter.to == ACCEPTORS
        ]

    def settle(self, acceptor: int, leaders: int) -> int:
        """Return an acceptor's id after sending all echoes and dropping obsolete messages."""
        key = (acceptor, leaders)
        known = self._settled.get(key)
        if known is None:
            state, sent = self._spoken[acceptor]
            for what in self.claims(leaders):
                then, out = self.acceptor_steps.step(state, what)
                if then == state:
                    sent |= out
            known = self._spoken.of(Spoken(state, self._heeded(sent, leaders)))
            self._settled[key] = known
        return known

    def _heeded(self, sent: int, leaders: int) -> int:
        if self._forgets:
            return sent
        kept = 0
        roles = dict(zip(self.shape.leader_names, self._roles(leaders), strict=True))
        for letter in self.letters.of(sent):
            if letter.to == LEADERS or _heeds(roles[letter.to], letter):
                kept |= self.letters.bit(letter)
        return kept

    def _roles(self, leaders: int) -> list[PaxosLeader]:
        nodes = zip(self.leader_steps, self.leaders(leaders), strict=True)
        return [_leader(steps, node.state) for steps, node in nodes]

    # --- the turns of leaders ----------------------------------------------------------------

    def leader_outcomes(
        self, which: int, leaders: int, answers: Iterable[int]
    ) -> dict[int, tuple[Input, ...]]:
        """Map each combined leader id reachable by one leader's turn to that turn's inputs.

        Args:
            leader_index: the leader that takes the turn, from 0.
            leaders: the combined id of the leaders' states.
            answers: per acceptor, in name order, the bitset of its messages to this leader.
        """
        steps, node = self.leader_steps[which], self.leaders(leaders)[which]
        inputs = self._inputs(which, leaders, answers)
        outcomes, _ = self._turns(steps, node, inputs)
        found: dict[int, tuple[Input, ...]] = {}
        for then in self._without_followers(steps, outcomes, inputs):
            assert steps.nameless(then.state), "a leader between turns knows acceptors by name"
            new = list(self._leaders[leaders])
            new[which] = self._spoken.of(then)
            found[self._leaders.of(tuple(new))] = outcomes[then]
        return found

    def _leader_turn(self, which: int, leaders: int, acceptors: Iterable[int]) -> list[int]:
        answers = sorted(map(self.to_leader[which], acceptors))
        key = (which, leaders, *answers)
        known = self._leader_turns.get(key)
        if known is None:
            outcomes = self.leader_outcomes(which, leaders, answers)
            known = self._leader_turns[key] = [*outcomes]
        return known

    def _inputs(self, which: int, leaders: int, answers: Iterable[int]) -> list[Input]:
        me = self.shape.leader_names[which]
        inputs: list[Input] = [
            Deliver(name, letter.message)
            for name, sent in zip(self.shape.acceptor_names, answers, strict=True)
            for letter in self.letters.of(sent)
        ]
        for name, node in zip(self.shape.leader_names, self.leaders(leaders), strict=True):
            letters = self.letters.of(node.sent)
            inputs += [Deliver(name, letter.message) for letter in letters if letter.to == me]
        inputs += [request_of(me), Act.SUSPECT]
        return [*inputs, Act.CRASH] if self.bounds.crashes else inputs

    def _without_followers(
        self, steps: RoleSteps, outcomes: Outcomes, inputs: list[Input]
    ) -> list[Spoken]:
        """Drop each outcome that another outcome reaches by silent steps."""
        left = dict.fromkeys(outcomes)
        for one in outcomes:
            if one in left:
                _, silent = self._turns(steps, one, inputs)
                for other in [o for o in left if o != one and o.sent == one.sent]:
                    if other.state in silent:
                        del left[other]
        return [*left]

    # --- the turn of a node ----------------------------------------------------------------

    def _turns(
        self, steps: RoleSteps, node: Spoken, inputs: Iterable[Input]
    ) -> tuple[Outcomes, set[int]]:
        """Return the outcomes of one turn, and the states reachable by silent steps alone."""
        inputs = [*inputs]
        silent = {node.state}
        todo: list[tuple[int, tuple[Input, ...]]] = [(node.state, ())]
        outcomes: Outcomes = {}
        for state, how in todo:
            for what in inputs:
                if not self._may(steps, Spoken(state, node.sent), what):
                    continue
                then, sent = steps.step(state, what)
                if sent & ~node.sent:
                    outcomes.setdefault(Spoken(then, node.sent | sent), (*how, what))
                elif then not in silent:
                    silent.add(then)
                    todo.append((then, (*how, what)))
        return outcomes, silent

    def _may(self, steps: RoleSteps, node: Spoken, what: Input) -> bool:
        """Return whether an input respects the limits on rounds and instances."""
        role = steps.role(node.state)
        if not isinstance(role, PaxosLeader):
            return True
        if what is Act.SUSPECT:
            used = self.numbers_used(node.sent)
            return role.standing is Standing.FOLLOWING and used < self.bounds.rounds
        if isinstance(what, Deliver) and what.sender not in self.shape.leader_names:
            return what.sender in self.shape.acceptor_names or needs_command(role)
        return True

    def _count_numbers(self, sent: int) -> int:
        """Count the distinct proposal numbers of the prepares in the bitset `sent`."""
        messages = [letter.message for letter in self.letters.of(sent)]
        return len({m.number for m in messages if isinstance(m, Prepare)})

    def _to(self, receiver: str) -> Callable[[int], int]:
        """Return a function from a node's id to the bitset of its messages to `receiver`."""

        def part(node: int) -> int:
            letters = [x for x in self.letters.of(self._spoken[node].sent) if x.to == receiver]
            return sum(self.letters.bit(letter) for letter in letters)

        return part


def _leader(steps: RoleSteps, state: int) -> PaxosLeader:
    role = steps.role(state)
    assert isinstance(role, PaxosLeader)
    return role


def _heeds(leader: PaxosLeader, letter: Letter) -> bool:
    """Return whether a message can still change the state of `leader`.

    A leader persists its round, so it never returns to a number that it has abandoned.
    """
    match letter.message:
        case Promise(number=number, last=last) if number == leader.number:
            return hears_promises(leader) if last is None else not has_proposed(leader)
        case Promise(number=number) | Nack(number=number) | Heartbeat(number=number):
            return number >= leader.number
        case _:
            return True
