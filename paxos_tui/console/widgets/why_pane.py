"""The explanation pane: sentences that link to the events that support them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar, Final, TypeAlias

from rich.text import Text
from textual import events
from textual.binding import BindingType
from textual.containers import VerticalScroll
from textual.widgets import Static

from paxos_engine import Explanation, Reason, words_in
from paxos_engine.why.wording import Wording
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.line_table import CURSOR_BINDINGS
from paxos_tui.console.widgets.paint import Painter
from paxos_tui.console.widgets.quoting import Quoting
from paxos_tui.text import visible

MAX_GLOSSARY_TERMS: Final = 4
"""Maximum number of glossary terms defined below an explanation."""

Legend: TypeAlias = Sequence[tuple[str, str]]
"""Pairs of a glyph or heading and its meaning."""


class ReasonLine(Quoting, Painter, Static):
    """One sentence of an explanation.

    Args:
        reason: the sentence and its supporting events.
        is_title: whether this is the statement that the other sentences explain.
    """

    def __init__(self, reason: Reason, *, is_title: bool = False) -> None:
        super().__init__(markup=False, classes="title" if is_title else "reason")
        self.reason = reason
        self._is_title = is_title

    def on_mount(self) -> None:
        """Render the sentence."""
        wrong = self.reason.wording.calls_wrong(self.reason.kind)
        style = self.paint("down" if wrong else "strong" if self._is_title else "plain")
        self.update(Text(visible(self.reason.text, full=True), style))

    def on_click(self) -> None:
        """Seek to the sentence's last supporting event."""
        if self.reason.events:
            self.post_message(Do("time.event", self.reason.events[-1]))


class WhyPane(VerticalScroll, can_focus=True):
    """Shows an explanation, and stays open while the user visits its events."""

    BINDINGS: ClassVar[list[BindingType]] = list(CURSOR_BINDINGS)

    def __init__(self, *, id: str | None = None) -> None:  # noqa: A002
        super().__init__(id=id)
        self.border_title = "why?   up down: sentence   enter: its event   escape: close"
        self._lines: list[ReasonLine] = []
        self._selected_index = 0

    @property
    def text(self) -> str:
        """The pane as plain text."""
        return "\n".join(str(child.content) for child in self.children if isinstance(child, Static))

    @property
    def sentences(self) -> list[str]:
        """The explanation itself, without the glossary and the legend."""
        return [visible(line.reason.text, full=True) for line in self._lines]

    async def show_explanation(
        self, explanation: Explanation | None, more: Sequence[Static], legend: Legend, remedy: str
    ) -> None:
        """Replace the pane's content.

        Args:
            explanation: the sentences, or None to show only the legend.
            more: extra widgets to show below the sentences.
            legend: the relevant glyphs and headings, with their meanings.
            remedy: advice to the user, or "".
        """
        await self.remove_children()
        reasons = explanation.lines if explanation is not None else ()
        self._lines = [ReasonLine(r, is_title=not n) for n, r in enumerate(reasons)]
        below = [Static(remedy, markup=False, classes="remedy")] if remedy else []
        await self.mount_all([*self._lines, *below, *more, WordsText(reasons, legend)])
        self.scroll_home(animate=False)
        self._selected_index = -1
        if any(reason.events for reason in reasons):  # otherwise the move would hide the title
            self.action_move(1)

    @property
    def event(self) -> int:
        """The `seq` of the selected sentence's latest event; 0 if there is none."""
        if not 0 <= self._selected_index < len(self._lines):
            return 0
        return max(self._lines[self._selected_index].reason.events, default=0)

    def action_move(self, step: int) -> None:
        """Choose the next sentence that has an event, or scroll where there is none."""
        at = self._selected_index + step
        while 0 <= at < len(self._lines) and not self._lines[at].reason.events:
            at += step
        if 0 <= at < len(self._lines):
            self._selected_index = at
            for number, line in enumerate(self._lines):
                line.set_class(number == at, "-here")
            self._lines[at].scroll_visible(animate=False)
        else:
            self.scroll_relative(y=step, animate=False)

    def action_page(self, pages: int) -> None:
        """Scroll by screens."""
        self.scroll_relative(y=pages * max(1, self.size.height - 1), animate=False)

    def on_click(self, event: events.Click) -> None:
        """Focus the pane."""
        self.focus()


class WordsText(Painter, Static):
    """The glossary terms and the legend below an explanation."""

    def __init__(self, reasons: Sequence[Reason], legend: Legend) -> None:
        super().__init__(markup=False, classes="words")
        named = {name for name, _ in legend}
        words = words_in(" ".join(reason.text for reason in reasons))
        wording = reasons[0].wording if reasons else Wording()
        self._legend = [entry for entry in legend if wording.fits(" ".join(entry))]
        defined = [(word, wording.definition(word)) for word in words if word not in named]
        self._terms = [(word, text) for word, text in defined if text][:MAX_GLOSSARY_TERMS]

    def on_mount(self) -> None:
        """Render the definitions."""
        text = Text()
        for name, meaning in (*self._terms, *self._legend):
            text.append(f"\n{name}  ", self.paint("head"))
            text.append(meaning, self.paint("dim"))
        self.update(text)
