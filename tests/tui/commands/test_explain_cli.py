"""`paxos-tui explain`: the console's explanations on the command line."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from paxos_engine import Entry, Explanation, Reason
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.why.sentences import openings
from paxos_tui.commands.reports import explain
from tests.bundled_scenarios import played
from tests.recorded_traces import TRACES
from tests.tui.command import call
from tests.tui.driving import recorded
from tests.why.oracle_contents import Run
from tests.why.oracle_openings import Line, message_faults

GAP = str(TRACES / "gap.jsonl")


@pytest.mark.parametrize(
    ("asked", "said"),
    [
        (("--instance", "4"), "#4 holds 'left open 2', and can never hold anything else."),
        (("--instance", "4", "--node", "a2"), "A2 has accepted 'left open 2' for #4 under 2.L1."),
        (("--instance", "4", "--at", "170"), "#4 is open"),
        (("--node", "L1"), "L1 has led under 2.L1"),
        (("--node", "L1", "--at", "100"), "L1 is a backup: "),
        (("--command", "c1#3"), "C1 has its answer to 'left open 2': 'ok', from #4"),
        (("--node", "c1"), "C1 is a client"),
        (("--node", "C1", "--instance", "4"), "C1 is a client"),
        (("--event", "469"), "L1 begins phase 1 under 2.L1, from #1 on."),
    ],
)
def test_each_question_has_its_answer(asked: tuple[str, ...], said: str) -> None:
    done = call("explain", GAP, *asked)
    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith(said)
    report = json.loads(call("explain", GAP, *asked, "--json").stdout)
    assert report["about"].startswith(said)
    assert all(type(seq) is int for reason in report["because"] for seq in reason["events"])


def test_a_word_is_explained_without_a_recording() -> None:
    assert "lower number" in call("explain", "--word", "promises").stdout
    assert "a missed one" in call("explain", "--word", "heartbeats").stdout
    assert "this leader knows" in call("explain", "--word", "■").stdout


def test_a_word_is_explained_as_json() -> None:
    answer = json.loads(call("explain", "--word", "quorum", "--json").stdout)
    prose = call("explain", "--word", "quorum").stdout
    assert answer["word"] == "quorum"
    assert " ".join(answer["meanings"]).split() == prose.split()


@pytest.mark.parametrize(
    ("asked", "complaint"),
    [
        ((), "which recording? give a FILE; --record makes one"),
        ((GAP,), "ask about one thing: --instance, --node, --command or --event"),
        ((GAP, "--event", "1", "--node", "L1"), "ask about one thing"),
        ((GAP, "--node", "A9"), "there is no node A9: choose from L1, L2, A1"),
        ((GAP, "--command", "x"), "'x' is not a command"),
        ((GAP, "--event", "99999"), "there is no event 99999"),
        (("/nowhere", "--node", "L1"), "cannot read /nowhere: No such file or directory"),
        ((__file__, "--node", "L1"), "line 1: not JSON"),
        (("--word", "zebra"), "'zebra' is not explained here"),
    ],
)
def test_an_unanswerable_question_gives_a_one_line_error(
    asked: tuple[str, ...], complaint: str
) -> None:
    done = call("explain", *asked)
    assert (done.returncode, done.stdout) == (2, "")
    assert complaint in done.stderr
    assert done.stderr.count("\n") == 1


def test_a_client_of_a_scenario_is_explained(tmp_path: Path) -> None:
    file = str(tmp_path / "trace.jsonl")
    call("play", "S04", "--headless", "--record", file)
    assert "waiting for an answer to 1 command" in call("explain", file, "--node", "C1").stdout


def test_a_late_command_is_explained_with_its_events(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(explain, "EVIDENCE_ENTRIES", 20)
    assert "It was submitted at" in call("explain", GAP, "--command", "C1#3").stdout


def test_commas_only_separate_events(capsys: pytest.CaptureFixture[str]) -> None:
    explanation = Explanation(Reason("until", {}, (28, 3774)))
    explain.show(explain.Answer(explanation, [], is_incomplete=False), as_json=False)
    assert capsys.readouterr().out.endswith("[events 28, 3774]\n")


@pytest.mark.parametrize(
    ("word", "expected"),
    [
        ("phase 1", "In Raft: leader election."),
        ("Phase-Two", "Accept and accepted"),
        ("majority", "More than half"),
        ("proposers", "called a leader"),
        ("learner", "finds out what is chosen"),
        ("ballot", "In Raft: term."),
        ("P2c", "highest-numbered"),
        ("term", 'counterpart of "number"'),
        ("append entries", 'counterpart of "accept request"'),
        ("phase 2a", "a leader asks"),
        ("election", "phase 1"),
        ("commit index", "may have gaps"),
        ("split vote", "There is none here"),
        ("install snapshot", "The message"),
        ("epochs", "Zab's name"),
        ("epoch", "In Raft: term."),
        ("view", "Viewstamped Replication's name"),
        ("view-change", "In Raft: leader election."),
        ("Leases", "There is none here"),
        ("Flexible Paxos", "--phase1 and --phase2"),
        ("FPaxos", "need not be majorities"),
        ("prevote", "asks the acceptors"),
        ("joint consensus", "There is none here"),
    ],
)
def test_the_glossary_knows_the_terms_of_the_paper_and_of_raft(word: str, expected: str) -> None:
    assert expected in call("explain", "--word", word).stdout


@pytest.mark.parametrize("word", ["learner", "learned", "proposer", "duel", "snapshot", "accepted"])
def test_a_term_of_raft_that_is_only_related_is_no_counterpart(word: str) -> None:
    assert "In Raft" not in call("explain", "--word", word).stdout


@pytest.mark.parametrize("at", [(), ("--at", "120")])
@pytest.mark.parametrize("wrong", [False, True])
def test_a_recording_that_names_a_wrong_rule_gets_no_guarantee(
    tmp_path: Path, wrong: bool, at: tuple[str, ...]
) -> None:
    header, *rest = played("S04", wrong).recording
    anonymous = replace(header, event=replace(header.event, command=""))
    file = written(tmp_path, [anonymous, *rest])
    said = call("explain", file, "--instance", "1", *at).stdout
    assert ("can never hold anything else" in said, "right rules" in said) == (not wrong, wrong)


def test_without_named_rules_a_violation_ends_the_guarantee(tmp_path: Path) -> None:
    performance = played("S04", True)
    header, *rest = performance.entries
    unnamed = replace(header.event, command="", has_wrong_rule=False)
    file = written(tmp_path, [replace(header, event=unnamed), *rest])
    first = str(max(performance.violations[0].evidence))
    assert "can never hold" in call("explain", file, "--instance", "1", "--at", "120").stdout
    assert "right rules" in call("explain", file, "--instance", "1", "--at", first).stdout


def written(folder: Path, entries: list[Entry]) -> str:
    file = folder / "run.jsonl"
    file.write_bytes(b"".join(map(to_line, entries)))
    return str(file)


@pytest.mark.parametrize("kind", ["sent", "delivered", "lost", "delayed", "duplicated"])
def test_an_event_of_a_message_is_followed_to_the_end(kind: str) -> None:
    entries = recorded("adversarial")
    entry = [entry for entry in entries if entry.event.name == kind][5]
    file = str(TRACES / "adversarial.jsonl")
    report = json.loads(call("explain", file, "--event", str(entry.seq), "--json").stdout)
    opening = [it for it in report["because"] if it["kind"] in openings.SENTENCES]
    lines = [Line(it["text"], it["events"]) for it in opening]
    assert list(message_faults(Run(entries), lines, [entry.seq], entries[-1].seq)) == []


def test_at_limits_how_far_a_message_is_followed() -> None:
    sent = next(entry for entry in recorded("gap") if entry.event.name == "sent")
    asked = ("explain", GAP, "--event", str(sent.seq))
    assert "It arrived" in call(*asked).stdout
    assert "It is in flight." in call(*asked, "--at", str(sent.seq)).stdout
    assert "It is in flight." in call(*asked, "--at", "0").stdout
