"""Reuses the first exercise's guess at a cause, if the counterexample stays in the first slot.

The guesses ask what a node would have done without some messages. A leader keeps more from one
attempt to the next than a proposer does, so the answer can mislead. A guess is therefore only given
if the counterexample's own messages bear it out.
"""

from typing import Final

from paxos_engine.grader.alone.rules import FirstBreach, Rule
from paxos_engine.grader.blame.cause import find_cause
from paxos_engine.grader.blame.evidence import Cause, Evidence, Sent
from paxos_engine.grader.blame.execution_trace import Point
from paxos_engine.grader.counterexample import Counterexample, Run
from paxos_engine.grader.log.first_slot import FirstSlot, played_in_slot
from paxos_engine.grader.messages import NO_OP, Kind
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program

_SLOT_CHOICES: Final = ("proposes again", "report ignored", "wrong report", "no quorum")
"""After a request, these kinds of cause mean that the new command got the wrong slot or time."""

_STALE: Final = ("stale promise", "stale vote")
_MISCOUNTS: Final = (
    *_STALE,
    "kept promise",
    "kept vote",
    "repeated promise",
    "repeated vote",
    "other answer",
    "small quorum",
    "no quorum",
)
"""The kinds of cause which say that a leader has gone on with too few answers."""

_WRONG_REPORTS: Final = ("false report", "vote lost", "vote not noted")

_NOT_FOR_LOGS: Final = ("none proposed", "wrong value learned")
"""In a log, `None` is the no-op, and a command comes from a table that many lines may change."""


class _SlotEvidence(Evidence):
    """A counterexample of a log, seen as one of Paxos for one value in the first slot."""

    learn = "apply"
    learns = "applies"

    def ran(self, sent: Sent) -> list[Point]:
        """Return the statements that lead to a message.

        A leader may count its promises long before a request makes it propose. So the statements
        of the last promise that it needed come first.
        """
        points = super().ran(sent)
        if self.move(sent.step).message.kind == "request":
            for step in reversed(self.steps(sent.node, 1, sent.step, "promise")):
                if sent.message not in self.without(sent, [step]):
                    return [*self.trace(sent.node).of(step), *points]
        return points


def first_slot_guess(
    program: Program, counterexample: Counterexample, run: Run, breach: FirstBreach | None
) -> Cause | None:
    """Return the cause that `blame` finds, if it holds. `breach` is the first in the run."""
    if not _stays_in_first_slot(counterexample, run) or (
        counterexample.fault.is_unsafe and breach is None
    ):
        return None
    played = played_in_slot(run.played, 1, with_applied=True)
    evidence = _SlotEvidence(FirstSlot(program), played, counterexample.acceptors)
    cause = find_cause(evidence, counterexample)
    if counterexample.fault is Fault.STUCK:
        # Unlike a proposer, a leader may keep its number at a timeout, and needs a request.
        holds = (
            not _keeps_its_number(evidence, counterexample.lone_proposer)
            and cause.kind != "no accept"
        )
    else:
        holds = _is_borne_out(evidence, cause, breach)
    return cause if holds else None


def _stays_in_first_slot(counterexample: Counterexample, run: Run) -> bool:
    """Return whether a fault could also happen in Paxos for one value."""
    slots = set(run.slots)
    if counterexample.fault is Fault.TWO_COMMANDS:  # an accept that is lost has no part in that
        slots = {move.message.slot for move in run.moves if move.message.kind == "accept"}
    if slots - {1} or counterexample.fault in (Fault.APPLIED_NO_OP, Fault.APPLIED_TWICE):
        return False
    if counterexample.fault is not Fault.STUCK:
        return True
    is_finished = run.log.applied[counterexample.lone_proposer] or run.log.chosen.get(1) == [NO_OP]
    return not is_finished


def _keeps_its_number(evidence: Evidence, leader: str) -> bool:
    """Return whether a leader has sent a prepare, but none since its last timeout."""
    prepares = evidence.sent("prepare", node=leader)
    timeouts = evidence.steps(leader, 1, len(evidence.played), "timeout")
    return bool(prepares) and prepares[-1].step < timeouts[-1]


def _is_borne_out(evidence: Evidence, cause: Cause, breach: FirstBreach | None) -> bool:
    """Return whether the messages show what a guess says has happened."""
    if cause.kind in _NOT_FOR_LOGS:
        return False
    if breach is None:
        return cause.kind not in _WRONG_REPORTS
    if cause.kind in _SLOT_CHOICES and evidence.move(breach.step).message.kind == "request":
        return False
    return cause.kind not in _MISCOUNTS or _has_miscounted(evidence, cause, breach)


def _has_miscounted(evidence: Evidence, cause: Cause, breach: FirstBreach) -> bool:
    """Return whether a leader lacked a majority for its latest proposal when it broke a rule."""
    leader = evidence.move(breach.step).node
    requests = evidence.sent("prepare", "accept", node=leader)
    earlier = [sent for sent in requests if sent.step <= breach.step]
    accepts = [sent.message for sent in earlier if sent.message.kind == "accept"]
    if not accepts or accepts[-1].value != breach.message.value:
        return False  # it may have counted well, and then taken the wrong command
    number = accepts[-1].number
    kind: Kind = "accepted" if breach.rule is Rule.LEARNS_CHOSEN else "promise"
    begin = next(sent.step for sent in earlier if sent.message.number == number)
    answers = [evidence.move(step) for step in evidence.steps(leader, begin, breach.step, kind)]
    senders = {answer.sender for answer in answers if answer.message.number == number}
    has_stale_answer = any(answer.message.number != number for answer in answers)
    return len(senders) < evidence.majority and (has_stale_answer or cause.kind not in _STALE)
