"""An acceptor defers the rewrite of a backlog of votes, and loses nothing meanwhile."""

import random
from dataclasses import replace
from functools import partial

import pytest

from paxos_engine.node.node import Node
from paxos_engine.node.rewrites import should_defer_rewrite
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import AcceptRecord, ChosenRecord, CompactedRecord
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.messages import Accept, Envelope, Heartbeat, Prepare
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.storage.memory import MemoryDisk
from paxos_engine.storage.wal import DurableDisk
from paxos_engine.wire.sim_transport import SimTransport
from tests.roles.by_hand import restored
from tests.storage.powercut import every_crash_state
from tests.work_budget import seeds

ONE = ProposalNumber(1, 1)
EVERY = 10
CONFIG = ProtocolConfig(snapshot_every=EVERY)
HASTY = replace(CONFIG, timing=Timing(heartbeat_every=0.0002, election_timeout=0.0005))
"""Any rewrite of a backlog would cost the primary its lead."""


class CountingDisk(MemoryDisk):
    """A disk that remembers the length of each rewrite."""

    def __init__(self):
        super().__init__()
        self.rewrites = []

    def replace(self, records):
        self.rewrites.append(len(records))
        super().replace(records)


def ignore(*args):
    pass


class Acceptor:
    """A1 on `disk`, which keeps what it has sent and published."""

    def __init__(self, disk, config=CONFIG, *, defers=True):
        self.disk = disk
        self.delay = 0.0
        self.sent = []
        self.events = []
        self.node = Node(
            lambda: config.make("A1", 1),
            disk,
            SimTransport("A1", ignore, lambda sender, to, envelopes: self.sent.extend(envelopes)),
            lambda node, *events: self.events.extend(events),
            lambda: self.delay,
            defers_rewrite=lambda *args: defers and should_defer_rewrite(config, *args),
        )
        self.node.restore()

    def deliver(self, *messages, now=0.0):
        self.node.turn([Envelope("L1.1", "L1", "A1", it) for it in messages], [], now)

    def vote(self, first, last):
        self.deliver(*[Accept(ONE, instance, NOOP, 0) for instance in range(first, last + 1)])

    def compact(self, up_to):
        self.deliver(Heartbeat(ONE, up_to, up_to))

    def restart(self):
        self.node.crash("crash")
        self.node.recover()


def catch_up(backlog, config=CONFIG):
    """Return the disk of an acceptor that has dropped `backlog` votes, a snapshot at a time."""
    acceptor = Acceptor(CountingDisk(), config)
    acceptor.vote(1, backlog)
    for up_to in range(config.snapshot_every, backlog + 1, config.snapshot_every):
        acceptor.compact(up_to)
    return acceptor.disk


@pytest.mark.parametrize("backlog", [35, 305, 3005])
def test_a_catch_up_rewrites_in_proportion_to_its_backlog_and_ends_with_a_short_log(backlog):
    disk = catch_up(backlog)
    assert sum(disk.rewrites) <= 2.5 * backlog
    assert disk.held == 1 + 5


def test_no_rewrite_is_so_long_that_the_primary_would_be_suspected():
    hasty = replace(CONFIG, timing=Timing(heartbeat_every=0.002, election_timeout=0.005))
    assert max(catch_up(3000, hasty).rewrites) == 1 + 100


def test_the_last_compaction_rewrites_the_log_however_hasty_the_elections():
    timing = Timing(heartbeat_every=0.0002, election_timeout=0.0005)
    assert catch_up(1099, ProtocolConfig(snapshot_every=100, timing=timing)).rewrites == [1 + 99]


@pytest.mark.parametrize(("dropped", "left"), [(10_000, 0), (10_000, 4000), (100, 13_900)])
def test_without_a_backlog_each_compaction_rewrites_the_log_at_the_defaults(dropped, left):
    config = ProtocolConfig()
    votes = [AcceptRecord(ONE, instance, NOOP) for instance in range(1, dropped + left + 1)]
    disk = MemoryDisk()
    disk.renew(votes)
    role = restored("A1", [*votes, CompactedRecord(dropped)], config)
    assert not should_defer_rewrite(config, role, disk)


def test_a_load_of_many_snapshots_per_heartbeat_is_no_backlog():
    acceptor = Acceptor(CountingDisk())
    acceptor.vote(1, 300)
    for up_to in range(200, 1001, 200):
        acceptor.vote(up_to + 101, up_to + 300)
        acceptor.compact(up_to)
        assert acceptor.disk.held == 1 + 300


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("retain", [100, CONFIG.retain])
def test_a_leader_that_stays_behind_does_not_let_the_log_grow_for_ever(retain, restarts):
    acceptor = Acceptor(CountingDisk(), replace(HASTY, retain=retain))
    acceptor.vote(1, 90)
    for up_to in range(EVERY, 1001, EVERY):
        acceptor.vote(up_to + 81, up_to + 90)
        acceptor.compact(up_to)
        assert acceptor.disk.held <= 200
        if restarts:
            acceptor.restart()
    assert len(acceptor.disk.rewrites) <= 10


def test_a_backlog_that_was_rewritten_no_longer_raises_the_limit():
    acceptor = Acceptor(CountingDisk(), HASTY)
    acceptor.vote(1, 1000)
    acceptor.compact(1000)
    acceptor.vote(1001, 1090)
    for up_to in range(1000 + EVERY, 1501, EVERY):
        acceptor.vote(up_to + 81, up_to + 90)
        acceptor.compact(up_to)
        assert acceptor.disk.held <= 200


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("step", [EVERY, 600])
def test_the_return_from_a_second_longer_absence_rewrites_no_backlog(step, restarts):
    acceptor = Acceptor(CountingDisk(), HASTY)
    acceptor.vote(1, 100)
    acceptor.compact(EVERY)
    acceptor.vote(101, 1000)
    for up_to in (*range(EVERY + step, 1000, step), 1000):
        acceptor.compact(up_to)
        if restarts and up_to % 100 == EVERY:
            acceptor.restart()
    assert max(acceptor.disk.rewrites) <= 1 + EVERY


def test_a_leader_never_defers_its_rewrite():
    records = [ChosenRecord(instance, ONE, NOOP) for instance in range(1, 100)]
    disk = MemoryDisk()
    disk.renew(records)
    assert not should_defer_rewrite(CONFIG, restored("L1", records, CONFIG), disk)


def test_a_leaders_checkpoint_does_not_read_what_its_snapshot_covers(monkeypatch):
    leader = restored("L1", [ChosenRecord(instance, ONE, NOOP) for instance in range(1, 100)])
    leader.take_snapshot(0.0)
    for instance in (100, 102):
        leader.log.learn(instance, ONE, NOOP)
    read = []
    all_chosen = leader.log.all_chosen
    monkeypatch.setattr(
        leader.log,
        "all_chosen",
        lambda **bounds: (read.append(it) or it for it in all_chosen(**bounds)),
    )
    assert [record.instance for record in leader.checkpoint()[2:]] == [100, 102]
    assert len(read) == 2


def test_a_deferred_rewrite_puts_off_no_sync():
    acceptor = Acceptor(CountingDisk())
    acceptor.vote(1, 100)
    acceptor.sent.clear()
    acceptor.compact(EVERY)
    assert acceptor.sent
    assert (acceptor.disk.rewrites, acceptor.disk.pending, acceptor.disk.held) == ([], [], 101)


def random_step(rng, acceptor, now):
    """Return a step that is plausible for `acceptor`, as a function of any acceptor."""
    role = acceptor.node.role
    number = ProposalNumber(max(1, role.highest.round), 1)
    higher = ProposalNumber(number.round + 1, 1)
    instance = role.compacted + rng.randint(1, role.last_voted - role.compacted + 3)
    up_to = min(role.compacted + rng.randint(1, EVERY), role.last_voted)
    crash = rng.choice(["crash", "power cut"])
    delay = rng.choice([0.0, 0.0, 1.5])

    def deliver(message, to):
        to.delay = delay
        to.deliver(message, now=now)

    def restart(it):
        it.node.crash(crash)
        it.node.recover()

    messages = [
        Heartbeat(number, up_to, up_to),
        Accept(number, instance, NOOP, 0),
        Prepare(higher, instance, None, instance),
    ]
    return rng.choice([restart, *(partial(deliver, message) for message in messages)])


@seeds(5, 500)
def test_crashes_and_power_cuts_leave_it_the_same_as_one_that_always_rewrites(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        deferring = Acceptor(CountingDisk())
        eager = Acceptor(CountingDisk(), defers=False)
        deferring.vote(1, 200)
        eager.vote(1, 200)
        for now in range(200):
            step = random_step(rng, eager, now)
            step(deferring)
            step(eager)
        assert len(deferring.disk.rewrites) < len(eager.disk.rewrites) - 5
        assert deferring.sent == eager.sent, seed
        assert deferring.events == eager.events, seed
        assert deferring.node.role.checkpoint() == eager.node.role.checkpoint(), seed


def test_a_power_cut_at_any_system_call_keeps_what_was_answered(tmp_path):
    prepared = tmp_path / "prepared"
    prepared.mkdir()
    disk = DurableDisk(prepared, "cluster", "A1", create=True)
    Acceptor(disk).vote(1, 60)
    disk.close()
    answered = []
    held = []

    def run(path, device):
        answered[:] = [0]
        held.clear()
        disk = DurableDisk(path, "cluster", "A1", device=device)
        try:
            acceptor = Acceptor(disk)
            for up_to in (5, 10, 30):
                acceptor.compact(up_to)
                answered.append(up_to)
                held.append(disk.held)
        finally:
            disk._release()

    for state in every_crash_state(tmp_path, prepared, run):
        disk = DurableDisk(state.path, "cluster", "A1")
        role = Acceptor(disk).node.role
        disk.close()
        assert role.compacted >= answered[-1], state.description
        assert [vote.instance for vote in role.newest()] == list(range(60, role.compacted, -1))
    assert held == [61, 62, 1 + 30]
