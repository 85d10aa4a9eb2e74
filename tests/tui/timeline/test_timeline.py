"""Timeline navigation, live and recorded: by row, to both ends, into a scenario and back."""

from itertools import pairwise

import pytest
from textual.widgets import Input

from paxos_engine import ClusterConfig, ClusterView, Ladder, MessageLog
from paxos_engine.scenarios import shipped_scenarios
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.handlers import seek
from paxos_tui.console.screens.scenarios import ScenarioList
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.timeline import index, sources
from paxos_tui.timeline.live import LiveTimeline
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.bundled_scenarios import played
from tests.ladder.runs import storm
from tests.runtime.driving import new_cluster, submit_all
from tests.trace.contents import contents
from tests.tui.driving import ConsoleDriver, open_console, open_run
from tests.tui.long_runs import finished
from tests.virtual_time import VirtualTime

CLUSTER_ACTIONS = ("submit.", "nodes.", "network.")
"""Prefixes of the actions that need a live cluster."""

CACHE_SIZE = 256
"""The number of entries cached, and between two checkpoints."""

EVERYTHING = 1 << 30


@pytest.mark.slow
async def test_up_and_down_go_row_by_row_to_the_moment_when_a_row_is_whole() -> None:
    async with open_run("gap") as console:
        rows = [*console.app.timeline.cursor.rows().rows]
        last = console.app.timeline.cursor.count
        await console.press("up")
        assert console.last_message() == "This is the start."
        for at, row in enumerate(rows):
            await console.press("down" if at % 2 else "j")
            following = rows[at + 1].seq if at + 1 < len(rows) else last + 1
            assert console.position == min(row.end, following - 1)
            assert f" {row.t:.3f} " in under_cursor(console)
        assert "accepted #1 to #7  already chosen" in under_cursor(console)
        await console.press("down")
        assert console.position == last
        await console.press("down")
        assert console.last_message() == "This is the end."
        await console.press("up", "k")
        assert "L1 leads" in under_cursor(console)
        await console.press("pageup")
        assert "L2 leads" in under_cursor(console)
        await console.press("pagedown", "pagedown")
        assert console.position == last
        await console.press("slash", *"leads", "enter", "up")
        assert "L1 leads" in under_cursor(console)
        await console.press("up")
        assert "L2 leads" in under_cursor(console), "hidden rows are passed by"

    async with open_console() as console:
        await console.submit("x")
        await console.wait_for_answers(1)
        await console.press("slash", *"leads", "enter", "up")
        assert "leads" in under_cursor(console)
        assert console.app.timeline.view.chosen_count == 0, "the screen shows the moment of the row"


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("entries_replayed", [0, 5, 50])
def test_up_during_a_seek_goes_on_from_the_row_that_is_sought(entries_replayed, monkeypatch):
    monkeypatch.setattr("paxos_tui.timeline.cursor.NEAR_SPACING", EVERYTHING)  # so seeks are long
    timeline = RecordedTimeline(sources.MemorySource(played("S02", False).entries), "S02")
    timeline.go_to_now()
    timeline.finish_seek()
    rows = [*timeline.log.ladder().rows]
    for _ in range(4):
        assert timeline.log.move(-1)
        timeline.cursor.work(entries_replayed)
        assert timeline.is_seeking
        assert timeline.log.selected_seq <= timeline.log.seq, (
            "a row cannot be drawn before it begins"
        )
    timeline.finish_seek()
    assert timeline.log.selected_seq == rows[-5].seq


@pytest.mark.slow
def test_stepping_through_a_folded_log_keeps_its_lines() -> None:
    timeline = RecordedTimeline(sources.MemorySource(storm(9)), "storm")
    timeline.go_to_now()
    timeline.finish_seek()
    timeline.go_to_time(1.0)
    timeline.finish_seek()
    assert timeline.log.is_folded
    before = [line.seq for line in timeline.log.lines()]
    for _ in range(8):
        assert timeline.log.move(1)
        timeline.finish_seek()
        assert [line.seq for line in timeline.log.lines()] == before


@pytest.mark.slow
async def test_going_to_a_row_that_chooses_a_value_shows_it_as_chosen() -> None:
    async with open_run(storm(9)) as console:
        timeline = console.app.timeline
        rows = [*timeline.cursor.rows().rows]
        choices = [row for row, after in pairwise(rows) if row.chosen]
        assert any(row.chosen > after.seq for row, after in pairwise(rows)), "a late vote"
        for row in choices:
            timeline.log.go_to_row(row.seq)
            await console.settle()
            assert f" {row.t:.3f} " in under_cursor(console)
            assert "[CHOSEN]" in under_cursor(console)
            assert timeline.seq >= row.chosen
            await console.press("up", "down")
            assert f" {row.t:.3f} " in under_cursor(console)


def under_cursor(console: ConsoleDriver) -> str:
    """Return the row at the cursor."""
    (row,) = [line for line in console.ladder() if line.startswith(">")]
    return row


@pytest.mark.slow
async def test_home_and_end_go_to_both_ends_from_every_list_but_move_in_a_text() -> None:
    async with open_run("fresh") as console:
        last = console.app.timeline.cursor.count
        for name in ViewSpec().panes:
            if name == "nodes":  # at this width, their tab shows the list of one node
                continue
            assert console.app.main.active == name
            await console.press("end")
            assert console.position == last, name
            await console.press("home")
            assert console.position == 0, name
            await console.press("tab")
        await console.press("slash", "b", "home", "a", "end", "c")
        assert console.app.main.query_one(Input).value == "abc"
        assert console.position == 0


@pytest.mark.slow
async def test_a_far_moment_is_reached_though_textual_loses_timers_on_a_busy_machine(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(seek, "WORK_SECONDS", 0.0)
    async with open_run() as console:
        monkeypatch.setattr(console.app, "set_timer", lambda *_, **__: None)
        await console.press("end")
        assert console.app.timeline.cursor.is_at_end


@pytest.mark.slow
async def test_a_scenario_is_picked_from_the_list_and_escape_returns_to_what_there_was() -> None:
    second = next(scenario for scenario in shipped_scenarios() if scenario.id == "S04")
    async with open_run("gap") as console:
        await console.press("down", "down")
        there = console.position
        await console.press("o")
        await console.until(lambda: console.app.screen.query(ScenarioList))
        listed = console.app.screen.query_one(ScenarioList)
        ids = sorted(option.id for option in listed.options if option.id)
        assert ids == sorted(scenario.id for scenario in shipped_scenarios())
        await console.press("escape")
        assert console.app.screen is console.app.main
        await console.press("o", "down", "up", "down", "enter")
        await console.until(lambda: second.title in console.narration())
        await console.press("o")
        await console.until(lambda: console.app.screen.query(ScenarioList))
        assert console.app.screen.query_one(ScenarioList).highlighted == 2, "where one was"
        await console.press("escape")
        await console.press("end", "escape")
        assert console.position == there
        assert "paxos-tui replay t.jsonl" in console.top()
        assert console.narration() not in console.screen()


async def test_a_running_cluster_has_a_start_and_a_present_but_no_end() -> None:
    async with open_console((80, 24)) as console:
        await console.press("down")
        assert console.last_message() == "This is the present."
        await console.press("home", "up")
        assert console.last_message() == "This is the start."


async def test_a_recording_has_an_end() -> None:
    async with open_run("gap", (80, 24)) as console:
        await console.press("end", "down")
        assert console.last_message() == "This is the end."


@pytest.mark.slow
async def test_keys_that_act_on_a_cluster_say_in_a_recording_why_they_do_nothing() -> None:
    async with open_run("gap") as console:
        for action in ACTIONS:
            if action.name.startswith(CLUSTER_ACTIONS):
                console.app.dialogs.show_status("")
                await console.press(action.keys)
                why = "A recording cannot be changed. This needs a running cluster."
                assert console.last_message() == why, action.title
                assert console.app.screen is console.app.main


@pytest.mark.slow
async def test_one_looks_back_and_into_scenarios_while_the_cluster_runs_on() -> None:
    async with open_console(size=(120, 50)) as console:
        await console.submit("first")
        await console.wait_for_answers(1)
        await console.press("full_stop")
        assert console.last_message() == "This is the present."
        assert " AGO " not in console.top(), "the present is not left by that"
        await console.press("up", "up")
        looked_at = console.position
        assert " AGO   End returns to the present" in console.top()
        console.cluster.submit("second")
        await console.until(lambda: "second" in console.values())
        await console.wait_for_text("request second")
        assert console.position == looked_at
        assert console.view.answered < 2, "what came since is not there yet"
        await console.press("home")
        assert not console.view.primaries
        await console.press("o", "enter")
        await console.until(lambda: "S01" in console.narration())
        for key in ("s", "1", "h"):
            await console.press(key)
            assert (
                console.last_message()
                == "This is a scenario. Press escape to return to the cluster."
            )
        assert not console.cluster.is_failed("A1")
        await console.press("escape")
        assert console.position == 0
        assert "This is a scenario" not in console.status()
        await console.press("end")
        assert " AGO " not in console.top()
        await console.wait_for_answers(2)


# --- the past of a cluster -------------------------------------------------------------------


@pytest.mark.slow
def test_going_back_from_a_busy_present_replays_little_even_after_the_run_has_moved_on(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(sources, "RECENT", 4 * CACHE_SIZE)
    monkeypatch.setattr(index, "RECENT_VIEW_SPACING", CACHE_SIZE)
    monkeypatch.setattr(index, "CHECKPOINT_SPACING", EVERYTHING)  # as rare as under heavy load
    monkeypatch.setattr(index, "CHECKPOINT_TIME_RATIO", 0)
    monkeypatch.setattr("paxos_tui.timeline.rereading.EVIDENCE_ENTRIES", CACHE_SIZE)
    cluster = new_cluster(ClusterConfig())
    timeline = LiveTimeline(cluster)
    reader = cluster.trace.reader()
    applied: list[type] = []

    def run_for(events: int) -> None:
        end = timeline.indexed_count + events
        while timeline.indexed_count < end:
            submit_all(cluster, ["value"] * 2)
            assert not timeline.work_once(), "only the frames index a live run"
            timeline.index_until(lambda: False)

    def count_calls(kind: type) -> None:
        apply = kind.apply
        monkeypatch.setattr(kind, "apply", lambda *args: (applied.append(kind), apply(*args))[1])

    count_calls(ClusterView)
    count_calls(Ladder)
    with cluster:
        run_for(6 * CACHE_SIZE)
        applied.clear()
        timeline.stop_following()
        assert not applied
        present = timeline.seq
        run_for(5 * CACHE_SIZE)
    entries = reader.drain()
    for seq in (present, present - 1, present + 100, present - 2 * CACHE_SIZE, present + 100):
        applied.clear()
        go_to(timeline, seq)
        assert applied.count(ClusterView) <= 2 * CACHE_SIZE
        assert applied.count(Ladder) == max(0, seq - present)
        assert finished(timeline.evidence())[1] == entries[seq - CACHE_SIZE : seq + 1]
        view = ClusterView(kept=index.INSTANCES_KEPT)
        view.messages = MessageLog(index.MESSAGES_KEPT)
        view.apply_all(entries[: seq + 1])
        assert contents(timeline.view) == contents(view)
    ladder = Ladder()
    ladder.apply_all(entries[: present + 101])
    assert timeline.cursor._ladder.rows == ladder.rows


def test_a_slow_run_keeps_few_recent_views(
    monkeypatch: pytest.MonkeyPatch, virtual_time: VirtualTime
) -> None:
    monkeypatch.setattr(index, "RECENT_VIEW_SPACING", 1)
    monkeypatch.setattr(index, "CHECKPOINT_TIME_RATIO", 0)
    cluster = new_cluster(ClusterConfig(acceptors=1))
    timeline = LiveTimeline(cluster)
    with cluster:
        for _ in range(5):
            virtual_time.sleep(0.75 * index.RECENT_VIEW_SECONDS)
            timeline.index.advance(EVERYTHING)
    assert len(timeline.index.recent_views) == 2


@pytest.mark.slow
async def test_indexing_a_recording_stops_for_a_key(monkeypatch: pytest.MonkeyPatch) -> None:
    async with open_run("fresh") as console:
        chunks = iter([True] * 10)
        monkeypatch.setattr(console.app.timeline, "work_once", lambda: next(chunks, False))
        console.app.acquire_ui_priority()
        console.app.time.tick(0.0)
        assert len([*chunks]) == 9


def test_a_moment_is_no_later_than_its_last_event_whenever_one_looked() -> None:
    with new_cluster(ClusterConfig(leaders=1, acceptors=1, past_bytes=1 << 20)) as cluster:
        pass
    timeline = LiveTimeline(cluster)
    timeline.cursor.index.view.advance(1_000.0)
    timeline.cursor.index.save_checkpoint()
    last = [checkpoint for _, checkpoint in timeline.cursor.index.checkpoints][-1]
    assert last.load().view.now == last.place.entry.t


def go_to(timeline: LiveTimeline, seq: int) -> None:
    timeline.cursor.go_to_event(seq)
    assert timeline.cursor.finish_seek()


async def test_an_empty_console_says_what_to_press_until_a_value_is_submitted() -> None:
    async with open_console((80, 24)) as console:
        for offer in (
            "C is a client",
            "s to submit a value, 1 to fail A1, and a for",
            "- for slow motion, U for",
        ):
            await console.wait_for_text(offer)
        await console.submit("set x 1")
        await console.until(lambda: "U for the course" not in console.screen())


@pytest.mark.slow
async def test_a_selected_node_that_the_next_run_lacks_gives_way_to_its_first_leader() -> None:
    async with open_run("fresh") as console:
        console.app.main.select_node("A5")
        await console.press("o", "enter")
        assert "A5" not in console.view.nodes
        console.app.action_do("why.node")
        await console.until(lambda: console.app.main.why.text)
        assert console.app.main.selected_node == "L1"
