"""The filter finds the words that the log paints, and an export begins with the incidents."""

import re
from operator import methodcaller

import pytest

from paxos_engine.ladder.rows import Row
from paxos_tui.console.widgets.ladder_lines import RowRenderer
from paxos_tui.folding.fold import Fold, IncidentFold
from paxos_tui.picture.columns import lay_out, ordered
from paxos_tui.picture.folds import fold_text
from paxos_tui.picture.parts import GLYPHS, text_of
from paxos_tui.picture.plain import rows_of
from paxos_tui.picture.row_search import RowSearch
from tests.tui.driving import open_trace, recorded
from tests.tui.folding.runs import indexed, loaded_run, page, six_faults


def at_end(entries):
    timeline = indexed(entries)
    timeline.cursor.follow()
    return timeline


def painted_words(line, header, width) -> list[str]:
    """Return the whole words of a line's label, as a pane of this width paints it."""
    columns = lay_out(ordered(header, ["C1"]), width)
    painter = RowRenderer(columns, len(header.acceptors), 1 << 60, GLYPHS, set(), 1)
    text = text_of(next(painter.row(line)).parts)
    start = columns.ends[0] + 1 if isinstance(line, IncidentFold) else columns.label_x
    return [word for word in text[start:].split() if "…" not in word]


def found(timeline, query) -> list:
    timeline.log.filter_text = query
    return timeline.log.shown_lines()


@pytest.mark.slow
def test_every_line_of_a_page_is_found_by_its_painted_words():
    timeline = at_end(six_faults())
    for width, height in ((60, 6), (80, 11), (200, 40)):
        lines = page(timeline, height)
        assert any(isinstance(line, IncidentFold) for line in lines)
        for line in lines:
            query = " ".join(painted_words(line, timeline.header, width))
            matches = [it for it in found(timeline, query) if type(it) is type(line)]
            assert line.seq in [it.seq for it in matches], query


@pytest.mark.parametrize("trace", ["gap", "load"])
def test_a_row_is_found_by_its_words_at_any_width(trace):
    entries = recorded(trace)
    header = entries[0].event
    search = RowSearch(len(header.acceptors))
    for row in rows_of(entries):
        for width in (70, 80, 100, 200):
            query = " ".join(painted_words(row, header, width))
            assert search.matches(row, query), query


@pytest.mark.slow
def test_an_incident_without_a_line_of_its_own_is_found_once_and_can_be_selected():
    timeline = at_end(six_faults())
    assert not any("no quorum" in fold_text(it) for it in page(timeline, 3) if isinstance(it, Fold))
    for height in (3, 11, 60):  # counted with others, a sentence, and rows
        timeline.log.resize(height)
        [line] = found(timeline, "NO Quorum A2")
        assert "no quorum" in fold_text(line)
    assert timeline.log.go_to_notable(-1)
    timeline.finish_seek()
    assert timeline.view.nodes["A1"].status == "failed"
    assert fold_text(timeline.log.selected_line()) == fold_text(line)


@pytest.mark.slow
def test_a_sentence_stands_above_the_row_of_its_fault_and_goes_with_clear():
    timeline = at_end(six_faults())
    lines = found(timeline, "lossy")
    assert [isinstance(line, Row) for line in lines][-2:] == [False, True]
    timeline.log.clear()
    assert found(timeline, "lossy") == []


@pytest.mark.slow
def test_the_incidents_of_an_export_are_those_known_at_the_cursor():
    timeline = at_end(six_faults())
    whole = timeline.log.incident_lines()
    assert len(whole) == 6
    timeline.go_to_event(whole[2].seq - 1)
    timeline.finish_seek()
    earlier = timeline.log.incident_lines()
    assert [line.seq for line in earlier] == [line.seq for line in whole[:2]]
    assert not earlier[-1].incidents[0].is_over


def test_a_run_without_a_load_has_incidents_to_export_too():
    run = loaded_run(3, 0, {1: methodcaller("fail", "A1"), 2: methodcaller("recover", "A1")})
    [line] = at_end(run).log.incident_lines()
    assert fold_text(line).startswith("A1 was down")


@pytest.fixture
def entries(virtual_time):
    return six_faults()


@pytest.mark.slow
async def test_the_console_finds_explains_and_exports_a_lost_quorum(entries, tmp_path):
    async with open_trace(entries, (80, 24)) as console:
        await console.press("y", "slash")
        console.press_at_once("no quorum")
        await console.press("enter", "y", "up")
        assert re.search("A2.*no quorum", console.cursor_row())
        assert "A1" in await console.why("enter")
    whole, filtered = sorted(tmp_path.glob("*.txt"), key=lambda path: -path.stat().st_size)
    heading, *incidents = whole.read_text(encoding="utf-8").partition("\n\n")[0].splitlines()
    assert heading == "Incidents:"
    assert len(incidents) == 6
    assert re.match(r"  1\.\d+ s  L2 was down for 2.0 s", incidents[0])
    assert filtered.read_text(encoding="utf-8").startswith(f"Incidents:\n{incidents[3]}\n\n")
