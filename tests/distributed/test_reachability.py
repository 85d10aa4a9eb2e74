"""`status` tells "this machine cannot reach it" from "it is down"."""

import itertools
import json

import pytest
from msgspec.structs import replace

from paxos_engine.distributed import status
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.supervisor.restart import why_needed
from tests.distributed.commands import run


@pytest.fixture
def spec(tmp_path, monkeypatch):
    monkeypatch.setattr(status, "RETRY_SECONDS", 0.001)
    monkeypatch.setattr(status, "SETTLE_SECONDS", 0)
    spec = plan_cluster(tmp_path, leaders=3, clients=3)
    write_cluster(spec)
    return spec


def reports(spec, silent, clock, heard_at):
    """Return the reports of a cluster that L1 leads, with its last messages at `heard_at`."""
    nodes = []
    for name in spec.nodes:
        peers = spec.acceptors if name == "L1" else ["L1"]
        node = NodeStatus(name, "up", pid=7, clock=clock, heard_at=dict.fromkeys(peers, heard_at))
        if name in spec.clients:
            node = replace(node, ready=True, beacon_at={"L2": 1, "L1": heard_at})
        elif name in spec.leaders:
            node = replace(node, leading=name == "L1", applied=5)
        nodes.append(NodeStatus(name, "unreachable") if name in silent else node)
    return nodes


@pytest.fixture
def ask(spec, monkeypatch):
    def run_status(silent, *options, heard_at=None):
        clocks = itertools.count(100, 0.0001)

        def poll(*_):
            clock = next(clocks)
            return reports(spec, silent, clock, heard_at or clock)

        monkeypatch.setattr(status.StatusPoller, "poll", poll)
        return run("status", spec.directory, "--timeout", 0.1, *options)

    return run_status


@pytest.mark.parametrize("silent", ["L1 A1 C1", "L1 L2 A1 A2 C1 C2", "L2 L3 A2 A3 C2 C3"])
def test_a_cluster_that_works_behind_cut_links_can_choose(ask, spec, silent):
    result = ask(silent)
    assert result.exit_code == 0
    assert "can choose: L1 is the primary" in result.output
    assert f"cannot reach {silent}" in result.output
    assert str(spec.nodes[silent[:2]].port + 1) in result.output
    strict = ask(silent, "--strict", "--json")
    found = json.loads(strict.output)
    assert strict.exit_code == 1
    assert [risk["kind"] for risk in found["warnings"]] == ["unreachable"]
    assert "no_spare" in [risk["kind"] for risk in found["unchecked"]]
    assert not any(word in found["advice"] for word in ("backup", "init", "start"))


@pytest.mark.parametrize("silent", ["L1 C1 C2 C3", "L1 L2 A1 A2 C1 C2 C3"])
def test_without_a_witness_status_says_that_it_cannot_tell(ask, silent):
    result = ask(silent)
    assert result.exit_code == 1
    assert "It is not known whether the cluster can choose" in result.output
    assert "--from" not in result.output


def test_a_beacon_from_before_the_question_proves_nothing(ask, monkeypatch):
    monkeypatch.setattr(status, "CONFIRM_SECONDS", 0)
    assert ask("L1 A1 C1", heard_at=99.99).exit_code == 1


def test_nodes_that_nobody_hears_from_still_get_advice(ask):
    output = ask("L1 L2 A1 A2 C1 C2", heard_at=50).output
    assert "cannot choose: it needs 2 of 3 acceptors, and has 1" in output
    assert "paxos-tui up" in output
    assert "This machine cannot reach L1 L2 A1 A2 C1 C2" in output


def test_restart_does_not_begin_what_it_could_not_follow(spec):
    nodes = reports(spec, "L1", 100, 100)
    assert "cannot reach the primary, L1" in why_needed(spec, nodes, nodes[1])
