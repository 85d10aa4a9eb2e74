"""Programs avoid a client node that is cut off, and learn what became of their commands."""

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager

import pytest

from paxos_engine import FaultPlan, OutcomeUnknown, connect
from paxos_engine.distributed.client.connection import EagerConnection
from paxos_engine.distributed.control import SetFaults
from paxos_engine.distributed.process.services import Outcomes, Submit
from paxos_engine.distributed.rpc import RpcClient
from tests.distributed.commands import run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    directory = tmp_path_factory.mktemp("cut") / "c"
    with LocalCluster(directory, acceptors=1, on_thread=True) as running:
        yield running


@contextmanager
def partition(cluster: LocalCluster, side: Sequence[str]) -> Iterator[None]:
    plan = FaultPlan()
    plan.partition([side])
    for name in cluster.spec.nodes:
        cluster.request(name, SetFaults(plan.to_dict(), lease=600))
    try:
        yield
    finally:
        for name in cluster.spec.nodes:
            cluster.request(name, SetFaults(FaultPlan().to_dict()))


def wait_until(cluster: LocalCluster, *, ready: Sequence[str]) -> None:
    """Wait until the client nodes `ready` say so, and the others are on standby."""
    for name in cluster.spec.clients:
        with RpcClient(cluster.spec, cluster.key, name, "service") as node:

            def agrees(node: RpcClient = node) -> bool:
                reply = node.call(Submit(), Outcomes, TIMEOUT)
                return reply.ready if node.node in ready else reply.standby

            wait_for(agrees)


@pytest.mark.slow
def test_programs_avoid_a_client_node_that_is_cut_off_with_the_primary(
    cluster: LocalCluster,
) -> None:
    with partition(cluster, [cluster.wait_until_ready(), "C1"]), ExitStack() as stack:
        wait_until(cluster, ready=["C2"])
        programs = [stack.enter_context(connect(cluster.directory)) for _ in range(6)]
        replies = [program.submit("x").result(TIMEOUT) for program in programs]
    assert {reply.client[:2] for reply in replies} == {"C2"}
    wait_until(cluster, ready=["C1", "C2"])


@pytest.mark.slow
def test_without_a_quorum_commands_wait_unsent_and_can_be_cancelled(cluster: LocalCluster) -> None:
    with connect(cluster.directory) as program:
        program._submitter._timeout = 0.1
        with partition(cluster, ["A1"]):
            wait_until(cluster, ready=[])
            wait_for(lambda: all(link.standby for link in program._submitter._links))
            cancelled = program.submit("incr paid")
            waiting = program.submit("get paid")
            assert run("submit", cluster.directory, "incr paid", "--timeout", 0.3).exit_code == 2
            assert cancelled.cancel()
            wait_for(lambda: program.unanswered == 1)
        assert waiting.result(TIMEOUT).result == "(none)"
        assert program.submit("get paid").result(TIMEOUT).result == "(none)"


@pytest.mark.slow
def test_a_command_in_a_node_that_is_cut_off_ends_once_another_node_is_ready(
    cluster: LocalCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_engine.distributed.client.submitter.EAGER_SECONDS", 0)
    with partition(cluster, ["A1"]):
        wait_until(cluster, ready=[])
        with EagerConnection(cluster.spec, cluster.key) as program:
            future = program.submit("x")
            wait_for(future.running)
            assert not future.cancel()
            with monkeypatch.context() as patch:
                patch.setattr("paxos_engine.Connection._eager", True)
                for timeout in (0.3, 1, 3, 10):  # on a busy machine, it takes time to be sent
                    submit = run("submit", cluster.directory, "set x 1", "--timeout", timeout)
                    if submit.exit_code != 2:
                        break
            assert (submit.exit_code, "may still take effect" in submit.stderr) == (1, True)

            program._submitter._timeout = 0.1
            node = program._submitter._current.rpc.node
            with partition(cluster, ["L1", node]):
                error = future.exception(TIMEOUT)
    assert type(error) is OutcomeUnknown
    assert f"{node} is not running or is cut off" in str(error)
