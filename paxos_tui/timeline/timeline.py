"""One navigation interface for live clusters, recordings and scenarios.

A timeline is read-only: it never acts on a cluster.
"""

from __future__ import annotations

import time
from bisect import bisect_right
from collections.abc import Callable
from typing import Final

from paxos_engine import Cluster, ClusterView, Rung, Violation
from paxos_tui.timeline.playback import AHEAD, Playback
from paxos_tui.timeline.player import Narration, Player
from paxos_tui.timeline.sources import ListedTrace, Source
from paxos_tui.timeline.story import Story
from paxos_tui.timeline.survey import LiveSurvey, ReadSurvey, Survey
from paxos_tui.timeline.verdict import Verdict

CHUNK: Final = 200
"""Entries processed between two checks of the clock."""


class Timeline:
    """A run with a cursor and playback controls.

    Args:
        source: the run's entries.
        index: the index of `source`.
        title: the title for the top line.
        narration: commentary to show during playback.
        speed: the initial playback speed.
        follows: whether to start at the newest event.
    """

    is_live = False
    story: Story | None = None

    def __init__(
        self,
        source: Source,
        survey: Survey,
        title: str,
        narration: Narration | None = None,
        speed: float = 1.0,
        *,
        follows: bool = False,
    ) -> None:
        self.title = title
        self.playback = Playback(source, survey, follows=follows)
        self.player = Player(self.playback, narration or Narration(), speed)
        self.is_opening = not follows  # until the initial seek starts, or the user moves
        self._picked = (0, 0)  # `seq` of the selected row, and of the cursor for that row

    # --- queries -------------------------------------------------------------------------

    @property
    def view(self) -> ClusterView:
        """The cluster's state at the cursor."""
        return self.playback.view

    @property
    def latest(self) -> ClusterView:
        """The cluster's state after the newest event, which actions always apply to."""
        return self.playback.survey.view

    @property
    def seq(self) -> int:
        """The sequence number of the event at the cursor."""
        return self.playback.place.entry.seq

    @property
    def cursor(self) -> int:
        """A `seq` that identifies the selected row; two rows may share a cursor position."""
        row, moment = self._picked
        return row if moment == self.seq else self.seq

    @property
    def is_now(self) -> bool:
        """Whether the cursor follows the newest event or is at the end of the recording."""
        return self.playback.follows or (not self.is_live and self.playback.is_at_end)

    @property
    def seconds_back(self) -> float:
        """The distance from the cursor to the newest event, in seconds of run time."""
        return max(0.0, self.latest.now - self.view.now)

    @property
    def violation(self) -> Violation | None:
        """The first violation found so far, anywhere in the run."""
        return self.playback.survey.violation

    @property
    def explanation(self) -> list[str]:
        """The lines that explain `violation`."""
        return self.playback.survey.explanation

    @property
    def verdict(self) -> Verdict:
        """The safety verdict for the events up to the cursor."""
        playback, survey = self.playback, self.playback.survey
        line = playback.place.line
        first = min(survey.broken.values(), default=None)
        if first is not None and line >= first:
            return Verdict(broken=survey.violation)
        is_missing = survey.missed_at is not None and line >= survey.missed_at
        unchecked = survey.unchecked if is_missing else ""
        if playback.damage and playback.is_at_end:
            unchecked = playback.damage
        return Verdict(unchecked, rules=survey.rules)

    @property
    def notes(self) -> list[str]:
        """Status notes on seeking, indexing and trace damage, most important first."""
        playback, survey = self.playback, self.playback.survey
        passed = f"{100 * survey.place.line // max(1, playback.source.lines)} %"
        notes = []
        if playback.goal is not None:
            notes.append(f"going to {playback.goal.words} ({passed} read)")
        elif self.is_opening and not playback.is_surveyed:
            notes.append(f"looking for a violation ({passed} read)")
        elif not playback.is_surveyed:
            notes.append(f"checked {passed}")
        if playback.damage:
            notes.append(playback.damage)
        if survey.has_unknown_events:
            notes.append("unknown events are left out")
        return notes

    # --- moving --------------------------------------------------------------------------

    def halt(self) -> None:
        """Stop playback and skip the initial seek, because the user is moving the cursor."""
        self.is_opening = False
        if self.player.playing:
            self.player.toggle()

    def go_to_now(self) -> None:
        """Go to the present, or to the end of what is recorded."""
        if self.playback.source.is_growing:
            self.playback.follow()
        else:
            self.playback.go_to_end()

    def go_to_event_of_interest(self, step: int) -> None:
        """Go to the next notable event, or the previous one if `step` is negative."""
        self.playback.go_to_milestone(step)

    def go_to_violation(self) -> None:
        """Go to the first violation."""
        self.playback.go_to_violation()

    def move(self, rows: int, shown: Callable[[Rung], bool] = lambda rung: True) -> bool:
        """Move the cursor by ladder rows; return whether it moved.

        The cursor lands on the row's last message, or just before the next row begins, so a promise
        row shows all promises received by then. If the row reports a decision or a reply, the
        cursor lands no earlier than that event.

        Args:
            rows: the number of rows; negative moves up.
            shown: a predicate that selects the rows to count.
        """
        playback = self.playback
        if moved := playback.follows and rows < 0:
            playback.stand_still()
        rungs = [*playback.rows().rungs]
        at = self.row_here(rungs)
        if moved and at >= 0 and shown(rungs[at]):
            rows += 1  # the first step is onto the last row
        while rows:
            step = 1 if rows > 0 else -1
            following = at + step
            while 0 <= following < len(rungs) and not shown(rungs[following]):
                following += step
            if not 0 <= following < len(rungs):
                break
            at, moved, rows = following, True, rows - step
        if rows > 0:  # past the last row
            self.go_to_now()
            return moved or not playback.is_at_end
        if moved and rungs:
            self._go_to(rungs, at)
        return moved

    def go_to_row(self, seq: int) -> None:
        """Go to the row that begins with event `seq`."""
        rungs = [*self.playback.rows().rungs]
        self._go_to(rungs, row_at(rungs, seq))

    def go_to_row_of_instance(self, instance: int) -> None:
        """Move from the first event of an instance to the row that proposes it, or names it."""
        self.playback.survey.go(AHEAD)
        rungs = [*self.playback.rows().rungs]
        found = [
            at
            for at, row in enumerate(rungs)
            if any(low <= instance <= high for low, high in row.instances) and row.end >= self.seq
        ]
        if found:
            at = next((at for at in found if rungs[at].what == "accept"), found[0])
            self._go_to(rungs, at, earliest=self.seq)

    def row_here(self, rungs: list[Rung]) -> int:
        """Return the index of the selected row, or -1 before the first."""
        return row_at(rungs, self.cursor)

    def _go_to(self, rungs: list[Rung], at: int, earliest: int = 0) -> None:
        row = rungs[at]
        moment = row.end
        if at + 1 < len(rungs):
            moment = max(row.settled, min(moment, rungs[at + 1].seq - 1))
        if row.violation is not None and at:  # it may fall between the previous row's votes
            moment = max(moment, rungs[at - 1].chosen)
        moment = max(moment, earliest)
        self._picked = row.seq, moment
        self.playback.go_to_event(moment)

    # --- time ----------------------------------------------------------------------------

    def begin(self) -> bool:
        """Seek to the initial position; return True if more indexing is needed first."""
        if self.violation is not None:
            self.go_to_violation()
            return False
        return not self.playback.is_surveyed

    def work_once(self) -> bool:
        """Seek or index one chunk; return whether work may remain."""
        if self.is_opening and self.playback.goal is None:
            self.is_opening = self.begin()
        return self.playback.work(CHUNK) or self.is_opening

    def play(self, passed: float, seconds: float) -> None:
        """Advance playback, unless it is paused.

        Args:
            elapsed: real seconds since the last call.
            budget: maximum seconds to spend applying entries.
        """
        if not self.player.playing:
            return
        self.player.stop_at = self._stop_at()
        end = time.monotonic() + seconds
        while self.player.advance(passed, CHUNK):
            passed = 0.0
            if time.monotonic() > end:
                self.player.catch_up()
                return

    def _stop_at(self) -> int | None:
        """Return the line of the first violation if it is still ahead; playback stops there."""
        line = min(self.playback.survey.broken.values(), default=None)
        return line if line is not None and line > self.playback.place.line else None


class LiveTimeline(Timeline):
    """The timeline of a running cluster, including its past.

    Args:
        cluster: not started yet.
    """

    is_live = True

    def __init__(self, cluster: Cluster) -> None:
        self.survey = LiveSurvey(cluster)
        super().__init__(self.survey.source, self.survey, "paxos-tui", follows=True)

    @property
    def verdict(self) -> Verdict:
        """The verdict of the cluster's own checker, up to the cursor."""
        survey = self.survey
        first = min(survey.broken.values(), default=None)
        if first is not None and self.playback.place.line >= first:
            return Verdict(broken=survey.violation)
        return Verdict(survey.unchecked, rules=survey.rules)

    @property
    def notes(self) -> list[str]:
        """Status notes on a pending seek and on display lag."""
        playback = self.playback
        notes = [f"going to {playback.goal.words}"] if playback.goal is not None else []
        if self.survey.behind >= 0.5:
            notes.append(f"screen {self.survey.behind:.1f} s behind")
        return notes


class Recorded(Timeline):
    """The timeline of a recording.

    Args:
        source: the trace.
        title: the title for the top line.
    """

    def __init__(self, source: Source, title: str) -> None:
        super().__init__(source, ReadSurvey(source), title)


class Told(Timeline):
    """The timeline of a completed scenario run.

    Args:
        story: the scenario.
    """

    story: Story

    def __init__(self, story: Story) -> None:
        source = ListedTrace(story.performance.entries)
        wrong = " --wrong" if story.performance.wrong else ""
        title = f"paxos-tui play {story.scenario.id}{wrong}"
        super().__init__(source, ReadSurvey(source), title, story.narration, story.speed)
        self.story = story

    @property
    def violation(self) -> Violation | None:
        """The violation found during the scenario or by its final checks."""
        return self.story.performance.violation

    @property
    def explanation(self) -> list[str]:
        """The lines that explain `violation`."""
        return [*self.story.performance.explanation] or super().explanation

    @property
    def verdict(self) -> Verdict:
        """The safety verdict up to the cursor, including the final checks.

        The violation that the scenario demonstrates takes precedence once the cursor reaches it.
        """
        violation = self.violation
        if violation is not None and self._has_passed(violation):
            return Verdict(broken=violation)
        return super().verdict

    def go_to_event_of_interest(self, step: int) -> None:
        """Go to the next narration line, or the previous one if `step` is negative."""
        narration, playback = self.story.narration, self.playback
        if step > 0:
            line = narration.following(self.seq)
        else:
            told = narration.at(self.seq)
            line = narration.before(narration.lines[told - 1].seq) if told else None
        if line is not None:
            playback.go_to_event(line.seq)
        elif step > 0:
            playback.go_to_end()
        else:
            playback.go_to_event(self.story.performance.begins)

    def go_to_violation(self) -> None:
        """Go to the violation that the scenario demonstrates."""
        violation = self.violation
        if violation is not None and violation.rule in self.playback.survey.broken:
            self.playback.go_to_violation(violation.rule)
        elif self.story.broken_at is not None:
            self.playback.go_to_event(self.story.broken_at)
        else:
            self.playback.go_to_violation()

    def begin(self) -> bool:
        """Seek to the first event after the scenario's setup."""
        self.playback.go_to_event(self.story.performance.begins)
        return False

    def _has_passed(self, violation: Violation) -> bool:
        """Return whether the cursor has reached the violation, or else its last evidence."""
        line = self.playback.survey.broken.get(violation.rule)
        if line is not None:
            return self.playback.place.line >= line
        shown = self.story.broken_at
        return shown is not None and self.seq >= shown

    def _stop_at(self) -> int | None:
        violation = self.violation
        line = self.playback.survey.broken.get(violation.rule) if violation else None
        return line if line is not None and line > self.playback.place.line else None


def row_at(rungs: list[Rung], seq: int) -> int:
    """Return the index of the last row that begins at or before `seq`, or -1."""
    return bisect_right(rungs, seq, key=lambda rung: rung.seq) - 1
