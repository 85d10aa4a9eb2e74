"""A line that the checks would skip or misread, or a vote that never counts, is a format error."""

from paxos_engine.checks.format_errors import lines
from tests.checks.foreign_logs import judged
from tests.checks.log_builder import (
    GET,
    HIGH,
    LOW,
    MID,
    NONE,
    Log,
    X,
    Y,
    cases,
    chosen,
    promised,
    vote,
)
from tests.trace.other_program import HEADER

PAGE = {
    "number": LOW,
    "first": 1,
    "last": 1,
    "cursor": 1,
    "covers_to": None,
    "final": True,
    "reported": [],
    "compacted": 0,
}


def nacks(*messages):
    """Return a log of messages that are given as (sender, id, instance)."""
    log = promised()
    for node, name, instance in messages:
        body = {"kind": "nack", "number": LOW, "instance": instance, "promised": HIGH}
        log.add(node, "sent", message=name, to="L1", after=0, **body)
    return log


def page(**changes):
    return promised().send("A3", "L1", "promise", **PAGE | changes)


def ours(log):
    """Make it our own recording: in another program's, proposing a second value is a violation."""
    log.lines[0] |= {"ports": {}}
    return log


def unsynced(log, number, value, voters, instance=1):
    log.propose(number, value, instance)
    for node in voters.split():
        log.record(node, "accepted", **vote(number, value, instance)).without_last()
    return log


MISREAD = [
    ("no instance 0", promised().send("L1", "A1", "accept", **vote(LOW, X, 0), chosen_up_to=0)),
    ("no instance 0", chosen().record("A1", "accepted", **vote(LOW, X, 0))),
    ("no instance 0", chosen().add("L1", "decided", instance=0, value=X)),
    ("is empty", promised().send("L1", "A1", "prepare", number=LOW, first=1, last=0, cursor=1)),
    (
        "is empty",
        Log().record("L1", "prepared", number=LOW, from_instance=1, to_instance=0, reason=""),
    ),
    ("not among the header's leaders", Log().prepare([1, "L9"])),
    (
        "another client or sequence",
        Log().add("C1", "submitted", client="C1", sequence=0, command=GET),
    ),
    ('"kind": "power cut"', chosen().add("A1", "crashed", kind="power_cut", forgotten="")),
]

SPARING_VOTES = [
    ("is empty", page(last=0)),
    ("nobody's number", page(reported=[vote(LOW), vote(NONE, X, 2)])),
    ("for another message", nacks(("A1", "m", 1), ("A2", "m", 1))),
    ("for another message", nacks(("A2", "m", 1), ("A1", "m", 1))),
    ("for another message", nacks(("A1", "m", 1), ("A1", "n", 1), ("A1", "m", 2))),
]

UNCOUNTED = [
    ("no acceptor syncs", unsynced(Log().restart("A1", NONE), LOW, X, "A1")),
    (
        "ever covers its record 2",
        unsynced(chosen(), LOW, Y, "A1", 2).add("A1", "synced", mark=1, records=0, bytes=0),
    ),
    ("no acceptor syncs", unsynced(Log(), LOW, X, "A2 A3")),
    ("would have two values", unsynced(unsynced(chosen(), LOW, X, "A1 A2", 2), MID, Y, "A2 A3", 2)),
    (
        "would have two values",
        unsynced(ours(chosen()), MID, Y, "A2 A3").add("A3", "crashed", kind="crash", forgotten=""),
    ),
]

SAFE = [
    ("a vote is logged again", chosen().add("A1", "accepted", **vote(LOW), mark=1).sync("A1")),
    ("too few unsynced votes for a second value", unsynced(ours(chosen()), MID, Y, "A3")),
    ("a restart shows a sync", unsynced(Log(), LOW, X, "A1").restart("A1", LOW, 1)),
    ("an empty disk has synced", unsynced(Log().sync("A1").restart("A1", NONE), LOW, X, "A1")),
    (
        "an idle sync, and the vote is lost",
        unsynced(chosen(), LOW, X, "A3")
        .add("A3", "synced", mark=0, records=0, bytes=0)
        .restart("A3", NONE, mark=0),
    ),
]


@cases([*MISREAD, *SPARING_VOTES, *UNCOUNTED])
def test_the_format_error_is_named(expected, log):
    judgement = judged(log.lines)
    assert judgement.verdict == "not checked", judgement.violations
    assert expected in judgement.why_unchecked


@cases(SPARING_VOTES)
def test_two_chosen_values_count_after_an_error_in_a_message(expected, log):
    more = Log()
    more.marks.update(log.marks)
    more.choose().choose(MID, Y)
    assert "two values" in [it.kind for it in judged([*log.lines, *more.lines[3:]]).violations]


@cases(SAFE)
def test_an_unsynced_vote_that_decides_nothing_is_no_error(expected, log):
    judgement = judged(log.lines)
    assert judgement.verdict == "safe", judgement.why_unchecked


def test_every_leader_needs_a_rank():
    assert "a leader is L" in judged([HEADER | {"leaders": ["L1", "p2"]}]).why_unchecked


def test_an_id_is_remembered_for_a_whole_generation(monkeypatch):
    monkeypatch.setattr(lines, "GENERATION_SIZE", 3)
    log = nacks(("A1", "m", 1), ("A1", "n", 1), ("A1", "m", 2))
    assert "for another message" in judged(log.lines).why_unchecked
