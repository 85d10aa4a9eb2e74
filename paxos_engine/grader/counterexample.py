"""Concrete runs of the user's code: their outcomes, and the test of progress."""

from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final, NamedTuple, Protocol

from paxos_engine.grader.messages import CRASH, NO_OP, TIMEOUT, Input, Message, Number, answer_input
from paxos_engine.grader.outcomes import ChosenLog, Fault
from paxos_engine.grader.steps import ACCEPTOR, COMMANDS, VALUES, Step, acceptor_names

if TYPE_CHECKING:
    from paxos_engine.grader.program import Program

MAX_TIMEOUTS: Final = 10
"""The timeouts within which a proposer on a perfect network must learn a value."""

MAX_DELIVERIES: Final = 300
"""The most messages that arrive after one timeout. Some code would exchange them for ever."""

MIN_COMMANDS: Final = 3
"""The fewest commands that a leader on a perfect network has to apply."""

RECENT_TIMEOUTS: Final = 3
"""A leader that has applied a command within this many timeouts is slow, not stuck."""

FEW_NUMBERS: Final = 2
"""After more proposal numbers, `MAX_TIMEOUTS` may be too few for a proposer to outbid them."""


class Nodes(Protocol):
    """The user's code as a run needs it: a `Program`, or the `LiveNodes` in its child."""

    is_log: bool

    def start(self, rank: int, acceptors: int) -> Step:
        """Return the first `__init__` of a node."""

    def step(self, state: int, given: Input) -> Step:
        """Return what a node in `state` does with an input."""


class FaultModel(NamedTuple):
    """What may happen to a cluster besides lost and late messages."""

    duplicates: bool = True
    crashes: bool = True


ALL_FAULTS: Final = FaultModel()


class Move(NamedTuple):
    """A node gets a message; without a sender, it gets `TIMEOUT`, `CRASH` or a request."""

    node: str
    sender: str
    message: Message

    @property
    def is_answer(self) -> bool:
        """Whether the message comes from an acceptor."""
        return self.sender.startswith("A")

    @property
    def input(self) -> Input:
        """What the user's code is given."""
        return answer_input(self.sender, self.message) if self.is_answer else self.message


class Played(NamedTuple):
    """A move that was made, with the node's state before it and any value that it chose."""

    move: Move
    before: int
    step: Step
    chosen: str


@dataclass(frozen=True, slots=True)
class Counterexample:
    """The moves that lead to a fault. Until `confirm` has replayed it, it is a candidate.

    Args:
        fault: the outcome.
        acceptors: the number of acceptors.
        proposers: the number of proposers.
        moves: the moves; if it is stuck, those before the perfect network begins.
        alone: if it is stuck, the proposer and then the acceptors on the perfect network.
        model: the faults that the moves may use. Other moves are left out.
        may_be_shorter: whether the budget ran out while it was being shortened.
    """

    fault: Fault
    acceptors: int
    proposers: int
    moves: Sequence[Move]
    alone: tuple[str, ...] = ()
    model: FaultModel = ALL_FAULTS
    may_be_shorter: bool = False

    @property
    def lone_proposer(self) -> str:
        """The proposer or leader that a stuck counterexample leaves on the perfect network."""
        return self.alone[0]


class Found(Exception):
    """A search has found a fault, with one counterexample or several."""

    def __init__(self, *counterexamples: Counterexample) -> None:
        self.counterexamples = counterexamples


def rank_of(node: str) -> int:
    """Return the rank of the node with this name."""
    return int(node[1:]) if node.startswith("L") else ACCEPTOR


def wanted_by(proposer: str) -> str:
    """Return the `node.value` of the proposer with this name."""
    return VALUES[rank_of(proposer) - 1]


class Run:
    """A cluster of the user's nodes, with every message that was sent.

    Attributes:
        network: the messages in the order of sending, each with its number of undelivered copies.
        requested: what has been asked for, as an ordered set. A client asks for a command with
            a request, and a proposer for its own value with its first message.
        chosen: the chosen values, in Paxos for one value.
        log: what is chosen and applied, in a log.
        learners: the proposers that have learned a value, or the leaders that have made progress.
        voters: the acceptors that have cast each vote.
    """

    def __init__(
        self, program: Nodes, acceptors: int, proposers: int, model: FaultModel = ALL_FAULTS
    ) -> None:
        self.acceptors = acceptor_names(acceptors)
        self.majority = acceptors // 2 + 1
        self.proposers = tuple(f"L{rank}" for rank in range(1, proposers + 1))
        self.model = model
        self.network: dict[Move, int] = {}
        self.played: list[Played] = []
        self.requested: dict[str, None] = {}
        self.chosen: list[str] = []
        self.log = ChosenLog()
        self.learners: set[str] = set()
        self.fault: Fault | None = None
        self.states: dict[str, int] = {}
        self.voters: dict[Message, frozenset[str]] = {}
        self._program = program
        for name in (*self.proposers, *self.acceptors):
            self.states[name] = program.start(rank_of(name), acceptors).after

    @property
    def moves(self) -> list[Move]:
        """The moves that were made."""
        return [played.move for played in self.played]

    @property
    def slots(self) -> list[int]:
        """The slots of a log that any message names, in ascending order."""
        slots: set[int] = set()
        for _, _, message in self.network:
            slots.update(vote.slot for vote in message.votes)
            if message.kind == "accept":
                slots.add(message.slot)
        return sorted(slots)

    def waiting(self, leader: str) -> list[str]:
        """Return the commands that were requested, and that a leader has not applied."""
        return [command for command in self.requested if command not in self.log.applied[leader]]

    def counterexample(self) -> Counterexample | None:
        """Return the counterexample of this run's fault, if it has one."""
        if self.fault is None:
            return None
        sizes = len(self.acceptors), len(self.proposers)
        return Counterexample(self.fault, *sizes, self.moves, model=self.model)

    def play(self, moves: Iterable[Move]) -> list[Move]:
        """Make those moves that are possible, up to a fault; return the messages that they send."""
        sent: list[Move] = []
        for move in moves:
            if self.fault is None and self.allows(move):
                sent += self.make(move)
        return sent

    def allows(self, move: Move) -> bool:
        """Return whether a move is possible now."""
        if not move.sender:
            return self.model.crashes or move.message != CRASH
        return move in self.network and (self.model.duplicates or self.network[move] > 0)

    def make(self, move: Move) -> list[Move]:
        """Make a move that is possible, and return the messages that it sends."""
        node = move.node
        before = self.states[node]
        chosen = ""
        step = self._program.step(before, move.input)
        self.states[node] = step.after
        sent: list[Move] = []
        if step.error:
            self.fault = Fault.ERROR
        if not move.sender:
            self._note_event(move, step)
        for message, _ in step.sent:
            if message.kind == "apply":
                self.fault = self.fault or self.log.apply(node, message.value)
                continue
            if message.kind == "learn":
                self.learners.add(node)
                if message.value not in self.chosen:
                    self.fault = Fault.NOT_CHOSEN
                continue
            if node in self.proposers:
                sent += [Move(acceptor, node, message) for acceptor in self.acceptors]
                continue
            sent.append(Move(move.sender, node, message))
            if message.kind == "accepted" and self._chooses(node, message):
                chosen = message.value
        if move.sender and (copies := self.network[move]):
            self.network[move] = copies - 1
        for outgoing in sent:
            self.network[outgoing] = self.network.get(outgoing, 0) + 1
        self.played.append(Played(move, before, step, chosen))
        return sent

    def _note_event(self, move: Move, step: Step) -> None:
        """Note what a crash, a request or a timeout means for the checks."""
        if move.message.kind == "crash":
            self.log.applied.pop(move.node, None)
        elif move.message.kind == "request":
            self.requested[move.message.value] = None
        elif step.sent and not self._program.is_log:
            self.requested[wanted_by(move.node)] = None

    def _chooses(self, acceptor: str, vote: Message) -> bool:
        """Count a vote, and return whether it chooses something new."""
        voters = self.voters.get(vote, frozenset()) | {acceptor}
        self.voters[vote] = voters
        if len(voters) < self.majority:
            return False
        is_log = self._program.is_log
        chosen = self.log.chosen.setdefault(vote.slot, []) if is_log else self.chosen
        if vote.value in chosen:
            return False
        chosen.append(vote.value)
        if len(chosen) > 1:
            self.fault = Fault.TWO_COMMANDS if is_log else Fault.TWO_VALUES
        elif vote.value not in self.requested and vote.value != NO_OP:
            self.fault = Fault.UNREQUESTED_COMMAND if is_log else Fault.UNREQUESTED_VALUE
        return True


def play_alone(program: Program, acceptors: int, moves: Iterable[Move]) -> list[Played]:
    """Give nodes these moves, whether or not anybody has sent their messages."""
    states: dict[str, int] = {}
    played = []
    for move in moves:
        before = states.get(move.node, program.start(rank_of(move.node), acceptors).after)
        played.append(Played(move, before, program.step(before, move.input), ""))
        states[move.node] = played[-1].step.after
    return played


def run_alone(program: Program, states: Mapping[str, int]) -> tuple[list[Move], bool]:
    """Run the first node, a proposer, with the others on a perfect network.

    Returns:
        The moves until it learns a value, the code fails or the timeouts are used up, and whether
        it has learned.
    """
    states = dict(states)
    proposer, *acceptors = states
    moves: list[Move] = []
    for _ in range(MAX_TIMEOUTS):
        queue = [Move(proposer, "", TIMEOUT)]
        for move in queue:
            moves.append(move)
            node = move.node
            step = program.step(states[node], move.input)
            states[node] = step.after
            if step.error:
                return moves, False
            for message, _ in step.sent:
                if message.kind == "learn":
                    return moves, True
                if len(queue) < MAX_DELIVERIES:
                    receivers = acceptors if node == proposer else (proposer,)
                    queue += [Move(receiver, node, message) for receiver in receivers]
    return moves, False


def serve_clients(run: Run, alone: tuple[str, ...], timeouts: int = MAX_TIMEOUTS) -> None:
    """Run the first node, a leader, with the others on a perfect network.

    After each timeout, a client sends the commands one by one for as long as they are applied.
    """
    leader = alone[0]
    commands = _commands_to_serve(run, leader)

    def exchange(given: Input) -> None:
        queue = [Move(leader, "", given)]
        for move in queue:
            sent = run.play([move])
            if len(queue) < MAX_DELIVERIES:
                queue += [outgoing for outgoing in sent if outgoing.node in alone]

    applied_before: deque[int] = deque(maxlen=RECENT_TIMEOUTS)  # counted at each recent timeout
    for _ in range(timeouts):
        applied_before.append(len(run.log.applied[leader]))
        exchange(TIMEOUT)
        for command in commands:
            if command not in run.log.applied[leader]:
                exchange(Message("request", value=command))
            if command not in run.log.applied[leader]:
                break
        else:
            run.learners.add(leader)
            return
    if len(run.log.applied[leader]) > applied_before[0]:
        run.learners.add(leader)


def _commands_to_serve(run: Run, leader: str) -> list[str]:
    """Return the commands that were requested so far, followed by new ones.

    Each leader's new commands begin with a different one. If they always came in one order, code
    could give each command a fixed slot, and would need no consensus.
    """
    last = max(map(COMMANDS.index, run.requested), default=0)
    commands = COMMANDS[: max(MIN_COMMANDS, last + 2)]
    first = rank_of(leader) - 1
    return list(dict.fromkeys([*run.requested, *commands[first:], *commands[:first]]))


def replay(program: Program, counterexample: Counterexample) -> Run:
    """Play a counterexample. If it is stuck, this includes the moves on the perfect network."""
    run = Run(program, counterexample.acceptors, counterexample.proposers, counterexample.model)
    run.play(counterexample.moves)
    if counterexample.alone and program.is_log:
        serve_clients(run, counterexample.alone)
    elif counterexample.alone:
        moves, _ = run_alone(program, {name: run.states[name] for name in counterexample.alone})
        run.play(moves)
    return run


def confirm(program: Program, counterexample: Counterexample) -> Counterexample | None:
    """Replay a candidate. Return it with the fault that really occurs, or None without one."""
    run = replay(program, counterexample)
    if (
        run.fault
        or not counterexample.alone
        or counterexample.lone_proposer in run.learners
        or program.fatal
    ):
        return run.counterexample()
    moves = replay(program, replace(counterexample, alone=())).moves
    return (
        replace(counterexample, moves=moves)
        if is_stuck(run, counterexample.lone_proposer, len(moves))
        else None
    )


def is_stuck(run: Run, proposer: str, begin: int) -> bool:
    """Return whether a proposer is stuck, which has been on its own after `begin` moves."""
    if proposer in run.learners:
        return False
    return not _is_catching_up(numbers_in(run.played[:begin]), numbers_in(run.played[begin:]))


def _is_catching_up(old: list[Number], new: list[Number]) -> bool:
    """Return whether a proposer on its own was still raising its number to outbid many others."""
    if len(set(old)) <= FEW_NUMBERS or len(set(new)) < MAX_TIMEOUTS // 2:
        return False
    is_still_rising = new[-1] > new[len(new) // 2]
    high_enough = {number for number in new if number > max(old)}
    return is_still_rising and len(high_enough) < 3


def numbers_in(played: Sequence[Played]) -> list[Number]:
    """Return the numbers of all prepares and accepts in these steps."""
    numbers = []
    for _, _, step, _ in played:
        numbers += step.requested_numbers
    return numbers
