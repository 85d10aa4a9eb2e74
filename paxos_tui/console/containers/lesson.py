"""The panes that a lesson adds to the main screen."""

from typing import TYPE_CHECKING

from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.ladder import LadderPane
from paxos_tui.console.widgets.lesson_pane import CastPane, LessonPane
from paxos_tui.picture.columns import Columns

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonSession, LessonTimeline


class LessonPanes:
    """The text of a lesson, and the nodes before their state is introduced.

    Args:
        ladder: the message log, with which a page shares its lines.
    """

    def __init__(self, ladder: LadderPane) -> None:
        self.text = LessonPane()
        self.cast = CastPane()
        self.hides_log = False  # it is not introduced yet, or a page leaves it no room
        self._ladder = ladder
        self._session: LessonSession | None = None  # the lesson that was entered last

    def enter(self, lesson: LessonTimeline) -> bool:
        """Make `lesson` the current one, and return whether it is new."""
        is_new = lesson.session is not self._session
        self._session = lesson.session
        return is_new

    def show(
        self,
        lesson: LessonTimeline | None,
        spec: ViewSpec,
        columns: Columns,
        *,
        is_ladder_active: bool,
    ) -> None:
        """Update the panes and `hides_log`. A page shrinks while another pane is active."""
        has_log = spec.has_log
        if lesson is not None:
            self.cast.show(lesson.header, spec, columns)
            if spec.has_page and is_ladder_active:
                log_rows = len(lesson.log.shown_lines()) if has_log else 0
                has_log = self.text.show_page(lesson.session, self._page_room(), log_rows)
            else:
                self.text.show_task(lesson.session)
        self.hides_log = not has_log

    def _page_room(self) -> int:
        """Return the lines that all other panes leave to the page and the message log."""
        others = (*self._ladder.siblings, *self.text.siblings)
        around_log = self._ladder.ancestors
        fixed = (pane for pane in others if pane.display and pane not in around_log)
        return self.text.screen.size.height - sum(pane.outer_size.height for pane in fixed)
