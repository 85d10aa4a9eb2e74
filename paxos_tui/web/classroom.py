"""The visitors who are present, and the recording of their progress."""

from __future__ import annotations

import asyncio
import logging
import os
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final

from aiohttp import web

from paxos_engine.lessons.catalog import Course
from paxos_tui.web.protocol import Answered, Finished, Opened, ProgressEvent, Start, View
from paxos_tui.web.roster import Answer, Roster, Visitor
from paxos_tui.web.visit import Ending, Visit

log: Final = logging.getLogger(__name__)


class Classroom:
    """Gives each visitor one console, while there are places.

    Args:
        course: the lessons.
        source: the folder or the file from which they were read.
        roster: where progress is kept.
        max_visitors: the number of places.
        idle_seconds: the time without a key or a click that frees a place.
    """

    def __init__(
        self, course: Course, source: Path, roster: Roster, max_visitors: int, idle_seconds: float
    ) -> None:
        self.course, self.roster = course, roster
        self.max_visitors, self.idle_seconds = max_visitors, idle_seconds
        self._folder = course.folder.absolute()
        self._source = "." if source.is_dir() else source.name
        self._lessons = {lesson.scenario.id: lesson for lesson in course.lessons}
        self._visits: dict[int, Visit] = {}
        self._attending: set[asyncio.Task[None]] = set()  # also of visits that were replaced
        self._is_open = True
        self._starts = asyncio.Semaphore(os.cpu_count() or 1)

    def has_place_for(self, visitor: Visitor) -> bool:
        """Return whether a visitor may open a console. One who is present keeps their place."""
        return visitor.number in self._visits or len(self._visits) < self.max_visitors

    async def attend(
        self, visitor: Visitor, socket: web.WebSocketResponse, view: View, size: tuple[int, int]
    ) -> None:
        """Run a console on `socket`, in place of the one that the visitor already has."""
        if not (self._is_open and self.has_place_for(visitor)):
            await socket.close(code=Ending.FULL if self._is_open else Ending.STOPPED)
            return
        if earlier := self._visits.get(visitor.number):
            earlier.end(Ending.REPLACED)
        start, record = partial(self._start, visitor, view), partial(self.record, visitor)
        visit = Visit(socket, self._folder, start, record, self.idle_seconds)
        self._visits[visitor.number] = visit
        task = asyncio.create_task(self._serve(visitor, visit, size))
        self._attending.add(task)
        task.add_done_callback(self._attending.discard)
        await task

    async def _serve(self, visitor: Visitor, visit: Visit, size: tuple[int, int]) -> None:
        try:
            ending = await visit.serve(size, self._starts)
        finally:
            if self._visits.get(visitor.number) is visit:
                del self._visits[visitor.number]
        if ending is Ending.FAILED:
            log.error("the console of visitor %d failed", visitor.number)
        elif ending is Ending.MEMORY:
            log.error("the console of visitor %d reached its limit of memory", visitor.number)
        await visit.close()

    async def dismiss(self) -> None:
        """End every visit, admit no more, and wait until their processes are gone."""
        self._is_open = False
        for visit in self._visits.values():
            visit.end(Ending.STOPPED)
        await asyncio.gather(*self._attending, return_exceptions=True)

    def _start(self, visitor: Visitor, view: View) -> Start:
        results = visitor.results_in(self.course)
        last = max(results, key=lambda name: results[name].opened_at, default="")
        return Start(self._source, view, {name: r.status for name, r in results.items()}, last)

    def record(self, visitor: Visitor, event: ProgressEvent) -> bool:
        """Save an event; return whether that worked. The first result or answer stays."""
        if (lesson := self._lessons.get(event.lesson)) is None:
            log.error("the course has changed: restart the server to record %a", event.lesson)
            return False
        result, now = visitor.result_for(self.course, lesson), datetime.now(UTC)
        match event:
            case Opened():
                result.opened_at = now
            case Finished(status="solved"):
                result.solved_at = result.solved_at or now
            case Finished():
                result.watched_at = result.watched_at or now
            case Answered():
                result.answers.setdefault(event.question, Answer(event.choice, event.is_right, now))
        try:
            self.roster.save(visitor)
        except OSError as error:
            log.error("progress cannot be saved in %s: %s", self.roster.folder, error.strerror)
            return False
        return True
