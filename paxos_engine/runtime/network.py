"""The network of a running cluster: a socket on this machine for each node."""

import secrets
from collections.abc import Sequence

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.runner import Runner
from paxos_engine.wire.codec import Codec
from paxos_engine.wire.pace import Pace
from paxos_engine.wire.pump import AdversarialMessagePump, bind_ports, receive_capacity
from paxos_engine.wire.sender import PublishEvent


class UdpNetwork:
    """The sockets of all nodes, until their pumps own them.

    Args:
        nodes: their names; later ones get higher ports.
        base_port: the first port, the others follow; None takes free ones.
        runner: supplies the sockets.

    Raises:
        PortInUse: one of the fixed ports is taken; the text names it.
    """

    def __init__(self, nodes: Sequence[str], base_port: int | None, runner: Runner) -> None:
        sockets = bind_ports(len(nodes), base_port, runner.new_socket)
        self._sockets = dict(zip(nodes, sockets, strict=True))
        self.ports: dict[str, int] = {n: s.getsockname()[1] for n, s in self._sockets.items()}
        self.capacity = receive_capacity(self._sockets.values())

    def pumps(
        self, coalesce_bytes: int, publish: PublishEvent | None, plan: FaultPlan, pace: Pace
    ) -> dict[str, AdversarialMessagePump]:
        """Create a pump for each node, with a fresh shared cluster id and MAC key.

        Args:
            coalesce_bytes: see `Codec`.
            publish: see `MessagePump`.
            plan: the fault plan that the pumps obey.
            pace: the cluster's clock.
        """
        cluster = secrets.token_hex(4)
        key = secrets.token_bytes(32)
        peers = {name: ("127.0.0.1", port) for name, port in self.ports.items()}
        pumps = {}
        for name, sock in self._sockets.items():
            codec = Codec(cluster, key, coalesce_bytes)
            pumps[name] = AdversarialMessagePump(name, sock, codec, peers, publish, plan, pace)
        return pumps

    def close(self) -> None:
        """Close every socket."""
        for sock in self._sockets.values():
            sock.close()
