"""A test driver for the lab's screen."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from paxos_engine.lab import Lab
from paxos_tui.console.screens.work import WorkScreen
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import Timeline
from tests.tui.driving import ConsoleDriver, lines_of, new_console


class LabDriver(ConsoleDriver):
    """Presses the lab's keys and reads its panes."""

    async def keys(self, keys: str) -> None:
        """Press keys that are separated by spaces, and wait for the work that each starts."""
        for key in keys.split():
            await self.tap(key)
            await self.wait_for_work()
        await self.next_frame()

    async def moves(self, keys: str) -> None:
        """Press keys in one go, and wait until each has made one move."""
        count = self.timeline.move_number + len(keys.split())
        self.press_at_once("".join(" " if key == "space" else key for key in keys.split()))
        await self.until(lambda: len(self.timeline.moves) == count)

    async def wait_for_work(self) -> None:
        """Wait until no progress dialog is open."""
        if isinstance(self.app.screen, WorkScreen):
            await self.until(lambda: not isinstance(self.app.screen, WorkScreen))
            await self.pilot.pause()  # its result is shown only after it has closed
            await self.pilot.pause()

    async def type(self, text: str) -> None:
        """Answer the prompt with `text`, and wait for the work that this starts."""
        await super().type(text)
        await self.wait_for_work()

    @property
    def timeline(self) -> LabTimeline:
        """The displayed lab's timeline."""
        assert isinstance(self.app.timeline, LabTimeline), self.last_message()
        return self.app.timeline

    @property
    def lab(self) -> Lab:
        """The displayed lab."""
        return self.timeline.lab

    def choices(self) -> list[str]:
        """Return the lines of what can happen next, with single spaces."""
        return [" ".join(line.split()) for line in lines_of(self.app.main.lab.choices)[1:] if line]

    def acceptors(self) -> list[str]:
        """Return the lines with the acceptors' state: the title's first word, and their cells."""
        columns = self.app.main.picture.columns
        cells = slice(columns.positions["A1"] - 2, columns.label_x - 1)
        lines = lines_of(self.app.main.lab.acceptors)[1:]
        return [
            " ".join([line.split()[0], *line[cells].replace("*", "").split()]) for line in lines
        ]


@asynccontextmanager
async def open_lab(
    lab: Lab | Timeline | None = None, size: tuple[int, int] = (80, 24), **options: Any
) -> AsyncIterator[LabDriver]:
    """Open the console on a lab, by default a new one, or on a timeline to enter it from."""
    timeline = lab if isinstance(lab, Timeline) else LabTimeline(lab or Lab())
    app = new_console(timeline=timeline, **options)
    async with app.run_test(size=size) as pilot:
        console = LabDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and not timeline.is_opening)
        await console.settle()
        yield console
