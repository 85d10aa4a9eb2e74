"""The big tables paint only what can be seen."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from textual.app import ComposeResult
from textual.pilot import Pilot
from textual.strip import Strip

from paxos_engine import ClusterView, Command, Entry, ProposalNumber
from paxos_engine.roles.events import Delayed, Delivered, Duplicated, Lost, Sent
from paxos_engine.roles.messages import Accept, Rejoin
from paxos_engine.trace.view.messagelog import MessageLog
from paxos_tui.console.themes import DEFAULT_VARIABLES, stylesheet
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.console.widgets.paint import PaintingApp
from paxos_tui.console.widgets.single_messages import SingleMessagesPane, fate_text
from paxos_tui.picture.parts import Part
from tests.tui.driving import lines_of


class Numbers(LineTable):
    """A table of a million rows, newest last, that counts the rows requested from it."""

    CHRONOLOGICAL = True
    count = 1_000_000
    made = 0
    renamed = ""

    def __init__(self) -> None:
        super().__init__("numbers")
        self.add_class("-front")
        self.painted: list[int] = []

    def heading(self, width: int) -> list[Part]:
        return [Part("number")]

    def row(self, number: int, width: int) -> list[Part]:
        self.made += 1
        if number == 3 and self.renamed:
            return [Part(self.renamed)]
        return [Part(str(self.count - number))]

    def render_line(self, y: int) -> Strip:
        self.painted.append(y)
        return super().render_line(y)

    def row_count(self) -> int:
        return self.count

    def fingerprint(self, view: ClusterView) -> object:
        return self.count, self.renamed

    def seen(self) -> list[str]:
        """Return the text of each row on the screen."""
        return [text.strip() for text in lines_of(self)[1:]]


class TableApp(PaintingApp):
    """One table."""

    CSS = stylesheet()

    def get_theme_variable_defaults(self) -> dict[str, str]:
        return DEFAULT_VARIABLES

    def compose(self) -> ComposeResult:
        yield Numbers()


@asynccontextmanager
async def numbers() -> AsyncIterator[tuple[Numbers, Pilot[None]]]:
    """Show the table, after the scroll bar has been laid out."""
    app = TableApp()
    async with app.run_test(size=(40, 20)) as pilot:
        table = app.query_one(Numbers)
        table.focus()
        for _ in range(2):
            table.invalidate()
            table.show(ClusterView())
            await pilot.pause()
        yield table, pilot


async def test_a_million_rows_cost_no_more_than_those_on_the_screen() -> None:
    async with numbers() as (table, pilot):
        assert table.seen()[-1] == "1000000"
        table.scroll_home(animate=False, immediate=True)
        await pilot.pause()
        assert table.seen()[0] == "1"
        assert table.made < 400


async def test_the_row_under_the_cursor_is_told_from_the_others_also_without_colour() -> None:
    async with numbers() as (table, pilot):
        await pilot.press("k")
        await pilot.pause()
        looks = []
        for y in range(len(table.seen()) - 3, len(table.seen()) + 1):
            (style,) = {segment.style for segment in table.render_line(y) if segment.text.strip()}
            assert style is not None
            looks.append((style.bgcolor, bool(style.bold)))
        (ground, _) = looks[0]
        (tint, _) = looks[2]
        assert looks == [(ground, False), (ground, False), (tint, True), (ground, False)]
        assert tint != ground


async def test_following_stays_at_the_newest_row_and_moving_away_stays_where_it_is() -> None:
    async with numbers() as (table, pilot):
        table.count += 5
        table.show(ClusterView())
        await pilot.pause()
        assert table.seen()[-1] == "1000005"
        await pilot.press("pageup", "pageup", "pagedown", "up")
        await pilot.pause()
        assert not table.follow
        before = table.seen()
        cursor = table.cursor
        table.count += 5
        table.show(ClusterView())
        await pilot.pause()
        assert table.seen() == before
        assert table.cursor == cursor + 5, "it stays on its row"
        table.go_to_newest()
        await pilot.pause()
        assert table.seen()[-1] == "1000010"
        table.scroll_up(animate=False, immediate=True)  # as the mouse wheel does
        await pilot.pause()
        assert not table.follow


async def test_only_the_lines_that_say_something_else_are_painted() -> None:
    async with numbers() as (table, pilot):
        last = len(table.seen())
        made = table.made
        for _ in range(20):
            table.show(ClusterView())
        assert table.made == made, "nothing is even asked for while nothing has changed"
        table.painted.clear()
        table.renamed = "three"
        table.show(ClusterView())
        await pilot.pause()
        assert table.painted == [last - 3]
        table.painted.clear()
        await pilot.press("up")
        await pilot.pause()
        assert table.painted == [last - 1, last], "the cursor leaves one line for another"


async def test_a_border_title_is_set_once_and_never_read_as_markup() -> None:
    async with numbers() as (table, pilot):
        table.set_titles("filter: [/", "[Errno 28] full")
        await pilot.pause()
        assert "[/" in str(table.border_title)
        assert "Errno 28" in str(table.border_subtitle)
        table.painted.clear()
        table.set_titles("filter: [/", "[Errno 28] full")
        await pilot.pause()
        assert not table.painted


def test_filtering_looks_at_the_beginning_of_large_values_and_once_only(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    asked: list[Accept] = []
    monkeypatch.setattr(Accept, "describe", asked.append)
    view = ClusterView()
    number = ProposalNumber(1, 2)
    for seq in range(50):
        command = Command("C1", seq, f"value-{seq} " + "x" * 60_000)
        sent = Sent(f"L2.{seq}", "A1", Accept(number, 1, command, 0), 0)
        view.apply(Entry(seq, 0.0, "L2", sent))
    log = SingleMessagesPane("log")
    log.filter = "value-7"
    log.view = view
    log._painted = None
    for _ in range(3):
        log.load(view)
        assert [line.seq for line in log._rows] == [7]
    assert not asked
    assert all(len(line.cached) < 400 for line in view.log)
    view.apply(Entry(99, 0.1, "A1", Lost("L2.7", "L2", "cut")))
    log.filter = "lost value-7"
    log.load(view)
    assert [line.seq for line in log._rows] == [7]


LATE = Delayed("L1.1", "L1", "delay", 0.04)
TWICE = Duplicated("L1.1", "L1", "network")
ARRIVES = Delivered("L1.1", "L1")


@pytest.mark.parametrize(
    ("events", "width", "shown"),
    [
        ([Lost("L1.1", "L1", "cut")], 20, "lost: cut"),
        ([LATE, Lost("L1.1", "L1", "failed")], 18, "lost: failed"),
        ([LATE, ARRIVES], 30, "delivered, delayed 40 ms"),
        ([LATE, ARRIVES], 18, "delivered +40ms"),
        ([TWICE, LATE, ARRIVES], 17, "arrived x2 +40ms"),
        ([TWICE, LATE], 17, "x2 +40ms"),
    ],
)
def test_a_fate_has_short_words_where_there_is_little_room(events, width, shown) -> None:
    log = MessageLog()
    log.sent(1, 0.0, "L1", Sent("L1.1", "A1", Rejoin(2), 0))
    for event in events:
        log.fate(event)
    assert fate_text(log.lines[0], width) == shown


@pytest.mark.parametrize("width", [70, 90, 120])
def test_the_log_gives_a_fate_the_room_it_needs(width: int) -> None:
    heading = SingleMessagesPane("log").heading(width)
    assert not any("…" in part.text for part in heading)
    widths = [len(part.text) for part in heading[:-1]]
    assert width - sum(widths) >= 17
