"""On the terminal's event loop, a key is painted once, when it has had all its effects."""

import asyncio
from collections import Counter

import pytest
from textual._compositor import Compositor

from paxos_tui.console.app import PaxosApp
from paxos_tui.console.loop import ThrottledLoop
from tests.tui.driving import key_event, timeline_of
from tests.tui.fake_terminal import FakeTerminal, cells_of
from tests.virtual_time import VirtualTime

pytestmark = pytest.mark.real_time


class CountingTerminal(FakeTerminal):
    """Counts the layouts and the paints."""

    def __init__(self, monkeypatch):
        super().__init__()
        self.counts = Counter()
        arrange = Compositor._arrange_root

        def count_layout(compositor, screen, *args, **options):
            self.counts["layouts"] += 1
            self.counts["layouts of", screen] += 1
            return arrange(compositor, screen, *args, **options)

        monkeypatch.setattr(Compositor, "_arrange_root", count_layout)
        monkeypatch.setattr(PaxosApp, "_display", self.display)

    def display(self, screen, update):
        self.counts["paints"] += update is not None
        super().display(screen, update)


@pytest.fixture
def terminal(monkeypatch):
    monkeypatch.setattr("textual.screen.UPDATE_PERIOD", 0.0001)  # as in `paint_without_delay`
    monkeypatch.setattr("paxos_tui.console.paint_hold.MAX_HOLD_SECONDS", 3600)
    return CountingTerminal(monkeypatch)


async def press(app, key):
    """Press a key, and wait until the loop has been idle several times."""
    app.post_message(key_event(key))
    for _ in range(3):
        idle = asyncio.Event()
        asyncio.get_running_loop().call_when_idle(idle.set)
        await idle.wait()


def run_console(use):
    """Call `use` with the console of a recording. Its clock stands, so no work is put off."""

    async def run():
        app = PaxosApp(timeline=timeline_of("gap"), fps=0, runner=VirtualTime())
        async with app.run_test(size=(120, 50)) as pilot:
            await pilot.pause()
            await press(app, "end")
            await use(app)

    with asyncio.Runner(loop_factory=ThrottledLoop) as runner:
        runner.run(run())


@pytest.mark.slow
def test_a_key_lays_out_and_paints_once_and_leaves_nothing_unpainted(terminal):
    async def use(app):
        for key in ("up", "enter", "down", "escape", "tab", "escape"):
            terminal.counts.clear()
            await press(app, key)
            assert terminal.counts["paints"] == 1, key
            assert terminal.counts["layouts"] <= 1, key
            assert terminal.lines == list(map(cells_of, app.main._compositor.render_strips())), key

    run_console(use)


def test_a_dialog_opens_and_closes_with_one_paint_each(terminal):
    async def use(app):
        for key, screens in (("l", 2), ("escape", 1)):
            terminal.counts.clear()
            await press(app, key)
            assert (len(app.screen_stack), terminal.counts["paints"]) == (screens, 1)

    run_console(use)


@pytest.mark.slow
def test_opening_a_dialog_does_not_lay_out_the_panes_behind_it(terminal):
    async def use(app):
        terminal.counts.clear()
        await press(app, "l")
        assert terminal.counts["layouts of", app.screen]
        assert not terminal.counts["layouts of", app.main]

    run_console(use)


@pytest.mark.slow
def test_a_loop_that_is_never_idle_paints_too(terminal, monkeypatch):
    async def use(app):
        monkeypatch.setattr("paxos_tui.console.paint_hold.MAX_HOLD_SECONDS", 0.05)
        terminal.counts.clear()
        app.post_message(key_event("up"))
        async with asyncio.timeout(60):
            while not terminal.counts["paints"]:
                await asyncio.sleep(0)

    run_console(use)
