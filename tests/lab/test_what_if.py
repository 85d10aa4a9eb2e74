"""What if a message had been lost."""

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.lab import Lab, LabError, later_actions
from paxos_engine.lab.what_if import what_if
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept, Accepted, Heartbeat, Reply
from paxos_engine.scenarios.parser import read_scenario
from paxos_engine.scenarios.runner import perform
from tests.runtime.driving import new_cluster

SCENARIO = """
id = "story"
title = "A failover and more"
question = "What happens?"
answer = "A lot."
[start]
acceptors = 3
leaders = 2
primary = "L1"
timers = true
[[step]]
do = "submit X at L1"
[[step]]
when = "0.01 s pass"
do = "submit Y at L1"
[[step]]
when = "0.01 s pass"
do = "fail L1"
[[step]]
when = "2 s pass"
do = ["partition A1", "cut L2->L1", "power-cut A2", "slow-disks 0.01 s A3", "submit Z at L2"]
[[step]]
when = "0.3 s pass"
do = ["heal", "restart A2", "recover L1"]
[[step]]
when = "C1 answered sequence 3"
"""


@pytest.fixture
def performed(tmp_path):
    (tmp_path / "story.toml").write_text(SCENARIO)
    scenario = read_scenario(tmp_path / "story.toml")
    return scenario, perform(scenario).entries


def ids(entries, kind, **fields):
    sent = [e.event for e in entries if isinstance(e.event, ev.Sent) and type(e.event.body) is kind]
    return [s.message for s in sent if all(getattr(s.body, k) == v for k, v in fields.items())]


def dropped(lab):
    return [e for e in lab.entries if isinstance(e.event, ev.Lost) and e.event.reason == "drop"]


def test_lost_accepts_become_a_no_op_because_the_later_failure_is_repeated(performed, tmp_path):
    scenario, entries = performed
    result = what_if(scenario, ids(entries, Accept, instance=2))
    lab = result.lab
    assert result.summary == "The loss changes 3 instances. #2 has no-op instead of X."
    assert lab.chosen() == {2: "no-op", 3: "Y", 4: "X", 5: "Z"}
    saved = perform(read_scenario(lab.save(tmp_path / "lost.toml")[0])).entries
    assert [*saved[lab.begins + 1 :]] == lab.entries
    lab.switch(result.kept)
    assert lab.chosen() == {2: "X", 3: "Y", 4: "Z"}


def test_both_branches_repeat_submissions_failures_and_partitions_at_their_times(performed):
    scenario, entries = performed
    result = what_if(scenario, ids(entries, Accept, instance=2)[0])
    assert result.summary.startswith("The loss changes nothing")
    kinds = (ev.Submitted, ev.Failed, ev.Crashed, ev.Restarted, ev.Recovered)

    def timetable(run):
        later = [e for e in run if e.seq > result.lab.begins]
        plans = {round(e.t, 3): e.event.plan for e in later if type(e.event) is ev.FaultsChanged}
        return plans, [
            (round(e.t, 3), e.node, e.event.name) for e in later if type(e.event) in kinds
        ]

    assert [*map(len, timetable(entries))] == [2, 6]
    for branch in (result.kept, result.lost):
        result.lab.switch(branch)
        assert timetable(result.lab.entries) == timetable(entries)


def test_a_claim_that_a_scenario_forces_is_repeated(tmp_path):
    script = SCENARIO.split('do = "fail L1"', maxsplit=1)[0] + 'do = "claim L2"'
    (tmp_path / "claim.toml").write_text(script)
    scenario = read_scenario(tmp_path / "claim.toml")
    accept = ids(perform(scenario).entries, Accept, instance=2)[0]
    assert what_if(scenario, accept).lab.primary == "L2"


def test_a_row_with_several_senders_and_a_heartbeat_can_be_lost(performed):
    scenario, entries = performed
    assert len(dropped(what_if(scenario, ids(entries, Accepted, intervals=((2, 2),))).lab)) == 6
    assert len(dropped(what_if(scenario, ids(entries, Heartbeat)[4]).lab)) == 1


def test_what_is_beyond_the_limit_is_reported(performed, monkeypatch):
    scenario, entries = performed
    monkeypatch.setattr(later_actions, "MAX_SECONDS", 1)
    result = what_if(scenario, ids(entries, Accept, instance=2))
    assert result.lines[-1] == "The rest of the run is left out: the limit is 1 s."


def test_a_message_that_cannot_be_lost_is_refused(performed):
    scenario, entries = performed
    with pytest.raises(LabError, match="no record of a message 'nonsense'"):
        what_if(scenario, "nonsense")
    with pytest.raises(LabError, match="lost anyway"):
        what_if(scenario, next(e.event.message for e in entries if isinstance(e.event, ev.Lost)))


def test_a_live_run_and_its_recording_give_the_same_answer(tmp_path):
    path = tmp_path / "run.jsonl"
    with new_cluster(ClusterConfig(record=path, past_bytes=1 << 24)) as cluster:
        reader = cluster.trace.reader()
        for value in ("X", "it's at L1", b"bytes"):
            cluster.submit(value).result(30)
    entries = reader.drain()
    reply = ids(entries, Reply, sequence=1)[0]
    live = what_if(cluster.past, reply)
    recorded = what_if(path, reply)
    assert len(dropped(live.lab)) == 1
    assert live.lab.chosen() == recorded.lab.chosen()
    assert "it's at L1" in live.lab.chosen().values()
    assert live.lines[-1] == "1 of them could not be repeated: a value in the lab must be text."


def test_in_a_lab_the_later_moves_are_repeated():
    lab = Lab()
    accept = lab.pending()[0]
    for move in ("deliver accept L1->A1", "lose accept *->*", "submit Y at L1"):
        lab.do(move)
    lab.do("deliver accept *->*", "fail L1", "claim L2")
    before = lab.entries.copy()
    result = what_if(lab, accept.id)
    assert result.lines[0] == "#2 has no-op instead of X."
    assert result.lines[-1] == "The loss made 1 move impossible."
    assert lab.entries == before
    with pytest.raises(LabError, match="before the lab began"):
        what_if(lab, ids(lab.history(), Accept, instance=1))


def test_a_reply_that_is_lost_within_a_move_delays_the_answer():
    lab = Lab()
    summary = what_if(lab, ids(lab.do("run-on"), Reply)).summary
    assert summary.startswith("The same values are chosen. C1#1 is answered 0.")
    assert summary.endswith(" s later.")


def test_a_later_new_disk_is_repeated(tmp_path):
    text = SCENARIO.replace('"power-cut A2"', '"wipe A2"').replace('"restart A2"', '"new-disk A2"')
    (tmp_path / "story.toml").write_text(text)
    scenario = read_scenario(tmp_path / "story.toml")
    entries = perform(scenario).entries
    lab = what_if(scenario, ids(entries, Accept, instance=2)[:1]).lab
    assert [entry.node for entry in lab.entries if isinstance(entry.event, ev.NewDisk)] == ["A2"]
