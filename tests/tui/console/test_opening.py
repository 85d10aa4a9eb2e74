"""Keys pressed before the console's first frame."""

from collections.abc import Iterator

import pytest
from textual import events
from textual.widget import Widget

from paxos_tui.console.screens.main import MainScreen
from tests.tui.driving import ConsoleDriver, new_console, timeline_of

KEYS = ("n", "slash", "escape", "tab", "z", "f", "enter", "e", "space", "full_stop", "up", "end")


async def test_keys_before_the_first_picture_harm_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    compose = MainScreen.compose

    def typed_into(screen: MainScreen) -> Iterator[Widget]:
        for key in KEYS:
            screen.app.post_message(events.Key(key, key if len(key) == 1 else None))
        yield from compose(screen)

    monkeypatch.setattr(MainScreen, "compose", typed_into)
    app = new_console(timeline=timeline_of("gap"))
    async with app.run_test(size=(120, 36)) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.settle()
        await console.press("end")
        await console.wait_for_text("No command is waiting.")
