"""Nothing large is sent again while its first copy waits on a narrow link."""

from collections import Counter
from dataclasses import replace

import pytest

from benchmarks.protocol import congestion
from benchmarks.protocol.congestion import BYTES, THREE_HOSTS, WAITS, NarrowWorld, write_of
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Answered, Sent
from paxos_engine.roles.messages import (
    Accept,
    CatchUpReply,
    Promise,
    Reply,
    Request,
    SnapshotChunk,
)
from paxos_engine.simulation.plan import PlannedFault
from tests.simulation.earlier_revisions import REVISION_3

LARGE = write_of(40_000)


class CountingWorld(NarrowWorld):
    """Counts the messages by kind."""

    def __init__(self, mbit, config=THREE_HOSTS):
        self.sent = Counter()
        self.instances = {}  # by sequence number
        super().__init__(mbit, config)
        self.sent.clear()

    def observe(self, entry):
        super().observe(entry)
        event = entry.event
        if type(event) is Sent:
            self.sent[type(event.body)] += 1
        elif type(event) is Answered:
            self.instances[event.sequence] = event.instance

    def do(self, kind, *nodes):
        self.inject(PlannedFault(self.now, kind, nodes))

    def until_level(self, leader, other):
        logs = [self.node(name).role.log for name in (leader, other)]
        assert self.run(self.now + 60, lambda: logs[0].state == logs[1].state)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mbit", "size", "count"),
    [(2, 20, 300), (2, 1_000, 30), (2, 40_000, 1), (2, 40_000, 10), (100, 40_000, 40)],
)
def test_a_burst_takes_few_more_bytes_than_without_repeats(mbit, size, count) -> None:
    assert congestion.burst(mbit, size, count)[BYTES] <= 1.5


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    "option", [{"thrifty": True}, {"distinguished": True}, {"mode": "classic"}, {"batch": 8}]
)
def test_that_holds_under_every_option(option) -> None:
    assert congestion.burst(2, 10_000, 15, replace(THREE_HOSTS, **option))[BYTES] <= 1.5


def test_that_holds_on_a_link_that_was_wide_until_now() -> None:
    world = NarrowWorld(1_000)
    needed = world.bytes_for(LARGE, 20)
    world.faults.set_bandwidth(1_250_000)
    assert world.bytes_for(LARGE, 20) <= 1.5 * needed


def test_leaders_stop_replacing_each_other_if_a_value_outlasts_the_election_timeout() -> None:
    world = NarrowWorld(2, ProtocolConfig(pipeline=1))
    for node in ("A1", "A2"):  # they would hear the primary on their own host
        world.inject(PlannedFault(world.now, "fail", (node,)))
    world.bytes_for(LARGE, 4)
    assert max(world.waits) < 10


@pytest.mark.slow
def test_revision_3_floods_the_link() -> None:
    assert congestion.burst(10, 40_000, 10, REVISION_3)[BYTES] > 3


@pytest.mark.slow
def test_the_waits_of_a_steady_load_return_to_normal_after_a_burst() -> None:
    assert congestion.recovery(10, 40_000)[WAITS] <= 1.1


def test_large_replies_to_short_commands_are_not_repeated() -> None:
    world = CountingWorld(2)
    world.bytes_for(LARGE, 1)
    world.bytes_for("incr n", 50)  # the timeout is short again
    world.sent.clear()
    world.bytes_for("get k", 20)
    assert world.sent[Reply] <= 25


def test_a_new_primary_gets_each_page_and_sends_each_accept_about_once() -> None:
    world = CountingWorld(2)
    world.do("fail", "L1")
    world.do("fail", "L2")
    world.bytes_for(LARGE, 12)
    world.do("fail", "L3")
    world.do("recover", "L2")
    world.sent.clear()
    world.bytes_for("incr n", 1)
    assert 2 * 12 <= world.sent[Promise] <= 3 * 12 + 4
    assert 5 * 12 <= world.sent[Accept] <= 5 * 13 + 15


@pytest.mark.parametrize(("snapshot_every", "kind"), [(1_000, CatchUpReply), (23, SnapshotChunk)])
def test_a_leader_that_catches_up_gets_each_page_about_once(snapshot_every, kind) -> None:
    world = CountingWorld(10, replace(THREE_HOSTS, snapshot_every=snapshot_every))
    world.do("fail", "L1")
    for key in range(12):
        world.bytes_for(f"set k{key} {'x' * 31_000}", 1)
    world.run(world.now + 2)
    world.faults.set_bandwidth(75_000)
    world.do("recover", "L1")
    world.until_level("L1", "L3")
    assert 12 <= world.sent[kind] <= 18


@pytest.mark.parametrize(("size", "count"), [(20, 100), (40_000, 1), (40_000, 10)])
def test_a_failover_is_as_fast_as_before(size, count) -> None:
    worlds = [CountingWorld(10_000, config) for config in (THREE_HOSTS, REVISION_3)]
    for world in worlds:
        world.do("fail", "L3")
        world.bytes_for(write_of(size), count)
    now, before = worlds
    assert max(now.waits) <= max(before.waits) + 0.05


def test_a_new_primary_gets_the_commands_in_order() -> None:
    world = CountingWorld(10_000)
    world.do("fail", "L3")
    world.bytes_for("incr n", 100)
    assert sorted(world.instances, key=world.instances.get) == sorted(world.instances)


@pytest.mark.parametrize("node", ["C1", "L3"])
def test_a_whole_burst_that_is_lost_is_repeated_soon(node) -> None:
    world = CountingWorld(1_000)
    world.bytes_for(LARGE, 3)
    for other in world.cluster.nodes:
        if other != node:
            world.faults.set_link(node, other, LinkFaults(loss=1.0))
    world.submit_burst(LARGE, 20)
    world.run(world.now + 0.04)
    world.faults.clear()
    world.until_answered(23)
    assert max(world.waits) < 0.7


def test_a_wide_link_that_loses_large_values_is_not_taken_for_a_narrow_one() -> None:
    world = NarrowWorld(1_000)
    world.bytes_for(LARGE, 3)
    world.faults.set_everywhere(LinkFaults(loss=0.15))
    for _ in range(40):
        world.bytes_for(LARGE, 1)
    assert sum(world.waits) < 8


def test_a_burst_gets_through_a_follower_if_the_client_is_cut_from_the_primary() -> None:
    world = CountingWorld(10)
    world.do("cut", "C1", "L3")
    world.do("cut", "L3", "C1")
    world.bytes_for(LARGE, 20)
    assert world.sent[Request] <= 4 * 20  # lost, to the follower and forwarded make three
