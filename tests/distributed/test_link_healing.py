"""A connection that falls silent is replaced, without help from the kernel's TCP timeouts."""

import select
import socket
from contextlib import ExitStack, closing

import pytest
import zmq

from paxos_engine.distributed import transport
from paxos_engine.distributed.address import Address
from paxos_engine.distributed.init.create import free_ports
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.transport import Dialer, Listeners, PeerDialer, drain
from tests.distributed.harness import TIMEOUT, wait_for


class Relay:
    """Forwards connections. The kernel acknowledges the bytes of silenced ones."""

    def __init__(self, target: Address, stack: ExitStack) -> None:
        self._target = target
        self._stack = stack
        self._listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        self._ends: dict[socket.socket, socket.socket] = {}
        self.address = Address(*self._listener.getsockname())

    def silence(self) -> None:
        self._ends = {}

    def forward(self) -> None:
        while ready := select.select([self._listener, *self._ends], [], [], 0.01)[0]:
            if ready[0] is self._listener:
                near = self._stack.enter_context(self._listener.accept()[0])
                far = self._stack.enter_context(socket.create_connection(self._target, TIMEOUT))
                self._ends |= {near: far, far: near}
                continue
            try:
                data = ready[0].recv(1 << 16)
                self._ends[ready[0]].sendall(data)
            except ConnectionError:
                data = b""
            if not data:
                del self._ends[self._ends.pop(ready[0])]


@pytest.mark.parametrize("listening", [zmq.PULL, zmq.ROUTER], ids=["peer", "rpc"])
def test_a_silent_connection_is_replaced(monkeypatch, listening):
    monkeypatch.delitem(transport._KEEPALIVE_OPTIONS, zmq.TCP_MAXRT)
    monkeypatch.delitem(transport._LISTENER_OPTIONS, zmq.TCP_MAXRT)
    for option in (zmq.HEARTBEAT_IVL, zmq.HEARTBEAT_TIMEOUT):
        monkeypatch.setitem(
            transport._DIALER_OPTIONS, option, transport._DIALER_OPTIONS[option] // 10
        )
    key = ClusterKey.generate()
    address = Address("127.0.0.1", free_ports(1))
    with ExitStack() as stack:
        listeners = stack.enter_context(closing(Listeners(key)))
        server = listeners.listen(listening, "A1", address, 1000)
        relay = Relay(address, stack)
        if listening == zmq.PULL:
            dialer = PeerDialer(listeners.context, key, relay.address)
        else:
            dialer = Dialer(listeners.context, zmq.DEALER, key, relay.address)
        assert dialer.socket.get(zmq.TCP_MAXRT) == 0

        def deliver(text: bytes) -> bool:
            dialer.check()
            dialer.send(text)
            relay.forward()
            return text in [*drain(server, 1000)]

        wait_for(lambda: deliver(b"before"))
        wait_for(lambda: deliver(b"again") and getattr(dialer, "_had_pulse", True))
        relay.silence()
        wait_for(lambda: deliver(b"after"))
        # Or libzmq could abort: a peer's queue fills up while it stands still, and so could ours.
        assert dialer.socket.get(zmq.HEARTBEAT_IVL if listening == zmq.PULL else zmq.RCVHWM) == 0
