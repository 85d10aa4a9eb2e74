"""The pump of a node process injects the same faults as the pump of a cluster in one process."""

from contextlib import closing
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from paxos_engine.distributed.process.pump import ZmqPump
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import Delayed, Duplicated, Lost, Sent
from tests.wire.network import Net, beat

FAULTS = LinkFaults(loss=0.2, duplicate=0.3, reorder=0.3, gap=0.2)


def send_heartbeats(pump, bandwidth):
    """Send heartbeats to A2 under `FAULTS`; return the pump's deadline after each."""
    pump.plan = FaultPlan(4)
    pump.plan.set_everywhere(FAULTS)
    pump.plan.set_bandwidth(bandwidth, max_queued=3)
    deadlines = []
    for number in range(40):
        now = number / 10
        pump.tick(now)
        pump.send({"A2": [Outgoing("A2", beat(number), 0)]}, now)
        deadlines.append(pump.deadline)
    pump.tick(100.0)
    return deadlines


@pytest.mark.parametrize("bandwidth", [None, 500])
def test_both_pumps_lose_duplicate_and_delay_the_same_messages(bandwidth, monkeypatch):
    dialer = Mock()
    monkeypatch.setattr("paxos_engine.distributed.process.pump.PeerDialer", lambda *_: dialer)
    spec = SimpleNamespace(fingerprint="test", nodes={"L1": Mock(), "A2": Mock()}, leaders=("L1",))
    spec.listen_address = Mock()
    spec.local_address = Mock()
    published = []
    pump = ZmqPump(
        "L1",
        spec,
        key=SimpleNamespace(public=b"key"),
        listeners=Mock(),
        publish=lambda node, event: published.append((node, event)),
        flush_events=lambda: None,
        disks=SimpleNamespace(header=lambda: b""),
    )
    with closing(Net(adversarial=True)) as net:
        assert send_heartbeats(pump, bandwidth) == send_heartbeats(net.pumps["L1"], bandwidth)
        over_udp = net.settle("A2")
    over_zmq = []
    for call in dialer.send.call_args_list:
        over_zmq += net.codec.decode(*call.args, "A2")
    assert over_zmq == over_udp
    assert published == net.published
    assert {type(event) for _, event in published} == {Sent, Lost, Duplicated, Delayed}
    reasons = {event.reason for _, event in published if isinstance(event, Lost)}
    assert ("queue full" in reasons) == bool(bandwidth)
