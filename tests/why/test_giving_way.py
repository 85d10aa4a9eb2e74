"""The log and the explanations name the message that made a leader give way."""

from collections import Counter
from pathlib import Path

import pytest

from paxos_engine import explain_event
from paxos_engine.ladder.fold import Ladder
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import HeartbeatReply, Nack
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.event_text import tell
from paxos_engine.trace.recording.json_codec import from_line
from paxos_engine.trace.recording.reader import read_trace
from tests.ladder.runs import storm
from tests.why.handwritten import evidence_of, trace

RELEASED = Path(__file__).parent.parent / "released"
OWN, HIGHER = ProposalNumber(1, 1), ProposalNumber(2, 2)
WORDS = {Nack: "sent a nack", HeartbeatReply: "named it in a heartbeat reply"}

OLD_LINE = (
    '{"seq":1,"t":0,"node":"L1","event":"yielded","number":[2,"L2"],"reason":"A1 sent a nack"}'
)
SENT = {
    Nack: ("A1", ev.Sent("A1:1", "L1", Nack(OWN, 1, HIGHER), 0)),
    HeartbeatReply: ("A1", ev.Sent("A1:2", "L1", HeartbeatReply(OWN, HIGHER), 0)),
}


def delivery(kind):
    return "L1", ev.Delivered(SENT[kind][1].message, "A1")


def as_released():
    return "L1", from_line(OLD_LINE.encode()).event


def told(entries):
    """Return the reason in the last row and the explanation's title, if the last entry yields."""
    ladder = Ladder()
    for entry in entries:
        ladder.apply(entry)
        if entry.seq >= entries[-1].seq - 3:
            ladder = ladder.copy()  # as a checkpoint does
    return ladder.rows[-1].why, explain_event(evidence_of(entries), entries[-1]).title.text


@pytest.mark.parametrize(("first", "last"), [(Nack, HeartbeatReply), (HeartbeatReply, Nack)])
def test_the_message_that_arrived_is_named_and_not_one_in_flight(first, last):
    why, title = told(trace(SENT[first], SENT[last], delivery(first), as_released()))
    assert why == f"A1 {WORDS[first]}"
    assert title == f"L1 gives way to 2.L2 (A1 {WORDS[first]})."


@pytest.mark.parametrize(
    "before",
    [
        [],
        [SENT[Nack]],
        [SENT[Nack], delivery(Nack), delivery(HeartbeatReply)],
        [SENT[Nack], delivery(Nack), ("cluster", ev.Skipped(5))],
    ],
    ids=["no messages", "no arrival", "an arrival that was not seen to leave", "missing events"],
)
def test_neither_message_is_named_if_the_events_do_not_show_it(before):
    why, title = told(trace(*before, as_released()))
    assert why == "A1 named it"
    assert "L1 gives way to 2.L2 (A1 named it)." in title


def test_another_reason_stays_as_it_is():
    gives_way = "L1", ev.Yielded(HIGHER, "its lease ran out")
    why, title = told(trace(SENT[Nack], delivery(Nack), gives_way))
    assert why == "its lease ran out"
    assert "(its lease ran out)" in title


@pytest.mark.slow
@pytest.mark.parametrize("is_released", [False, True])
def test_whole_runs_name_what_really_came(is_released):
    paths = [RELEASED / version / "simulated.jsonl.gz" for version in ("0.8.0", "1.0.0")]
    runs = [[*read_trace(path)] for path in paths] if is_released else map(storm, range(8))
    seen = Counter()
    for entries in runs:
        bodies = {e.event.message: e.event.body for e in entries if type(e.event) is ev.Sent}
        for at, entry in enumerate(entries):
            arrival = entries[at - 1].event
            if type(entry.event) is not ev.Yielded or type(arrival) is not ev.Delivered:
                continue
            kind = type(bodies[arrival.message])
            assert "nack" not in tell(entry.event)  # the event alone does not know
            if kind in WORDS and seen[kind] < 4:
                seen[kind] += 1
                why, title = told(entries[: at + 1])
                assert why == f"{arrival.from_} {WORDS[kind]}"
                assert f"({why})" in title
    assert seen.keys() == WORDS.keys()
