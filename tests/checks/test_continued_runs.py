"""A run that continues from disks is excused what they explain, and nothing more."""

import random
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig, judge_trace, read_trace
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.node import node
from paxos_engine.roles.assembly.config import Rules
from paxos_engine.roles.events import Learned, Restarted
from paxos_engine.roles.values import Value
from paxos_engine.scenarios.wrong_rules.durability import AnswersBeforeTheDisk
from paxos_engine.storage.device import SystemDevice
from tests.checks.histories import History, check_all, cmd, n, report
from tests.runtime.driving import new_cluster, submit_all, until
from tests.virtual_time import current_runner
from tests.work_budget import one_in

X = cmd("x")
Y = cmd("y", 2)

BEHIND_A_GAP = Restarted(None, 0, 0, mark=3, newest=(report(5, n(1), X), report(7, n(1), X)))


@pytest.fixture(autouse=True)
def _no_syncs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(SystemDevice, "sync", lambda device, descriptor: None)


def told(instance: int, value: Value = X, peer: str = "L2", source: str = "catch-up") -> Learned:
    return Learned(instance, n(1), value, source, ("A1", "A2"), peer)


def is_accused(history: History) -> bool:
    return any(found.kind == "learned early" for found in check_all(history).violations)


@pytest.mark.parametrize(
    ("explained", "unexplained"),
    [
        pytest.param([told(5), told(7)], told(8), id="beyond the disk"),
        pytest.param([], told(6), id="in a gap of the disk"),
        pytest.param([], told(5, Y), id="another value"),
        pytest.param([told(5)], told(5, source="votes"), id="votes"),
        pytest.param([told(5)], told(5, source="decision"), id="decision"),
        pytest.param([told(5), told(5, peer="L3")], told(7, peer="L3"), id="another peer"),
        pytest.param([told(3)], told(4), id="more than its records"),
        pytest.param([told(3)], told(3, Y), id="two values for one record"),
    ],
)
def test_only_what_a_leader_had_stored_needs_no_votes(explained, unexplained) -> None:
    history = History().emit("L2", BEHIND_A_GAP)
    for event in explained:
        history.emit("L1", event)
    assert not is_accused(history)
    assert is_accused(history.emit("L1", unexplained))


@pytest.mark.parametrize("first_mark", [0, 1])
def test_a_later_restart_excuses_nothing(first_mark: int) -> None:
    history = History().restart("L2", None, mark=first_mark).emit("L2", BEHIND_A_GAP)
    assert is_accused(history.emit("L1", told(5)))


def wait(seconds: float) -> None:
    current_runner().run_until(lambda: False, seconds)


def cut_power(cluster: Cluster) -> None:
    for name in (*cluster.leaders, *cluster.acceptors):
        cluster.crash(name, "power cut")
    wait(0.01)


def leave_values_behind_a_gap(data: Path) -> ClusterConfig:
    """Stop a cluster in which L2 has only the early instances, and L1 only the later ones."""
    config = ClusterConfig(acceptors=3, data_dir=data)
    with new_cluster(config) as cluster:
        cluster.fail("L1")
        submit_all(cluster, ["incr n"] * 5)
        wait(1)
        cluster.faults.cut("L1", "L2")
        cluster.faults.set_disk_delay(10, ["L2"])
        cluster.recover("L1")
        submit_all(cluster, ["incr n"] * 5)
        cluster.crash("L2", "power cut")
        wait(0.2)
    return config


@pytest.mark.parametrize("listed", [2, 500])
def test_a_leader_may_pass_on_what_it_had_behind_a_gap(tmp_path, monkeypatch, listed) -> None:
    monkeypatch.setattr(node, "MAX_REPORTED", listed)
    with new_cluster(leave_values_behind_a_gap(tmp_path)) as cluster:
        for name in cluster.acceptors:  # so that no promise reports the old votes
            cluster.fail(name)
        assert (len(cluster.history("L1")), len(cluster.history("L2"))) == (0, 5)
        until(lambda: len(cluster.history("L1")) == 10)
        cluster.fail("L2")
        for name in cluster.acceptors:
            cluster.recover(name)
        submit_all(cluster, ["incr n"])
        cluster.recover("L2")
        until(lambda: len(cluster.history("L2")) == 11)
    assert cluster.violation is None


def test_a_wrong_rule_is_caught_in_a_continued_run(tmp_path: Path, monkeypatch) -> None:
    config = replace(leave_values_behind_a_gap(tmp_path / "data"), record=tmp_path / "run.jsonl")
    wrong_rules = partial(Rules, acceptor=AnswersBeforeTheDisk)
    monkeypatch.setattr("paxos_engine.runtime.config.Rules", wrong_rules)
    with new_cluster(config) as cluster:
        submit_all(cluster, ["incr n"])
        cluster.faults.set_disk_delay(5, cluster.acceptors)
        submit_all(cluster, ["incr n"])
    header, *entries = read_trace(config.record)
    checker = SafetyChecker.of(header.event)
    violations = filter(None, map(checker.observe, entries))
    assert "learned early" in {violation.kind for violation in violations}


def run_until_a_power_cut(cluster: Cluster, rng: random.Random) -> None:
    servers = (*cluster.leaders, *cluster.acceptors)
    for _ in range(rng.randint(3, 10)):
        name = rng.choice([*servers, *cluster.leaders])
        match rng.choice(["slow disk", "cut", "power cut", "recover"]):
            case "slow disk":
                cluster.faults.set_disk_delay(rng.choice([0.05, 5]), [name])
            case "cut":
                cluster.faults.cut(*rng.sample(cluster.leaders, 2))
            case "power cut":
                cluster.crash(name, "power cut")
            case "recover":
                for server in servers:
                    cluster.recover(server)
        for _ in range(rng.randrange(6)):
            # Many unanswered commands on one key would exhaust the search for a linear order.
            cluster.submit(f"incr n{rng.randrange(8)}")
        wait(rng.random())
    cut_power(cluster)


@pytest.mark.slow
@pytest.mark.parametrize("seed", one_in(100, range(100)))
def test_runs_that_continue_after_power_cuts_are_safe(tmp_path: Path, seed: int) -> None:
    rng = random.Random(seed)
    config = ClusterConfig(
        leaders=rng.choice([2, 3]),
        acceptors=3,
        mode=rng.choice(["multi", "classic"]),
        profile=rng.choice(["calm", "lossy", "hostile"]),
        snapshot_every=rng.choice([7, 10_000]),
        distinguished=rng.random() < 0.3,
        data_dir=tmp_path / "data",
        record=tmp_path / "run.jsonl",
    )
    for _ in range(3):
        with new_cluster(replace(config, seed=rng.getrandbits(32))) as cluster:
            run_until_a_power_cut(cluster, rng)
        assert cluster.violation is None
        assert judge_trace(config.record).verdict == "safe"
