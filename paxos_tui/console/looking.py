"""Actions that change the display and never affect the cluster."""

from __future__ import annotations

import os
import re
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

from paxos_engine import Rung
from paxos_tui.console.screens.about import AboutScreen
from paxos_tui.console.screens.closing import OneCommandPalette
from paxos_tui.console.screens.help import HelpScreen
from paxos_tui.console.screens.scenarios import ScenariosScreen
from paxos_tui.console.screenshot import screenshot
from paxos_tui.picture.mermaid import diagram, length_warning
from paxos_tui.picture.plain import lines
from paxos_tui.picture.selection import parse_span, select_events, select_instances
from paxos_tui.telling.text import sentence

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp


class Looking:
    """Handles the "look" actions.

    Args:
        app: the console.
    """

    def __init__(self, app: PaxosApp) -> None:
        self._app = app

    def messages(self) -> None:
        """Expand the row at the cursor into its messages, or collapse it."""
        main, timeline = self._app.main, self._app.timeline
        rungs = [rung for rung in main.ladder.rows(timeline) if rung.seq <= timeline.seq]
        if rungs and rungs[-1].is_round:
            main.ladder.toggle(rungs[-1].seq)
            main.show_again()
        else:
            self._app.talk.say("This row has no messages to expand.", wrong=True)

    def filter(self) -> None:
        """Open the input field that filters the rows."""
        self._app.main.open_filter()

    def clear(self) -> None:
        """Hide all rows up to the cursor."""
        self._app.main.ladder.since = self._app.timeline.seq
        self._app.main.show_again()

    def zoom(self) -> None:
        """Maximise the active pane, or restore the layout."""
        self._app.main.zoom()

    def back(self) -> None:
        """Return from a scenario to the initial timeline."""
        self._app.return_from_scenario()

    def next_node(self, step: int) -> None:
        """Select the next or previous node."""
        view = self._app.timeline.view
        names = [node.name for node in (*view.leaders, *view.acceptors)]
        now = self._app.main.node_in_focus
        position = names.index(now) if now in names else 0
        self._app.main.look_at(names[(position + step) % len(names)])

    def scenarios(self) -> None:
        """List the scenarios, and play the one that is picked."""
        story = self._app.timeline.story
        self._app.push_screen(ScenariosScreen(story.scenario.id if story else ""), self._app.play)

    def about(self) -> None:
        """Open the screen that describes the run or scenario."""
        self._app.push_screen(AboutScreen(self._app.timeline))

    def take_along(self) -> None:
        """Save the rows that are shown as text and as a diagram, and copy the text."""
        timeline = self._app.timeline
        rungs = [rung for rung in self._app.main.ladder.rows(timeline) if rung.seq <= timeline.seq]
        if not rungs:
            self._app.talk.say("There are no rows to save.", wrong=True)
            return
        self._save_rows(rungs, str(timeline.seq))

    def save_range(self) -> None:
        """Ask for instances or events, and save their rows."""
        playback = self._app.timeline.playback
        ladder = playback.rows()
        rungs = [*ladder.rungs]
        if not rungs:
            self._app.talk.say("There are no rows to save.", wrong=True)
            return
        question = "Save which instances (4, 4-9) or events (events 100-400)?"
        if ladder.dropped or ladder is not playback.survey.ladder or not playback.survey.at_end:
            question += f"\nOnly events {rungs[0].seq} to {rungs[-1].end} can be saved from here."

        def refuse(text: str) -> str:
            try:
                _select(rungs, text)
            except ValueError as error:
                return sentence(error)
            return ""

        self._app.talk.ask(
            question, lambda text: self._save_rows(*_select(rungs, text)), refuse=refuse
        )

    def _save_rows(self, rungs: list[Rung], name: str) -> None:
        header = self._app.timeline.playback.source.header
        # Export at least 160 columns, so that a small screen does not truncate the labels.
        width, signs = max(160, self._app.size.width), self._app.main.signs
        opened = self._app.main.ladder.opened
        text = "\n".join(lines(header, rungs, width, signs, opened)) + "\n"
        stem = _folder() / f"paxos-tui-ladder-{name}"
        try:
            stem.with_suffix(".txt").write_text(text, encoding="utf-8")
            drawn = "\n".join(diagram(header, rungs)) + "\n"
            stem.with_suffix(".mmd").write_text(drawn, encoding="utf-8")
        except OSError as error:
            self._app.talk.say(f"The rows cannot be saved: {error.strerror}.", wrong=True)
            return
        self._app.copy_to_clipboard(text)
        saved = f"Saved {stem.resolve()}.txt and .mmd, and copied the text."
        if length_warning(drawn):
            self._app.talk.say(f"Too long for Mermaid: Y saves a range. {saved}", wrong=True)
        else:
            self._app.talk.say(saved)

    def picture(self) -> None:
        """Save the screen as an SVG file, by default in the working directory."""
        path = _folder() / f"paxos-tui_{datetime.now():%Y-%m-%dT%H_%M_%S_%f}.svg"
        try:
            path.write_text(screenshot(self._app), encoding="utf-8")
        except OSError as error:
            self._app.talk.say(f"The screenshot cannot be saved: {error.strerror}.", wrong=True)
            return
        self._app.talk.say(f"Saved {path.resolve()}")

    def next_theme(self) -> None:
        """Change to the next theme."""
        names = self._app.theme_names
        position = names.index(self._app.theme) if self._app.theme in names else -1
        self._app.theme = names[(position + 1) % len(names)]
        self._app.talk.say(f"Theme {self._app.theme}.")

    def help(self) -> None:
        """Open the help screen."""
        self._app.push_screen(HelpScreen(self._app.main.signs))

    def palette(self) -> None:
        """Open the command palette."""
        if not isinstance(self._app.screen, OneCommandPalette):
            self._app.push_screen(OneCommandPalette(id="--command-palette"))

    def quit(self) -> None:
        """Quit the console."""
        self._app.exit()


def _select(rungs: list[Rung], text: str) -> tuple[list[Rung], str]:
    """Return the rows that `text` asks for and a name for their file, or raise ValueError."""
    text = text.strip().lower()
    span = parse_span(re.sub(r"^(event|instance)s?", "", text))
    if text.startswith("event"):
        kind, selected = "events", [*select_events(rungs, span)]
    else:
        kind, selected = "instance", select_instances(rungs, span)
    if not selected:
        raise ValueError(f"there are no rows for {kind} {span}")
    return selected, f"{kind}-{span}"


def _folder() -> Path:
    return Path(os.path.expanduser(os.environ.get("PAXOS_TUI_SCREENSHOTS", ".")))
