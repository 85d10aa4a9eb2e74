"""Roles of the textbook case that turn the user's steps into the cluster's messages and events."""

import itertools
from collections.abc import Iterable
from typing import ClassVar, Final, NamedTuple, cast

from paxos_engine.grader.messages import (
    CRASH,
    NO_NUMBER,
    TIMEOUT,
    Input,
    Message,
    Number,
    answer_input,
    number_text,
)
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import ACCEPTOR, VALUES, GraderError, Step
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.effects import (
    AcceptRecord,
    Effects,
    PromiseRecord,
    Record,
    RoleFailure,
)
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import Envelope
from paxos_engine.roles.values import NOOP, Command, ProposalNumber, Value
from paxos_engine.scenarios.single import CLIENT, INSTANCE, SingleInstanceLeader

_call_order: Final = itertools.count(1)


class WrittenNumber(ProposalNumber):
    """A number that reads as the user's code wrote it, and knows who has sent it."""

    sender = ""
    no_vote: Number = NO_NUMBER  # in a promise without a vote, its `accepted_number`

    @property
    def leader(self) -> str:
        """The proposer that has used it, whatever its parts are."""
        return self.sender or "L0"

    def __str__(self) -> str:
        return number_text(Number(*self)).replace(
            " ", ""
        )  # one word in a move, and narrow in a column


class Call(NamedTuple):
    """A call of the user's code. Of two calls in one branch, the later has the higher `order`."""

    order: int
    given: Input
    before: int
    step: Step


class StateRecord(NamedTuple):
    """The user's node has reached a state of its `Program`, which includes what it has saved.

    The id means nothing to another process, so this is no `Record` that a log file can hold. The
    lab's disks keep their records as objects.
    """

    state_id: int


class UserRole:
    """What both roles share: a state id, which each change also writes to the disk.

    The lab swaps classes without calling `__init__`, so the attributes have defaults here.
    """

    program: ClassVar[Program]
    owners: ClassVar[dict[tuple[int, int], str]]  # who has last sent each number
    latest: Call | None = None
    _mark: int

    @property
    def state_id(self) -> int:
        """The state of the user's node."""
        return self.latest.step.after if self.latest else self._first_step().after

    def _first_step(self) -> Step:
        raise NotImplementedError

    def _number(self, number: tuple[int, int], sender: str = "") -> WrittenNumber:
        written = WrittenNumber(*number)
        written.sender = sender or self.owners.get(number, "")
        return written

    def _call(self, state: int, given: Input) -> Step:
        try:
            step = self.program.step(state, given)
        except GraderError as error:
            raise RoleFailure(f"the grader has failed, not your code: {error}") from None
        if not self.program.is_known(state, given):
            step = Step(state, error="your code has ended, so it cannot take a new step")
        self.latest = Call(next(_call_order), given, state, step)
        if step.error:
            raise RoleFailure(step.error_text)
        return step

    def _run(self, given: Input) -> tuple[list[Message], Effects]:
        before = self.state_id
        effects = Effects(self._mark, self._mark)
        step = self._call(before, given)
        if step.after != before:
            effects.record(cast("Record", StateRecord(step.after)))
        return step.messages, effects

    def _restart(self, records: Iterable[Record | StateRecord], mark: int) -> None:
        self._mark = mark
        states = [record.state_id for record in records if isinstance(record, StateRecord)]
        self._call(states[-1] if states else self._first_step().after, CRASH)


class UserAcceptor(UserRole, PaxosAcceptor):
    """The user's acceptor. Its promise and vote are the highest and the latest that it has sent."""

    _latest_vote: tuple[ProposalNumber, Value] | None = None

    def _first_step(self) -> Step:
        return self.program.start(ACCEPTOR, 0)

    @property
    def votes(self) -> int:
        """The number of instances with a vote."""
        return int(self._latest_vote is not None)

    def instance_state(self, instance: int) -> PaxosAcceptorProtocol:
        """Return what it has told the proposers."""
        return PaxosAcceptorProtocol(instance, self.highest, self._latest_vote)

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Call the user's `__init__` with what a crash has left."""
        records = list(records)
        for record in records:
            self._remember(record)
        self._restart(records, mark)

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Call the user's `on_prepare` or `on_accept`."""
        sent, effects = self._run(user_message(envelope.message))
        for message in sent:
            answer = self._answer(message, envelope.sender, effects)
            effects.send(envelope.sender, answer)
        self._mark = effects.mark
        return effects

    def _answer(self, message: Message, proposer: str, effects: Effects) -> msg.Message:
        kind = message.kind
        number = self._number(message.number, proposer)
        if kind == "nack":
            effects.emit(ev.Rejected(INSTANCE, number, self._number(message.promised)))
            return msg.Nack(number, INSTANCE, self._number(message.promised))
        if kind == "accepted":
            if self._latest_vote != (number, value := _value(message.value)):
                effects.record(self._remember(AcceptRecord(number, INSTANCE, value)))
                effects.emit(ev.AcceptedValue(INSTANCE, number, value, effects.mark))
            return msg.Accepted(number, ((INSTANCE, INSTANCE),))
        report = msg.AcceptedReport(INSTANCE, self._number(message.voted), _value(message.value))
        reports = () if not message.value else (report,)
        effects.record(self._remember(PromiseRecord(number, INSTANCE, None)))
        effects.emit(ev.Promised(number, INSTANCE, None, reports, 0, effects.mark))
        if not reports:  # whatever stands for "no vote" has to reach the proposer
            number.no_vote = message.voted
        return msg.Promise(number, INSTANCE, None, INSTANCE, None, True, 0, reports)

    def _remember(self, record: Record) -> Record:
        if isinstance(record, PromiseRecord | AcceptRecord):
            self.highest = max(self.highest, self._number(record.number))
        if isinstance(record, AcceptRecord):
            self._latest_vote = (self._number(record.number), record.value)
        return record


class UserProposer(UserRole, SingleInstanceLeader):
    """The user's proposer. It cites every answer that it has got under a number."""

    _heard: tuple[Envelope, ...] = ()
    _told: frozenset[Message] = frozenset()

    def _first_step(self) -> Step:
        return self.program.start(self.election.rank, len(self.quorums.acceptors))

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Call the user's `__init__` with what a crash has left."""
        self._restart(records, mark)

    def start(self, now: float) -> Effects:
        """Announce a value that the user's `__init__` has learned from its disk."""
        is_restart = self.latest is not None and self.latest.given == CRASH
        sent = self.latest.step.messages if self.latest and is_restart else []
        return self._send(sent, Effects(self._mark, self._mark))

    def claim(self, now: float) -> Effects:
        """Call the user's `on_timeout`."""
        return self._send(*self._run(TIMEOUT))

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Call the user's `on_promise`, `on_accepted` or `on_nack`."""
        self._heard += (envelope,)
        return self._send(*self._run(answer_input(envelope.sender, user_message(envelope.message))))

    def _send(self, sent: list[Message], effects: Effects) -> Effects:
        for message in sent:
            event, request = self._translate(message, effects.mark)
            if message not in self._told:
                self._told |= {message}
                effects.emit(event)
            if request is not None:
                effects.send_all(self.quorums.acceptors, request)
        self._mark = effects.mark
        return effects

    def _translate(self, message: Message, mark: int) -> tuple[ev.Event, msg.Message | None]:
        if message.kind == "learn":
            voters = tuple(envelope.sender for envelope in self._answers(msg.Accepted))
            return ev.Learned(INSTANCE, self.number, _value(message.value), "votes", voters), None
        self.owners[message.number] = self.name
        number = self._number(message.number)
        self.number = number
        self.election.rounds.raise_to(max(1, number.round))
        if message.kind == "prepare":
            self.state = LeaderState.PREPARING
            prepare = msg.Prepare(number, INSTANCE, None, INSTANCE)
            return ev.Prepared(number, INSTANCE, None, "takeover", mark), prepare
        self.state = LeaderState.PRIMARY
        value = _value(message.value)
        cited = tuple(dict.fromkeys(envelope.id for envelope in self._answers(msg.Promise)))
        return ev.Proposed(INSTANCE, number, value, cited), msg.Accept(number, INSTANCE, value, 0)

    def _answers(self, kind: type[msg.Promise | msg.Accepted]) -> list[Envelope]:
        return [
            envelope
            for envelope in self._heard
            if isinstance(envelope.message, kind) and envelope.message.number == self.number
        ]


def user_message(message: msg.Message) -> Message:
    """Return a message of the cluster as the user's code sent it; a vote lacks its value."""
    match message:
        case msg.Prepare():
            return Message("prepare", Number(*message.number))
        case msg.Accept():
            return Message("accept", Number(*message.number), value=_text(message.value))
        case msg.Nack():
            return Message("nack", Number(*message.number), promised=Number(*message.promised))
        case msg.Accepted():
            return Message("accepted", Number(*message.number))
    assert isinstance(message, msg.Promise), "the user's nodes send nothing else"
    number = Number(*message.number)
    for report in message.reported:
        return Message("promise", number, voted=Number(*report.number), value=_text(report.value))
    return Message("promise", number, voted=getattr(message.number, "no_vote", NO_NUMBER))


def _value(text: str) -> Value:
    return Command(CLIENT, VALUES.index(text) + 1, text) if text else NOOP


def _text(value: Value) -> str:
    return str(value.value) if isinstance(value, Command) else ""
