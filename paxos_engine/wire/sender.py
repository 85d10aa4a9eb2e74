"""The send path: numbers a node's messages, traces them and packs them into datagrams."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING

from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import Delayed, Duplicated, Event, Lost, Sent
from paxos_engine.roles.messages import Message
from paxos_engine.wire.codec import MAX_DATAGRAM, MAX_RECEIVERS, Codec

if TYPE_CHECKING:
    from paxos_engine.faults.plan import DatagramCopy

type PublishEvent = Callable[[str, Event], None]


class Sender:
    """The sending half of a pump; subclasses transmit the datagrams in `_dispatch`.

    Args:
        name: the node id.
        codec: the datagram codec.
        publish: publishes message events to the trace; with None, messages are only counted.
    """

    def __init__(self, name: str, codec: Codec, publish: PublishEvent | None) -> None:
        self.name = name
        self.counts: Counter[str] = Counter()  # messages by outcome: sent, lost, ...
        self._codec = codec
        self._publish = publish
        self.next_id = 1

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        """Send the messages for each peer, in as few datagrams as possible.

        Peers with identical batches get the same datagram. `Sent` is published before the system
        call, so that the trace never shows a delivery before its send.
        """
        name = self.name
        publish = self._publish
        for receivers, messages in _group_receivers(batches):
            self.counts["sent"] += len(messages) * len(receivers)
            done = 0
            for data, count in self._codec.iter_encode(name, self.next_id, receivers, messages):
                for to in receivers:
                    ids = range(self.next_id, self.next_id + count)
                    if publish is None:
                        self.next_id += count
                    else:
                        self._publish_sent(publish, to, batches[to][done : done + count])
                    if len(data) > MAX_DATAGRAM:
                        self.lose(to, ids, f"too large: {len(data):,} bytes fit no datagram")
                    else:
                        self._dispatch(to, data, ids, now)
                done += count

    def _publish_sent(self, publish: PublishEvent, to: str, batch: Sequence[Outgoing]) -> None:
        """Give each message of `batch` the next id, and publish that it leaves."""
        for outgoing in batch:
            message_id = f"{self.name}.{self.next_id}"
            sent = Sent(message_id, to, outgoing.message, outgoing.after, outgoing.cause)
            publish(self.name, sent)
            self.next_id += 1

    def _dispatch(self, to: str, data: bytes, ids: range, now: float) -> None:
        """Transmit a datagram that carries the messages numbered `ids`."""
        raise NotImplementedError

    def _id(self, number: int) -> str:
        return f"{self.name}.{number}"

    def lose(self, to: str, ids: range, reason: str) -> None:
        """Count and trace the loss of the messages numbered `ids`."""
        self.counts["lost"] += len(ids)
        if self._publish is not None:
            for number in ids:
                self._publish(to, Lost(self._id(number), self.name, reason))

    def note_delay(self, to: str, ids: range, by: str, seconds: float) -> None:
        """Count and trace a delay of the messages numbered `ids`."""
        self.counts["delayed"] += len(ids)
        if self._publish is not None:
            for number in ids:
                self._publish(to, Delayed(self._id(number), self.name, by, seconds))

    def note_copy(self, to: str, ids: range, copy: DatagramCopy, *, is_duplicate: bool) -> None:
        """Count and trace a copy of a datagram, if it is a duplicate or delayed."""
        is_delayed = copy.delay > 0
        if is_duplicate:
            self.counts["duplicated"] += len(ids)
        if is_delayed:
            self.counts["delayed"] += len(ids)
        if self._publish is None:
            return
        for number in ids:
            if is_duplicate:
                self._publish(to, Duplicated(self._id(number), self.name, "duplicate"))
            if is_delayed:
                self._publish(to, Delayed(self._id(number), self.name, copy.why, copy.delay))


def _group_receivers(
    batches: Mapping[str, Sequence[Outgoing]],
) -> list[tuple[list[str], list[Message]]]:
    """Return (receivers, messages) for each group whose batches hold the same message objects."""
    groups: list[tuple[list[str], list[Message]]] = []
    for to, batch in batches.items():
        for receivers, messages in groups:
            if _holds(batch, messages):
                receivers.append(to)
                break
        else:
            groups.append(([to], [outgoing.message for outgoing in batch]))
    if len(batches) <= MAX_RECEIVERS:
        return groups
    small_groups = []
    for receivers, messages in groups:
        for first in range(0, len(receivers), MAX_RECEIVERS):
            small_groups.append((receivers[first : first + MAX_RECEIVERS], messages))
    return small_groups


def _holds(batch: Sequence[Outgoing], messages: list[Message]) -> bool:
    """Return whether `batch` consists of the very objects in `messages`, in order."""
    if len(batch) != len(messages):
        return False
    for index, outgoing in enumerate(batch):  # noqa: SIM110 - a generator costs more than the loop
        if outgoing.message is not messages[index]:
            return False
    return True
