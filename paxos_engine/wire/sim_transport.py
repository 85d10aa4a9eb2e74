"""The simulator's transport, which passes messages as objects instead of datagrams."""

from collections.abc import Callable, Mapping, Sequence

from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import Sent
from paxos_engine.roles.messages import Envelope
from paxos_engine.wire.sender import PublishEvent

type DeliverDatagram = Callable[[str, str, list[Envelope]], None]
"""The callback for one simulated datagram: (sender, receiver, envelopes)."""


class SimTransport:
    """Assigns ids to one node's messages, traces them and passes them to the simulated network.

    Args:
        name: the node id.
        publish: publishes events to the trace.
        deliver: called with each simulated datagram.
    """

    def __init__(self, name: str, publish: PublishEvent, deliver: DeliverDatagram) -> None:
        self._name = name
        self._publish = publish
        self._deliver = deliver
        self.next_id = 1

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        """Send the messages for each peer, as one datagram."""
        for to, batch in batches.items():
            envelopes = []
            for outgoing in batch:
                message_id = f"{self._name}.{self.next_id}"
                self.next_id += 1
                sent = Sent(message_id, to, outgoing.message, outgoing.after, outgoing.cause)
                self._publish(self._name, sent)
                envelopes.append(Envelope(message_id, self._name, to, outgoing.message))
            self._deliver(self._name, to, envelopes)
