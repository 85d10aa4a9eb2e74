"""The narration, title and outcome of a scenario run, for display in the console."""

from __future__ import annotations

from bisect import bisect_left
from dataclasses import dataclass
from functools import cached_property
from itertools import islice, takewhile
from typing import Final

from paxos_engine.scenarios import WRONG_RULES, Performance, Scenario, perform
from paxos_engine.scenarios.model import SINGLE_START
from paxos_tui.timeline.player import SPEEDS, Narration
from paxos_tui.timeline.verdict import describe_violation

PLAY_SECONDS: Final = 5.0


@dataclass(frozen=True)
class NarratedScenario:
    """A completed scenario run with its narration.

    Args:
        performance: the result of running the scenario.
    """

    performance: Performance

    @property
    def scenario(self) -> Scenario:
        """The scenario that was run."""
        return self.performance.scenario

    @property
    def is_single(self) -> bool:
        """Whether the scenario starts from the textbook case."""
        return self.scenario.start.source == SINGLE_START

    @cached_property
    def narration(self) -> Narration:
        """The narration, with each line attached to the entry after which it is true.

        A line also describes the effect of its step ("L1 dies"), so it is delayed until that
        effect, but never as far as the next line. A line about a vote is delayed until the vote is
        synced and sent.
        """
        lines = self.performance.narration
        next_seqs = [*(line.seq for line in lines), self.performance.entries[-1].seq + 1][1:]
        return Narration(
            [
                (
                    max(
                        line.seq, min(max(line.done, self._vote_sent_seq(line.seq)), following - 1)
                    ),
                    line.text,
                )
                for line, following in zip(lines, next_seqs, strict=True)
            ]
        )

    @property
    def transcript(self) -> list[tuple[int, str]]:
        """Question, narration and answer, each with the `seq` that it follows; for exports."""
        return [
            (-1, f"{self.title} ({self.performance.rules.label}). {self.scenario.question}"),
            *((line.seq, line.text) for line in self.narration.lines),
            (self.performance.entries[-1].seq, f"The answer: {self.scenario.answer}"),
        ]

    def _vote_sent_seq(self, seq: int) -> int:
        """Return the `seq` by which the vote at `seq` is sent; for other events, `seq`."""
        entries = self.performance.entries
        at = bisect_left(entries, seq, key=lambda entry: entry.seq)
        vote = entries[at]
        if vote.event.name != "accepted":
            return seq
        turn = takewhile(lambda e: (e.node, e.t) == (vote.node, vote.t), islice(entries, at, None))
        return max(entry.seq for entry in turn)

    @property
    def title(self) -> str:
        """The scenario's id and title."""
        return f"{self.scenario.id}  {self.scenario.title}"

    @property
    def about_rules(self) -> str:
        """A full description of the rules in effect."""
        if (rules := self.performance.rules).is_user_code:
            return f"Played with {rules.description}."
        name = rules.name or self.scenario.wrong_rule
        if not name:
            return "Played under the right rules. This scenario has no wrong rule."
        rule = WRONG_RULES[name]
        if rules.is_wrong:
            return f"Played under a wrong rule, {rule.name}: {rule.wrong}. Right: {rule.right}."
        return f"Played under the right rules. The wrong one, {rule.name}: {rule.wrong}."

    @property
    def outcome(self) -> str:
        """A sentence that summarises the result."""
        performance = self.performance
        if not performance.good:
            return f"{performance.verdict[:1].upper()}{performance.verdict[1:]}."
        if not performance.wrong_rule and performance.violation is None:
            return "No invariant was violated, and everything happened as expected."
        subject = "Your code" if performance.rules.is_user_code else "The wrong rule"
        if performance.violation is None:
            harm = f", but {performance.stuck}" if performance.stuck else ""
            return f"{subject} breaks nothing here{harm}."
        return f"{subject} breaks it: {describe_violation(performance.violation)}."

    @property
    def violation_seq(self) -> int | None:
        """The `seq` of the violation's last evidence entry, or None without a violation.

        Client histories are checked only at the end, so no check reports an exact position.
        """
        violation = self.performance.violation
        if violation is None:
            return None
        return max(violation.evidence, default=self.performance.entries[-1].seq)

    @property
    def speed(self) -> float:
        """The highest speed at which playback lasts `PLAY_SECONDS`, excluding pauses."""
        begins = self.performance.begins
        play = [entry.t for entry in self.performance.entries if entry.seq >= begins]
        slow_enough = [speed for speed in SPEEDS if play[-1] - play[0] >= speed * PLAY_SECONDS]
        return max(slow_enough, default=SPEEDS[0])

    def narration_at(self, seq: int) -> tuple[int, str]:
        """Return the number and text of the narration line at `seq`; line 0 is the question."""
        count = self.narration.at(seq)
        return count, self.narration.lines[count - 1].text if count else self.scenario.question

    def under_other_rules(self) -> NarratedScenario | None:
        """Rerun the scenario with its wrong rule toggled; return None if it has none."""
        if not self.scenario.wrong_rule:
            return None
        return NarratedScenario(perform(self.scenario, not self.performance.wrong))
