"""Each pane has a place of its own, stays within it, and gives its few lines to what matters."""

from itertools import pairwise, product

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_tui.picture.nodes.grid import GUTTER, lay_out_panes
from paxos_tui.picture.nodes.key import key_lines
from paxos_tui.picture.nodes.line import first_fitting
from paxos_tui.picture.nodes.pane import MAX_MESSAGE_LINES
from paxos_tui.picture.parts import GLYPHS, Part, text_of, width_of
from tests.tui.picture.pane_feeder import FIRST, PaneFeeder, squeezed, value_of


def names(letter, count):
    return [f"{letter}{rank}" for rank in range(1, count + 1)]


def grid(leaders, acceptors, width, height, selected=""):
    return lay_out_panes(names("L", leaders), names("A", acceptors), width, height, selected)


def shown(rows):
    return [" ".join(box.name or "-" for box in row) for row in rows]


@pytest.fixture
def busy():
    """A primary L2 with many instances, a gap, and more kinds of messages than it shows."""
    feeder = PaneFeeder()
    feeder.lead()
    feeder.beat("L2", "A1")
    feeder.learn("L2", *range(1, 12), 13)
    feeder.vote("A1", *range(1, 12), is_synced=False)
    for body in (
        msg.Prepare(FIRST, 1, None, 1),
        msg.Accept(FIRST, 12, value_of(12), 0),
        msg.CatchUpRequest(1, 2),
    ):
        feeder.send("L2", body, "A1")
        feeder.send("A1", body, "L2")
    return feeder


def kinds(lines):
    """Return a letter for each line below the title: hears, instances, gap, messages or empty."""
    letters = {"#": "i", "→": "m", "←": "m", "n": "g", "": "-"}
    starts = [squeezed(line)[:1] for line in lines[1:]]
    return "".join(letters.get(start, start) for start in starts)


def test_panes_neither_overlap_nor_leave_the_screen():
    sizes = [(10, 3), (39, 12), (60, 16), (79, 21), (120, 33), (200, 47)]
    for leaders, acceptors, (width, height) in product((0, 1, 2, 5), (0, 3, 5, 15), sizes):
        rows = grid(leaders, acceptors, width, height)
        y = 0
        for row in rows:
            assert {(box.y, box.height) for box in row} == {(y, row[0].height)}
            assert row[0].height in range(1, height + 1)
            assert row[0].x == 0
            assert all(left.x + left.width + GUTTER == right.x for left, right in pairwise(row))
            assert width - len(row) < row[-1].x + row[-1].width <= width
            y += row[0].height
        assert y <= height
        assert not rows or y > height - len(rows), "no line is wasted that the rows could share"


def test_leaders_stand_above_acceptors_in_as_few_columns_as_their_rows_need():
    assert shown(grid(2, 5, 80, 21)) == ["L1 L2", "A1 A2", "A3 A4", "A5 -"]
    assert shown(grid(2, 5, 210, 47)) == ["L1 L2 -", "A1 A2 A3", "A4 A5 -"]
    assert shown(grid(1, 2, 40, 40)) == ["L1", "A1", "A2"]


def test_panes_get_narrower_before_any_is_left_out():
    assert shown(grid(2, 6, 58, 3)) == ["L1 L2 -", "A1 A2 A3", "A4 A5 A6"]


def test_the_selected_node_is_never_left_out():
    assert shown(grid(1, 4, 20, 2)) == ["L1", "A1"]
    assert shown(grid(1, 4, 20, 2, "A1")) == ["L1", "A1"]
    assert shown(grid(1, 4, 20, 2, "A3")) == ["A2", "A3"]
    assert shown(grid(1, 4, 20, 4, "A4")) == ["A1", "A2", "A3", "A4"]


def test_acceptors_have_one_height_and_leaders_more_once_each_has_three_lines():
    for height in range(5, 40):
        first, second, *others = (row[0].height for row in grid(2, 3, 20, height))
        (of_acceptors,) = set(others)
        assert first == second >= of_acceptors >= min(3, height // 5)
        assert first > of_acceptors or height < 17
        assert first <= of_acceptors + 3


def test_no_line_is_wider_than_its_pane(busy):
    busy.now = 100.0
    busy.emit("L1", ev.GapFound(1, "takeover"))
    for name, width in product(("L1", "L2", "A1", "A2"), (18, 19, 23, 28, 36)):
        lines = busy.pane(name, width, 14)
        assert len(lines) == 14
        assert max(width_of(list(line.parts)) for line in lines) == width
        assert width_of(list(lines[0].parts)) == width


def test_the_fullest_wording_that_fits_is_taken_and_only_the_shortest_is_cut():
    ways = [[Part(text)] for text in ("promised 1.L2", "has 1.L2", "1.L2")]
    taken = [text_of(first_fitting(ways, width)) for width in (13, 12, 7, 3)]
    assert taken == ["promised 1.L2", "has 1.L2", "1.L2", "1.…"]


def test_the_few_lines_of_a_pane_go_to_its_instances_first(busy):
    of_primary = [kinds(busy.pane("L2", height=height)) for height in range(1, 8)]
    assert of_primary[:3] == ["", "i", "hi"]
    assert of_primary[-1] == "hiiigm"
    assert [kinds(busy.pane("A1", height=height)) for height in (2, 3, 4)] == ["i", "ii", "iim"]
    assert kinds(busy.pane("A1", height=30)).count("m") == MAX_MESSAGE_LINES


def test_the_lines_of_gaps_and_messages_stay_in_place_when_instances_come(busy):
    busy.send("L2", msg.CatchUpRequest(1, 2), "L1")
    before = kinds(busy.pane("L1", height=12))
    busy.learn("L1", *range(1, 12))
    after = kinds(busy.pane("L1", height=12))
    assert before.index("gm") == after.index("gm")


def test_instances_get_the_lines_of_messages_that_cannot_be_shown(busy):
    brief = PaneFeeder(level="protocol")
    brief.vote("A1", *range(1, 12))
    busy.emit("A1", ev.Crashed("crash", ""))
    assert kinds(brief.pane("A1", height=7)) == kinds(busy.pane("A1", height=7)) == "iiiiii"


def test_only_a_node_that_is_down_is_grey(busy):
    def paints():
        return {part.paint for line in busy.pane("A1")[1:] for part in line.parts}

    text = busy.body("A1")
    assert paints() > {"dim"}
    busy.emit("A1", ev.Failed())
    assert paints() == {"dim"}
    assert busy.body("A1") == text


def test_messages_have_times_only_in_a_run_with_a_clock(busy):
    assert busy.body("A1")[-1].endswith(" 0.00")
    assert "0.00" not in busy.body("A1", has_times=False)[-1]


def test_the_key_has_as_many_signs_as_fit():
    for height in range(9):
        lines = key_lines(20, height, GLYPHS)
        assert len(lines) == height
        assert all(width_of(list(line.parts)) <= 20 for line in lines)
        assert "".join(squeezed(line)[:1] for line in lines) == "■□◌→◇▫"[:height]
