"""The Textual application: the current timeline, action dispatch and the frame loop."""

import asyncio
import os
import sys
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import Any, ClassVar, Final

from textual import events, on
from textual.app import SystemCommand
from textual.filter import LineFilter
from textual.screen import Screen
from textual.theme import Theme
from textual.timer import Timer
from textual.widgets import Input

from paxos_engine.runner import THREADS, Runner
from paxos_tui.console import garbage
from paxos_tui.console.actions import (
    ACTIONS,
    CHANGING_GROUPS,
    FAULT_GROUPS,
    LAB_GROUPS,
    QUIT_BINDING,
    REDRAW_BINDING,
    Group,
    reads_cursor,
    resolve,
    works_in_preview,
)
from paxos_tui.console.alt_keys import AltKeyFilter
from paxos_tui.console.crash_report import report_crash, save_unsaved_moves
from paxos_tui.console.dialogs import Dialogs
from paxos_tui.console.frame_rate import (
    MAX_INDEX_LAG,
    FrameRateLimiter,
    FrameScheduler,
    fault_fingerprint,
    view_fingerprint,
)
from paxos_tui.console.handlers.base import Ui
from paxos_tui.console.handlers.registry import Handlers
from paxos_tui.console.keyboard import Keyboard, KeyOrPaste
from paxos_tui.console.keymap import Keymap, is_non_latin_letter, key_event
from paxos_tui.console.lab_actions import LAB_ACTIONS, SELECTION_ACTIONS
from paxos_tui.console.lesson_actions import LESSON_ACTIONS
from paxos_tui.console.loop import ThrottledLoop
from paxos_tui.console.paint_hold import PaintHold
from paxos_tui.console.restrictions import help_text, refusal
from paxos_tui.console.screens.commands import PaletteProvider, palette_actions
from paxos_tui.console.screens.main import MainScreen
from paxos_tui.console.screens.prompt import DialogScreen
from paxos_tui.console.settings import Settings
from paxos_tui.console.shutdown import SUSPEND_BINDING, Shutdown
from paxos_tui.console.terminal_cursor import CursorPlacingApp
from paxos_tui.console.textual_private.app import CrashReportingApp
from paxos_tui.console.textual_private.compositor import (
    paint_without_delay,
    repaint_now,
    use_occlusion,
)
from paxos_tui.console.textual_private.driver import HangupSafeDriver
from paxos_tui.console.textual_private.stylesheet import IncrementalStylesheet
from paxos_tui.console.textual_private.timers import LateTimersApp
from paxos_tui.console.themes import DEFAULT_VARIABLES, load_shipped, stylesheet
from paxos_tui.console.view_spec import view_spec
from paxos_tui.console.viewer import Viewer
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.paint import PaintingApp
from paxos_tui.console.widgets.quoting import AsciiFilter
from paxos_tui.course.detect import as_lesson
from paxos_tui.errorlog import deferred_log
from paxos_tui.live_cluster import LiveCluster, stop_at_once
from paxos_tui.picture.heartbeats import heartbeat_step
from paxos_tui.picture.parts import ASCII, GLYPHS, Glyphs
from paxos_tui.text import visible
from paxos_tui.timeline.live import LiveTimeline
from paxos_tui.timeline.timeline import Timeline

INDEX_SECONDS: Final = 0.01
LAGGING_INDEX_SECONDS: Final = 0.05
"""Time slice for indexing new events, as a rule and while the screen lags. A key ends it early."""

SWITCH_INTERVAL: Final = 0.001
"""Seconds for which a thread keeps the GIL from another. A key needs it several times."""

MAX_FRAME_SECONDS: Final = 0.5
"""Cap on the time that one frame advances, so that playback does not jump after a suspend."""

ON_ANY_SCREEN: Final = ("look.screenshot", "look.redraw")
"""The actions that also work while a dialog is open, such as that of a violation."""


class PaxosApp(PaintingApp, CursorPlacingApp, CrashReportingApp, LateTimersApp):
    """The console for a running cluster, a recording or a scenario.

    Args:
        cluster: an unstarted cluster; the app starts it on mount and stops it on exit.
        timeline: the run to display; with a cluster, only a live timeline of it counts.
        theme: the name of the initial theme.
        extra_themes: the user's own themes.
        fps: frames per second; 0 disables the frame timer.
        notice: a warning to show at startup.
        glyphs: the glyph set to draw with.
        runner: supplies the clocks, and runs long work in the background.
        settings: has the added keys, and keeps a chosen theme. Without it, no file is touched.
    """

    CSS = stylesheet()
    BINDINGS: ClassVar = [
        QUIT_BINDING,
        REDRAW_BINDING,
        SUSPEND_BINDING,
        *(action.binding for action in LESSON_ACTIONS),
        *(action.binding for action in (*LAB_ACTIONS, *SELECTION_ACTIONS, *ACTIONS)),
    ]
    TITLE = "paxos-tui"
    # Textual's text selection fails on a widget that was just removed, and Ctrl-C cannot copy it.
    ALLOW_SELECT = False
    COMMAND_PALETTE_BINDING = "ctrl+p"
    COMMANDS: ClassVar = {PaletteProvider}
    HANDLERS: ClassVar = Handlers

    def __init__(
        self,
        cluster: LiveCluster | None = None,
        *,
        timeline: Timeline | None = None,
        theme: str = "paxos-dark",
        extra_themes: Sequence[Theme] = (),
        fps: int = 10,
        notice: str = "",
        glyphs: Glyphs = GLYPHS,
        runner: Runner = THREADS,
        settings: Settings | None = None,
    ) -> None:
        super().__init__(
            driver_class=None if os.environ.get("TEXTUAL_DRIVER") else HangupSafeDriver
        )
        self.stylesheet = IncrementalStylesheet(variables=self.get_css_variables())
        self.theme_names = self._register_themes((*load_shipped(), *extra_themes))
        self.theme = theme
        self.cluster = cluster
        found = _home_timeline(cluster, timeline)
        self.viewer = Viewer(found, self.frame, self._on_switch, runner)
        self._added_keys = settings.keymap if settings else Keymap()
        self.main = MainScreen(
            lambda: self.dialogs.status_message,
            lambda: self.viewer.way_back,
            self._added_keys,
            glyphs,
        )
        self._paint_hold = PaintHold(self)
        use_occlusion(self.main, self._paint_hold.is_active)
        self.main.start_with(found)
        self.keyboard = Keyboard(self, self._dispatch_input)
        self._alt_keys = AltKeyFilter()
        self.dialogs: Dialogs = Dialogs(
            self, self.main.redraw, self._paint_hold, lambda: self.timeline.situation, runner.clock
        )
        self.shutdown = Shutdown(
            self, self.stop_cluster, lambda: self.main.ready, self._report_crash, self._save_moves
        )
        self.handlers = self.HANDLERS(
            Ui(self.viewer, self.main, self.dialogs), cluster, self.theme_names, settings
        )
        self.time = self.handlers.time
        self.submit = self.handlers.submit
        self._glyph_filters = [AsciiFilter()] if glyphs is ASCII else []
        self._fps = fps
        self._frame_timer: Timer | None = None
        self._notice = notice
        self._frame_rate = FrameRateLimiter(runner.clock, runner.cpu_clock)
        self._scheduler = FrameScheduler(
            None if cluster is None else cluster.ui_priority,
            run_frame=self.tick,
            index_slice=self._index_new_events,
            is_index_behind=self._is_index_behind,
            index_lag=lambda: self.viewer.home.lag,
            call_later=self._call_after_others,
            call_after=self._call_after,
            has_queued_keys=lambda: self.keyboard.is_delivering,
            submit_due=self._submit_due,
        )
        self.viewer.key_waits = lambda: self._scheduler.key_waits
        self._garbage = garbage.GarbageCollector(runner.clock, runner.heap_size)
        self._clock = runner.clock
        self._last_frame = runner.clock()
        self._heartbeat_step: object = None
        self._violation_shown = False

    def _register_themes(self, themes: Sequence[Theme]) -> tuple[str, ...]:
        """Register `themes`, and return their names."""
        for theme in themes:
            self.register_theme(theme)
        return tuple(theme.name for theme in themes)

    def get_theme_variable_defaults(self) -> dict[str, str]:
        """Return defaults for the console's own colour variables."""
        return DEFAULT_VARIABLES

    def refresh_css(self, animate: bool = True) -> None:
        """Apply the theme. Before the first screen, Textual would parse the styles in vain."""
        if self.screen_stack:
            super().refresh_css(animate)
        else:
            self.stylesheet.set_variables(self.get_css_variables())

    def delay_update(self, delay: float = 0.05) -> None:
        """Do not delay: the key after a command of the palette needs the new layout."""

    def get_default_screen(self) -> Screen[None]:
        """Return the main screen."""
        return self.main

    def get_line_filters(self) -> Sequence[LineFilter]:
        """Add the ASCII filter if needed; it also covers Textual's own drawing."""
        return [*super().get_line_filters(), *self._glyph_filters]

    # --- lifecycle -----------------------------------------------------------------------

    def on_mount(self) -> None:
        """Start the cluster and the frame timer."""
        if self.shutdown.exit_if_requested():
            return
        if self.cluster is not None:
            self.cluster.start()
        if self._notice:
            self.dialogs.refuse(self._notice)
        self.call_after_refresh(self.frame)
        if self._fps:
            self._frame_timer = self.set_interval(1 / self._fps, self._scheduler.on_frame_timer)

    def on_unmount(self) -> None:
        """Stop the cluster."""
        self.stop_cluster()

    def stop_cluster(self) -> None:
        """Stop the cluster: threads joined, sockets closed, recording complete."""
        if self.handlers.submit is not None:
            self.handlers.submit.log_unanswered()
        if self.cluster is not None:
            stop_at_once(self.cluster)

    def run_on_terminal(self, *, mouse: bool = True) -> int:
        """Run until the user quits, a signal arrives or the terminal closes.

        Return the exit code. A recording error is printed to standard error, because the screen is
        gone by then, and makes the exit code 1. After a bug, it is 70: see `report_crash`.
        """
        garbage.configure_process()
        sys.setswitchinterval(SWITCH_INTERVAL)
        paint_without_delay()
        with deferred_log():
            return self.shutdown.run(mouse=mouse, exit_message=self._exit_message)

    def request_exit(self, code: int) -> None:
        """Request a clean exit; safe to call from signal handlers and driver threads."""
        self.shutdown.request_exit(code)

    def is_exit_requested(self) -> bool:
        """Return whether a signal or a hang-up has asked the console to exit."""
        return self.shutdown.is_requested

    def record_crash(self, error: Exception) -> bool:
        """Report a bug, unless the console runs without a terminal, as in tests."""
        return self.shutdown.record_crash(error)

    def _report_crash(self, error: Exception) -> str:
        return report_crash(error, self.viewer.labs)

    def _save_moves(self) -> str:
        return save_unsaved_moves(self.viewer.labs)

    def _exit_message(self) -> str:
        if self.cluster is None:
            return ""
        lines = [f"FAILED: {visible(failure, full=True)}" for failure in self.cluster.failures]
        if self.cluster.recording_error:
            lines.append(f"NOT RECORDED: {self.cluster.recording_error}")
        return "\n".join(lines)

    # --- switching timelines -------------------------------------------------------------

    @property
    def timeline(self) -> Timeline:
        """The displayed timeline."""
        return self.viewer.timeline

    def _on_switch(self) -> None:
        self.main.close_explanation()
        self.dialogs.clear_status()
        self.main.reveal_ladder()
        self.main.activate("ladder")

    # --- keys ----------------------------------------------------------------------------

    async def on_event(self, event: events.Event) -> None:
        """Queue keyboard input in order, and give it priority over background repaints."""
        if isinstance(event, events.InputEvent | events.Paste) and not self.screen_stack:
            return  # the console is closing
        if isinstance(event, events.Key | events.MouseDown):
            # Reading a recording fills the heap as a live cluster's load does.
            self._garbage.note_input(live=self.timeline.is_live or not self.timeline.is_indexed)
        if isinstance(event, events.MouseDown):
            self._alt_keys.forget_key()
            self.time.forget_waiting_key()
        if isinstance(event, events.Key | events.Paste) and not event.is_forwarded:
            await self.keyboard.enqueue(event)
        else:
            await super().on_event(event)

    def _call_when_painted(self, callback: Callable[[], None]) -> None:
        """Call `callback` when a key has had all its effects.

        A key passes through several message queues, and the screen may refresh before it has left
        the last. Only an idle loop shows that it has.
        """
        if isinstance(loop := asyncio.get_running_loop(), ThrottledLoop):
            loop.call_when_idle(partial(self.call_later, callback))
        else:
            self.call_after_refresh(callback)

    def _on_key_painted(self, number: int) -> None:
        self._frame_rate.record_key_painted()
        self._scheduler.on_key_painted(number)

    async def _dispatch_input(self, event: KeyOrPaste) -> None:
        """Dispatch a key or paste event; reject a paste outside an input field."""
        if isinstance(event, events.Key):
            self._paint_hold.begin()
            self._frame_rate.record_key()
            self.time.forget_waiting_key()
            if self.keyboard.is_delivering:
                self._scheduler.make_way_for_key()
            else:  # the last key of a burst stands for all
                self._call_when_painted(partial(self._on_key_painted, self._scheduler.keys_read))
            field = self.focused if isinstance(self.focused, Input) else None
            if key := self._alt_keys.filter(event, field):
                await self._press(key)
        elif isinstance(self.focused, Input):
            await super().on_event(event)
        elif self.screen is self.main:
            hint = "Pasted text does nothing here. Press s first."
            reason = refusal(self.timeline, "submit.one")
            self.dialogs.refuse(f"{reason}." if reason else hint)

    async def _press(self, event: events.Key) -> None:
        """Pass a key to Textual; for one that the user has added, the built-in key."""
        is_typing = isinstance(self.focused, Input) or (
            isinstance(self.screen, DialogScreen) and self.screen.TAKES_TEXT
        )
        is_escape = event.key == "escape" and self.screen is self.main and not is_typing
        if is_escape and self.time.cancel_seek():
            return
        action = self._added_keys.action_for(event, is_typing=is_typing)
        if action is None and not is_typing and is_non_latin_letter(event):
            self.dialogs.refuse(f"Ignored {event.character}: switch to a Latin keyboard layout.")
        elif action is None or action.keys:
            event = event if action is None else key_event(action)
            if not is_typing and self._lesson_takes(event, is_added=action is not None):
                return
            if not is_typing and self._is_caps_lock(event.key):
                self.dialogs.refuse(
                    f"Ignored {event.key}. Is Caps Lock on? The key is {event.key.lower()}."
                )
            else:
                await super().on_event(event)
        else:
            await self.run_action(action.call)

    def _is_caps_lock(self, key: str) -> bool:
        """Return whether a key is a capital that does nothing here, unlike its small letter."""
        if len(key) != 1 or not key.isupper() or self.screen is not self.main:
            return False
        bound = self.screen.active_bindings
        return key not in bound and key.lower() in bound

    def _lesson_takes(self, event: events.Key, *, is_added: bool) -> bool:
        """Show a key to the lesson, if there is one, and return whether that has used it up."""
        if self.screen is not self.main or self.main.is_too_small or not as_lesson(self.timeline):
            return False
        key = event.character if event.is_printable and event.character else event.key
        self.handlers.course.start_task_for(key)
        return not is_added and self.handlers.course.takes_key(key)

    def action_do(self, name: str, *args: int | str) -> None:
        """Call the handler method `name`, or show why the action is unavailable."""
        if self.screen_stack[-1:] != [self.main] and name not in ON_ANY_SCREEN:
            return  # a late click must not change the run under a dialog that is about it
        if self.submit is not None:
            self.submit.submit_typed()  # keys take effect in the order in which they were typed
        group, _ = resolve(name)
        self.main.note_action(name)
        if ignored := self._alt_keys.refusal(name):
            self.dialogs.refuse(ignored)
        elif self.timeline.takes_moves and group in self.handlers.in_lab:
            self._do_in_lab(name, *args)
        elif group not in self.handlers.usual:
            self.dialogs.refuse("A recording cannot be changed. This needs a running cluster.")
        elif group in CHANGING_GROUPS and not self.viewer.is_home:
            self.dialogs.refuse("This is a scenario. Press escape to return to the cluster.")
        elif reason := refusal(self.timeline, name, args):
            self.dialogs.refuse(f"{reason}.")
        elif works_in_preview(name) or self.time.await_past(partial(self.action_do, name, *args)):
            self._do_as_usual(name, *args)

    def _do_as_usual(self, name: str, *args: int | str) -> None:
        group, method = resolve(name)
        if name == "why.here" and self.time.open_fold():
            return
        if not reads_cursor(name) or self.time.await_seek(partial(self.action_do, name, *args)):
            if group in FAULT_GROUPS:
                self._scheduler.expect_effect()
            getattr(self.handlers.usual[group](), method)(*args)

    def _do_in_lab(self, name: str, *args: int | str) -> None:
        group, method = resolve(name)
        if self.handlers.course.refuses(name):
            return
        if reason := view_spec(self.timeline).refused_moves.get(name):
            self.dialogs.refuse(reason)
        elif name == "lab.line" or self.time.await_seek(partial(self.action_do, name, *args)):
            getattr(self.handlers.in_lab[group](), method)(*args)

    @on(Do)
    def _do(self, event: Do) -> None:
        self.action_do(event.name, *event.args)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable actions only on the main screen, and only if the terminal is large enough."""
        if action != "do":
            return super().check_action(action, parameters)
        if isinstance(self.focused, Input):
            return False  # keys typed into the filter are text
        name = str(parameters[0])
        if name in ON_ANY_SCREEN:
            return True
        group, _ = resolve(name)
        if group in LAB_GROUPS and not self.timeline.takes_moves:
            return False  # the key has its usual meaning
        is_idle_lesson_key = group is Group.LESSON and not self.handlers.course.applies(name)
        if is_idle_lesson_key or (name == "lab.line" and not self.main.is_ladder_active):
            return False
        return self.screen is self.main and (name == "look.quit" or not self.main.is_too_small)

    def action_leave(self) -> None:
        """Quit from a dialog as from the main screen, which asks about unsaved moves."""
        self._leave_unless_alt(self.handlers.display.quit)

    def action_leave_now(self) -> None:
        """Quit from any screen, without a question."""
        self._leave_unless_alt(self.exit)

    def _leave_unless_alt(self, leave: Callable[[], None]) -> None:
        if ignored := self._alt_keys.refusal("look.quit"):
            self.dialogs.refuse(ignored)
        else:
            leave()

    def action_redraw(self) -> None:
        """Redraw the screen, even while the user types."""
        self.action_do("look.redraw")

    def action_command_palette(self) -> None:
        """Open the command palette; Textual's own binding also calls this."""
        self.handlers.display.palette()

    def get_system_commands(self, screen: Screen[Any]) -> Iterable[SystemCommand]:
        """Offer every action, list and theme in the command palette."""
        in_lab = self.handlers.in_lab if self.timeline.takes_moves else ()
        for action in palette_actions(self.timeline, {*self.handlers.usual, *in_lab}):
            callback = partial(self.call_later, self.action_do, action.name, *action.args)
            key = f" ({action.key_label})" if action.keys else ""
            yield SystemCommand(action.title, help_text(self.timeline, action) + key, callback)
        for name in self.theme_names:
            choose = partial(self.handlers.display.choose_theme, name)
            yield SystemCommand(f"theme {name}", "Change to this theme", choose)

    # --- frames --------------------------------------------------------------------------

    def frame(self) -> None:
        """Do the work of one frame, and repaint unconditionally."""
        if self._advance_frame():
            self.main.show(self.timeline, self._notes())
            self._scheduler.on_frame_ended()

    def tick(self) -> None:
        """Do the work of one frame, and repaint if the frame rate limiter allows it."""
        if self._advance_frame():
            self._repaint_if_due()
            self._scheduler.on_frame_ended()

    def _repaint_if_due(self) -> None:
        if not self.is_headless:
            self._garbage.poll(self.viewer.home.indexed_count, postpone=self._expects_key)
        notes = self._notes()
        flights = self.timeline.flights
        cursor_seq = 0 if self.timeline.is_now else self.timeline.seq
        state = (
            view_fingerprint(self.timeline.view),
            cursor_seq,
            flights,
            None if flights is None else self.timeline.view.now,
            notes,
            self.dialogs.status_message,
        )
        is_covered = self.screen is not self.main
        is_animated = self.timeline.player.playing or flights is not None
        is_live = self.timeline.is_live and not is_animated
        step = heartbeat_step(self.timeline.view)
        last_step = self._heartbeat_step
        self._heartbeat_step = step
        if self._scheduler.key_waits:
            return  # it came during this frame
        if self.timeline.is_seeking and self._frame_rate.is_typing:
            return  # the key has painted, and the cursor may be about to arrive
        faults = fault_fingerprint(self.timeline.view)
        is_paused = not self.timeline.is_flowing
        if self._frame_rate.is_due(
            state, covered=is_covered, live=is_live, paused=is_paused, faults=faults
        ):
            self._scheduler.on_paint_started()
            self.main.show(self.timeline, notes)
            self.call_after_refresh(self._end_painting)
        elif step != last_step and self._frame_rate.is_resting and not is_covered:
            self.main.show_heartbeats(self.timeline.view)
            repaint_now(self.main)

    @property
    def _expects_key(self) -> bool:
        """Whether slow work should wait, because a key waits or may come at any moment."""
        return self._scheduler.key_waits or self._frame_rate.expects_key

    def _end_painting(self) -> None:
        self._frame_rate.record_paint()
        self._scheduler.on_paint_ended()

    def acquire_ui_priority(self) -> None:
        """Hold back nodes, frames and indexing until the key that was just read is painted."""
        self._scheduler.on_key_read()

    def _advance_frame(self) -> bool:
        """Advance the index and the playback; return whether the main screen is mounted."""
        now = self._clock()
        elapsed = min(now - self._last_frame, MAX_FRAME_SECONDS)
        self._last_frame = now
        if not self.main.is_fully_mounted:
            return False  # not composed yet, or being unmounted
        if self.submit is not None:
            self.submit.show_replies()
        self._index_new_events()
        self.time.tick(elapsed)
        if self.timeline.takes_moves:
            self.handlers.lab_moves.tick(elapsed)
        self._watch_violation()
        self._scheduler.catch_up()
        return True

    def _submit_due(self) -> None:
        if self.submit is not None and self.main.is_fully_mounted:
            self.submit.submit_due()

    def _index_new_events(self) -> None:
        """Index the live cluster's new events, even while a scenario is displayed."""
        if (home := self.viewer.home).is_live:
            home.postpone_checkpoints(self._expects_key)
            is_lagging = home.lag > MAX_INDEX_LAG
            start = self._clock()
            end = start + (LAGGING_INDEX_SECONDS if is_lagging else INDEX_SECONDS)
            home.index_until(lambda: self._scheduler.key_waits or self._clock() >= end)
            if self.submit is not None:
                self.submit.indexing_seconds += self._clock() - start

    def _call_after_others(self, callback: Callable[[], None]) -> None:
        """Queue `callback` after a round of the event loop.

        Textual does not return to the loop while a queue has messages, so a chain of `call_later`
        would keep timers and painting waiting until it ends.
        """
        asyncio.get_running_loop().call_soon(self.call_later, callback)

    def _call_after(self, seconds: float, callback: Callable[[], None]) -> None:
        """Queue `callback` after a delay. Textual's timers skip a call that is late."""
        asyncio.get_running_loop().call_later(seconds, self.call_later, callback)

    def _is_index_behind(self) -> bool:
        return self.viewer.home.is_live and not self.viewer.home.is_indexed

    def _notes(self) -> list[str]:
        notes = self.time.reading.notes + self.timeline.notes
        if self.submit is not None:
            notes += self.submit.notes()
        if self.cluster is not None and self.cluster.recording_error:
            notes.insert(0, self.cluster.recording_error)
        if self.cluster is not None and (failures := self.cluster.failures):
            notes.insert(0, f"FAILED: {visible(failures[-1], full=True)}")
        return notes

    def _watch_violation(self) -> None:
        """Freeze the view at the live cluster's first violation, and show it once."""
        is_displayed = self.viewer.home.is_live and self.viewer.is_home
        if is_displayed and not self._violation_shown and self.viewer.home.violation:
            self._violation_shown = True
            self.viewer.home.stop_following()
            self.time.violation()


def _home_timeline(cluster: LiveCluster | None, timeline: Timeline | None) -> Timeline:
    """Return the timeline that a console begins with: that of its cluster, if it has one."""
    if cluster is not None and (timeline is None or not timeline.is_live):
        return LiveTimeline(cluster)
    if timeline is None:
        raise ValueError("a console needs a cluster or a timeline")
    return timeline
