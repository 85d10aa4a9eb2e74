"""What one key does to several nodes or messages is one moment."""

import asyncio

import pytest

from paxos_engine import Ladder
from paxos_engine.roles import events as ev
from paxos_tui.folding.fold import Fold
from paxos_tui.timeline.selection import moment_of
from tests.tui.driving import play
from tests.tui.folding.runs import indexed, loaded_run
from tests.tui.lab_driving import open_lab
from tests.tui.slow_driving import (
    is_flying,
    real_time,
    row_with,
    slow_console,
    submit_until_flying,
)

NODES = ("A1", "A2", "A3")


def down_at_stops(timeline, step):
    """Return how many nodes are down at the stops of `>` or `<`, without repeats."""
    (timeline.go_to_start if step > 0 else timeline.go_to_now)()
    timeline.finish_seek()
    counts = [0]
    while not (timeline.is_at_end if step > 0 else timeline.position == 0):
        timeline.go_to_event_of_interest(step)
        timeline.finish_seek()
        count = sum(node.status != "up" for node in timeline.view.acceptors)
        if count != counts[-1]:
            counts.append(count)
    return counts[::step]


def outage_run(rate, seconds_apart, faults=("fail", "pause", "crash")):
    def stop(cluster):
        for node, fault in zip(NODES, faults, strict=True):
            getattr(cluster, fault)(node)
            cluster.runner.sleep(0.2)

    def recover(cluster):
        for node in NODES:
            cluster.recover(node)
            cluster.runner.sleep(seconds_apart)

    return loaded_run(3, rate, {1: stop, 2: recover})


@pytest.mark.parametrize("step", [1, -1])
@pytest.mark.parametrize("rate", [0, 10], ids=["rows", "folds"])
def test_the_recoveries_of_one_key_are_one_stop(rate, step):
    timeline = indexed(outage_run(rate, seconds_apart=0.01))
    assert timeline.log.is_folded == bool(rate)
    assert down_at_stops(timeline, step) == [0, 1, 2, 3, 0]


@pytest.mark.parametrize("rate", [0, 10], ids=["rows", "folds"])
def test_recoveries_by_several_keys_are_several_stops(rate):
    timeline = indexed(outage_run(rate, seconds_apart=0.2))
    assert down_at_stops(timeline, 1) == [0, 1, 2, 3, 2, 1, 0]


async def test_in_slow_motion_recoveries_in_different_flights_are_different_stops():
    async with slow_console() as console:
        await console.press("1", "2")
        await submit_until_flying(console, "request set x 1")
        await console.press("1")
        await console.until(lambda: is_flying(console, "accepted #3"))
        await console.press("2")
        assert down_at_stops(console.app.timeline, -1) == [0, 1, 2, 1, 0]


async def test_in_the_lab_r_is_one_stop_and_moves_between_recoveries_part_them():
    async with open_lab() as console:
        await play(console, "1 2 3 r 1 2 1 full_stop 2")
        assert down_at_stops(console.app.timeline, 1) == [0, 1, 2, 3, 0, 1, 2, 1, 0]


async def lose_the_votes(console):
    """Stop just as the votes have left, lose them, and fail the primary."""
    await submit_until_flying(console, "accept #3")
    await console.press("space", "full_stop")
    await console.until(lambda: "STOPPED" in console.top())
    assert is_flying(console, "accepted #3")
    await console.press("L", "p")


async def test_at_the_row_of_the_users_loss_all_is_lost_and_before_it_nothing():
    async with slow_console() as console:
        await lose_the_votes(console)
        await console.go_up_to("the user loses")
        assert not is_flying(console, "accepted #3")
        *_, loss, failure = console.app.timeline.latest_ladder.rows
        assert (loss.totals.lost, failure.totals.lost) == (0, 10)
        assert moment_of([Fold(loss, failure, loss)], 0) == console.app.timeline.seq


def test_a_copy_of_the_ladder_keeps_its_own_end_of_the_loss():
    ladder = Ladder()
    ladder.apply(ev.Entry(1, 0.0, "L1", ev.Lost("A1.1", "A1", ev.BY_USER)))
    other = ladder.copy()
    ladder.apply(ev.Entry(2, 0.0, "L1", ev.Lost("A2.1", "A2", ev.BY_USER)))
    assert (other.rows[-1].end, ladder.rows[-1].end) == (1, 2)


async def test_a_replay_stops_with_the_votes_in_flight_and_shows_them_travel():
    async with slow_console() as console:
        await lose_the_votes(console)
        await console.go_up_to("accept #3")
        await console.press("full_stop")
        await console.until(lambda: "PAUSED" in console.top())
        assert is_flying(console, "accepted #3")
        assert not row_with(console, "L2 fails")
        began = real_time()
        await console.press("space")
        await console.until(lambda: not is_flying(console, "accepted #3"))
        assert real_time() - began > 0.33
        await asyncio.sleep(0.1)
        assert row_with(console, "L2 fails")


def test_playback_never_rests_between_the_recoveries_of_one_key():
    timeline = indexed(outage_run(0, seconds_apart=0.01, faults=["fail"] * 3))
    timeline.go_to_time(2.5)
    timeline.finish_seek()
    timeline.player.set_slow_motion(1.0)
    timeline.player.toggle()
    counts = set()
    while timeline.player.playing:
        timeline.play(0.05, lambda: False)
        counts.add(sum(node.status != "up" for node in timeline.view.acceptors))
    assert counts == {3, 0}
