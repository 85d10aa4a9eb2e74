"""The trace of a variant is judged by its outcomes, and other broken rules are leads."""

import pytest

from paxos_engine import SafetyChecker
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, ProposalNumber

ONE = ProposalNumber(1, 1)
TWO = ProposalNumber(1, 2)
X = Command("C1", 1, "set a 1")
Y = Command("C1", 2, "set a 2")
READ = Command("C1", 3, "get a")
INVENTED = Command("C1", 4, "set a 4")


def votes(value, number, *acceptors):
    vote = ev.AcceptedValue(1, number, value, number.rank)
    synced = ev.Synced(number.rank, 1, 0, "memory")
    return [(name, event) for name in acceptors for event in (vote, synced)]


def learns(leader, value):
    return [(leader, ev.Learned(instance=1, number=ONE, value=value, source="votes", voters=()))]


def answer(command):
    fields = {"client": "C1", "sequence": command.sequence, "instance": 1, "result": "ok"}
    return [("C1", ev.Answered(**fields, outcome="chosen", seconds=0.0))]


@pytest.mark.parametrize(
    ("steps", "harm"),
    [
        (votes(X, ONE, "A1", "A2") + votes(X, TWO, "A2", "A3"), None),
        (votes(X, ONE, "A1", "A2") + votes(Y, TWO, "A2", "A3"), "two values"),
        (votes(X, ONE, "A1") + votes(Y, ONE, "A2", "A3") + learns("L1", Y), None),
        (votes(X, ONE, "A1", "A2") + votes(Y, ONE, "A2", "A3"), "two values"),
        (votes(X, ONE, "A1", "A2") + votes(Y, TWO, "A3", "A3"), None),
        (learns("L1", X) + votes(X, ONE, "A1", "A2"), None),
        (learns("L1", X) + votes(Y, ONE, "A1", "A2"), "chosen after learned"),
        (learns("L1", X) + learns("L2", Y), "learned two"),
        (votes(X, ONE, "A1", "A2") + learns("L2", Y), "learned another"),
        (votes(INVENTED, ONE, "A1", "A2"), "not submitted"),
        (learns("L1", INVENTED), "not submitted"),
        (answer(X) + votes(X, ONE, "A1", "A2"), None),
        (answer(X) + votes(Y, ONE, "A1", "A2"), "answer unchosen"),
        (votes(Y, ONE, "A1", "A2") + answer(X), "answer unchosen"),
        (votes(Y, ONE, "A1", "A2") + answer(READ), None),
        (votes(X, ONE, "A1", "A2") + answer(X) + answer(X), "answered twice"),
    ],
)
def test_only_an_outcome_is_a_violation(steps, harm):
    header = ev.Header(
        ("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {}, variant_file="v.py"
    )
    checker = SafetyChecker.of(header)
    submitted = [("C1", ev.Submitted("C1", it.sequence, it)) for it in (X, Y, READ)]
    for seq, (node, event) in enumerate(submitted + steps, 1):
        checker.observe(ev.Entry(seq, 0.0, node, event))
    assert [violation.kind for violation in checker.violations] == ([harm] if harm else [])
    assert harm or checker.leads  # nobody has proposed these values
