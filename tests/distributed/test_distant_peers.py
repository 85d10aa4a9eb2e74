"""A peer that is slow to answer is not taken for a stopped one."""

import socket
import time

import pytest

from paxos_engine.distributed import status
from paxos_engine.distributed.address import Address, find_open
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.supervisor import preflight
from paxos_engine.distributed.supervisor.supervisor import Supervisor
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for


@pytest.fixture(autouse=True)
def _nobody_answers_the_first_poll(monkeypatch):
    monkeypatch.setattr(preflight, "PEER_TIMEOUT", 0.0)
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)
    monkeypatch.setattr(status, "DISTANT_SECONDS", TIMEOUT)


@pytest.mark.slow
def test_neither_empty_disks_nor_a_successor_are_made_beside_it(tmp_path, monkeypatch):
    with LocalCluster(tmp_path / "far", on_thread=True, leaders=1, acceptors=1, clients=1) as far:
        wait_for(lambda: "A1" in far.status("L1").seen)
        far.stop()
        far.start("L1")
        here = tmp_path / "here"
        here.mkdir()
        for name in ("cluster.toml", "cluster.key"):
            (here / name).symlink_to(far.directory / name)
        monkeypatch.setattr(Supervisor, "_start_children", lambda self: False)
        assert "the disk of A1 is missing" in mistake("up", here, "A1", "--new")
        assert "L1 still runs" in mistake("init", tmp_path / "next", "--from", here)


def test_a_first_start_does_not_wait_for_closed_ports(tmp_path, monkeypatch):
    monkeypatch.setattr(status.RpcClient, "send", lambda *_: pytest.fail("it was asked again"))
    monkeypatch.setattr(Supervisor, "_start_children", lambda self: False)
    run("init", tmp_path)
    assert run("up", tmp_path, "A1", "--new").exit_code == 0


def test_a_slow_name_server_does_not_make_a_port_look_closed(monkeypatch):
    timeout = 0.05
    look_up = socket.getaddrinfo

    def look_up_slowly(host, *arguments, **options):
        if host == "far":
            time.sleep(2 * timeout)
        return look_up("127.0.0.1", *arguments, **options)

    with socket.create_server(("127.0.0.1", 0)) as server:
        monkeypatch.setattr(socket, "getaddrinfo", look_up_slowly)
        peer = Address("far", server.getsockname()[1])
        assert find_open([peer], timeout) == {peer}
