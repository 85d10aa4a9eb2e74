"""The narration pane: a scenario's commentary at the cursor, and its final outcome."""

from __future__ import annotations

import textwrap
from typing import Final

from rich.cells import cell_len

from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.picture.parts import Part
from paxos_tui.telling.text import Quoted, fit, visible
from paxos_tui.timeline.timeline import Timeline

LEAST: Final = 20
"""Minimum width for wrapping the text, in cells."""

USUAL: Final = 4
"""The pane's height during the scenario."""

MOST: Final = 8
"""The pane's height at the end, when the answer is shown too."""

FEW: Final = 6
"""The height at the end on a 24-line screen, which fits only the answer."""

STANDARD: Final = 24
HIGH: Final = 30
"""Minimum screen height for using `MAX_LINES`."""


class NarrationPane(Drawn):
    """Shows the scenario's title, the current narration line and, at the end, the outcome."""

    _lines: list[tuple[Part, ...]]

    def show(self, timeline: Timeline) -> None:
        """Update the pane for the cursor position."""
        story = timeline.story
        if story is None:
            return
        at, text = story.told_at(timeline.seq)
        count = f"  {at} of {len(story.narration.lines)}"
        width, is_over = max(LEAST, self.size.width - 2), timeline.playback.is_at_end
        most = USUAL
        title = fit(visible(story.title), max(1, width - cell_len(count))).rstrip()
        paint, outcome = "strong", ""
        if is_over:
            height, answer = self.screen.size.height, f"The answer: {story.scenario.answer}"
            if STANDARD <= height < HIGH:
                text, most = answer, FEW
            else:
                text, most = f"{text} {answer}", MOST if height >= HIGH else USUAL
            outcome = f"{story.outcome} Press i for more."
        told = [Part(line, paint) for line in _wrapped(text, width, most - 1 - bool(outcome))]
        if outcome:
            good = "up" if story.performance.good and not story.performance.wrong else "fault"
            told.append(Part(fit(visible(outcome), width).rstrip(), good))
        self._lines = [
            (Part("┃ ", "primary"), Part(Quoted(title), "primary"), Part(count, "dim")),
            *((Part("┃ ", "primary"), Part(Quoted(text), paint)) for text, paint in told),
        ]
        self.styles.height = max(USUAL, len(self._lines))
        self.refresh_changed()

    @property
    def text(self) -> str:
        """The pane as plain text."""
        return "\n".join("".join(part.text for part in line[1:]) for line in self._lines)

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        return DrawnLine(self._lines[y]) if y < len(self._lines) else DrawnLine()

    def on_mount(self) -> None:
        """Start with no lines."""
        self._lines = []


def _wrapped(text: str, width: int, most: int) -> list[str]:
    return textwrap.wrap(visible(text, whole=True), width, max_lines=max(1, most), placeholder=" …")
