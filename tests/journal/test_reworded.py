"""Sentences in events are only for people: released ones are translated, and any may change."""

import json
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import asdict, replace

from paxos_engine import ClusterView, read_past
from paxos_engine.distributed.events.msgpack_codec import decode_events
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.node.inputs import Order
from paxos_engine.node.node import CRASHES
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.recording.json_codec import from_line, to_json

RECORDING = Path(__file__).parent.parent / "released/0.3.0/simulated-new-disks.jsonl.gz"
HEADER = ev.Header(("A1",), ("L1",), (1, 1), "multi", 0, {})
EXIT = "its memory and its unsynced records (its process ended: killed by SIGKILL)"

RELEASED = [
    (replace(HEADER, command="paxos-tui run --record --wrong"), {}),
    (replace(HEADER, command="paxos-tui lab"), {"is_scripted": True}),
    (
        replace(HEADER, command="paxos-tui play S04 --headless --wrong"),
        {"is_scripted": True, "has_wrong_rule": True},
    ),
    (ev.Retried("C1", 1, "L2", "no answer"), {}),
    (ev.Retried("C1", 1, "L2", "redirected to L2"), {"redirected": True}),
    (ev.Yielded(ProposalNumber(1, 2), "a heartbeat of a leader that is heard"), {}),
    (ev.Yielded(ProposalNumber(1, 2), "a heartbeat of a higher number"), {"heard_higher": True}),
    (ev.Crashed("power cut", EXIT), {"exit_reason": "killed by SIGKILL"}),
    (ev.Crashed("power cut", "its memory, and 1 promise not yet on disk"), {"had_unsynced": True}),
    (ev.Crashed("crash", "its memory; 1 promise not yet on disk, but written"), {}),
    (ev.Crashed("disk: full", "everything in memory"), {"disk_failed": True}),
    (ev.Crashed("KeyError: 'disk: '", "everything in memory"), {}),
    (ev.WrittenOff(("L1",), "L1 was wiped"), {"by_wipe": True}),
    (ev.WrittenOff(("L1",), "L1 is gone for good"), {}),
    (ev.Skipped(1, "contact with C1 and A2 was lost"), {"nodes": ("C1", "A2")}),
]
NEW_FIELDS = {name for _, fields in RELEASED for name in fields}


def released(fields):
    return {name: value for name, value in fields.items() if name not in NEW_FIELDS}


@pytest.mark.parametrize(("event", "fields"), RELEASED)
def test_released_text_is_translated_in_recordings_and_event_files(event, fields):
    line = json.dumps(released(to_json(ev.Entry(1, 0.0, "A1", event)))).encode()
    block = msgspec.msgpack.encode([(0.0, "A1", event.name, None, released(asdict(event)))])
    assert from_line(line).event == decode_events(block)[0][2] == replace(event, **fields)


@pytest.mark.parametrize(
    ("order", "disk_failed"),
    [
        (Order("break down", "disk: full"), True),  # as released
        (Order("break down", "full", failure="full"), True),
        (Order("break down", "KeyError: 1"), False),
    ],
)
def test_a_replayed_node_knows_whether_its_disk_broke_it(order, disk_failed):
    node = ReplayNode("A1", RunConfig(ProtocolConfig()))
    (crashed,) = node.apply(order)
    assert crashed.disk_failed == node.node.needs_disk == disk_failed


def garbled(event):
    """Return the event with other words in its sentences."""
    if isinstance(event, ev.Crashed) and event.kind not in CRASHES:
        event = replace(event, kind="?")
    if isinstance(event, ev.Lost | ev.Prepared | ev.BecamePrimary | ev.GapFound | ev.GapFilled):
        return event  # their reasons are fixed words
    names = {"reason", "forgotten", "note"}.intersection(event.__struct_fields__)
    is_fixed = isinstance(event, ev.HeartbeatHeard)
    return replace(event, **{name: "?" for name in names if getattr(event, name) and not is_fixed})


def test_a_released_recording_replays_after_every_sentence_is_reworded(monkeypatch):
    apply = ReplayNode.apply
    monkeypatch.setattr(ReplayNode, "apply", lambda node, item: [*map(garbled, apply(node, item))])
    past = read_past(RECORDING)
    replay = past.replay_from(1)
    kinds = {type(entry.event) for entry in replay if getattr(entry.event, "reason", "") == "?"}
    assert {ev.Suspected, ev.Retried} <= kinds
    assert replay.seq >= past.last_event


def test_a_view_reads_fields_and_no_sentences():
    view = ClusterView()
    view.apply(ev.Entry(0, 0.0, "cluster", replace(HEADER, has_wrong_rule=True)))
    view.apply(ev.Entry(1, 0.0, "A1", ev.Crashed("?", "?", disk_failed=True)))
    view.apply(ev.Entry(2, 0.0, "L1", ev.Crashed("disk: ?", "?")))
    assert view.has_wrong_rule
    assert [view.nodes[name].needs_disk for name in ("A1", "L1")] == [True, False]
