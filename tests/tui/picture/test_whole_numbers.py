"""Proposal numbers stay whole in narrow terminals, such as that of a phone."""

import pytest

from paxos_tui.picture.columns import NARROW, lay_out_lab, lay_out_overview, ordered
from paxos_tui.picture.heads import heads
from paxos_tui.picture.parts import text_of
from paxos_tui.timeline.lab import LabTimeline
from tests.tui.driving import ConsoleDriver, new_console, open_run
from tests.tui.lessons import COURSE, at_task


@pytest.mark.slow
@pytest.mark.parametrize("width", [64, pytest.param(60, marks=pytest.mark.slow)])
async def test_the_lesson_about_the_highest_number_shows_all_numbers(width):
    app = new_console(timeline=at_task("highest").timeline)
    async with app.run_test(size=(width, 48)) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.wait_for_text("Task:")
        await console.settle()
        lines = [line.split() for line in console.screen().splitlines()]
    assert ["L1", "L2", "A1", "A2", "A3"] in lines
    accepted = next(line for line in lines if line[:1] == ["accepted"])
    assert {"1.L1", "1.L2"} <= set(accepted[:6])
    assert ".…" not in str(lines)


@pytest.mark.slow
def test_every_lesson_keeps_its_nodes_and_room_for_their_numbers():
    for lesson in COURSE.lessons:
        timeline = LabTimeline(lesson.lab_after(0))
        header = timeline.header
        servers = [*header.leaders, *header.acceptors]
        nodes = servers if timeline.is_single else ordered(header, timeline.senders)
        for width in range(60, 81):
            columns = lay_out_lab(nodes, width, min_first=12 if timeline.is_single else 0)
            assert columns.step >= NARROW
            assert not columns.hidden, (lesson.scenario.id, width)


async def test_the_heads_of_a_cluster_give_a_repeated_number_once():
    async with open_run("fresh") as console:
        await console.press("end")
        timeline = console.app.timeline
        columns = lay_out_overview(ordered(timeline.header, timeline.senders), 64)
        numbers = text_of(heads(timeline.view, columns)[-1])
    assert "…" not in numbers
    assert numbers.split()[-5:] == ["1.L2", '"', '"', '"', '"']
