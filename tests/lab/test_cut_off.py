"""The lab begins at the last moment of a recording that can be continued, and says so."""

import random

import pytest

from paxos_engine import write_trace
from paxos_engine.lab import Lab, LabError
from paxos_engine.roles.events import Entry, Sent
from paxos_engine.roles.messages import Accept
from paxos_engine.scenarios import perform, read_scenario, shipped_scenario
from tests.lab.busy_run import busy_recording


@pytest.mark.quick_one_in(10)
@pytest.mark.parametrize("seed", range(30))
def test_a_busy_recording_can_be_continued_wherever_it_is_cut_off(seed, tmp_path):
    rng = random.Random(seed)
    lines = busy_recording().splitlines(keepends=True)
    sent = [at for at, line in enumerate(lines) if at > 150 and b'"sent"' in line]
    end = rng.choice(sent) + 1
    path = tmp_path / "run.jsonl"
    path.write_bytes(b"".join(lines[:end]) + lines[end][: rng.choice([0, 20])])
    lab = Lab.from_recording(path)
    assert lab.note.startswith("The recorded inputs end at event")
    assert (f"event {lab.begins:,}," in lab.note) == lab.note.endswith("there.")
    lab.do("fail A1")
    played = perform(read_scenario(lab.save(tmp_path / "branch")[0]))
    assert (played.good, played.begins) == (True, lab.begins)


def test_an_end_within_a_turn_is_named(tmp_path):
    *events, turns = perform(shipped_scenario("S01")).recording
    sent = (it for it in events if isinstance(it.event, Sent))
    end = [it for it in sent if isinstance(it.event.body, Accept)][-2]
    path = tmp_path / "run.jsonl"
    write_trace(path, [*events[: end.seq + 1], Entry(end.seq + 1, end.t, turns.node, turns.event)])
    lab = Lab.from_recording(path)
    assert lab.begins < end.seq
    assert lab.note.endswith(f"within a turn, so the lab begins at event {lab.begins}.")


def test_an_end_before_all_inputs_is_named_as_a_cause(tmp_path):
    path = tmp_path / "run.jsonl"
    write_trace(path, perform(shipped_scenario("S01")).entries[:20])
    with pytest.raises(LabError, match="it ends before the first"):
        Lab.from_recording(path)
