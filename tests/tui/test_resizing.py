"""A terminal may change its size faster than the screen follows."""

from __future__ import annotations

from textual.events import Resize
from textual.geometry import Size

from tests.tui.driving import open_trace


async def test_two_waiting_sizes_end_in_the_latest(monkeypatch) -> None:
    async with open_trace("fresh") as console:
        screen, layouts = console.app.main, []
        lay_out = screen._refresh_layout

        def counted(size=None, scroll=False):
            layouts.append(size)
            if len(layouts) < 20:  # so that an endless loop fails instead of hanging
                lay_out(size, scroll)

        monkeypatch.setattr(screen, "_refresh_layout", counted)
        for size in (Size(70, 20), console.app.size):
            screen.post_message(Resize(size, size))
        await console.settle()
        assert {*layouts} - {None} == {console.app.size}
