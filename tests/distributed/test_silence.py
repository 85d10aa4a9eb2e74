"""A supervisor calls a node unresponsive for the node's silence, never for its own delay."""

from multiprocessing.connection import Pipe
from types import SimpleNamespace

import msgspec
import pytest

from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.supervisor import child as child_module
from paxos_engine.distributed.supervisor.launcher import Launcher
from paxos_engine.distributed.supervisor.node_files import NodeFiles


@pytest.fixture
def clock(monkeypatch):
    clock = SimpleNamespace(now=100.0, monotonic=lambda: clock.now)
    monkeypatch.setattr(child_module, "time", clock)
    return clock


@pytest.fixture
def primary(tmp_path, clock):
    """Yield a supervised primary that has just reported, and a function that reports again."""
    spec = plan_cluster(tmp_path / "cluster")
    write_cluster(spec)
    key = load_key(spec.directory)
    child = child_module.Child(spec, key, NodeFiles(spec, NodeStore(spec, "L1")), False, Launcher())
    child.channel, node = Pipe()

    def report(applied=0):
        status = NodeStatus("L1", "up", leading=True, applied=applied)
        node.send_bytes(msgspec.msgpack.encode(status))

    with child.channel, node:
        report()
        child.read_reports()
        yield child, report


def test_a_busy_supervisor_catches_up_with_the_waiting_reports(primary, clock) -> None:
    child, report = primary
    for applied in range(50):
        report(applied)
    clock.now += 5
    assert (child.status.status, child.status.leading) == ("up", True)
    child.read_reports()
    assert (child.status.status, child.status.applied) == ("up", 49)


def test_a_pause_of_the_whole_machine_is_no_silence(primary, clock) -> None:
    child, _ = primary
    clock.now += 60
    child.read_reports()
    assert child.status.status == "up"


@pytest.mark.parametrize(("step", "checks"), [(0.125, 17), (3.0, 5)], ids=["idle", "busy"])
def test_a_silent_node_is_unresponsive_until_it_reports(primary, clock, step, checks) -> None:
    child, report = primary
    for _ in range(checks):
        assert child.status.status == "up"
        clock.now += step
        child.read_reports()
    assert (child.status.status, child.status.leading) == ("unresponsive", False)
    report()
    child.read_reports()
    assert child.status.status == "up"
