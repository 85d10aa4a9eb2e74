"""The visitors who are present, and the recording of their progress."""

import asyncio
import logging
import os
from collections.abc import Coroutine
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final

from paxos_engine.lessons.catalog import Course
from paxos_tui.web.connection import Arrival, Connection, Ending
from paxos_tui.web.process import ConsoleProcess
from paxos_tui.web.protocol import Answered, Finished, Opened, ProgressEvent, Start
from paxos_tui.web.roster import Answer, Roster, Visitor
from paxos_tui.web.visit import Visit

log: Final = logging.getLogger(__name__)

RELOAD_SECONDS: Final = 5.0
"""How long a place is safe after its browser has left, so that a reload does not lose it."""


class Classroom:
    """Gives each visitor one console, while there are places.

    When a browser leaves, its place is kept until the idle time is over or somebody needs it.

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
        self.course = course
        self.roster = roster
        self.max_visitors = max_visitors
        self.idle_seconds = idle_seconds
        self._folder = course.folder.absolute()
        self._source = "." if source.is_dir() else source.name
        self._lessons = {lesson.scenario.id: lesson for lesson in course.lessons}
        self._visits: dict[int, Visit] = {}
        self._running: set[asyncio.Task[None]] = set()  # also of visits that were replaced
        self._connections: set[asyncio.Task[None]] = set()
        self._is_open = True
        self._starts = asyncio.Semaphore(os.cpu_count() or 1)

    def enrol(self, name: str) -> Visitor:
        """Add a name to the roster, never at the cost of somebody who has a place."""
        return self.roster.add(name, present=self._visits.keys())

    def has_place_for(self, visitor: Visitor) -> bool:
        """Return whether a visitor has a place, or can get a free one or one that is only kept."""
        return self._has_free_place_for(visitor) or self._longest_absent() is not None

    def _has_free_place_for(self, visitor: Visitor) -> bool:
        return visitor.number in self._visits or len(self._visits) < self.max_visitors

    def _longest_absent(self) -> tuple[float, int] | None:
        """Return since when the oldest kept place has been empty, and its visitor's number."""
        times = ((visit.absent_since, number) for number, visit in self._visits.items())
        return min(((since, number) for since, number in times if since is not None), default=None)

    async def attend(self, visitor: Visitor, connection: Connection) -> None:
        """Show the visitor's console on `connection`, until that is closed."""
        await _track(self._attend(visitor, connection), self._connections)

    async def _attend(self, visitor: Visitor, connection: Connection) -> None:
        if not connection.arrival.is_resuming:
            await self._make_room(visitor)
        found = self._find_visit(visitor, connection.arrival)
        if isinstance(found, Visit):
            await found.attach(connection)
        else:
            connection.end(found)
        await connection.close()

    async def _make_room(self, visitor: Visitor) -> None:
        """If the class is full, free the place that has been kept for the longest time."""
        while not self._has_free_place_for(visitor) and (absent := self._longest_absent()):
            since, number = absent
            wait = since + RELOAD_SECONDS - asyncio.get_running_loop().time()
            if wait > 0:
                await asyncio.sleep(wait)
            else:
                self._visits.pop(number).end(Ending.EXPIRED)

    def _find_visit(self, visitor: Visitor, arrival: Arrival) -> Visit | Ending:
        """Return the visit that a page continues, or a new one, or why there is none."""
        if not self._is_open:
            return Ending.STOPPED
        visit = self._visits.get(visitor.number)
        if visit is not None and not visit.is_over:
            if visit.supersedes(arrival):
                return Ending.REPLACED
            if visit.shows(arrival):
                return visit
            visit.end(Ending.REPLACED)
        elif arrival.is_resuming:
            return Ending.EXPIRED
        elif not self._has_free_place_for(visitor):
            return Ending.FULL
        start = partial(self._start, visitor, arrival)
        record = partial(self.record, visitor)
        visit = Visit(arrival, start, record, self.idle_seconds)
        self._visits[visitor.number] = visit
        _track(self._run(visitor, visit), self._running)
        return visit

    async def _run(self, visitor: Visitor, visit: Visit) -> None:
        try:
            ending = await visit.run(self._starts)
        finally:
            if self._visits.get(visitor.number) is visit:
                del self._visits[visitor.number]
        if ending is Ending.FAILED:
            log.error("the console of visitor %d failed", visitor.number)
        elif ending is Ending.MEMORY:
            log.error("the console of visitor %d reached its limit of memory", visitor.number)

    def sign_out(self, visitor: Visitor) -> None:
        """Free a visitor's place, if they have one."""
        if visit := self._visits.get(visitor.number):
            visit.end(Ending.QUIT)

    async def dismiss(self) -> None:
        """End every visit, admit no more, and wait until their processes and sockets are gone."""
        self._is_open = False
        for visit in self._visits.values():
            visit.end(Ending.STOPPED)
        await asyncio.gather(*self._running, *self._connections, return_exceptions=True)

    async def _start(
        self, visitor: Visitor, arrival: Arrival, size: tuple[int, int]
    ) -> ConsoleProcess:
        results = visitor.results_in(self.course)
        last = max(results, key=lambda name: results[name].opened_at, default="")
        statuses = {name: result.status for name, result in results.items()}
        start = Start(self._source, arrival.view, statuses, last, arrival.lesson)
        return await ConsoleProcess.start(self._folder, start, size, f"visitor {visitor.number}")

    def record(self, visitor: Visitor, event: ProgressEvent) -> bool:
        """Save an event; return whether that worked. The first result or answer stays."""
        if (lesson := self._lessons.get(event.lesson)) is None:
            log.error("the course has changed: restart the server to record %a", event.lesson)
            return False
        result = visitor.result_for(self.course, lesson)
        now = datetime.now(UTC)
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


def _track(work: Coroutine[None, None, None], tasks: set[asyncio.Task[None]]) -> asyncio.Task[None]:
    """Start a task, which stays in `tasks` until it is done."""
    task = asyncio.create_task(work)
    tasks.add(task)
    task.add_done_callback(tasks.discard)
    return task
