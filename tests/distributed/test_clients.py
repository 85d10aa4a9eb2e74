"""What clients cost a node: subscriptions, their limits, and the reserve of descriptors."""

import asyncio
import contextlib
import errno
import socket
import sys
import threading
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import psutil
import pytest

from paxos_engine import ClusterFailed, Connection, StateReached, connect
from paxos_engine.distributed import client_limits
from paxos_engine.distributed.client import page_sizer
from paxos_engine.distributed.client_limits import ClientLimit, FileReserve
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process import history_service
from paxos_engine.distributed.process.history_service import (
    HistoryPage,
    HistoryService,
    ReadHistory,
)
from paxos_engine.distributed.process.services import PAGE_BYTES
from paxos_engine.distributed.rpc import Caller, RpcServer
from paxos_engine.distributed.spec import Options
from paxos_engine.distributed.status import cluster_status
from paxos_engine.distributed.transport import Listeners
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.values import NOOP, ProposalNumber
from tests.async_programs import check_awaiting
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.work_budget import one_in

SLOW_MACHINE = """
import pathlib, sys, time

class Slow:
    def apply(self, value):
        return "ok"

    def snapshot(self):
        slow = pathlib.Path(__file__).with_name("slow")
        if slow.exists() and slow.read_text() in sys.argv:
            time.sleep(1.5)
            slow.unlink()
        return b"state"

    def restore(self, snapshot):
        pass
"""

HUGE_MACHINE = """
class Huge:
    def apply(self, value):
        return "ok"

    def snapshot(self):
        return bytes(810_000_000)  # zero pages, which take no memory until they are written

    def restore(self, snapshot):
        pass
"""


class Served:
    """A history service on a log of no-ops, whose clock advances by `step` at each reading."""

    def __init__(self, step: float = 0.0) -> None:
        self.log = ReplicatedLog()
        self.now = 0.0
        self.step = step
        self.replies: list[tuple[Caller, HistoryPage]] = []
        server = SimpleNamespace(reply=lambda *reply: self.replies.append(reply))
        running = SimpleNamespace(role=Mock(PaxosLeader, log=self.log), status="paused")
        self.service = HistoryService(server, running, self.clock)

    def clock(self) -> float:
        self.now += self.step
        return self.now

    def grow(self, instances: int, content: str = "") -> None:
        for _ in range(instances):
            self.log.learn(self.log.chosen_up_to + 1, ProposalNumber(1, 1), NOOP)
        list(self.log.apply_ready())
        if content:
            self.log.machine.apply(f"set k {content}")
            self.log.compact(self.log.take_snapshot().applied)

    def read(self, request: ReadHistory) -> HistoryPage:
        self.service.handle(Caller(b"", 1), request)
        self.service.send_replies()
        return self.replies.pop()[1]


def test_a_snapshot_is_held_until_its_reader_stops_asking() -> None:
    served = Served()
    served.grow(1, "a" * 2 * PAGE_BYTES)
    assert served.read(ReadHistory(1)).position == (2, 0)
    served.grow(1, "b" * 2 * PAGE_BYTES)
    second_part = ReadHistory(1, 0, PAGE_BYTES, 1)
    assert served.read(second_part).snapshot == b"a" * PAGE_BYTES
    served.now += history_service.HOLD_SECONDS + 1
    assert served.read(second_part).position == (3, 0)


def test_a_reader_may_ask_for_smaller_pages_but_not_for_larger_ones() -> None:
    served = Served()
    served.grow(1, "a" * 2 * PAGE_BYTES)
    assert len(served.read(ReadHistory(1, max_bytes=100)).snapshot) == 100
    assert len(served.read(ReadHistory(1, max_bytes=1 << 30)).snapshot) == PAGE_BYTES


def test_a_page_searches_a_bounded_number_of_instances() -> None:
    served = Served()
    served.grow(2 * history_service.PAGE_INSTANCES)
    assert served.read(ReadHistory(1)).position == (history_service.PAGE_INSTANCES + 1, 0)


def test_subscribers_that_do_not_fit_a_turn_come_first_in_the_next() -> None:
    served = Served(step=2 * history_service.TURN_SECONDS)
    served.grow(1)
    for connection in (b"a", b"b"):
        served.service.handle(Caller(connection, 1), ReadHistory(1))
    served.service.send_replies()
    assert served.service.has_backlog
    served.service.handle(Caller(b"a", 2), ReadHistory(1))
    served.service.send_replies()
    assert [caller.connection for caller, _ in served.replies] == [b"a", b"b"]


@pytest.fixture
def reserve(monkeypatch: pytest.MonkeyPatch) -> FileReserve:
    monkeypatch.setattr(client_limits, "raise_file_limit", lambda wanted: 1 << 20)
    monkeypatch.setattr(client_limits, "SWEEP_SECONDS", 0)
    return FileReserve()


@contextlib.contextmanager
def connected() -> Iterator[tuple[socket.socket, socket.socket]]:
    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        socket.create_connection(server.getsockname(), TIMEOUT) as client,
        server.accept()[0] as accepted,
    ):
        yield client, accepted


def test_a_client_beyond_the_limit_is_refused_until_another_leaves(
    reserve: FileReserve, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client_limits, "MAX_CLIENTS", 1)
    limit = ClientLimit("L1", reserve)
    with connected() as (_, first), connected() as (_, second):
        assert limit.refusal(b"first", first.fileno()) == ""
        assert "at most 1 at a time" in limit.refusal(b"second", second.fileno())
        assert limit.refusal(b"first", first.fileno()) == ""
        with connected() as (_, third):
            assert limit.refusal(b"third", third.fileno(), is_exempt=True) == ""
        first.close()
        assert limit.refusal(b"second", second.fileno()) == ""


def test_a_file_takes_its_descriptor_from_a_client_and_not_from_a_peer(
    reserve: FileReserve,
) -> None:
    with connected() as (client, of_client), connected() as (peer, of_peer):
        reserve.descriptors = range(max(of_client.fileno(), of_peer.fileno()) + 1)
        reserve.client_ports.add(of_client.getsockname()[1])
        assert reserve.open_file(Mock(side_effect=[OSError(errno.EMFILE, "full"), 7])) == 7
        assert client.recv(1) == b""
        of_peer.send(b"x")
        assert peer.recv(1) == b"x"


@pytest.mark.slow
def test_subscriptions_to_a_cluster_of_processes(tmp_path: Path) -> None:
    directory = tmp_path / "cluster"
    directory.mkdir()
    (directory / "slow_machine.py").write_text(SLOW_MACHINE)
    options = Options(snapshot_every=5)
    sizes = {"leaders": 2, "acceptors": 1, "clients": 1}
    machine = "slow_machine:Slow"
    with LocalCluster(
        directory, on_thread=True, machine=machine, options=options, **sizes
    ) as cluster:
        check_a_subscription_begins_in_the_present(cluster)
        check_a_dropped_subscription_ends(cluster)
        check_a_slow_snapshot_causes_no_takeover(cluster)


def check_a_subscription_begins_in_the_present(cluster: LocalCluster) -> None:
    with connect(cluster.directory) as writer, connect(cluster.directory) as reader:
        writer.submit("before").result(TIMEOUT)
        subscription = reader.subscribe(from_instance="now")
        reply = writer.submit("after").result(TIMEOUT)
        assert subscription.get(TIMEOUT) == (reply.instance, "after")


def check_a_dropped_subscription_ends(cluster: LocalCluster) -> None:
    with connect(cluster.directory) as program:
        before = set(threading.enumerate())
        subscription = program.subscribe()
        assert subscription.get(TIMEOUT) is not None
        started = set(threading.enumerate()) - before
        # The supervisor runs in this process too, and starts threads for its disks.
        (thread,) = (thread for thread in started if thread.name != "paxos-disk")
        del subscription
        wait_for(lambda: not thread.is_alive())


def check_a_slow_snapshot_causes_no_takeover(cluster: LocalCluster) -> None:
    primary = cluster.wait_until_ready()
    slow = cluster.directory / "slow"
    slow.write_text(primary)
    with connect(cluster.directory) as program:
        while slow.exists():
            program.submit("x").result(TIMEOUT)
        program.submit("x").result(TIMEOUT)
    assert cluster.wait_until_ready() == primary


@pytest.mark.slow
def test_a_state_beyond_the_limit_is_reported_and_commands_continue(tmp_path: Path) -> None:
    directory = tmp_path / "cluster"
    directory.mkdir()
    (directory / "huge_machine.py").write_text(HUGE_MACHINE)
    sizes = {"leaders": 1, "acceptors": 1, "clients": 1, "options": Options(snapshot_every=5)}
    report = "L1 cannot take a snapshot: the state has 810,000,000 bytes"
    with (
        LocalCluster(directory, machine="huge_machine:Huge", **sizes) as cluster,
        connect(directory) as program,
    ):
        for _ in range(12):
            program.submit("x").result(TIMEOUT)
        wait_for(lambda: report in cluster.log_file.read_text())
        warning = cluster_status(cluster.spec, cluster.key, TIMEOUT).warnings[0]
        assert (warning.kind, report in warning.text) == ("state_too_large", True)


@pytest.mark.slow
def test_tasks_await_a_connection_and_cannot_begin_now_without_a_primary(tmp_path: Path) -> None:
    with (
        LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, on_thread=True) as cluster,
        connect(cluster.directory, timeout=3) as program,
    ):
        asyncio.run(check_awaiting(program, threads=1))
        cluster.control("L1", "kill")
        address = cluster.spec.nodes["L1"].for_port("service")
        with pytest.raises(ConnectionError, match=f"no primary answers.*reach L1 at {address}"):
            program.subscribe(from_instance="now")


class LimitedLeaders:
    """The service ports of two leaders, which have applied `last` commands."""

    def __init__(self, directory: Path, stack: contextlib.ExitStack) -> None:
        self.spec = plan_cluster(directory)
        self.key = ClusterKey.generate()
        self.serving = {"L1"}
        self.last = 1
        self.served: dict[str, set[bytes]] = {"L1": set(), "L2": set()}
        listeners = stack.enter_context(contextlib.closing(Listeners(self.key)))
        self._servers = {
            name: RpcServer(listeners, self.spec, name, "service", ReadHistory)
            for name in self.served
        }

    def serve_until(self, condition: Callable[[], object]) -> None:
        def step() -> object:
            for name in self.serving:
                self._servers[name].serve(partial(self._read, name))
            return condition()

        wait_for(step)

    def _read(self, name: str, caller: Caller, request: ReadHistory) -> HistoryPage:
        self.served[name].add(caller.connection)
        commands = [(n, b"tx") for n in range(request.instance or self.last + 1, self.last + 1)]
        return HistoryPage((self.last + 1, 0), True, commands)


def test_a_served_subscription_counts_at_every_leader_and_may_move_to_a_full_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(client_limits, "MAX_CLIENTS", 1)
    monkeypatch.setattr(page_sizer, "MIN_TIMEOUT", 0.2)
    with contextlib.ExitStack() as stack:
        leaders = LimitedLeaders(tmp_path, stack)
        program = stack.enter_context(Connection(leaders.spec, leaders.key))
        first = stack.enter_context(contextlib.closing(program.subscribe()))
        leaders.serve_until(lambda: first.get(0))
        leaders.serving = {"L1", "L2"}
        leaders.serve_until(lambda: first.get(0) or leaders.served["L2"])
        leaders.serving = {"L2"}
        refused = program.subscribe()
        with pytest.raises(ClusterFailed, match="L2 has too many clients"):
            leaders.serve_until(lambda: refused.get(0))

        monkeypatch.setattr(client_limits, "MAX_CLIENTS", 2)
        second = stack.enter_context(contextlib.closing(program.subscribe()))
        leaders.serve_until(lambda: second.get(0))
        monkeypatch.setattr(client_limits, "MAX_CLIENTS", 0)
        leaders.serving = {"L1"}
        leaders.last = 2
        leaders.serve_until(lambda: second.get(0) == (2, "x"))


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="psutil reads limits only on Linux")
@pytest.mark.parametrize("rounds", one_in(2, [3, 10]))
def test_leaders_with_few_descriptors_refuse_subscribers_and_keep_compacting(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, rounds: int
) -> None:
    limited = tmp_path / "python"
    limited.write_text(f'#!/bin/sh\nulimit -n 160\nexec "{sys.executable}" "$@"\n')
    limited.chmod(0o700)
    monkeypatch.setattr(sys, "executable", str(limited))
    with (
        LocalCluster(
            tmp_path / "cluster", acceptors=1, clients=1, options=Options(snapshot_every=20)
        ) as cluster,
        connect(cluster.directory) as program,
        contextlib.ExitStack() as idle,
    ):
        primary = cluster.wait_until_ready()
        leader = psutil.Process(cluster.status(primary).pid)
        assert leader.rlimit(psutil.RLIMIT_NOFILE) == (160, 160)
        files = leader.num_fds()
        subscriptions = [program.subscribe(from_instance=10**6) for _ in range(140)]
        with pytest.raises(ClusterFailed, match="too many clients for its 160 open files"):
            wait_for(lambda: any(subscription.get(0) for subscription in subscriptions))
        address = cluster.spec.nodes[primary].for_port("service")
        for _ in range(rounds):
            for _ in range(60):
                idle.enter_context(socket.create_connection((address.host, address.port), TIMEOUT))
            for future in [program.submit("incr n") for _ in range(25)]:
                future.result(TIMEOUT)
        assert [cluster.status(name).status for name in cluster.spec.leaders] == ["up", "up"]
        subscriptions.clear()
        idle.close()
        wait_for(lambda: leader.num_fds() <= files + 2)
        assert isinstance(program.subscribe().get(TIMEOUT), StateReached)
