"""`up` and `replace` refuse a node that already answers at its address."""

import shutil
import socket
import threading
from contextlib import closing
from dataclasses import replace

import msgspec
import pytest
import zmq

from paxos_engine.distributed import status
from paxos_engine.distributed.address import Address, is_local
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.listen_files import write_listen_host
from paxos_engine.distributed.status import StatusPoller
from paxos_engine.distributed.supervisor import twins
from paxos_engine.distributed.transport import Listeners
from paxos_engine.storage.disk import InUse
from tests.distributed.commands import mistake
from tests.distributed.harness import TIMEOUT, LocalCluster

ELSEWHERE = "127.0.0.2"
SMALL = {"leaders": 1, "acceptors": 1, "clients": 1}

pytestmark = pytest.mark.skipif(not is_local(ELSEWHERE), reason="needs a second loopback address")


@pytest.fixture(autouse=True)
def _patient_probe(monkeypatch):
    monkeypatch.setattr(twins, "RESTART_PROBE_SECONDS", TIMEOUT)


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("running") / "c", on_thread=True, **SMALL) as cluster:
        yield cluster


@pytest.fixture
def copy(running, tmp_path):
    """A directory with only the two cluster files."""
    for name in ("cluster.toml", "cluster.key"):
        shutil.copy(running.directory / name, tmp_path)
    return tmp_path


def hang_up(server):
    connection, _ = server.accept()
    connection.close()


def files_in(directory):
    return {path: path.is_file() and path.read_bytes() for path in directory.rglob("*")}


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ("up --new", "already runs L1 A1 C1 at 127.0.0.1: to move a node"),
        ("up A1 --new", "already runs A1 at 127.0.0.1: name only the nodes of this machine"),
        ("up C1", "already runs C1"),
        ("replace A1", "has A1 at 127.0.0.1"),
    ],
)
def test_a_pasted_command_writes_nothing(copy, arguments, words):
    before = files_in(copy)
    command, *options = arguments.split()
    assert words in mistake(command, copy, *options, "--listen", ELSEWHERE)
    assert files_in(copy) == before


def test_a_copied_directory_is_refused_and_left_as_it_is(running, copy):
    for kind in ("data", "state"):
        shutil.copytree(running.directory / kind / "A1", copy / kind / "A1")
    write_listen_host(copy, "A1", running.spec.nodes["A1"], ELSEWHERE)
    before = files_in(copy)
    assert "already runs A1" in mistake("up", copy, "A1", "--listen", ELSEWHERE)
    assert files_in(copy) == before


def test_replace_is_not_misled_by_a_listener_on_this_machine(running, copy, monkeypatch):
    monkeypatch.setattr(StatusPoller, "poll_thoroughly", lambda *_: [])
    port = running.spec.nodes["A1"].for_port("control").port
    with socket.create_server((ELSEWHERE, port)):
        assert "runs A1 at 127.0.0.1" in mistake("replace", copy, "A1", "--listen", ELSEWHERE)
    assert not (copy / "data").exists()


def test_only_its_id_tells_a_supervisor_from_its_twin(running):
    spec = running.spec.with_listen(["A1"], "0.0.0.0")
    own = running.status("A1")
    twins.check_same_supervisor(spec, running.key, ["A1"], {"A1": own})
    twin = msgspec.structs.replace(own, supervisor_id="")
    with pytest.raises(InUse):
        twins.check_same_supervisor(spec, running.key, ["A1"], {"A1": twin})


def test_a_proxy_with_nothing_behind_it_is_not_waited_for(tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(status.RpcClient, "send", lambda *_: pytest.fail("it was asked"))
    spec = plan_cluster(tmp_path, **SMALL)
    with socket.create_server(spec.nodes["A1"].for_port("control")) as proxy:
        proxy.settimeout(TIMEOUT)
        thread = threading.Thread(target=hang_up, args=[proxy])
        thread.start()
        twins.check_no_twins(spec, ClusterKey.generate(), ["A1"], new=True)
        thread.join()
    assert not caplog.messages


@pytest.mark.slow
def test_a_listener_with_another_key_gets_a_warning(tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(status, "DISTANT_SECONDS", 0.1)
    spec = plan_cluster(tmp_path, **SMALL)
    with closing(Listeners(ClusterKey.generate())) as listeners:
        listeners.listen(zmq.ROUTER, "A1", spec.nodes["A1"].for_port("control"), 100)
        twins.check_no_twins(spec, ClusterKey.generate(), ["A1"], new=False)
    assert "does not answer to this cluster's key" in caplog.text


@pytest.mark.slow
def test_only_a_first_start_waits_for_any_name_server(running, monkeypatch, caplog):
    may_answer = threading.Event()
    resolve = Address.resolve

    def resolve_late(address):
        if address.host == "late":
            may_answer.wait(TIMEOUT)
        return resolve(address._replace(host="127.0.0.1"))

    monkeypatch.setattr(Address, "resolve", resolve_late)
    monkeypatch.setattr(twins, "RESTART_LOOKUP_SECONDS", 0.0)
    nodes = {name: address._replace(host="late") for name, address in running.spec.nodes.items()}
    spec = replace(running.spec, nodes=nodes)
    twins.check_no_twins(spec, running.key, ["A1"], new=False)
    assert "it is not known what already runs at late" in caplog.text
    threading.Timer(0.05, may_answer.set).start()
    with pytest.raises(InUse, match="already runs A1 at late"):
        twins.check_no_twins(spec, running.key, ["A1"], new=True)
