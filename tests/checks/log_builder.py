"""Writes tiny logs of another program, one step at a time."""

from collections import Counter

import pytest

from tests.trace.other_program import HEADER

X = {"client": "C1", "sequence": 1, "value": "set k x"}
Y = {"client": "C1", "sequence": 2, "value": "set k y"}
GET = {"client": "C1", "sequence": 3, "value": "get k"}
NONE = [0, "L0"]
LOW = [1, "L1"]
MID = [1, "L2"]
HIGH = [2, "L1"]


def vote(number, value=X, instance=1):
    return {"instance": instance, "number": number, "value": value}


class Log:
    """Writes a log step by step. X and Y are submitted from the start."""

    def __init__(self, level="protocol"):
        self.lines = [HEADER | {"level": level}]
        self.marks = Counter()
        self.submit(X).submit(Y)

    def add(self, node, event, **fields):
        self.lines.append({"t": len(self.lines), "node": node, "event": event, **fields})
        return self

    def submit(self, command):
        return self.add(
            "C1", "submitted", client="C1", sequence=command["sequence"], command=command
        )

    def sync(self, node):
        return self.add(node, "synced", mark=self.marks[node], records=1, bytes=0)

    def record(self, node, event, **fields):
        self.marks[node] += 1
        return self.add(node, event, mark=self.marks[node], **fields).sync(node)

    def without_last(self):
        self.lines.pop()
        return self

    def prepare(self, number, node=None):
        span = {"from_instance": 1, "to_instance": 1}
        return self.record(node or number[1], "prepared", number=number, **span, reason="")

    def promise(self, node, number, *reported, first=1, last=1, compacted=0):
        report = {"number": number, "reported": reported, "compacted": compacted}
        self.record(node, "promised", from_instance=first, to_instance=last, **report)
        if self.lines[0]["level"] == "everything":
            page = {"first": first, "last": last, "cursor": first, "covers_to": None, "final": True}
            self.send(node, number[1], "promise", self.marks[node], **report, **page)
        return self

    def send(self, node, to, kind, after=0, **fields):
        message = f"{node} {fields['number']}"
        self.add(node, "sent", message=message, to=to, after=after, kind=kind, **fields)
        return self.deliver(message, node, to)

    def deliver(self, message, sender, to):
        fields = {"message": message, "from": sender}
        return self.add(to, "delivered", **fields)

    def propose(self, number, value=X, instance=1, cites="", voters=""):
        promises = [f"{node} {number}" for node in cites.split()]
        self.add(number[1], "proposed", **vote(number, value, instance), promises=promises)
        for node in voters.split():
            self.record(node, "accepted", **vote(number, value, instance))
        return self

    def choose(self, number=LOW, value=X, instance=1):
        return self.propose(number, value, instance, voters="A1 A2")

    def learn(self, value=X, nodes=("L1",), voters=("A1", "A2")):
        for node in nodes:
            self.add(node, "learned", **vote(LOW, value), source="votes", voters=voters)
        return self

    def apply(self, command=X, instance=1):
        return self.add("L1", "applied", instance=instance, command=command, result="ok", state="")

    def answer(self, command=X, instance=1, result="ok", outcome="chosen"):
        fields = {"instance": instance, "result": result, "outcome": outcome, "seconds": 0}
        return self.add("C1", "answered", client="C1", sequence=command["sequence"], **fields)

    def restart(self, node, promised=None, accepted=0, applied=0, mark=None):
        if mark is not None:
            self.marks[node] = mark
        held = {"promised": promised, "accepted": accepted, "applied": applied}
        return self.add(node, "restarted", **held, mark=self.marks[node])


def chosen():
    return Log().choose()


def answered():
    return chosen().apply().answer()


def voted():
    """Only A1 has voted."""
    return Log().propose(LOW, voters="A1")


def promised():
    """With messages: LOW has the promises of a quorum."""
    return Log("everything").promise("A1", LOW).promise("A2", LOW)


def reported():
    """With messages: of two promises for MID, one reports X."""
    return promised().propose(LOW, voters="A1").promise("A1", MID, vote(LOW)).promise("A2", MID)


def overtaken():
    """After `reported`, Y is chosen under a higher number."""
    return reported().promise("A2", HIGH).promise("A3", HIGH).propose(HIGH, Y, voters="A2 A3")


def chatty():
    """With messages, but without a promise for the first instances."""
    return Log("everything").promise("A3", [7, "L1"], first=9, last=9)


def twice_voted():
    """A1 has voted for X, and then for Y, which the promises of A2 and A3 allow."""
    return voted().promise("A2", MID).promise("A3", MID).propose(MID, Y, voters="A1")


def cases(table):
    return pytest.mark.parametrize(("expected", "log"), table, ids=[name for name, _ in table])
