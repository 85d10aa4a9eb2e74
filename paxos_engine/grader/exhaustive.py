"""A breadth-first search of every state of two of the user's proposers and a few acceptors.

A message that was sent can arrive at any later time, so a node is its state and all that it has
sent. Three reductions keep the search small:

- A turn is any number of silent steps of one node, up to the first that sends something new.
- An echo, an answer that leaves its acceptor unchanged, counts as sent as soon as it is possible.
- States that differ only in the names of the acceptors count as one.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from itertools import chain, combinations
from typing import Final, NamedTuple

from paxos_engine.grader.budget import LOOKUP_COST, TURN_COST, Budget
from paxos_engine.grader.counterexample import (
    Counterexample,
    Found,
    Move,
    confirm,
    run_alone,
    wanted_by,
)
from paxos_engine.grader.messages import CRASH, TIMEOUT, Input, Message, answer_input
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import ACCEPTOR, Step, acceptor_names

PROPOSERS: Final = ("L1", "L2")

MANY_SILENT_STATES: Final = 64
"""A node that reaches this many states without sending is tested for endless growth."""

ENDLESS_REPEATS: Final = 24
"""The states are taken to be endless if one message gives a new one this often in a row."""

REPORT_EVERY: Final = 200


class Mail(NamedTuple):
    """A message with its peer: the sender if it is incoming, the receiver if it is an answer."""

    peer: str
    message: Message

    @property
    def input(self) -> Input:
        """What the user's code is given for incoming mail."""
        return Move("", self.peer, self.message).input


type Path = tuple[Mail, ...]
"""What one node gets in a turn."""

type Cluster = tuple[int, ...]
"""The ids of all nodes: both proposers, then the acceptors."""


@dataclass(frozen=True, slots=True)
class Bounds:
    """The limits of one search.

    Args:
        acceptors: the number of acceptors.
        numbers: how many proposal numbers both proposers may use together.
        progress: whether to test in each state that a proposer can still learn a value.
    """

    acceptors: int
    numbers: int
    progress: bool = False


class EndlessStates(Exception):
    """A node never stops taking new states. The text names the part of it that grows."""


class _Node(NamedTuple):
    """The state of a node, and all that it has sent."""

    state: int
    sent: frozenset[Mail]


class _Turns(NamedTuple):
    """What a node can do with its mail. Each outcome has the path that leads to it.

    Args:
        nodes: the ids of the node after it has sent something new.
        learned: the values that it can learn.
        silent: the states that it can reach without sending anything new.
        error: the path to a call that fails, if there is one.
    """

    nodes: dict[int, Path]
    learned: dict[str, Path]
    silent: dict[int, Path]
    error: Path | None = None


class _Visit(NamedTuple):
    """A state of the cluster, and the turn that first led to it."""

    cluster: Cluster
    parent: _Visit | None
    node: int
    path: Path


class ExhaustiveSearch:
    """One search. `run` raises `Found`, `EndlessStates` or `BudgetSpent`, unless all is well.

    Args:
        program: the user's code.
        bounds: the limits.
        budget: the work that it may do.
        crashes: whether nodes may crash.
    """

    def __init__(
        self, program: Program, bounds: Bounds, budget: Budget, *, crashes: bool = True
    ) -> None:
        self._program = program
        self._bounds = bounds
        self._budget = budget
        self._crash: list[Mail] = [Mail("", CRASH)] if crashes else []
        self._acceptors = acceptor_names(bounds.acceptors)
        self._names = (*PROPOSERS, *self._acceptors)
        self._nodes: list[_Node] = []
        self._node_ids: dict[tuple[int, frozenset[Mail]], int] = {}
        self._inboxes: list[tuple[frozenset[Mail], frozenset[Mail]]] = []
        self._ids: dict[object, int] = {}
        self._seen: set[Cluster] = set()
        self._proposer_turns: dict[tuple[int, ...], _Turns] = {}
        self._live: set[tuple[int, ...]] = set()
        self._finished: set[int] = set()  # proposers that rest because they have learned
        self._inbox = cache(self._inbox_of)
        self._inbox_id = cache(self._add_inbox)
        self._requests = cache(self._requests_in)
        self._settle = cache(self._with_echoes)
        self._acceptor_turns = cache(self._settled_turns)
        self._answers_id = cache(lambda node, name: self._id(self._answers(node, name)))
        self._numbers = cache(self._count_numbers)
        self._answer_order = cache(_answer_order)
        self._votes = cache(self._votes_of)
        self._chosen = cache(self._chosen_by)
        self._requested = cache(self._requested_by)
        self._shape = cache(self._shape_of)
        self._renamed = cache(self._renamed_state)
        self._is_live = cache(self._learns_alone)

    @property
    def states(self) -> int:
        """How many states of the cluster have been found."""
        return len(self._seen)

    def run(self, report: Callable[[int, int], None]) -> None:
        """Search. `report` is called with the states that were visited, and those found."""
        start = self._start()
        self._seen.add(self._key(start))
        queue = [_Visit(start, None, 0, ())]
        for visited, visit in enumerate(queue):
            if visited % REPORT_EVERY == 0:
                report(visited, len(queue))
            successors = list(self._successors(visit))
            for cluster, node, path in successors:
                if (key := self._key(cluster)) not in self._seen:
                    self._seen.add(key)
                    queue.append(_Visit(cluster, visit, node, path))
            self._budget.charge(TURN_COST * (len(successors) + 4))

    def _start(self) -> Cluster:
        ranks = (1, 2, *[ACCEPTOR] * self._bounds.acceptors)
        states = [self._program.start(rank, self._bounds.acceptors).after for rank in ranks]
        return tuple(self._node(state, frozenset()) for state in states)

    def _successors(self, visit: _Visit) -> Iterator[tuple[Cluster, int, Path]]:
        """Check a cluster, and yield each one after a turn, with the node's index and its mail."""
        cluster = visit.cluster
        first, second, *acceptors = cluster
        chosen = self._chosen(*map(self._votes, acceptors))
        if len(chosen) > 1 or not chosen <= self._requested(first, second):
            self._confirm(visit, 0, ())
        inbox = self._inbox(first, second)
        for index, acceptor in enumerate(acceptors, 2):
            turns = self._acceptor_turns(acceptor, inbox)
            if turns.error:
                self._confirm(visit, index, turns.error)
            for node, path in turns.nodes.items():
                yield (*cluster[:index], node, *cluster[index + 1 :]), index, path
        for index in (0, 1):
            turns = self._turns_of_proposer(cluster[index], PROPOSERS[index], acceptors)
            if turns.error:
                self._confirm(visit, index, turns.error)
            for value, path in turns.learned.items():
                if value not in chosen:
                    self._confirm(visit, index, path)
            if self._bounds.progress:
                self._check_progress(visit, index, turns)
            left = self._bounds.numbers - self._numbers(cluster[1 - index])
            for node, path in turns.nodes.items():
                if self._numbers(node) <= left:
                    pair = (first, node) if index else (node, second)
                    after = self._inbox(*pair)
                    settled = [self._settle(acceptor, after) for acceptor in acceptors]
                    yield (*pair, *settled), index, path

    # --- nodes and their turns -----------------------------------------------------------

    def _id(self, value: object) -> int:
        return self._ids.setdefault(value, len(self._ids))

    def _node(self, state: int, sent: frozenset[Mail]) -> int:
        """Return the id of a node."""
        node = self._node_ids.setdefault((state, sent), len(self._nodes))
        if node == len(self._nodes):
            self._nodes.append(_Node(state, sent))
        return node

    def _turns(self, node: int, mail: Sequence[Mail], *, is_proposer: bool) -> _Turns:
        """Give a node its mail in every order, each time until it sends something new."""
        start, sent = self._nodes[node]
        inputs = [incoming.input for incoming in mail]
        turns = _Turns({}, {}, {start: ()})
        layer = [start]
        while layer:
            states = layer[:MANY_SILENT_STATES]
            layer = layer[MANY_SILENT_STATES:]
            known = len(turns.silent)
            self._budget.charge(LOOKUP_COST * len(states) * (len(mail) + 4))
            for state, steps in zip(states, self._program.steps(states, inputs), strict=True):
                for incoming, step in zip(mail, steps, strict=True):
                    if step.after == state and not (step.sent or step.error):
                        continue
                    path = (*turns.silent[state], incoming)
                    if step.error:
                        return turns._replace(error=path)
                    receiver = "" if is_proposer else incoming.peer
                    if step.sent and (new := self._outgoing(step, receiver, turns, path) - sent):
                        turns.nodes.setdefault(self._node(step.after, sent | new), path)
                    elif step.after not in turns.silent:
                        turns.silent[step.after] = path
                        layer.append(step.after)
            if known < MANY_SILENT_STATES <= len(turns.silent):
                for incoming in dict.fromkeys(turns.silent[layer[-1]]):
                    self._check_growth(layer[-1], incoming.input)
        return turns

    def _outgoing(self, step: Step, receiver: str, turns: _Turns, path: Path) -> set[Mail]:
        """Return the messages of a step that anybody reads, and note in `turns` what it learns."""
        mail = set()
        for message, _ in step.sent:
            if message.kind == "learn":
                turns.learned.setdefault(message.value, path)
            elif self._program.reads(message):
                mail.add(Mail(receiver, message))
        return mail

    def _check_growth(self, state: int, given: Input) -> None:
        """Raise `EndlessStates` if repeating an input changes the node every time."""
        states = [state]
        sent = self._program.step(state, given).sent
        for _ in range(ENDLESS_REPEATS):
            step = self._program.step(states[-1], given)
            if step.after in states or step.sent != sent:
                return
            states.append(step.after)
        raise EndlessStates(self._program.growing(states))

    def _turns_of_proposer(self, node: int, name: str, acceptors: list[int]) -> _Turns:
        key = (node, *[self._answers_id(acceptor, name) for acceptor in acceptors])
        turns = self._proposer_turns.get(key)
        if turns is None:
            answers: list[Mail] = []
            for sender, acceptor in zip(self._acceptors, acceptors, strict=True):
                answers += [Mail(sender, answer) for answer in self._answers(acceptor, name)]
            turns = self._turns(node, [Mail("", TIMEOUT), *answers, *self._crash], is_proposer=True)
            if not self._bounds.progress:
                turns.silent.clear()
            self._proposer_turns[key] = turns
        return turns

    def _answers(self, acceptor: int, proposer: str) -> tuple[Message, ...]:
        answers = (mail.message for mail in self._nodes[acceptor].sent if mail.peer == proposer)
        return tuple(sorted(answers, key=self._answer_order))

    def _count_numbers(self, proposer: int) -> int:
        return len({mail.message.number for mail in self._nodes[proposer].sent})

    def _inbox_of(self, first: int, second: int) -> int:
        return self._inbox_id(self._nodes[first].sent, self._nodes[second].sent)

    def _add_inbox(self, first: frozenset[Mail], second: frozenset[Mail]) -> int:
        self._inboxes.append((first, second))
        return len(self._inboxes) - 1

    def _requests_in(self, inbox: int) -> list[Mail]:
        requests: list[Mail] = []
        for name, sent in zip(PROPOSERS, self._inboxes[inbox], strict=True):
            requests += [Mail(name, mail.message) for mail in sorted(sent)]
        return requests

    def _settled_turns(self, acceptor: int, inbox: int) -> _Turns:
        """Return the turns of an acceptor, each followed by the echoes that it makes possible."""
        turns = self._turns(acceptor, [*self._requests(inbox), *self._crash], is_proposer=False)
        nodes: dict[int, Path] = {}
        for node, path in turns.nodes.items():
            nodes.setdefault(self._settle(node, inbox), path)
        nodes.pop(acceptor, None)
        return _Turns(nodes, {}, {}, turns.error)

    def _echoes(self, state: int, inbox: int) -> Iterator[tuple[Mail, list[Message]]]:
        """Yield the requests that leave an acceptor unchanged, with its answers."""
        requests = self._requests(inbox)
        (steps,) = self._program.steps([state], [message for _, message in requests])
        for request, step in zip(requests, steps, strict=True):
            if step.after == state and step.sent:
                yield request, step.messages

    def _with_echoes(self, acceptor: int, inbox: int) -> int:
        """Return the id of an acceptor that has also sent all its possible echoes."""
        state, sent = self._nodes[acceptor]
        echoes: list[Mail] = []
        for request, answers in self._echoes(state, inbox):
            echoes += [
                Mail(request.peer, answer) for answer in filter(self._program.reads, answers)
            ]
        return self._node(state, sent.union(echoes))

    def _votes_of(self, acceptor: int) -> frozenset[Message]:
        sent = self._nodes[acceptor].sent
        return frozenset(message for _, message in sent if message.kind == "accepted")

    def _chosen_by(self, *votes: frozenset[Message]) -> set[str]:
        counts = Counter(chain.from_iterable(votes))
        return {vote.value for vote, count in counts.items() if count > len(votes) // 2}

    def _requested_by(self, *proposers: int) -> set[str]:
        named = zip(PROPOSERS, proposers, strict=True)
        return {wanted_by(name) for name, node in named if self._nodes[node].sent}

    # --- symmetry ------------------------------------------------------------------------

    def _key(self, cluster: Cluster) -> Cluster:
        """Return a key that is equal for clusters that differ only in the acceptors' names."""
        first, second, *acceptors = cluster
        order = tuple(sorted(range(len(acceptors)), key=acceptors.__getitem__))
        return (self._shape(first, order), self._shape(second, order), *sorted(acceptors))

    def _shape_of(self, proposer: int, order: tuple[int, ...]) -> int:
        """Return an id for a proposer as it would be with the acceptors in this order."""
        state, sent = self._nodes[proposer]
        renamed = self._renamed(state, order)
        return self._id((state, order, sent) if renamed is None else (renamed, sent))

    def _renamed_state(self, state: int, order: tuple[int, ...]) -> int | None:
        """Return the state that a proposer would have if the acceptors were in this order.

        The steps that led to the state are made again with other names. So it does not matter how
        the code remembers acceptors. The result is None if it treats them differently.
        """
        history: list[tuple[int, Input]] = []
        while origin := self._program.origin(state):
            history.append(origin)
            state, _ = origin
        self._budget.charge(LOOKUP_COST * 3 * len(history))
        names = {self._acceptors[old]: self._acceptors[new] for new, old in enumerate(order)}
        for before, given in reversed(history):
            if given.acceptor and given.acceptor not in names:
                return None
            renamed = answer_input(names[given.acceptor], given) if given.acceptor else given
            step = self._program.step(state, renamed)
            if step.error or step.sent != self._program.step(before, given).sent:
                return None
            state = step.after
        return state

    # --- faults --------------------------------------------------------------------------

    def _check_progress(self, visit: _Visit, index: int, turns: _Turns) -> None:
        """Raise `Found` unless a proposer learns with any majority, from each silent state."""
        states = [self._nodes[acceptor].state for acceptor in visit.cluster[2:]]
        if (key := (id(turns), *states)) in self._live:
            return
        self._live.add(key)
        for majority in combinations(
            zip(self._acceptors, states, strict=True), len(states) // 2 + 1
        ):
            self._budget.charge(LOOKUP_COST * len(turns.silent))
            for state, path in turns.silent.items():
                if state not in self._finished and not self._is_live(state, majority):
                    self._confirm(visit, index, path, (PROPOSERS[index], *dict(majority)))
                    self._finished.add(state)

    def _learns_alone(self, proposer: int, majority: tuple[tuple[str, int], ...]) -> bool:
        moves, has_learned = run_alone(self._program, {"L": proposer, **dict(majority)})
        self._budget.charge(LOOKUP_COST * 3 * len(moves))
        return has_learned

    def _confirm(self, visit: _Visit, node: int, path: Path, alone: tuple[str, ...] = ()) -> None:
        """Play the moves to a state and one more turn, and raise `Found` if they end in a fault."""
        moves = [*self._moves_to(visit), *(Move(self._names[node], *mail) for mail in path)]
        counterexample = Counterexample(
            Fault.STUCK, self._bounds.acceptors, len(PROPOSERS), moves, alone
        )
        if found := confirm(self._program, counterexample):
            raise Found(found)
        assert alone, "only a proposer that has learned before can clear a suspected fault"

    def _moves_to(self, visit: _Visit) -> list[Move]:
        """Return the moves that lead to a visit, with those for the echoes that were implied."""
        if visit.parent is None:
            return []
        moves = self._moves_to(visit.parent)
        moves += (Move(self._names[visit.node], *mail) for mail in visit.path)
        inbox = self._inbox(*visit.cluster[:2])
        for index, name in enumerate(self._acceptors, 2):
            state = self._nodes[visit.cluster[index]].state
            earlier = visit.parent.cluster[index]
            moves += (
                Move(name, *request)
                for request, answers in self._echoes(state, inbox)
                if any(
                    (request.peer, answer) not in self._nodes[earlier].sent for answer in answers
                )
            )
        return moves


def _answer_order(answer: Message) -> tuple[str, bool, str]:
    """Return the sort key of a proposer's mail, which decides the first counterexample found."""
    return repr(answer._replace(value="")), not answer.value, answer.value
