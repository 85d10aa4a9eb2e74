"""Nodes and programs of different versions refuse each other, and say what to upgrade."""

from unittest.mock import patch

import msgspec
import pytest

from paxos_engine import connect
from paxos_engine.distributed import rpc
from paxos_engine.distributed.control import Control, ControlRequest, GetStatus, NodeStatus
from paxos_engine.distributed.process.services import Submit
from paxos_engine.distributed.rpc import RpcClient, RpcError
from paxos_engine.distributed.status import assess
from paxos_engine.wire.codec import VERSION
from tests.distributed.harness import TIMEOUT, LocalCluster
from tests.distributed.mock_servers import serving

pytestmark = pytest.mark.real_time

STATUS = NodeStatus("A1", "up")


@pytest.fixture
def cluster(tmp_path):
    """The files of a cluster that does not run."""
    return LocalCluster(tmp_path / "c")


def test_a_program_of_1_x_gets_only_the_status(cluster):
    handled = []

    def answer(request):
        handled.append(request)
        return STATUS

    with (
        serving(cluster.spec, cluster.key, "A1", "control", ControlRequest, answer),
        RpcClient(cluster.spec, cluster.key, "A1", any_version=True) as old,
    ):
        assert old.call(GetStatus(), NodeStatus, TIMEOUT) == STATUS
        with pytest.raises(RpcError, match="install that one for this program too"):
            old.call(Control("kill"), NodeStatus, TIMEOUT)
    assert handled == [GetStatus()]


def test_connect_says_that_nodes_of_1_x_need_an_upgrade(cluster):
    response = rpc.Response

    def without_version(*fields):
        return msgspec.structs.replace(response(*fields), version=0)

    def decode(data, expected):
        return msgspec.msgpack.decode(data, type=response)

    with (
        patch.object(rpc, "Response", without_version),
        patch.object(rpc, "_decode", decode),
        serving(cluster.spec, cluster.key, "C1", "service", Submit, lambda request: "ready"),
        serving(cluster.spec, cluster.key, "C2", "service", Submit, lambda request: "ready"),
        pytest.raises(ValueError, match="too old to work with this one: stop every paxos-tui up"),
    ):
        connect(cluster.directory, TIMEOUT)


@pytest.mark.parametrize(
    ("versions", "expected"),
    [
        ({"L2": VERSION - 1, "A1": VERSION - 1}, "the paxos-tui of L2 A1 is too old"),
        ({"A3": VERSION + 1}, "A3 runs another version of paxos-tui: install that one"),
        ({}, ""),
    ],
)
def test_status_says_what_to_upgrade(cluster, versions, expected):
    nodes = [
        NodeStatus(name, "up", wire_version=versions.get(name, VERSION))
        for name in cluster.spec.nodes
    ]
    warnings = assess(cluster.spec, nodes).warnings
    text = "".join(risk.text for risk in warnings if risk.kind == "versions")
    assert text.startswith(expected)
    assert bool(text) == bool(expected)
