"""Actions that seek and play in a timeline. Long seeks run in time slices."""

from __future__ import annotations

import asyncio
import re
import time
from typing import TYPE_CHECKING, Final

from paxos_engine import Entry
from paxos_tui.console.screens.help import ViolationScreen
from paxos_tui.console.widgets.instances import InstanceTable
from paxos_tui.telling.text import visible
from paxos_tui.timeline.timeline import Timeline, Told

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp

WORK_SECONDS: Final = 0.05
"""Time spent seeking before the first repaint, so that short seeks appear instant."""

SLICE_SECONDS: Final = 0.02
"""Length of one slice of background work; keys are handled between slices."""

BREATH_SECONDS: Final = 0.005
"""Pause between slices. Without it, their messages would starve keys, timers and repaints."""

SEEK: Final = "Go to an instance (4), an event (event 48) or a time (1.5s)"

_PLACE: Final = re.compile(
    r"(?:#|i|instance|slot)?\s*(?P<instance>[\d,]{1,20})|event\s*(?P<event>[\d,]{1,20})"
    r"|(?P<time>\d{1,9}(?:\.\d{0,9})?)\s*s"
)


class Travel:
    """Handles the "time" actions, which move the cursor.

    Args:
        app: the console.
    """

    def __init__(self, app: PaxosApp) -> None:
        self._app = app
        self._works_on = False  # the next slice of work is already scheduled
        self._to_tell = False  # show the violation when the cursor reaches it
        self._has_told = False  # playback started after the violation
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
        return instance if entry is self.timeline.playback.place.entry else None

    # --- keys ----------------------------------------------------------------------------

    def rows(self, rows: int) -> None:
        """Move forward by `rows` ladder rows, or back if negative."""
        self._begin()
        if not self.timeline.move(rows, self._app.main.ladder.shows):
            self._app.talk.say("This is the end." if rows > 0 else "This is the start.", wrong=True)
        self._arrive_soon()

    def row(self, seq: int) -> None:
        """Go to the row that begins with an event."""
        self._begin()
        self.timeline.go_to_row(seq)
        self._arrive_soon()

    def event(self, seq: int) -> None:
        """Go to an event."""
        self._begin()
        self.timeline.playback.go_to_event(seq)
        self._arrive_soon()

    def step(self, step: int) -> None:
        """Go one event forward or back."""
        self._begin()
        playback = self.timeline.playback
        if not (playback.step() if step > 0 else playback.back()):
            self._app.talk.say("This is the end." if step > 0 else "This is the start.", wrong=True)
        self._arrive_soon()

    def interest(self, step: int) -> None:
        """Go to the next notable event, or the previous one if `step` is negative."""
        self._begin()
        self.timeline.go_to_event_of_interest(step)
        self._arrive_soon()

    def start(self) -> None:
        """Go to the start."""
        self._begin()
        self.timeline.playback.go_home()
        self._arrive_soon()

    def now(self) -> None:
        """Go to the present, or to the end of what is recorded."""
        self._begin()
        self.timeline.go_to_now()
        self._app.main.follow()
        self._arrive_soon()

    def play(self) -> None:
        """Pause, or play from the cursor."""
        timeline = self.timeline
        timeline.is_opening = False
        if timeline.playback.follows:
            timeline.playback.stand_still()
        elif timeline.is_now and not timeline.playback.source.is_growing:
            self._app.talk.say("This is the end. Press home to go back to the start.", wrong=True)
        else:
            self._has_told = timeline.verdict.broken is not None
            timeline.player.toggle()
        self._arrive_soon()

    def speed(self, steps: int) -> None:
        """Play faster or slower."""
        player = self.timeline.player
        player.change_speed(steps)
        speed = f"{player.speed:g}x speed"
        if self.timeline.playback.follows:
            self._app.talk.say(f"The present runs in real time. The past will play at {speed}.")
        elif player.playing:
            self._app.talk.say(f"Playing at {speed}.")
        else:
            self._app.talk.say(f"Paused. Space will play at {speed}.")
        self._arrive_soon()

    def violation(self) -> None:
        """Go to the first violation and show its explanation."""
        if self.timeline.violation is None and self.timeline.playback.is_surveyed:
            self._app.talk.say("No invariant is violated here.", wrong=True)
            return
        self._begin()
        self._to_tell = True
        self.timeline.go_to_violation()
        self._arrive_soon()

    def seek(self) -> None:
        """Prompt for an instance, event or time to go to."""
        self._app.talk.ask(SEEK, self._seek, refuse=no_place)

    def _seek(self, text: str) -> None:
        playback, found = self.timeline.playback, _PLACE.fullmatch(text.strip().lower())
        assert found is not None, "the prompt refuses what is no place"
        self._begin()
        if found["instance"]:
            instance = _number(found["instance"])
            playback.go_to_instance(instance)
            self._seeking = instance
        elif found["event"]:
            playback.go_to_event(_number(found["event"]))
        else:
            playback.go_to_time(float(found["time"]))
        self._arrive_soon()

    def _find_row(self, instance: int) -> None:
        self.timeline.go_to_row_of_instance(instance)
        self.timeline.playback.settle()  # the row is near
        self._sought = self.timeline.playback.place.entry, instance
        for table in self._app.main.query(InstanceTable):
            if table.is_on_screen and table.size:
                table.show(self.timeline.view).select(instance)

    def other_rules(self) -> None:
        """Play the scenario under its wrong rule, or under the right ones again."""
        story = self.timeline.story
        if story is None:
            self._app.talk.say(
                "Only scenarios have a wrong rule. Press o to list them.", wrong=True
            )
            return
        other = story.under_other_rules()
        if other is None:
            self._app.talk.say("This scenario has no wrong rule.", wrong=True)
            return
        self._app.show_in_place(Told(other))
        self._app.talk.say(f"Now playing under the {other.rules}.")

    # --- work ----------------------------------------------------------------------------

    def tick(self, passed: float) -> None:
        """Advance playback by `elapsed` seconds, and continue seeking and indexing."""
        timeline = self.timeline
        was_playing = timeline.player.playing
        timeline.play(passed, WORK_SECONDS)
        has_ended = was_playing and not timeline.player.playing
        if has_ended and timeline.verdict.broken is not None and not self._has_told:
            self.tell_violation()
        if not self._works_on:
            self._work()

    def tell_violation(self) -> None:
        """Open the violation screen."""
        self._to_tell = False
        self._app.push_screen(ViolationScreen(self.timeline.explanation))

    def _begin(self) -> None:
        """Stop playback and automatic positioning, because the user is moving the cursor."""
        self._to_tell = False
        self._seeking = self._sought = None
        self.timeline.halt()

    def _arrive_soon(self) -> None:
        """Seek for up to `WORK_SECONDS`, schedule any remainder, and repaint."""
        end = time.monotonic() + WORK_SECONDS
        while self.timeline.playback.goal is not None and time.monotonic() < end:
            self._work_once()
        self._go_on(self.timeline.playback.goal is not None)
        self._app.frame()

    def _work(self) -> None:
        """Run one slice of work, and schedule another if work remains."""
        end = time.monotonic() + SLICE_SECONDS
        left = True
        while left and time.monotonic() < end:
            left = self._work_once()
        self._go_on(left)

    def _go_on(self, left: bool) -> None:
        if left and not self._works_on:
            self._works_on = True
            # Not Textual's set_timer: on a busy machine its timers may never fire.
            loop = asyncio.get_running_loop()
            loop.call_later(BREATH_SECONDS, self._app.call_next, self._work_on)

    def _work_on(self) -> None:
        self._works_on = False
        if self._app.main.is_whole:
            was_going = self.timeline.playback.goal is not None
            self._work()
            if was_going and self.timeline.playback.goal is None:
                self._app.frame()

    def _work_once(self) -> bool:
        """Seek or index one chunk; return whether work may remain."""
        playback = self.timeline.playback
        was_opening = self.timeline.is_opening
        left = self.timeline.work_once()
        if was_opening and not self.timeline.is_opening and self.timeline.story is None:
            self._to_tell = self.timeline.violation is not None
        if playback.goal is None:
            self._arrive()
        return left

    def _arrive(self) -> None:
        playback = self.timeline.playback
        instance, self._seeking = self._seeking, None
        if playback.missed:
            missed = playback.missed.removeprefix("a ")
            self._app.talk.say(f"There is no {missed} here.", wrong=True)
            self._to_tell, playback.missed = False, ""
        elif instance is not None:
            self._find_row(instance)
        elif self._to_tell:
            self.tell_violation()


def no_place(text: str) -> str:
    """Return an error message if `text` is not a valid seek target, else ""."""
    if _PLACE.fullmatch(text.strip().lower()):
        return ""
    return f"{visible(text, 20)!r} is not an instance, an event or a time."


def _number(digits: str) -> int:
    return min(int(digits.replace(",", "") or "0"), 2**62)
