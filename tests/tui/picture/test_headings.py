"""Every heading, figure and glyph on the screen has an explanation."""

import pytest

from paxos_tui.console.view_spec import SIDE
from paxos_tui.picture.activity_parts import mark_signs
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.heads import CUT_OFF, MAJORITY_LABELS, PHASES, STATUS_LABELS, heads
from paxos_tui.picture.legend import HEADINGS, LEGEND, NOTATION, STATUS, meanings
from paxos_tui.picture.parts import GLYPHS, text_of
from tests.tui.driving import open_trace
from tests.work_budget import one_in

IN_TEXT = "…↑↓━▁▂▃▄▅▆▇█"
"""Characters used in text: the ellipsis, the names of keys, and progress and latency bars."""

LISTS = [name for name in SIDE if name != "nodes"]
"""The nodes' panes have no columns. They are on the screen at the size of these tests."""


@pytest.mark.slow
async def test_every_heading_and_every_figure_has_a_meaning() -> None:
    async with open_trace("two_primaries", size=(160, 48)) as console:
        for name in LISTS:
            table = console.pane(name).show(console.view)
            assert {part.text.strip() for part in table.heading(200)} <= {*HEADINGS[name]}, name
        figures = {row[:24].partition(",")[0].strip() for row in console.rows("clients")}
        assert figures <= {*HEADINGS["clients"]}
        columns = lay_out(["C1", "L1", "L2", "A1", "A2", "A3", "A4", "A5"], 160)
        lines = [text_of(line) for line in heads(console.view, columns, rows=9)]
        assert {line[1:].partition(" ")[0] for line in lines} == {"", *HEADINGS["heads"]}


def test_every_word_under_the_name_of_a_node_has_a_meaning() -> None:
    forms = [*STATUS_LABELS.values(), *PHASES.values(), MAJORITY_LABELS, CUT_OFF[0]]
    assert {*STATUS} == {"up", *(full for full, *_ in forms)}
    for word in ("client", "open session", *STATUS, *(word for form in forms for word in form)):
        assert meanings(word), word


def test_every_heading_is_explained_by_its_word() -> None:
    for word in (*NOTATION, *(word for pane in HEADINGS.values() for word in pane)):
        assert meanings(word), word


@pytest.mark.slow
@pytest.mark.parametrize("trace", one_in(3, ["two_primaries", "gap", "adversarial"]))
async def test_every_sign_has_a_meaning(trace: str) -> None:
    everywhere = {getattr(GLYPHS, name) for name in LEGEND} | {GLYPHS.line, GLYPHS.left, *IN_TEXT}
    everywhere |= {mark.text for mark in mark_signs(GLYPHS).values()}  # the help explains the chart
    everywhere.add(GLYPHS.flying_left)  # the legend has its mirror image
    async with open_trace(trace, size=(160, 48)) as console:
        explained = everywhere | {*HEADINGS["hearts"]["beats"], *"".join(HEADINGS["nodes"])}
        assert {sign for sign in console.screen() if not sign.isascii()} <= explained
        for name in LISTS:
            meanings = "".join(HEADINGS[name].values())
            drawn = {sign for row in console.rows(name) for sign in row if not sign.isascii()}
            assert drawn <= everywhere | {*meanings}, name


def test_a_meaning_takes_two_lines_at_the_most() -> None:
    assert all(
        len(explanation) <= 160 for pane in HEADINGS.values() for explanation in pane.values()
    )


@pytest.mark.slow
async def test_a_list_explains_its_headings_and_a_node_those_over_its_column() -> None:
    async with open_trace("gap") as console:
        await console.settle()
        explanation = await console.why("e")
        assert "heartbeats  The latest ones that it sent or heard" in explanation
        assert "▸  the selected node" in explanation
        await console.press("escape")
        console.app.main.activate("disks")
        explanation = await console.why("enter")
        assert "pending  Records that are written and not on disk yet." in explanation
        assert "\nbeat  " not in explanation


@pytest.mark.slow
async def test_a_list_of_nodes_explains_the_one_under_the_cursor() -> None:
    async with open_trace("gap") as console:
        console.app.main.activate("disks")
        await console.wait_for_text("last sync")
        assert (await console.why("down", "down", "enter")).startswith("A1 is an acceptor.")
