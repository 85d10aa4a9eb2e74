"""Tells a lesson from other runs, without importing the course for those."""

from typing import TYPE_CHECKING

from paxos_tui.timeline.timeline import Timeline

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonTimeline


def as_lesson(timeline: Timeline) -> LessonTimeline | None:
    """Return `timeline` if it belongs to a lesson."""
    if not timeline.takes_moves:
        return None
    from paxos_tui.course.session import LessonTimeline  # noqa: PLC0415 - slow to import

    return timeline if isinstance(timeline, LessonTimeline) else None
