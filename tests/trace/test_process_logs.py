"""The files of several processes are merged by their messages, whatever their clocks say."""

import json
import random
import re
from collections import defaultdict

import pytest

from paxos_engine import Recording, TraceFormatError
from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.checks.offline import judge_recording
from paxos_engine.checks.proposals import DEMANDED
from paxos_engine.checks.reports import TRUE_REPORT
from paxos_engine.distributed.events import process_logs
from paxos_engine.distributed.events.process_logs import MergedRecording
from paxos_engine.roles import events as ev
from tests.checks.malformed_logs import counted_by_sender, setting, without
from tests.trace.other_program import by_process, encoded, run
from tests.trace.verdicts import simulated
from tests.work_budget import seeds


@pytest.fixture(autouse=True)
def _small_batches(monkeypatch):
    monkeypatch.setattr(process_logs, "BATCH_LINES", 7)


def written(files):
    return {name: encoded(lines) for name, lines in files.items()}


def judged(files):
    return judge_recording(lambda: MergedRecording(files))


def with_wrong_clocks(lines, rng):
    skew = rng.choice([0.03, 5, 1e9])
    files = by_process(lines, [rng.uniform(-skew, skew) for _ in range(4)])
    if rng.random() < 0.3:
        files = {name: setting("", "t", lambda t: rng.random())(it) for name, it in files.items()}
    return written(dict(rng.sample(list(files.items()), len(files))))


@pytest.mark.slow
@seeds(6, 60)
def test_clocks_change_no_verdict(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        correct = judged(with_wrong_clocks(run(seed), rng))
        assert (correct.verdict, correct.agreed) == ("safe", 3), correct
        wrong = judged(with_wrong_clocks(run(seed, bug="ignores reports"), rng))
        assert wrong.cause.violation.rule == DEMANDED


@seeds(3, 20)
def test_each_line_comes_once_in_its_files_order_and_after_its_sending(seeds):
    for seed in seeds:
        files = with_wrong_clocks(run(seed), random.Random(seed))
        recording = MergedRecording(files)
        lines = defaultdict(list)
        sent = set()
        for seq, entry in enumerate(recording):
            assert entry.seq == seq
            if isinstance(entry.event, ev.Header | ev.ValueChosen):
                continue
            lines[recording.file].append(recording.line)
            raw = json.loads(files[recording.file][recording.line - 1])
            assert (raw["node"], raw["event"]) == (entry.node, entry.event.name)
            assert raw["event"] != "delivered" or raw["message"] in sent
            sent.add(raw.get("message"))
        assert lines == {name: list(range(2, len(own) + 1)) for name, own in files.items()}


@seeds(1, 12)
def test_our_own_runs_with_all_their_faults_are_safe_as_one_file_for_each_node(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        header, *rest = map(json.loads, simulated(seed))
        offsets = defaultdict(lambda rng=rng: rng.uniform(-1, 1))
        files = defaultdict(lambda header=header: [header])
        for line in rest:
            own = files[line["node"]]
            own.append(line | {"seq": len(own), "t": line["t"] + offsets[line["node"]]})
        judgement = judged(written(files))
        assert judgement.verdict == "safe", (seed, judgement.why_unchecked, judgement.violations)


def test_clocks_that_are_far_apart_show_no_wait():
    lines = run()
    merged = list(MergedRecording(written(by_process(lines, (0, 50, -1e6, 100)))))
    assert merged[-1].t == pytest.approx(lines[-1]["t"], abs=0.02)


def test_clocks_that_agree_are_left_as_they_are():
    lines = run()
    _, *merged = MergedRecording(written(by_process(lines, (0, 0, 0, 0))))
    times = [entry.t for entry in merged if not isinstance(entry.event, ev.ValueChosen)]
    assert times == pytest.approx([line["t"] - lines[1]["t"] for line in lines[1:]])


def test_a_proof_names_the_file_and_its_line():
    files = by_process(run(bug="hides votes"))
    proof = judged(written(files)).cause.proof
    assert [files[step.file][step.line - 1]["event"] for step in proof] == ["accepted", "promised"]
    assert str(proof[0]).startswith(f"{proof[0].file}, line {proof[0].line}: ")


@pytest.mark.parametrize("name", by_process(run(commands=0)))
def test_a_missing_or_empty_file_is_not_checked(name):
    files = written(by_process(run()))
    assert f"{name} is damaged at line 1" in judged(files | {name: []}).why_unchecked
    del files[name]
    judgement = judged(files)
    assert judgement.verdict == "not checked"
    assert "is one missing?" in judgement.why_unchecked
    assert DEMANDED not in [rule.name for rule in judgement.rules]


def test_a_missing_file_is_noticed_even_if_none_of_its_messages_has_arrived():
    lines = run(commands=1)
    prepares = [at for at, line in enumerate(lines) if line.get("kind") == "prepare"]
    files = written(by_process(lines[: prepares[2] + 1]))
    assert judged(files).verdict == "safe", "a process that was down has only its header"
    del files["p1.jsonl"], files["p3.jsonl"]
    assert "messages go to A1, A2 and A3, of which no file" in judged(files).why_unchecked


@pytest.mark.slow
@pytest.mark.parametrize("step", [9, pytest.param(1, marks=pytest.mark.soak)])
def test_a_cut_file_is_never_a_violation_and_safe_only_if_nobody_heard_of_the_rest(step):
    whole = by_process(run(commands=2))
    files = written(whole)
    heard = {it["message"] for own in whole.values() for it in own if it["event"] == "delivered"}
    for name, lines in files.items():
        elsewhere = heard - {it["message"] for it in whole[name] if it["event"] == "delivered"}
        for kept in range(1, len(lines), step):
            is_missed = any(it.get("message") in elsewhere for it in whole[name][kept:])
            verdict = judged(files | {name: lines[:kept]}).verdict
            assert verdict == ("not checked" if is_missed else "safe"), (name, kept)
            torn = judged(files | {name: [*lines[:kept], lines[kept][:20]]})
            assert torn.verdict == "not checked"
            assert f"{name} is damaged at line {kept + 1}" in torn.why_unchecked


def test_a_hole_in_one_file_is_named():
    files = written(by_process(run()))
    del files["p2.jsonl"][20]
    assert judged(files).why_unchecked.startswith("in p2.jsonl, 1 entry is missing before line 21")


def test_files_without_messages_are_checked_only_for_what_needs_no_order():
    correct = judged(written(by_process(run(level="protocol"))))
    assert (correct.verdict, correct.agreed) == ("not checked", 3)
    assert "no messages" in correct.why_unchecked
    for bug in ("ignores reports", "hides votes"):
        wrong = judged(written(by_process(run(bug=bug, level="protocol"))))
        assert ONE_VALUE in [violation.rule for violation in wrong.violations]
        assert not wrong.hole
    assert wrong.cause.violation.rule == TRUE_REPORT


def without_kind(kind):
    def change(lines):
        ids = {line["message"] for line in lines if line.get("kind") == kind}
        return [line for line in lines if line.get("message") not in ids]

    return change


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "change",
    [
        without("sent", "delivered"),
        without("sent"),
        without("delivered"),
        counted_by_sender,
        lambda lines: [it for it in lines if it["event"] != "delivered" or it["node"][0] == "A"],
        lambda lines: [it for it in lines if it["event"] != "delivered" or it["node"][0] != "A"],
        *map(without_kind, ("request", "prepare", "promise", "accept", "accepted", "reply")),
    ],
)
@seeds(2, 15)
def test_messages_that_are_not_logged_cause_no_violation(change, seeds):
    for seed in seeds:
        judgement = judged(with_wrong_clocks(change(run(seed, 2)), random.Random(seed)))
        assert not judgement.violations, (seed, judgement.violations[0].kind)


def test_a_value_that_is_learned_before_its_votes_is_a_violation_in_any_layout():
    lines = run(commands=1)
    events = [line["event"] for line in lines]
    lines.insert(events.index("proposed") + 1, lines.pop(events.index("learned")))
    assert judged(written(by_process(lines))).violations[0].kind == "learned early"
    one_file = encoded(without_kind("accepted")(lines))
    assert judge_recording(lambda: Recording(one_file)).violations[0].kind == "learned early"


def test_a_value_without_enough_votes_is_a_violation_in_any_order():
    lines = without_kind("accepted")(run(commands=1))
    first_vote = next(line for line in lines if line["event"] == "accepted")
    lines = [line for line in lines if line["event"] != "accepted" or line is first_vote]
    assert judged(written(by_process(lines))).violations[0].kind == "learned early"


@pytest.mark.parametrize("batch", [1, 2, 1_000])
def test_all_lines_are_merged_whenever_the_queues_run_empty(monkeypatch, batch):
    monkeypatch.setattr(process_logs, "BATCH_LINES", batch)
    lines = run(commands=1)
    for files in (by_process(lines), {"all": lines, "idle": lines[:1]}):
        assert judged(written(files)).entries == len(lines) + 1  # the merge adds `chosen`


def test_a_format_error_is_reported_with_its_file():
    for change in (setting("accepted", "event", "Accepted"), setting("accepted", "instance", 0)):
        files = by_process(run())
        line = next(at for at, it in enumerate(files["p3.jsonl"], 1) if it["event"] == "accepted")
        change(files["p3.jsonl"])
        assert judged(written(files)).why_unchecked.startswith(f"p3.jsonl, line {line}: ")


def test_a_node_that_turns_up_late_in_a_second_file_is_not_checked(monkeypatch):
    monkeypatch.setattr(process_logs, "SAMPLE_LINES", 1)
    files = by_process(run())
    header, *rest = files["p1.jsonl"]
    files |= {"p1.jsonl": [header, *rest[:30]], "p1-restarted.jsonl": [header, *rest[30:]]}
    judgement = judged(written(files))
    assert judgement.verdict == "not checked"
    assert "writes to both p1.jsonl and p1-restarted.jsonl" in judgement.why_unchecked


def test_messages_that_arrive_before_each_other_is_sent_end_the_merge():
    (header,) = run(commands=0)
    files = {}
    for node, peer in (("L1", "L2"), ("L2", "L1")):
        arrival = {"event": "delivered", "message": peer, "from": peer}
        sending = {"event": "sent", "message": node, "to": peer, "after": 0}
        sending |= {"kind": "take-snapshot", "up_to": 1}
        files[node] = [header, *({"t": 0, "node": node} | line for line in (arrival, sending))]
    judgement = judged(written(files))
    assert "arrives without a `sent` before it" in judgement.why_unchecked
    assert judgement.entries == 6


def test_headers_may_differ_only_in_what_describes_the_process():
    files = by_process(run(commands=1))
    files["p2.jsonl"][0] = files["p2.jsonl"][0] | {"command": "node 2", "seed": 2}
    assert judged(written(files)).verdict == "safe"
    files["p2.jsonl"][0]["leaders"] = ["L2"]
    with pytest.raises(TraceFormatError, match=re.escape("p2.jsonl, line 1: 'leaders' is ['L2']")):
        judged(written(files))
