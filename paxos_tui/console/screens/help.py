"""The help screen and the safety violation screen."""

from collections.abc import Iterator, Sequence
from typing import ClassVar

from rich.console import Group, RenderableType
from rich.table import Table
from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.widgets import Static

from paxos_tui.console.screens.help_pages import Section, help_pages
from paxos_tui.console.screens.prompt import DialogScreen
from paxos_tui.console.settings import Settings
from paxos_tui.console.widgets.paint import Painter
from paxos_tui.console.widgets.quoting import QuotedText
from paxos_tui.picture.parts import Glyphs
from paxos_tui.text import visible
from paxos_tui.timeline.timeline import Timeline


class HelpText(Painter, Static):
    """One page of the help, in the theme's colours."""

    def show(self, sections: Sequence[Section]) -> None:
        """Show `sections`, with an empty line between them."""
        _, *lines = (widget for section in sections for widget in self._section(section))
        self.update(Group(*lines))

    def _section(self, section: Section) -> Iterator[RenderableType]:
        yield Text()
        yield Text(section.title, self.paint("head"))
        if not any(sign.text for sign, _ in section.rows):
            yield from (Text(line) for _, line in section.rows)
            return
        table = Table.grid(padding=(0, 2))
        table.add_column(min_width=7, no_wrap=True)
        table.add_column()
        for sign, meaning in section.rows:
            table.add_row(Text(sign.text, self.paint(sign.paint)), Text(meaning))
        yield table


class HelpScreen(DialogScreen[None]):
    """A dialog with the pages of the help."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,question_mark,q,f1", "dismiss", "Close"),
        Binding("left,shift+tab", "turn(-1)", "Previous page", show=False),
        Binding("right,tab", "turn(1)", "Next page", show=False),
        Binding("down,j", "scroll(1)", show=False),
        Binding("up,k", "scroll(-1)", show=False),
        Binding("pagedown,space", "read_on", show=False),
        Binding("pageup", "page(-1)", show=False),
        Binding("end,G", "scroll(10000)", show=False),
        Binding("home", "scroll(-10000)", show=False),
    ]

    def __init__(
        self, glyphs: Glyphs, timeline: Timeline, settings: Settings | None = None
    ) -> None:
        super().__init__()
        self._pages = help_pages(timeline, glyphs, settings)
        self._page = 0
        self._box = VerticalScroll(id="help", can_focus=False)
        self._text = HelpText(markup=False)

    def compose(self) -> ComposeResult:
        """Build the frame."""
        with self._box:
            self._box.border_subtitle = "left right: page  up down: scroll  escape: close"
            yield self._text

    def on_mount(self) -> None:
        """Show the first page."""
        self.action_turn(0)

    def action_turn(self, step: int) -> None:
        """Go to the next or previous page."""
        names = list(self._pages)
        self._page = (self._page + step) % len(names)
        shown = names[self._page]
        tabs = [(f"[{name}]", "bold") if name == shown else f" {name} " for name in names]
        self._box.border_title = Content.assemble("help  ", *tabs)
        self._text.show(self._pages[shown])
        self._box.scroll_home(animate=False, immediate=True)

    def action_scroll(self, lines: int) -> None:
        """Scroll by lines."""
        self._box.scroll_relative(y=lines, animate=False)

    def action_page(self, pages: int) -> None:
        """Scroll by screens."""
        self.action_scroll(pages * max(1, self._box.size.height - 2))

    def action_read_on(self) -> None:
        """Scroll down a screen, or go to the next page at the end of this one."""
        if self._box.scroll_y < self._box.max_scroll_y:
            self.action_page(1)
        else:
            self.action_turn(1)


class ViolationScreen(DialogScreen[None]):
    """A dialog that shows a violated invariant and the evidence for it.

    Args:
        explanation: the rule, what happened, and the events that show it, line by line.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss", "Look around"),
        Binding("q", "app.leave", "Quit"),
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
