"""A connection that is down follows its host name. The name server is a mock."""

from __future__ import annotations

import itertools
import secrets
import socket
import threading
from contextlib import ExitStack, closing
from types import SimpleNamespace

import pytest
import zmq

from paxos_engine.distributed import resolver, transport
from paxos_engine.distributed.address import Address, is_ip_address, is_local
from paxos_engine.distributed.init.create import free_ports
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.transport import Dialer, Listeners, caller_context
from tests.distributed.harness import TIMEOUT, wait_for

OLD = "127.0.0.1"
NEW = "127.0.0.2"

pytestmark = pytest.mark.skipif(not is_local(NEW), reason="needs a second loopback address")


class NamedHost(ExitStack):
    """A name, its name server, and a clock for the dialers that moves only in `pass_time`."""

    def __init__(self, monkeypatch):
        super().__init__()
        self.address = Address(f"host{secrets.token_hex(4)}", free_ports(1))
        self.answers = itertools.repeat(OLD)
        self.lookups = 0
        self.may_answer = threading.Event()
        self.may_answer.set()
        self.callback(self.may_answer.set)
        self._now = 1000.0
        self._key = ClusterKey.generate()
        self._getaddrinfo = socket.getaddrinfo
        monkeypatch.setattr(socket, "getaddrinfo", self._look_up)
        for module in (resolver, transport):
            monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=lambda: self._now))

    def listen(self, ip):
        listeners = self.enter_context(closing(Listeners(self._key)))
        return listeners.listen(zmq.PULL, "A1", self.address._replace(host=ip), 1000)

    def dial(self, local=None):
        dialer = Dialer(caller_context(), zmq.PUSH, self._key, self.address, local)
        self.callback(dialer.socket.close)
        return dialer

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
        return self._getaddrinfo(host, *arguments, **options)


@pytest.fixture
def host(monkeypatch):
    with NamedHost(monkeypatch) as host:
        yield host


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
