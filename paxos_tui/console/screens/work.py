"""Runs long work on a thread, with a progress dialog if it does not finish at once."""

import math
from collections.abc import Callable, Generator, Iterator
from concurrent.futures import CancelledError, Future
from typing import Any, ClassVar, Final

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical

from paxos_engine.progress import unfinished_percent
from paxos_engine.runner import Runner
from paxos_tui.console.screens.prompt import DialogScreen
from paxos_tui.console.widgets.lines import Line
from paxos_tui.console.widgets.progress import MAX_BAR, progress_bar
from paxos_tui.console.widgets.quoting import QuotedText
from paxos_tui.picture.parts import Part
from paxos_tui.text import visible

QUICK_SECONDS: Final = 0.25
"""Work that finishes within this time gets no dialog."""

POLL_SECONDS: Final = 0.05


class Job[T]:
    """A function that runs on its own thread.

    Args:
        text: what is being done; the function may update it.
        work: the function, which gets this job to report its progress to. It may be a
            generator, which lets a browser paint between its steps.
        can_cancel: whether escape cancels it.
        hold_keys: seconds for which even escape waits, because users type ahead.
        ignores_keys: whether other keys do nothing. Otherwise they wait until it has finished.
    """

    def __init__(
        self,
        text: str,
        work: Callable[[Job[T]], T | Generator[None, None, T]],
        *,
        can_cancel: bool = True,
        hold_keys: float = 0.0,
        ignores_keys: bool = False,
    ) -> None:
        self.text = text
        self.ignores_keys = ignores_keys
        self.hold_keys = hold_keys if can_cancel else math.inf
        self.hint = "escape: cancel" if can_cancel else ""
        self.is_cancelled = False
        self.progress = (0, 0)
        self.future: Future[T] = Future()
        self.elapsed: Callable[[], float] = lambda: 0.0  # seconds since the start
        self._work = work
        self._give_way: Callable[[], None] = lambda: None

    def start(self, runner: Runner) -> bool:
        """Start the thread; return whether the work finished within `QUICK_SECONDS`."""
        started = runner.clock()
        self.elapsed = lambda: runner.clock() - started
        self._give_way = runner.give_way
        runner.call_in_steps("paxos-job", self._run(), QUICK_SECONDS)
        return self.future.done()

    def report(self, done: int, total: int) -> None:
        """Record the progress, or raise `CancelledError` if the user has cancelled."""
        self.progress = done, total
        self._give_way()
        if self.is_cancelled:
            raise CancelledError

    def _run(self) -> Iterator[None]:
        try:
            result = self._work(self)
            self.future.set_result((yield from result) if isinstance(result, Generator) else result)
        except Exception as error:
            self.future.set_exception(error)


class WorkScreen(DialogScreen[None]):
    """Shows the progress of a job, and closes when the job has finished."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "cancel", "Cancel"),
        Binding("q", "app.leave", "Quit"),
    ]

    def __init__(self, job: Job[Any]) -> None:
        super().__init__()
        self.job = job
        self._text = QuotedText(visible(job.text, full=True))
        self._bar = Line(id="bar")

    @property
    def holds_keys(self) -> bool:
        """Whether all keys wait for the job's result."""
        return self.job.future.done() or self.job.elapsed() < self.job.hold_keys

    def takes_key(self, key: str) -> bool:
        """Take only keys that stop the job. The rest of a half-lost value would run as keys."""
        return self.job.ignores_keys or key in ("escape", "q")

    def compose(self) -> ComposeResult:
        """Show the text over the progress bar."""
        with Vertical(id="prompt"):
            yield self._text
            yield self._bar

    def on_mount(self) -> None:
        """Start polling the job."""
        self.call_after_refresh(self._poll)
        self.set_interval(POLL_SECONDS, self._poll)

    def on_unmount(self) -> None:
        """Stop the job if the console quits."""
        self.action_cancel()

    def action_cancel(self) -> None:
        """Ask the job to stop."""
        self.job.is_cancelled = True

    def _poll(self) -> None:
        job = self.job
        if job.future.done():
            self.dismiss()
            return
        if (text := visible(job.text, full=True)) != self._text.content:
            self._text.update(text)
        done, total = job.progress
        hint = "stopping" if job.is_cancelled else job.hint
        if self.holds_keys:
            hint = ""
        elapsed = Part(f"{job.elapsed():.0f} s")
        percent = unfinished_percent(done, total)
        bar = [*progress_bar(percent, 100, MAX_BAR), Part(f"  {percent}%")] if total else []
        self._bar.set_parts([elapsed, *bar, Part(f"  {hint}", "dim")])
