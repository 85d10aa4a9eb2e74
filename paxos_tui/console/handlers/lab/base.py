"""Runs the lab's work off the UI thread, and brings the screen up to date afterwards."""

from collections.abc import Callable
from concurrent.futures import CancelledError

from paxos_engine.lab import Lab, LabError
from paxos_engine.scenarios import ScenarioError
from paxos_tui.console.handlers.base import Handler
from paxos_tui.console.screens.work import Job, WorkScreen
from paxos_tui.console.working_folder import FOLDER_DELETED, is_in_deleted_folder
from paxos_tui.text import sentence, visible
from paxos_tui.timeline.lab import LabTimeline, as_lab


class JobHandler(Handler):
    """A handler whose actions may take long."""

    def run[T](self, job: Job[T], then: Callable[[T], None]) -> None:
        """Run `job` and pass its result to `then`, or show why it was refused."""

        def finish(_: object = None) -> None:
            try:
                result = job.future.result()
            except (LabError, ScenarioError) as error:
                self.refuse(sentence(error))
            except FileNotFoundError:
                if not is_in_deleted_folder():
                    raise
                self.refuse(f"A file is out of reach: {FOLDER_DELETED}.")
            except CancelledError:
                self.dialogs.remark("Cancelled.")
            else:
                then(result)

        if job.start(self.viewer.runner):
            finish()
        else:
            self.dialogs.open(WorkScreen(job), finish)

    def refuse(self, reason: str) -> None:
        """Show why an action did nothing."""
        self.dialogs.refuse(visible(reason, full=True))


class LabHandler(JobHandler):
    """A handler that acts on the displayed lab."""

    @property
    def timeline(self) -> LabTimeline:
        """The displayed lab."""
        timeline = as_lab(self.viewer.timeline)
        assert timeline is not None, "these actions are dispatched only in the lab"
        return timeline

    def do(self, *actions: str, then: Callable[[object], None] | None = None) -> None:
        """Make one move at the cursor, with a progress bar if it takes long."""
        self._change(lambda lab, job: lab.do(*actions, progress=job.report), then)

    def change[T](self, work: Callable[[Lab], T], then: Callable[[T], None] | None = None) -> None:
        """Rewind the lab to the cursor, apply `work`, and show the result.

        Args:
            work: changes the lab, on a worker thread. If it raises `LabError`, nothing changes.
            then: gets the result of `work` before the screen is painted.
        """
        self._change(lambda lab, _: work(lab), then)

    def _change[T](
        self, work: Callable[[Lab, Job[T]], T], then: Callable[[T], None] | None
    ) -> None:
        timeline = self.timeline
        timeline.finish_seek()
        timeline.queued_moves.clear()
        lab = timeline.lab
        number = timeline.move_number
        branch = timeline.branch

        def apply(job: Job[T]) -> T:
            try:
                if number < len(lab.moves):
                    lab.rewind(number)
                result = work(lab, job)
                lab.choices()  # cached by the lab; finding the next timer may take a while
            except LabError, CancelledError:
                lab.go_to(timeline.moves)
                raise
            finally:
                timeline.is_busy = False
            return result

        def show(result: T) -> None:
            self.dialogs.clear_status()
            self.main.close_explanation()
            timeline.sync()
            timeline.remark = timeline.remark or lab.outcome
            if timeline.branch != branch and timeline.mentions_branches:
                self.dialogs.show_status(f"This is branch {timeline.branch}. Tab lists them all.")
            if then is not None:
                then(result)
            self.viewer.repaint()

        timeline.is_busy = True
        self.run(Job("Running the nodes.", apply, can_cancel=False), show)

    def select_newest(self, _: object) -> None:
        """Select the row that the last move has added."""
        self.timeline.choices.select(0)
