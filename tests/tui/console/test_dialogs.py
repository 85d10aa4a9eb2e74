"""A dialog passes its result to the callback."""

from typing import TYPE_CHECKING

from paxos_tui.console.screens.help import ViolationScreen
from tests.tui.driving import open_console

if TYPE_CHECKING:
    from paxos_engine.scenarios import Scenario


async def test_the_callback_may_be_annotated_with_an_import_for_the_type_checker():
    results = []

    def picked(result: Scenario | None):
        results.append(result)

    async with open_console() as console:
        console.app.dialogs.open(ViolationScreen(["Two values are chosen."]), picked)
        await console.press("escape")
        await console.until(lambda: results)
    assert results == [None]
