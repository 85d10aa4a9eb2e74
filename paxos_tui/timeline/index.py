"""The index of a run: one pass over all events that saves checkpoints and milestones.

The index runs ahead of the cursor, which seeks by replaying from the preceding checkpoint.

Checkpoints lie evenly over the run, with one more before each fault, so the cost of a seek does not
depend on the age of its target.
"""

import math
from collections import deque
from collections.abc import Iterator
from concurrent.futures import Future, wait
from functools import partial
from typing import Final, NamedTuple

from paxos_engine import (
    ClusterView,
    Damage,
    Entry,
    EntryReader,
    Header,
    Ladder,
    MessageLog,
    Place,
    Violation,
    explain,
    instance_of,
)
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.journal.checkpoints import Checkpoints, PackedCheckpoints
from paxos_engine.journal.past import PACKING_TIME_RATIO
from paxos_engine.journal.throttle import Throttle
from paxos_engine.trace.recording.reader import FormatError
from paxos_engine.trace.store.packed import Packable
from paxos_engine.trace.store.quota import QUOTA
from paxos_tui.activity.series import ActivitySeries
from paxos_tui.folding.run_outline import RunOutline
from paxos_tui.live_cluster import ObservedCluster
from paxos_tui.timeline.cause_search import CauseSearch, CheckedEntry
from paxos_tui.timeline.evicted import EvictedCache
from paxos_tui.timeline.first_lines import FirstLines
from paxos_tui.timeline.milestones import MilestoneFinder
from paxos_tui.timeline.sources import LiveSource, Source

INSTANCES_KEPT: Final = 2_000
MESSAGES_KEPT: Final = 2_000
"""Minimum history in a view. This bounds a checkpoint's size."""

EVICTED_TEXT: Final = "are read again when you select one"

ROWS_KEPT: Final = 300
"""Rows of the ladder that a checkpoint keeps."""

CHECKPOINT_SPACING: Final = 2_048
"""Entries between two checkpoints near the end. Only some of them are packed and stay."""

MAX_UNPACKED: Final = 3
"""The newest checkpoints, which are not packed."""

RECENT_VIEWS: Final = 16
RECENT_VIEW_SPACING: Final = 1_024
"""Copies of a live view, and the entries between two of them. A step back starts from one.

A checkpoint costs ten times as much because of its ladder, so under load there are too few.
"""

RECENT_VIEW_SECONDS: Final = 2.0
"""Older ones are dropped to save memory: a run that slow has enough checkpoints."""

RECORDED_PACKING_TIME_RATIO: Final = 5
"""A run that is read at full speed may spend more of the time on packing than a live one."""

CHECKPOINT_TIME_RATIO: Final = 50
"""A live console spends at most 1/N of its time on checkpoints, and as much on recent views."""

MAX_POSTPONED: Final = 30_000
"""Entries by which a checkpoint may be postponed while the user types."""

MAX_BACKLOG: Final = 400_000
"""Entries buffered for the console. If it lags further, it skips entries and shows the count."""

LATE_ENTRY_SECONDS: Final = 2.0
"""How long the index waits for an entry whose thread was interrupted while publishing it."""

SEARCH_WAIT_SECONDS: Final = 0.005
"""How long a step of the index waits for a `CauseSearch`, which gets the CPU meanwhile."""


class ViewState(NamedTuple):
    """The view and ladder at one position. Copy both before applying entries to them."""

    view: ClusterView
    ladder: Ladder


class ViewCheckpoint(Packable[ViewState]):
    """A copy of a view and a ladder, and the position that they have reached.

    The ladder may have reached a later one, `ladder_place`: its rows can be drawn as of any event.
    """

    def __init__(
        self, place: Place, view: ClusterView, ladder: Ladder, ladder_place: Place | None = None
    ) -> None:
        super().__init__(ViewState(view, ladder))
        self.place = place
        self.ladder_place = ladder_place or place
        self.oldest_instance = view.matrix.oldest


class TraceIndex:
    """The checkpoints, outline, milestones and violations of a run, as far as it has been read.

    Args:
        start: the position of the header.
        view: an empty view to apply the entries to.
        packing_time_ratio: packing checkpoints takes at most one part in this many of the time.
    """

    def __init__(
        self, start: Place, view: ClusterView, packing_time_ratio: int = RECORDED_PACKING_TIME_RATIO
    ) -> None:
        self.place = start
        self.view = view
        self.evicted = EvictedCache()
        self.evicted.fallback = view.replace_older(self.evicted.matrix_of, EVICTED_TEXT)
        self.view.messages = MessageLog(MESSAGES_KEPT)
        self.ladder = Ladder()
        assert isinstance(start.entry.event, Header), "a trace begins with its header"
        self.activity = ActivitySeries(start.entry.event, view)  # in no checkpoint
        self.checkpoints = PackedCheckpoints[ViewCheckpoint](
            CHECKPOINT_SPACING, MAX_UNPACKED, packing_time_ratio
        )
        self.recent_views: deque[tuple[Place, ClusterView]] = deque(maxlen=RECENT_VIEWS)
        self.milestones = MilestoneFinder(is_scripted=start.entry.event.is_scripted)
        self.outline = RunOutline(self.ladder, self.milestones.commands, view.incidents)
        self.checkpoints.destinations = self.milestones.lines
        self.first_line_of = FirstLines()
        self.violation_lines: dict[str, int] = {}  # invariant -> line of its first violation
        self.skips: dict[int, Entry] = {}  # line -> a `Skipped` for the lines missing before it
        self.unchecked_from: int | None = None  # first line at which checking is incomplete
        self.violation: Violation | None = None  # the first
        self.explanation: list[str] = []
        self.damage: Damage | None = None
        self.has_unknown_events = False
        self.at_end = False
        self._checkpoint_due = 0
        self._t = 0.0  # time of the latest entry; a live view's clock may be ahead of it
        self.apply(start)
        self.save_checkpoint()

    @property
    def unchecked(self) -> str:
        """The reason why the safety check is incomplete; empty if it is complete."""
        raise NotImplementedError

    @property
    def rules(self) -> int:
        """The number of invariants that can be checked at this run's trace level."""
        raise NotImplementedError

    @property
    def waits_for(self) -> str:
        """The background work that keeps the index from advancing; empty if there is none."""
        return ""

    def advance(self, max_entries: int) -> None:
        """Index up to `max_entries` more entries."""
        raise NotImplementedError

    def resume(self) -> None:
        """Resume indexing after the source has grown."""
        self.at_end = False

    def place_before(self, line: int) -> Place | None:
        """Return the nearest position up to `line` from which the source can be read."""
        found = self.checkpoints.before(line)
        return found[1].place if found is not None else None

    def has_line(self, line: int) -> bool:
        """Return whether the source can still be read from `line` on."""
        return True

    def line_of(self, seq: int) -> int | None:
        """Return the line of event `seq`, if that is known without reading the source."""
        return None

    def entries_at(self, place: Place) -> tuple[Entry, ...]:
        """Return the entry of a line, after a `Skipped` if lines are missing before it."""
        skip = self.skips.get(place.line)
        return (place.entry,) if skip is None else (skip, place.entry)

    def apply(self, position: Place) -> None:
        """Apply the next entry to the view and the ladder, and index it."""
        assert position.line >= self.place.line, "the index never goes back"
        self.place = position
        line, entry = position
        if entry.t > self._t:
            self._t = entry.t
        chosen = self.view.chosen_count
        for indexed in self.entries_at(position):
            self.view.apply(indexed)
            self.ladder.apply(indexed)
            self.activity.apply(indexed)
        self.milestones.apply(line, entry, self.ladder, chooses=self.view.chosen_count > chosen)
        self.outline.update()
        instance = instance_of(entry)
        if instance is not None:
            self.first_line_of.add(instance, line)

    def copy_view(self) -> ClusterView:
        """Return a copy of the view, with its clock at the latest entry."""
        view = self.view.copy()
        view.now = self._t
        return view

    def save_checkpoint(self) -> None:
        """Save a checkpoint at the current position."""
        checkpoint = ViewCheckpoint(self.place, self.copy_view(), self.ladder.copy(ROWS_KEPT))
        self.checkpoints.add(self.place.line, checkpoint)
        self._checkpoint_due = self.place.line + CHECKPOINT_SPACING


class RecordedIndex(TraceIndex):
    """The index of a recorded run, which also checks the safety invariants.

    Args:
        source: the run.
        search: takes over the long searches for a format error, which otherwise block `advance`.
        is_preview: whether the source is an excerpt, whose earlier events are yet to be read.
    """

    def __init__(
        self, source: Source, search: CauseSearch | None = None, *, is_preview: bool = False
    ) -> None:
        self._source = source
        self._reader = source.read(source.start)
        self._ended = False
        self._places = Checkpoints[Place]()  # also those of checkpoints that were dropped
        self._checker = RecordingChecker(source.header, partial(_reread, source))
        self._format_error_at_end: FormatError | None = None  # more lines may still repair it
        view = ClusterView(kept=INSTANCES_KEPT)
        view.is_preview = is_preview
        super().__init__(source.start, view)
        self._record(source.start.entry, self._checker.observe(source.start.entry))
        self._search = search
        self._held: tuple[Entry, Future[CheckedEntry]] | None = None  # until the search ends
        if search:
            self._checker.find_cause = search.find_or_defer

    @property
    def waits_for(self) -> str:
        """The search that keeps the index from advancing; empty if there is none."""
        return self._search.note if self._search and self._held else ""

    @property
    def unchecked(self) -> str:
        """The reason why the safety check is incomplete; empty if it is complete."""
        return str(self._format_error_at_end or self._checker.unchecked)

    @property
    def rules(self) -> int:
        """The number of invariants that can be checked at this trace level."""
        return len(self._checker.rules)

    def advance(self, max_entries: int) -> None:
        """Index and check up to `max_entries` more entries."""
        if self.at_end:  # to find the end again, a compressed file may have to be read anew
            return
        if self._held:
            self._await_search(*self._held)
            return
        if self._ended:
            self._reader = self._source.read(self.place)
            self._ended = False
            if self._format_error_at_end:
                self._format_error_at_end = None
                self.unchecked_from = self.unchecked_from if self.unchecked else None
        for _ in range(max_entries):
            entry = next(self._reader, None)
            if isinstance(self._reader, EntryReader):
                self._follow(self._reader, is_at_end=entry is None)
            self.has_unknown_events |= self._reader.left_out > 0
            if entry is None:
                self._record_unchecked()
                self.damage = self._reader.damage
                self.at_end = True
                self._ended = True
                return
            found = self._checker.observe(entry)
            if self._search and self._search.deferred:
                assumed = CheckedEntry(self._checker, found)
                self._held = entry, self._search.start(assumed, self._reader.line)
                return
            self.apply(Place(self._reader.line, entry))
            self._record(entry, found)
            if self.place.line >= self._checkpoint_due:
                self.save_checkpoint()
                self._places.add(self.place.line, self.place)

    def place_before(self, line: int) -> Place | None:
        """Return the nearest position up to `line` from which the source can be read."""
        found = self._places.before(line)
        return found[1] if found else self._source.start

    def _follow(self, reader: EntryReader, *, is_at_end: bool) -> None:
        """Take note of the lines that `reader` has left out."""
        if reader.skip is not None:
            self.skips[reader.line] = reader.skip
        self._checker.follow(reader)
        if is_at_end:
            self._format_error_at_end = self._checker.format_error_at_end(reader)
            if self._checker.unordered:  # merged files do not grow, so this end is final
                self._checker.judge_open_votes()
                self.unchecked_from = self.unchecked_from if self.unchecked else None

    def _await_search(self, entry: Entry, result: Future[CheckedEntry]) -> None:
        if wait([result], SEARCH_WAIT_SECONDS).done:
            self._held = None
            self._checker, found = result.result()
            self.apply(Place(self._reader.line, entry))
            self._record(entry, found)

    def _record(self, entry: Entry, found: Violation | None) -> None:
        if found is not None:
            self.ladder.mark(entry, found)
            self._record_violations()
        elif type(entry.event) is Violation:
            self._record_reported(entry.event)
        self._record_unchecked()

    def _record_unchecked(self) -> None:
        if self.unchecked_from is None and self.unchecked:
            self.unchecked_from = self.place.line

    def _record_violations(self) -> None:
        for found in self._checker.violations:
            self.violation_lines.setdefault(found.rule, self.place.line)
        if self.violation is None:
            self.violation = self._checker.violation
            self.explanation = self._checker.explanation

    def _record_reported(self, claim: Violation) -> None:
        """Record a violation event from the trace, unless a violation is already known."""
        if self.violation is None:
            self.violation = claim
            self.violation_lines.setdefault(claim.rule, self.place.line)
            self.explanation = explain(claim, self._checker.recent, self.unchecked)


class LiveIndex(TraceIndex):
    """The index of a running cluster, which relies on the cluster's own safety checker.

    Args:
        cluster: not started yet, so that nothing is missed.
    """

    def __init__(self, cluster: ObservedCluster) -> None:
        self._cluster = cluster
        self._reader = cluster.trace.reader(limit=MAX_BACKLOG, min_wait=LATE_ENTRY_SECONDS)
        (header,) = self._reader.drain(1)
        self.source = LiveSource(header)
        if cluster.past is not None:
            cluster.past.use_archive(self.source.archive)
        self.lag = 0.0  # seconds by which the view lags the cluster
        self.postpones_checkpoints = False  # a checkpoint would delay a key
        self._throttle = Throttle(CHECKPOINT_TIME_RATIO)
        self._view_throttle = Throttle(CHECKPOINT_TIME_RATIO)
        self._view_due = RECENT_VIEW_SPACING
        super().__init__(self.source.start, cluster.new_view(INSTANCES_KEPT), PACKING_TIME_RATIO)
        self.checkpoints.yield_cpu = cluster.ui_priority.wait
        self.checkpoints.is_user_active = cluster.ui_priority.is_user_active

    @property
    def unchecked(self) -> str:
        """The reason why the cluster's safety check is incomplete; empty if it is complete."""
        return self._cluster.why_unchecked

    @property
    def rules(self) -> int:
        """The number of invariants that the cluster checks."""
        return len(self._cluster.checked_rules)

    def advance(self, max_entries: int) -> None:
        """Drain and index up to `max_entries` new entries."""
        entries = self._reader.drain(max_entries)
        if entries:
            self.source.extend(entries)
        for entry in entries:
            self.apply(Place(entry.seq + 1, entry))
        if entries:
            self._save_copies()
        self.at_end = len(entries) < max_entries
        if self.at_end:
            self.lag = 0.0
            self.view.advance(self._cluster.now)
        else:
            # Hold the view's clock while lagging, so that ages do not span unread events.
            self.lag = self._cluster.now - self.view.now
        self._record_violations()

    def place_before(self, line: int) -> Place | None:
        """Return the position of `line` itself if it is there: reading needs no checkpoint."""
        return self.source.place_at(line) or super().place_before(line)

    def has_line(self, line: int) -> bool:
        """Return whether the archive still reaches back to `line`."""
        return line > self.source.complete_from

    def describe_reach(self) -> str:
        """Return how far back the cursor can go, and why; "" if it can go to the start."""
        seq = self.source.complete_from
        if not seq:
            return ""
        found = self.checkpoints.after(seq)
        oldest = found[1].place if found else self.place
        limit = f"temporary files are limited to {QUOTA.total_bytes >> 20:,} MiB"
        cause = self.source.archive.error or limit
        return f"the past reaches back to {math.ceil(oldest.entry.t)} s ({cause})"

    def line_of(self, seq: int) -> int | None:
        """Return the line of event `seq`, if it is indexed."""
        return seq + 1 if 0 <= seq <= self.place.entry.seq else None

    def _save_copies(self) -> None:
        """Save a recent view and a checkpoint, if they are due."""
        if self.place.line >= self._view_due and self._view_throttle.may:
            self._view_throttle.begin()
            self.recent_views.append((self.place, self.copy_view()))
            self._view_throttle.end()
            while self.recent_views[0][1].now < self._t - RECENT_VIEW_SECONDS:
                self.recent_views.popleft()
            self._view_due = self.place.line + RECENT_VIEW_SPACING
        due = self._checkpoint_due + (MAX_POSTPONED if self.postpones_checkpoints else 0)
        if self.place.line >= due and self._throttle.may:
            self._throttle.begin()
            self.checkpoints.drop_before(self.source.oldest, keep_first=True)
            self.save_checkpoint()
            self._throttle.end()

    def _record_violations(self) -> None:
        found = self.view.violation or self._cluster.violation
        if found is not None and self.violation is None:
            self.violation = found
            self.explanation = self._cluster.explanation or explain(found, ())
            self.violation_lines[found.rule] = max(found.evidence, default=self.place.entry.seq) + 1


def _reread(source: Source) -> Iterator[Entry]:
    """Return a run from its start. A method would put the index into a reference cycle."""
    reader = source.read(source.start)
    return iter(lambda: next(reader, None), None)
