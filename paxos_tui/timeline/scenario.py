"""The timeline of a scenario, which steps through its narration and holds back the answer."""

from bisect import bisect_right
from typing import TYPE_CHECKING

from paxos_engine import Violation
from paxos_tui.timeline.index import RecordedIndex
from paxos_tui.timeline.narration_progress import NarrationProgress
from paxos_tui.timeline.sources import MemorySource
from paxos_tui.timeline.timeline import Timeline
from paxos_tui.timeline.verdict import SafetyVerdict

if TYPE_CHECKING:
    from paxos_tui.timeline.narrated_scenario import NarratedScenario


class ScenarioTimeline(Timeline):
    """The timeline of a completed scenario run.

    Args:
        narrated: the scenario.
    """

    narrated: NarratedScenario

    def __init__(self, narrated: NarratedScenario) -> None:
        source = MemorySource(narrated.performance.entries)
        wrong = " --wrong" if narrated.performance.wrong else ""
        title = f"paxos-tui play {narrated.scenario.id}{wrong}"
        super().__init__(source, RecordedIndex(source), title, narrated.narration)
        if (speed := narrated.speed) is None:
            self.player.set_slow_motion(1.0)
        else:
            self.player.speed = speed
        self.narrated = narrated
        self.origin = narrated.scenario
        self.rules = narrated.performance.rules
        self.is_single = narrated.is_single
        performance = narrated.performance
        self._progress = NarrationProgress(
            narrated.narration, performance.begins, performance.entries[-1].seq
        )

    @property
    def is_private(self) -> bool:
        """Whether the scenario continues a file."""
        from paxos_engine.lab.save import is_built_in  # noqa: PLC0415 - loads the lab

        return not is_built_in(self.narrated.scenario.start.source)

    @property
    def revealed_seq(self) -> int:
        """The furthest event that the cursor has reached. Later rows would give the answer away."""
        return max(self._progress.furthest_seq, self.seq)

    @property
    def revealed_seconds(self) -> float:
        """The time of the event `revealed_seq`."""
        entries = self.narrated.performance.entries
        count = bisect_right(entries, self.revealed_seq, key=lambda entry: entry.seq)
        return entries[count - 1].t if count else 0.0

    @property
    def shows_answer(self) -> bool:
        """Whether the narration is over. A line about the last event comes first."""
        return self.is_at_end and not self._progress.holds_answer

    def halt(self) -> None:
        """Stop playback, and remember how far the cursor has come before the user moves it."""
        self._progress.leave(self.seq)
        super().halt()

    @property
    def violation(self) -> Violation | None:
        """The violation found during the scenario or by its final checks."""
        return self.narrated.performance.violation

    @property
    def explanation(self) -> list[str]:
        """The lines that explain `violation`."""
        return list(self.narrated.performance.explanation) or super().explanation

    @property
    def verdict(self) -> SafetyVerdict:
        """The safety verdict up to the cursor, including the final checks.

        The violation that the scenario demonstrates takes precedence once the cursor reaches it.
        """
        if self._has_passed_violation():
            return SafetyVerdict(violation=self.violation)
        return super().verdict

    def go_to_event_of_interest(self, step: int) -> None:
        """Go to the next narration line, or the previous one if `step` is negative."""
        self.cursor.go_to_event(self._progress.step(self.seq, step))

    def go_to_violation(self) -> None:
        """Go to the violation that the scenario demonstrates."""
        violation = self.violation
        if violation is not None and violation.rule in self.cursor.index.violation_lines:
            self.cursor.go_to_violation(violation.rule)
        elif self.narrated.violation_seq is not None:
            self.cursor.go_to_event(self.narrated.violation_seq)
        else:
            self.cursor.go_to_violation()

    def seek_initial(self) -> bool:
        """Seek to the first event after the scenario's setup."""
        self.cursor.go_to_event(self.narrated.performance.begins)
        return False

    def _has_passed_violation(self) -> bool:
        """Return whether the cursor has reached the violation, or else its last evidence."""
        if (line := self._violation_line()) is not None:
            return self.cursor.place.line >= line
        shown = self.narrated.violation_seq
        return shown is not None and self.seq >= shown

    def _violation_line(self) -> int | None:
        lines = self.cursor.index.violation_lines
        return lines.get(self.violation.rule) if self.violation else None
