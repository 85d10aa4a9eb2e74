"""The source and index of a lab: the original run up to the cut, then one branch."""

import math
from array import array
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

from paxos_engine import ClusterView, Entry, Header, Place, Violation
from paxos_tui.timeline.evicted import EvictedCache
from paxos_tui.timeline.first_lines import FirstLines
from paxos_tui.timeline.index import CHECKPOINT_SPACING, INSTANCES_KEPT, TraceIndex, ViewCheckpoint
from paxos_tui.timeline.sources import SourceReader, SparseReader

if TYPE_CHECKING:
    from paxos_engine.lab import Lab

MAX_INHERITED: Final = 64
"""The checkpoints that a lab takes from a run, which cannot reuse their space meanwhile."""


class LabSource:
    """A source over a lab's events. An entry's line is its `seq` plus 1.

    Args:
        lab: the lab.
        recent: how many of the events before the lab are kept in memory, for `between`.
    """

    is_growing = True
    counted_share = 1.0

    def __init__(self, lab: Lab, recent: int = 0) -> None:
        assert isinstance(lab.header.event, Header), "a trace begins with its header"
        self.header = lab.header.event
        self.start = Place(1, lab.header)
        self.begins = lab.begins
        self.lines = lab.begins + 1
        self._history = lab.history
        self._branch: list[Entry] = []
        self._recent = list(lab.history(lab.begins + 1 - recent)) if recent else []

    def replace_branch(self, entries: Sequence[Entry]) -> int:
        """Replace the events after the cut; return the last `seq` that has not changed."""
        shared = 0
        for old, new in zip(self._branch, entries, strict=False):
            if old is not new and old != new:
                break
            shared += 1
        self._branch = list(entries)
        self.lines = self.begins + len(entries) + 1
        return self.begins + shared

    def look(self) -> bool:
        """Return False: new entries arrive through `replace_branch`."""
        return False

    def read(self, place: Place) -> SourceReader:
        """Return the entries that follow `place`."""
        return SparseReader(self.after(place.entry.seq), place.line)

    def between(self, after: int, until: int) -> list[Entry]:
        """Return those entries after `after`, up to `until`, that are in memory."""
        earlier = self._recent if after < self.begins else ()
        branch = self._branch[max(0, after - self.begins) : max(0, until - self.begins)]
        return [*(entry for entry in earlier if after < entry.seq <= until), *branch]

    def after(self, seq: int) -> Iterator[Entry]:
        """Yield the entries after `seq`."""
        if seq < self.begins:
            yield from self._history(seq + 1)
        yield from islice(self._branch, max(0, seq - self.begins), None)


class IndexSnapshot(NamedTuple):
    """The part of an index that a lab reuses, so that it need not read the run again."""

    checkpoints: list[ViewCheckpoint]
    milestones: array[int]
    first_line_of: FirstLines
    evicted: EvictedCache

    @classmethod
    def of(cls, index: TraceIndex) -> IndexSnapshot:
        """Return a snapshot that another thread may read while `index` grows."""
        checkpoints = [
            checkpoint
            for line, checkpoint in index.checkpoints
            if line == checkpoint.place.entry.seq + 1
        ]
        return cls(
            checkpoints,
            index.milestones.lines[:],
            index.first_line_of.copy(),
            index.evicted,
        )


class LabIndex(TraceIndex):
    """The index of a lab's branch, which relies on the lab's own safety checker.

    Args:
        source: the lab's events.
        known: the index of a run that has the same events up to `shared`.
        shared: the `seq` of the last event that both runs have.
    """

    def __init__(self, source: LabSource, known: IndexSnapshot | None, shared: int) -> None:
        super().__init__(source.start, ClusterView(kept=INSTANCES_KEPT))
        self.checkpoints.keep = source.begins + 1  # where every branch begins
        self._source = source
        self._entries: Iterator[Entry] | None = None
        self._violations: dict[int, list[Violation]] = {}
        self._unchecked = ""
        self._rules = 0
        if known is not None:
            self._restore(known, shared)
        self.view.incidents.hindrances.begin_lab(source.begins)

    def _restore(self, known: IndexSnapshot, shared: int) -> None:
        usable = [
            checkpoint for checkpoint in known.checkpoints if checkpoint.place.entry.seq <= shared
        ]
        if not usable:
            return
        if len(usable) > MAX_INHERITED:
            half = MAX_INHERITED // 2
            older = usable[:-half]
            usable = older[:: math.ceil(len(older) / half)] + usable[-half:]
        for checkpoint in usable:
            self.checkpoints.add(checkpoint.place.line, checkpoint)
        self.evicted = known.evicted  # which the views of those checkpoints ask
        self.place = usable[-1].place
        (view, ladder) = usable[-1].load()
        self.view = view.copy()
        self.activity.view = self.view
        self.ladder = ladder.copy(branch=True)
        self._t = view.now
        last = self.place.line
        self.milestones.lines.extend(line for line in known.milestones if line <= last)
        self.first_line_of = known.first_line_of.copy(last)
        self._checkpoint_due = last + CHECKPOINT_SPACING

    @property
    def unchecked(self) -> str:
        """The reason why the lab's safety check is incomplete; empty if it is complete."""
        return self._unchecked

    @property
    def rules(self) -> int:
        """The number of invariants that the lab checks."""
        return self._rules

    def set_verdict(
        self, violations: Sequence[tuple[int, Violation]], unchecked: str, rules: int
    ) -> None:
        """Store the checker's violations and their positions, before the events are indexed."""
        self._unchecked = unchecked
        self._rules = rules
        self._violations = {}
        self.violation_lines = {}
        for seq, violation in violations:
            self._violations.setdefault(seq, []).append(violation)
            self.violation_lines.setdefault(violation.rule, seq + 1)

    def advance(self, max_entries: int) -> None:
        """Index up to `max_entries` more entries."""
        entries = self._entries or self._source.after(self.place.entry.seq)
        self._entries = entries
        begins = self._source.begins
        for _ in range(max_entries):
            entry = next(entries, None)
            if entry is None:
                self._entries = None
                self.at_end = True
                return
            if entry.seq == begins + 1:
                self.ladder.stop_merging()
                self.milestones.is_scripted = True
            self.apply(Place(entry.seq + 1, entry))
            for violation in self._violations.get(entry.seq, ()):
                self.ladder.mark(entry, violation)
            if entry.seq == begins or self.place.line >= self._checkpoint_due:
                self.save_checkpoint()
