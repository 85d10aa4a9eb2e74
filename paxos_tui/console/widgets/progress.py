"""The progress line of a recording or scenario."""

from __future__ import annotations

from typing import Final

from paxos_tui.console.widgets.lines import Line
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.telling.sentences import brief, sentence
from paxos_tui.telling.text import visible
from paxos_tui.timeline.timeline import Timeline

LEAST_BAR, MOST_BAR = 8, 30
"""Width limits of the progress bar, in cells. The bar is omitted if the minimum does not fit."""

WORDS: Final = 60
"""Cells reserved for the last event's description before the bar gets any."""

ROOMY: Final = 100
"""Minimum width at which the playback state is spelled out next to its glyph."""


class Progress(Line):
    """Shows the playback state, the cursor position and the last event."""

    def show(self, timeline: Timeline) -> None:
        """Update the line for the cursor position."""
        playback = timeline.playback
        entry, growing = playback.place.entry, playback.source.is_growing
        playing, width = timeline.player.playing, self.size.width
        sign, state = ("▶", "playing") if playing else ("‖", "paused")
        if playback.is_at_end and not growing:
            sign, state = "■", "at the end"
        count = f"event {playback.position:,} of {playback.count:,}{' so far' if growing else ''}"
        speed = f"  {timeline.player.speed:g}x" if playing or timeline.player.speed != 1 else ""
        foot = f"  {playback.view.now:.3f} s{speed}  "
        state = f"{sign} {state}  " if width >= ROOMY else f"{sign} "
        head = [Part(state, "primary" if playing else "strong"), Part(count)]
        free = width - width_of([*head, Part(foot)])
        bar = _bar(playback.position, playback.count, min(MOST_BAR, free - WORDS))
        event = sentence(entry.event, playback.view.messages)
        told = brief(f"{entry.node} {event}", free - width_of(bar))
        self.say([*head, *bar, Part(foot, "plain"), Part(visible(told), "dim")])


def _bar(done: int, whole: int, width: int) -> list[Part]:
    if width < LEAST_BAR:
        return []
    filled = min(width, width * done // max(1, whole))
    return [Part("  "), Part("━" * filled, "primary"), Part("─" * (width - filled), "dim")]
