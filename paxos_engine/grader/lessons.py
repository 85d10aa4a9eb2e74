"""The lesson of the built-in course that explains each mistake.

Numbers and titles are repeated here, so that a process that grades need not load the course.
"""

from typing import Final, NamedTuple

from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.cited_rules import CitedRule, CodeRule, LogRule
from paxos_engine.grader.counterexample import rank_of
from paxos_engine.grader.messages import NO_OP, TIMEOUT
from paxos_engine.grader.narration import Focus, Narration
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.steps import ACCEPTOR


class CitedLesson(NamedTuple):
    """A lesson, with the `rules` that it states, and `kinds` of cause that it is about.

    A kind counts before a rule, since the report on a log cites the rule that is broken in the end.
    """

    label: str
    id: str
    title: str
    rules: tuple[CitedRule, ...] = ()
    kinds: tuple[str, ...] = ()


LESSONS: Final = (
    CitedLesson("1", "two-phases", "Agree on one value", rules=(LogRule.VOTES,)),
    CitedLesson("2", "majority", "A majority is enough", kinds=("large quorum",)),
    CitedLesson(
        "3",
        "overlap",
        "Less than a majority",
        rules=(Rule.LEARNS_CHOSEN, CodeRule.MAJORITY_PROMISES, CodeRule.MAJORITY_VOTES),
        kinds=("small quorum", "no quorum", "other answer"),
    ),
    CitedLesson(
        "4",
        "adopt",
        "A second leader",
        rules=(Rule.HIDES_NO_VOTE, Rule.TRUE_REPORT, CodeRule.REPORTS_HIGHEST),
        kinds=("report ignored", "wrong value learned"),
    ),
    CitedLesson(
        "5",
        "replace",
        "Accepted is not chosen",
        rules=(Rule.REQUESTED_VALUE, LogRule.REQUESTED_COMMAND, CodeRule.VOTES_AGAIN),
        kinds=("none proposed",),
    ),
    CitedLesson("6", "highest", "Two reports", rules=(Rule.ALLOWED_VALUE, CodeRule.TAKES_HIGHEST)),
    CitedLesson("7", "stale-accept", "A message from the past", rules=(Rule.KEEPS_PROMISE,)),
    CitedLesson(
        "7b",
        "vote-promises",
        "A vote is a promise too",
        rules=(CodeRule.VOTE_PROMISES,),
        kinds=("vote is no promise",),
    ),
    CitedLesson(
        "8", "disk", "A forgotten promise", rules=(CodeRule.SAVES_PROMISE, CodeRule.SAVES_VOTE)
    ),
    CitedLesson(
        "9",
        "duplicate",
        "A repeated message",
        rules=(Rule.PROMISES_AS_ASKED, CodeRule.COUNTS_ONCE, CodeRule.COUNTS_BY_NUMBER),
        kinds=(
            "repeated promise",
            "repeated vote",
            "stale promise",
            "stale vote",
            "kept promise",
            "kept vote",
            "not counted",
        ),
    ),
    CitedLesson(
        "10",
        "restart",
        "A number used twice",
        rules=(
            Rule.ONE_VALUE,
            Rule.OWN_NUMBERS,
            CodeRule.SAVES_NUMBER,
            CodeRule.SAVES_PROPOSAL,
            LogRule.ONE_COMMAND,
            LogRule.OWN_NUMBERS,
        ),
    ),
    CitedLesson(
        "11",
        "duel",
        "Duelling leaders",
        rules=(LogRule.OUTBIDS,),
        kinds=("low number", "gives up", "not reset"),
    ),
    CitedLesson(
        "12", "commands", "Many decisions", rules=(LogRule.APPLIES_CHOSEN, LogRule.PROPOSES)
    ),
    CitedLesson("13", "log", "Commands in order", rules=(LogRule.IN_ORDER, LogRule.APPLIES_ALL)),
    CitedLesson(
        "14", "gap", "Fill a gap", rules=(LogRule.FREE_SLOT, LogRule.SKIPS_NO_OPS, LogRule.FINISHES)
    ),
    CitedLesson("15", "no-op", "Why a no-op is safe", rules=(LogRule.ALLOWED_COMMAND,)),
    CitedLesson("16", "retry", "Pay only once", rules=(LogRule.APPLIES_ONCE,)),
)

_BY_ID: Final = {lesson.id: lesson for lesson in LESSONS}

_LOST_IN_CRASH: Final = ("forgotten", "not saved", "saved late", "saved early", "not restored")
"""The kinds of cause that blame a save or a restart."""


def lesson_for(narration: Narration) -> CitedLesson | None:
    """Return the lesson about a fault's cause. An error that breaks no rule of Paxos has none."""
    focus = narration.focus
    is_stuck = narration.counterexample.fault is Fault.STUCK
    if is_stuck and (name := _lesson_about_stall(narration)):
        return _BY_ID[name]
    breached = narration.breach.rule if narration.breach else None
    rule = _rule_about_crashes(focus) or focus.rule or breached
    by_kind = [lesson for lesson in LESSONS if focus.kind in lesson.kinds]
    by_rule = [lesson for lesson in LESSONS if rule in lesson.rules]
    if fitting := by_kind or by_rule:
        return fitting[0]
    # Any other stall lacks a message of the two phases.
    return _BY_ID["two-phases"] if is_stuck else None


def _lesson_about_stall(narration: Narration) -> str:
    """Return the id of the lesson about what has come before a stall, or "".

    A counterexample has no needless steps, so an earlier attempt in it has a part in the stall.
    """
    focus = narration.focus
    *earlier, last = (
        move.message for move in narration.moves[: focus.step] if move.node == focus.node
    )
    match focus.kind:
        case "silent" if TIMEOUT in earlier:
            return "duel"
        case "prepare refused" if any(message.has_number for message in earlier):
            return "adopt"
        case "no accept" if any(message.reports_vote for message in (*earlier, last)):
            return "adopt"
        case "not applied":
            return _lesson_about_next_slot(narration)
    return ""


def _lesson_about_next_slot(narration: Narration) -> str:
    """Return the id of the lesson about the no-op or repeat that has stopped a leader, or ""."""
    applied = narration.applied[narration.focus.node]
    log = [chosen[0] if chosen else "" for chosen in narration.slots.values()]
    rest = log[log.index(applied[-1]) + 1 :] if applied else log
    if rest[:1] == [NO_OP]:
        return "gap"
    return "retry" if rest and rest[0] in applied else ""


def _rule_about_crashes(focus: Focus) -> CodeRule | None:
    """Return what has to survive a crash, if a save or a restart is the cause.

    The node may go on to break any other rule, but that rule's lesson would not help.
    """
    is_lost = focus.kind in _LOST_IN_CRASH
    if rank_of(focus.node) == ACCEPTOR:
        return CodeRule.SAVES_PROMISE if is_lost or focus.method == "__init__" else None
    return CodeRule.SAVES_NUMBER if is_lost else None
