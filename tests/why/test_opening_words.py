"""The exact words of openings on short traces. The oracle accepts any true sentence, or none."""

import re
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from paxos_engine import Command
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.why.opening.events import open_with_merged_row
from paxos_engine.why.opening.messages import later_in_row, open_with_arrival, open_with_sending
from tests.why.handwritten import evidence_of, trace

LOW = ProposalNumber(1, 1)
HIGH = ProposalNumber(2, 1)
X = Command("C1", 1, "x")
ACCEPT = msg.Accept(LOW, 1, X, 0)
PROMISE = msg.Promise(LOW, 1, None, 1, None, True, 0, (msg.AcceptedReport(4, LOW, X),))

SENT = ("L1", ev.Sent("m", "A1", ACCEPT, 0))
DELIVERED = ("A1", ev.Delivered("m", "L1"))
DUPLICATED = ("A1", ev.Duplicated("m", "L1", "duplicate"))
DELAYED = ("A1", ev.Delayed("m", "L1", "delay", 0.3))


def sent(sender, to, body, ident="m", cause=""):
    return sender, ev.Sent(ident, to, body, 0, cause)


def vote(*instances):
    return msg.Accepted(LOW, tuple((instance, instance) for instance in instances))


def opening(*events, about=("m",), later_end=None):
    """Return the sentences about the sending of some messages. Events are 0.1 s apart."""
    evidence = evidence_of(trace(*events))
    journeys = [evidence.journeys.find(ident)._replace(later_end=later_end) for ident in about]
    return [reason.text for reason in open_with_sending(evidence, journeys)]


def opening_of_arrival(*events):
    """Return the sentences about the last event, which delivers `ACCEPT`."""
    entries = trace(*events)
    evidence = evidence_of(entries)
    journey = evidence.journeys.of("m", "L1", "A1", ACCEPT)
    return [reason.text for reason in open_with_arrival(evidence, [(journey, entries[-1])])]


@pytest.mark.parametrize(
    ("body", "contents"),
    [
        (msg.Admit(LOW, 4, ()), "the new disk counts under 1.L1, from #5 on"),
        (msg.Compacted(LOW, 2, 4), "1.L1 is refused for #2, because all up to #4 is dropped"),
        (msg.PreVoteReply(ZERO, 0), "no primary has been heard"),
        (msg.PreVoteReply(LOW, 0), "the last primary heard was L1, under 1.L1"),
        (PROMISE, "number 1.L1 from #1 on; A1 reports 'x' for #4 under 1.L1"),
        (vote(1, 3, 5, 7, 8), "for #1, #3, #5 and 2 more under 1.L1"),
        (msg.Accepted(LOW, ((1, 2000),)), "for #1 to #2000 under 1.L1"),
    ],
)
def test_the_contents_of_a_message(body, contents):
    assert opening(sent("A1", "L1", body))[0].endswith(f" to L1: {contents}.")


@pytest.mark.parametrize(
    ("lost", "subject"),
    [
        ("abcd", "All of them were"),
        ("acd", "3 of them were"),
        ("a", "1 of those from A1 was"),
        ("c", "The one from A2 was"),
        ("cd", "Those from A2 and A3 were"),
    ],
)
def test_a_fact_names_the_messages_of_which_it_is_true(lost, subject):
    votes = {"a": ("A1", 1), "b": ("A1", 2), "c": ("A2", 1), "d": ("A3", 1)}
    sendings = [sent(node, "L1", vote(at), ident) for ident, (node, at) in votes.items()]
    losses = [("L1", ev.Lost(ident, votes[ident][0], "drop")) for ident in lost]
    lines = opening(*sendings, *losses, about=votes)
    assert lines[0] == "A1, A2 and A3 send votes to L1: for #1 to #2 under 1.L1."
    assert f"{subject} lost." in lines


@pytest.mark.parametrize(
    ("steps", "fate"),
    [
        ([DUPLICATED, DELIVERED, DELIVERED], "It arrived twice: the network duplicated it."),
        ([DUPLICATED, DELAYED, DELIVERED], "It arrived after 0.300 s: delayed by the network."),
        ([DELAYED], "It is in flight: the network delays it by 0.300 s."),
        ([DUPLICATED, DELAYED], "It is in flight: the network delays it."),
    ],
)
def test_the_fate_of_a_message(steps, fate):
    assert fate in opening(SENT, *steps)


def test_a_message_with_a_copy_is_not_said_to_be_lost_later():
    loss = ev.Entry(9, 0.9, "A1", ev.Lost("m", "L1", "drop"))
    assert opening(SENT, later_end=loss)[1] == "It is in flight, and will be lost."
    assert opening(SENT, DUPLICATED, later_end=loss)[1] == "It is in flight."


def test_the_delay_of_a_duplicate_counts_from_the_sending_as_in_its_row():
    _, fate = opening_of_arrival(SENT, DUPLICATED, DELIVERED, DELIVERED)
    assert fate.endswith("the network delivered a duplicate 0.300 s after it was sent.")


def test_an_arrival_whose_sending_is_unknown_is_only_stated():
    assert opening_of_arrival(DELIVERED) == ["An accept from L1 reaches A1: 'x' for #1 under 1.L1."]


@pytest.mark.parametrize(
    ("to", "body", "reaction", "effects"),
    [
        ("L1", PROMISE, ev.Proposed(4, LOW, X, ()), ["L1 then proposed 'x' for #4."]),
        ("L1", PROMISE, ev.Proposed(4, HIGH, X, ()), []),
        (
            "L1",
            vote(1),
            ev.Learned(1, LOW, X, "votes"),
            ["L1 then concluded that 'x' is chosen for #1."],
        ),
        (
            "C1",
            msg.Reply("C1", 1, 1, "ok"),
            ev.Answered("C1", 1, 1, "ok", "chosen", 0.1),
            ["C1 then stopped waiting for this answer."],
        ),
    ],
)
def test_the_effect_of_a_message(to, body, reaction, effects):
    sender = "L1" if to == "C1" else "A1"
    lines = opening(sent(sender, to, body), (to, ev.Delivered("m", sender)), (to, reaction))
    assert lines[2:] == effects


def test_an_accept_in_flight_is_known_to_be_refused():
    lines = opening(SENT, ("A1", ev.Promised(HIGH, 1, None, (), 0, 1)))
    assert lines[-1] == "A1 is bound to 2.L1 by now, and must refuse 1.L1."


def test_a_vote_may_repeat_a_part_of_another_and_not_because_of_a_timer():
    first = sent("A1", "L1", vote(1), "first")
    second = sent("A1", "L1", vote(1, 3), cause="unseen message")
    lines = opening(first, ("A1", ev.TimerRanOut(())), second)
    assert lines[-1] == "It repeats some of what was sent before."


@pytest.mark.parametrize(("node", "why"), [("C1", ", because no answer had come"), ("L2", "")])
def test_only_a_retry_of_the_sender_explains_a_repeated_request(node, why):
    first = sent("C1", "L1", msg.Request(X), "first")
    lines = opening(first, (node, ev.Retried("C1", 1, "L1", "")), sent("C1", "L1", msg.Request(X)))
    assert lines[-1] == f"It repeats what was sent before{why}."


def test_changes_of_the_network_at_one_moment_are_told_together():
    entries = trace(*(("network", ev.FaultsChanged({}, why)) for why in ("split", "heal", "calm")))
    assert open_with_merged_row(evidence_of(entries), Mock(), entries[-1]) is None
    entries[-1] = replace(entries[-1], t=entries[-2].t)
    reason = open_with_merged_row(evidence_of(entries), Mock(), entries[-1])
    assert reason.text == "The network changed in 2 steps at once: heal; calm."


def reply(sequence, result):
    return msg.Reply("C1", sequence, outcome="chosen", instance=sequence, result=result)


@pytest.mark.parametrize(
    ("body", "lengths"),
    [
        (reply(1, "z" * 400), [400]),
        (reply(1, "z" * 401), [399]),
        (msg.Replies((reply(1, "z" * 99), reply(2, "z" * 99))), [39, 39]),
        (msg.Requests((Command("C1", 1, "z" * 400),)), [400]),
        (msg.Requests((Command("C1", 1, "z" * 99), Command("C1", 2, "z" * 99))), [39, 39]),
    ],
)
def test_only_a_single_command_or_result_is_quoted_at_length(body, lengths):
    evidence = evidence_of(trace(sent("C1", "L1", body)))
    journeys = [evidence.journeys.find("m")]
    title, *_ = open_with_sending(evidence, journeys)
    assert [len(quote) for quote in re.findall("z+", title.text)] == lengths
    (later,) = later_in_row(evidence, journeys, are_arrivals=False)
    assert "z" * 40 not in later.text
