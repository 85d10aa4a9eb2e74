"""Which panes, columns and keys the console has for a cluster, a recording, a lab or a lesson."""

from collections.abc import Mapping
from enum import Enum, auto
from typing import TYPE_CHECKING, Final, NamedTuple

from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.restrictions import FOREIGN_FAULTS, refusal
from paxos_tui.course.detect import as_lesson
from paxos_tui.picture.timers import has_timers
from paxos_tui.timeline.timeline import Timeline

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonTimeline

SIDE: Final = ("nodes", "node", "log", "gaps", "disks", "clients", "state", "hearts")
"""The side panes. In a narrow terminal the active one replaces the ladder.

The first two share a tab: the panes of all nodes, and the full list of one.
"""

LAB_SIDE: Final = ("branches", *SIDE)
CODE_SIDE: Final = ("code", *LAB_SIDE)

MAX_NODES_WITH_VOTES: Final = 9
"""With more leaders and acceptors, a scenario's rows of votes would be cut beyond reading."""

_OWN_VALUES: Final = "Here each leader has its own value."
_NO_GAPS: Final = "There is only one instance here, so there are no gaps."
_SUBMITS: Final = ("submit.one", "submit.burst", "submit.workload", "submit.rate")
_LESSON_REFUSALS: Final = {
    **dict.fromkeys(_SUBMITS, _OWN_VALUES),
    **dict.fromkeys(("network.make_gap", "network.fill_gaps"), _NO_GAPS),
}
_TEXTBOOK_REFUSALS: Final = {
    **_LESSON_REFUSALS,
    **dict.fromkeys(_SUBMITS, f"{_OWN_VALUES} Press T to let one propose."),
}


class Mode(Enum):
    """A kind of run with keys of its own. Scenarios and read-only consoles count as recordings."""

    CLUSTER = auto()
    RECORDING = auto()
    LAB = auto()


class ViewSpec(NamedTuple):
    """What a view has. The screen, the footer, the palette and the help all follow it."""

    # Keys
    mode: Mode = Mode.CLUSTER
    omitted_keys: frozenset[str] = frozenset()  # not in the footer, or on the first page of help
    refused_moves: Mapping[str, str] = {}  # the reason, by the name of the action
    suggests_moves: bool = True  # in a lesson, the suggested move could lose the task

    # Panes
    side: tuple[str, ...] = SIDE  # the first one begins in front
    untaught_panes: frozenset[str] = frozenset()  # they have no tab, but the menu opens them
    has_welcome: bool = False
    has_progress: bool = False
    has_narration: bool = False
    has_votes: bool = False  # a scenario shows the lab's state rows, not heartbeats and the chart
    has_gaps: bool = True  # a scenario needs the rows of that pane until it has a gap
    has_timers: bool = False  # only slow motion repaints often enough to keep them true
    has_page: bool = False  # of a lesson
    has_task: bool = False  # of a lesson
    has_log: bool = True
    has_table: bool = True
    has_status: bool = True
    has_verdict: bool = True

    # Columns, and the lines at their heads
    has_clients: bool = True  # otherwise each leader wants a value of its own
    has_elections: bool = True
    has_one_instance: bool = False
    has_times: bool = True
    has_phases: bool = True
    has_node_state: bool = True
    has_up_or_down: bool = True  # the line that says whether each node is up
    marks_selection: bool = False  # even before a key or a pane has used the selected node

    @property
    def panes(self) -> tuple[str, ...]:
        """The names of all panes, in tab order."""
        return ("ladder", *(name for name in self.side if name not in SIDE), "instances", *SIDE)

    @property
    def css_classes(self) -> dict[str, bool]:
        """The classes by which the stylesheet lays this view out."""
        return {
            "-lab": self.mode is Mode.LAB,
            "-code": "code" in self.side,
            "-single": self.has_one_instance,
            "-untouched": self.has_welcome,
            "-recorded": self.has_progress,
            "-told": self.has_narration,
            "-votes": self.has_votes,
            "-timers": self.has_timers,
            "-no-gaps": not self.has_gaps,
            "-lesson": self.has_page or self.has_task,
            "-reading": self.has_page,
            "-task": self.has_task,
            "-no-table": not self.has_table,
            "-no-state": not self.has_node_state,
            "-no-up-or-down": not self.has_up_or_down,
        }


def view_spec(timeline: Timeline) -> ViewSpec:
    """Return what the view of `timeline` has at this moment."""
    spec = _lab_spec(timeline) if timeline.takes_moves else _run_spec(timeline)
    if timeline.is_single:
        spec = spec._replace(
            omitted_keys=spec.omitted_keys | {"s", "p"},
            refused_moves=_TEXTBOOK_REFUSALS,
            has_clients=False,
            has_elections=False,
            has_one_instance=True,
        )
    return _narrow_to_lesson(spec, lesson) if (lesson := as_lesson(timeline)) else spec


def _run_spec(timeline: Timeline) -> ViewSpec:
    narrated = timeline.narrated
    view = timeline.latest
    omitted = set() if narrated is not None and narrated.scenario.wrong_rule else {"R"}
    if timeline.is_attached:
        reasons = ((action, refusal(timeline, action.name, action.args)) for action in ACTIONS)
        omitted |= {action.key_label for action, why in reasons if why not in ("", FOREIGN_FAULTS)}
        omitted.add("-")  # it cannot be slowed
    is_used = view.pending or view.answered or view.unknown or view.highest_instance
    is_small = len(timeline.header.leaders) + len(timeline.header.acceptors) <= MAX_NODES_WITH_VOTES
    has_votes = narrated is not None and narrated.scenario.about == "votes" and is_small
    return ViewSpec(
        Mode.CLUSTER if timeline.is_live and not timeline.is_read_only else Mode.RECORDING,
        frozenset(omitted),
        # A real cluster is no place for first experiments.
        has_welcome=timeline.is_live and not (is_used or timeline.is_attached),
        has_progress=timeline.is_recorded,
        has_narration=narrated is not None,
        has_votes=has_votes,
        has_gaps=narrated is None or bool(timeline.view.gap_ranges),
        has_timers=timeline.flight_seconds > 0 and has_timers(view),
    )


def _lab_spec(timeline: Timeline) -> ViewSpec:
    if timeline.rules.is_user_code:
        return ViewSpec(Mode.LAB, side=CODE_SIDE, has_phases=False)
    return ViewSpec(Mode.LAB, side=LAB_SIDE)


def _narrow_to_lesson(spec: ViewSpec, lesson: LessonTimeline) -> ViewSpec:
    """Leave out what the course has not introduced yet."""
    from paxos_engine.scenarios.model import Feature  # noqa: PLC0415 - slow to import

    hidden = lesson.session.hidden
    is_built_in = lesson.session.course.is_built_in
    has_log = Feature.MESSAGE_LOG not in hidden
    is_textbook = spec.has_one_instance
    return spec._replace(
        omitted_keys=spec.omitted_keys | {"R", "B"},
        refused_moves=_LESSON_REFUSALS if is_textbook else {},
        suggests_moves=False,
        untaught_panes=frozenset(("instances", *SIDE) if is_built_in else ()),
        has_page=not lesson.session.can_move,
        has_task=lesson.session.can_move,
        has_log=has_log,
        has_table=not is_textbook and Feature.INSTANCE_TABLE not in hidden,
        # The status of a log names keys that the built-in course does not teach.
        has_status=has_log and (is_textbook or not is_built_in),
        has_verdict=Feature.CHECKER not in hidden,
        has_times=not is_textbook and Feature.INSTANCES not in hidden,
        has_node_state=Feature.NODE_STATE not in hidden,
        has_up_or_down=not is_textbook or any(n.status != "up" for n in lesson.view.nodes.values()),
        marks_selection=Feature.POWER_CUTS not in hidden,
    )
