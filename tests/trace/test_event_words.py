"""Events are told in sentences, and what a trace lacks is counted in full."""

import json
import re

from paxos_engine import tell
from paxos_engine.checks.offline import judge_recording
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles import events as ev
from paxos_engine.scenarios import perform, shipped_scenario
from paxos_engine.trace.event_text import SENTENCES
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.reader import Recording

ENTRIES = perform(shipped_scenario("S01")).entries


def test_no_event_is_told_by_its_fields() -> None:
    assert not [entry for entry in ENTRIES if re.search(r"\b[a-z]+=", tell(entry.event))]
    assert {name.removesuffix(" over") for name in SENTENCES} <= {e.name for e in ev.ALL_EVENTS}


def test_every_message_of_an_unknown_kind_is_counted() -> None:
    sent = {"t": 0, "node": "L1", "event": "sent", "to": "A1", "kind": "hello"}
    sent |= {"message": "L1.1", "after": 0, "cause": ""}
    lines = [json.dumps({"seq": seq, **sent}).encode() for seq in range(1, 432)]
    lines.insert(0, to_line(ENTRIES[0]))
    unknown = "has 431 messages of a kind that this version does not know, such as 'hello'"
    verdict = judge_recording(lambda: Recording(lines)).why_unchecked
    assert verdict == f"431 entries of the trace were missed; it {unknown}"
    recording = Recording(lines)
    list(recording)
    assert recording.omissions == [unknown]


def test_the_checker_adds_up_what_it_missed() -> None:
    checker = SafetyChecker.of(ENTRIES[0].event)
    checker.observe(ev.Entry(1, 0, "trace", ev.Skipped(1)))
    assert checker.unchecked == "1 entry of the trace was missed"
    checker.observe(ev.Entry(2, 0, "trace", ev.Skipped(1200)))
    assert checker.unchecked == "1,201 entries of the trace were missed"
