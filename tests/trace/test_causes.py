"""A trace records the cause of each message, and state changes that send no message."""

import socket

from paxos_engine import ClusterConfig
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import (
    Delivered,
    FaultsChanged,
    FellSilent,
    Overflowed,
    Sent,
    TimerRanOut,
    Waiting,
)
from paxos_engine.runtime.node import MAX_PER_TURN
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.world import World
from paxos_engine.wire.codec import Codec
from paxos_engine.wire.pump import MessagePump
from tests.runtime.driving import new_cluster


def trace_of(plan: SimulationPlan, seconds: float) -> list:
    entries = []
    World(plan, (entries.append,)).run(seconds)
    return entries


def test_a_message_names_one_that_its_sender_was_handed_before_or_what_was_due() -> None:
    for seed in range(6):
        handed: set[tuple[str, str]] = set()
        due: set[str] = set()
        for entry in trace_of(generate_plan(seed), 4.0):
            match entry.event:
                case Delivered(message=message):
                    handed.add((entry.node, message))
                case TimerRanOut(due=names):
                    assert names
                    due.add(entry.node)
                case Sent(cause="timer"):
                    assert entry.node in due
                case Sent(cause=cause) if cause:
                    assert (entry.node, cause) in handed


def test_a_primary_that_hears_no_quorum_says_that_it_falls_silent_and_when_that_is_over() -> None:
    config = ProtocolConfig(leaders=1, acceptors=3)
    acts = (PlannedFault(2.0, "partition", ("L1", "C1", "A1")), PlannedFault(4.0, "heal"))
    plan = SimulationPlan(seed=1, shape=config, acts=acts, asks=(PlannedCommand(1.0, "C1", "x"),))
    emitted = [e.event for e in trace_of(plan, 6.0) if isinstance(e.event, FellSilent)]
    assert [(event.heard, event.needed, event.over) for event in emitted] == [
        (("A1",), 2, False),
        (("A1", "A2"), 2, True),  # as soon as a quorum has answered
    ]


def test_the_slow_disk_of_one_node_is_told_and_is_that_nodes_alone() -> None:
    with new_cluster(ClusterConfig(leaders=1, acceptors=3)) as cluster:
        reader = cluster.trace.reader()
        cluster.faults.set_disk_delay(0.3, ["A2"])
        assert cluster.submit("x").result(60).result == "ordered"
        assert [cluster.faults.disk_delay_of(name) for name in ("A1", "A2")] == [0.0, 0.3]
        (plan,) = [e.event.plan for e in reader.drain() if isinstance(e.event, FaultsChanged)]
        assert plan["disk_delays"] == {"A2": 0.3}
        cluster.faults.set_disk_delay(0.0)
        assert cluster.faults.disk_delay_of("A2") == 0.0


def test_commands_that_the_client_has_not_taken_up_are_told_until_it_has() -> None:
    cluster = new_cluster(ClusterConfig(leaders=1, acceptors=1))
    reader = cluster.trace.reader()
    futures = [cluster.submit(str(number)) for number in range(MAX_PER_TURN + 10)]
    with cluster:
        for future in futures:
            future.result(60)
    reported = [entry.event for entry in reader.drain() if isinstance(entry.event, Waiting)]
    assert [event.count for event in reported] == [10, 0]


def test_datagrams_that_the_system_drops_are_told() -> None:
    emitted = []
    receiver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    receiver.setblocking(False)
    receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2_048)
    receiver.bind(("127.0.0.1", 0))
    pump = MessagePump(
        "A1", receiver, Codec("x", b""), {}, lambda node, event: emitted.append(event)
    )
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for _ in range(60):
            sender.sendto(bytes(500), receiver.getsockname())
    pump.tick(1.0)
    pump.tick(1.1)
    received = len(pump.receive_all(100))
    refused = pump.counts["refused"]
    pump.close()
    (overflow,) = [event for event in emitted if isinstance(event, Overflowed)]
    assert overflow.count == 60 - refused - received
