"""The panes of a scenario: its commentary at the cursor, its outcome, and its faults."""

from typing import Final

from rich.cells import cell_len

from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.picture.parts import Part
from paxos_tui.prose import readable, wrap_prose
from paxos_tui.text import Quoted
from paxos_tui.timeline.timeline import Timeline

MIN_WIDTH: Final = 20
"""Minimum width for wrapping the text, in cells."""

DEFAULT_LINES: Final = 4
"""The pane's height during the scenario."""

MAX_LINES: Final = 8
"""The pane's height at the end, when the answer is shown too."""

STANDARD_SCREEN: Final = 24
TALL_SCREEN: Final = 30
"""Minimum screen height for always showing the last line beside the answer."""

MAX_FAULT_LINES: Final = 2


class FaultPane(DrawnLines):
    """Names the faults of a scenario that nothing else shows; takes no space without any."""

    def show(self, timeline: Timeline) -> None:
        """Update the pane for the cursor position."""
        if timeline.narrated is None:
            return
        from paxos_tui.picture.scenario_faults import scenario_faults  # noqa: PLC0415 - slow to import

        faults = scenario_faults(timeline.view, timeline.narrated.actions_until(timeline.seq))
        width = max(MIN_WIDTH, self.screen.size.width - 2)
        lines = wrap_prose("; ".join(faults), width, MAX_FAULT_LINES)
        self._lines = [(Part(" "), Part(line, "fault")) for line in lines]
        self.styles.height = len(lines)
        self.refresh_changed()


class NarrationPane(DrawnLines):
    """Shows the scenario's title, the current narration line and, at the end, the outcome."""

    def show(self, timeline: Timeline) -> None:
        """Update the pane for the cursor position."""
        narrated = timeline.narrated
        if narrated is None:
            return
        at, text = narrated.narration_at(timeline.seq)
        count = f"  {at} of {len(narrated.narration.lines)}"
        from paxos_engine.scenarios.shipped import next_scenario_id  # noqa: PLC0415 - slow to import

        if timeline.shows_answer and (following := next_scenario_id(narrated.scenario)):
            count += f"  J plays the next: {following}"
        width = max(MIN_WIDTH, self.size.width - 2)
        is_over = timeline.shows_answer
        max_lines = DEFAULT_LINES
        title = readable(narrated.title, max(1, width - cell_len(count)))
        paint = "strong"
        outcome = ""
        if is_over:
            height = self.screen.size.height
            answer = narrated.answer
            # A line about the last event cannot be read at any earlier moment.
            is_new = narrated.narration.at(timeline.seq - 1) < at
            fits = len(wrap_prose(f"{text} {answer}", width, MAX_LINES)) <= MAX_LINES - 2
            if STANDARD_SCREEN <= height < TALL_SCREEN and not (is_new and fits):
                text = answer
            else:
                text = f"{text} {answer}"
            max_lines = MAX_LINES if height >= STANDARD_SCREEN else DEFAULT_LINES
            outcome = f"{narrated.outcome} Press i for more."
            if cell_len(outcome) > width:
                outcome = narrated.outcome
        lines = wrap_prose(text, width, max_lines - 1 - bool(outcome))
        body = [Part(line, paint) for line in lines]
        if outcome:
            good = (
                "up"
                if narrated.performance.good and not narrated.performance.wrong_rule
                else "fault"
            )
            body.append(Part(readable(outcome, width), good))
        self._lines = [
            (Part("┃ ", "primary"), Part(Quoted(title), "primary"), Part(count, "dim")),
            *((Part("┃ ", "primary"), Part(Quoted(text), paint)) for text, paint in body),
        ]
        usual = DEFAULT_LINES
        if STANDARD_SCREEN <= self.screen.size.height < TALL_SCREEN and not is_over:
            usual -= 1  # the message log needs the row; a long text displaces the title
            self._lines = self._lines[-usual:]
        self.styles.height = max(usual, len(self._lines))
        self.refresh_changed()

    @property
    def text(self) -> str:
        """The pane as plain text."""
        return "\n".join("".join(part.text for part in line[1:]) for line in self._lines)
