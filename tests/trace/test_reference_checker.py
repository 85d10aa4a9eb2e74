"""Differential tests of the engine's checker against the independent one in `reference_checker.py`.

Where they differ, `docs/reference/trace-format.md` and `reference_rules.md` decide.
"""

import ast
import json
import re
from pathlib import Path
from typing import Any

import pytest

from paxos_engine import ClusterConfig, SafetyChecker
from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.events import Failed, Header
from paxos_engine.scenarios.model import Scenario
from paxos_engine.scenarios.wrong_rules.promises import (
    AcceptKeepsThePromise,
    AcceptsBelowPromise,
    ComparesPortWithCount,
    ReportsPromised,
)
from paxos_engine.scenarios.wrong_rules.quorums import CountsMessages
from paxos_engine.scenarios.wrong_rules.value_choice import LastReplyOnly, OnlyMajorityReports
from paxos_engine.trace.recording.json_codec import to_line
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.checks.histories import History, cmd, n
from tests.runtime.driving import new_cluster
from tests.trace.staged import TracedStage, run_randomly
from tests.trace.verdicts import agreed_verdict, simulated
from tests.work_budget import one_in

DOCUMENT = (Path(__file__).parents[2] / "docs/reference/trace-format.md").read_text("utf-8")
GUIDE = (Path(__file__).parents[2] / "docs/guide/check.md").read_text("utf-8")


def with_defaults(recording: str) -> str:
    """Fill in what the document's table says that a program may leave out."""
    rows = re.findall(r'^\| `(\w+)` \| `(".*)` \|$', DOCUMENT, re.MULTILINE)
    defaults = {event: json.loads(f"{{{fields}}}") for event, fields in rows}
    events = map(json.loads, recording.splitlines())
    return "".join(f"{json.dumps(defaults.get(e['event'], {}) | e)}\n" for e in events)


RECORDING = with_defaults(re.findall(r"```json\n(.*?)```", GUIDE, re.DOTALL)[1])
STRANGER = Path(__file__).parent / "reference_checker.py"
DISK_RULES = STRANGER.with_name("reference_disks.py")
TRACES = (Path(__file__).parents[1] / "tui" / "traces").glob("*.jsonl")
REAL = sorted(path for path in TRACES if path.stem != "durable")
"""All recorded traces except the one that starts from existing disks."""


def test_the_independent_checker_is_short_and_imports_no_engine_code() -> None:
    text = STRANGER.read_text(encoding="utf-8")
    assert len(text.splitlines()) < 250
    imported = {
        (node.module if isinstance(node, ast.ImportFrom) else node.names[0].name).split(".")[0]  # type: ignore[union-attr]
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.Import | ast.ImportFrom)
    }
    assert imported == {"json", "collections", "typing"}
    assert "paxos_engine" not in DISK_RULES.read_text(encoding="utf-8")


def test_the_stranger_knows_the_rules_that_the_document_names_and_we_watch() -> None:
    conditions = STRANGER.with_name("reference_rules.md").read_text(encoding="utf-8")
    named = re.findall(r"^- \*\*(.*):\*\* ", conditions, re.MULTILINE)
    strings = {
        node.value
        for path in (STRANGER, DISK_RULES)
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Constant) and isinstance(node.value, str)
    }
    assert named == [rule.name for rule in SafetyChecker.INVARIANTS]
    assert set(named) <= strings


def test_both_call_a_recording_of_the_real_cluster_safe(tmp_path: Path) -> None:
    path = tmp_path / "run.jsonl"
    config = ClusterConfig(
        leaders=3, record=path, snapshot_every=20, election_timeout=0.5, heartbeat_every=0.05
    )
    with new_cluster(config) as cluster:
        for node in ("A1", "L1", "A2"):
            before = [cluster.submit(f"set {node} {number}") for number in range(20)]
            cluster.crash(node, "power cut")
            after = [cluster.submit(f"get {node}") for _ in range(10)]
            cluster.recover(node)
            for future in [*before, *after]:
                future.result(60)
    lines = path.read_bytes().splitlines(keepends=True)
    assert agreed_verdict(lines) == ("safe", 0, set())
    assert {"crashed", "restarted", "snapshot"} <= {json.loads(line)["event"] for line in lines}


@pytest.mark.parametrize("path", REAL, ids=lambda path: path.stem)
def test_both_call_the_traces_of_the_screens_safe(path: Path) -> None:
    assert agreed_verdict(path.read_bytes().splitlines(keepends=True)) == ("safe", 0, set())


@pytest.mark.parametrize("seed", one_in(3, range(12)))
def test_both_call_a_simulated_run_safe(seed: int) -> None:
    assert agreed_verdict(simulated(seed)) == ("safe", 0, set())


RULES = [  # each with a seed that finds it out
    pytest.param(LastReplyOnly, 300, 3, id="last reply only"),
    pytest.param(CountsMessages, 300, 3, id="counts messages"),
    pytest.param(OnlyMajorityReports, 300, 3, id="only majority reports"),
    pytest.param(ReportsPromised, 300, 2, id="reports promised"),
    pytest.param(AcceptsBelowPromise, 300, 2, id="accepts below promise"),
    pytest.param(AcceptKeepsThePromise, 600, 71, id="keeps the promise"),
    pytest.param(ComparesPortWithCount, 300, 4, id="port and count"),
]


def follows(rule: type) -> dict[str, Any]:
    """Return the `TracedStage` arguments that install a wrong rule."""
    is_acceptors = issubclass(rule, PaxosAcceptorProtocol)
    return {"acceptor_protocol" if is_acceptors else "leader_protocol": rule}


@pytest.mark.parametrize(("rule", "steps", "seed"), RULES)
def test_both_catch_a_wrong_rule_at_the_same_line(rule: type, steps: int, seed: int) -> None:
    assert agreed_verdict(run_randomly(TracedStage(), seed, steps))[0] == "safe"
    assert agreed_verdict(run_randomly(TracedStage(**follows(rule)), seed, steps))[0] == "violated"


@pytest.mark.soak
@pytest.mark.parametrize(("rule", "steps", "seed"), RULES)
def test_both_say_the_same_of_whatever_a_wrong_rule_does(rule: type, steps: int, seed: int) -> None:
    verdicts = [
        agreed_verdict(run_randomly(TracedStage(**follows(rule)), n, steps))[0]
        for n in range(seed, seed + 50)
    ]
    assert "violated" in verdicts


@pytest.mark.parametrize("seed", range(4))
def test_both_checkers_catch_a_node_that_forgets_in_a_crash(seed: int) -> None:
    verdict, _, broken = agreed_verdict(run_randomly(TracedStage(), seed, 200, forget=True))
    assert (verdict, broken) == ("violated", {"what is durable survives a restart"})


def test_both_call_the_example_of_the_document_safe_only_at_its_level() -> None:
    assert agreed_verdict(RECORDING.encode().splitlines(keepends=True))[0] == "safe"
    complete = RECORDING.replace('"protocol"', '"everything"')
    assert agreed_verdict(complete.encode().splitlines(keepends=True))[0] == "violated"


@pytest.mark.parametrize("sync", [True, False])
@pytest.mark.parametrize("kind", ["fail", "power cut"])
def test_both_drop_an_unsynced_promise_at_a_failure_of_another_kind(kind: str, sync: bool) -> None:
    history = History().emit("cluster", Header(("A1",), ("L1",), (1, 1), "multi", 0, {}))
    history.promise("A1", n(2), sync=sync).emit("A1", Failed(kind)).promise("A1", n(1))
    broken = {"a promise is never taken back"} if sync or kind == "fail" else set()
    assert agreed_verdict([to_line(entry) for entry in history.entries])[2] == broken


@pytest.mark.parametrize(("kind", "verdict"), [("fail", "safe"), ("power cut", "violated")])
def test_both_drop_an_unsynced_vote_at_a_failure_of_another_kind(kind: str, verdict: str) -> None:
    events = [json.loads(line) for line in RECORDING.splitlines()]
    events.insert(7, {"t": 0.5, "node": "A1", "event": "failed", "kind": kind})  # before the sync
    lines = [f"{json.dumps(e | {'seq': seq})}\n".encode() for seq, e in enumerate(events)]
    assert agreed_verdict(lines)[0] == verdict


def test_both_say_not_checked_of_holes_and_of_damage() -> None:
    lines = run_randomly(TracedStage(), 1, 200)
    raw = {**json.loads(lines[-1]), "seq": 10**6, "event": "skipped", "count": 3}
    skipped = json.dumps(raw).encode() + b"\n"
    assert agreed_verdict([*lines, skipped]) == ("not checked", 0, set())
    for damage in (b"{oops\n", b"{}\n", b"\xff\n", lines[3]):
        assert agreed_verdict([*lines, damage])[0] == "not checked"


def test_both_say_not_checked_when_a_line_was_taken_out() -> None:
    """All but the last, and the first behind the header: there a recording may begin and end."""
    lines = run_randomly(TracedStage(), 1, 40)
    for at in range(2, len(lines) - 1):
        assert agreed_verdict([*lines[:at], *lines[at + 1 :]])[0] == "not checked", lines[at]
    assert agreed_verdict([lines[0], *lines[2:]])[0] in ("safe", "violated")
    assert agreed_verdict(lines[:-1]) == ("safe", 0, set())


def test_both_hold_only_agreement_against_what_comes_after_a_hole() -> None:
    """Lines are missing: who sent what was delivered afterwards is not known."""
    lines = run_randomly(TracedStage(), 1, 300)
    half = len(lines) // 2
    raw = {**json.loads(lines[half]), "event": "skipped", "count": 1}
    hole = json.dumps(raw).encode() + b"\n"
    rest = [line for line in lines[half + 1 :] if b'"sent"' not in line]
    assert agreed_verdict([*lines[:half], hole, *rest]) == ("not checked", 0, set())


def test_both_ask_of_a_long_promise_only_the_page_about_the_instance_and_the_last() -> None:
    """A leader names no others: a promise may have hundreds of pages."""
    header = Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {})

    def verdict(*named: str) -> tuple[str, set[str]]:
        history = History().emit("cluster", header).prepare("L1", n(2))
        history.promise("A2", n(2)).page("A2", n(2)).promise("A1", n(2))
        for cursor in (1, 5, 9):
            history.page("A1", n(2), first=1, cursor=cursor, covers_to=cursor + 3, final=False)
        history.page("A1", n(2), first=1, cursor=13).propose("L1", n(2), 6, cmd("x"), named)
        verdicts, _, rules = agreed_verdict([to_line(entry) for entry in history.entries])
        return verdicts, rules

    assert verdict("A2.1", "A1.2", "A1.4") == ("safe", set())
    for named in (("A2.1", "A1.2", "A1.3"), ("A2.1", "A1.1", "A1.4"), ("A2.1", "A1.2")):
        assert verdict(*named) == ("violated", {"a quorum promises before a value is proposed"})


@pytest.mark.slow
@pytest.mark.parametrize("scenario", one_in(2, BUNDLED_SCENARIOS.values()), ids=BUNDLED_SCENARIOS)
def test_they_agree_on_every_scenario_under_the_right_and_the_wrong_rule(
    scenario: Scenario,
) -> None:
    assert agreed_verdict([to_line(entry) for entry in played(scenario.id).entries])[0] == "safe"
    if scenario.wrong is not None:
        performance = played(scenario.id, wrong=True)
        seen_by_clients_only = scenario.wrong.violates == LINEARIZABLE.name
        broken = scenario.wrong.violates and not seen_by_clients_only
        verdict = agreed_verdict([to_line(entry) for entry in performance.entries])[0]
        assert verdict == "violated" if broken else verdict in ("safe", "violated")
