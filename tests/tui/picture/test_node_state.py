"""The lab shows each leader's state, the last move, and what that move has changed."""

import random

import pytest

from paxos_engine import Lab
from paxos_engine.lab.narration import describe_move
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.node_state import state_lines
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.rows import move_line
from paxos_tui.timeline.lab import LabTimeline
from tests.ladder.runs import LOST_REPORT
from tests.tui.lab_driving import open_lab
from tests.work_budget import one_in


def timeline_after(lab: Lab, *moves: str) -> LabTimeline:
    for move in moves:
        lab.do(move)
    return LabTimeline(lab)


def state(timeline: LabTimeline, width: int = 120) -> list[str]:
    header = timeline.header
    instance = timeline.shown_instance
    columns = lay_out([*header.leaders, *header.acceptors], width, min_first=14)
    lines = state_lines(
        timeline.view,
        timeline.tracker(instance),
        timeline.acceptors(instance),
        columns,
        timeline.changed_after,
        single=timeline.is_single,
    )
    assert all(len(text_of(line)) < width for line in lines)
    return [" ".join(text_of(line).split()) for line in lines]


def test_leaders_show_what_they_want_before_they_start():
    assert state(LabTimeline(Lab.single()))[::3] == [
        "number - -",
        "value (X) (Y) - - - L1 wants X L2 wants Y",
    ]


def test_a_leader_counts_only_the_promises_that_it_has_heard():
    assert state(timeline_after(Lab.single(), *LOST_REPORT)) == [
        "number 1.L1 1.L2",
        "promised 3/3 2/3* 1.L2 1.L2 1.L2 L2 heard A2, A3 L1 heard A1, A2, later A3",
        "accepted 0/3 0/3 1.L1 - -",
        "value X Y* X - - L2 proposes Y L1 proposes X",
    ]


def test_a_duplicate_is_named_but_counts_once():
    moves = (*LOST_REPORT[:4], "double accepted A1->L1", "deliver accepted A1->L1")
    assert (
        state(timeline_after(Lab.single(), *moves))[2]
        == "accepted 1/3* - 1.L1 - - L1 heard A1 twice"
    )


def test_a_leader_that_crashes_forgets_what_it_has_heard():
    lines = state(timeline_after(Lab.single(), *LOST_REPORT[:3], "crash L1"))
    assert "heard" not in lines[1]


@pytest.mark.slow
@pytest.mark.parametrize("acceptors", one_in(2, [5, 3]))
def test_looking_back_shows_what_the_lab_showed_then(acceptors):
    rng = random.Random(acceptors)
    lab = Lab.single(acceptors=acceptors)
    timeline = LabTimeline(lab)
    shown = []
    for _ in range(30):
        choices = lab.choices()
        held = [message for choice in choices for message in choice.messages]
        if held and rng.random() < 0.9:
            lab.do(rng.choice(held).move(rng.choice(("deliver",) * 5 + ("lose",))))
        elif choices:
            lab.do(choices[-1].move())
        timeline.sync()
        shown.append((timeline.seq, [line.replace("*", "") for line in state(timeline, 80)]))
    assert any("heard" in lines[1] for _, lines in shown)
    for seq, lines in shown:
        timeline.go_to_event(seq)
        timeline.finish_seek()
        leaders = [line.replace("*", "").split()[:3] for line in state(timeline, 80)]
        assert leaders == [line.split()[:3] for line in lines]


def test_the_state_stays_on_the_instance_of_the_last_move_or_of_the_task():
    moves = ("submit Y at L1", "deliver accept L1->* instance 3", "deliver accept L1->* instance 2")
    timeline = timeline_after(Lab(), *moves, "fail L1", "claim L2")
    assert state(timeline)[3].startswith("value #2")
    timeline = timeline_after(Lab(), *moves[:2])
    assert timeline.shown_instance == 3
    timeline.task_instances = {2}
    assert timeline.shown_instance == 2


def test_the_last_move_is_told_with_its_most_important_effect():
    timeline = timeline_after(Lab.single(), *LOST_REPORT[:3], "deliver accept L1->A1,A2")
    told = [text_of(move_line(*timeline.last_move(), width)) for width in (100, 64, 48)]
    assert told == [
        "* last move: deliver accept from L1 to A1 and A2. X is chosen. A1, A2 accept X.",
        "* last move: deliver accept from L1 to A1 and A2. X is chosen.…",
        "* last move: deliver accept from… X is chosen.…",
    ]
    assert LabTimeline(Lab.single()).last_move() == ("", "", [])


def test_a_vote_below_the_promise_does_not_mark_the_promise():
    moves = ("rules accept-below", *LOST_REPORT[:3], "claim L2", "deliver prepare L2->*")
    lines = state(timeline_after(Lab.single(), *moves, "deliver accept L1->A1"))
    assert ["*" in line for line in lines[1:3]] == [False, True]


def test_a_long_delivery_leaves_out_its_receivers_instead_of_cutting_them():
    move = "deliver accept L2->A1,A2,A3 instance 1 number 1.L2"
    told = text_of(
        move_line(describe_move(move), describe_move(move, brief=True), ["A1, A2, A3 accept Y"], 80)
    )
    assert told == "* last move: deliver accept #1 1.L2 from L2. A1, A2, A3 accept Y."


@pytest.mark.slow
async def test_a_delivery_marks_the_old_row_that_it_changes():
    async with open_lab(Lab.single()) as console:
        await console.press("T", ">", ">", ".")
        await console.wait_for_text("A1 accepts X.")
        marked = [line for line in console.screen().splitlines() if line.startswith("*")]
        assert [line.split()[-4:] for line in marked[:2]] == [
            ["accept", "#1", "X", "1.L1"],
            ["#1", "A1", "in", "flight"],
        ]
        assert len(marked) == 3
