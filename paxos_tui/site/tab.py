"""The Python side of a page: takes its requests, and runs one console at a time."""

# The console and the grader take seconds to import, and a worker may need only one of them.
# ruff: noqa: PLC0415

import asyncio
import gc
import json
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

from paxos_engine.trace.store.quota import QUOTA, VISITOR_BYTES
from paxos_tui.startup import importing

with importing():
    import msgspec

    from paxos_engine.lessons.catalog import BUILT_IN, read_course
    from paxos_tui.site.messages import Opening
    from paxos_tui.text import sentence, visible, with_full_stop

if TYPE_CHECKING:
    from paxos_tui.grade_report.report import GradeReport
    from paxos_tui.site.console import SiteApp
    from paxos_tui.timeline.timeline import Timeline


class Tab:
    """Serves one page. `post` passes a message to it, and `course` is a path or ""."""

    def __init__(self, post: Callable[[str], None], course: str) -> None:
        self._post = post
        self._course = Path(course) if course else BUILT_IN
        self._size = (80, 24)
        self._is_hidden = False
        self._shows_text = False
        self._app: SiteApp | None = None
        self._report: GradeReport | None = None
        self._file: Timeline | None = None  # read, but not opened yet
        self._next: tuple[Opening, Timeline | None] | None = None
        self._showing: asyncio.Task[None] | None = None

    def send(self, kind: str, content: object) -> None:
        """Pass a message to the page."""
        self._post(json.dumps([kind, content], default=msgspec.to_builtins))

    def receive(self, message: str) -> None:
        """Take a message from the page."""
        page = self._app and self._app.page
        match json.loads(message):
            case ["keys", keys] if page:
                page.feed(keys)
            case ["resize", [columns, rows]]:
                self._size = columns, rows
                if page:
                    page.resize(columns, rows)
            case ["hidden", is_hidden]:
                self._set_hidden(is_hidden)
            case ["shows_text", shows_text]:
                self._leave_text_to_page(is_left=shows_text)
            case ["statuses", statuses] if self._app is not None:
                self._app.progress.merge(statuses)
            case ["proceed", _] if self._app is not None:
                self._app.call_later(self._app.proceed_in_guide)
            case ["log", _] if self._app is not None:
                self._app.call_later(self._app.report_log)
            case ["read", names]:
                self.send("read", [names, self._read(names)])
            case ["open", opening]:
                self._open(msgspec.convert(opening, Opening))
            case ["grade" | "level" as request, source]:
                from paxos_tui.site.grading import grade

                gc.set_threshold(50_000)
                self._report = grade(source, self.send, with_level=request == "level")

    def _set_hidden(self, is_hidden: bool) -> None:
        self._is_hidden = is_hidden
        if self._app is not None:
            self._app.set_hidden(is_hidden)

    def _leave_text_to_page(self, *, is_left: bool) -> None:
        self._shows_text = is_left
        if self._app is not None:
            self._app.leave_text_to_page(is_left=is_left)

    def _read(self, names: list[str]) -> str:
        """Read files of the working directory for the view "file"; return their fault, or ""."""
        with importing():
            from paxos_tui.site.console import file_timeline
        self._file = None
        try:
            self._file = file_timeline([Path(name).absolute() for name in names])
        except (ValueError, OSError) as error:
            reason = str(error).replace(f"{Path.cwd()}/", "")  # the worker's own folder
            return visible(with_full_stop(reason), full=True)
        return ""

    def _open(self, opening: Opening) -> None:
        self._next = opening, self._file if opening.view == "file" else None
        self._file = None
        if self._app is not None:
            self._app.request_exit(0)
        if self._showing is None or self._showing.done():
            self._showing = asyncio.ensure_future(self._show_views())

    async def _show_views(self) -> None:
        try:
            while (view := self._next) is not None:
                self._next = None
                self._app = self._console(*view)
                if self._app is not None:
                    self._app.set_hidden(self._is_hidden)
                    self._app.leave_text_to_page(is_left=self._shows_text)
                    await self._app.run_async(size=self._size)
                    self._app = None
                    if self._next is None:
                        self.send("closed", None)
                    gc.unfreeze()  # or the console that has closed would stay in memory
                    gc.collect()
        except Exception:
            self.send("failed", traceback.format_exc())

    def _console(self, opening: Opening, timeline: Timeline | None) -> SiteApp | None:
        with importing():
            from paxos_tui.console.garbage import configure_process
            from paxos_tui.console.textual_private.compositor import paint_without_delay
            from paxos_tui.site.console import SiteApp
        QUOTA.total_bytes = VISITOR_BYTES
        configure_process()
        paint_without_delay()
        report = self._report
        try:
            if opening.view == "counterexample" and report and report.narration:
                from paxos_tui.timeline.graded import counterexample_timeline

                timeline = counterexample_timeline(report.program, report.narration, report.summary)
            return SiteApp(opening, read_course(self._course), self.send, timeline)
        except (ValueError, OSError) as error:
            self.send("refused", visible(sentence(error), full=True))
            return None
