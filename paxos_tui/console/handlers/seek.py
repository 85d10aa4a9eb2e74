"""Actions that seek and play in a timeline. Long seeks run in time slices."""

import asyncio
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import TYPE_CHECKING, Final

from paxos_engine import Entry
from paxos_engine.trace.value_text import with_typed_commands
from paxos_tui.console.dialogs import changes
from paxos_tui.console.handlers.base import Handler, Ui
from paxos_tui.console.handlers.reading import Reading
from paxos_tui.console.handlers.slow_motion import SlowMotion
from paxos_tui.console.widgets.instances import Instances, InstanceTable
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.text import sentence, visible
from paxos_tui.timeline.scenario import ScenarioTimeline

if TYPE_CHECKING:
    from paxos_tui.timeline.narrated_scenario import NarratedScenario

MAX_WAIT_SECONDS: Final = 0.1
"""The CPU time for which a key holds up later keys. The rest of its work runs in slices."""

WORK_SECONDS: Final = 0.05
"""Time spent seeking before the first repaint, so that short seeks appear instant."""

REST_SECONDS: Final = 0.15
"""How long the selection must rest on a far line before the cursor sets out."""

NEAR_ENTRIES: Final = 2_000
"""The cursor follows at once to a line that is at most this many events away."""

SLICE_SECONDS: Final = 0.02
"""Length of one slice of background work. A key ends it early."""

YIELD_SECONDS: Final = 0.005
"""Pause between slices. Without it, their messages would starve keys, timers and repaints."""

SEEK_PROMPT: Final = "Go to an instance (4), an event (event 48) or a time (1.5s)"

_TARGET: Final = re.compile(
    r"(?:#|i|instance|slot)?\s*(?P<instance>[\d,]{1,20})|event\s*(?P<event>[\d,]{1,20})"
    r"|(?P<time>\d{1,9}(?:\.\d{0,9})?)\s*s"
)


class SeekHandler(Handler):
    """Handles the "time" actions, which move the cursor."""

    def __init__(self, ui: Ui) -> None:
        super().__init__(ui)
        self.reading = Reading(ui)
        self.slow_motion = SlowMotion(ui)
        self._slice_scheduled = False  # the next slice of work is already scheduled
        self._violation_pending = False  # show the violation when the cursor reaches it
        self._violation_shown = False  # playback started after the violation
        self._seeking: int | None = None  # the instance that the cursor is on its way to
        self._event_row_pending = False  # select the event's row when the cursor reaches it
        self._sought: tuple[Entry, int] | None = None  # where "go to" ended, and its instance
        self._sought_age = 0  # of that instance there; a preview may take it for younger
        self._reach_shown = False  # the user was told that the start of the run is gone
        self._rest_until = 0.0  # no seeking before this time
        self._waiting_key: Callable[[], None] | None = None  # acts when the cursor arrives
        self._key_needs_past = False  # that key also waits for the end of a preview

    @property
    def sought_instance(self) -> int | None:
        """The instance that the user went to, while the cursor is still there."""
        entry, instance = self._sought or (None, None)
        return instance if entry == self.timeline.entry else None

    # --- keys ----------------------------------------------------------------------------

    def rows(self, rows: int) -> None:
        """Move forward by `rows` lines of the message log, or back if negative."""
        reach = self.timeline.log.reach(rows)
        if not (reach or self.await_past(partial(self.rows, rows))):
            return
        with self._moving_cursor(keeps_rows=True):
            if not self.timeline.log.move(reach or rows):
                self._warn_at_edge(rows)

    def row(self, seq: int) -> None:
        """Go to the line that begins with an event, and open it if it is a fold."""
        with self._moving_cursor(keeps_rows=True):
            self.timeline.log.go_to_row(seq)
            if fold := self.timeline.log.selected_fold():
                self.timeline.log.open_fold(fold)

    def open_fold(self) -> bool:
        """Open the selected line of the message log; return False if that is no fold."""
        fold = self.timeline.log.selected_fold() if self.main.is_ladder_active else None
        if fold is not None:
            self.row(fold.seq)
        return fold is not None

    def close_fold(self) -> None:
        """Close an opened fold."""
        with self._moving_cursor():
            self.timeline.log.close_fold()

    def event(self, seq: int) -> None:
        """Go to an event, and to the row that shows it."""
        with self._moving_cursor():
            self.timeline.go_to_event(seq)
            self._event_row_pending = True

    def before_event(self, seq: int) -> None:
        """Go to just before an event, and select no row."""
        with self._moving_cursor():
            self.timeline.go_to_event(seq - 1)

    def moment(self, microseconds: int) -> None:
        """Go to the last event at or before a time."""
        with self._moving_cursor():
            self.timeline.go_to_time(microseconds / 1e6)

    def step(self, step: int) -> None:
        """Go one event forward or back."""
        is_before_start = self.timeline.seq + step <= self.timeline.log.startup_seq
        if is_before_start and not self.await_past(partial(self.step, step)):
            return
        with self._moving_cursor(keeps_rows=True):
            if not self.timeline.log.step(step):
                self._warn_at_edge(step)

    def forward(self) -> None:
        """Go one event forward. Stopped or paused slow motion goes on to the next arrival."""
        has_arrivals = self.timeline.view.tells_messages  # or else it would never stop
        if self.timeline.is_still and has_arrivals and not self._is_played_out:
            self.play()
            self.slow_motion.stop_after_next_arrival()
        elif not self.slow_motion.is_going_to_arrival:
            self.step(1)

    def interest(self, step: int) -> None:
        """Go to the next notable event, or the previous one if `step` is negative."""
        with self._moving_cursor():
            self.timeline.go_to_event_of_interest(step)

    def start(self) -> None:
        """Go to the start."""
        with self._moving_cursor():
            self.timeline.go_to_start()

    def now(self, *, keep_explanation: bool = False) -> None:
        """Go to the present, or to the end of what is recorded."""
        with self._moving_cursor():
            self.timeline.go_to_now()
            if self.timeline.is_live and not keep_explanation:
                self.main.close_explanation()  # its row is about to scroll away
            self.main.follow()

    def play(self) -> None:
        """Pause, or play from the cursor. In slow motion, stop the present or let it go on."""
        timeline = self.timeline
        timeline.is_opening = False
        self.dialogs.leave_moment()
        self.slow_motion.is_going_to_arrival = False
        if timeline.follows and timeline.is_slow:
            self.slow_motion.toggle_stop()
        elif timeline.follows:
            timeline.stop_following()
        elif self._is_played_out:
            self.dialogs.warn("This is the end. Press home to go back to the start.")
        elif timeline.log.selection and not self.await_seek(self.play):
            return  # playback begins at the selected line
        else:
            self._violation_shown = timeline.verdict.violation is not None
            if timeline.is_still:
                timeline.go_before_selected_row()
            timeline.player.toggle()
        self._seek_and_paint(WORK_SECONDS)

    @property
    def _is_played_out(self) -> bool:
        """Whether the cursor is at the end of a recording, and no row is left to play slowly."""
        timeline = self.timeline
        has_slow_row = timeline.flights or (timeline.is_still and timeline.log.selection)
        return timeline.is_now and not (timeline.is_growing or has_slow_row)

    def speed(self, steps: int) -> None:
        """Play faster or slower. In the present, change the speed of a live cluster."""
        if self.timeline.follows and self.timeline.is_live:
            self.slow_motion.change_speed(steps)
            return
        may_slow = self.timeline.view.tells_messages and not self.timeline.takes_moves
        self.timeline.player.change_speed(steps, may_slow=may_slow)
        self.dialogs.show_status(self._describe_playback(), until=changes(self._describe_playback))
        self._seek_and_paint(WORK_SECONDS)

    def _describe_playback(self) -> str:
        player = self.timeline.player
        speed = f"at {player.speed:g}x speed"
        if player.flight_seconds:
            speed = f"in slow motion: a message travels for {player.flight_seconds:g} s"
        if self.timeline.follows:
            return f"The past will play {speed}."
        return f"Playing {speed}." if player.playing else f"Paused. Space will play {speed}."

    def violation(self) -> None:
        """Go to the first violation and show its explanation."""
        if self.timeline.violation is None and self.timeline.is_indexed:
            self.dialogs.refuse("No invariant is violated here.")
            return
        with self._moving_cursor():
            self._violation_pending = True
            self.timeline.go_to_violation()

    def seek(self) -> None:
        """Prompt for an instance, event or time to go to."""
        self.dialogs.ask(SEEK_PROMPT, self._seek, validate=validate_target)

    def _seek(self, text: str) -> None:
        found = _TARGET.fullmatch(text.strip().lower())
        assert found is not None, "the prompt refuses what is no place"
        with self._moving_cursor():
            if found["instance"]:
                instance = _number(found["instance"])
                self.timeline.go_to_instance(instance)
                self._seeking = instance
            elif found["event"]:
                self.timeline.go_to_event(_number(found["event"]))
            else:
                self.timeline.go_to_time(float(found["time"]))

    def _find_row(self, instance: int) -> None:
        self.timeline.log.go_to_row_of_instance(instance)
        self.timeline.finish_seek()  # quick, because the row is near
        self._sought = self.timeline.entry, instance
        self._sought_age = self.timeline.age_of(instance)
        for table in self.main.query(InstanceTable):
            if table.is_on_screen and table.size:
                table.show(self.timeline.view).select(instance)

    def other_rules(self) -> None:
        """Play the scenario under its wrong rule, or under the right ones again."""
        narrated = self.timeline.narrated
        if narrated is None:
            self.dialogs.refuse("Only scenarios have a wrong rule. Press o to list them.")
            return
        if not narrated.scenario.wrong_rule:
            self.dialogs.refuse("This scenario has no wrong rule.")
            return
        from paxos_tui.console.handlers.lab.base import JobHandler  # noqa: PLC0415 - slow to import
        from paxos_tui.console.screens.work import Job  # noqa: PLC0415

        def play(job: Job[NarratedScenario]) -> NarratedScenario:
            return narrated.under_other_rules(job.report)

        JobHandler(self.ui).run(Job("Playing the scenario again.", play), self._show_scenario)

    def _show_scenario(self, other: NarratedScenario) -> None:
        self.viewer.switch(ScenarioTimeline(other))
        text = f"Now playing under the {other.performance.rules.label}."
        self.dialogs.remark(text)

    # --- work ----------------------------------------------------------------------------

    def tick(self, elapsed: float) -> None:
        """Advance playback by `elapsed` seconds, and continue seeking and indexing."""
        timeline = self.timeline
        was_playing = timeline.player.playing
        end = self.clock() + WORK_SECONDS
        timeline.play(elapsed, lambda: self.clock() > end)
        has_ended = was_playing and not timeline.player.playing
        self.slow_motion.tick()
        if has_ended and timeline.verdict.violation is not None and not self._violation_shown:
            self.show_violation()
        if not self._reach_shown and (reach := timeline.describe_reach()):
            self._reach_shown = True
            self.dialogs.show_status(visible(sentence(reach), full=True), background=True)
        if self._waiting_key is not None:
            self._show_waiting()
        self.reading.start_for_selection()
        if not self._slice_scheduled:
            self._work()

    def show_violation(self) -> None:
        """Open the violation screen."""
        self._violation_pending = False
        if not self.await_past(self.show_violation):
            return
        from paxos_tui.console.screens.help import ViolationScreen  # noqa: PLC0415 - slow to import

        has_store = self.timeline.header.has_store
        lines = [with_typed_commands(line, has_store) for line in self.timeline.explanation]
        self.dialogs.open(ViolationScreen(lines))

    def await_seek(self, retry: Callable[[], None]) -> bool:
        """Finish a pending seek, if that takes only a moment; return whether none is pending.

        Otherwise `retry` is called when the cursor arrives, unless other input comes first.
        """
        if self.timeline.is_seeking:
            self._hold_keys_while(lambda: self.timeline.is_seeking)
            self.viewer.repaint()
        if self.timeline.is_seeking:
            self._waiting_key = retry
            self._show_waiting()
        return not self.timeline.is_seeking

    def await_past(self, retry: Callable[[], None]) -> bool:
        """Return whether the view is exact, and no jump is about to replace it with a preview.

        Otherwise `retry` is called when that is so, unless other input comes first.
        """
        if self.timeline.is_jumping and not self.await_seek(retry):
            return False
        if not self.timeline.view.is_preview:
            return True
        if self.timeline.player.playing:
            self.timeline.player.toggle()  # the key is meant for this moment
        self._waiting_key = retry
        self._key_needs_past = True
        self._show_waiting()
        return False

    def _show_waiting(self) -> None:
        way = f"The cursor is still on its way ({self.timeline.seek_percent} %)."
        if self._key_needs_past and not self.timeline.is_seeking:
            way = f"This needs the earlier events ({self.timeline.verdict.unchecked})."
        self.dialogs.show_status(f"{way} Wait, or any key cancels.")

    def cancel_seek(self) -> bool:
        """Give up a pending seek, unless it takes only a moment; return whether it did."""
        if self.timeline.narrated is None:
            self.timeline.is_opening = False  # a violation that is found no longer moves the cursor
        if self.timeline.is_seeking:
            self._hold_keys_while(lambda: self.timeline.is_seeking)
        if not self.timeline.is_seeking:
            return False
        with self._moving_cursor():
            self.timeline.cancel_seek()
            self.timeline.log.restore_place()
            self.dialogs.remark("Cancelled.")
        return True

    def read(self, steps: Iterator[float]) -> None:
        """Do the work of a key: at once if it is quick, or else in slices until other input."""
        self.reading.start_for_key(steps)
        self._hold_keys_while(lambda: self.reading.is_busy)
        if self.reading.is_busy:
            self.dialogs.clear_status()
            self.viewer.repaint()

    def _hold_keys_while(self, is_busy: Callable[[], bool]) -> None:
        """Work for a moment, and schedule the rest.

        It counts CPU time, so that keys that were typed ahead are not lost on a busy machine.
        """
        self._rest_until = 0.0
        cpu_clock = self.viewer.runner.cpu_clock
        end = cpu_clock() + MAX_WAIT_SECONDS
        while is_busy() and cpu_clock() < end:
            self._work_once()
            if self.timeline.is_waiting:  # which takes no CPU time
                break
        self._schedule_slice(is_busy())

    def forget_waiting_key(self) -> None:
        """Cancel a key that is not done yet. It could take the focus from a later prompt."""
        self.reading.cancel_key()
        self._key_needs_past = False
        if self._waiting_key is not None:
            self._waiting_key = None
            self.dialogs.clear_status()

    def _warn_at_edge(self, direction: int) -> None:
        if direction > 0 and self.timeline.is_waiting:
            self.dialogs.warn("The next event is still being checked.")
        elif direction > 0 and self.timeline.is_live:
            self.dialogs.warn("This is the present.")
        else:
            self.dialogs.warn("This is the end." if direction > 0 else "This is the start.")

    @contextmanager
    def _moving_cursor(self, *, keeps_rows: bool = False) -> Iterator[None]:
        """Stop playback and automatic positioning for a move by the user, then seek and paint.

        With `keeps_rows`, the move is among the rows on the screen, also after a slow playback.
        """
        self._violation_pending = False
        self._seeking = None
        self._event_row_pending = False
        self._sought = None
        self.forget_waiting_key()
        self.dialogs.leave_moment()
        timeline = self.timeline
        was_seeking = timeline.is_seeking
        selected = timeline.log.selection
        timeline.log.remember_place()
        timeline.halt()
        if not keeps_rows:
            timeline.log.show_usual_rows()
        self.slow_motion.is_going_to_arrival = False
        yield
        is_far = was_seeking or abs(timeline.log.seq - timeline.seq) > NEAR_ENTRIES
        if timeline.log.selection and is_far:  # of many steps, only the last is worth a replay
            if was_seeking and timeline.log.selection is not selected:
                self._rest_until = self.clock() + REST_SECONDS
            self.viewer.repaint()
            self._schedule_slice(timeline.is_seeking)
        elif timeline.log.selection and timeline.log.is_folded:  # a load slows the replay down
            self._seek_and_paint(SLICE_SECONDS)
        else:
            self._seek_and_paint(WORK_SECONDS)

    def _seek_and_paint(self, seconds: float) -> None:
        """Seek for up to `seconds`, schedule any remainder, and repaint."""
        self._rest_until = 0.0
        end = self.clock() + seconds
        while self.timeline.is_seeking and self.clock() < end:
            self._work_once()
        if self.timeline.is_seeking:
            self.dialogs.clear_status()  # a message would hide the progress
        self._schedule_slice(self.timeline.is_seeking)
        self.viewer.repaint()

    def _work(self) -> None:
        """Run one slice of work, and schedule another if work remains."""
        if self.clock() < self._rest_until:
            self._schedule_slice(True)
            return
        end = self.clock() + SLICE_SECONDS
        has_more = self._work_once()
        while has_more and self.clock() < end and not self.viewer.key_waits():
            has_more = self._work_once()
        self._schedule_slice(has_more)

    def _schedule_slice(self, has_more: bool) -> None:
        if has_more and not self._slice_scheduled:
            self._slice_scheduled = True
            # Not Textual's set_timer: on a busy machine its timers may never fire.
            asyncio.get_running_loop().call_later(YIELD_SECONDS, self._queue_slice)

    def _queue_slice(self) -> None:
        """Queue the slice once no key waits, since a key waits for all that is queued."""
        if self.viewer.key_waits() and self.main.is_fully_mounted:
            asyncio.get_running_loop().call_later(YIELD_SECONDS, self._queue_slice)
        else:
            self.main.app.call_next(self._run_slice)

    def _run_slice(self) -> None:
        self._slice_scheduled = False
        if self.main.is_fully_mounted:
            was_busy = self._is_busy
            self._work()
            if was_busy and not self._is_busy:
                self.viewer.repaint()

    @property
    def _is_busy(self) -> bool:
        return self.timeline.is_seeking or self.reading.is_busy

    def _work_once(self) -> bool:
        """Seek, read or index one chunk; return whether work may remain."""
        if self.reading.is_busy and not self.timeline.is_seeking:
            self.reading.step()
            return True
        was_opening = self.timeline.is_opening
        was_seeking = self.timeline.is_seeking
        was_preview = self.timeline.view.is_preview
        has_more = self.timeline.work_once()
        if was_preview and not (was_seeking or self.timeline.view.is_preview):
            self._replace_preview()
        if was_opening and not self.timeline.is_opening and self.timeline.narrated is None:
            self._violation_pending = self.timeline.violation is not None
        if not self.timeline.is_seeking:
            if was_seeking and (missing := self.timeline.describe_missing()):
                self.dialogs.refuse(visible(missing, full=True))
            self._finish_seek()
        return has_more

    def _replace_preview(self) -> None:
        """Give the exact view to the lists in which the user has chosen a row."""
        if self.timeline.is_seeking:  # damage has kept it from the previewed event
            self.forget_waiting_key()
        for table in self.main.query(LineTable):
            if table.view is not None and not table.follow and table.size:
                restore = table.bookmark()
                if isinstance(table, Instances):
                    table.set_run(self.timeline)
                table.show(self.timeline.view)
                restore()
        self._correct_sought_instance()
        self.main.redraw()

    def _correct_sought_instance(self) -> None:
        """Go to the instance again, if the preview has taken a later proposal for its first."""
        instance = self.sought_instance
        if instance and self.timeline.age_of(instance) > self._sought_age:
            self.timeline.log.remember_place()
            self.timeline.go_to_instance(instance)
            self._seeking = instance
            self.dialogs.remark(f"Instance {instance:,} began before the preview.")

    def _finish_seek(self) -> None:
        instance = self._seeking
        self._seeking = None
        wants_event_row = self._event_row_pending
        self._event_row_pending = False
        if missed := self.timeline.pop_missed_target():
            self.timeline.log.restore_place()
            self.dialogs.refuse(f"There is no {missed} here.")
            self._violation_pending = False
        elif instance is not None:
            self._find_row(instance)
        elif wants_event_row:
            self.timeline.log.go_to_row_of_event()
            self.timeline.finish_seek()  # quick, because the row is near
        elif self._violation_pending:
            self.show_violation()
        is_held = self._key_needs_past and self.timeline.view.is_preview
        if self._waiting_key is not None and not is_held:
            self.main.app.call_later(self._waiting_key)
            self.forget_waiting_key()


def validate_target(text: str) -> str:
    """Return an error message if `text` is not a valid seek target, else ""."""
    if _TARGET.fullmatch(text.strip().lower()):
        return ""
    return f"{visible(text, 20)!r} is not an instance, an event or a time."


def _number(digits: str) -> int:
    return min(int(digits.replace(",", "") or "0"), 2**62)
