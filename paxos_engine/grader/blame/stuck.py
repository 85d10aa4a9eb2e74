"""Says what is missing in a stuck counterexample, and which line is to blame."""

import re
from itertools import chain, pairwise, product
from typing import Final

from paxos_engine.grader.blame.evidence import Cause, Evidence, Sent, lines_of, message_name
from paxos_engine.grader.blame.execution_trace import (
    ExecutionTrace,
    Point,
    changed_by,
    last_test,
    number_test,
    occurrences,
    quorum_test,
)
from paxos_engine.grader.blame.leftovers import leftovers, missing_reset
from paxos_engine.grader.blame.statements import is_attribute
from paxos_engine.grader.cited_rules import CodeRule
from paxos_engine.grader.counterexample import MAX_DELIVERIES, Counterexample, rank_of
from paxos_engine.grader.messages import (
    TIMEOUT,
    Kind,
    Message,
    answer_input,
    method_name,
    number_text,
)
from paxos_engine.grader.steps import Step, acceptor_names
from paxos_engine.trace.wording import listed

_MESSAGE: Final = re.compile(r"prepare|promise|accept|learn|nack|[(\[{]|^'[XYZ]'$", re.IGNORECASE)
"""What a returned value looks like if it was meant as a message."""


def stuck_cause(evidence: Evidence, counterexample: Counterexample) -> Cause:
    """Return where the attempts begin to stall in the way that the last one does.

    Earlier attempts may stall for a good reason, such as a number that is still too low.
    """
    end = len(evidence.played) + 1
    begins = [
        step
        for step in range(len(counterexample.moves) + 1, end)
        if evidence.move(step).message == TIMEOUT
    ]
    attempts = [range(begin, stop) for begin, stop in pairwise([*begins, end])]
    attempt = attempts.pop()
    stall = _stall(evidence, attempt)
    while attempts:
        earlier = _stall(evidence, attempts[-1])
        has_given_up = stall.kind == "silent" and earlier.kind == "no learn"
        if earlier.kind != stall.kind and not has_given_up:
            break
        stall = earlier
        attempt = attempts.pop()
    return _with_line(evidence, stall, attempt)


def _stall(evidence: Evidence, attempt: range) -> Cause:
    """Return where an attempt stops short. Attempts that stop in the same way share a `kind`."""
    proposer = evidence.move(attempt[0]).node
    requests = _sent(evidence, attempt, "accept") or _sent(evidence, attempt, "prepare")
    if not requests:
        return Cause(attempt[0], "silent", f"{proposer} sends nothing when it times out", ())
    # The last requests of an attempt that was cut off have not arrived.
    request = requests[0 if len(attempt) >= MAX_DELIVERIES else -1].message
    kind = request.kind
    number = request.number
    asked = message_name(request)
    answer = Message("accepted" if kind == "accept" else "promise", number)
    for count in attempt:
        move, _, step, _ = evidence.played[count - 1]
        answers = step.messages
        if move.message == request and not any(map(answer.is_like, answers)):
            text = f"{move.node} does not answer {asked}"
            if any(message.matches("nack", number) for message in answers):
                text = f"{move.node} refuses {asked}"
            elif answers:
                text = f"{move.node} answers {asked} with {message_name(answers[0])}"
            return Cause(count, f"{kind} refused", text, ())
    heard = {
        step: evidence.move(step).sender
        for step in attempt
        if answer.is_like(evidence.move(step).message)
    }
    senders = sorted(set(heard.values()))
    if len(senders) < len({evidence.move(step).node for step in attempt}) - 1:
        return Cause(attempt[0], "endless", f"{proposer} begins an exchange that does not end", ())
    stall = "no learn" if kind == "accept" else "no accept"
    missing = f"does not call node.{evidence.learn}" if kind == "accept" else "sends no accept"
    text = f"{proposer} has got {message_name(answer)} from {listed(senders)}, a majority"
    return Cause(max(heard), stall, f"{text}, but {missing}", ())


def _ignores(evidence: Evidence, step: int) -> bool:
    _, before, done, _ = evidence.played[step - 1]
    return not done.sent and done.after == before


def _sent(evidence: Evidence, steps: range, *kinds: Kind) -> list[Sent]:
    return [sent for sent in evidence.sent(*kinds) if sent.step in steps]


def _trace(evidence: Evidence, step: int) -> ExecutionTrace:
    """Return the trace of a step's node, without the thousands of steps that may follow."""
    played = evidence.played[:step]
    return ExecutionTrace(evidence.program, played, evidence.move(step).node, evidence.acceptors)


def _with_line(evidence: Evidence, stall: Cause, attempt: range) -> Cause:
    move, before, step, _ = evidence.played[stall.step - 1]
    trace = _trace(evidence, stall.step)
    points = trace.of(stall.step)
    if not step.sent and _MESSAGE.search(result := evidence.program.returned(before, move.input)):
        text = (
            f"{stall.text}: {method_name(move.input)} returns {result:.60}, but a message"
            " leaves only through a method of node"
        )
        returns = [point for point in points if point.before.depth == 1][-1:]
        return Cause(stall.step, "returned", text, lines_of(*returns))
    if stall.kind in ("prepare refused", "accept refused"):
        return _refusal(evidence, stall, attempt, trace)
    sends = [line for _, line in step.sent]
    test = last_test(points)
    # A test that was passed is not what has stopped it.
    if (
        test
        and not step.sent
        and any(point.changed for point in points if point.index > test.index)
    ):
        test = None
    if test and test is quorum_test(points) and test.after.result == "True":
        test = trace.caller(points[-1])
    quorum = quorum_test(points) if stall.kind in ("no accept", "no learn") else None
    if quorum and test and quorum.line == test.line and not quorum.statement.calculates:
        for number, line, value in trace.thresholds(quorum):
            if value > evidence.majority:
                text = f"{stall.text}, since it waits for {value:g}"
                return Cause(number or stall.step, "large quorum", text, lines_of(line, quorum))
    if stall.kind in ("no accept", "no learn"):
        cause = _leftover(evidence, stall, attempt, trace, test)
        if cause := cause or _uncounted(evidence, stall, attempt, trace):
            return cause
        stall = _with_awaited_answers(evidence, stall, attempt)
    if stall.kind == "large quorum" and quorum and test and trace.is_flag_of(test, quorum):
        return stall._replace(lines=lines_of(quorum, test))
    if test and (cause := _behind_test(evidence, stall, trace, test)):
        return cause
    return stall._replace(lines=lines_of(test, *sends) or lines_of(*points[-1:]))


def _with_awaited_answers(evidence: Evidence, stall: Cause, attempt: range) -> Cause:
    """Call a stall a large quorum if the proposer goes on once more acceptors answer."""
    program = evidence.program
    (node, _, answer), _, step, _ = evidence.played[stall.step - 1]
    running = {evidence.move(count).node for count in attempt}
    absent = [name for name in acceptor_names(evidence.acceptors) if name not in running]
    next_kind = "accept" if answer.kind == "promise" else "learn"

    def goes_on(step: Step) -> bool:
        # The leader of a log proposes only when it has a command.
        requests = [program.step(step.after, given) for given in program.requests(rank_of(node))]
        sent = chain(step.messages, *(request.messages for request in requests))
        return any(message.kind == next_kind for message in sent)

    if goes_on(step):
        return stall
    for count, acceptor in enumerate(absent, 1):
        step = program.step(step.after, answer_input(acceptor, answer))
        if goes_on(step):
            text = f"{stall.text} until it hears from {listed(absent[:count])} too"
            return stall._replace(kind="large quorum", text=text)
    return stall


def _refusal(evidence: Evidence, stall: Cause, attempt: range, trace: ExecutionTrace) -> Cause:
    """Blame an acceptor that turns a request down, unless the proposer's number is at fault."""
    move, _, step, _ = evidence.played[stall.step - 1]
    if move.message.kind == "prepare":
        cause = _low_number(evidence, stall, attempt)
    else:
        cause = _unprepared(evidence, stall, attempt) or _bound_by_vote(evidence, stall, trace)
    if cause:
        return cause
    points = trace.of(stall.step)
    sends = [line for _, line in step.sent]
    if any(message.kind != "nack" for message, _ in step.sent):
        return stall._replace(lines=lines_of(*sends))
    test = number_test(points[::-1], move.message.number) or last_test(points)
    if test and not sends and any(point.changed for point in points if point.index > test.index):
        test = None  # it was passed
    lines = lines_of(test, *sends) or lines_of(*points[-1:])
    return _with_promise(evidence, stall)._replace(lines=lines)


def _unprepared(evidence: Evidence, stall: Cause, attempt: range) -> Cause | None:
    """Blame the proposer if its accept has another number than its prepare."""
    request = evidence.move(stall.step).message
    numbers = [sent.message.number for sent in _sent(evidence, attempt, "prepare")]
    if not numbers or request.number in numbers:
        return None
    accept = next(sent for sent in _sent(evidence, attempt, "accept") if sent.message == request)
    origin = _trace(evidence, accept.step).number_origin(accept.step, request)
    text = f"{accept.node} has prepared {number_text(numbers[-1])}, but sends"
    text += f" {message_name(request)}, so {stall.text}"
    return Cause(accept.step, "other number", text, lines_of(origin, accept))


def _uncounted(
    evidence: Evidence, stall: Cause, attempt: range, trace: ExecutionTrace
) -> Cause | None:
    """Blame a statement that notes the answers of two acceptors as if they were one."""
    node, _, answer = evidence.move(stall.step)
    steps = evidence.steps(node, attempt[0], stall.step, answer.kind)
    for earlier, step in pairwise(
        arrival for arrival in steps if evidence.move(arrival).message.number == answer.number
    ):
        sender = evidence.move(step).sender
        test = quorum_test(trace.of(step))
        recorder = trace.recorder(earlier, trace.inputs(test))
        for point in trace.of(step):
            is_again = recorder is None or point.statement is recorder.statement
            is_counted = point.statement.writes & set(trace.inputs(test))
            if (
                is_again
                and is_counted
                and not point.changed
                and is_counted.isdisjoint(changed_by(trace.with_calls(point)))
                and sender != evidence.move(earlier).sender
            ):
                text = f"{stall.text}, since the answer of {sender} adds nothing to its count"
                is_told = repr(sender) in point.before.variables.values()
                lines = lines_of(point if is_told else trace.caller(point), point, test)
                return Cause(step, "not counted", text, lines)
    return None


def _bound_by_vote(evidence: Evidence, stall: Cause, trace: ExecutionTrace) -> Cause | None:
    """Blame the test of an earlier vote, if the acceptor would accept without its votes."""
    node, _, request = evidence.move(stall.step)
    votes = [sent for sent in evidence.sent("accepted", node=node) if sent.step < stall.step]
    vote = Sent(stall.step, node, request._replace(kind="accepted"), 0)
    if not votes or vote.message not in evidence.without(vote, [earlier.step for earlier in votes]):
        return None
    latest = votes[-1].message
    text = (
        f"{stall.text}, because it has accepted {latest.value} under {number_text(latest.number)}"
    )
    text += f" in step {votes[-1].step}"
    points = trace.of(stall.step)
    noted: set[str] = set()
    for earlier in votes:
        noted |= changed_by(trace.of(earlier.step))
    tests = [point for point in points if point.statement.is_condition]
    readers = (trace.reader(test, noted) for test in tests[::-1])
    lines = lines_of(*readers, last_test(points), *points[-1:])
    return stall._replace(text=text, lines=lines, rule=CodeRule.VOTES_AGAIN)


def _with_promise(evidence: Evidence, stall: Cause) -> Cause:
    """Add that an acceptor has turned down the accept of the very number that it has promised."""
    (node, _, request), _, step, _ = evidence.played[stall.step - 1]
    number = request.number
    said = [
        sent for sent in evidence.sent("promise", "accepted", node=node) if sent.step < stall.step
    ]
    answers = [(message.kind, message.number) for message in step.messages]
    is_refusal = answers == [("nack", number)] or _ignores(evidence, stall.step)
    if (
        request.kind == "accept"
        and is_refusal
        and said
        and max(sent.message.number for sent in said) == number
    ):
        text = f"{stall.text}, although it has promised exactly {number_text(number)}"
        return stall._replace(text=text)
    return stall


def _behind_test(
    evidence: Evidence, stall: Cause, trace: ExecutionTrace, test: Point
) -> Cause | None:
    """Return a better suspect than the test that has stopped a proposer, if there is one."""
    # A helper that has served another line well is a poor suspect.
    if stall.kind in ("silent", "no learn") and trace.is_shared(test):
        return stall._replace(lines=lines_of(trace.caller(test), test))
    return _given_up(evidence, stall, trace, test) if stall.kind == "silent" else None


def _given_up(evidence: Evidence, stall: Cause, trace: ExecutionTrace, test: Point) -> Cause | None:
    """Blame the handling of a nack, if that has set all that keeps a proposer silent."""
    if re.search(r" (in|or|and) ", test.statement.code):
        return None
    for name in test.statement.reads:
        writer = trace.writer(test, name) if is_attribute(name) else None
        if writer and writer.step and evidence.move(writer.step).message.kind == "nack":
            text = f"{stall.text}, since the nack in step {writer.step} has set"
            text += f" {writer.full_name(name)} to {test.text(name):.40}"
            return Cause(writer.step, "gives up", text, lines_of(writer, test))
    return None


def _leftover(
    evidence: Evidence, stall: Cause, attempt: range, trace: ExecutionTrace, last: Point | None
) -> Cause | None:
    """Blame the start of an attempt or of its phase 2, if what stops it is left from before."""
    node, _, answer = evidence.move(stall.step)
    # The last answer may be counted well, after an earlier one was dropped.
    dropped = []
    for step in evidence.steps(node, attempt[0], stall.step, answer.kind):
        if _ignores(evidence, step):
            dropped += [point for point in trace.of(step)[::-1] if point.statement.is_condition]
    begins = [
        sent for sent in _sent(evidence, attempt, "prepare", "accept") if sent.step < stall.step
    ]
    begins = [sent for sent in begins if sent.message.number == answer.number]
    for test, begin in product([*dropped, last] if last else dropped, begins):
        for name, setter in leftovers(evidence, trace, begin).items():
            if trace.reader(test, [name]) is None:
                continue
            value = setter.after.attributes[name[1:]]
            text = f"{stall.text}, since {setter.full_name(name)} is still {value:.40}"
            text += f" from step {setter.step}"
            old = evidence.move(setter.step).message
            is_collection = value.startswith(("{", "["))
            if old.has_number and is_collection and occurrences(number_text(old.number), value):
                # What is filed by number needs no reset, but a test of the number.
                return stall._replace(text=text, lines=lines_of(test, begin, setter))
            lines = lines_of(missing_reset(trace, begin, [name]), begin, test, setter)
            return Cause(begin.step, "not reset", text, lines)
    return None


def _low_number(evidence: Evidence, stall: Cause, attempt: range) -> Cause | None:
    """Blame the proposer if even its last number is not above what the acceptor has promised."""
    acceptor, proposer, request = evidence.move(stall.step)
    prepares = evidence.sent("prepare", node=proposer)
    said = [sent.message.number for sent in evidence.sent("promise", "accepted", node=acceptor)]
    if not said or max(said) < prepares[-1].message.number:
        return None
    prepare = next(sent for sent in _sent(evidence, attempt, "prepare") if sent.message == request)
    origin = _trace(evidence, prepare.step).number_origin(prepare.step, request)
    text = (
        f"{proposer} never gets above {number_text(max(said))}, which {acceptor} has promised:"
        f" its last attempt has the number {number_text(prepares[-1].message.number)}"
    )
    return Cause(prepare.step, "low number", text, lines_of(origin, prepare))
