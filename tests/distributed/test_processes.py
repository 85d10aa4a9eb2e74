"""Clusters of real processes. Starting one is costly, so each test runs several checks on it."""

import json
import os
import shutil
import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path

import psutil
import pytest
import zmq
from zmq.utils.monitor import recv_monitor_message

from paxos_engine import (
    ChosenCommand,
    ClusterFailed,
    ConfigError,
    Connection,
    FaultPlan,
    NotSent,
    OutcomeUnknown,
    StateReached,
    connect,
)
from paxos_engine.distributed.address import Address, is_local
from paxos_engine.distributed.client import submitter
from paxos_engine.distributed.client.connection import EagerConnection
from paxos_engine.distributed.control import SetFaults
from paxos_engine.distributed.init.create import free_ports
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.rpc import RpcError
from paxos_engine.distributed.spec import Options
from paxos_engine.distributed.transport import MAX_MESSAGE_BYTES
from paxos_engine.roles.clients.sessions import SESSION_TTL
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.inspection import has_ended

MACHINE = """
class Notebook:
    text = ""

    def apply(self, value):
        if value == "break":
            raise RuntimeError("torn page")
        self.text += value
        return f"{len(self.text)} {value[:9]}"

    def snapshot(self):
        return self.text.encode()

    def restore(self, snapshot):
        self.text = snapshot.decode()
"""


def test_a_cluster_from_its_first_start_to_sigterm(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # On a busy machine, a slow answer must not count as none.
    monkeypatch.setattr("paxos_engine.distributed.supervisor.preflight.PEER_TIMEOUT", TIMEOUT)
    monkeypatch.setattr("paxos_engine.distributed.status.ROUND_SECONDS", TIMEOUT)
    with LocalCluster(tmp_path / "c") as cluster:
        check_submit_and_status(cluster)
        check_every_socket_needs_the_key_and_bounds_messages(cluster)
        check_mistakes_beside_a_running_cluster(cluster)
        check_values_arrive_unchanged(cluster)
        check_programs_and_subscribers_survive_the_primary(cluster)
        check_a_lost_client_node_gives_outcome_unknown(cluster)
        check_a_frozen_client_node_gives_outcome_unknown(cluster)
        check_a_fault_plan_applies_and_expires(cluster)
        check_status_notices_silence_at_once(cluster)
        nodes = psutil.Process(cluster.process.pid).children(recursive=True)
        assert cluster.stop() == 0
        assert all(map(has_ended, nodes))
        assert "Traceback" not in cluster.log_file.read_text()


@pytest.mark.slow
def test_an_own_machine_survives_a_killed_supervisor(tmp_path: Path) -> None:
    cluster = LocalCluster(
        tmp_path / "c",
        hosts=["::1" if is_local("::1") else "127.0.0.1", "localhost"],
        base_port=free_ports(12),
        leaders=1,
        acceptors=2,
        clients=1,
        machine="notebook:Notebook",
        options=Options(snapshot_every=8),
    )
    (cluster.directory / "notebook.py").write_text(MACHINE)
    pages = [letter * 60_000 for letter in "abcdefgh"]
    with cluster, connect(cluster.directory, TIMEOUT) as program:
        for page in pages:
            program.submit(page).result(TIMEOUT)
        check_a_large_snapshot_reaches_a_subscriber(cluster, pages)
        nodes = psutil.Process(cluster.process.pid).children(recursive=True)
        nodes[-1].suspend()  # even a node that cannot react must end
        cluster.process.kill()
        cluster.stop()
        wait_for(lambda: all(map(has_ended, nodes)))

        cluster.start()
        assert program.submit("!").result(TIMEOUT).result == "480001 !"
        assert run("submit", cluster.directory, "SET 'x'").output == "480008 SET 'x'\n"

        check_a_broken_machine_is_named_until_it_is_repaired(cluster, program)


def check_a_broken_machine_is_named_until_it_is_repaired(
    cluster: LocalCluster, program: Connection
) -> None:
    cause = "every leader is broken .L1: .*torn page"
    subscription = program.subscribe()
    for value in ("break", "?"):
        with pytest.raises(ClusterFailed, match=cause):
            program.submit(value).result(TIMEOUT)
    with pytest.raises(ClusterFailed, match=cause):
        list(iter(lambda: subscription.get(TIMEOUT), None))
    result = run("submit", cluster.directory, "?")
    assert result.exit_code == 2
    assert "torn page" in result.stderr
    assert "torn page" in cluster.status("L1").reason
    assert cluster.status("L1").status == "broken"

    (cluster.directory / "notebook.py").write_text(MACHINE.replace('"break"', "None"))
    cluster.control("L1", "recover")
    assert program.submit("mended").result(TIMEOUT).result.endswith("mended")


@pytest.mark.soak
def test_an_idle_client_node_outlasts_its_session(tmp_path: Path) -> None:
    with LocalCluster(tmp_path / "c", leaders=1, acceptors=1) as cluster:
        for idle, commands in (("C1", 1), ("C2", SESSION_TTL + 1), ("C1", 1)):
            cluster.control(idle, "pause")
            with connect(cluster.directory) as program:
                futures = [program.submit("incr n") for _ in range(commands)]
                results = [future.result(TIMEOUT).result for future in futures]
            cluster.control(idle, "recover")
        assert results == [str(SESSION_TTL + 3)]


def check_submit_and_status(cluster: LocalCluster) -> None:
    assert run("submit", cluster.directory, "SET", "colour", "blue").output == "ok\n"
    reply = json.loads(run("submit", cluster.directory, "get colour", "--json").output)
    assert (reply["outcome"], reply["result"]) == ("chosen", "blue")
    assert "60,000" in mistake("submit", cluster.directory, "x" * 60_001)
    status = run("status", cluster.directory, "--json", "--timeout", TIMEOUT)
    assert status.exit_code == 0
    pids = {node["pid"] for node in json.loads(status.output)["nodes"]}
    (fork_server,) = psutil.Process(cluster.process.pid).children()
    assert pids == {child.pid for child in fork_server.children()}
    assert len(pids) == len(cluster.spec.nodes)


@contextmanager
def dial(
    cluster: LocalCluster, address: Address, server: bytes | None, own: ClusterKey
) -> Iterator[tuple[zmq.Socket, zmq.Socket]]:
    """Connect to a port of the cluster; yield the socket and its monitor."""
    kind = zmq.PUSH if address in cluster.spec.nodes.values() else zmq.DEALER
    events = zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_DISCONNECTED
    with (
        zmq.Context() as context,
        context.socket(kind) as socket,
        socket.get_monitor_socket(events) as monitor,
    ):
        socket.linger = 0
        monitor.rcvtimeo = int(TIMEOUT * 1000)
        if server is not None:
            socket.curve_serverkey = server
            socket.curve_publickey = own.public
            socket.curve_secretkey = own.secret
        socket.connect(f"tcp://{address}")
        try:
            yield socket, monitor
        finally:
            socket.disable_monitor()


def check_every_socket_needs_the_key_and_bounds_messages(cluster: LocalCluster) -> None:
    supervisor = psutil.Process(cluster.process.pid)
    spec = cluster.spec
    listening = [
        Address(*connection.laddr)
        for process in (supervisor, *supervisor.children(recursive=True))
        for connection in process.net_connections()
        if not connection.raddr and connection.status in (psutil.CONN_LISTEN, psutil.CONN_NONE)
    ]
    assert len(listening) == 3 * len(spec.nodes) - len(spec.acceptors)
    assert {address.host for address in listening} == {"127.0.0.1"}
    public = cluster.key.public
    wrong = ClusterKey.generate()
    strangers = {
        "no key": (None, wrong),
        "a wrong key": (wrong.public, wrong),
        "the public key alone": (public, wrong),
        "the public key as its own": (public, ClusterKey(public, wrong.secret)),
    }
    for address in listening:
        for name, keys in strangers.items():
            with dial(cluster, address, *keys) as (_, monitor):
                event = recv_monitor_message(monitor)["event"]
                assert event == zmq.EVENT_DISCONNECTED, (address, name)
        with dial(cluster, address, public, cluster.key) as (socket, monitor):
            assert recv_monitor_message(monitor)["event"] == zmq.EVENT_HANDSHAKE_SUCCEEDED
            socket.send_multipart([b"", b"\xc1 not a message"])
            socket.send(bytes(MAX_MESSAGE_BYTES + 1))
            assert recv_monitor_message(monitor)["event"] == zmq.EVENT_DISCONNECTED
    for name in spec.nodes:
        wait_for(lambda name=name: cluster.status(name).status == "up")
        assert cluster.status(name).incarnation == 1


def check_mistakes_beside_a_running_cluster(cluster: LocalCluster) -> None:
    assert "already running" in mistake("up", cluster.directory)
    other = cluster.directory.with_name("other machine")
    other.mkdir()
    shutil.copy(cluster.directory / "cluster.key", other)
    nodes = {**cluster.spec.nodes, "A1": Address("127.0.0.1", free_ports(3))}
    (other / "cluster.toml").write_text(replace(cluster.spec, nodes=nodes).to_toml())
    wait_for(lambda: "A1" in cluster.status(cluster.wait_until_ready()).seen)
    assert "the disk of A1 is missing" in mistake("up", other, "A1", "--new")

    (other / "cluster.toml").write_text(replace(cluster.spec, nodes=nodes, phase1=3).to_toml())
    assert "phase1: 3 here, 2 there" in mistake("up", other, "A1", "--new")
    assert not (other / "data").exists()
    with pytest.raises(ConfigError, match="phase1: 3 here, 2 there"):
        connect(other)

    (other / "cluster.toml").write_text(replace(cluster.spec, options=Options(batch=2)).to_toml())
    assert "batch: 2 here, 1 there" in run("status", other).output
    (other / "cluster.key").write_bytes(ClusterKey.generate().secret)
    with pytest.raises(ConnectionError, match="same key"):
        connect(other, 0.2)


def check_values_arrive_unchanged(cluster: LocalCluster) -> None:
    values = ["", b"", "é\udcff\x1b", b"\xff" * 60_000]
    seen = []
    with connect(cluster.directory) as program:
        first = program.submit("marker").result(TIMEOUT).instance + 1
        program.subscribe(seen.append, from_instance=first)
        unread = program.subscribe(from_instance=first)
        chosen = [ChosenCommand(program.submit(v).result(TIMEOUT).instance, v) for v in values]
    assert seen == [*unread] == chosen
    assert isinstance(program.submit("late").exception(0), NotSent)


def check_programs_and_subscribers_survive_the_primary(cluster: LocalCluster) -> None:
    primary = cluster.wait_until_ready()
    with ExitStack() as stack:
        programs = [stack.enter_context(connect(cluster.directory)) for _ in range(3)]
        history = programs[0].subscribe()
        futures = [program.submit("incr n") for program in programs * 100]
        futures[0].result(TIMEOUT)
        cluster.control(primary, "kill")
        futures += [program.submit("incr n") for program in programs * 100]
        replies = [future.result(TIMEOUT) for future in futures]
        assert programs[0].submit("get n").result(TIMEOUT).result == "600"
    assert sorted(int(reply.result) for reply in replies) == [*range(1, 601)]
    instances = [command.instance for command in history if command.value == "incr n"]
    assert instances == sorted(reply.instance for reply in replies)
    warning = f"WARNING cannot reach {primary} at {cluster.spec.nodes[primary]}"
    wait_for(lambda: warning in cluster.log_file.read_text())
    assert cluster.status(primary).reason == "killed by SIGKILL"
    cluster.control(primary, "recover")
    wait_for(lambda: (cluster.status(primary).applied or 0) >= instances[-1])


def check_a_lost_client_node_gives_outcome_unknown(cluster: LocalCluster) -> None:
    with EagerConnection(cluster.spec, cluster.key) as program:
        program.submit("set m 0").result(TIMEOUT)
        cluster.control("A1", "pause")
        cluster.control("A2", "fail")
        future = program.submit("incr m")
        # It may go to the other client node, if that is the later to miss the primary.
        links = program._submitter._links
        (node,) = wait_for(lambda: [link.rpc.node for link in links if link.pending])
        assert run("status", cluster.directory, "--timeout", 0.1).exit_code == 1
        os.kill(cluster.status(node).pid, signal.SIGKILL)
        assert type(future.exception(TIMEOUT)) is OutcomeUnknown
        cluster.control("A1", "recover")
        cluster.control("A2", "recover")
        assert program.submit("get m").result(TIMEOUT).result in ("0", "1")
    wait_for(lambda: (status := cluster.status(node)).incarnation == 2 and status.status == "up")


def check_a_frozen_client_node_gives_outcome_unknown(cluster: LocalCluster) -> None:
    with connect(cluster.directory) as program:
        client = program.submit("x").result(TIMEOUT).client
        process = psutil.Process(cluster.status(client[:2]).pid)
        process.suspend()
        wait_for(lambda: process.status() == psutil.STATUS_STOPPED)
        future = program.submit("y")
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(submitter, "LOST_SECONDS", 0.5)
            assert type(future.exception(TIMEOUT)) is OutcomeUnknown
        assert program.submit("z").result(TIMEOUT).client != client
        process.resume()


def check_a_fault_plan_applies_and_expires(cluster: LocalCluster) -> None:
    with pytest.raises(RpcError, match="not a fault plan"):
        cluster.request("A1", SetFaults({}))
    plan = FaultPlan()
    plan.partition([cluster.spec.acceptors])
    for name in cluster.spec.acceptors:
        cluster.request(name, SetFaults(plan.to_dict(), lease=600))
    wait_for(lambda: not any(cluster.status(name).leading for name in cluster.spec.leaders))
    for name in cluster.spec.acceptors:
        cluster.request(name, SetFaults(plan.to_dict(), lease=0.01))
    cluster.wait_until_ready()


def check_status_notices_silence_at_once(cluster: LocalCluster) -> None:
    """Frozen processes are like cut links: their connections stay open for a while."""
    for names in (cluster.spec.clients, cluster.spec.leaders):
        cluster.wait_until_ready()
        with ExitStack() as stack:
            for process in [psutil.Process(cluster.status(name).pid) for name in names]:
                stack.callback(process.resume)
                process.suspend()
            assert run("status", cluster.directory, "--timeout", 0.5).exit_code == 1, names


def check_a_large_snapshot_reaches_a_subscriber(cluster: LocalCluster, pages: list[str]) -> None:
    with connect(cluster.directory) as program:

        def after_compaction() -> str:
            history = program.subscribe()
            first = history.get(TIMEOUT)
            second = history.get(TIMEOUT)
            history.close()
            return first.state.decode() + second.value if isinstance(first, StateReached) else ""

        assert wait_for(after_compaction) == "".join(pages)
