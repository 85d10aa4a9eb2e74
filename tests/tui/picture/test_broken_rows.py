"""The ladder marks the step that breaks an invariant."""

import pytest

from paxos_engine import Entry, Ladder, Violation, read_trace, write_trace
from paxos_engine.roles.events import Restarted, Synced
from paxos_tui.picture.plain import rows_of
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.tui.driving import open_run
from tests.work_budget import one_in


def broken(rows):
    return [(row.node, row.subject) for row in rows if row.violation]


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "name", [name for name in BUNDLED_SCENARIOS if BUNDLED_SCENARIOS[name].wrong_rule]
)
def test_a_row_is_marked_if_and_only_if_a_step_breaks_an_invariant(name):
    performance = played(name, True)
    rows = [*rows_of(performance.entries)]
    by_a_step = performance.violation is not None and name != "S29"  # that one only as a whole
    assert any(row.wrong or row.second for row in rows) == by_a_step
    assert len({row.seq for row in rows}) == len(rows), "the cursor finds a row by its first entry"


def test_what_the_rows_of_messages_say_is_not_repeated():
    assert not broken(rows_of(played("S04", True).entries))


def test_a_violation_that_the_recording_names_itself_has_one_row():
    performance = played("S09", True)
    last = performance.entries[-1]
    named = Entry(last.seq + 1, last.t, "checker", performance.violation)
    assert broken(rows_of([*performance.entries, named])) == [("L2", performance.violation.text)]


def test_a_hole_in_a_recording_breaks_no_rule(tmp_path):
    entries = [entry for entry in played("S04").entries if not isinstance(entry.event, Synced)]
    write_trace(tmp_path / "holes.jsonl", entries)
    assert not broken(rows_of(read_trace(tmp_path / "holes.jsonl")))


def test_an_earlier_copy_of_a_ladder_tells_the_same_violation():
    entries = played("S10a", True).entries
    ladder = Ladder()
    earlier = ladder.copy()
    for entry in entries:
        ladder.apply(entry)
        if isinstance(entry.event, Restarted):
            ladder.mark(entry, Violation("votes survive", (entry.seq,), "votes are gone"))
    earlier.apply_all(entries)
    assert broken(earlier.rows) == broken(ladder.rows) == [("A2", "votes are gone")]


@pytest.mark.slow
async def test_the_cursor_stops_at_the_step_and_enter_names_the_invariant():
    async with open_run(NarratedScenario(played("S07", True))) as console:
        await console.press("end")
        await console.go_up_to("RULE BROKEN: L2 learned instance 4 from 0 distinct acceptors, 2 n")
        assert "NOT SAFE" in console.top()
        explained = await console.why("enter")
        assert "learned from a quorum of distinct acceptors" in explained
        assert "L1 believes that #4 holds 'c'" in explained
        await console.press("escape", "up")
        assert "L2 leads" in console.cursor_row()
        assert "NOT SAFE" not in console.top()


def test_the_promise_that_hides_a_vote_is_blamed_and_not_the_one_before():
    ((_, said),) = broken(rows_of(played("M01", True).entries))
    assert said.startswith("A2 reports nothing for #3 in its promise of 2.L3")


@pytest.mark.slow
@pytest.mark.parametrize("name", one_in(2, ["S10b", "S14"]))
async def test_each_step_up_moves_the_marker_and_never_goes_forward_in_time(name):
    async with open_run(NarratedScenario(played(name, True))) as console:
        await console.press("end")
        for _ in range(12):
            row = console.cursor_row()
            position = console.position
            await console.press("up")
            assert console.cursor_row() != row
            assert console.position <= position


@pytest.mark.slow
async def test_enter_on_votes_for_several_instances_explains_the_one_with_two_values():
    async with open_run(NarratedScenario(played("S24", True))) as console:
        await console.press("end")
        await console.go_up_to("accepted #3 to #5")
        assert "#3" in (await console.why("enter")).splitlines()[0]


@pytest.mark.slow
async def test_two_chosen_values_and_the_outcome_are_not_painted_as_good():
    async with open_run(NarratedScenario(played("S24", True))) as console:
        await console.press("end")
        assert console.app.main.playback.narration._lines[-1][-1].paint == "fault"
        rows = [at for at, text in enumerate(console.rows("instances")) if "#3" in text]
        assert len(rows) == 2
        for at in rows:
            assert "chosen" not in {part.paint for part in console.pane("instances").row(at, 120)}
