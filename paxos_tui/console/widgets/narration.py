"""What a scenario tells at the moment that is looked at, and how it came out in the end."""

from __future__ import annotations

import textwrap
from typing import Final

from rich.cells import cell_len

from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.picture.parts import Part
from paxos_tui.telling.text import Quoted, fit, visible
from paxos_tui.timeline.timeline import Timeline

LEAST: Final = 20
"""Cells in which a line can be read."""

USUAL: Final = 4
"""Lines while it is told."""

MOST: Final = 8
"""Lines at its end, where the answer has to be read as well."""

FEW: Final = 6
"""The same on a screen of the usual 24 lines, which has room for the answer alone."""

STANDARD: Final = 24
HIGH: Final = 30
"""Lines of a screen that has room for them."""


class NarrationPane(Drawn):
    """The title, the line that is told now, and the outcome once that is seen."""

    _lines: list[tuple[Part, ...]]

    def show(self, timeline: Timeline) -> None:
        """Tell it."""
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
        """What it says."""
        return "\n".join("".join(part.text for part in line[1:]) for line in self._lines)

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        return DrawnLine(self._lines[y]) if y < len(self._lines) else DrawnLine()

    def on_mount(self) -> None:
        """Have nothing to tell yet."""
        self._lines = []


def _wrapped(text: str, width: int, most: int) -> list[str]:
    return textwrap.wrap(visible(text, whole=True), width, max_lines=max(1, most), placeholder=" …")
