"""The opening of a row whose messages differ from those in the trace."""

import dataclasses

import pytest
from msgspec.structs import replace

from paxos_engine import Command
from paxos_engine.ladder.fold import Ladder
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.why.event import explain_messages, opening_of
from tests.why.handwritten import evidence_of, trace

FIRST = msg.Reply("C1", 1, 2, "ok")
SECOND = msg.Reply("C1", 2, 3, "ok")


def opening_of_last_row(*events, only_commands=()) -> list[str]:
    """Return the opening of the last row of messages, in a run of the built-in store."""
    header, *rest = trace(("C1", ev.Submitted("C1", 1, Command("C1", 1, "x"))), *events)
    entries = [replace(header, event=replace(header.event, has_own_machine=False)), *rest]
    ladder = Ladder()
    for entry in entries:
        ladder.apply(entry)
    *_, row = (row for row in ladder.rows if row.messages)
    row = dataclasses.replace(row, only_commands=frozenset(only_commands))
    found = explain_messages(evidence_of(entries), row)
    return [reason.text for reason in opening_of(found)]


@pytest.mark.parametrize("body", [FIRST, msg.Replies((FIRST, SECOND))], ids=["one", "several"])
def test_a_reply_whose_result_is_reworded_is_known_to_be_a_repetition(body) -> None:
    lines = opening_of_last_row(
        ("L1", ev.Sent("first", "C1", body, 0)),
        ("C1", ev.Lost("first", "L1", "drop")),
        ("L1", ev.Sent("second", "C1", body, 0)),
    )
    assert "'ordered' from #2" in lines[0]
    assert lines[-2:] == [
        "It repeats what was sent before.",
        "It follows an earlier attempt that was lost.",
    ]


def answered(reply: msg.Reply) -> ev.Answered:
    return ev.Answered("C1", reply.sequence, reply.instance, "ok", "chosen", 0.1)


@pytest.mark.parametrize(
    ("reactions", "effects"),
    [
        ([answered(FIRST), answered(SECOND)], ["C1 then stopped waiting for this answer."]),
        ([answered(FIRST)], []),
        ([ev.SessionOpened("C1", 1)], []),
    ],
)
def test_a_narrowed_row_claims_no_effect_of_the_replies_that_it_leaves_out(reactions, effects):
    replies = msg.Replies((msg.Reply("C1", 0, 1, ""), FIRST, SECOND))
    lines = opening_of_last_row(
        ("L1", ev.Sent("m", "C1", replies, 0)),
        ("C1", ev.Delivered("m", "L1")),
        *(("C1", reaction) for reaction in reactions),
        only_commands=[("C1", 2)],
    )
    assert lines[0] == "L1 sends a reply to C1: 'ok' from #3 for command 2."
    assert [line for line in lines if " then " in line] == effects


def test_a_narrowed_row_does_not_call_a_message_sent_before_it_is() -> None:
    first = Command("C1", 1, "x")
    second = Command("C1", 2, "y")
    entries = trace(
        ("C1", ev.Submitted("C1", 1, first)),
        ("C1", ev.Submitted("C1", 2, second)),
        ("C1", ev.Sent("m1", "L1", msg.Request(first), 0)),
        ("C1", ev.Sent("m2", "L1", msg.Requests((first, second)), 0)),
    )
    ladder = Ladder()
    for entry in entries:
        ladder.apply(entry)
    *_, whole = (row for row in ladder.rows if row.messages)
    row = dataclasses.replace(
        whole, messages=whole.messages[-1:], only_commands=frozenset({("C1", 2)})
    )
    found = explain_messages(evidence_of(entries[:-1]), row)
    assert [reason.text for reason in opening_of(found)] == [
        "Later in this row, C1 sends a request to L1: 'y'.",
        "The row leaves out the other commands that these messages carry.",
    ]
