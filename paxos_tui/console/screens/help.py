"""The help screen (keys, glyphs and colours) and the safety violation screen."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Final

from rich.console import Group
from rich.table import Table
from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.screen import ModalScreen
from textual.widgets import Static

from paxos_tui.console.actions import ACTIONS, NAVIGATION_KEYS, SECTIONS
from paxos_tui.console.lab_actions import LAB_ACTIONS, LAB_NAVIGATION_KEYS
from paxos_tui.console.restrictions import help_text
from paxos_tui.console.screens.closing import ClosesOnce
from paxos_tui.console.widgets.paint import COLOURS, Painter
from paxos_tui.console.widgets.quoting import QuotedText
from paxos_tui.course.session import LessonTimeline
from paxos_tui.picture.legend import HEADINGS, LEGEND, NOTATION, STATUS, status
from paxos_tui.picture.parts import Glyphs
from paxos_tui.text import visible
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import Timeline

SIDE_BY_SIDE: Final = 104
"""Minimum terminal width for showing glyphs and keys side by side."""

INTRO: Final = (
    "Nodes must agree on one value for each instance: #1, #2, and so on.",
    "Clients (C) submit values, leaders (L) propose, acceptors (A) vote.",
    "Phase 1: a leader sends prepare with a new number: 1.L2, L2's round 1.",
    "Acceptors promise to refuse lower numbers, and report their last vote.",
    "Phase 2: it proposes the highest-numbered value reported, or its own.",
    "A quorum of votes, usually a majority, chooses that value for good.",
)
"""Paxos in six lines, each of which fits an 80-column terminal."""


class HelpText(Painter, Static):
    """The text of the help screen, in the theme's colours and the given glyph set."""

    def __init__(self, glyphs: Glyphs, timeline: Timeline) -> None:
        super().__init__(markup=False)
        self._glyphs = glyphs
        self._timeline = timeline

    def on_mount(self) -> None:
        """Render the help text."""
        self.update(self.text(self.app.size.width))

    def on_resize(self) -> None:
        """Render the help text for the new width."""
        self.update(self.text(self.app.size.width))

    def text(self, width: int) -> Group:
        """Return the glyph legend and the keys, side by side if `width` allows."""
        intro = Group(self._head("Paxos in six lines"), *map(Text, INTRO))
        glyphs = Group(self._head("signs"), self._legend(), Text(), self._colours())
        keys = Group(*self._keys())
        if isinstance(self._timeline, LabTimeline):
            lab_keys = Group(self._head("keys in the lab"), self._lab_keys())
            in_lesson = isinstance(self._timeline, LessonTimeline)
            intro = Group(intro, Text(), lab_keys) if in_lesson else Group(lab_keys, Text(), intro)
        if width < SIDE_BY_SIDE:
            return Group(intro, Text(), glyphs, Text(), keys)
        table = Table.grid(padding=(0, 3), expand=True)
        table.add_column(ratio=1)
        table.add_column(ratio=1)
        table.add_row(glyphs, keys)
        return Group(intro, Text(), table)

    def _head(self, words: str) -> Text:
        return Text(words, self.paint("head"))

    def _keys(self) -> Iterator[Text | Table]:
        for part, title in SECTIONS.items():
            yield self._head(title)
            table = _two_columns()
            actions = [a for a in ACTIONS if a.name.partition(".")[0] == part]
            if isinstance(self._timeline, LabTimeline):
                replaced = {action.key_label for action in LAB_ACTIONS}
                actions = [action for action in actions if action.key_label not in replaced]
            if any(action.key_label.isdecimal() for action in actions):
                by_number = help_text(self._timeline, actions[0]).replace("A1", "A1 to A9")
                table.add_row(Text("1 to 9", self.paint("primary")), Text(by_number))
            for action in (a for a in actions if not a.key_label.isdecimal()):
                table.add_row(
                    Text(action.key_label, self.paint("primary")),
                    Text(help_text(self._timeline, action)),
                )
            yield table
            yield Text()
        yield self._head("move")
        table = _two_columns()
        for keys, meaning in NAVIGATION_KEYS:
            table.add_row(Text(keys, self.paint("primary")), Text(meaning))
        yield table

    def _lab_keys(self) -> Table:
        table = _two_columns()
        for keys, meaning in (*((a.key_label, a.help) for a in LAB_ACTIONS), *LAB_NAVIGATION_KEYS):
            table.add_row(Text(keys, self.paint("primary")), Text(meaning))
        return table

    def _legend(self) -> Table:
        table = _two_columns()
        for glyph, (paint, meaning) in LEGEND.items():
            table.add_row(Text(getattr(self._glyphs, glyph), self.paint(paint)), Text(meaning))
        for words, meaning in NOTATION.items():
            table.add_row(Text(words, self.paint("strong")), Text(meaning))
        for heading, meaning in HEADINGS["heads"].items():
            table.add_row(Text(heading, self.paint("strong")), Text(meaning))
        for word in STATUS:
            table.add_row(Text(word, self.paint("strong")), Text(status(word)))
        return table

    def _colours(self) -> Group:
        table = _two_columns()
        for paint, meaning in COLOURS.items():
            table.add_row(Text("■■■", self.paint(paint)), Text(meaning))
        return Group(self._head("colours"), table)


def _two_columns() -> Table:
    table = Table.grid(padding=(0, 2))
    table.add_column(min_width=8)
    table.add_column()
    return table


class HelpScreen(ClosesOnce, ModalScreen[None]):
    """A scrollable dialog that explains the keys and the given glyph set."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,question_mark,q,f1", "dismiss", "Close"),
        Binding("down,j", "scroll(1)", show=False),
        Binding("up,k", "scroll(-1)", show=False),
        Binding("pagedown,space", "page(1)", show=False),
        Binding("pageup", "page(-1)", show=False),
        Binding("end,G", "scroll(10000)", show=False),
        Binding("home", "scroll(-10000)", show=False),
    ]

    def __init__(self, glyphs: Glyphs, timeline: Timeline) -> None:
        super().__init__()
        self._glyphs = glyphs
        self._timeline = timeline

    def compose(self) -> ComposeResult:
        """Show the text."""
        with VerticalScroll(id="help", can_focus=False) as scroll:
            scroll.border_title = "help"
            scroll.border_subtitle = "up down pgup pgdn end: scroll   escape: close"
            yield HelpText(self._glyphs, self._timeline)

    def action_scroll(self, lines: int) -> None:
        """Scroll by lines."""
        self.query_one("#help").scroll_relative(y=lines, animate=False)

    def action_page(self, pages: int) -> None:
        """Scroll by screens."""
        self.action_scroll(pages * max(1, self.query_one("#help").size.height - 2))


class ViolationScreen(ClosesOnce, ModalScreen[None]):
    """A dialog that shows a violated invariant and the evidence for it.

    Args:
        explanation: the rule, what happened, and the events that show it, line by line.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss", "Look around"),
        Binding("q", "app.leave_now", "Quit"),
    ]

    def __init__(self, explanation: list[str]) -> None:
        super().__init__()
        self._explanation = explanation

    def compose(self) -> ComposeResult:
        """Show the explanation."""
        with VerticalScroll(id="violation") as scroll:
            scroll.border_title = "SAFETY VIOLATION: the view is stopped"
            scroll.border_subtitle = "escape: look around   q: quit"
            text = "\n\n".join(visible(line) for line in self._explanation)
            yield QuotedText(text)
