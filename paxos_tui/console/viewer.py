"""Tracks which timeline is on the screen."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

from paxos_engine.runner import Runner
from paxos_tui.course.detect import as_lesson
from paxos_tui.timeline.lab import LabTimeline, as_lab
from paxos_tui.timeline.timeline import Timeline

MIN_MOVES_TO_CONFIRM: Final = 10
"""Fewer unsaved moves are quickly made again, so they are discarded without a question."""


class SavedMoves(NamedTuple):
    """Identifies a branch that the user has saved."""

    wrong_rule: str
    moves: tuple[str, ...]


class Viewer:
    """The displayed timeline, and the one that the console started with.

    Args:
        home: the initial timeline. A live cluster keeps running while another is displayed.
        repaint: paints the displayed timeline now.
        on_switch: resets the screen for another timeline.
        runner: the clock by which timelines play, and the threads for long work on them.

    Attributes:
        labs: the labs that were displayed and still exist, each with its saved branches.
        last_lab: the lab that was entered or left last, to which the user can return.
        key_waits: returns whether a key waits, for which background work should stop.
    """

    def __init__(
        self,
        home: Timeline,
        repaint: Callable[[], None],
        on_switch: Callable[[], None],
        runner: Runner,
    ) -> None:
        self.home = home
        self.timeline = home
        self.last_lab: LabTimeline | None = None
        self._left_lesson: Timeline | None = None
        self.repaint = repaint
        self.runner = runner
        self.key_waits: Callable[[], bool] = lambda: False
        self._on_switch = on_switch
        self.labs: WeakKeyDictionary[LabTimeline, set[SavedMoves]] = WeakKeyDictionary()
        self._track_lab()

    @property
    def is_home(self) -> bool:
        """Whether the initial timeline is displayed."""
        return self.timeline is self.home

    @property
    def way_back(self) -> Timeline:
        """Where escape leads from a scenario: to the lesson that was left for it, or else home."""
        return self._left_lesson or self.home

    def switch(self, timeline: Timeline) -> None:
        """Display `timeline`, unless it is displayed already."""
        if timeline is not self.timeline:
            is_home = timeline is self.home
            self._left_lesson = None if is_home else as_lesson(self.timeline) or self._left_lesson
            self.timeline = timeline
            self._track_lab()
            self._on_switch()
            self.repaint()

    def loss_warning(self, *, is_quitting: bool) -> str:
        """Return a sentence if many moves would be lost by quitting, or else by a new lab."""
        left = _labs_behind(self.last_lab)
        in_use = _labs_behind(self.timeline) | _labs_behind(self.home)
        discarded = left | in_use if is_quitting else left - in_use
        count = max(map(self._count_unsaved, discarded), default=0)
        return f"The lab has {count:,} unsaved moves." if count >= MIN_MOVES_TO_CONFIRM else ""

    def _count_unsaved(self, lab: LabTimeline) -> int:
        """Return the most moves that a branch has beyond those that are saved or were given."""
        if lab.has_fixed_rules:
            return 0
        kept = [*lab.given_moves, *(saved.moves for saved in self.labs[lab])]
        return max((_count_beyond(branch.moves, kept) for branch in lab.branches), default=0)

    def _track_lab(self) -> None:
        if (lab := as_lab(self.timeline)) and lab not in self.labs:
            # The moves with which a lesson's page opens are not the user's.
            given = {SavedMoves(lab.rules.name, lab.moves)}
            self.labs[lab] = given if lab.has_fixed_rules else set()


def _labs_behind(timeline: Timeline | None) -> set[LabTimeline]:
    """Return `timeline` if it is a lab, and the labs to which escape leads from there."""
    labs = set()
    while isinstance(timeline, LabTimeline) and timeline not in labs:
        labs.add(timeline)
        timeline = timeline.parent
    return labs


def _count_beyond(moves: tuple[str, ...], kept: list[tuple[str, ...]]) -> int:
    """Return how many of `moves` follow the longest beginning that a kept branch shares."""
    shared = 0
    for other in kept:
        while shared < len(moves) and moves[: shared + 1] == other[: shared + 1]:
            shared += 1
    return len(moves) - shared
