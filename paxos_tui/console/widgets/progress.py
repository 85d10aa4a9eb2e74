"""The progress line of a recording or scenario."""

from typing import Final

from rich.cells import cell_len

from paxos_engine.trace.event_text import short_forms
from paxos_tui.console.widgets.drawn import InPreview
from paxos_tui.console.widgets.lines import Line
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.text import visible
from paxos_tui.timeline.timeline import Timeline

MIN_BAR = 8
MAX_BAR = 30
"""Width limits of the progress bar, in cells. The bar is omitted if the minimum does not fit."""

EVENT_WIDTH: Final = 60
"""Cells reserved for the last event's description before the bar gets any."""

WIDE: Final = 100
"""Minimum width at which the playback state is spelled out next to its glyph."""


class Progress(Line):
    """Shows the playback state, the cursor position and the last event."""

    IN_PREVIEW = InPreview.RIGHT

    def show(self, timeline: Timeline) -> None:
        """Update the line for the cursor position."""
        entry = timeline.entry
        growing = timeline.is_growing
        playing = timeline.player.playing
        width = self.size.width
        glyph, state = ("▶", "playing") if playing else ("‖", "paused")
        if timeline.is_at_end and not growing:
            glyph = "■"
            state = "at the end"
        doubt = "?" if timeline.view.is_preview else ""  # events may be missing from the file
        count = f"event {timeline.position:,}{doubt} of {timeline.count:,}{doubt}"
        count += " so far" if growing else ""
        speed = f"  {timeline.player.speed:g}x" if playing or timeline.player.speed != 1 else ""
        if timeline.player.flight_seconds:
            speed = "  slow"
        foot = f"  {timeline.view.now:.3f} s{speed}  "
        state = f"{glyph} {state}  " if width >= WIDE else f"{glyph} "
        head = [Part(state, "primary" if playing else "strong"), Part(count)]
        free = width - width_of([*head, Part(foot)])
        bar = progress_bar(timeline.position, timeline.count, min(MAX_BAR, free - EVENT_WIDTH))
        messages = timeline.view.messages
        event = timeline.view.as_typed(messages.results.reword(entry.event))
        forms = short_forms(event, messages.body_of)
        texts = [f"{entry.node} {form}" for form in reversed(forms)]
        event_text = next((it for it in texts if cell_len(it) <= free - width_of(bar)), texts[0])
        self.set_parts([*head, *bar, Part(foot, "plain"), Part(visible(event_text), "dim")])


def progress_bar(done: int, total: int, width: int) -> list[Part]:
    """Return a bar of `width` cells, or nothing if that is too narrow to read."""
    if width < MIN_BAR:
        return []
    filled = min(width, width * done // max(1, total))
    return [Part("  "), Part("━" * filled, "primary"), Part("─" * (width - filled), "dim")]
