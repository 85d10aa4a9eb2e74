"""Actions that seek and play in a timeline. Long seeks run in time slices."""

from __future__ import annotations

import asyncio
import re
import time
from typing import TYPE_CHECKING, Final

from paxos_engine import Entry
from paxos_tui.console.screens.help import ViolationScreen
from paxos_tui.console.widgets.instances import InstanceTable
from paxos_tui.text import visible
from paxos_tui.timeline.timeline import ScenarioTimeline, Timeline

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp

WORK_SECONDS: Final = 0.05
"""Time spent seeking before the first repaint, so that short seeks appear instant."""

SLICE_SECONDS: Final = 0.02
"""Length of one slice of background work; keys are handled between slices."""

YIELD_SECONDS: Final = 0.005
"""Pause between slices. Without it, their messages would starve keys, timers and repaints."""

SEEK_PROMPT: Final = "Go to an instance (4), an event (event 48) or a time (1.5s)"

_TARGET: Final = re.compile(
    r"(?:#|i|instance|slot)?\s*(?P<instance>[\d,]{1,20})|event\s*(?P<event>[\d,]{1,20})"
    r"|(?P<time>\d{1,9}(?:\.\d{0,9})?)\s*s"
)


class SeekHandler:
    """Handles the "time" actions, which move the cursor.

    Args:
        app: the console.
    """

    def __init__(self, app: PaxosApp) -> None:
        self._app = app
        self._slice_scheduled = False  # the next slice of work is already scheduled
        self._violation_pending = False  # show the violation when the cursor reaches it
        self._violation_shown = False  # playback started after the violation
        self._seeking: int | None = None  # the instance that the cursor is on its way to
        self._sought: tuple[Entry, int] | None = None  # where "go to" ended, and its instance

    @property
    def timeline(self) -> Timeline:
        """The displayed timeline."""
        return self._app.timeline

    @property
    def sought_instance(self) -> int | None:
        """The instance that the user went to, while the cursor is still there."""
        entry, instance = self._sought or (None, None)
        return instance if entry is self.timeline.cursor.place.entry else None

    # --- keys ----------------------------------------------------------------------------

    def rows(self, rows: int) -> None:
        """Move forward by `rows` ladder rows, or back if negative."""
        self._take_control()
        if not self.timeline.move(rows, self._app.main.ladder.shows):
            self._app.dialogs.show_status(
                "This is the end." if rows > 0 else "This is the start.", warning=True
            )
        self._seek_and_paint()

    def row(self, seq: int) -> None:
        """Go to the row that begins with an event."""
        self._take_control()
        self.timeline.go_to_row(seq)
        self._seek_and_paint()

    def event(self, seq: int) -> None:
        """Go to an event."""
        self._take_control()
        self.timeline.cursor.go_to_event(seq)
        self._seek_and_paint()

    def step(self, step: int) -> None:
        """Go one event forward or back."""
        self._take_control()
        cursor = self.timeline.cursor
        if not (cursor.step() if step > 0 else cursor.back()):
            self._app.dialogs.show_status(
                "This is the end." if step > 0 else "This is the start.", warning=True
            )
        self._seek_and_paint()

    def interest(self, step: int) -> None:
        """Go to the next notable event, or the previous one if `step` is negative."""
        self._take_control()
        self.timeline.go_to_event_of_interest(step)
        self._seek_and_paint()

    def start(self) -> None:
        """Go to the start."""
        self._take_control()
        self.timeline.cursor.go_home()
        self._seek_and_paint()

    def now(self) -> None:
        """Go to the present, or to the end of what is recorded."""
        self._take_control()
        self.timeline.go_to_now()
        self._app.main.follow()
        self._seek_and_paint()

    def play(self) -> None:
        """Pause, or play from the cursor."""
        timeline = self.timeline
        timeline.is_opening = False
        if timeline.cursor.follows:
            timeline.cursor.stop_following()
        elif timeline.is_now and not timeline.cursor.source.is_growing:
            self._app.dialogs.show_status(
                "This is the end. Press home to go back to the start.", warning=True
            )
        else:
            self._violation_shown = timeline.verdict.violation is not None
            timeline.player.toggle()
        self._seek_and_paint()

    def speed(self, steps: int) -> None:
        """Play faster or slower."""
        player = self.timeline.player
        player.change_speed(steps)
        speed = f"{player.speed:g}x speed"
        if self.timeline.cursor.follows:
            self._app.dialogs.show_status(
                f"The present runs in real time. The past will play at {speed}."
            )
        elif player.playing:
            self._app.dialogs.show_status(f"Playing at {speed}.")
        else:
            self._app.dialogs.show_status(f"Paused. Space will play at {speed}.")
        self._seek_and_paint()

    def violation(self) -> None:
        """Go to the first violation and show its explanation."""
        if self.timeline.violation is None and self.timeline.cursor.is_indexed:
            self._app.dialogs.show_status("No invariant is violated here.", warning=True)
            return
        self._take_control()
        self._violation_pending = True
        self.timeline.go_to_violation()
        self._seek_and_paint()

    def seek(self) -> None:
        """Prompt for an instance, event or time to go to."""
        self._app.dialogs.ask(SEEK_PROMPT, self._seek, validate=validate_target)

    def _seek(self, text: str) -> None:
        cursor, found = self.timeline.cursor, _TARGET.fullmatch(text.strip().lower())
        assert found is not None, "the prompt refuses what is no place"
        self._take_control()
        if found["instance"]:
            instance = _number(found["instance"])
            cursor.go_to_instance(instance)
            self._seeking = instance
        elif found["event"]:
            cursor.go_to_event(_number(found["event"]))
        else:
            cursor.go_to_time(float(found["time"]))
        self._seek_and_paint()

    def _find_row(self, instance: int) -> None:
        self.timeline.go_to_row_of_instance(instance)
        self.timeline.cursor.finish_seek()  # the row is near
        self._sought = self.timeline.cursor.place.entry, instance
        for table in self._app.main.query(InstanceTable):
            if table.is_on_screen and table.size:
                table.show(self.timeline.view).select(instance)

    def other_rules(self) -> None:
        """Play the scenario under its wrong rule, or under the right ones again."""
        story = self.timeline.story
        if story is None:
            self._app.dialogs.show_status(
                "Only scenarios have a wrong rule. Press o to list them.", warning=True
            )
            return
        other = story.under_other_rules()
        if other is None:
            self._app.dialogs.show_status("This scenario has no wrong rule.", warning=True)
            return
        self._app.switch_timeline(ScenarioTimeline(other))
        self._app.dialogs.show_status(f"Now playing under the {other.rules}.")

    # --- work ----------------------------------------------------------------------------

    def tick(self, elapsed: float) -> None:
        """Advance playback by `elapsed` seconds, and continue seeking and indexing."""
        timeline = self.timeline
        was_playing = timeline.player.playing
        timeline.play(elapsed, WORK_SECONDS)
        has_ended = was_playing and not timeline.player.playing
        if has_ended and timeline.verdict.violation is not None and not self._violation_shown:
            self.show_violation()
        if not self._slice_scheduled:
            self._work()

    def show_violation(self) -> None:
        """Open the violation screen."""
        self._violation_pending = False
        self._app.push_screen(ViolationScreen(self.timeline.explanation))

    def _take_control(self) -> None:
        """Stop playback and automatic positioning, because the user is moving the cursor."""
        self._violation_pending = False
        self._seeking = self._sought = None
        self.timeline.halt()

    def _seek_and_paint(self) -> None:
        """Seek for up to `WORK_SECONDS`, schedule any remainder, and repaint."""
        end = time.monotonic() + WORK_SECONDS
        while self.timeline.cursor.target is not None and time.monotonic() < end:
            self._work_once()
        self._schedule_slice(self.timeline.cursor.target is not None)
        self._app.frame()

    def _work(self) -> None:
        """Run one slice of work, and schedule another if work remains."""
        end = time.monotonic() + SLICE_SECONDS
        has_more = True
        while has_more and time.monotonic() < end:
            has_more = self._work_once()
        self._schedule_slice(has_more)

    def _schedule_slice(self, has_more: bool) -> None:
        if has_more and not self._slice_scheduled:
            self._slice_scheduled = True
            # Not Textual's set_timer: on a busy machine its timers may never fire.
            loop = asyncio.get_running_loop()
            loop.call_later(YIELD_SECONDS, self._app.call_next, self._run_slice)

    def _run_slice(self) -> None:
        self._slice_scheduled = False
        if self._app.main.is_fully_mounted:
            was_seeking = self.timeline.cursor.target is not None
            self._work()
            if was_seeking and self.timeline.cursor.target is None:
                self._app.frame()

    def _work_once(self) -> bool:
        """Seek or index one chunk; return whether work may remain."""
        cursor = self.timeline.cursor
        was_opening = self.timeline.is_opening
        has_more = self.timeline.work_once()
        if was_opening and not self.timeline.is_opening and self.timeline.story is None:
            self._violation_pending = self.timeline.violation is not None
        if cursor.target is None:
            self._finish_seek()
        return has_more

    def _finish_seek(self) -> None:
        cursor = self.timeline.cursor
        instance, self._seeking = self._seeking, None
        if cursor.missed:
            missed = cursor.missed.removeprefix("a ")
            self._app.dialogs.show_status(f"There is no {missed} here.", warning=True)
            self._violation_pending, cursor.missed = False, ""
        elif instance is not None:
            self._find_row(instance)
        elif self._violation_pending:
            self.show_violation()


def validate_target(text: str) -> str:
    """Return an error message if `text` is not a valid seek target, else ""."""
    if _TARGET.fullmatch(text.strip().lower()):
        return ""
    return f"{visible(text, 20)!r} is not an instance, an event or a time."


def _number(digits: str) -> int:
    return min(int(digits.replace(",", "") or "0"), 2**62)
