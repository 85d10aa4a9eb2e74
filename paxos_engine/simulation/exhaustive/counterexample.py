"""Counterexamples of the exhaustive search.

`build_counterexample` turns a path of states into turns of named nodes. `tell_path` formats these,
and `play_path` replays them on full simulated nodes and checks the resulting trace.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations, permutations
from typing import Final, NamedTuple

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles import messages as msg
from paxos_engine.roles.events import Entry, Header
from paxos_engine.roles.messages import Envelope, Message
from paxos_engine.roles.values import NOOP, ProposalNumber, Value, commands_of
from paxos_engine.simulation.exhaustive.moves import Bounds, Moves, State
from paxos_engine.simulation.exhaustive.steps import (
    Deliver,
    LocalEvent,
    Packet,
    RoleSteps,
    SearchInput,
    command_of,
)
from paxos_engine.simulation.input_log import InputLog
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.schedule import ScheduleReplayer, ScheduleStep
from paxos_engine.trace.value_text import text_of

STEP_SECONDS: Final = 1e-6
"""Time between replayed steps, short enough that no timer fires."""


class PathTurn(NamedTuple):
    """One node's turn in a counterexample: its inputs in order, and the messages it sent.

    An echo sends a message without changing the node's state. Only the final turns have `learned`.
    """

    node: str
    inputs: tuple[SearchInput, ...]
    sent: tuple[Packet, ...] = ()
    is_echo: bool = False
    learned: Value | None = None


@dataclass(frozen=True, slots=True)
class Counterexample:
    """The turns from the initial state to a state in which two values can be learned.

    Args:
        bounds: the bounds of the search.
        turns: the turns, including echoes whose messages are delivered later.
        learning: final turns in which two leaders receive votes and learn different values.
        length: the search depth, which counts neither echoes nor `learning`.
    """

    bounds: Bounds
    turns: tuple[PathTurn, ...]
    learning: tuple[PathTurn, ...]
    length: int


def build_counterexample(moves: Moves, states: Sequence[State]) -> Counterexample | None:
    """Reconstruct the turns that connect a sequence of canonical states.

    This undoes the symmetry reduction, so that each acceptor keeps one name throughout. Return None
    if that loses the violation, as it may if a variant's leader favours an acceptor.
    """
    builder = _PathBuilder(moves, states[0])
    if not all(map(builder.go_to, states[1:])) or moves.agrees_as_named(builder.state):
        assert moves.symmetric, "acceptors with names take the path that the search found"
        return None
    return Counterexample(moves.bounds, builder.needed_turns(), builder.learning(), len(states) - 1)


class _PathBuilder:
    """Rebuilds a counterexample turn by turn.

    Args:
        moves: the transition relation.
        start: the initial state.
    """

    def __init__(self, moves: Moves, start: State) -> None:
        self._moves = moves
        self.state = start
        self._turns: list[PathTurn] = []
        self._sent = dict.fromkeys(moves.shape.acceptor_names, 0)

    def go_to(self, target: State) -> bool:
        """Append a turn that reaches `target`, up to the acceptors' names; False if none does."""
        canonical = self._moves.canonical
        outline = self._without_names(target)
        options = [x for x in self._enabled_turns() if self._without_names(x[0]) == outline]
        if not options:
            return False
        self.state, turn = max(options, key=lambda option: canonical(option[0]) == target)
        self._turns.append(turn)
        if turn.node in self._sent:
            self._record_sent(turn)
        self._turns += self._echoes()
        return True

    def _without_names(self, state: State) -> tuple[list[int], list[int]]:
        """Return what each leader has sent, and the acceptors' states in canonical order."""
        leaders, *acceptors = self._moves.canonical(state)
        return [leader.sent for leader in self._moves.leaders(leaders)], acceptors

    def needed_turns(self) -> tuple[PathTurn, ...]:
        """Return the turns so far, without echoes whose messages are never delivered."""
        kept: list[PathTurn] = []
        received: set[tuple[str, object]] = set()
        for turn in reversed(self._turns):
            if turn.is_echo and not any((turn.node, m) in received for _, m in turn.sent):
                continue
            kept.append(turn)
            received |= {(x.sender, x.message) for x in turn.inputs if isinstance(x, Deliver)}
        return tuple(kept[::-1])

    def learning(self) -> tuple[PathTurn, ...]:
        """Return two turns in which different leaders learn different values from votes."""
        for one, other in combinations(self._moves.learnable(self.state), 2):
            if one[1] != other[1]:
                for learners in permutations(self._moves.shape.leader_names, 2):
                    turns = [
                        self._learning_turn(learners[0], *one),
                        self._learning_turn(learners[1], *other),
                    ]
                    if all(turn.inputs for turn in turns):
                        return tuple(turns)
        return ()

    def _learning_turn(self, leader: str, number: ProposalNumber, value: Value) -> PathTurn:
        """Return a turn in which `leader` learns `value`; it has no inputs if impossible."""
        accept = msg.Accept(number, 1, value, 0)
        inputs: list[SearchInput] = []
        if leader != number.leader:
            inputs.append(Deliver(number.leader, accept))
        elif not self._remembers(leader, accept):
            return PathTurn(leader, ())
        voters = self._moves.votes_by_number(self.state)[number]
        vote = msg.Accepted(number, ((1, 1),))
        received = self._moves.votes_to_learn(number, value, voters)
        inputs += [Deliver(voter, vote) for voter in received]
        return PathTurn(leader, tuple(inputs), learned=value)

    def _remembers(self, leader: str, accept: msg.Accept) -> bool:
        """Return whether `leader` still holds `accept` as its proposal for that number."""
        for turn in reversed(self._turns):
            if turn.node == leader:
                proposed = [m for _, m in turn.sent if isinstance(m, msg.Accept)]
                if any(m.number == accept.number for m in proposed):
                    return accept in proposed
                if LocalEvent.CRASH in turn.inputs:
                    return False
        return False

    def _enabled_turns(self) -> Iterator[tuple[State, PathTurn]]:
        """Yield (next state, turn) for every turn that is possible in the current state."""
        moves = self._moves
        current = self.state
        leaders, *acceptors = current
        for position, name in enumerate(moves.shape.acceptor_names):
            before = moves.acceptor(acceptors[position]).state
            for successor, consumed in moves.acceptor_outcomes(
                acceptors[position], leaders
            ).items():
                next_state = (*current[: position + 1], successor, *current[position + 2 :])
                yield next_state, self._turn(name, moves.acceptor_steps, before, consumed)
        for leader_index, name in enumerate(moves.shape.leader_names):
            before = moves.leaders(leaders)[leader_index].state
            answers = [moves.to_leader[leader_index](acceptor) for acceptor in acceptors]
            for others, consumed in moves.leader_outcomes(leader_index, leaders, answers).items():
                next_state = (others, *[moves.settle(acceptor, others) for acceptor in acceptors])
                yield (
                    next_state,
                    self._turn(name, moves.leader_steps[leader_index], before, consumed),
                )

    def _turn(
        self, name: str, steps: RoleSteps, state: int, consumed: Iterable[SearchInput]
    ) -> PathTurn:
        sent = 0
        for item in consumed:
            state, out = steps.step(state, item)
            sent |= out
        return PathTurn(name, tuple(consumed), tuple(self._moves.messages.decode(sent)))

    def _echoes(self) -> list[PathTurn]:
        """Return the acceptors' new echoes: responses that leave their state unchanged."""
        moves = self._moves
        found = []
        for name, acceptor in zip(moves.shape.acceptor_names, self.state[1:], strict=True):
            state, sent = moves.acceptor(acceptor)
            for item in moves.acceptor_inputs(self.state[0]):
                successor, out = moves.acceptor_steps.step(state, item)
                if successor == state and out & sent & ~self._sent[name]:
                    found.append(PathTurn(name, (item,), tuple(moves.messages.decode(out)), True))
                    self._record_sent(found[-1])
        return found

    def _record_sent(self, turn: PathTurn) -> None:
        for packet in turn.sent:
            self._sent[turn.node] |= self._moves.messages.bit(packet)


def tell_path(path: Counterexample) -> list[str]:
    """Describe a counterexample, one line per turn."""
    return [*map(_format_turn, path.turns), *map(_format_learning, path.learning)]


def _format_value(value: Value) -> str:
    contents = dict.fromkeys(text_of(command.value) for command in commands_of(value))
    return " and ".join(contents) or "the no-op"


def _format_turn(turn: PathTurn) -> str:
    inputs = [text for item in turn.inputs if (text := _format_input(item, turn.node))]
    outputs = dict.fromkeys(_format_output(packet.message, turn) for packet in turn.sent)
    return f"{turn.node} {', '.join([*inputs, *(text for text in outputs if text)])}"


def _format_input(item: SearchInput, node: str) -> str:
    """Describe an input; return "" if the node's output already implies it."""
    match item:
        case LocalEvent.CRASH:
            return "crashes and comes back"
        case LocalEvent.SUSPECT:
            return ""
        case Deliver(sender=sender, message=msg.Promise(number=number) as promise):
            return f"hears {sender} promise {number}{_format_report(promise)}"
        case Deliver(sender=sender, message=msg.Nack(number=number)):
            return f"hears {sender} refuse {number}"
        case Deliver(sender=sender, message=msg.Heartbeat(number=number)):
            return f"hears {sender} lead under {number}"
        case Deliver(sender=sender, message=msg.Accept(number=number)) if node.startswith("L"):
            return f"hears {sender} propose under {number}"
        case Deliver(sender=sender, message=msg.Request(command=command)):
            return f"is asked by {sender} for {_format_value(command)}"
        case _:
            return ""


def _format_output(message: Message, turn: PathTurn) -> str:
    match message:
        case msg.Prepare(number=number, last=None):
            return f"prepares {number}"
        case msg.Prepare(number=number, first=first):
            return f"prepares {number} once more, for instance {first} alone"
        case msg.Promise(number=number) as promise:
            return f"promises {number} to {number.leader}{_format_report(promise)}"
        case msg.Nack(number=number, promised=promised):
            return f"answers {number} of {number.leader} with a nack: it is below {promised}"
        case msg.Heartbeat(number=number):
            return f"leads under {number}"
        case msg.Accept(number=number, value=value):
            return f"proposes {_format_value(value)} under {number}"
        case msg.Accepted(number=number):
            values = [x.message for x in turn.inputs if isinstance(x, Deliver)]
            return "".join(
                f"accepts {_format_value(accept.value)} under {number}"
                for accept in values
                if isinstance(accept, msg.Accept) and accept.number == number
            )
        case _:
            return ""


def _format_report(promise: msg.Promise) -> str:
    for report in promise.reported:
        return f" with {_format_value(report.value)} accepted under {report.number}"
    return " with nothing accepted"


def _format_learning(turn: PathTurn) -> str:
    delivered = [x for x in turn.inputs if isinstance(x, Deliver)]
    votes = [x.sender for x in delivered if isinstance(x.message, msg.Accepted)]
    number = next(x.message.number for x in delivered if isinstance(x.message, msg.Accepted))
    noun = "a vote" if len(votes) == 1 else "the votes"
    learned = _format_value(turn.learned or NOOP)
    return f"{turn.node} hears {noun} of {' and '.join(votes)} for {number}, and learns {learned}"


class ReplayedPath(NamedTuple):
    """The result of replaying a counterexample.

    Args:
        entries: the trace, starting with the header.
        broken: the distinct names of the violated invariants, in trace order.
    """

    entries: list[Entry]
    broken: list[str]


def play_path(path: Counterexample, command: str = "") -> ReplayedPath:
    """Replay a counterexample on a simulated cluster, and check its trace.

    Args:
        path: the counterexample.
        command: the command line that found it, for the header.
    """
    entries: list[Entry] = []
    plan = SimulationPlan(seed=0, shape=path.bounds.shape)
    input_log = InputLog()
    replayer = ScheduleReplayer(plan, (entries.append,), command, input_log.write)
    replayer.run(list(_steps(path)), lambda: False)
    entries.append(input_log.entry(entries[-1].seq + 1, entries[-1].t, plan.shape))
    broken = dict.fromkeys(violation.rule for violation in check_entries(entries).violations)
    return ReplayedPath(entries, list(broken))


def check_entries(entries: Sequence[Entry]) -> SafetyChecker:
    """Return a checker that has observed a replayed path."""
    header = entries[0].event
    assert isinstance(header, Header), "a trace begins with its header"
    checker = SafetyChecker.of(header)
    for entry in entries[1:]:
        checker.observe(entry)
    return checker


def _steps(path: Counterexample) -> Iterator[ScheduleStep]:
    config = path.bounds.shape
    clock = (STEP_SECONDS * count for count in range(1, 1_000_000))
    for node in (*config.leader_names, *config.acceptor_names):
        t = next(clock)
        yield ScheduleStep("turn", t, t, node)
    waiting = set(config.client_names)
    for turn in (*path.turns, *path.learning):
        for item in turn.inputs:
            if isinstance(item, Deliver) and item.sender in waiting:
                waiting.remove(item.sender)
                t = next(clock)
                yield ScheduleStep("ask", t, t, item.sender, (command_of(turn.node).value,))
            yield from _step(turn.node, item, next(clock))


def _step(node: str, item: SearchInput, t: float) -> Iterable[ScheduleStep]:
    match item:
        case LocalEvent.SUSPECT:
            yield ScheduleStep("act", t, 0.0, node, ("suspect", 0.0))
            yield ScheduleStep("turn", t, t, node)
        case LocalEvent.CRASH:
            yield ScheduleStep("act", t, 0.0, node, ("crash", 0.0))
            yield ScheduleStep("act", t, 0.0, node, ("recover", 0.0))
            yield ScheduleStep("turn", t, t, node)
        case _:
            yield ScheduleStep("turn", t, t, node, (Envelope("", item.sender, node, item.message),))
