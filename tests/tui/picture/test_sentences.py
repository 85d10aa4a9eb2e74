"""Every event is formatted as a sentence, not as a list of fields."""

import re

import pytest

from paxos_engine import Command, Event, ProposalNumber
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Batch
from paxos_engine.trace.event_text import short_forms, tell
from tests.tui.driving import recorded
from tests.tui.record_traces import STATES

NUMBER = ProposalNumber(3, 2)

EVENTS = (
    (ev.Lost("L1.4", "L1", "cut"), "never receives a message from L1: the link is cut"),
    (ev.Refused("L1.4", "L1", "no role"), "drops a message from L1 as invalid (no role)"),
    (ev.Duplicated("L1.4", "L1", "lossy"), "will receive a message from L1 twice"),
    (
        ev.Delayed("L1.4", "L1", "jitter", 0.02),
        "has not received a message from L1 yet: it is delayed by 0.020 s",
    ),
    (ev.HeartbeatHeard(NUMBER, "L2"), "receives a heartbeat from L2, which is primary under 3.L2"),
    (ev.GapFound(1, "takeover"), "finds a gap in instance 1"),
    (
        ev.GapFilled(1, "takeover", "found", Command("C1", 1, "x")),
        "fills the gap in instance 1 with a value that a promise reported",
    ),
    (ev.CatchUpAsked("L2", 3, 9), "asks L2 for what was chosen in instances 3 to 9"),
    (ev.SessionOpened("C1", 1), "now has a session, opened in instance 1"),
    (ev.Retried("C1", 4, "L2", "late"), "sends command 4 again, to L2 (late)"),
    (
        ev.Suspected(NUMBER, "silence"),
        "hears no primary, and tries to take over",
    ),
    (ev.Failed(), "fails: it neither sends nor receives, but keeps its memory"),
    (ev.Recovered(), "recovers: it sends and receives again"),
    (ev.Paused(), "is paused"),
    (ev.Resumed(), "resumes after a pause"),
    (ev.FaultsChanged({}, "healed"), "changes: healed"),
    (
        ev.WrittenOff(("L1",), "L1 is gone for good"),
        "changes which leaders are written off: L1 is gone for good",
    ),
    (ev.Skipped(1), "is missing 1 event here"),
    (ev.Violation("agreement", (1, 2)), "finds an invariant violated: agreement"),
)


@pytest.mark.parametrize(("event", "said"), EVENTS)
def test_an_event_is_told_in_words(event: Event, said: str) -> None:
    assert tell(event) == said


def test_a_sentence_may_end_after_a_clause_but_never_within_a_value() -> None:
    vote = ev.AcceptedValue(7, NUMBER, Command("C1", 6, "Ann's | {x}, under Bob"), 8)
    head = """accepts C1#6 "Ann's | {x}, under Bob\""""
    assert short_forms(vote) == [head, f"{head} for instance 7", tell(vote)]
    assert tell(vote) == f"{head} for instance 7 under 3.L2"


def test_a_batch_may_end_after_any_command() -> None:
    batch = Batch((Command("C1", 1, "x"), Command("C1", 2, "y" * 60)))
    assert short_forms(ev.AcceptedValue(7, NUMBER, batch, 8))[:3] == [
        "accepts 2 commands",
        "accepts 2 commands: C1#1 'x'",
        f"accepts {str(batch)[:57]}...",
    ]


def test_a_crash_may_leave_out_the_details_of_what_is_lost() -> None:
    crash = ev.Crashed("power cut", "its memory, and 1 vote not yet on disk")
    head = "goes down in a power cut"
    assert short_forms(crash) == [head, f"{head}, and loses its memory", tell(crash)]


@pytest.mark.parametrize("state", STATES)
def test_no_event_of_a_recording_is_told_by_its_fields(state: str) -> None:
    for entry in recorded(state):
        name = re.escape(entry.event.name)
        assert not re.match(rf"{name}( \w+=|$)", tell(entry.event)), entry.event
