"""One turn of a node: records are synced before messages are sent, and votes are coalesced."""

from collections.abc import Mapping, Sequence

import pytest

from paxos_engine.node.cycle import LAZY_SYNC_DELAY, NodeCycle
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import ChosenRecord, Effects, Outgoing, Record, Role, RoundRecord
from paxos_engine.roles.events import Event, Synced, TimerRanOut
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    Envelope,
    Heartbeat,
    Prepare,
    Promise,
)
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.storage.disk import DiskFailure

ONE = ProposalNumber(1, 1)
TWO = ProposalNumber(2, 2)


class RecordingIo:
    """A fake disk, network and trace that log all calls to one list."""

    kind = "notebook"

    def __init__(self, wait: float = 0.0, broken: bool = False, role: Role | None = None) -> None:
        self.lines: list[str] = []
        self.sent: list[Outgoing] = []
        self.events: list[Event] = []
        self.wait = wait
        self._broken = broken
        role = role or PaxosAcceptor("A1", ["L1", "L2"])
        self.cycle = NodeCycle(role, self, self, self._publish, lambda: self.wait)

    def append(self, records: Sequence[Record]) -> None:
        self.lines += [f"write {type(record).__name__}" for record in records]

    def sync(self) -> int:
        if self._broken:
            raise DiskFailure("the disk is broken")
        self.lines.append("sync")
        return 1

    def replace(self, records: Sequence[Record]) -> None:
        self.lines.append("replace")

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        for batch in batches.values():
            self.sent += batch
            self.lines += [f"send {outgoing.message.describe()}" for outgoing in batch]

    def run(self, *messages: Prepare | Accept | Heartbeat, now: float = 0.0) -> None:
        for message in messages:
            self.cycle.receive(Envelope("x", "L1", "A1", message), now)
        self.cycle.end_turn(now)

    def _publish(self, node: str, *events: Event) -> None:
        self.events += events
        self.lines += [event.name for event in events]


def accept(instance: int, number: ProposalNumber = ONE) -> Accept:
    return Accept(number, instance, NOOP, 0)


def test_everything_is_written_and_synced_before_anything_is_sent() -> None:
    book = RecordingIo()
    book.run(Prepare(ONE, 1, None, 1), accept(1))
    written = [n for n, line in enumerate(book.lines) if line.startswith("write")]
    sent = [n for n, line in enumerate(book.lines) if line.startswith("send")]
    assert len(written) == 2
    assert book.lines.count("sync") == 1  # one for all messages of the turn
    assert max(written) < book.lines.index("sync") < min(sent)


def test_each_answer_carries_the_mark_of_the_sync_that_covers_it() -> None:
    book = RecordingIo()
    book.run(Prepare(ONE, 1, None, 1), accept(1))
    promise = next(o for o in book.sent if isinstance(o.message, Promise))
    vote = next(o for o in book.sent if isinstance(o.message, Accepted))
    assert (promise.after, vote.after) == (1, 2)


def test_a_slow_disk_holds_back_every_answer_until_its_sync() -> None:
    book = RecordingIo(wait=0.5)
    book.run(accept(1), now=0.0)
    book.run(accept(2), now=0.4)
    assert not book.sent
    assert book.cycle.sync_at == 0.5
    book.run(now=0.5)
    assert [line for line in book.lines if not line.startswith(("write", "deliv", "acc"))] == [
        "sync",
        "synced",
        "send accepted 1.L1 1..2",
        "send accepted 1.L1 1..2",
    ]


def test_a_checkpoint_replaces_the_log_only_after_the_sync_and_what_was_said() -> None:
    book = RecordingIo()
    book.run(accept(1), accept(2))
    book.lines.clear()
    book.run(accept(3), Heartbeat(ONE, 3, 2))  # up to 2 may be dropped
    order = [line.split()[0] for line in book.lines]
    sent = [n for n, word in enumerate(order) if word == "send"]
    assert order.count("replace") == 1
    assert order.index("sync") < min(sent) < max(sent) < order.index("replace")


def test_a_slow_disk_holds_back_the_checkpoint_too() -> None:
    book = RecordingIo(wait=0.5)
    book.run(accept(1), Heartbeat(ONE, 1, 1), now=0.0)
    assert "replace" not in book.lines
    book.run(now=0.5)
    assert book.lines[-1] == "replace"


def test_a_disk_that_fails_lets_nothing_leave() -> None:
    book = RecordingIo(broken=True)
    with pytest.raises(DiskFailure):
        book.run(accept(1))
    assert not book.sent


class LazyRecordRole(Role):
    """Writes a lazy record per accept and a round record per prepare, and replies to both."""

    name = "L1"

    def __init__(self) -> None:
        self._mark = 0
        self._required_mark = 0

    def receive(self, envelope: Envelope, now: float) -> Effects:
        effects = Effects(self._mark, self._required_mark)
        if isinstance(envelope.message, Accept):
            effects.record_lazily(ChosenRecord(envelope.message.instance, ONE, NOOP))
        else:
            effects.record(RoundRecord(1))
        effects.send("C1", Accepted(ONE, ((effects.mark, effects.mark),)))
        self._mark = effects.mark
        self._required_mark = effects.required_mark
        return effects


def with_lazy_records(wait: float = 0.0) -> RecordingIo:
    return RecordingIo(wait, role=LazyRecordRole())


def test_a_lazy_record_delays_no_reply() -> None:
    book = with_lazy_records()
    book.run(accept(1), now=2.0)
    assert "sync" not in book.lines
    assert [outgoing.after for outgoing in book.sent] == [0]


def test_a_lazy_record_is_eventually_synced_on_its_own() -> None:
    book = with_lazy_records()
    book.run(accept(1), now=2.0)
    book.run(accept(2), now=2.0 + LAZY_SYNC_DELAY / 2)
    assert (
        book.cycle.sync_at == 2.0 + LAZY_SYNC_DELAY
    )  # the first one waits no longer for the second
    book.run(now=2.0 + LAZY_SYNC_DELAY)
    assert book.lines[-2:] == ["sync", "synced"]
    assert book.cycle.sync_at is None


def test_a_reply_does_not_wait_for_a_lazy_sync_due_in_its_turn() -> None:
    book = with_lazy_records()
    book.run(accept(1), now=0.0)
    book.lines.clear()
    book.run(accept(2), now=LAZY_SYNC_DELAY)
    order = [line.split()[0] for line in book.lines]
    assert order.index("send") < order.index("sync")


def test_a_lazy_record_releases_no_reply_that_awaits_a_slow_sync() -> None:
    book = with_lazy_records()
    book.run(accept(1), now=0.0)
    book.wait = 0.5
    book.run(Prepare(ONE, 1, None, 1), now=0.05)
    assert book.cycle.sync_at == 0.55


def test_a_required_sync_includes_earlier_lazy_records() -> None:
    book = with_lazy_records()
    book.run(accept(1), now=0.0)
    book.lines.clear()
    book.run(Prepare(ONE, 1, None, 1), now=0.01)
    order = [line.split()[0] for line in book.lines]
    assert order.index("sync") < order.index("send")
    assert [outgoing.after for outgoing in book.sent] == [0, 2]
    assert book.cycle.sync_at is None  # the note is on disk, too


def test_a_reply_after_a_lazy_record_queues_after_one_awaiting_a_sync() -> None:
    book = with_lazy_records(wait=0.5)
    book.run(Prepare(ONE, 1, None, 1), now=0.0)
    book.run(accept(1), now=0.2)
    assert book.cycle.awaits_sync
    assert not book.sent  # what is said leaves in the order in which it was said
    book.run(now=0.5)
    assert [outgoing.message for outgoing in book.sent] == [Accepted(ONE, ((1, 2),))]
    assert [outgoing.after for outgoing in book.sent] == [1]


def test_a_slow_disk_delays_lazy_records_but_no_replies() -> None:
    book = with_lazy_records(wait=0.5)
    book.run(accept(1), now=0.0)
    assert len(book.sent) == 1
    assert book.cycle.sync_at == 0.5


def test_votes_of_one_turn_share_an_acknowledgement_that_names_each_of_them() -> None:
    book = RecordingIo()
    book.run(accept(1), accept(2), accept(5), accept(7, TWO))
    to_l1 = [outgoing.message for outgoing in book.sent if outgoing.to == "L1"]
    assert to_l1 == [Accepted(ONE, ((1, 2), (5, 5))), Accepted(TWO, ((7, 7),))]


def test_the_log_is_replaced_once_for_each_compaction() -> None:
    book = RecordingIo()
    book.run(accept(1), Heartbeat(ONE, 1, 1))
    book.run(accept(2))
    assert book.lines.count("replace") == 1


def test_a_turn_that_is_resumed_holds_back_its_answers_until_the_sync_and_loses_none() -> None:
    book = RecordingIo(wait=0.5)
    book.run(accept(1), accept(2), Heartbeat(ONE, 1, 1), now=0.0)
    resumed = RecordingIo(role=book.cycle.role)
    resumed.cycle.resume(book.cycle)
    resumed.run(now=0.4)
    assert resumed.lines == []
    book.lines.clear()
    for cycle in (book, resumed):
        cycle.run(now=0.5)
    assert resumed.lines == book.lines
    assert resumed.events == [Synced(3, 3, 1, "notebook")]


def test_a_tick_that_does_something_names_its_timer_and_causes_its_messages() -> None:
    leader = ProtocolConfig().make("L1", 1)
    leader.start(0.0)
    book = RecordingIo(role=leader)
    due = leader.timers["suspicion"]
    for now in (0.0, due):
        book.cycle.tick(now)
        book.run(now=now)
    assert [event for event in book.events if type(event) is TimerRanOut] == [
        TimerRanOut(("suspicion",))
    ]
    assert {outgoing.cause for outgoing in book.sent} == {"timer"}
    assert book.cycle.sync_at is None


@pytest.mark.parametrize(("sync_seconds", "sends"), [(0.1, True), (0.3, False)])
def test_prepares_do_not_leave_after_a_real_sync_that_has_outlasted_them(sync_seconds, sends):
    io = RecordingIo()
    io.kind = "disk"
    effects = Effects(prepares_expire_at=0.2)
    effects.record(RoundRecord(1))
    effects.send("A1", Prepare(ONE, 1, None, 1))
    io.cycle.apply_effects(effects)
    io.cycle.end_turn(0.0)
    assert (io.sent, io.cycle.deadline) == ([], 0.0)
    io.cycle.end_turn(sync_seconds)
    assert (bool(io.sent), io.cycle.deadline) == (sends, None)
