"""Where no link is full, large values get through losses and outages about as fast as short."""

from collections import Counter
from dataclasses import replace

import pytest

from benchmarks.protocol import wide_links
from benchmarks.protocol.congestion import THREE_HOSTS, NarrowWorld, write_of
from benchmarks.protocol.wide_links import RATIO, WideWorld
from paxos_engine.faults.profiles import PROFILES, LinkFaults
from paxos_engine.roles.events import Sent
from paxos_engine.roles.messages import CatchUpReply, Request
from tests.simulation.earlier_revisions import REVISION_4


def steady_load(world, value, count, interval):
    for _ in range(count):
        world.submit_burst(value, 1)
        world.run(world.now + interval)


def longest_wait_in_a_failover(config, size, away):
    world = WideWorld(0.002, config)
    world.faults.set_everywhere(PROFILES["jittery"])
    world.apply("fail", away)
    steady_load(world, write_of(size), 10, 0.05)
    world.apply("fail", "L3")
    steady_load(world, write_of(size), 20, 0.05)
    world.until_answered(30)
    return max(world.waits)


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("away", ["L1", "L2"])
@pytest.mark.parametrize("size", [20, 3_000, 40_000])
def test_a_failover_under_jitter_is_quick_whichever_follower_is_away(size, away) -> None:
    assert longest_wait_in_a_failover(THREE_HOSTS, size, away) <= 1.5


def test_revision_4_takes_jitter_for_a_narrow_link() -> None:
    assert longest_wait_in_a_failover(REVISION_4, 3_000, "L1") > 3


@pytest.mark.parametrize("away", ["L1", "L2"])
def test_a_single_command_finds_the_new_primary_whichever_follower_is_away(away) -> None:
    world = WideWorld(0.002)
    world.apply("fail", away, "L3")
    world.bytes_for("incr n", 1)
    assert max(world.waits) < 0.8


class PageCountingWorld(NarrowWorld):
    """Counts the values that followers are sent when they catch up."""

    fetched = 0

    def observe(self, entry):
        super().observe(entry)
        if type(entry.event) is Sent and type(entry.event.body) is CatchUpReply:
            self.fetched += len(entry.event.body.entries)


@pytest.mark.slow
@pytest.mark.parametrize(("config", "is_frugal"), [(THREE_HOSTS, True), (REVISION_4, False)])
def test_followers_fetch_only_what_they_have_lost(config, is_frugal) -> None:
    world = PageCountingWorld(2, config)
    world.faults.set_everywhere(LinkFaults(loss=0.05))
    steady_load(world, write_of(1_500), 150, 0.04)
    lost = 2 * 150 * 0.05
    assert (0 < world.fetched <= 2 * lost) is is_frugal


@pytest.mark.slow
@pytest.mark.parametrize("round_trip", [0.1, 0.002])
@pytest.mark.parametrize("situation", wide_links.SITUATIONS.values())
def test_values_of_3_kb_are_little_slower_than_if_everything_is_repeated(
    situation, round_trip
) -> None:
    assert wide_links.compare(situation, 3_000, round_trip, range(6))[RATIO] <= 1.5


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("outage", [wide_links.lost_quorum, wide_links.cut_off_client])
def test_large_values_follow_the_end_of_an_outage_within_a_second(outage, seed) -> None:
    world = WideWorld(0.002, replace(THREE_HOSTS, seed=seed))
    assert outage(world, write_of(40_000), 10) < 1


@pytest.mark.slow
@pytest.mark.parametrize("size", [20, 3_000])
def test_a_minute_without_answers_does_not_delay_the_first_one(size) -> None:
    world = WideWorld(0.002)
    world.bytes_for(write_of(size), 1)
    world.faults.partition([("C1",)])
    world.submit_burst(write_of(size), 1)
    world.run(world.now + 60)
    world.faults.heal()
    assert world.seconds_until_answered(2) < 1.5


def test_a_client_repeats_a_burst_only_to_the_leader_whose_link_it_has_measured() -> None:
    receivers = Counter()

    class RequestCountingWorld(WideWorld):
        def observe(self, entry):
            super().observe(entry)
            if type(entry.event) is Sent and type(entry.event.body) is Request:
                receivers[entry.event.to] += 1

    world = RequestCountingWorld(0.002)
    wide_links.lossy_burst(world, write_of(3_000), 7)
    receivers.clear()
    world.faults.partition([("C1",)])
    world.submit_burst(write_of(3_000), 7)
    world.run(world.now + 0.5)
    [(_, to_primary), *others] = receivers.most_common()
    assert to_primary >= 2 * 7
    assert sum(count for _, count in others) <= 4
