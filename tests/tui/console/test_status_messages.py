"""A message in the status line lasts only while it is true."""

import asyncio

import pytest

from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster
from tests.tui.driving import ConsoleDriver, new_console, open_console, open_run
from tests.tui.slow_driving import is_flying, recorded_round, slow_console


def message(console):
    return console.app.dialogs.status_message.text


def quick_takeovers():
    return open_console((80, 24), ClusterConfig(past_bytes=1 << 24))


@pytest.mark.parametrize(
    ("keys", "warning", "move"),
    [
        (("end", "space"), "This is the end.", "home"),
        (("home", "up"), "This is the start.", "end"),
        (("home", "up"), "This is the start.", "down"),
        (("home", "left"), "This is the start.", "space"),
    ],
)
async def test_a_warning_about_a_place_ends_when_the_cursor_leaves_it(keys, warning, move):
    async with open_run(recorded_round()) as console:
        await console.press(*keys)
        assert warning in console.screen()
        await console.press(move)
        assert warning not in console.screen()


async def test_there_is_no_primary_only_until_there_is_one():
    async with quick_takeovers() as console:
        console.cluster.crash("L2")
        await console.wait_for_node("L2", "crashed")
        await console.press("p")
        assert "There is no primary. Press r" in console.status()
        await console.until(lambda: console.view.primaries)
        await console.next_frame()
        assert "no primary" not in console.status()


async def test_the_new_primary_is_not_said_to_start_phase_1():
    async with quick_takeovers() as console:
        await console.press("percent_sign")
        await console.wait_for_status("L1 is primary.")
        assert message(console) == "L1 was told to start phase 1."


@pytest.mark.parametrize(
    "change",
    [
        lambda cluster: cluster.fail("A1"),
        lambda cluster: cluster.faults.cut("L1", "A1"),
    ],
)
async def test_the_message_of_a_new_key_ends_when_the_cluster_changes(change):
    async with quick_takeovers() as console:
        console.app.dialogs.show_status("All is well.")
        await asyncio.sleep(0.5)
        assert "All is well." in console.status()
        change(console.cluster)
        await asyncio.sleep(0.2)
        assert "All is well." not in console.status()


async def test_the_message_of_a_fault_outlasts_its_takeover_but_not_the_next_fault():
    async with quick_takeovers() as console:
        await console.press("p")
        await console.until(lambda: console.view.primaries == ["L1"])
        assert "Press p again" in message(console)
        console.cluster.recover("L2")
        assert not message(console)


@pytest.mark.parametrize(
    ("key", "text"),
    [("9", "There is no A9"), ("L", "Press - first"), ("t", "Theme")],
)
async def test_what_says_nothing_of_the_clusters_state_outlasts_a_takeover(key, text):
    async with quick_takeovers() as console:
        await console.press("p", key)
        await console.until(lambda: console.view.primaries == ["L1"])
        assert text in message(console)


async def test_a_refusal_stays_while_the_recording_plays_on():
    async with open_run(recorded_round()) as console:
        await console.press("home", "space", "p")
        await console.until(lambda: console.app.timeline.is_at_end)
        assert "A recording cannot be changed" in message(console)


async def test_a_gap_is_being_made_until_it_is_there():
    async with quick_takeovers() as console:
        await console.press("G", "G")
        while console.app.viewer.is_making_gap:
            assert message(console) == "A gap is being made already."
            await asyncio.sleep(0.05)
        assert "being made" not in message(console)


async def test_what_r_says_outlasts_its_own_recoveries():
    async with quick_takeovers() as console:
        console.cluster.wipe("A2")
        await console.press("1", "r")
        await console.wait_for_node("A1", "up")
        assert "A2" in message(console)
        await console.press("1", "n", "n", "n", "D", "r")
        await console.wait_for_node("A1", "up")
        assert message(console) == "Every node is up again."


async def test_no_message_is_in_flight_only_until_one_leaves():
    async with slow_console() as console:
        await console.press("L")
        assert message(console) == "No message is in flight."
        console.cluster.submit("set x 1")
        await console.until(lambda: is_flying(console, "request"))
        assert not message(console)


async def test_an_answer_stays_whatever_the_cluster_and_the_cursor_do():
    async with quick_takeovers() as console:
        await console.submit("set x 1")
        await console.wait_for_status("set x 1 -> ok")
        console.cluster.fail("A1")
        await console.wait_for_node("A1", "failed")
        await console.press("up")
        assert message(console) == "set x 1 -> ok, in #2."


async def test_the_notice_at_the_start_outlasts_the_first_election():
    app = new_console(new_cluster(ClusterConfig()), notice="A setting is unknown.")
    async with app.run_test() as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: console.view.primaries)
        assert message(console) == "A setting is unknown."
