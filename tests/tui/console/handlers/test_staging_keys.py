"""`L` loses what is in flight, `%` starts phase 1, and everything says that the user did it."""

import asyncio
import random
from contextlib import asynccontextmanager

import pytest
from click.testing import CliRunner

from paxos_engine import ClusterConfig, Ladder, LinkFaults, read_trace
from paxos_engine.lab import Lab
from paxos_engine.lab.what_if import what_if
from paxos_engine.ladder.labels import row_label
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accepted, Heartbeat, PreVote
from paxos_engine.trace.view.incidents.summary import describe
from paxos_tui.cli import cli
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.keymap import Keymap, key_event
from tests.tui.driving import open_console

LOSS_ROW = "the user loses all in flight"
TOLD = "The user told L1 to start phase 1. No timeout was the cause."


@asynccontextmanager
async def lecture(*keys, **config):
    """Open a console whose next instance is #3, and press `keys`."""
    async with open_console((80, 24), ClusterConfig(past_bytes=1 << 24, **config)) as console:
        await console.submit("set a 0")
        await console.wait_for_answers(1)
        await console.press(*keys)
        yield console


def rows_with(console, words):
    return [line for line in console.ladder() if words in line]


async def stop_at(console, words):
    await console.submit("set x 1")
    await console.until(lambda: rows_with(console, words))
    await console.press("space")


def entries(console, kind):
    """Return the entries of a kind as the journal replays them."""
    past = console.cluster.past
    past.wait_for(console.cluster.trace.next_seq - 1)
    return [it for it in past.entries(0, past.newest) if isinstance(it.event, kind)]


def user_losses(console):
    return [it for it in entries(console, ev.Lost) if it.event.reason == "by the user"]


def lost_bodies(console):
    sent = {it.event.message: it.event.body for it in entries(console, ev.Sent)}
    return [type(sent[it.event.message]) for it in user_losses(console)]


def held_in(lab):
    return sum(len(choice.messages) for choice in lab.choices())


# --- L ---------------------------------------------------------------------------------------


async def test_the_votes_are_lost_at_once_in_a_stop_and_the_next_primary_finds_the_value():
    async with lecture("minus") as console:
        await stop_at(console, "accepted #3")
        await console.press("L")
        assert console.last_message() == "The messages in flight were lost."
        assert rows_with(console, "accepted #3")[0].count("✗") == 2
        assert len(rows_with(console, LOSS_ROW)) == 1
        await console.press("p", "space", "plus")
        await console.wait_for_answers(2)
        assert rows_with(console, "as reported")
        assert lost_bodies(console) == [Accepted] * 10
        assert console.values() == ["set a 0", "set x 1"]


async def test_the_explanations_name_the_user_and_the_loss_is_a_notable_event():
    async with lecture("minus") as console:
        await stop_at(console, "accepted #3")
        await console.press("L", "p")
        await console.press("less_than_sign")
        assert LOSS_ROW in console.cursor_row()
        assert "all lost" in rows_with(console, "accepted #3")[0]
        assert "The user loses all messages that are in flight" in await console.why("enter")
        await console.press("escape", "less_than_sign")
        assert "accepted #3" in console.cursor_row()
        assert "lost, because the user chose so" in await console.why("enter")


@pytest.mark.parametrize(
    ("keys", "reason"),
    [
        ((), "At full speed"),
        (("minus", "up"), "The past cannot be changed"),
        (("minus", "space"), "No message is in flight."),
    ],
)
async def test_l_says_why_it_loses_nothing(keys, reason):
    async with lecture(*keys, "L") as console:
        assert reason in console.last_message()
        assert not user_losses(console)


async def test_the_clock_does_not_wait_for_what_is_lost():
    async with lecture("minus", "minus", "minus") as console:
        await stop_at(console, "accept #3")
        before = console.cluster.now
        await console.press("L", "space")
        await asyncio.sleep(0.2)
        assert console.cluster.now - before > 0.002


@pytest.mark.parametrize("change", ["fail", "pause", "crash"])
async def test_what_a_node_has_sent_is_lost_even_if_it_no_longer_runs(change):
    async with lecture("minus") as console:
        await stop_at(console, "accept #3")
        getattr(console.cluster, change)("L2")
        await console.press("L")
        assert rows_with(console, "accept #3")[0].count("✗") == 6


@pytest.mark.parametrize(
    "hold_back",
    [
        lambda faults: faults.set_link("L2", "A1", LinkFaults(delay=5, duplicate=1)),
        lambda faults: faults.set_bandwidth(10),
    ],
    ids=["delayed and doubled", "queued"],
)
async def test_heartbeats_that_the_network_holds_back_are_lost_too(hold_back):
    async with lecture() as console:
        cluster = console.cluster
        hold_back(cluster.faults)
        await asyncio.sleep(0.25)
        await console.press("minus", "space", "L")
        assert Heartbeat in lost_bodies(console)
        lost = {it.event.message for it in user_losses(console)}
        cluster.faults.clear()
        await console.press("plus")
        await asyncio.sleep(6)
        assert lost.isdisjoint(it.event.message for it in entries(console, ev.Delivered))
        assert (cluster.violation, cluster.why_unchecked) == (None, "")


@pytest.mark.slow
async def test_the_lab_holds_the_votes_before_the_key_and_not_after_it():
    async with lecture("minus") as console:
        await stop_at(console, "accepted #3")
        await console.press("L")
        await console.press("O")
        await console.until(lambda: console.app.timeline.takes_moves)
        assert held_in(console.app.timeline.lab) == 0
        assert rows_with(console, LOSS_ROW)
        for row, held in ((LOSS_ROW, 0), ("accepted #3", 10)):
            await console.press("escape")
            await console.go_up_to(row)
            await console.press("O")
            await console.until(lambda: console.app.timeline.takes_moves)
            assert held_in(console.app.timeline.lab) == held


# --- % ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("keys", [(), ("minus",)], ids=["full speed", "slow motion"])
async def test_a_follower_takes_over_without_a_timeout_or_a_pre_vote(keys):
    async with lecture(*keys) as console:
        before = console.cluster.trace.next_seq
        await console.press("%")
        assert console.last_message() == "L1 was told to start phase 1."
        await console.until(lambda: rows_with(console, "L1 leads"))
        assert rows_with(console, "L1 tries to lead  user's order")
        claim = entries(console, ev.Suspected)[-1]
        assert (claim.node, claim.event.reason) == ("L1", "by the user")
        timers = [it for it in entries(console, ev.TimerRanOut) if it.node == "L1"]
        assert not any("suspicion" in it.event.due for it in timers)
        sent = [it.event.body for it in entries(console, ev.Sent) if it.seq > before]
        assert PreVote not in map(type, sent)


@pytest.mark.slow
async def test_the_explanations_of_the_takeover_name_the_user():
    async with lecture("minus", "space", "%") as console:
        console.app.main.select_node("L1")
        assert TOLD in await console.why("e")  # in phase 1
        await console.press("escape", "plus")
        await console.until(lambda: rows_with(console, "L1 leads"))
        assert TOLD in await console.why("e")
        for row in ("L1 leads", "prepare 2.L1", "L1 tries to lead"):
            await console.press("escape")
            await console.go_up_to(row)
            text = await console.why("enter")
            assert TOLD in text
            assert "no heartbeat" not in text


@pytest.mark.parametrize("keys", [(), ("p",)], ids=["calm", "the primary has just failed"])
async def test_no_fault_gets_the_credit_for_the_users_takeover(keys):
    async with lecture(*keys, "%") as console:
        await console.until(lambda: rows_with(console, "L1 leads"))
        credited = [it for it in console.view.incidents if any(e.takeover for e in it.effects)]
        assert [*map(describe, credited)] == ["L2 was replaced by the user"]


@pytest.mark.parametrize(
    ("selected", "down", "leader"),
    [("L1", "", "L1"), ("L2", "", "L2"), ("L3", "", "L1"), ("A1", "", "L1"), ("L1", "L1", "L2")],
)
async def test_the_selected_leader_takes_over_if_it_can(selected, down, leader):
    async with lecture(leaders=3) as console:
        console.app.main.select_node(selected)
        if down:
            console.cluster.fail(down)
        await console.press("%")
        await console.until(lambda: rows_with(console, f"{leader} leads"))


@pytest.mark.parametrize(
    ("keys", "reason"),
    [
        (("[",), "L1 is down"),
        (("v",), "L1 is paused"),
        (("minus", "space", "%"), "L1 is in phase 1"),
    ],
)
async def test_it_says_why_no_leader_can_take_over(keys, reason):
    async with lecture() as console:
        console.app.main.select_node("L1")
        await console.press(*keys, "%")
        assert console.last_message() == f"No leader can take over: {reason}, L2 leads already."


async def test_a_leader_with_a_new_disk_does_not_take_over():
    async with lecture("minus", "space") as console:
        console.cluster.wipe("L1")
        console.cluster.new_disk("L1")
        await console.next_frame()
        await console.press("%")
        assert "L1 is not admitted yet" in console.last_message()


def test_settings_that_gave_the_key_to_another_action_still_win():
    keymap = Keymap()
    keymap.add("fail-or-recover-A5", "%")
    pressed = key_event(next(it for it in ACTIONS if it.name == "network.take_over"))
    assert keymap.action_for(pressed, is_typing=False).args == ("A5",)


# --- both ------------------------------------------------------------------------------------


@pytest.mark.slow
async def test_both_keys_work_in_the_lab():
    async with lecture("O", leaders=3) as console:
        await console.until(lambda: console.app.timeline.takes_moves)
        lab = console.app.timeline.lab
        for selected, move in (("L2", "claim L2"), ("A1", "claim L1")):
            console.app.main.select_node(selected)
            await console.press("%")
            await console.until(lambda move=move: lab.moves[-1:] and lab.moves[-1] == move)
        assert held_in(lab) >= 10
        assert "lose all" in console.palette()
        console.app.action_do("network.lose_flights")
        await console.until(lambda: len(lab.moves) == 3)
        assert held_in(lab) == 0
        console.app.action_do("network.lose_flights")
        await console.wait_for_status("No message is in flight.")


@pytest.mark.slow
@pytest.mark.parametrize("name", ["run.jsonl", "run.jsonl.gz"])
async def test_a_recording_keeps_both_keys(name, tmp_path):
    path = tmp_path / name
    async with lecture("minus", record=path) as console:
        await stop_at(console, "accepted #3")
        await console.press("L", "%", "plus")
        await console.wait_for_answers(2)
        last = entries(console, ev.Sent)[-1]
        claim = entries(console, ev.Suspected)[-1]
        loss = entries(console, ev.Lost)[0]
        request = next(it for it in entries(console, ev.Sent) if "set x 1" in str(it.event.body))
    assert CliRunner().invoke(cli, ["check", str(path)]).exit_code == 0
    for entry, words in ((claim, "The user told L1"), (loss, "user")):
        explained = CliRunner().invoke(cli, ["explain", str(path), "--event", str(entry.seq)])
        assert words in " ".join(explained.output.split())
    ladder = Ladder()
    ladder.apply_all(read_trace(path))
    labels = ["  ".join(part.text for part in row_label(row, 5)) for row in ladder.rows]
    assert {LOSS_ROW, "L1 tries to lead  user's order"} <= set(labels)
    assert Lab.from_recording(path, last.seq).primary == "L1"
    compared = what_if(path, request.event.message)
    assert "claim L1" in compared.lab.moves
    assert "The messages that the user lost later on are not lost again." in compared.lines


WALK_KEYS = (*"LLL%%%123praxhvn-+", "space", "space", "up", "end", "C")


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(2, 30))]
)
async def test_after_a_walk_among_the_keys_the_journal_replays_the_run(seed, tmp_path):
    rng = random.Random(seed)
    path = tmp_path / "run.jsonl"
    async with lecture("minus", seed=seed, leaders=3, record=path) as console:
        cluster = console.cluster
        for key in rng.choices(WALK_KEYS, k=50):
            cluster.submit("incr n")
            await asyncio.sleep(rng.choice([0, 0.3, 1.2]))
            await console.press(key)
            if console.app.screen is not console.app.main:
                await console.press("enter")
        await console.press("end", "r", "plus", "plus", "plus")
        cluster.faults.clear()
        await console.until(lambda: not cluster.unanswered)
        assert (cluster.violation, cluster.why_unchecked, cluster.failures) == (None, "", ())
        replayed = entries(console, (ev.Lost, ev.Suspected))
    recorded = [it for it in read_trace(path) if isinstance(it.event, ev.Lost | ev.Suspected)]
    assert [it.event for it in replayed] == [it.event for it in recorded[: len(replayed)]]
    assert any(it.event.reason == "by the user" for it in replayed)
