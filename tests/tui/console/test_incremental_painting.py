"""Restyling and painting only what has changed gives the same screen as doing it all again."""

from unittest.mock import Mock

import pytest
from textual._compositor import Compositor
from textual.css.stylesheet import Stylesheet
from textual.screen import Screen
from textual.strip import Strip

from paxos_tui.console.app import PaxosApp
from paxos_tui.console.textual_private.backdrop import TintsLines
from paxos_tui.console.widgets.drawn import Drawn
from tests.tui.driving import ConsoleDriver, open_run, open_trace
from tests.tui.fake_terminal import Cells, FakeTerminal, cells_of


def painted_afresh(console: ConsoleDriver, monkeypatch: pytest.MonkeyPatch) -> list[Cells]:
    """Return the screen as Textual's own stylesheet, compositor and decoration make it."""
    app = console.app
    read_look = Drawn._read_look
    with monkeypatch.context() as patch:
        patch.setattr(Drawn, "_read_look", lambda self: read_look(self)._replace(filters=None))
        widgets = app.main.walk_children(with_self=True)
        Stylesheet.update_nodes(app.stylesheet, widgets)
        for widget in widgets:
            widget.refresh()
        compositor = Compositor()
        compositor.reflow(app.main, app.size)
        lines = [cells_of(strip) for strip in compositor.render_strips()]
    for widget in widgets:
        widget.refresh()
    return lines


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 24), pytest.param((200, 50), marks=pytest.mark.soak)])
async def test_the_terminal_shows_what_a_full_repaint_would(
    size: tuple[int, int], monkeypatch: pytest.MonkeyPatch
) -> None:
    terminal = FakeTerminal()
    monkeypatch.setattr(PaxosApp, "_display", terminal.display)
    async with open_trace("load", size) as console:
        for keys in ("up pageup", "tab pageup", "tab z", "escape t end"):
            await console.press(*keys.split())
            await console.settle()
            shown = [[*line] for line in terminal.lines]
            assert shown == painted_afresh(console, monkeypatch), keys
            await console.settle()


async def test_a_widget_that_has_no_size_yet_leaves_its_place_to_the_one_behind() -> None:
    async with open_run("gap") as console:
        ladder = console.app.main.ladder
        ladder.render_lines = lambda crop: [Strip([])] * crop.height
        assert "paxos-tui" in console.app.export_screenshot()


@pytest.mark.slow
async def test_the_screen_behind_a_dialog_is_tinted_as_textual_would(monkeypatch) -> None:
    terminal = FakeTerminal()
    monkeypatch.setattr(PaxosApp, "_display", terminal.display)
    async with open_trace("gap", (80, 24)) as console:
        await console.press("l")
        ours = terminal.lines
        monkeypatch.setattr(TintsLines, "render_lines", Screen.render_lines)
        console.app.screen.refresh()
        await console.next_frame()
        assert terminal.lines is not ours
        assert terminal.lines == ours


@pytest.mark.slow
async def test_a_paused_table_builds_its_rows_again_only_when_the_cursor_moves() -> None:
    async with open_trace("gap", (80, 24)) as console:
        await console.press("up")
        table = console.pane("instances")
        table.row = Mock(wraps=table.row)
        console.app.frame()
        assert not table.row.called
        await console.press("up")
        assert table.row.called
