"""Builds the lines of small plain logs."""

from __future__ import annotations


def promised(nodes, ballot, instance=0):
    return [{"node": n, "event": "promised", "instance": instance, "ballot": ballot} for n in nodes]


def accepted(nodes, ballot, value="x", instance=0):
    vote = {"event": "accepted", "instance": instance, "ballot": ballot, "value": value}
    return [{"node": node, **vote} for node in nodes]


def decided(nodes, value="x", instance=0):
    return [{"node": n, "event": "decided", "instance": instance, "value": value} for n in nodes]


def chosen(ballot=1, value="x"):
    return promised("ab", ballot) + accepted("ab", ballot, value) + decided("a", value)


def overruled(low=1, high=2, old="x", new="y"):
    return chosen(low, old) + promised("bc", high) + accepted("c", high, new)


def promised_from(nodes, ballot, first):
    return [line | {"from_instance": first} for line in promised(nodes, ballot, None)]
