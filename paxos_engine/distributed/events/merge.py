"""Merges the event streams of separate processes into one trace, in causal order.

Each stream keeps its order, and the arrival of a message waits for its `sent`. Clocks only choose
among the events that are ready, so a wrong clock cannot make a correct run look unsafe. A `skipped`
comes before anything that may depend on missing events.
"""

import heapq
import math
from collections import deque
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from paxos_engine.distributed.events.msgpack_codec import TimedEvent
from paxos_engine.roles import events as ev
from paxos_engine.trace.decisions import DecisionDetector

MAX_WAIT: Final = 2.0
"""Seconds for which an arrival waits for a `sent` that is not in its sender's files."""

_MESSAGE_IDS: Final = 2**48  # they wrap around
ARRIVALS: Final = (ev.Delivered, ev.Lost, ev.Refused)
_STATE_REPORTS: Final = frozenset({ev.FaultsChanged, ev.WrittenOff, ev.Crashed, ev.Restarted})


@dataclass(slots=True)
class Stream:
    """The events of one process that wait to be merged."""

    name: str
    plan: dict[str, Any]  # the last fault plan that the node reported
    queue: deque[TimedEvent] = field(default_factory=deque)
    queued_sends: deque[int] = field(default_factory=deque)
    last_send: int = 0  # the last message that was merged
    after_hole: bool = False  # messages after `last_send` may be missing
    is_crashed: bool = False
    complete_until: float = -math.inf
    awaited_since: float | None = None


class CausalMerge:
    """Numbers the events of all nodes, gives them monotonic timestamps, and adds `chosen`.

    `origin` is the time of the first event, from which the entries' times are counted. A `Skipped`
    entry uses up as many sequence numbers as it counts.

    Args:
        header: describes the cluster.
        nodes: the names of all streams, including clients.
    """

    def __init__(self, header: ev.Header, nodes: Iterable[str]) -> None:
        self.header = header
        self.origin: float | None = None
        self._streams = {name: Stream(name, header.faults) for name in nodes}
        self._acceptors = frozenset(header.acceptors)
        self._decisions = DecisionDetector(header.quorum[1], self._append)
        self._plan = header.faults
        self._written_off: tuple[str, ...] | None = None
        self._next_seq = 1
        self._t = 0.0
        self._merged: list[ev.Entry] = []

    @property
    def frontier(self) -> float:
        """The time up to which all streams are merged; it may be infinite."""
        return min(s.queue[0][0] if s.queue else s.complete_until for s in self._streams.values())

    def queued(self, node: str) -> int:
        """Return how many events of `node` wait to be merged."""
        return len(self._streams[node].queue)

    def feed(self, node: str, events: Iterable[TimedEvent], complete_until: float) -> None:
        """Queue the next events of `node`.

        Args:
            node: whose stream it is.
            events: in the node's order, with a `Skipped` wherever some may be missing.
            complete_until: the time up to which the node has no further events. Later events of
                other nodes wait for it. Infinity if nothing is to wait.
        """
        stream = self._streams[node]
        stream.complete_until = complete_until
        for timed in events:
            stream.queue.append(timed)
            if type(event := timed[2]) is ev.Sent:
                stream.queued_sends.append(_message_number(event.message))

    def discard(self, node: str) -> None:
        """Replace the queued events of `node` by a `Skipped`, to catch up."""
        stream = self._streams[node]
        count = sum(e.count if isinstance(e, ev.Skipped) else 1 for _, _, e in stream.queue)
        stream.queue.clear()
        stream.queued_sends.clear()
        if count:
            stream.queue.append((-math.inf, "trace", ev.Skipped(count)))

    def insert(self, node: str, event: ev.Event) -> None:
        """Add an event that belongs to no stream, such as a violation, to the next `drain`."""
        self._append(node, event)

    def drain(self, max_entries: int = 2**62) -> list[ev.Entry]:
        """Return the next entries that are ready, about `max_entries` at most."""
        while self._merge_ready(max_entries):
            pass
        merged = self._merged
        self._merged = []
        return merged

    def _merge_ready(self, max_entries: int) -> bool:
        """Merge events up to the next hole; return whether there is one to continue with."""
        self._merge_holes()
        streams = self._streams.values()
        limit = min((s.complete_until for s in streams if not s.queue), default=math.inf)
        ready = sorted((s.queue[0][0], s.name) for s in streams if s.queue)
        blocked: dict[str, list[tuple[float, str]]] = {}  # by the awaited sender
        while ready and ready[0][0] <= limit and len(self._merged) < max_entries:
            head = heapq.heappop(ready)
            stream = self._streams[head[1]]
            event = stream.queue[0][2]
            if sender := self._awaited_sender(event):
                blocked.setdefault(sender, []).append(head)
                continue
            self._merge_next(stream)
            if type(event) is ev.Sent or type(event) is ev.SentOwn:
                for waiting in blocked.pop(stream.name, ()):
                    heapq.heappush(ready, waiting)
            if not stream.queue:
                limit = min(limit, stream.complete_until)
            elif type(stream.queue[0][2]) is ev.Skipped:
                return True
            else:
                heapq.heappush(ready, (stream.queue[0][0], stream.name))
        return self._give_up(blocked)

    def _give_up(self, blocked: Mapping[str, list[tuple[float, str]]]) -> bool:
        """Stop waiting for a sender that will not write; return whether the merge can go on."""
        return any(self._give_up_on(self._streams[sender]) for sender in blocked)

    def _awaited_sender(self, event: ev.Event) -> str:
        """Return the node whose `sent` has to come before `event`, or ""."""
        if not isinstance(event, ARRIVALS) or event.from_ not in self._streams:
            return ""
        sender = self._streams[event.from_]
        number = _message_number(event.message)
        if not number or not _is_before(sender.last_send, number):
            return ""
        is_queued = sender.queued_sends and not _is_before(number, sender.queued_sends[0])
        return sender.name if is_queued or not sender.after_hole else ""

    def _give_up_on(self, sender: Stream) -> bool:
        """Assume a hole if `sender` has stopped writing its events; return whether it has."""
        if sender.queue:
            return False
        if sender.awaited_since is None and sender.complete_until > -math.inf:
            sender.awaited_since = sender.complete_until
        if sender.awaited_since is None or sender.complete_until < sender.awaited_since + MAX_WAIT:
            return False
        skipped = ev.Skipped(1, f"{sender.name} does not write its events", (sender.name,))
        sender.queue.append((-math.inf, "trace", skipped))
        return True

    def _merge_next(self, stream: Stream) -> None:
        t, node, event = stream.queue.popleft()
        self._advance_clock(t)
        stream.awaited_since = None
        if type(event) is ev.Sent:
            stream.last_send = stream.queued_sends.popleft()
            stream.after_hole = False
        elif type(event) in _STATE_REPORTS and not self._changes_state(stream, event):
            return
        self._publish(node, event)

    def _advance_clock(self, t: float) -> None:
        if self.origin is None:
            self.origin = t
        self._t = max(self._t, t - self.origin)

    def _publish(self, node: str, event: ev.Event) -> None:
        (self._decisions.publish if node in self._acceptors else self._append)(node, event)

    def _changes_state(self, stream: Stream, event: ev.Event) -> bool:
        """Track a state that is reported more than once; return whether `event` changes it."""
        is_news = True
        match event:
            case ev.FaultsChanged(plan):
                # Every node reports each plan, and one may still be at an earlier plan.
                is_news = stream.plan == self._plan != plan
                stream.plan = plan
                if is_news:
                    self._plan = plan
            case ev.WrittenOff(leaders):
                if self._written_off not in (None, leaders):
                    # Leaders restart one by one, so no single list holds for all of them.
                    self._decisions.publish("trace", ev.Skipped(1, "written_off has changed"))
                is_news = leaders != (self._written_off or ())
                self._written_off = leaders
            case ev.Crashed(kind):
                # A node that breaks says why, and then its process ends. A wipe may follow.
                is_news = kind == "wipe" or not stream.is_crashed
                stream.is_crashed = True
            case ev.Restarted():
                stream.is_crashed = False
        return is_news

    def _merge_holes(self) -> None:
        """Merge the holes at the heads of all streams, with one `Skipped` for each reason."""
        holes: dict[str, ev.Skipped] = {}
        for stream in self._streams.values():
            while stream.queue and isinstance(hole := stream.queue[0][2], ev.Skipped):
                stream.queue.popleft()
                stream.after_hole = True
                stream.awaited_since = None
                stream.plan = self._plan
                stream.is_crashed = False
                count = 1 if hole.reason else hole.count + (holes[""].count if "" in holes else 0)
                holes[hole.reason] = ev.Skipped(count, hole.reason, hole.nodes)
        for hole in holes.values():
            self._decisions.publish("trace", hole)
            self._next_seq += hole.count - 1

    def _append(self, node: str, event: ev.Event) -> None:
        self._merged.append(ev.Entry(self._next_seq, self._t, node, event))
        self._next_seq += 1


def _message_number(message: str) -> int:
    """Return the counter in a message id such as `L1.7`, or 0 if it has none."""
    number = message.rpartition(".")[2]
    return int(number) if number.isdecimal() else 0


def _is_before(first: int, second: int) -> bool:
    return not first or 0 < (second - first) % _MESSAGE_IDS < _MESSAGE_IDS // 2
