"""The explanation pane: sentences that link to the events that support them."""

from collections.abc import Sequence
from typing import ClassVar, Final

from textual import events
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.containers import VerticalScroll
from textual.geometry import Offset, Region, Size

from paxos_engine import Explanation, Reason, words_in
from paxos_engine.why.outdated import without_reassurances
from paxos_engine.why.wording import Wording
from paxos_tui.console.textual_private.widgets import install_vertical_scrollbar
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.line_table import CURSOR_BINDINGS
from paxos_tui.console.widgets.paragraphs import Paragraph, Paragraphs
from paxos_tui.console.widgets.sizing import SteadyScrollBar, virtual_size_without_layout
from paxos_tui.picture.parts import Part, text_of
from paxos_tui.text import visible

MAX_GLOSSARY_TERMS: Final = 4
"""Maximum number of glossary terms defined below an explanation."""

ALWAYS_DEFINED: Final = ("pre-vote",)
"""Terms that are defined beyond that number, because no lesson and no textbook has them."""

INDENT: Final = 2
"""The cells by which the sentences below the title are indented."""

type Legend = Sequence[tuple[str, str]]
"""Pairs of a glyph or heading and its meaning."""


class WhyPane(VerticalScroll, can_focus=True):
    """Shows an explanation, and stays open while the user visits its events."""

    BINDINGS: ClassVar[list[BindingType]] = list(CURSOR_BINDINGS)

    virtual_size = virtual_size_without_layout()

    def __init__(self, *, id: str | None = None) -> None:  # noqa: A002
        super().__init__(id=id)
        self.border_title = "why?   up down: sentence   enter: its event   escape: close"
        self.body = Paragraphs()
        self.advice = ""
        self.reasons: Sequence[Reason] = ()  # those of the first paragraphs
        self._advice_line = Paragraphs(id="advice")
        self._footnotes = Paragraphs()
        self._blocks = (self.body, self._advice_line, self._footnotes)
        self._more: Sequence[Paragraph] = ()
        self._legend: Legend = ()

    def compose(self) -> ComposeResult:
        """Show the text."""
        yield from self._blocks

    def on_mount(self) -> None:
        """Add the scroll bar. It is always there, since its coming would need further layouts."""
        scrollbar = SteadyScrollBar(name="vertical", thickness=self.styles.scrollbar_size_vertical)
        install_vertical_scrollbar(self, scrollbar)

    def on_resize(self) -> None:
        """Place the keys anew."""
        self._place_advice()

    def _place_advice(self) -> None:
        """Pin the keys to the last row, unless they fit below the sentences."""
        size = self.size
        width = size.width - self.styles.scrollbar_size_vertical
        blocks = (self.body, self._advice_line)
        heights = (block.get_content_height(size, size, width) for block in blocks)
        if self.advice:
            self._advice_line.set_class(width <= 0 or sum(heights) > size.height, "-pinned")

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        """Return the lines of the text beside the scroll bar, for which Textual leaves no room."""
        text_width = width - self.styles.scrollbar_size_vertical
        return sum(it.get_content_height(container, viewport, text_width) for it in self._blocks)

    @property
    def text(self) -> str:
        """The pane as plain text."""
        return "\n".join(text_of(it.parts) for block in self._blocks for it in block.paragraphs)

    @property
    def sentences(self) -> list[str]:
        """The explanation itself, without the glossary and the legend."""
        return [visible(reason.text, full=True) for reason in self.reasons]

    def show_explanation(
        self,
        explanation: Explanation | None,
        more: Sequence[Paragraph],
        legend: Legend,
        advice: str,
    ) -> None:
        """Replace the pane's content.

        Args:
            explanation: the sentences, or None to show only the legend.
            more: extra paragraphs to show below the sentences.
            legend: the relevant glyphs and headings, with their meanings.
            advice: the keys to press, in a sentence, or "".
        """
        reasons = explanation.lines if explanation is not None else ()
        self.reasons = reasons
        self._more = more
        self._legend = legend
        self.replace_advice(advice)
        self._draw(selected=-1)
        self.scroll_home(animate=False, immediate=True)
        if any(reason.events for reason in reasons):  # otherwise the move would hide the title
            self.action_move(1)

    def replace_advice(self, advice: str) -> None:
        """Show other keys below the sentences."""
        if advice != self.advice:
            self.advice = advice
            line = Paragraph([Part(advice, "strong")], INDENT, is_quoted=False)
            self._advice_line.show([line] if advice else [])
            self._place_advice()

    def replace_reasons(self, reasons: Sequence[Reason], *, keeps_place: bool) -> None:
        """Show other sentences, and select the one that is most like the selected one.

        With `keeps_place`, what is in view stays there. Otherwise a new title scrolls into view.
        """
        old = self.reasons[max(0, self.body.selected)]
        likeness = {
            at: (new == old, new.kind == old.kind, len({*new.events} & {*old.events}))
            for at, new in enumerate(reasons)
            if new.events
        }
        if reasons[0].text != self.reasons[0].text and not keeps_place:
            self.scroll_home(animate=False, immediate=True)
        before = self._sentence_regions()
        self.reasons = reasons
        self._draw(max(likeness, key=lambda at: likeness[at], default=-1))
        if keeps_place and self.scroll_y:
            self._scroll_with_text(before)

    def _sentence_regions(self) -> dict[str, Region]:
        return dict(zip(self.sentences, self.body.regions(), strict=False))

    def _scroll_with_text(self, before: dict[str, Region]) -> None:
        """Scroll as far as the first sentence in view has moved from its region in `before`."""
        for text, region in self._sentence_regions().items():
            if text in before and before[text].bottom > self.scroll_y:
                self.scroll_relative(y=region.y - before[text].y, animate=False, immediate=True)
                return

    def drop_reassurances(self) -> None:
        """Remove the sentences which say that waiting is enough, and keep the selection."""
        kept = list(without_reassurances(self.reasons))
        if len(kept) < len(self.reasons):
            self.replace_reasons(kept, keeps_place=True)

    def _draw(self, selected: int) -> None:
        texts = [_sentence(reason, is_title=not at) for at, reason in enumerate(self.reasons)]
        self.body.show([*texts, *self._more])
        self._footnotes.show([_definitions(self.reasons, self._legend)])
        self.body.select(selected)
        self._place_advice()

    @property
    def event(self) -> int:
        """The `seq` of the selected sentence's latest event; 0 if there is none."""
        if self.body.selected < 0:
            return 0
        return max(self.reasons[self.body.selected].events)

    def selected_cell(self) -> Offset | None:
        """Return where the selected sentence begins in the content, if that is in sight."""
        if self.body.selected < 0 or not self.body.size:
            return None
        y = self.body.regions()[self.body.selected].y - self.scroll_offset.y
        return Offset(0, y) if 0 <= y < self.size.height - self.body.dock_gutter.height else None

    def action_move(self, step: int) -> None:
        """Choose the next sentence that has an event, or scroll where there is none."""
        at = self.body.selected + step
        while 0 <= at < len(self.reasons) and not self.reasons[at].events:
            at += step
        if 0 <= at < len(self.reasons):
            self.body.select(at)
            self.body.call_after_refresh(self._scroll_to_selected)
        else:
            self.scroll_relative(y=step, animate=False)

    def _scroll_to_selected(self) -> None:
        if self.body.selected >= 0 and self.body.size:
            region = self.body.regions()[self.body.selected]
            with_advice = region.grow(self.body.dock_gutter)  # which would cover its last line
            self.scroll_to_region(with_advice, animate=False, immediate=True)

    def action_page(self, pages: int) -> None:
        """Scroll by screens."""
        height = self.size.height - self.body.dock_gutter.height
        self.scroll_relative(y=pages * max(1, height - 1), animate=False)

    def on_click(self, event: events.Click) -> None:
        """Focus the pane, and seek to the last supporting event of the clicked sentence."""
        self.focus()
        scrolled = self.scrollable_content_region.shrink(self.body.dock_gutter)
        if not scrolled.contains_point(event.screen_offset):
            return
        clicked = event.screen_offset - self.body.region.offset
        for reason, region in zip(self.reasons, self.body.regions(), strict=False):
            if reason.events and region.contains_point(clicked):
                self.post_message(Do("time.event", reason.events[-1]))


def _sentence(reason: Reason, *, is_title: bool) -> Paragraph:
    """Return a sentence; the title is the statement that the others explain."""
    is_wrong = reason.wording.calls_wrong(reason.kind)
    paint = "down" if is_wrong else "strong" if is_title else "plain"
    return Paragraph([Part(visible(reason.text, full=True), paint)], 0 if is_title else INDENT)


def _definitions(reasons: Sequence[Reason], legend: Legend) -> Paragraph:
    """Return the glossary terms of `reasons`, and the legend."""
    named = {name for name, _ in legend}
    words = words_in(" ".join(reason.text for reason in reasons))
    wording = reasons[0].wording if reasons else Wording()
    glyphs = [entry for entry in legend if wording.fits(" ".join(entry))]
    defined = [(word, wording.definition(word)) for word in words if word not in named]
    known = [(word, text) for word, text in defined if text]
    terms = [
        it for at, it in enumerate(known) if at < MAX_GLOSSARY_TERMS or it[0] in ALWAYS_DEFINED
    ]
    parts = []
    for name, meaning in (*terms, *glyphs):
        parts += [Part(f"\n{name}  ", "head"), Part(meaning, "dim")]
    return Paragraph(parts, is_quoted=False)
