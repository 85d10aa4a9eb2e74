"""The send path: numbers a node's messages, traces them and packs them into datagrams."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import TypeAlias

from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import Event, Lost, Sent
from paxos_engine.wire.codec import MAX_DATAGRAM, MAX_RECEIVERS, Codec

PublishEvent: TypeAlias = Callable[[str, Event], None]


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
        for receivers in _group_receivers(batches):
            messages = [outgoing.message for outgoing in batches[receivers[0]]]
            self.counts["sent"] += len(messages) * len(receivers)
            done = 0
            for data, count in self._codec.encode(self.name, self.next_id, receivers, messages):
                for to in receivers:
                    ids = range(self.next_id, self.next_id + count)
                    self.next_id += count
                    if self._publish is not None:
                        for number, outgoing in zip(ids, batches[to][done:], strict=False):
                            fields = (outgoing.message, outgoing.after, outgoing.cause)
                            sent = Sent(self._id(number), to, *fields)
                            self._publish(self.name, sent)
                    if len(data) > MAX_DATAGRAM:
                        self._lose(to, ids, f"too large: {len(data):,} bytes fit no datagram")
                    else:
                        self._dispatch(to, data, ids, now)
                done += count

    def _dispatch(self, to: str, data: bytes, ids: range, now: float) -> None:
        """Transmit a datagram that carries the messages numbered `ids`."""
        raise NotImplementedError

    def _id(self, number: int) -> str:
        return f"{self.name}.{number}"

    def _lose(self, to: str, ids: range, reason: str) -> None:
        self.counts["lost"] += len(ids)
        if self._publish is not None:
            for number in ids:
                self._publish(to, Lost(self._id(number), self.name, reason))


def _group_receivers(batches: Mapping[str, Sequence[Outgoing]]) -> Iterator[list[str]]:
    """Yield groups of receivers whose batches hold the same message objects."""
    if len(batches) == 1:
        yield [*batches]
        return
    groups: dict[tuple[int, ...], list[str]] = defaultdict(list)
    for to, batch in batches.items():
        groups[tuple([id(outgoing.message) for outgoing in batch])].append(to)
    for group in groups.values():
        for first in range(0, len(group), MAX_RECEIVERS):
            yield group[first : first + MAX_RECEIVERS]
