"""What has happened at any speed can be shown again in slow motion."""

import asyncio
import re

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.roles import events as ev
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.driving import open_console, open_run
from tests.tui.lab_driving import open_lab
from tests.tui.slow_driving import (
    ROUND,
    flying_labels,
    is_flying,
    real_time,
    recorded_round,
    row_with,
    slow_console,
    submit_until_flying,
)

SLOW = ("minus",) * 4


async def seconds_in_flight(console, label):
    """Watch a row whose messages travel; return for how long, and in how many pictures."""
    await console.until(lambda: is_flying(console, label))
    began = real_time()
    pictures = set()
    while is_flying(console, label):
        pictures.add(row_with(console, label))
        await console.next_frame()
    return real_time() - began, len(pictures)


async def select_request(console):
    await console.press("end")
    await console.go_up_to("request set x 1")


@pytest.mark.parametrize(
    ("keys", "seconds"),
    [
        (SLOW, 1),
        pytest.param((*SLOW, "minus"), 2, marks=pytest.mark.slow),
        pytest.param(SLOW * 2, 4, marks=pytest.mark.slow),
    ],
)
async def test_a_recorded_round_travels_from_the_selected_row_on(keys, seconds):
    async with open_run(recorded_round(), (80, 24)) as console:
        await console.press("end")
        rows = [row_with(console, label)[1:] for label in ROUND]
        await select_request(console)
        await console.press(*keys)
        assert f"in slow motion: a message travels for {seconds} s" in console.last_message()
        await console.press("space")
        watched, pictures = await seconds_in_flight(console, "request set x 1")
        assert watched == pytest.approx(seconds, abs=0.25)
        assert pictures >= 4
        for label in ROUND[1:]:
            await console.until(lambda label=label: is_flying(console, label))
            assert "SLOW MOTION" in console.top()
        await console.until(lambda: not flying_labels(console))
        assert [row_with(console, label)[1:] for label in ROUND] == rows


async def test_the_speeds_above_slow_motion_stay():
    async with open_run(recorded_round()) as console:
        said = []
        for key in (*SLOW, "plus", "plus"):
            await console.press(key)
            said.append(re.search(r"[\d.]+x|slow motion", console.last_message())[0])
        assert said == ["0.5x", "0.25x", "0.1x", "slow motion", "0.1x", "0.25x"]


async def test_time_passes_at_a_tenth_while_nothing_travels():
    async with open_run(recorded_round()) as console:
        await console.press("number_sign")
        await console.type("0.4s")
        await console.press(*SLOW, "space")
        before = console.view.now
        await asyncio.sleep(1)
        assert console.view.now - before == pytest.approx(0.1, abs=0.02)


async def test_the_last_row_plays_although_the_cursor_is_at_the_end():
    entries = recorded_round()
    answered = max(it.seq for it in entries if isinstance(it.event, ev.Answered))
    async with open_run([it for it in entries if it.seq <= answered]) as console:
        await console.press("end", "up", "down", *SLOW)
        assert "reply #3" in console.cursor_row()
        assert console.app.timeline.is_at_end
        await console.press("space")
        watched, _ = await seconds_in_flight(console, "reply #3")
        assert watched == pytest.approx(1, abs=0.25)


async def test_space_holds_the_arrows_and_a_move_brings_the_later_rows_back():
    async with open_run(recorded_round(), (80, 24)) as console:
        await select_request(console)
        await console.press(*SLOW, "space")
        await console.until(lambda: is_flying(console, "accept #3"))
        await console.press("space")
        before = console.ladder()
        await asyncio.sleep(1)
        assert console.ladder() == before
        assert "PAUSED" in console.top()
        assert not row_with(console, "accepted #3")
        await console.press("down")
        assert "accepted #3" in console.cursor_row()
        assert row_with(console, "── later")


async def test_the_copies_of_a_broadcast_travel_together_although_one_is_lost_at_once():
    entries = recorded_round(cut=("L2", "A1"))
    lost = next(it for it in entries if isinstance(it.event, ev.Lost) and it.node == "A1")
    assert entries[lost.seq + 1].event.to == "A2"
    async with open_run(entries, (120, 36)) as console:
        await select_request(console)
        await console.press(*SLOW, "space")
        await console.until(lambda: row_with(console, "accept #3").count("▷") == 5)
        assert "lost" not in row_with(console, "accept #3")
        await console.until(lambda: row_with(console, "accepted #3"))
        assert row_with(console, "accept #3").count("✗") == 1


@pytest.mark.parametrize("place", ["present", "past"])
async def test_the_full_stop_goes_from_arrival_to_arrival(place):
    async with slow_console() as console:
        await submit_until_flying(console, "request set x 1")
        if place == "past":
            await console.wait_for_answers(2)
            await console.go_up_to("request set x 1")
        else:
            await console.press("space")
        for expected in [*([label] for label in ROUND[1:]), []]:
            await console.press("full_stop", "full_stop")  # the second is too early to count
            await console.until(lambda: re.search("STOPPED|PAUSED", console.top()))
            await asyncio.sleep(1.5)
            assert flying_labels(console) == expected


async def test_the_full_stop_plays_the_selected_row_of_a_recording():
    async with open_run(recorded_round()) as console:
        await select_request(console)
        await console.press(*SLOW, "full_stop")
        assert flying_labels(console) == ["request set x 1"]
        await console.until(lambda: "PAUSED" in console.top())
        assert flying_labels(console) == ["accept #3"]


async def test_a_message_that_has_left_before_the_playback_began_travels_too():
    entries = recorded_round()
    request = [it for it in entries if isinstance(it.event, ev.Sent) and it.node == "C1"][-1]
    async with open_run(entries) as console:
        await console.press("number_sign")
        await console.type(f"event {request.seq}")
        await console.press(*SLOW, "space")
        watched, pictures = await seconds_in_flight(console, "request set x 1")
        assert watched == pytest.approx(1, abs=0.25)
        assert pictures >= 4


async def test_the_full_stop_skips_the_quiet_time_before_an_arrival_but_not_after_it():
    async with open_run(recorded_round()) as console:
        await console.press("number_sign")
        await console.type("0.3s")
        await console.press(*SLOW, "full_stop")
        await console.next_frame()
        assert flying_labels(console) == ["request set x 1"]
        await console.go_up_to("reply #2")
        await console.press("full_stop")
        await console.until(lambda: "PAUSED" in console.top())
        assert not row_with(console, "request set x 1")


async def test_a_filter_hides_no_message_that_the_clock_waits_for():
    async with open_run(recorded_round()) as console:
        await select_request(console)
        await console.press(*SLOW, "space", "slash", *"reply", "enter")
        await console.until(lambda: is_flying(console, "accept #3"))
        assert not row_with(console, "request set x 1")
        assert "only flights, and rows with: reply" in console.screen()


async def test_the_full_stop_also_stops_at_a_loss():
    async with slow_console() as console:
        await submit_until_flying(console, "request set x 1")
        await console.press("space", "p", "full_stop")
        await console.until(lambda: "STOPPED" in console.top())
        assert "L2 is down" in row_with(console, "request set x 1")


async def test_the_arrow_keys_and_the_comma_go_by_one_event():
    async with open_run(recorded_round()) as console:
        await select_request(console)
        await console.press(*SLOW, "space", "space")
        position = console.position
        await console.press("right", "right", "right", "comma")
        assert console.position == position + 2
        assert not console.app.timeline.player.playing


async def test_without_slow_motion_the_full_stop_goes_by_one_event():
    async with open_run(recorded_round()) as console:
        await console.press("full_stop", "minus", "full_stop")
        assert console.position == 2


async def test_a_recording_without_messages_has_no_slow_motion_to_run_away_in():
    async with open_run(recorded_round(trace_level="protocol")) as console:
        await console.press(*SLOW, "full_stop", "full_stop")
        assert console.position == 2
        await console.press("minus")
        assert console.last_message() == "Paused. Space will play at 0.1x speed."


async def test_the_full_stop_waits_for_no_arrival_in_a_cluster_that_traces_none():
    async with slow_console(trace_level="protocol") as console:
        await console.press("space", "full_stop")
        assert "STOPPED" in console.top()
        await console.press("comma", "comma")
        position = console.position
        await console.press("full_stop")
        assert console.position == position + 1
        assert not console.app.timeline.player.playing


@pytest.mark.slow
async def test_a_fault_in_mid_flight_is_played_in_mid_flight():
    async with slow_console() as console:
        await submit_until_flying(console, "accept #3")
        await asyncio.sleep(0.5)
        await console.press("1")
        await console.wait_for_answers(2)
        await console.go_up_to("accept #3")
        await console.press("space")
        await console.until(lambda: is_flying(console, "accept #3"))
        began = real_time()
        await console.until(lambda: row_with(console, "A1 fails"))
        assert 0.3 < real_time() - began < 0.8
        assert is_flying(console, "accept #3")


@pytest.mark.slow
async def test_what_the_user_has_lost_travels_no_further():
    async with slow_console() as console:
        await submit_until_flying(console, "accept #3")
        await asyncio.sleep(0.3)
        await console.press("L")
        await console.go_up_to("accept #3")
        await console.press("space")
        await console.until(lambda: is_flying(console, "accept #3"))
        began = real_time()
        await console.until(lambda: row_with(console, "the user loses"))
        assert real_time() - began < 0.6
        assert "all lost" in row_with(console, "accept #3")


async def test_the_past_plays_at_the_speed_at_which_the_present_was_left():
    async with slow_console() as console:
        await console.press("up", "plus", "plus", "end", "minus", "up")
        assert console.app.timeline.flight_seconds == 2
        await console.press("end", "plus", "plus", "up", "minus")
        assert console.last_message() == "Paused. Space will play at 0.5x speed."


async def test_the_playback_has_no_speed_of_its_own_until_one_is_chosen():
    async with slow_console() as console:
        timeline = console.app.timeline
        await console.press("up")
        timeline.pace.change(4.0)
        assert timeline.flight_seconds == 4
        await console.press("plus")
        assert (timeline.flight_seconds, timeline.pace.flight_seconds) == (2, 4)


@pytest.mark.slow
async def test_a_row_under_a_folded_load_travels_and_no_later_row_is_shown():
    async with open_console((80, 24), ClusterConfig(past_bytes=1 << 24)) as console:
        await console.press("W")
        await console.type("100")
        await asyncio.sleep(1)
        await console.press("space", *["comma"] * 3, *SLOW)
        cursor = console.app.timeline.cursor
        assert cursor._ladder_place.line > cursor.place.line  # the rows are those of the present
        await console.press("space")
        await console.until(lambda: flying_labels(console, "work"))
        assert "≈" not in "".join(console.ladder())
        assert console.app.timeline.log.ladder().rows[-1].seq <= console.app.timeline.seq


@pytest.mark.slow
async def test_a_gap_from_slow_motion_is_played_from_before_the_accident():
    async with slow_console() as console:
        await console.press("G")
        await console.wait_for_status("just before the accident. Space plays in slow motion.")
        assert not console.app.timeline.is_slow
        assert not console.view.pending
        await console.press("space")
        for label in ("request X", "accept #3 X", "accept #4 Y", "prepare 2.L1", "#3 no-op"):
            await console.until(lambda label=label: is_flying(console, label))
        await console.wait_for_status("is filled with a no-op")


async def test_a_short_scenario_plays_in_slow_motion_to_its_end():
    async with open_run(NarratedScenario(played("S01")), (80, 24)) as console:
        assert "slow" in console.progress()
        await console.press("space")
        await console.until(lambda: "SLOW MOTION" in console.top())
        await console.until(lambda: flying_labels(console, "accept"))
        await console.until(lambda: not console.app.timeline.player.playing)
        assert console.app.timeline.shows_answer
        assert "PAUSED" not in console.top()


async def test_the_lab_has_no_slow_motion():
    async with open_lab() as console:
        await console.press(*SLOW, "up", "minus")
        assert "0.1x" in console.last_message()
        assert not console.app.timeline.player.flight_seconds
