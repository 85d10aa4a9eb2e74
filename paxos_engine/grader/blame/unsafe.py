"""Finds the cause of an unsafe counterexample, beginning at the step that first breaks a rule."""

import re
from itertools import product
from typing import Final

from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.blame.counting import (
    answers_to,
    counts_forgotten_number,
    keeps_number,
    stale_answer,
    too_few,
)
from paxos_engine.grader.blame.evidence import Cause, Evidence, Sent, lines_of
from paxos_engine.grader.blame.execution_trace import (
    ExecutionTrace,
    Point,
    changed_by,
    changes_of,
    is_number,
    is_object,
    last_test,
    number_test,
    occurrences,
    quorum_test,
    read_by,
)
from paxos_engine.grader.blame.forgetting import failed_restart, forgotten
from paxos_engine.grader.blame.statements import is_attribute
from paxos_engine.grader.cited_rules import CodeRule
from paxos_engine.grader.messages import CRASH, NO_NUMBER, Message, Number, number_text, vote_in
from paxos_engine.grader.steps import VALUES

_ACCEPT: Final = re.compile(r"\.accept\(|getattr\(")
_PLAIN: Final = re.compile(r" (not )?[\w.()]+ [<>]=? [\w.()]+")


def unsafe_cause(evidence: Evidence) -> Cause:
    """Return why a counterexample ends with two chosen values, or with one wrongly learned."""
    found = evidence.rules.first_breach(evidence.played)
    assert found is not None, "a run in which every node keeps the rules is safe"
    step, _, rule, message = found
    wrong = next(
        sent for sent in evidence.sent(message.kind) if (sent.step, sent.message) == (step, message)
    )
    number = message.number
    match rule:
        case Rule.KEEPS_PROMISE:
            promises = evidence.sent("promise", node=wrong.node)
            promise = next(
                sent for sent in promises if evidence.is_below(number, sent.message.number)
            )
            return _broken_promise(evidence, promise, wrong)
        case Rule.HIDES_NO_VOTE:
            votes = _votes_before(evidence, wrong)
            vote = next(
                sent for sent in votes if evidence.rules.hides(message, sent.message.number)
            )
            return _hidden_vote(evidence, vote, wrong)
        case Rule.TRUE_REPORT:
            return _false_report(evidence, wrong)
        case Rule.ONE_VALUE | Rule.OWN_NUMBERS:
            return _one_number(evidence, number)
        case Rule.ALLOWED_VALUE:
            reports = {
                arrival: evidence.origin(arrival) for arrival in answers_to(evidence, wrong, number)
            }
            if len({promise.node for promise in reports.values()}) < evidence.majority:
                return too_few(evidence, wrong, number)
            return _ignored_report(evidence, wrong, reports)
        case Rule.LEARNS_CHOSEN:
            return _wrongly_learned(evidence, wrong)
    text = f"{wrong.node} promises {number_text(number)}, which it was not asked for"
    return Cause(step, "other number", text, lines_of(wrong), rule)


def error_cause(evidence: Evidence) -> Cause:
    """Return the failure in the last step, or the half-true report or reused number behind it."""
    last = len(evidence.played)
    (node, sender, message), _, step, _ = evidence.played[-1]
    failure = Cause(last, "error", step.error, lines_of(step.error_line))
    prepares = evidence.sent("prepare", node=node)
    if evidence.program.fatal:
        return failure
    if not sender or not prepares:
        return failed_restart(evidence, failure) or failure
    for arrival in evidence.steps(node, 1, last, "promise"):
        promise = evidence.origin(arrival)
        for vote in _votes_before(evidence, promise)[-1:]:
            has_number = promise.message.voted == vote.message.number
            has_value = promise.message.value == vote.message.value
            if has_number != has_value:
                return _then_fails(evidence, _hidden_vote(evidence, vote, promise))
    trace = evidence.trace(node)
    is_proposing = any(_ACCEPT.search(point.statement.code) for point in trace.of(last)[-1:])
    if is_proposing and (point := trace.none_origin(last, prepares[-1].step)):
        for arrival in reversed(evidence.steps(node, prepares[-1].step, point.step, "promise")):
            promise = evidence.origin(arrival)
            if promise.message.voted > NO_NUMBER and not promise.message.value:
                return _then_fails(evidence, _false_report(evidence, promise), point)
        text = f"{node} takes None from a promise without a vote, and proposes it"
        return _then_fails(evidence, Cause(point.step, "none proposed", text, lines_of(point)))
    name = number_text(message.number)
    if prepares[-1].message.number != message.number:
        return failure._replace(text=f"{step.error}. This answer is for an earlier number, {name}")
    first = next(sent for sent in prepares if sent.message.number == message.number)
    again = prepares[-1]
    has_asked = any(sent.step >= again.step for sent in evidence.sent("accept", node=node))
    is_old = evidence.origin(last).step < again.step or (
        message.kind == "accepted" and not has_asked
    )
    if is_old and (crashes := evidence.crashes_that_matter(first, again)):
        effect = f"uses {name} again, and gets an old answer"
        return _then_fails(evidence, forgotten(evidence, first, crashes[0], again, effect))
    if crashes := evidence.steps(node, again.step, last, "crash"):
        note = f"This answer is for {name}, from before the crash in step {crashes[0]}"
        return failed_restart(evidence, failure) or failure._replace(text=f"{step.error}. {note}")
    return failure


def _then_fails(evidence: Evidence, cause: Cause, point: Point | None = None) -> Cause:
    """Add the error of the last step, and its line, to an earlier cause."""
    step = evidence.played[-1].step
    text = f"{cause.text}. Step {len(evidence.played)} then fails: {step.error}"
    return cause._replace(text=text, lines=lines_of(*cause.lines, point, step.error_line))


def _wrongly_learned(evidence: Evidence, learn: Sent) -> Cause:
    last = learn.step
    node = learn.node
    value = learn.message.value
    requests = [sent for sent in evidence.sent("prepare", "accept", node=node) if sent.step <= last]
    own = [
        sent for sent in requests if sent.message.kind == "accept" and sent.message.value == value
    ]
    if not requests:
        text = f"{node} {evidence.learns} {value} before it has asked anybody"
        return Cause(last, "no votes", text, lines_of(learn), Rule.LEARNS_CHOSEN)
    number = (own or requests)[-1].message.number
    _, _, trigger = evidence.move(last)
    if trigger.kind == "accepted" and trigger.value != value and keeps_number(evidence, last):
        voters = {
            evidence.move(step).sender for step in answers_to(evidence, learn, trigger.number)
        }
        if trigger.number != number and len(voters) >= evidence.majority:
            number = trigger.number  # it counts by number, and has counted right
            own = []
    votes = [evidence.move(step) for step in answers_to(evidence, learn, number)]
    if len({vote.sender for vote in votes}) < evidence.majority:
        return too_few(evidence, learn, number)
    right = votes[0].message.value
    proposal = next(
        sent for sent in requests if sent.message == Message("accept", number, value=right)
    )
    prepares = [sent for sent in requests if sent.message == Message("prepare", number)]
    for again in (sent for sent in prepares[1:] if sent.step > proposal.step):
        if crashes := evidence.crashes_that_matter(first := prepares[0], again):
            effect = f"uses {number_text(number)} again, and takes votes for {right} as its own"
            return forgotten(evidence, first, crashes[0], again, effect)
    if counts_forgotten_number(evidence, learn, proposal):
        outcome = f"{evidence.learns} {value} from votes for a number from before its crash"
        if cause := stale_answer(evidence, learn, NO_NUMBER, outcome):
            return cause
    point = evidence.trace(node).choice(last, learn.message, number, right, proposal.step)
    if point and point.step < last and not point.changed:
        point = None  # the rules were kept until the last step, so an earlier test was right
    text = f"{node} {evidence.learns} {value},"
    text += f" but the votes for {number_text(number)} were for {right}"
    step = point.step if point else last
    return Cause(step, "wrong value learned", text, lines_of(point, learn), Rule.LEARNS_CHOSEN)


# --- two values under one number ---------------------------------------------------------


def _one_number(evidence: Evidence, number: Number) -> Cause:
    """Explain why two values are proposed under one number."""
    first, *rest = (sent for sent in evidence.sent("accept") if sent.message.number == number)
    second = next(sent for sent in rest if sent.message != first.message)
    node = second.node
    name = number_text(number)
    both = f"both {first.message.value} and {second.message.value}"
    if first.node != node:
        return _shared_number(evidence, first, second)
    prepares = [
        sent for sent in evidence.sent("prepare", node=node) if sent.message.number == number
    ]
    again = [sent for sent in prepares[1:] if first.step < sent.step <= second.step]
    if again:
        return _reused_number(evidence, prepares[0], again[0], both)
    if crashes := evidence.crashes_that_matter(first, second):
        effect = f"proposes {second.message.value} under the same number"
        return forgotten(evidence, first, crashes[0], second, effect)
    latest = [sent for sent in evidence.sent("prepare", node=node) if sent.step <= second.step]
    current = latest[-1].message.number if latest else number
    if cause := stale_answer(evidence, second, current, f"proposes {both} under {name}"):
        return cause
    text = (
        f"{node} has already proposed {first.message.value} under {name} in step {first.step},"
        f" and now proposes {second.message.value} under it"
    )
    lines = lines_of(*_guards_of_proposal(evidence, first, second), second)
    return Cause(second.step, "proposes again", text, lines, Rule.ONE_VALUE)


def _reused_number(evidence: Evidence, first: Sent, again: Sent, both: str) -> Cause:
    """Explain why a proposer prepares a number again, under which it proposes `both` values."""
    node = again.node
    name = number_text(again.message.number)
    if crashes := evidence.crashes_that_matter(first, again):
        effect = f"uses {name} again, and proposes {both} under it"
        return forgotten(evidence, first, crashes[0], again, effect)
    trace = evidence.trace(node)
    for step in evidence.steps(node, first.step, again.step - 1, "nack"):
        if again.message not in evidence.without(again, [step]):
            text = f"a nack lowers the number of {node},"
            text += f" so it uses {name} again and proposes {both}"
            recorder = trace.recorder(step)
            lines = lines_of(recorder and trace.caller(recorder), recorder, again)
            break
    else:
        step = again.step
        text = f"{node} begins a new attempt with {name} again, and proposes {both} under it"
        lines = lines_of(trace.number_origin(step, again.message), again)
    return Cause(step, "number repeated", text, lines, Rule.ONE_VALUE)


def _guards_of_proposal(evidence: Evidence, first: Sent, second: Sent) -> list[Point]:
    """Return the conditions that should have stopped a second proposal, the likeliest first."""
    trace = evidence.trace(second.node)
    ran = evidence.ran(second)
    counted = quorum_test(evidence.ran(first))
    test = quorum_test(ran)
    if counted is None or test is None:
        return [trace.caller(point) for point in (test or last_test(ran),) if point]
    # What the first proposal has set, such as a phase, should keep the second one out.
    marks = changed_by(point for point in trace.of(first.step) if point.index >= counted.index)
    marks -= changed_by(point for point in trace.of(first.step) if point.index < counted.index)
    guards = [
        point
        for point in ran[: ran.index(test)]
        if (point.statement.is_condition or point.statement.compares)
        and marks & set(point.statement.reads)
    ]
    return [trace.caller(point) for point in (*guards[:1], test)]


def _shared_number(evidence: Evidence, first: Sent, second: Sent) -> Cause:
    """Explain a number of two proposers. It does harm only if an acceptor promises it to both."""
    number = first.message.number
    ones, others = (
        {sent.node: sent for sent in map(evidence.origin, answers_to(evidence, proposal, number))}
        for proposal in (first, second)
    )
    common = sorted(ones.keys() & others.keys())
    if not common:  # phase 1 was skipped, which is safe only if the lowest number has one owner
        return too_few(evidence, first if others else second, number)
    earlier, later = sorted((ones[common[0]], others[common[0]]))
    name = number_text(number)
    if crashes := evidence.crashes_that_matter(earlier, later):
        return forgotten(evidence, earlier, crashes[0], later, f"promises {name} a second time")
    prepares = {
        sent.node: sent for sent in evidence.sent("prepare")[::-1] if sent.message.number == number
    }
    prepare = max(prepares[first.node], prepares[second.node])
    origin = evidence.trace(prepare.node).number_origin(prepare.step, prepare.message)
    text = (
        f"{' and '.join(sorted((first.node, second.node)))} both use the number {name},"
        f" and {later.node} promises it to both, so they propose different values under it"
    )
    # Each round needs room for the numbers of all proposers.
    constants = evidence.trace(prepare.node).constants(origin) if origin else ()
    small = [line for line, value in constants if 0 < value < len(VALUES)]
    lines = lines_of(*small, origin or prepare, number_test(evidence.ran(later), number), prepare)
    return Cause(prepare.step, "shared number", text, lines, Rule.ONE_VALUE)


# --- acceptors ---------------------------------------------------------------------------


def _broken_promise(evidence: Evidence, said: Sent, vote: Sent) -> Cause:
    """Explain a vote below a number that the acceptor has promised or voted for."""
    node = vote.node
    trace = evidence.trace(vote.node)
    high = number_text(said.message.number)
    low = number_text(vote.message.number)
    if crashes := evidence.crashes_that_matter(said, vote):
        return forgotten(evidence, said, crashes[0], vote, f"accepts the lower {low}")
    for step in evidence.steps(node, said.step + 1, vote.step - 1):
        message = evidence.move(step).message
        if message != CRASH and vote.message not in evidence.without(vote, [step]):
            text = f"{node} lowers its promise from {high}, so it accepts {low} in step {vote.step}"
            lines = lines_of(
                number_test(trace.of(step), message.number), trace.recorder(step), vote
            )
            return Cause(step, "promise lowered", text, lines, Rule.KEEPS_PROMISE)
    test = number_test(evidence.ran(vote), vote.message.number)
    notes = [point for point in trace.of(said.step) if point.changed]
    reader = test and trace.reader(test, changed_by(notes))
    # If a prepare would have stopped the vote, the test is right, unless it picks from a log.
    is_tested = reader is not None and (
        " for " in reader.statement.code or not _heeds_prepare(evidence, said.message.number, vote)
    )
    if said.message.kind == "accepted" and test is not None and not is_tested:
        text = f"{node} accepts {high} without raising its promise,"
        text += f" so it accepts the lower {low} in step {vote.step}"
        lines = lines_of(*notes[:1], said, test)
        return Cause(said.step, "vote is no promise", text, lines, CodeRule.VOTE_PROMISES)
    # A misspelt name makes an attribute that `__init__` does not have.
    known = _initial_attributes(trace)
    is_lost = not any(known & set(point.changed) for point in notes) and reader is None
    is_seen = test is not None and test.sees(is_number(said.message.number))
    if said.message.kind == "promise" and is_lost and not is_seen:
        text = (
            f"{node} does not note its promise of {high}, so it accepts {low} in step {vote.step}"
        )
        # A line that was meant to note it may set a local variable or a copy.
        tries = [
            point
            for point in _after_check(evidence, said)
            if point.sees(is_number(said.message.number))
        ]
        lines = lines_of(*tries[:1], said, test)
        return Cause(said.step, "promise not noted", text, lines, Rule.KEEPS_PROMISE)
    did = "promised" if said.message.kind == "promise" else "accepted"
    text = f"{node} accepts {low}, although it has {did} {high} in step {said.step}"
    # A plain comparison lets a lower number pass only if it is given a wrong promise.
    is_plain = test is not None and test.statement.orders and _PLAIN.fullmatch(test.statement.code)
    is_noted = reader is not None and reader.sees(lambda text: occurrences(high, text) > 0)
    source = reader if is_plain and is_noted else None
    lines = lines_of(source, test or last_test(evidence.ran(vote)), vote)
    return Cause(vote.step, "accepted below", text, lines, Rule.KEEPS_PROMISE)


def _initial_attributes(trace: ExecutionTrace) -> set[str]:
    """Return the attributes that a node has at any time during its first `__init__`."""
    names: set[str] = set()
    for point in trace.of(0):
        names.update(f".{name}" for name in point.after.attributes)
    return names


def _after_check(evidence: Evidence, answer: Sent) -> list[Point]:
    """Return what an acceptor runs between its test of a number and its answer."""
    ran = evidence.ran(answer)
    check = number_test(ran, answer.message.number)
    check = check or next((point for point in ran if point.statement.is_condition), None)
    return [point for point in ran if check and point.index > check.index]


def _heeds_prepare(evidence: Evidence, number: Number, vote: Sent) -> bool:
    """Return whether an acceptor would not have voted, had it got a prepare just before."""
    state = evidence.program.step(
        evidence.played[vote.step - 1].before, Message("prepare", number)
    ).after
    return vote.message not in evidence.replay(state, [vote.step])


def _votes_before(evidence: Evidence, promise: Sent) -> list[Sent]:
    return [
        sent for sent in evidence.sent("accepted", node=promise.node) if sent.step < promise.step
    ]


def _report_text(promise: Sent) -> str:
    if not promise.message.reports_vote:
        return "no vote"
    return f"{promise.message.value or None} under {number_text(promise.message.voted)}"


def _hidden_vote(evidence: Evidence, vote: Sent, promise: Sent) -> Cause:
    """Explain a promise that reports less than a vote of its acceptor."""
    node = vote.node
    report = _report_text(promise)
    between = [sent for sent in _votes_before(evidence, promise) if sent.step > vote.step]
    for lower in between:
        if vote_in(lower.message) == vote_in(promise.message):
            return _broken_promise(evidence, vote, lower)
    if crashes := evidence.crashes_that_matter(vote, promise):
        return forgotten(evidence, vote, crashes[0], promise, f"reports {report}")
    for step in evidence.steps(node, vote.step + 1, promise.step - 1):
        point = _overwriter(evidence, promise, step)
        if point and promise.message not in evidence.without(promise, [step]):
            text = f"{node} loses its vote here, so it reports {report} in step {promise.step}"
            lines = lines_of(point, promise)
            return Cause(step, "vote lost", text, lines, CodeRule.REPORTS_HIGHEST)
    return _false_report(evidence, promise)


def _overwriter(evidence: Evidence, promise: Sent, step: int) -> Point | None:
    """Return the statement of a step that replaces a part of the acceptor's latest vote."""
    latest = _votes_before(evidence, promise)[-1].message
    reported = read_by(evidence.ran(promise)[-1:])
    points = (
        evidence.ran(promise)[:-1]
        if step == promise.step
        else evidence.trace(promise.node).of(step)
    )
    for point in points:
        old = point.before.state_text
        new = point.after.state_text
        if repr(latest.value) in old and repr(latest.value) not in new:
            return point
    changes = [(point, name) for point, name in changes_of(points) if name in reported]
    found = [point for point, name in changes if is_number(latest.number)(point.text(name))]
    # The promise has the same number as the vote, and of course it changes.
    compared = read_by(point for point in points if point.statement.orders)
    return next((point for point in found if not compared >= set(point.changed)), None)


def _false_report(evidence: Evidence, promise: Sent) -> Cause:
    """Blame the promise, or else the `on_accept` that has not noted what it has to report."""
    node = promise.node
    report = _report_text(promise)
    votes = _votes_before(evidence, promise)
    if not votes:
        if cause := _invented_by_restart(evidence, promise):
            return cause
        text = f"{node} reports {report}, but it has accepted nothing"
        lines = lines_of(_inventor(evidence, promise), promise)
        return Cause(promise.step, "false report", text, lines, CodeRule.REPORTS_HIGHEST)
    vote = votes[-1]
    trace = evidence.trace(node)
    number = vote.message.number
    value = vote.message.value
    truth = f"{value} under {number_text(number)}"
    if crashes := evidence.crashes_that_matter(vote, promise):
        return forgotten(evidence, vote, crashes[0], promise, f"reports {report}")
    ran = trace.of(vote.step)
    has_value = not ran or any(repr(value) in text for text in ran[-1].after.attributes.values())
    sends = evidence.ran(promise)[-1:]
    is_reported = is_number(promise.message.voted)
    reads = read_by(sends)
    noted = ran[-1].after.attributes if ran else {}
    outdated = {
        name for name in reads if is_attribute(name) and is_reported(noted.get(name[1:], ""))
    }
    is_stale = bool(outdated) or _keeps_older_vote(ran, vote, promise)
    if not has_value or (is_stale and promise.message.voted != number):
        text = f"{node} accepts {truth} but does not note that,"
        text += f" so it reports {report} in step {promise.step}"
        writers = [point for point in ran if outdated & point.statement.writes]
        tests = [point for point in _after_check(evidence, vote) if point.statement.is_condition]
        lines = lines_of(*tests[-1:], *writers, trace.recorder(vote.step, reads), vote, promise)
        return Cause(vote.step, "vote not noted", text, lines, CodeRule.REPORTS_HIGHEST)
    text = f"{node} reports {report}, but it has accepted {truth} in step {vote.step}"
    picks = [
        trace.writer(point, name)
        for point, name in product(sends, sorted(reads))
        if not is_attribute(name) and is_reported(point.text(name))
    ]
    lines = lines_of(_overwriter(evidence, promise, promise.step), *picks[:1], promise)
    return Cause(promise.step, "false report", text, lines, CodeRule.REPORTS_HIGHEST)


def _keeps_older_vote(ran: list[Point], vote: Sent, promise: Sent) -> bool:
    """Return whether a vote has neither replaced the reported one, nor been added to it."""
    if not ran or promise.message.value != vote.message.value:
        return False
    old = ran[0].before.state_text
    new = ran[-1].after.state_text
    value = repr(vote.message.value)
    number = number_text(promise.message.voted)
    return new.count(value) <= old.count(value) and occurrences(number, new) > 0


def _inventor(evidence: Evidence, promise: Sent) -> Point | None:
    """Return the statement of a handler that sets a part of the reported vote without voting."""
    ran = evidence.ran(promise)
    reported = read_by(ran[-1:])
    reported -= read_by(point for point in ran if point.statement.orders)
    for point in evidence.trace(promise.node).points[::-1]:
        names = [name for name in point.changed if not is_object(point.text(name))]
        if (
            0 < point.step <= promise.step
            and evidence.move(point.step).sender
            and reported & set(names)
        ):
            return point
    return None


def _invented_by_restart(evidence: Evidence, promise: Sent) -> Cause | None:
    """Blame the line of a restart that makes up the number which a promise reports."""
    node = promise.node
    is_reported = is_number(promise.message.voted)
    crashes = evidence.steps(node, 1, promise.step, "crash")
    if not crashes or promise.message in evidence.without(promise, crashes):
        return None
    for send in evidence.ran(promise)[-1:]:
        for name in sorted(name for name in send.statement.reads if is_reported(send.text(name))):
            writer = evidence.trace(node).writer(send, name)
            if writer is not None and writer.step in crashes:
                text = f"{node} restores a vote that it never gave,"
                text += f" so it reports {_report_text(promise)} in step {promise.step}"
                lines = lines_of(writer, promise)
                return Cause(writer.step, "false report", text, lines, CodeRule.REPORTS_HIGHEST)
    return None


# --- the choice of a value ---------------------------------------------------------------


def _best_report(evidence: Evidence, promises: dict[int, Sent]) -> int:
    """Return the step in which the vote with the highest number is reported, or 0."""
    best = 0
    for step, promise in promises.items():
        is_higher = not best or evidence.is_below(
            promises[best].message.voted, promise.message.voted
        )
        if promise.message.value and is_higher:
            best = step
    return best


def _ignored_report(evidence: Evidence, proposal: Sent, promises: dict[int, Sent]) -> Cause:
    node = proposal.node
    number = proposal.message.number
    value = proposal.message.value
    best = _best_report(evidence, promises)
    promise = promises[best]
    fact = f"{promise.node} has reported {_report_text(promise)}"
    if cause := stale_answer(evidence, proposal, number, f"proposes {value}, although {fact}"):
        return cause
    point = evidence.trace(node).choice(
        proposal.step, proposal.message, number, promise.message.value, best
    )
    lower = [other for other in promises.values() if other.message.value == value]
    if lower:
        kind = "wrong report"
        what = f"takes {_report_text(lower[0])}"
        looks_lower = promise.message.voted < lower[0].message.voted
        fact += ", which is higher for your acceptor" if looks_lower else ", which is higher"
    else:
        kind = "report ignored"
        what = f"proposes {value}"
    first = (point and _own_number_noted(evidence, point, number)) or point
    step = first.step if first else proposal.step
    text = f"{node} {what}, although {fact}"
    return Cause(step, kind, text, lines_of(first, point, proposal), CodeRule.TAKES_HIGHEST)


def _own_number_noted(evidence: Evidence, test: Point, number: Number) -> Point | None:
    """Return the statement that notes the attempt's own number as that of the highest report."""
    trace = evidence.trace(evidence.move(test.step).node)
    for name in test.statement.reads if test.statement.orders else ():
        is_own = occurrences(number_text(number), test.text(name))
        writer = trace.writer(test, name) if is_own else None
        if writer and name in writer.changed and writer.statement.guard == test.line:
            # A helper that compares this number too was given it in place of the reported one.
            given = [
                variable
                for variable in test.statement.reads
                if not is_attribute(variable) and is_number(number)(test.text(variable))
            ]
            return (trace.writer(test, given[0]) or test) if given else writer
    return None
