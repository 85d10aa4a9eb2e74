"""`paxos-tui check`: its reports and exit codes."""

import json
from pathlib import Path
from typing import Any

import pytest

from paxos_engine import (
    LINEARIZABLE,
    ClusterConfig,
    SafetyChecker,
    judge_trace,
    read_trace,
    write_trace,
)
from paxos_engine.checks import offline, safety
from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.checks.promises import NEVER_LESS
from paxos_engine.roles.events import Entry, Header, Skipped, Violation
from paxos_engine.roles.history.machine import KeyValueStore, Outcome
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.recorder import TraceWriter
from paxos_tui.commands.reports.check import lines
from tests.bundled_scenarios import played
from tests.checks.histories import History, cmd, n
from tests.runtime.driving import new_cluster
from tests.tui.command import call

HEADER = Header(
    ("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {}, "another-paxos --fast", ports={}
)
X = cmd("x", 1)
Y = cmd("y", 2)


def safe_history() -> History:
    """Return a history in which an acceptor has promised and nothing is wrong."""
    return History().submit(X).prepare("L2", n(2, 2)).promise("A2", n(2, 2))


def unsafe_history() -> History:
    """Return the same history, and the acceptor breaks its promise."""
    return safe_history().promise("A2", n(1), 3)


def write(path: Path, history: History) -> Path:
    """Write a history with a blank line after the header, so line numbers differ from `seq`."""
    entries = [Entry(0, 0.0, "cluster", HEADER), *history.entries]
    path.write_bytes(b"\n".join(to_line(entry)[:-1] for entry in entries[:1]) + b"\n\n")
    with path.open("ab") as file:
        file.writelines(to_line(entry) for entry in entries[1:])
    return path


def verdict(path: Path) -> dict[str, Any]:
    """Return the JSON report, with the exit code."""
    done = call("check", str(path), "--json")
    assert "Traceback" not in done.stderr
    return {**json.loads(done.stdout), "code": done.returncode}


def test_a_trace_that_breaks_no_rule_is_safe(tmp_path: Path) -> None:
    done = call("check", str(write(tmp_path / "t.jsonl", safe_history())))
    assert done.returncode == 0
    assert "verdict    safe" in done.stdout
    assert f"checks     {len(SafetyChecker.INVARIANTS)} invariants" in done.stdout
    assert "events     5" in done.stdout
    assert "made by    another-paxos --fast" in done.stdout
    assert done.stderr == ""


def test_the_first_violation_is_named_with_the_lines_that_prove_it(tmp_path: Path) -> None:
    path = write(tmp_path / "t.jsonl", unsafe_history())
    done = call("check", str(path))
    assert done.returncode == 1
    assert f"verdict    VIOLATED: {NEVER_LESS}" in done.stdout
    assert "with a chosen value up to the first violation" in done.stdout
    assert "A2 promised 1.L1 for #3 and later, although it had promised 2.L2" in done.stdout
    proof = [line.strip() for line in done.stdout.splitlines() if line.startswith("  line ")]
    assert [line.split(",")[0] for line in proof] == ["line 5", "line 7"]
    numbered = path.read_text().splitlines()
    assert json.loads(numbered[5 - 1])["event"] == "promised"
    assert json.loads(numbered[7 - 1])["number"] == [1, "L1"]


def test_the_json_report_names_the_same_violation(tmp_path: Path) -> None:
    report = verdict(write(tmp_path / "t.jsonl", unsafe_history()))
    assert (report["code"], report["verdict"]) == (1, "violated")
    assert report["violation"]["rule"] == NEVER_LESS
    assert [proof["line"] for proof in report["proof"]] == [5, 7]
    assert report["checks"] == [rule.name for rule in SafetyChecker.INVARIANTS]
    assert report["events"] == len(unsafe_history().entries) + 1


def test_a_trace_with_a_hole_is_not_checked_and_never_called_safe(tmp_path: Path) -> None:
    path = write(tmp_path / "t.jsonl", safe_history().emit("trace", Skipped(7)))
    done = call("check", str(path))
    assert done.returncode == 3
    assert "verdict    not checked: 7 entries of the trace were missed" in done.stdout


def remove_line(path: Path, number: int) -> Path:
    """Take one line out of a file, as an editor does."""
    numbered = path.read_bytes().splitlines(keepends=True)
    path.write_bytes(b"".join([*numbered[: number - 1], *numbered[number:]]))
    return path


def test_a_trace_out_of_which_a_line_was_taken_is_not_checked(tmp_path: Path) -> None:
    done = call("check", str(remove_line(write(tmp_path / "t.jsonl", safe_history()), 4)))
    assert done.returncode == 3
    assert "verdict    not checked: 1 entry is missing before line 4" in done.stdout


def test_missing_events_cause_no_false_violation(tmp_path: Path) -> None:
    """The acceptor promises less than before; without the line between, who knows why."""
    path = remove_line(write(tmp_path / "t.jsonl", unsafe_history()), 6)
    assert (verdict(path)["code"], verdict(path)["verdict"]) == (3, "not checked")


def test_a_violation_after_skipped_events_mentions_the_hole(tmp_path: Path) -> None:
    history = safe_history().choose(1, X).vote("A2", n(2), 1, Y).vote("A3", n(2), 1, Y)
    path = write(tmp_path / "t.jsonl", history)
    assert "hole" not in call("check", str(path)).stdout
    done = call("check", str(remove_line(path, 4)))
    assert done.returncode == 1
    hole = "1 entry is missing before line 4"
    assert f"The trace has a hole before that: {hole}." in done.stdout
    assert verdict(path)["hole_before_the_violation"] == hole


@pytest.mark.parametrize("ending", ["", ".gz", ".zst"])
def test_a_damaged_trace_is_read_up_to_the_damage_and_not_checked(
    tmp_path: Path, ending: str
) -> None:
    path = tmp_path / f"t.jsonl{ending}"
    writer = TraceWriter(path)
    writer.write([Entry(0, 0.0, "cluster", HEADER), *safe_history().entries])
    writer.write(safe_history().promise("A3", n(2, 2)).entries[len(safe_history().entries) :])
    writer.close()
    path.write_bytes(path.read_bytes()[:-9])
    report = verdict(path)
    assert (report["code"], report["verdict"]) == (3, "not checked")
    assert report["damage"]["line"] == report["events"] + 1 >= 6
    done = call("check", str(path))
    assert f"DAMAGED    {path} is damaged at line {report['damage']['line']}: " in done.stdout


def test_a_violation_stands_whatever_is_damaged_behind_it(tmp_path: Path) -> None:
    path = write(tmp_path / "t.jsonl", unsafe_history())
    with path.open("ab") as file:
        file.write(b"{oops\n")
    report = verdict(path)
    assert (report["code"], report["verdict"]) == (1, "violated")
    assert report["damage"] == {"line": 9, "reason": report["damage"]["reason"]}


def test_a_violation_that_only_the_trace_itself_reports_is_believed(tmp_path: Path) -> None:
    claim = Violation(ONE_VALUE, (3,), "two values, I saw it")
    path = write(tmp_path / "t.jsonl", safe_history().emit("checker", claim))
    done = call("check", str(path))
    assert done.returncode == 1
    assert f"VIOLATED, as the recording itself reports: {ONE_VALUE}" in done.stdout
    assert "line 5, 0.003 s: A2 promises" in done.stdout


def test_quorums_that_do_not_meet_are_a_violation_on_the_first_line(tmp_path: Path) -> None:
    path = write(tmp_path / "t.jsonl", safe_history())
    path.write_text(path.read_text().replace('"phase1": 2', '"phase1": 1', 1))
    done = call("check", str(path))
    assert done.returncode == 1
    assert "every two quorums share an acceptor" in done.stdout
    assert "  line 1, " in done.stdout


def overtaking(path: Path, *, wrong: bool) -> Path:
    """Record how a command overtakes another one of the same client."""
    write_trace(path, played("S29", wrong).recording)
    return path


def test_a_linearizability_violation_is_found(tmp_path: Path) -> None:
    """A command was answered and had no effect, while every node kept every rule."""
    done = call("check", str(overtaking(tmp_path / "t.jsonl", wrong=True)))
    assert done.returncode == 1
    assert f"verdict    VIOLATED: {LINEARIZABLE.name}" in done.stdout
    assert LINEARIZABLE.source in done.stdout
    done = call("check", str(overtaking(tmp_path / "t.jsonl", wrong=False)))
    assert done.returncode == 0
    assert "invariants and linearizability" in done.stdout


def test_an_undecided_linearizability_check_is_not_called_safe(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(offline, "MAX_STEPS", -1_000)
    report = verdict(overtaking(tmp_path / "t.jsonl", wrong=False))
    assert (report["code"], report["verdict"]) == (3, "not checked")
    assert report["why_not_checked"].startswith(f"whether {LINEARIZABLE.name}: not decided within")


class Shouting:
    """A user-defined state machine."""

    def apply(self, value: str | bytes) -> Outcome:
        return Outcome(f"{value!r}!")

    def snapshot(self) -> bytes:
        return b""

    def restore(self, snapshot: bytes) -> None:
        """Keep nothing."""


def test_of_a_state_machine_of_ones_own_linearizability_is_not_asked(tmp_path: Path) -> None:
    path = tmp_path / "t.jsonl"
    with new_cluster(ClusterConfig(machine=Shouting, record=path)) as cluster:
        cluster.submit("get k").result(60)
    done = call("check", str(path))
    assert done.returncode == 0
    words = " ".join(done.stdout.split())
    reason = "the cluster ran another state machine ('get k' returned \"'get k'!\")"
    assert f"linearizability not checked: {reason}." in words
    report = verdict(path)
    assert report["verdict"] == "safe"
    assert report["checks_left_out"] == [LINEARIZABLE.name]


def filled_store() -> KeyValueStore:
    store = KeyValueStore()
    store.apply("set k 0")
    return store


class StoreWithoutChanges(KeyValueStore):
    """A machine of the user's that answers like the store."""


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("machine", "is_own"),
    [(Shouting, True), (StoreWithoutChanges, True), (KeyValueStore, False), (filled_store, False)],
)
def test_a_correct_machine_is_named_and_safe_in_each_start(machine, is_own, tmp_path) -> None:
    path = tmp_path / "t.jsonl"
    for _ in range(2):
        config = ClusterConfig(machine=machine, record=path, data_dir=tmp_path / "data")
        with new_cluster(config) as cluster:
            for command in ("get k", "set k 1", "get k"):
                cluster.submit(command).result(60)
        assert read_trace(path).header.has_own_machine is is_own
        report = verdict(path)
        assert (report["verdict"], bool(report["other_machine"])) == ("safe", machine is Shouting)


def test_a_stale_read_in_the_store_is_not_taken_for_another_machine(tmp_path, monkeypatch) -> None:
    path = tmp_path / "t.jsonl"
    with monkeypatch.context() as patch, new_cluster(ClusterConfig(record=path)) as cluster:
        patch.setattr(KeyValueStore, "_put", lambda *_: Outcome("ok"))
        for command in ("set k 1", "get k"):
            cluster.submit(command).result(60)
    assert verdict(path)["violation"]["rule"] == LINEARIZABLE.name
    header, rest = path.read_text().split("\n", 1)
    older = json.loads(header)
    del older["has_own_machine"]
    path.write_text(f"{json.dumps(older)}\n{rest}")
    assert verdict(path)["other_machine"] == "'get k' returned '(none)'"


def test_events_that_are_unknown_here_are_counted(tmp_path: Path) -> None:
    path = write(tmp_path / "t.jsonl", safe_history())
    with path.open("a") as file:
        file.write('{"seq": 5, "t": 1, "node": "A1", "event": "teleported"}\n')
    done = call("check", str(path))
    assert done.returncode == 3
    assert '"own": ["teleported"]' in " ".join(done.stdout.split())
    assert "events     5, without 1 of unknown kinds" in done.stdout


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (b"", "an empty file is not a recording"),
        (b"hello\n", "line 1: not JSON"),
        (to_line(Entry(0, 0.0, "c", HEADER)).replace(b'"version": 1', b'"version": 9'), "update"),
        (None, "No such file"),
    ],
)
def test_a_file_that_is_not_a_trace_gives_a_one_line_error(
    tmp_path: Path, content: bytes | None, words: str
) -> None:
    path = tmp_path / "t.jsonl"
    if content is not None:
        path.write_bytes(content)
    done = call("check", str(path))
    assert done.returncode == 2
    assert done.stdout == ""
    assert words in done.stderr
    assert len(done.stderr.strip().splitlines()) == 1


def test_a_recording_of_the_demo_is_safe(tmp_path: Path) -> None:
    path = tmp_path / "t.jsonl.zst"
    assert call("run", "--commands", "100", "--record", str(path)).returncode == 0
    report = verdict(path)
    assert (report["code"], report["verdict"]) == (0, "safe")
    assert report["instances"] >= 100
    assert report["command"].startswith("paxos-tui run --commands 100")


def test_no_line_for_a_person_is_wider_than_a_hundred_columns(tmp_path: Path) -> None:
    path = write(tmp_path / "t.jsonl", unsafe_history())
    report = list(lines([Path("t.jsonl")], judge_trace(path)))
    assert all(len(line) <= 100 for line in report)
    assert len(report) < 16


def test_violations_are_counted_beyond_those_that_are_kept(tmp_path: Path, monkeypatch) -> None:
    history = unsafe_history().promise("A2", n(1), 4).promise("A2", n(1), 5)
    path = str(write(tmp_path / "t.jsonl", history))
    count = json.loads(call("check", path, "--json").stdout)["violations"]
    monkeypatch.setattr(safety, "MAX_VIOLATIONS", 2)
    assert json.loads(call("check", path, "--json").stdout)["violations"] == count > 2
    assert f"{count - 1} more violations later" in call("check", path).stdout
