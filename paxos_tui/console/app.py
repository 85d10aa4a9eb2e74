"""The Textual application: the current timeline, action dispatch and the frame loop."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Sequence
from functools import partial
from typing import Any, ClassVar, Final

from textual import events, on
from textual.app import SystemCommand
from textual.filter import LineFilter
from textual.screen import Screen
from textual.theme import Theme
from textual.widgets import Input

from paxos_engine import Cluster
from paxos_engine.scenarios import Scenario, perform
from paxos_tui.console.actions import ACTIONS, LEAVING
from paxos_tui.console.explaining import Explaining
from paxos_tui.console.keyboard import Keyboard, Typed
from paxos_tui.console.leaving import STEPPING_ASIDE, Leaving
from paxos_tui.console.looking import Looking
from paxos_tui.console.network import Network
from paxos_tui.console.nodes import Nodes
from paxos_tui.console.pace import Pace, news
from paxos_tui.console.screens.commands import Commands
from paxos_tui.console.screens.main import MainScreen
from paxos_tui.console.screens.prompt import Asking
from paxos_tui.console.submitting import Submitting
from paxos_tui.console.talk import Talk
from paxos_tui.console.terminal import SteadyDriver
from paxos_tui.console.themes import DEFAULT_VARIABLES, load_shipped, stylesheet
from paxos_tui.console.travel import Travel
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.paint import PaintingApp
from paxos_tui.console.widgets.quoting import InAscii
from paxos_tui.errorlog import deferred_log
from paxos_tui.picture.parts import ASCII, SIGNS, Signs
from paxos_tui.telling.text import visible
from paxos_tui.timeline.story import Story
from paxos_tui.timeline.timeline import LiveTimeline, Timeline, Told

FOLD_SECONDS: Final = 0.01
"""Time slice for indexing new events. Keys are handled between slices."""

FOLD_SECONDS_TYPING: Final = 0.0025
"""A shorter slice while the user types, because a key waits for several slices to be painted."""

CHUNK: Final = 250
"""Entries indexed between two checks of the clock."""

LONGEST_FRAME: Final = 0.5
"""Cap on the time that one frame advances, so that playback does not jump after a suspend."""


class PaxosApp(PaintingApp):
    """The console for a running cluster, a recording or a scenario.

    Args:
        cluster: an unstarted cluster; the app starts it on mount and stops it on exit.
        timeline: the run to display if there is no cluster.
        theme: the name of the initial theme.
        extra_themes: the user's own themes.
        fps: frames per second; 0 disables the frame timer.
        notice: a warning to show at startup.
        glyphs: the glyph set to draw with.
    """

    CSS = stylesheet()
    BINDINGS: ClassVar = [LEAVING, STEPPING_ASIDE, *(action.binding for action in ACTIONS)]
    TITLE = "paxos-tui"
    COMMAND_PALETTE_BINDING = "ctrl+p"
    COMMANDS: ClassVar = {Commands}

    def __init__(
        self,
        cluster: Cluster | None = None,
        *,
        timeline: Timeline | None = None,
        theme: str = "paxos-dark",
        extra_themes: Sequence[Theme] = (),
        fps: int = 10,
        notice: str = "",
        signs: Signs = SIGNS,
    ) -> None:
        super().__init__(driver_class=None if os.environ.get("TEXTUAL_DRIVER") else SteadyDriver)
        themes = (*load_shipped(), *extra_themes)
        for each in themes:
            self.register_theme(each)
        self.theme = theme
        self.theme_names = tuple(each.name for each in themes)
        self.cluster = cluster
        found = LiveTimeline(cluster) if cluster is not None else timeline
        if found is None:
            raise ValueError("a console needs a cluster or a timeline")
        self.present = self.timeline = found  # the initial and the displayed timeline
        self.talk = Talk(self)
        self.main = MainScreen(lambda: self.talk.saying, signs)
        self.keyboard = Keyboard(self, self._let_act)
        self.leaving = Leaving(self, self.end)
        self.time = Travel(self)
        self.look = Looking(self)
        self.parts: dict[str, object] = {
            "time": self.time,
            "look": self.look,
            "why": Explaining(self),
        }
        self.submit: Submitting | None = None
        if cluster is not None:
            self.submit = Submitting(self, cluster)
            self.parts["submit"] = self.submit
            self.parts["nodes"] = Nodes(self, cluster)
            self.parts["network"] = Network(self, cluster)
        self._filters_of_signs = [InAscii()] if signs is ASCII else []
        self._fps = fps
        self._notice = notice
        self._pace = Pace()
        self._last_frame = time.monotonic()
        self._told_violation = False
        self._catching_up = False

    def get_theme_variable_defaults(self) -> dict[str, str]:
        """Return defaults for the console's own colour variables."""
        return DEFAULT_VARIABLES

    def get_default_screen(self) -> Screen[None]:
        """Return the main screen."""
        return self.main

    def get_line_filters(self) -> Sequence[LineFilter]:
        """Add the ASCII filter if needed; it also covers Textual's own drawing."""
        return [*super().get_line_filters(), *self._filters_of_signs]

    # --- lifecycle -----------------------------------------------------------------------

    def on_mount(self) -> None:
        """Start the cluster and the frame timer."""
        if self.leaving.has_begun():
            return
        if self.cluster is not None:
            self.cluster.start()
        if self._notice:
            self.talk.say(self._notice, wrong=True)
        self.call_after_refresh(self.frame)
        if self._fps:
            self.set_interval(1 / self._fps, self.tick)

    def on_unmount(self) -> None:
        """Stop the cluster."""
        self.end()

    def end(self) -> None:
        """Stop the cluster: threads joined, sockets closed, recording complete."""
        if self.cluster is not None:
            self.cluster.stop()

    def run_on_terminal(self, *, mouse: bool = True) -> int:
        """Run until the user quits, a signal arrives or the terminal closes.

        Return the exit code. A recording error is printed to standard error, because the screen is
        gone by then, and makes the exit code 1.
        """
        with deferred_log():
            return self.leaving.run(mouse=mouse, last_word=self._last_word)

    def leave(self, code: int) -> None:
        """Request a clean exit; safe to call from signal handlers and driver threads."""
        self.leaving.leave(code)

    def _last_word(self) -> str:
        if self.cluster is None:
            return ""
        lines = [f"FAILED: {visible(failure, whole=True)}" for failure in self.cluster.failures]
        if self.cluster.recording_error:
            lines.append(f"NOT RECORDED: {self.cluster.recording_error}")
        return "\n".join(lines)

    # --- switching timelines -------------------------------------------------------------

    def play(self, scenario: Scenario | None) -> None:
        """Run and display a scenario; a live cluster keeps running in the background."""
        if scenario is not None:
            self.show_in_place(Told(Story(perform(scenario))))

    def show_in_place(self, timeline: Timeline) -> None:
        """Display `timeline` instead of the current one."""
        self.timeline = timeline
        self.talk.hush()
        self.main.activate("ladder")
        self.frame()

    def return_from_scenario(self) -> None:
        """Switch back to the timeline that the console started with."""
        if self.timeline is not self.present:
            self.show_in_place(self.present)

    # --- keys ----------------------------------------------------------------------------

    async def on_event(self, event: events.Event) -> None:
        """Queue keyboard input in order, and give it priority over background repaints."""
        if isinstance(event, events.Key):
            self._pace.typed()
            self.call_after_refresh(self._let_nodes_work)
        if not await self.keyboard.takes(event):
            await super().on_event(event)

    async def _let_act(self, event: Typed) -> None:
        """Dispatch a key or paste event; reject a paste outside an input field."""
        if isinstance(event, events.Key) or isinstance(self.focused, Input):
            await super().on_event(event)
        elif self.screen is self.main:
            self.talk.say("Pasted text does nothing here. Press s first.", wrong=True)

    @on(Asking.Ready)
    async def _go_on(self) -> None:
        await self.keyboard.hand_on()

    def action_do(self, name: str, *given: int | str) -> None:
        """Call the handler method `name`, or show why the action is unavailable."""
        part, _, method = name.partition(".")
        doer = self.parts.get(part)
        if doer is None:
            self.talk.say(
                "A recording cannot be changed. This needs a running cluster.", wrong=True
            )
        elif part in ("submit", "nodes", "network") and self.timeline is not self.present:
            self.talk.say("This is a scenario. Press escape to return to the cluster.", wrong=True)
        else:
            if part in ("nodes", "network") and not self.timeline.is_now:
                self.time.now()  # jump to the present, where the effect is visible
            getattr(doer, method)(*given)

    @on(Do)
    def _do(self, event: Do) -> None:
        self.action_do(event.name, *event.given)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable actions only on the main screen, and only if the terminal is large enough."""
        if action != "do":
            return super().check_action(action, parameters)
        if isinstance(self.focused, Input):
            return False  # keys typed into the filter are text
        if parameters[:1] == ("look.picture",):
            return True  # users want screenshots of dialogs too, especially of a violation
        leaves = parameters[:1] == ("look.quit",)
        return self.screen is self.main and (leaves or not self.main.is_too_small)

    def action_leave_now(self) -> None:
        """Quit from any screen."""
        self.exit()

    def action_command_palette(self) -> None:
        """Open the command palette; Textual's own binding also calls this."""
        self.look.palette()

    def get_system_commands(self, screen: Screen[Any]) -> Iterable[SystemCommand]:
        """Offer every action in the command palette, every scenario and every theme by name."""
        nodes = [*self.timeline.view.nodes]
        for action in ACTIONS:
            is_there = action.name != "nodes.toggle" or action.given[0] in nodes
            if action.name.partition(".")[0] in self.parts and is_there:
                callback = partial(self.call_later, self.action_do, action.name, *action.given)
                yield SystemCommand(action.title, f"{action.help} ({action.shown})", callback)
        for name in self.theme_names:
            yield SystemCommand(f"theme {name}", "Change to this theme", partial(self._wear, name))

    def _wear(self, theme: str) -> None:
        self.theme = theme

    # --- frames --------------------------------------------------------------------------

    def frame(self) -> None:
        """Do the work of one frame, and repaint unconditionally."""
        if self._keep_up():
            self.main.show(self.timeline, self._notes())

    def tick(self) -> None:
        """Do the work of one frame, and repaint if the frame rate limiter allows it."""
        if not self._keep_up():
            return
        notes = self._notes()
        looked_at = 0 if self.timeline.is_now else self.timeline.seq
        about = (news(self.timeline.view), looked_at, notes, self.talk.saying)
        if self._pace.is_due(about, covered=self.screen is not self.main):
            self.go_first()
            self.main.show(self.timeline, notes)
            self.call_after_refresh(self._end_painting)

    def _end_painting(self) -> None:
        self._pace.painted()
        self._let_nodes_work()

    def go_first(self) -> None:
        """Pause the node threads until the next repaint is complete."""
        if self.cluster is not None:
            self.cluster.right_of_way.take()

    def _let_nodes_work(self) -> None:
        if self.cluster is not None:
            self.cluster.right_of_way.leave()

    def _keep_up(self) -> bool:
        """Advance workload, index and playback; return whether the main screen is mounted."""
        now = time.monotonic()
        passed, self._last_frame = min(now - self._last_frame, LONGEST_FRAME), now
        if not self.main.is_whole:
            return False  # not composed yet, or being unmounted
        if self.submit is not None:
            self.submit.work()
            self.submit.tell_answers()
        self._fold()
        self.time.tick(passed)
        self._watch_violation()
        self._catch_up()
        return True

    def _fold(self) -> None:
        """Index the live cluster's new events, even while a scenario is displayed."""
        if self.present.is_live:
            survey = self.present.playback.survey
            seconds = FOLD_SECONDS_TYPING if self._pace.is_typing else FOLD_SECONDS
            end = time.monotonic() + seconds
            survey.go(CHUNK)
            while not survey.at_end and time.monotonic() < end:
                survey.go(CHUNK)

    def _catch_up(self) -> None:
        """Schedule another indexing slice while the index lags; keys run in between."""
        is_behind = self.present.is_live and not self.present.playback.survey.at_end
        if is_behind and not self._catching_up:
            self._catching_up = True
            self.call_later(self._catch_up_more)

    def _catch_up_more(self) -> None:
        self._fold()
        self._catching_up = False
        self._catch_up()

    def _notes(self) -> list[str]:
        notes = self.timeline.notes
        if self.submit is not None:
            notes += self.submit.notes()
        if self.cluster is not None and self.cluster.recording_error:
            notes.insert(0, self.cluster.recording_error)
        if self.cluster is not None and (failures := self.cluster.failures):
            notes.insert(0, f"FAILED: {visible(failures[-1], whole=True)}")
        return notes

    def _watch_violation(self) -> None:
        """Freeze the view at the live cluster's first violation, and show it once."""
        is_looked_at = self.present.is_live and self.timeline is self.present
        if is_looked_at and not self._told_violation and self.present.violation:
            self._told_violation = True
            self.present.playback.stand_still()
            self.time.violation()
