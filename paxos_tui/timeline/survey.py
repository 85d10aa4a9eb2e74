"""The index of a run: one pass over all events that saves checkpoints and milestones.

The index runs ahead of the cursor, which seeks by replaying from the preceding checkpoint.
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
"""Minimum history in a view; seek back for older items. This bounds a checkpoint's size."""

ROWS_KEPT: Final = 300
"""Rows of the ladder that a checkpoint keeps."""

SPACING: Final = 2_048
"""Entries between two checkpoints near the end; further back they lie further apart."""

RARELY: Final = 50
"""A live console spends at most 1/N of its time on checkpoints."""

RING: Final = 400_000
"""Entries buffered for the console. If it lags further, it skips entries and shows the count."""


class Checkpoint(NamedTuple):
    """The view and ladder at one position. Copy both before applying entries to them."""

    place: Place
    view: ClusterView
    ladder: Ladder


class Survey:
    """The checkpoints, milestones and violations of a run, as far as it has been read.

    Args:
        start: the position of the header.
        view: an empty view to apply the entries to.
    """

    def __init__(self, start: Place, view: ClusterView) -> None:
        self.place = start
        self.view = view
        self.view.messages = MessageLog(MESSAGES_KEPT)
        self.ladder = Ladder()
        self.checkpoints: Waypoints[Checkpoint] = Waypoints(SPACING)
        self.milestones = array("Q")  # lines of notable events and deciding votes
        self.first_about: dict[int, int] = {}  # instance -> the first line about it
        self.broken: dict[str, int] = {}  # invariant -> line of its first violation
        self.skips: dict[int, Entry] = {}  # line -> a `Skipped` for the lines missing before it
        self.missed_at: int | None = None  # first line at which checking is incomplete
        self.violation: Violation | None = None  # the first
        self.explanation: list[str] = []
        self.damage: Damage | None = None
        self.has_unknown_events = False
        self.at_end = False
        self._checkpoint_due = 0
        self._t = 0.0  # time of the latest entry; a live view's clock may be ahead of it
        self.fold(start)
        self.leave_checkpoint()

    @property
    def unchecked(self) -> str:
        """The reason why the safety check is incomplete; empty if it is complete."""
        raise NotImplementedError

    @property
    def rules(self) -> int:
        """The number of invariants that can be checked at this run's trace level."""
        raise NotImplementedError

    def go(self, most: int) -> None:
        """Index up to `max_entries` more entries."""
        raise NotImplementedError

    def resume(self) -> None:
        """Resume indexing after the source has grown."""
        self.at_end = False

    def entries_at(self, place: Place) -> tuple[Entry, ...]:
        """Return the entry of a line, after a `Skipped` if lines are missing before it."""
        skip = self.skips.get(place.line)
        return (place.entry,) if skip is None else (skip, place.entry)

    def fold(self, place: Place) -> None:
        """Apply the next entry to the view and the ladder, and index it."""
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
        """Save a checkpoint at the current position."""
        view = self.view.copy()
        view.now = self._t
        checkpoint = Checkpoint(self.place, view, self.ladder.copy(ROWS_KEPT))
        self.checkpoints.add(self.place.line, checkpoint)
        self._checkpoint_due = self.place.line + SPACING


class ReadSurvey(Survey):
    """The index of a recorded run, which also checks the safety invariants.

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
        """The reason why the safety check is incomplete; empty if it is complete."""
        return self._checker.unchecked

    @property
    def rules(self) -> int:
        """The number of invariants that can be checked at this trace level."""
        return len(self._checker.rules)

    def go(self, most: int) -> None:
        """Index and check up to `max_entries` more entries."""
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
        """Record a violation event from the trace, unless a violation is already known."""
        if self.violation is None:
            self.violation = claim
            self.broken.setdefault(claim.rule, self.place.line)
            self.explanation = explain(claim, self._checker.recent, self.unchecked)


class LiveSurvey(Survey):
    """The index of a running cluster, which relies on the cluster's own safety checker.

    Args:
        cluster: not started yet, so that nothing is missed.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._reader = cluster.trace.reader(limit=RING)
        (header,) = self._reader.drain(1)
        self.source = LivePast(header, cluster.past)
        self.behind = 0.0  # seconds by which the view lags the cluster
        self._seldom = Seldom(RARELY)
        super().__init__(self.source.start, cluster.new_view(INSTANCES_KEPT))

    @property
    def unchecked(self) -> str:
        """The reason why the cluster's safety check is incomplete; empty if it is complete."""
        return self._cluster.checked

    @property
    def rules(self) -> int:
        """The number of invariants that the cluster checks."""
        return len(self._cluster.checked_rules)

    def go(self, most: int) -> None:
        """Drain and index up to `max_entries` new entries."""
        entries = self._reader.drain(most)
        if entries:
            self.source.take(entries)
        for entry in entries:
            self.fold(Place(entry.seq + 1, entry))
        if entries and self.place.line >= self._checkpoint_due and self._seldom.may:
            self._seldom.begin()
            self.leave_checkpoint()  # before the view's clock advances past this entry
            self._seldom.end()
        self.at_end = len(entries) < most
        if self.at_end:
            self.behind = 0.0
            self.view.advance(self._cluster.now)
        else:
            # Hold the view's clock while lagging, so that ages do not span unread events.
            self.behind = self._cluster.now - self.view.now
        self._note_broken()

    def _note_broken(self) -> None:
        found = self.view.violation or self._cluster.violation
        if found is not None and self.violation is None:
            self.violation = found
            self.explanation = self._cluster.explanation or explain(found, ())
            self.broken[found.rule] = max(found.evidence, default=self.place.entry.seq) + 1
