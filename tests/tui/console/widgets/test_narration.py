"""The narration and the event line of each scenario agree with its events."""

import re

import pytest

from paxos_engine import MessageLog
from paxos_engine.ladder.labels import row_label
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept
from paxos_engine.trace.event_text import tell
from paxos_tui.picture.plain import rows_of
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.work_budget import one_in

PLAYS = [(name, False) for name in BUNDLED_SCENARIOS] + [
    (s.id, True) for s in BUNDLED_SCENARIOS.values() if s.wrong_rule
]

VERBS = {
    ev.Failed: "fail|is down",
    ev.Recovered: "recovers",
    ev.Crashed: "crashes|loses power",
    ev.Restarted: "restarts",
    ev.Paused: "is paused",
    ev.Resumed: "resumes",
}
DISK_VERBS = {ev.Crashed: "loses its disk", ev.Restarted: "gets a new"}
"""What the same events are called for a node whose disk is replaced."""


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(("name", "wrong"), one_in(3, PLAYS))
def test_a_line_mentions_each_failure_and_recovery_that_it_waits_for(
    name: str, wrong: bool
) -> None:
    performance = played(name, wrong)
    shown = NarratedScenario(performance).narration.lines
    for told in performance.narration:
        line = next(line for line in shown if told.text in line.text)
        awaited = performance.entries[told.seq + 1 : line.seq + 1]
        replaced = {entry.node for entry in awaited if type(entry.event) is ev.NewDisk}
        for entry in awaited:
            if verbs := (DISK_VERBS if entry.node in replaced else VERBS).get(type(entry.event)):
                assert re.search(rf"{entry.node}[^.]* ({verbs})", line.text), entry


@pytest.mark.parametrize("wrong", [False, True])
def test_the_first_refusal_of_the_duel_is_narrated_as_a_prepare(wrong: bool) -> None:
    performance = played("S03", wrong)
    events = [entry.event for entry in performance.entries]
    refused = next(event.number for event in events if isinstance(event, ev.Rejected))
    sent = [event.body for event in events if isinstance(event, ev.Sent)]
    assert refused not in {body.number for body in sent if isinstance(body, Accept)}
    line = next(told.text for told in performance.narration if "refuse" in told.text)
    assert f"a prepare for {refused}" in line


def test_the_event_line_names_messages_by_their_kind() -> None:
    log = MessageLog()
    lines = []
    for entry in played("S05", False).entries:
        if isinstance(entry.event, ev.Sent):
            log.sent(entry.seq, entry.t, entry.node, entry.event)
        lines.append(f"{entry.node} {tell(entry.event, body_of=log.body_of)}")
    assert "A5 has not received a prepare from L3 yet: it is held back" in lines
    assert not [line for line in lines if re.search(r"[ALC]\d\.\d|0\.L0", line)]


def labels(name: str, wrong: bool) -> list[str]:
    return [part.text for row in rows_of(played(name, wrong).entries) for part in row_label(row)]


def test_no_torn_record_is_narrated_when_nothing_is_written() -> None:
    for wrong in (False, True):
        text = " ".join(line.text for line in played("S11", wrong).narration)
        assert bool(re.search("half a record|checksum|begins to write", text)) != wrong


def test_a_primary_that_keeps_sending_heartbeats_is_shown_to_lose_its_quorum() -> None:
    assert any("has lost its quorum" in label for label in labels("S15", True))


def test_votes_that_reach_the_primary_are_in_flight_only_to_the_other_leader() -> None:
    assert "in flight to L2" in labels("S10a", False)
