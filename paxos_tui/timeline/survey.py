"""The first look at a run: every event folded once, and places left to come back to.

It is ahead of whoever looks. A moment of the run is then reached from the checkpoint before it.
"""

from __future__ import annotations

from array import array
from typing import Final, NamedTuple

from paxos_engine import (
    Cluster,
    ClusterView,
    Damage,
    Entry,
    EntryReader,
    Ladder,
    MessageLog,
    Place,
    SafetyChecker,
    Seldom,
    Violation,
    Waypoints,
    explain,
    instance_of,
    is_turn,
)
from paxos_tui.timeline.sources import LivePast, Source

INSTANCES_KEPT: Final = 2_000
MESSAGES_KEPT: Final = 2_000
"""What a view keeps at least: what is older is seen by going back to it. It bounds what a
checkpoint costs."""

ROWS_KEPT: Final = 300
"""Rows of the ladder that a checkpoint keeps."""

SPACING: Final = 2_048
"""Entries between two checkpoints near the end; further back they lie further apart."""

RARELY: Final = 50
"""A live console spends one part in this many of its time on checkpoints, at the most."""

RING: Final = 400_000
"""Entries kept for the screen; when it falls further behind, it skips and says how many."""


class Checkpoint(NamedTuple):
    """A moment that can be gone back to; whoever does copies the folds."""

    place: Place
    view: ClusterView
    ladder: Ladder


class Survey:
    """What is known of a run so far.

    Args:
        start: its first entry.
        view: an empty view for it.
    """

    def __init__(self, start: Place, view: ClusterView) -> None:
        self.place = start
        self.view = view
        self.view.messages = MessageLog(MESSAGES_KEPT)
        self.ladder = Ladder()
        self.checkpoints: Waypoints[Checkpoint] = Waypoints(SPACING)
        self.milestones = array("Q")  # the lines of turns, and of the votes that decided
        self.first_about: dict[int, int] = {}  # instance -> the first line about it
        self.broken: dict[str, int] = {}  # rule -> the line at which it was first found broken
        self.skips: dict[int, Entry] = {}  # line -> a `Skipped` for the lines missing before it
        self.missed_at: int | None = None  # the line from which on "safe" cannot be said
        self.violation: Violation | None = None  # the first
        self.explanation: list[str] = []
        self.damage: Damage | None = None
        self.has_unknown_events = False
        self.at_end = False
        self._checkpoint_due = 0
        self._t = 0.0  # of the latest entry: the view of a running cluster may be ahead of that
        self.fold(start)
        self.leave_checkpoint()

    @property
    def unchecked(self) -> str:
        """Why "safe" cannot be said of what was passed; empty if it can."""
        raise NotImplementedError

    @property
    def rules(self) -> int:
        """How many rules are watched: all that this run tells enough for."""
        raise NotImplementedError

    def go(self, most: int) -> None:
        """Go on by `most` entries, or to the end."""
        raise NotImplementedError

    def resume(self) -> None:
        """Look again behind the end: there is more."""
        self.at_end = False

    def entries_at(self, place: Place) -> tuple[Entry, ...]:
        """Return the entry of a line, after a `Skipped` if lines are missing before it."""
        skip = self.skips.get(place.line)
        return (place.entry,) if skip is None else (skip, place.entry)

    def fold(self, place: Place) -> None:
        """Take the next entry."""
        self.place = line, entry = place
        self._t = max(self._t, entry.t)
        chosen = self.view.chosen_count
        for each in self.entries_at(place):
            self.view.apply(each)
            self.ladder.apply(each)
        if is_turn(entry) or self.view.chosen_count > chosen:
            self.milestones.append(line)
        instance = instance_of(entry)
        if instance is not None:
            self.first_about.setdefault(instance, line)

    def leave_checkpoint(self) -> None:
        """Keep this moment."""
        view = self.view.copy()
        view.now = self._t
        checkpoint = Checkpoint(self.place, view, self.ladder.copy(ROWS_KEPT))
        self.checkpoints.add(self.place.line, checkpoint)
        self._checkpoint_due = self.place.line + SPACING


class ReadSurvey(Survey):
    """The pass over a run that is read; it holds every rule against it.

    Args:
        source: the run.
    """

    def __init__(self, source: Source) -> None:
        self._source = source
        self._reading = source.read(source.start)
        self._ended = False
        self._checker = SafetyChecker.of(source.header)
        super().__init__(
            source.start, ClusterView(past="are seen by going back", kept=INSTANCES_KEPT)
        )
        self._judge(source.start.entry)

    @property
    def unchecked(self) -> str:
        """Why "safe" cannot be said of what was passed; empty if it can."""
        return self._checker.unchecked

    @property
    def rules(self) -> int:
        """How many rules this trace tells enough for."""
        return len(self._checker.rules)

    def go(self, most: int) -> None:
        """Go on by `most` entries, or to the end."""
        if self._ended:
            self._reading, self._ended = self._source.read(self.place), False
        for _ in range(most):
            entry = next(self._reading, None)
            if isinstance(self._reading, EntryReader) and self._reading.skip is not None:
                self.skips[self._reading.line] = self._reading.skip
                self._checker.miss(self._reading.gap)
            self.has_unknown_events |= self._reading.left_out > 0
            if entry is None:
                self._note_missed()
                self.damage, self.at_end, self._ended = self._reading.damage, True, True
                return
            self.fold(Place(self._reading.line, entry))
            self._judge(entry)
            if self.place.line >= self._checkpoint_due:
                self.leave_checkpoint()

    def _judge(self, entry: Entry) -> None:
        if (found := self._checker.observe(entry)) is not None:
            self.ladder.mark(entry, found)
            self._note_broken()
        elif isinstance(entry.event, Violation):
            self._note_claimed(entry.event)
        self._note_missed()

    def _note_missed(self) -> None:
        if self.missed_at is None and self.unchecked:
            self.missed_at = self.place.line

    def _note_broken(self) -> None:
        for found in self._checker.violations:
            self.broken.setdefault(found.rule, self.place.line)
        if self.violation is None:
            self.violation = self._checker.violation
            self.explanation = self._checker.explanation

    def _note_claimed(self, claim: Violation) -> None:
        """Take what the trace says of itself: it counts where we have found nothing."""
        if self.violation is None:
            self.violation = claim
            self.broken.setdefault(claim.rule, self.place.line)
            self.explanation = explain(claim, self._checker.recent, self.unchecked)


class LiveSurvey(Survey):
    """What a running cluster tells, folded as it comes; the cluster checks itself.

    Args:
        cluster: not started yet, so that nothing is missed.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._reader = cluster.trace.reader(limit=RING)
        (header,) = self._reader.drain(1)
        self.source = LivePast(header, cluster.past)
        self.behind = 0.0  # seconds that the view is behind what happens
        self._seldom = Seldom(RARELY)
        super().__init__(self.source.start, cluster.new_view(INSTANCES_KEPT))

    @property
    def unchecked(self) -> str:
        """Why the cluster's own checker cannot say "safe"; empty if it can."""
        return self._cluster.checked

    @property
    def rules(self) -> int:
        """How many rules the cluster watches."""
        return len(self._cluster.checked_rules)

    def go(self, most: int) -> None:
        """Take `most` entries of what has come."""
        entries = self._reader.drain(most)
        if entries:
            self.source.take(entries)
        for entry in entries:
            self.fold(Place(entry.seq + 1, entry))
        if entries and self.place.line >= self._checkpoint_due and self._seldom.may:
            self._seldom.begin()
            self.leave_checkpoint()  # before time passes: who comes back sees no later one
            self._seldom.end()
        self.at_end = len(entries) < most
        if self.at_end:
            self.behind = 0.0
            self.view.advance(self._cluster.now)
        else:
            # Time stands still for what is not told yet: "since" must not count what is unseen.
            self.behind = self._cluster.now - self.view.now
        self._note_broken()

    def _note_broken(self) -> None:
        found = self.view.violation or self._cluster.violation
        if found is not None and self.violation is None:
            self.violation = found
            self.explanation = self._cluster.explanation or explain(found, ())
            self.broken[found.rule] = max(found.evidence, default=self.place.entry.seq) + 1
