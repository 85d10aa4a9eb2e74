"""Finds where a chosen value that nobody has asked for comes from, in either exercise."""

import re

from paxos_engine.grader.alone.rules import FirstBreach, Rule
from paxos_engine.grader.blame.evidence import Cause, Evidence, Sent, lines_of
from paxos_engine.grader.blame.statements import Statements
from paxos_engine.grader.counterexample import wanted_by


def invention_breach(evidence: Evidence) -> FirstBreach:
    """Return the breach that brings up the value which the counterexample's last step chooses."""
    step, _, message, _ = _first_mention(evidence)
    rule = Rule.REQUESTED_VALUE if message.kind == "accept" else Rule.TRUE_REPORT
    return FirstBreach(step, message.slot, rule, message)


def invention_cause(evidence: Evidence) -> Cause:
    """Blame the first message with that value, and the line that spells the value out."""
    value = evidence.played[-1].chosen
    sent = _first_mention(evidence)
    node = sent.node
    lines = lines_of(_line_of_literal(evidence, sent, value), sent)
    if sent.message.kind == "promise":
        text = f"{node} reports a vote for {value}, but nobody has proposed {value}"
    elif evidence.program.is_log:
        text = f"{node} proposes {value} for slot {sent.message.slot},"
        text += f" but no client has requested {value}"
    else:
        text = f"{node} proposes {value}, but its node.value is {wanted_by(node)},"
        text += f" and no promise has reported {value}"
    return Cause(sent.step, "invented value", text, lines, invention_breach(evidence).rule)


def _first_mention(evidence: Evidence) -> Sent:
    value = evidence.played[-1].chosen
    return next(sent for sent in evidence.sent("promise", "accept") if value in sent.message.values)


def _line_of_literal(evidence: Evidence, sent: Sent, value: str) -> int | None:
    """Follow what a message is made of back to a string such as "X" or "XYZ", if there is one."""
    literal = re.compile(rf"""["'][A-Z]*{value}[A-Z]*["']""")
    trace = evidence.trace(sent.node)
    statements = Statements(evidence.program.sources)
    queue = evidence.ran(sent)[-1:]
    for point in queue:
        if literal.search(point.statement.code):
            return point.line
        for name in point.statement.reads:
            if writer := trace.writer(point, name):
                if writer not in queue:
                    queue.append(writer)
            elif (constant := statements.only_writer(name)) and literal.search(constant.code):
                return constant.line
    return None
