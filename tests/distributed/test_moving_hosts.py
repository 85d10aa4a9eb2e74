"""A connection that is down or misdirected follows its host name, or its forwarding.

The name server is a mock.
"""

import itertools
import secrets
import socket
import threading
from contextlib import ExitStack, closing
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
import zmq

from paxos_engine.distributed import resolver, transport
from paxos_engine.distributed.address import Address, is_ip_address, is_local
from paxos_engine.distributed.control import ControlRequest, GetSettings
from paxos_engine.distributed.init.create import free_ports, plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process import identity_check
from paxos_engine.distributed.process.pump import ZmqPump
from paxos_engine.distributed.rpc import RpcClient, WrongNode
from paxos_engine.distributed.supervisor import preflight, twins
from paxos_engine.distributed.transport import Dialer, Listeners, caller_context
from paxos_engine.runtime.config import ConfigError
from tests.distributed.harness import TIMEOUT, wait_for
from tests.distributed.mock_servers import serving
from tests.distributed.proxy import Proxy

OLD = "127.0.0.1"
NEW = "127.0.0.2"
WRONG = "127.0.0.3"

pytestmark = pytest.mark.skipif(not is_local(NEW), reason="needs a second loopback address")


class NamedHost(ExitStack):
    """A name, its name server, and a clock for the dialers that moves only in `pass_time`."""

    def __init__(self, monkeypatch):
        super().__init__()
        self.address = Address(f"host{secrets.token_hex(4)}", free_ports(3))
        self.answers = itertools.repeat(OLD)
        self.lookups = 0
        self.peer_ports = {}
        self.may_answer = threading.Event()
        self.may_answer.set()
        self.callback(self.may_answer.set)
        self._now = 1000.0
        self.key = ClusterKey.generate()
        self._getaddrinfo = socket.getaddrinfo
        monkeypatch.setattr(socket, "getaddrinfo", self._look_up)
        for module in (resolver, transport, identity_check):
            monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=lambda: self._now))

    def listen(self, ip):
        listeners = self.enter_context(closing(Listeners(self.key)))
        return listeners.listen(zmq.PULL, "A1", self.address._replace(host=ip), 1000)

    def dial(self, local=None):
        dialer = Dialer(caller_context(), zmq.PUSH, self.key, self.address, local)
        self.callback(dialer.socket.close)
        return dialer

    def plan(self):
        """Return a cluster with L1 on this host, and L2 on the same ports of another."""
        spec = plan_cluster(Path("c"), acceptors=1, clients=1)
        leaders = {"L1": self.address, "L2": self.address._replace(host=WRONG)}
        return replace(spec, nodes={**spec.nodes, **leaders})

    def start_node(self, spec, name, ip):
        """Open a node's peer and control ports at `ip`. Return the requests that it accepts."""
        self.peer_ports[name] = self.listen(ip)
        requests = []

        def answer(request):
            requests.append(request)
            return spec.settings

        moved = spec.with_listen([name], ip)
        self.enter_context(serving(moved, self.key, name, "control", ControlRequest, answer))
        return requests

    def start_acceptor(self, spec):
        """Return the pump of A1, reduced to a `check` of its connection to L1, and its `dialer`."""
        listeners = self.enter_context(closing(Listeners(self.key)))
        pump = ZmqPump("A1", spec, self.key, listeners, Mock(), Mock(), disks=Mock())
        self.callback(pump.close)

        def check():
            pump.check_connections()
            return "L1" not in pump.unreachable()

        return SimpleNamespace(check=check, dialer=pump._peers["L1"])

    def forward_to_wrong_node(self, spec):
        """Return a proxy at the address of L1 that leads to L2, although L1 runs at `NEW`."""
        self.start_node(spec, "L2", WRONG)
        self.start_node(spec, "L1", NEW)
        ports = [self.address.for_port(kind).port for kind in ("peer", "control")]
        return self.enter_context(Proxy(OLD, ports, WRONG))

    def pass_time(self, seconds, *dialers):
        for _ in range(round(seconds * 16)):
            self._now += 1 / 16
            for dialer in dialers:
                dialer.check()
            for thread in threading.enumerate():
                if thread.name == "paxos-resolve" and self.may_answer.is_set():
                    thread.join(TIMEOUT)

    def _look_up(self, host, *arguments, **options):
        if not is_ip_address(host):
            self.lookups += host == self.address.host
            self.may_answer.wait(TIMEOUT)
            host = next(self.answers)
            if host is None:
                raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return self._getaddrinfo(host, *arguments, **options)


@pytest.fixture
def host(monkeypatch):
    with NamedHost(monkeypatch) as host:
        yield host


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(("down_seconds", "found_within"), [(0, 0.5), (3, 0.5), (130, 1.25)])
def test_a_new_address_is_found_at_once(host, down_seconds, found_within):
    old = host.listen(OLD)
    dialer = host.dial()
    wait_for(dialer.check)
    old.close()
    wait_for(lambda: not dialer.check())
    host.pass_time(down_seconds, dialer)
    host.answers = itertools.repeat(NEW)
    host.listen(NEW)
    host.pass_time(found_within, dialer)
    wait_for(dialer.check)


def test_a_node_that_leaves_this_machine_is_found_at_once(host):
    here = host.listen(NEW)
    dialer = host.dial(local=host.address._replace(host=NEW))
    host.pass_time(0.25, dialer)
    wait_for(dialer.check)
    here.close()
    wait_for(lambda: not dialer.check())
    host.listen(OLD)
    host.pass_time(0.5, dialer)
    wait_for(dialer.check)


def test_connections_share_their_lookups_and_make_none_while_they_are_up(host):
    dialers = [host.dial() for _ in range(20)]
    host.pass_time(2, *dialers)
    assert 4 <= host.lookups <= 11
    host.listen(OLD)
    wait_for(lambda: all(dialer.check() for dialer in dialers))
    host.pass_time(0.125, *dialers)
    host.lookups = 0
    host.pass_time(2, *dialers)
    assert host.lookups == 0


def test_a_slow_name_server_blocks_nothing_and_gets_one_query(host):
    host.may_answer.clear()
    host.listen(OLD)
    dialer = host.dial()
    host.pass_time(30, dialer)
    wait_for(lambda: host.lookups == 1)
    assert not dialer.check()
    host.may_answer.set()
    wait_for(dialer.check)
    assert host.lookups == 1


@pytest.mark.parametrize(("answers", "max_dials"), [([OLD], 1), ([OLD, NEW], 6)])
def test_a_slow_handshake_gets_its_time(host, monkeypatch, answers, max_dials):
    dialled = []
    monkeypatch.setattr(zmq.Socket, "connect", lambda _, endpoint: dialled.append(endpoint))
    host.answers = itertools.cycle(answers)
    host.pass_time(9, host.dial())
    assert len(answers) <= len(dialled) <= max_dials


def test_a_name_that_does_not_resolve_gets_a_backoff(host):
    host.answers = itertools.repeat(None)
    dialer = host.dial()
    host.pass_time(10, dialer)
    assert host.lookups <= 12
    host.lookups = 0
    host.pass_time(60, dialer)
    assert 11 <= host.lookups <= 13


@pytest.mark.parametrize(("missing_seconds", "found_within"), [(0.5, 0.5), (2, 1.25), (200, 5.25)])
def test_a_name_is_found_the_sooner_the_shorter_it_was_missing(host, missing_seconds, found_within):
    host.answers = itertools.chain([None], itertools.repeat(OLD))
    dialer = host.dial()
    host.pass_time(20, dialer)
    host.answers = itertools.repeat(None)
    host.pass_time(missing_seconds, dialer)
    host.answers = itertools.repeat(NEW)
    host.listen(NEW)
    host.pass_time(found_within, dialer)
    wait_for(dialer.check)


def test_a_peer_that_connects_ends_the_backoff(host):
    host.answers = itertools.repeat(None)
    spec = host.plan()
    acceptor = host.start_acceptor(spec)
    while host.lookups < 15:  # ends right after a lookup, so that the next is far off
        host.pass_time(1 / 16, acceptor)
    host.answers = itertools.repeat(NEW)
    host.listen(NEW)
    peer = Dialer(caller_context(), zmq.PUSH, host.key, spec.nodes["A1"])
    host.callback(peer.socket.close)
    wait_for(peer.check)
    host.pass_time(0.5, acceptor)
    wait_for(acceptor.check)


def test_a_node_leaves_the_wrong_peer_as_soon_as_the_name_follows(host):
    spec = host.plan()
    host.start_node(spec, "L2", OLD)
    requests = host.start_node(spec, "L1", NEW)
    acceptor = host.start_acceptor(spec)
    wait_for(acceptor.check)
    wait_for(lambda: not acceptor.check())
    host.pass_time(15, acceptor)
    assert not acceptor.check()
    host.answers = itertools.repeat(NEW)
    host.pass_time(0.5, acceptor)
    wait_for(lambda: acceptor.check() and requests)


def test_a_stale_answer_does_not_end_a_connection_to_the_right_peer(host):
    spec = host.plan()
    requests = host.start_node(spec, "L1", OLD)
    acceptor = host.start_acceptor(spec)
    wait_for(lambda: acceptor.check() and requests)
    host.answers = itertools.repeat(NEW)
    host.pass_time(identity_check.RECHECK_SECONDS, acceptor)
    wait_for(lambda: acceptor.check() and len(requests) == 2)
    assert host.lookups == 1


def test_a_program_leaves_the_wrong_node_as_soon_as_the_name_follows(host):
    spec = host.plan()
    host.start_node(spec, "L2", OLD)
    host.start_node(spec, "L1", NEW)
    with RpcClient(spec, host.key, "L1") as client:
        with pytest.raises(WrongNode, match=f"in place of L1: make {host.address.host} lead"):
            client.call(GetSettings(), dict, TIMEOUT)
        host.answers = itertools.repeat(NEW)
        host.pass_time(0.5, SimpleNamespace(check=client.is_connected))
        assert client.call(GetSettings(), dict, TIMEOUT) == spec.settings


def test_a_node_reconnects_soon_after_the_forwarding_is_corrected(host):
    spec = host.plan()
    proxy = host.forward_to_wrong_node(spec)
    acceptor = host.start_acceptor(spec)
    wait_for(acceptor.check)
    wait_for(lambda: not acceptor.check())
    proxy.target = NEW
    host.pass_time(identity_check.MISDIRECTED_RECHECK_SECONDS, acceptor)
    wait_for(acceptor.check)
    acceptor.dialer.send(b"vote")
    assert host.peer_ports["L1"].poll(TIMEOUT * 1000)


def test_a_correction_between_a_dial_and_its_check_leaves_no_wrong_connection(host):
    spec = host.plan()
    proxy = host.forward_to_wrong_node(spec)
    acceptor = host.start_acceptor(spec)
    wait_for(acceptor.check)
    wait_for(lambda: not acceptor.check())
    host.pass_time(transport.REDIAL_SECONDS + 1, acceptor.dialer)
    wait_for(acceptor.dialer.check)  # a new connection to the wrong node, which no check has seen
    proxy.target = NEW
    wait_for(acceptor.check)
    acceptor.dialer.send(b"vote")
    assert host.peer_ports["L1"].poll(TIMEOUT * 1000)


def test_a_program_reconnects_after_the_forwarding_is_corrected(host):
    spec = host.plan()
    proxy = host.forward_to_wrong_node(spec)
    with RpcClient(spec, host.key, "L1") as client:
        with pytest.raises(WrongNode):
            client.call(GetSettings(), dict, TIMEOUT)
        proxy.target = NEW
        host.pass_time(transport.REDIAL_SECONDS, SimpleNamespace(check=client.is_connected))
        assert client.call(GetSettings(), dict, TIMEOUT) == spec.settings


def test_nothing_is_sent_on_a_connection_that_is_still_closing(host, monkeypatch):
    host.listen(OLD)
    listener = host.listen(NEW)
    dialer = host.dial()
    wait_for(dialer.check)
    dialer.is_misdirected = True
    host.answers = itertools.repeat(NEW)
    with monkeypatch.context() as slow_close:
        slow_close.setattr(transport, "_events", lambda socket: zmq.POLLOUT)
        host.pass_time(0.5, dialer)
        assert not dialer.check()
    wait_for(dialer.check)
    assert dialer.send(b"request")
    assert listener.poll(TIMEOUT * 1000)


def test_another_node_at_the_address_is_no_twin(host, monkeypatch, caplog):
    monkeypatch.setattr(twins, "RESTART_PROBE_SECONDS", TIMEOUT)
    spec = host.plan()
    host.start_node(spec, "L2", OLD)
    twins.check_no_twins(spec, host.key, ["L1"], new=False)
    assert "in place of L1" in caplog.text
    with pytest.raises(ConfigError, match="in place of L1"):
        twins.check_no_twins(spec, host.key, ["L1"], new=True)


def test_another_node_in_place_of_the_only_peer_stops_only_a_start_without_files(host, monkeypatch):
    monkeypatch.setattr(preflight, "PEER_TIMEOUT", TIMEOUT)
    spec = host.plan()
    host.start_node(spec, "L2", OLD)
    stores = [SimpleNamespace(name=n, is_missing=False, has_files=True) for n in ("L2", "A1", "C1")]
    assert preflight.check_peers(spec, host.key, stores) == []
    stores[0].has_files = False
    with pytest.raises(ConfigError, match="in place of L1"):
        preflight.check_peers(spec, host.key, stores)
