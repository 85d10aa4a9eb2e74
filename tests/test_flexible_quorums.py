"""Quorum sizes as options of a cluster, of its data directory and of `explore`."""

import json
import shlex
from pathlib import Path

import pytest

from paxos_engine import ClusterConfig, ClusterView, StorageError
from paxos_engine.roles.events import FaultsChanged
from paxos_engine.why.event import explain_event
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.instance import explain_instance
from paxos_tui.console.handlers.network import isolated_acceptors
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.heads import heads
from paxos_tui.picture.parts import text_of
from tests.runtime.driving import new_cluster
from tests.tui.command import call
from tests.work_budget import one_in

FLEXIBLE = ("--acceptors", "4", "--phase1", "3", "--phase2", "2")


def test_a_primary_needs_only_the_phase_2_quorum() -> None:
    config = ClusterConfig(leaders=1, phase1=4, phase2=2)
    assert config.explain().endswith("1 may fail (3 without a takeover)")
    with new_cluster(config) as cluster:
        cluster.submit("incr n").result()
        for name in ("A1", "A2", "A3"):
            cluster.fail(name)
        assert cluster.submit("incr n").result().result == "2"
    assert cluster.violation is None


def test_the_screen_and_the_explanations_tell_the_phases_apart() -> None:
    cluster = new_cluster(ClusterConfig(leaders=1, phase1=4, phase2=2))
    reader = cluster.trace.reader()
    with cluster:
        instance = cluster.submit("x").result().instance
        cluster.faults.partition([{"L1", "A1", "A2"}, {"A3", "A4", "A5"}])
    entries = reader.drain()
    view = ClusterView()
    view.apply_all(entries)
    evidence = Evidence(view, entries)
    partition = [entry for entry in entries if isinstance(entry.event, FaultsChanged)][-1]
    assert "a new one needs 4" in explain_event(evidence, partition).lines[1].text
    reasons = explain_instance(evidence, instance).lines
    assert any("Every phase 1 quorum includes" in reason.text for reason in reasons)
    lines = [text_of(line).lower().split() for line in heads(view, lay_out(["A1", "A3"], 120))]
    assert ["state", "quorum", "cut", "off"] in lines


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        ("run --phase2 2", "could miss a chosen value: make them add up to at least 6"),
        ("run --phase1 6", "--phase1 is 6: give a whole number from 1 to 5"),
        ("run --phase1 0", "0 is less than 1"),
        ("explore --phase1 2", "--phase1 needs --acceptors"),
        ("explore --acceptors 4 --phase1 2 --phase2 2", "need not overlap"),
        ("explore --exhaustive --phase2 1", "need not overlap"),
    ],
)
def test_bad_sizes_are_refused_with_the_reason(arguments: str, reason: str) -> None:
    code, _, error = call(*arguments.split())
    assert (code, error.count("\n")) == (2, 1)
    assert reason in error


@pytest.mark.parametrize(("first", "other"), [((3, 1), (0, 0)), ((2, 2), (1, 3))])
def test_a_data_directory_keeps_its_sizes(
    tmp_path: Path, first: tuple[int, int], other: tuple[int, int]
) -> None:
    def increment(phase1: int, phase2: int) -> object:
        config = ClusterConfig(1, 3, data_dir=tmp_path, phase1=phase1, phase2=phase2)
        with new_cluster(config) as cluster:
            return cluster.submit("incr n").result().result

    increment(*first)
    with pytest.raises(StorageError, match=f"phase1={first[0]}, phase2={first[1]}"):
        increment(*other)
    assert increment(*first) == "2"


@pytest.mark.parametrize(
    ("phase1", "phase2", "count"), [(3, 3, 2), (4, 2, 1), (2, 4, 1), (5, 1, 0)]
)
def test_isolating_the_primary_allows_a_takeover(phase1: int, phase2: int, count: int) -> None:
    assert len(isolated_acceptors(["A1", "A2", "A3", "A4", "A5"], phase1, phase2)) == count


def test_a_simulated_run_has_the_sizes_and_its_command_repeats_it(tmp_path: Path) -> None:
    first = tmp_path / "first.jsonl"
    again = tmp_path / "again.jsonl"
    assert call("explore", "--runs", "1", *FLEXIBLE, "--record", str(first)).returncode == 0
    header = json.loads(first.read_text().partition("\n")[0])
    assert header["quorum"] == {"phase1": 3, "phase2": 2}
    call(*shlex.split(header["command"])[1:], "--record", str(again))
    assert again.read_bytes() == first.read_bytes()


@pytest.mark.parametrize(("rule", "seed"), one_in(2, [("no-duplicates", "0"), ("own-value", "5")]))
def test_shrinking_keeps_the_quorums_intersecting(tmp_path: Path, rule: str, seed: str) -> None:
    file = str(tmp_path / "small.jsonl")
    run = ("--runs", "1", "--seed", seed, "--rule", rule, "--shrunk", "--record", file)
    assert call("explore", *run, *FLEXIBLE).returncode == 1
    header = json.loads(Path(file).read_text().partition("\n")[0])
    assert len(header["acceptors"]) < min(4, sum(header["quorum"].values()))


@pytest.mark.slow
def test_the_exhaustive_search_uses_the_sizes() -> None:
    search = ("explore", "--exhaustive", "--rounds", "1", "--json")
    search += ("--acceptors", "2")
    usual = json.loads(call(*search).stdout)
    flexible = json.loads(call(*search, "--phase1", "1", "--phase2", "2").stdout)
    assert flexible["verdict"] == "safe"
    assert flexible["states"] != usual["states"]
