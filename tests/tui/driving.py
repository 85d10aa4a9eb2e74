"""A test driver that presses keys in a running console and reads its screen.

It never repaints the console. What a test sees, a key or the frame timer has decided to paint.
"""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from textual import events
from textual.keys import _character_to_key
from textual.pilot import Pilot
from textual.widget import Widget
from textual.widgets import Input, Static

from paxos_engine import Cluster, ClusterConfig, ClusterView, Entry, read_trace
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.screens.footer_actions import footer_actions
from paxos_tui.console.screens.prompt import PromptScreen
from paxos_tui.console.textual_private.key_parser import KeyParser
from paxos_tui.console.widgets.drawn import Drawn
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.live_cluster import LiveCluster
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from paxos_tui.timeline.scenario import ScenarioTimeline
from paxos_tui.timeline.sources import MemorySource, Source
from paxos_tui.timeline.timeline import RecordedTimeline, Timeline
from tests.runtime.driving import new_cluster
from tests.virtual_time import VirtualTime, current_runner

TIMEOUT = 60.0

FAST_FAILOVER: dict[str, Any] = {"election_timeout": 1.0, "heartbeat_every": 0.1}
"""Timing for a failover after ten missed heartbeats."""

TRACES = Path(__file__).parent / "traces"


def lines_of(widget: Drawn) -> list[str]:
    """Return what a widget shows, line by line."""
    width, height = widget.drawable_size()
    lines = (widget.shown_line(y, width) for y in range(height))
    return ["".join(part.text for part in line.parts) for line in lines]


def warnings_of(widget: Drawn, height: int = 0) -> list[str]:
    """Return the texts in the warning colour. `height` is for a widget that is about to grow."""
    lines = (widget.line(y, widget.size.width) for y in range(height or widget.size.height))
    return [part.text for line in lines for part in line.parts if part.paint == "fault"]


def key_event(key: str) -> events.Key:
    """Return the event of a character, or of a key with Textual's name."""
    if len(key) > 1:
        return events.Key(key, None)
    return events.Key({"\r": "enter", "\x1b": "escape"}.get(key) or _character_to_key(key), key)


class ConsoleDriver:
    """Drives a console as a user would: presses keys and reads the screen."""

    def __init__(self, app: PaxosApp, pilot: Pilot[None]) -> None:
        self.app = app
        self.pilot = pilot

    # --- what one does -------------------------------------------------------------------

    async def press(self, *keys: str) -> None:
        """Press keys, waiting after each for the cursor, and after the last one for a frame."""
        for key in keys:
            await self.tap(key)
            await self.until(lambda: self.app.timeline.cursor.target is None)
        await self.next_frame()

    async def tap(self, key: str) -> None:
        """Press a key and wait until it is handled. As with fast typing, it may not be painted."""
        if isinstance(current_runner(), VirtualTime):
            await self.app._press_keys([key])
            await asyncio.sleep(0.001)
        else:
            await self.pilot.press(key)
        while self.app.keyboard.is_delivering:
            await asyncio.sleep(0.001)

    def press_at_once(self, text: str) -> None:
        """Press keys without leaving any time between them."""
        for character in text:
            self.app.post_message(key_event(character))

    async def send(self, data: str) -> None:
        """Deliver input as a terminal sends it, all at once, and wait for its effects."""
        parser = KeyParser(clock=asyncio.get_running_loop().time)
        messages = list(parser.feed(data))
        while (timeout := parser.timeout) is not None:
            await asyncio.sleep(timeout + 0.001)
            messages += parser.tick()
        for message in messages:
            self.app.post_message(message)
        await asyncio.sleep(0.01)
        await self.until(lambda: not self.app.keyboard.is_delivering)
        await self.next_frame()

    async def type(self, text: str) -> None:
        """Answer the prompt with `text`."""
        await self.until(lambda: isinstance(self.app.screen, PromptScreen))
        await self.until(lambda: self.app.screen.query(Input))
        self.app.screen.query_one(Input).value = text
        await self.press("enter")

    async def resize(self, width: int, height: int) -> None:
        """Resize the terminal, and wait for the new layout, which Textual starts from a timer."""
        await self.pilot.resize_terminal(width, height)
        await self.until(lambda: self.app._resize_event is None)
        await self.pilot.pause()
        await self.settle()

    async def submit(self, value: str) -> None:
        """Submit a value through the prompt."""
        await self.press("s")
        await self.type(value)

    async def go_up_to(self, words: str) -> None:
        """Move the cursor up to the row that contains `words`."""
        while words not in self.cursor_row():
            await self.press("up")
            assert "start" not in self.last_message(), words

    async def why(self, *keys: str) -> str:
        """Press keys that explain something, and return the explanation."""
        before = self.app.main.why.body.paragraphs
        await self.press(*keys)
        await self.until(lambda: self.app.main.why.body.paragraphs is not before)
        await self.pilot.pause()
        return self.app.main.why.text

    async def close(self) -> None:
        """Close the dialog that covers the main screen."""
        await self.press("escape")
        await self.until(lambda: self.app.screen is self.app.main)

    # --- what one waits for --------------------------------------------------------------

    async def until(self, holds: Callable[[], object]) -> None:
        """Wait until `holds()` is true; on timeout, fail with the screen's content."""
        clock = asyncio.get_running_loop().time
        end = clock() + TIMEOUT
        pause = 0.01
        while not holds():
            assert clock() < end, self.screen()
            await asyncio.sleep(pause)  # to look costs as much as what is waited for
            pause = min(0.1, 1.2 * pause)

    async def next_frame(self) -> None:
        """Wait until the frame timer has run, and what it has changed is painted."""
        await asyncio.sleep(1 / self.app._fps if self.app._fps else 0)
        await self.pilot.pause()

    async def settle(self) -> None:
        """Wait until the cursor has reached its target and the recording is fully indexed."""
        playback = self.app.timeline.cursor
        await self.until(lambda: playback.is_indexed and playback.target is None)
        await self.next_frame()

    async def wait_for_status(self, text: str) -> None:
        """Wait until the status line contains `text`."""
        await self.until(lambda: text in self.last_message() or text in self.status())

    async def wait_for_question(self, text: str) -> None:
        """Wait until a question dialog contains `text`."""
        await self.until(lambda: text in self.question_text())

    async def wait_for_text(self, text: str) -> None:
        """Wait until `text` appears anywhere on the main screen."""
        await self.until(lambda: text in self.screen())

    async def wait_until_hidden(self, widget: Widget) -> None:
        """Wait until the layout hides `widget`."""
        await self.until(lambda: not widget.size)

    async def wait_for_node(self, node: str, status: str) -> None:
        """Wait until `node` is shown with `status`."""
        await self.until(lambda: self.view.nodes[node].status == status)

    async def wait_for_answers(self, count: int) -> None:
        """Wait until `count` commands are shown as answered."""
        await self.until(lambda: self.view.answered == count)

    # --- what one sees -------------------------------------------------------------------

    @property
    def view(self) -> ClusterView:
        """The cluster's state at the cursor."""
        return self.app.timeline.view

    @property
    def position(self) -> int:
        """The number of events up to the cursor."""
        return self.app.timeline.cursor.position

    def screen(self) -> str:
        """Return everything on the main screen that is drawn, as text."""
        # Not query(Drawn): lists inherit their styles, and so their names, from another base.
        widgets = [widget for widget in self.app.main.query("*") if isinstance(widget, Drawn)]
        drawn = [widget for widget in widgets if widget.is_on_screen and widget.size]
        return "\n".join(line for widget in drawn for line in lines_of(widget))

    def ladder(self) -> list[str]:
        """Return the lines of the ladder, without its heading."""
        return lines_of(self.app.main.ladder)[1:]

    def cursor_row(self) -> str:
        """Return the row at the cursor, which is marked."""
        return next((line for line in self.ladder() if line.startswith(">")), "")

    def top(self) -> str:
        """Return the top line."""
        return self.app.main._top.text

    def status(self) -> str:
        """Return the status line."""
        return self.app.main._status.text

    def last_message(self) -> str:
        """Return the last message shown to the user."""
        return self.app.dialogs._message.text

    def progress(self) -> str:
        """Return the text that shows the position in the recording."""
        return self.app.main.playback.progress.text

    def narration(self) -> str:
        """Return the scenario's narration."""
        return self.app.main.playback.narration.text

    def question_text(self) -> str:
        """Return the text of the question dialog, once it is shown."""
        texts = self.app.screen.query(Static)
        return str(texts.first().content) if texts else ""

    def pane(self, name: str) -> LineTable:
        """Return a list by its name."""
        return self.app.main._lists[name]

    def rows(self, name: str, width: int = 80) -> list[str]:
        """Return the text of each row of a list, row 0 first."""
        table = self.pane(name)
        table.load(self.view)
        count = table.row_count()
        return ["".join(part.text for part in table.row(n, width)) for n in range(count)]

    def footer(self) -> list[str]:
        """Return what the footer offers, in order."""
        return [entry.label for entry in footer_actions(self.app.timeline)]

    def palette(self) -> set[str]:
        """Return the names of the command palette's entries."""
        return {command.title for command in self.app.get_system_commands(self.app.screen)}

    # --- the cluster ---------------------------------------------------------------------

    @property
    def cluster(self) -> Cluster:
        """The console's live cluster, where there is one."""
        assert self.app.cluster is not None
        return self.app.cluster

    def values(self, leader: str = "L1") -> list[str | bytes]:
        """Return the chosen values, as known to `leader`."""
        return [value for _, value in self.cluster.history(leader) if value is not None]


def new_console(cluster: LiveCluster | None = None, **options: Any) -> PaxosApp:
    """Return a console on the test's clock."""
    return PaxosApp(cluster, runner=current_runner(), **options)


@asynccontextmanager
async def open_console(
    size: tuple[int, int] = (120, 36), config: ClusterConfig | None = None
) -> AsyncIterator[ConsoleDriver]:
    """Open the console over a running cluster."""
    config = config or ClusterConfig(**FAST_FAILOVER, past_bytes=1 << 24)
    cluster = new_cluster(replace(config, in_order=False))  # as the command line makes it
    app = new_console(cluster)
    async with app.run_test(size=size) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and is_settled(console.view))
        yield console


def recorded(state: str) -> list[Entry]:
    """Return the entries of a recorded trace."""
    return list(_read(state))


@cache
def _read(state: str) -> tuple[Entry, ...]:
    return tuple(read_trace(TRACES / f"{state}.jsonl"))


def timeline_of(run: str | Sequence[Entry] | Source | NarratedScenario) -> Timeline:
    """Return the timeline of a run; a string names a recorded trace."""
    if isinstance(run, NarratedScenario):
        return ScenarioTimeline(run)
    entries = recorded(run) if isinstance(run, str) else run
    source = MemorySource(entries) if isinstance(entries, Sequence) else entries
    return RecordedTimeline(source, "paxos-tui replay t.jsonl")


@asynccontextmanager
async def open_run(
    run: str | Sequence[Entry] | Source | NarratedScenario = "load",
    size: tuple[int, int] = (120, 36),
    **options: Any,
) -> AsyncIterator[ConsoleDriver]:
    """Open the console on a finished run; read-only tests need no cluster."""
    app = new_console(timeline=timeline_of(run), **options)
    async with app.run_test(size=size) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and not app.timeline.is_opening)
        await console.settle()
        yield console


@asynccontextmanager
async def open_trace(
    run: str | Sequence[Entry] = "load", size: tuple[int, int] = (120, 36), **options: Any
) -> AsyncIterator[ConsoleDriver]:
    """Open a recorded trace at its end."""
    async with open_run(run, size, **options) as console:
        await console.press("end")
        await console.settle()
        yield console


async def play(console: ConsoleDriver, keys: str) -> None:
    """Press keys that are separated by spaces, at a user's pace. "yes" answers a prompt."""
    for key in keys.split():
        await (console.type(key) if key == "yes" else console.press(key))
        await asyncio.sleep(0.3)


def finish(steps):
    """Return the result of work that the console does between its frames."""
    while True:
        try:
            next(steps)
        except StopIteration as end:
            return end.value


def is_settled(view: ClusterView) -> bool:
    """Return whether all leaders agree on one primary."""
    heard = {node.heartbeat_from for node in view.leaders}
    return len(view.primaries) == 1 and heard == set(view.primaries)


def painted(console: ConsoleDriver) -> str:
    """Return the rendered screen, including borders and scroll bars."""
    strips = console.app.screen._compositor.render_strips()
    return "\n".join(strip.text for strip in strips)
