"""Three pumps on loopback ports, and messages to send between them."""

import select
import socket

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import Event
from paxos_engine.roles.messages import Envelope, Heartbeat, Message
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.wire.codec import Codec
from paxos_engine.wire.pace import Pace
from paxos_engine.wire.pump import AdversarialMessagePump, MessagePump, bind_ports

NUMBER = ProposalNumber(1, 1)
LIMIT = 10_000
RECEIVE_TIMEOUT = 30.0  # seconds after which a datagram on the loopback counts as never coming


class Net:
    """The pumps of L1, A1 and A2 on free ports, and the events that they publish."""

    def __init__(self, adversarial: bool, silent: bool = False) -> None:
        names = ("L1", "A1", "A2")
        self.codec = Codec("test", b"key")
        self.plan = FaultPlan(4)
        self.published: list[tuple[str, Event]] = []
        self.sockets = dict(zip(names, bind_ports(len(names)), strict=True))
        peers = {name: sock.getsockname() for name, sock in self.sockets.items()}
        self.pumps: dict[str, MessagePump] = {}
        for name, sock in self.sockets.items():
            common = (name, sock, self.codec, peers, None if silent else self.publish)
            if adversarial:
                self.pumps[name] = AdversarialMessagePump(*common, self.plan, Pace(lambda: 0.0))
            else:
                self.pumps[name] = MessagePump(*common)

    def publish(self, node: str, event: Event) -> None:
        """Record an event."""
        self.published.append((node, event))

    def send(self, to: str, *messages: Message, now: float = 0.0) -> None:
        """Have L1 send messages to one node."""
        self.pumps["L1"].send({to: [Outgoing(to, message, 3) for message in messages]}, now)

    def receive(self, node: str, count: int) -> list[Envelope]:
        """Wait for at least `count` messages, and return them."""
        received: list[Envelope] = []
        while len(received) < count:
            assert select.select([self.pumps[node]], [], [], RECEIVE_TIMEOUT)[0], (
                f"only {len(received)} came"
            )
            received += self.pumps[node].receive_all(LIMIT)
        return received

    def settle(self, node: str) -> list[Envelope]:
        """Send a marker that bypasses the faults; return all messages received before it."""
        marker = Heartbeat(ProposalNumber(999, 1), 0)
        data, _ = self.codec.encode("L1", 999_999, [node], [marker])[0]
        self.sockets["L1"].sendto(data, self.sockets[node].getsockname())
        received: list[Envelope] = []
        while not (received and received[-1].message == marker):
            received += self.receive(node, 1)
        return received[:-1]

    def raw(self, node: str, data: bytes) -> None:
        """Send bytes to a node from a stranger's socket."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
            stranger.sendto(data, self.sockets[node].getsockname())

    def events(self, kind: type[Event]) -> list[tuple[str, Event]]:
        """Return the published events of one type, in order."""
        return [(node, event) for node, event in self.published if type(event) is kind]

    def close(self) -> None:
        """Close every socket."""
        for pump in self.pumps.values():
            pump.close()


def beat(chosen: int) -> Heartbeat:
    """Return a heartbeat identified by `chosen`."""
    return Heartbeat(NUMBER, chosen)
