"""Finds out why a proposer has gone on with too few answers."""

from __future__ import annotations

from typing import Final

from paxos_engine.grader.evidence import Cause, Evidence, Sent, lines_of, message_name
from paxos_engine.grader.steps import Number, acceptor_names, number_text
from paxos_engine.grader.trail import Point, is_number, last_test, number_test, quorum_test
from paxos_engine.trace.wording import counted

_ANSWERS: Final = {"accept": ("promise", "promise"), "learn": ("accepted", "vote")}
"""The kind of answer that each action needs, and its name."""

_RULES: Final = {
    "accept": "a majority promises a number before a value is proposed under it",
    "learn": "a majority accepts a value under one number before it is learned",
}


def answers_to(evidence: Evidence, action: Sent, number: Number) -> list[int]:
    """Return the steps in which a proposer got the answers for a number that an action needs."""
    steps = evidence.steps(action.node, 1, action.step, _ANSWERS[action.message[0]][0])
    return [step for step in steps if evidence.move(step).message[1] == number]


def too_few(evidence: Evidence, action: Sent, number: Number) -> Cause:
    """Blame the count or the quorum behind an accept or a `learn` that lacks a majority."""
    node, kind = action.node, action.message[0]
    noun, answers = _ANSWERS[kind][1], answers_to(evidence, action, number)
    senders = [evidence.move(step).sender for step in answers]
    trail, test = evidence.trail(node), quorum_test(evidence.ran(action))
    counters = test.statement.reads if test else []
    does = f"{'proposes' if kind == 'accept' else 'learns'} {action.message[-1]}"
    has = f"only {counted(len({*senders}), noun)}" if senders else f"no {noun}"
    outcome = f"{does} with {has} for {number_text(number)}"
    if evidence.move(action.step).message[0] != _ANSWERS[kind][0]:
        return Cause(action.step, "no quorum", f"{node} {outcome}", lines_of(action), _RULES[kind])
    if cause := stale_answer(evidence, action, number, outcome):
        return cause
    repeats = [step for n, step in enumerate(answers) if senders[n] in senders[:n]]
    if repeats and not _acts(action, evidence.without(action, repeats)):
        sender = evidence.move(repeats[0]).sender
        text = f"{node} counts the {noun} of {sender} twice, so it {outcome}"
        lines = lines_of(trail.recorder(repeats[0], counters), test, action)
        return Cause(repeats[0], f"repeated {noun}", text, lines, "each acceptor counts once")
    if test is None:
        lines = lines_of(last_test(evidence.ran(action)), action)
        return Cause(action.step, "no quorum", f"{node} {outcome}", lines, _RULES[kind])
    if cause := _other_answer(evidence, action, test, senders, outcome):
        return cause
    limits = [] if test.statement.calculates else trail.thresholds(test)
    low = [line for _, line, value in limits if value < evidence.majority]
    text = f"{node} {outcome}, but a majority of {evidence.acceptors} is {evidence.majority}"
    return Cause(action.step, "small quorum", text, lines_of(*low, test, action), _RULES[kind])


def _other_answer(
    evidence: Evidence, action: Sent, test: Point, senders: list[str], outcome: str
) -> Cause | None:
    """Blame another kind of answer, if the proposer counts an acceptor that is no sender."""
    node, kind = action.node, action.message[0]
    for other in acceptor_names(evidence.acceptors):
        if other in senders or (point := _counts(evidence, action, test, other)) is None:
            continue
        text = f"{node} counts {other}, which has sent no such {_ANSWERS[kind][1]}, so it {outcome}"
        # A promise that is left over should have been cleared when the accept was sent.
        accepts = [
            s for s in evidence.sent("accept", node=node) if point.step <= s.step < action.step
        ]
        first = accepts[-1] if accepts else point
        return Cause(first.step, "other answer", text, lines_of(first, point, test), _RULES[kind])
    return None


def _counts(evidence: Evidence, action: Sent, test: Point, acceptor: str) -> Point | None:
    """Return the statement that has put an acceptor into what the test for a quorum counts."""
    names = [n for n in test.statement.reads if n[0] == "." and repr(acceptor) in test.text(n)]
    for point in evidence.trail(action.node).points[: test.index][::-1]:
        if any(name in point.changed and repr(acceptor) not in point.text(name) for name in names):
            return point
    return None


def stale_answer(evidence: Evidence, action: Sent, number: Number, outcome: str) -> Cause | None:
    """Blame an answer for another number, if the proposer would not have acted so without it."""
    node, (kind, noun) = action.node, _ANSWERS[action.message[0]]
    steps = evidence.steps(node, 1, action.step)
    stale = [
        n
        for n in evidence.steps(node, 1, action.step, kind)
        if evidence.move(n).message[1] != number
    ]
    if not stale or action.message in evidence.without(action, stale):
        return None
    needed = [n for n in stale if action.message not in evidence.without(action, [n])]
    step = (needed or stale)[-1]
    _, sender, message = evidence.move(step)
    trail, test = evidence.trail(node), quorum_test(evidence.ran(action))
    recorder = trail.recorder(step, test.statement.reads if test else ())
    answer = f"the {noun} of {sender} for {number_text(message[1])}"
    rule = "an answer counts only for its own number"
    begins = [s for s in evidence.sent("prepare", node=node) if step < s.step <= action.step]
    if begins:
        # Would it count the answer just as well if that came after the new attempt has begun?
        begin, early = begins[-1], [n for n in stale if n < begins[-1].step]
        order = sorted(steps, key=lambda n: (begin.step, 1) if n in early else (n, 0))
        if action.message not in evidence.replay(evidence.played[steps[0] - 1].before, order):
            text = f"{node} keeps {answer} when it sends {message_name(begin.message)}"
            text += f", so it {outcome}"
            return Cause(begin.step, f"kept {noun}", text, lines_of(begin, recorder, action), rule)
    before = [
        point for point in trail.of(step) if recorder is None or point.index <= recorder.index
    ]
    # Some code keeps every answer, and selects those for its number when it counts them.
    selection = number_test(evidence.ran(action), number)
    is_loose = selection is not None and selection.statement.orders and selection is not test
    check = number_test(before, message[1]) or (selection if is_loose else None)
    conditions = [point for point in before if point.statement.is_condition]
    if not check and not any(point.sees(is_number(message[1])) for point in conditions):
        check = next(iter(conditions), None)  # where the test of the number is missing
    lines = lines_of(check, recorder, action)
    return Cause(step, f"stale {noun}", f"{node} counts {answer}, so it {outcome}", lines, rule)


def _acts(action: Sent, sent: list[tuple[object, ...]]) -> bool:
    return any(message[:2] == action.message[:2] for message in sent)
