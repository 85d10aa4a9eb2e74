"""The console that a visitor sees."""

import asyncio
import traceback
from collections.abc import Callable
from typing import Final

from textual import events, on
from textual.widgets import Input

from paxos_engine.lab import Lab
from paxos_engine.runner import THREADS, Runner
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.screens.work import WorkScreen
from paxos_tui.console.textual_private.web_driver import PointerReport
from paxos_tui.course.detect import as_lesson
from paxos_tui.live_cluster import LiveCluster
from paxos_tui.prose import readable
from paxos_tui.timeline.lab import LabTimeline, as_lab, welcome
from paxos_tui.timeline.timeline import Timeline
from paxos_tui.web.allowed import ALLOWED_ACTIONS, ALLOWED_APP_ACTIONS, NOT_ALLOWED
from paxos_tui.web.buttons import button_bar
from paxos_tui.web.handlers import RemoteProgress, ReportingSession, VisitorHandlers
from paxos_tui.web.protocol import ButtonBar, Opened, Reading, Start
from paxos_tui.web.reading import reading_of

FRAME_SECONDS: Final = 0.1


class VisitorApp(PaxosApp):
    """A console without files, which performs only the allowed actions.

    It opens with a `timeline` or a `cluster`, or else as `start` says. `on_reading` is called with
    the words on the screen whenever they change.
    """

    HANDLERS = VisitorHandlers
    handlers: VisitorHandlers

    def __init__(
        self,
        start: Start,
        progress: RemoteProgress,
        runner: Runner = THREADS,
        on_reading: Callable[[Reading], None] | None = None,
        *,
        timeline: Timeline | None = None,
        cluster: LiveCluster | None = None,
    ) -> None:
        if cluster is None:
            timeline = timeline or _first_timeline(start, progress)
            super().__init__(timeline=timeline, fps=0, runner=runner)
        else:
            super().__init__(cluster, runner=runner)
        self.handlers.connect(progress)
        self._progress = progress
        self._on_reading = on_reading
        self._reading: Reading | None = None  # as the page has it
        self._is_frame_due = False
        self._has_touch = False
        self._buttons: ButtonBar | None = None  # as the page has them

    def on_mount(self) -> None:
        """Report the first lesson, and paint after every layout."""
        if (lesson := as_lesson(self.timeline)) is not None:
            self._progress.send(Opened(lesson.session.lesson.scenario.id))
        # A pane is filled only once it has a size. On a busy machine, that can take many frames.
        self.main.screen_layout_refresh_signal.subscribe(self, lambda _: self._request_frame())
        self.screen_change_signal.subscribe(self, lambda _: self._request_frame())

    def on_pointer_report(self, event: PointerReport) -> None:
        """Follow the page, which may be a new one."""
        self.set_touch(has_touch=event.has_touch)
        self.leave_text_to_page(is_left=event.shows_text)

    @on(events.DescendantFocus)
    @on(Input.Changed)
    def _follow_field(self) -> None:
        self._request_frame()

    def set_touch(self, *, has_touch: bool) -> None:
        """On a touch screen, report buttons for the page to show in place of the footer."""
        self._has_touch = has_touch
        self._buttons = None
        self.main.footer.display = not has_touch

    def leave_text_to_page(self, *, is_left: bool) -> None:
        """Send the text of lessons with the buttons and do not paint it, or paint it again."""
        self.main.lesson.text.is_blank = is_left
        if self.is_running:
            self._request_frame()

    async def on_event(self, event: events.Event) -> None:
        """Keep the focus where it is, and do not take an attempt to copy for quitting."""
        if isinstance(event, events.InputEvent | events.Paste | events.Resize):
            self._request_frame()
        if isinstance(event, events.Resize) and self.screen_stack:
            # Textual ignores a size that is taken back at once, but the page has lost its lines.
            self.screen.refresh()
        if isinstance(event, events.Key) and event.key == "ctrl+c":
            self.dialogs.remark("Drag over text to copy it with Ctrl-C. Press q to quit.")
        elif not isinstance(event, events.AppBlur):
            await super().on_event(event)

    def action_do(self, name: str, *args: int | str) -> None:
        """Perform an action if it is allowed. Keys, clicks and the palette all come here."""
        self._request_frame()
        if name in ALLOWED_ACTIONS:
            super().action_do(name, *args)
        else:
            self.dialogs.refuse(NOT_ALLOWED)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Disable the application's actions that are not allowed."""
        return action in ALLOWED_APP_ACTIONS and super().check_action(action, parameters)

    def _report_crash(self, error: Exception) -> str:
        """Return the traceback for standard error, which only the server reads."""
        lines = "".join(traceback.format_exception(error)).splitlines()
        return "\n".join(map(readable, lines))

    def _save_moves(self) -> str:
        """Save nothing, since a visitor must not fill the server's disk."""
        return ""

    # --- frames --------------------------------------------------------------------------
    # There is no frame timer: in sixty consoles at rest, it would take most of a core.

    def _request_frame(self) -> None:
        if not self._is_frame_due:
            self._last_frame = self._clock()
            self._is_frame_due = True
            asyncio.get_running_loop().call_later(FRAME_SECONDS, self.call_later, self._run_frame)

    def _run_frame(self) -> None:
        """Paint, and go on until a frame begins and ends at rest."""
        was_moving = self._is_moving
        (self.tick if was_moving else self.frame)()
        self._is_frame_due = False
        if was_moving or self._is_moving:
            self._request_frame()
        self._report_reading()
        self._report_buttons()

    def _report_buttons(self) -> None:
        if not (self._has_touch and self.screen_stack and self.main.is_fully_mounted):
            return
        if isinstance(self.screen, WorkScreen) and self.screen.holds_keys:
            return  # most jobs end at once, and the buttons would flicker
        if (buttons := button_bar(self)) != self._buttons:
            self._buttons = buttons
            self._progress.send(buttons)

    def _report_reading(self) -> None:
        if self._on_reading is None or not self.screen_stack or isinstance(self.screen, WorkScreen):
            return  # a job may be changing the lab
        reading = reading_of(self.timeline, self.dialogs.status_message.text)
        reading.unsaved = self.viewer.loss_warning()
        if reading != self._reading:
            self._reading = reading
            self._on_reading(reading)

    @property
    def _is_moving(self) -> bool:
        """Whether the screen will change without input."""
        if not self.screen_stack:
            return False  # the console is closing
        timeline = self.timeline
        lab = as_lab(self.timeline)
        return bool(
            not self.main.is_fully_mounted
            or isinstance(self.screen, WorkScreen)
            or self.dialogs.status_message.text
            or (lab is not None and lab.queued_moves)
            or timeline.player.playing
            or timeline.is_opening
            or timeline.is_seeking
            or not timeline.is_indexed
        )


def _first_timeline(start: Start, progress: RemoteProgress) -> Timeline:
    if start.view != "course":
        timeline = LabTimeline(Lab.single() if start.view == "single" else Lab())
        timeline.remark = welcome(timeline.lab)
        return timeline
    lessons = progress.course.lessons
    if linked := next((lesson for lesson in lessons if lesson.scenario.id == start.lesson), None):
        return ReportingSession(linked, progress).timeline
    last = next((lesson for lesson in lessons if lesson.scenario.id == start.last_lesson), None)
    lesson = progress.next_unfinished(last) if last else progress.first_unfinished()
    return ReportingSession(lesson, progress).timeline
