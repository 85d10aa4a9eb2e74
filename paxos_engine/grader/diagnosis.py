"""Says what is missing in a stuck story, and which line is to blame."""

from __future__ import annotations

import re
from itertools import pairwise
from typing import Final

from paxos_engine.grader.evidence import Cause, Evidence, Sent, lines_of, message_name
from paxos_engine.grader.steps import TIMEOUT, method_name, number_text
from paxos_engine.grader.story import MAX_DELIVERIES, Story
from paxos_engine.grader.trail import Point, Trail, last_test, number_test, occurrences, quorum_test
from paxos_engine.trace.wording import listed

_MESSAGE: Final = re.compile(r"prepare|promise|accept|learn|nack|[(\[{]|^'[XYZ]'$", re.IGNORECASE)
"""What a returned value looks like if it was meant as a message."""


def stuck_cause(evidence: Evidence, story: Story) -> Cause:
    """Return the first stall of those that last: an early attempt may be refused with reason."""
    end = len(evidence.played) + 1
    begins = [n for n in range(len(story.moves) + 1, end) if evidence.move(n).message == TIMEOUT]
    attempts = [range(a, b) for a, b in pairwise([*begins, end])]
    attempt = attempts.pop()
    stall = _stall(evidence, attempt)
    while attempts:
        earlier = _stall(evidence, attempts[-1])
        has_given_up = stall.kind == "silent" and earlier.kind == "no learn"
        if earlier.kind != stall.kind and not has_given_up:
            break
        stall, attempt = earlier, attempts.pop()
    return _with_line(evidence, stall, attempt)


def _stall(evidence: Evidence, attempt: range) -> Cause:
    """Return where an attempt stops short. Attempts that stop in the same way share a `kind`."""
    proposer = evidence.move(attempt[0]).node
    requests = _sent(evidence, attempt, "accept") or _sent(evidence, attempt, "prepare")
    if not requests:
        return Cause(attempt[0], "silent", f"{proposer} sends nothing when it times out", ())
    # The last requests of an attempt that was cut off have not arrived.
    request = requests[0 if len(attempt) >= MAX_DELIVERIES else -1].message
    kind, number = request[:2]
    answer = ("accepted" if kind == "accept" else "promise", number)
    for n in attempt:
        move, _, step, _ = evidence.played[n - 1]
        answers = [message[:2] for message, _ in step.sent]
        if move.message == request and answer not in answers:
            text = f"{move.node} does not answer {message_name(request)}"
            if ("nack", number) in answers:
                text = f"{move.node} refuses {message_name(request)}"
            elif answers:
                text = (
                    f"{move.node} answers {message_name(request)} with {message_name(answers[0])}"
                )
            said = [s for s in evidence.sent("promise", "accepted", node=move.node) if s.step < n]
            is_refusal = kind == "accept" and (
                answers == [("nack", number)] or _ignores(evidence, n)
            )
            if is_refusal and said and max(each.message[1] for each in said) == number:
                text += f", although it has promised exactly {number_text(number)}"
            return Cause(n, f"{kind} refused", text, ())
    heard = {n: evidence.move(n).sender for n in attempt if evidence.move(n).message[:2] == answer}
    senders = sorted({*heard.values()})
    if len(senders) < len({evidence.move(n).node for n in attempt}) - 1:
        return Cause(attempt[0], "endless", f"{proposer} begins an exchange that does not end", ())
    missing = "does not call node.learn" if kind == "accept" else "sends no accept"
    text = f"{proposer} has got {message_name(answer)} from {listed(senders)}, a majority"
    return Cause(
        max(heard), f"no {'learn' if kind == 'accept' else 'accept'}", f"{text}, but {missing}", ()
    )


def _ignores(evidence: Evidence, step: int) -> bool:
    _, before, done, _ = evidence.played[step - 1]
    return not done.sent and done.after == before


def _sent(evidence: Evidence, steps: range, *kinds: str) -> list[Sent]:
    return [each for each in evidence.sent(*kinds) if each.step in steps]


def _trail(evidence: Evidence, step: int) -> Trail:
    """Return the trail of a step's node, without the thousands of steps that may follow."""
    played = evidence.played[:step]
    return Trail(evidence.program, played, evidence.move(step).node, evidence.acceptors)


def _with_line(evidence: Evidence, stall: Cause, attempt: range) -> Cause:
    move, before, step, _ = evidence.played[stall.step - 1]
    trail = _trail(evidence, stall.step)
    points = trail.of(stall.step)
    if not step.sent and _MESSAGE.search(result := evidence.program.returned(before, move.input)):
        text = (
            f"{stall.text}: {method_name(move.input)} returns {result:.60}, but a message"
            " leaves only through a method of node"
        )
        returns = [point for point in points if point.before.depth == 1][-1:]
        return Cause(stall.step, "returned", text, lines_of(*returns))
    if stall.kind == "prepare refused" and (cause := _low_number(evidence, stall, attempt)):
        return cause
    sends, test = [line for _, line in step.sent], last_test(points)
    if stall.kind.endswith("refused"):
        if any(message[0] != "nack" for message, _ in step.sent):
            return stall._replace(lines=lines_of(*sends))
        test = number_test(points[::-1], move.message[1]) or test
    # A test that was passed is not what has stopped it.
    if test and not step.sent and any(p.changed for p in points if p.index > test.index):
        test = None
    if test and test is quorum_test(points) and test.after.result == "True":
        test = trail.caller(points[-1])
    quorum = quorum_test(points) if stall.kind.startswith("no ") else None
    if quorum and test and quorum.line == test.line and not quorum.statement.calculates:
        for number, line, value in trail.thresholds(quorum):
            if value > evidence.majority:
                text = f"{stall.text}, since it waits for {value:g}"
                return Cause(number or stall.step, "large quorum", text, lines_of(line, quorum))
    if test and (cause := _behind_test(evidence, stall, attempt, trail, test)):
        return cause
    return stall._replace(lines=lines_of(test, *sends) or lines_of(*points[-1:]))


def _behind_test(
    evidence: Evidence, stall: Cause, attempt: range, trail: Trail, test: Point
) -> Cause | None:
    """Return a better suspect than the test that has stopped a proposer, if there is one."""
    if stall.kind.startswith("no ") and (cause := _leftover(evidence, stall, attempt, trail, test)):
        return cause
    # A helper that has served another line well is a poor suspect.
    if stall.kind in ("silent", "no learn") and trail.is_shared(test):
        return stall._replace(lines=lines_of(trail.caller(test), test))
    return _given_up(evidence, stall, trail, test) if stall.kind == "silent" else None


def _given_up(evidence: Evidence, stall: Cause, trail: Trail, test: Point) -> Cause | None:
    """Blame the handling of a nack, if that has set all that keeps a proposer silent."""
    if re.search(r" (in|or|and) ", test.statement.code):
        return None
    for name in test.statement.reads:
        writer = trail.writer(test, name) if name[0] == "." else None
        if writer and writer.step and evidence.move(writer.step).message[0] == "nack":
            text = f"{stall.text}, since the nack in step {writer.step} has set self{name}"
            text += f" to {test.text(name):.40}"
            return Cause(writer.step, "gives up", text, lines_of(writer, test))
    return None


def _leftover(
    evidence: Evidence, stall: Cause, attempt: range, trail: Trail, test: Point
) -> Cause | None:
    """Blame the start of an attempt if what stops it was set by an answer to an earlier one."""
    for prepare in _sent(evidence, attempt, "prepare")[-1:]:
        for name in test.statement.reads:
            writer = trail.writer(test, name)
            if writer and 0 < writer.step < prepare.step and evidence.move(writer.step).sender:
                text = f"{stall.text}, since self{name} is still {test.text(name):.40}"
                text += f" from step {writer.step}"
                old = number_text(evidence.move(writer.step).message[1])
                if test.text(name).startswith(("{", "[")) and occurrences(old, test.text(name)):
                    # What is filed by number needs no reset, but a test of the number.
                    return stall._replace(text=text, lines=lines_of(test, prepare, writer))
                return Cause(prepare.step, "not reset", text, lines_of(prepare, test, writer))
    return None


def _low_number(evidence: Evidence, stall: Cause, attempt: range) -> Cause | None:
    """Blame the proposer if even its last number is not above what the acceptor has promised."""
    acceptor, proposer, request = evidence.move(stall.step)
    prepares = evidence.sent("prepare", node=proposer)
    said = [s.message[1] for s in evidence.sent("promise", "accepted", node=acceptor)]
    if not said or max(said) < prepares[-1].message[1]:
        return None
    prepare = next(each for each in _sent(evidence, attempt, "prepare") if each.message == request)
    origin = _trail(evidence, prepare.step).number_origin(prepare.step, request)
    text = (
        f"{proposer} never gets above {number_text(max(said))}, which {acceptor} has promised:"
        f" its last attempt has the number {number_text(prepares[-1].message[1])}"
    )
    return Cause(prepare.step, "low number", text, lines_of(origin, prepare))
