"""A log of recent messages and their delivery status, built from trace events."""

from collections import defaultdict, deque
from collections.abc import Sequence
from dataclasses import dataclass, replace
from operator import attrgetter
from typing import Final

from msgspec import Struct

from paxos_engine.roles.events import Delayed, Delivered, Duplicated, Lost, Refused, Sent
from paxos_engine.roles.messages import (
    KINDS,
    Accept,
    Accepted,
    AcceptedReport,
    Accepts,
    Admit,
    CatchUpRequest,
    Decision,
    Heartbeat,
    HeartbeatReply,
    Message,
    Nack,
    Prepare,
    Promise,
    Rejoin,
    Replies,
    Reply,
    Request,
    Requests,
    TakeSnapshot,
    span,
)
from paxos_engine.roles.new_disks.disks import describe_table
from paxos_engine.trace.holes import merged
from paxos_engine.trace.value_text import as_typed, format_values, text_of, words
from paxos_engine.trace.view.shown_results import ShownResults

MAX_SEARCH_CHARS: Final = 300
"""Length of the prefix of a value that filters search, in characters or bytes."""


@dataclass(slots=True)
class LogLine:
    """One sent message and its delivery status; its text is built lazily."""

    seq: int
    t: float
    message: str
    from_: str
    to: str
    body: Message
    delays: str = ""
    fate: str = "in flight"
    cached: str = ""
    outcome: str = ""  # the name of the event that `fate` describes
    short_delays: str = ""  # `delays`, abbreviated
    failure: str = ""  # `fate` without the delays, if the message was lost or refused
    has_store: bool = False  # whether the state machine is known to be the key-value store

    def copy(self) -> LogLine:
        """Return an independent copy."""
        return replace(self)

    @property
    def kind(self) -> str:
        """The name of the message kind."""
        return KINDS[type(self.body)]

    @property
    def instance(self) -> str:
        """The instance or instance ranges of the message, as text."""
        match self.body:
            case Prepare(first=first, last=last) | Promise(first=first, last=last):
                return span(first, last)
            case CatchUpRequest(first=first, last=last) | Accepts(first=first, last=last):
                return span(first, last)
            case Accepted(intervals=intervals) | Decision(intervals=intervals):
                return ",".join(span(low, high) for low, high in intervals)
            case Accept(instance=instance) | Nack(instance=instance) | Reply(instance=instance):
                return str(instance)
            case Replies(replies=replies):
                runs = merged((reply.instance, reply.instance) for reply in replies)
                return ",".join(span(low, high) for low, high in runs)
            case TakeSnapshot(up_to=last) | Admit(floor=last) if last:
                return span(1, last)
            case _:
                return ""

    @property
    def number(self) -> str:
        """The proposal number, if it carries one."""
        return str(getattr(self.body, "number", ""))

    @property
    def value(self) -> str | bytes:
        """The value or result that the message carries, unescaped."""
        match self.body:
            case Rejoin(disk=disk):
                return f"disk {disk}"
            case Prepare(disks=disks) if disks:
                return describe_table(disks)
            case Accept(value=value) | Request(command=value):
                return words(value)
            case Requests(commands=commands):
                return format_values(commands)
            case Accepts(values=values):
                return format_values(values)
            case Replies(replies=replies):
                return f"{len(replies)}: {', '.join(reply.result for reply in replies)}"
            case Promise(reported=reported):
                return _reported(reported)
            case Nack(promised=promised):
                return f"below {promised}"
            case Reply(result=result, outcome=outcome):
                return result if outcome == "chosen" else f"outcome unknown: {result}"
            case _:
                return ""

    @property
    def shown_value(self) -> str | bytes:
        """`value`, with its commands as they are typed."""
        return replace(self, body=as_typed(self.body, self.has_store)).value

    @property
    def text(self) -> str:
        """The lowercase text that filters search; long values are truncated."""
        if not self.cached:
            words = text_of(self.shown_value[:MAX_SEARCH_CHARS])
            about = f"{self.kind} {self.instance} {self.number} {words}"
            self.cached = f"{self.from_} -> {self.to} {about} ".lower()
        return self.cached + self.fate


class Exchange(Struct, frozen=True, gc=False):
    """A message at one of its two ends.

    Args:
        seq: the entry by which the node sent or received it.
        t: when that was.
        sent_seq: the entry by which it was sent.
        peer: the node at the other end.
        body: the message.
        previous: the last message of this type that the node had sent to that peer.
    """

    seq: int
    t: float
    sent_seq: int
    peer: str
    body: Message
    previous: Message | None = None

    @property
    def is_sent(self) -> bool:
        """Whether the node is the sender."""
        return self.seq == self.sent_seq


_Channel = tuple[bool, str, type]
"""Whether the node sends, the peer, and the type of the message."""


def _reported(reports: Sequence[AcceptedReport]) -> str:
    """Summarise the votes in a promise: the first value, and the number of others."""
    if not reports:
        return "nothing accepted"
    first = reports[0]
    text = text_of(words(first.value))
    more = f" and {len(reports) - 1} more" if len(reports) > 1 else ""
    return f"had accepted #{first.instance} {text[:MAX_SEARCH_CHARS]}{more}"


class MessageLog:
    """The last messages; heartbeats have a pane of their own and are left out.

    Args:
        most: how many messages are kept.
    """

    def __init__(self, most: int = 5_000) -> None:
        self.lines: deque[LogLine] = deque()
        self.version = 0
        self.results = ShownResults()
        self._max_lines = most
        self._by_id: dict[str, LogLine] = {}
        # By node. A load evicts the lines of a node that is cut off, but not these.
        self._latest: defaultdict[str, dict[_Channel, Exchange]] = defaultdict(dict)
        self._shared_up_to = -1  # lines up to this `seq` may be shared with a copy

    def sent(self, seq: int, t: float, node: str, event: Sent) -> None:
        """Append a sent message, evicting the oldest line if the log is full."""
        if isinstance(event.body, Heartbeat | HeartbeatReply):
            return
        body = self.results.reword(event.body)
        line = LogLine(
            seq, t, event.message, node, event.to, body, has_store=self.results.has_store
        )
        self.lines.append(line)
        self._by_id[event.message] = line
        if len(self.lines) > self._max_lines:
            self._by_id.pop(self.lines.popleft().message, None)
        self.version += 1
        latest = self._latest[node]
        channel = (True, event.to, Accept if type(body) is Accepts else type(body))
        before = latest.get(channel)
        previous = None if before is None else before.body
        latest[channel] = Exchange(seq, t, seq, event.to, body, previous)

    def delivered(self, seq: int, t: float, event: Delivered) -> Message | None:
        """Record that a message has arrived, and return it; None if it is not in the log."""
        line = self._by_id.get(event.message)
        if line is None:
            return None
        self.fate(event)
        arrival = Exchange(seq, t, line.seq, line.from_, line.body)
        self._latest[line.to][False, line.from_, type(line.body)] = arrival
        return line.body

    def latest(self, node: str) -> list[Exchange]:
        """Return a node's last message of each type to and from each peer, the newest first."""
        exchanges = self._latest.get(node, {}).values()
        return sorted(exchanges, key=attrgetter("seq"), reverse=True)

    def forget_latest(self, node: str) -> None:
        """Forget which messages of a node were the last, because it crashed or was not seen."""
        self._latest.pop(node, None)

    def line_of(self, message: str) -> LogLine | None:
        """Return the line of the message with this id; None if it is not in the log."""
        return self._by_id.get(message)

    def body_of(self, message: str) -> Message | None:
        """Return the message with this id; None if it is not in the log."""
        line = self._by_id.get(message)
        return line.body if line is not None else None

    def fate(self, event: Delivered | Lost | Duplicated | Delayed | Refused) -> None:
        """Update a message's delivery status; one message can have several such events."""
        line = self._by_id.get(event.message)
        if line is None:
            return
        if line.seq <= self._shared_up_to:
            line = self._unshare(line)
        match event:
            case Delivered():
                line.fate = f"delivered{line.delays}"
            case Lost(reason=reason):
                line.failure = f"lost: {reason}"
                line.fate = line.failure + line.delays
            case Refused(reason=reason):
                line.fate = f"refused: {reason}"
                line.failure = line.fate
            case Delayed(by=by, seconds=seconds):
                ms = f"{seconds * 1000:.0f}"
                line.delays += ", held" if by == "hold" else f", delayed {ms} ms"
                line.short_delays += ", held" if by == "hold" else f" +{ms}ms"
                line.fate = line.delays[2:]
            case Duplicated():
                line.delays += ", duplicated"
                line.short_delays += " x2"
        if type(event) is not Duplicated:
            line.outcome = event.name
        self.version += 1

    def copy(self) -> MessageLog:
        """Return an independent copy."""
        clone = MessageLog(self._max_lines)
        clone.version = self.version
        clone.results.copy_from(self.results)
        clone.lines = self.lines.copy()
        clone._by_id = self._by_id.copy()
        for node, latest in self._latest.items():
            clone._latest[node] = latest.copy()
        if self.lines:
            self._shared_up_to = self.lines[-1].seq
            clone._shared_up_to = self._shared_up_to
        return clone

    def _unshare(self, line: LogLine) -> LogLine:
        """Replace a shared line with a private copy, and return the copy (copy-on-write)."""
        own = line.copy()
        lines = self.lines
        index = next(index for index in range(len(lines) - 1, -1, -1) if lines[index] is line)
        lines[index] = own
        self._by_id[line.message] = own
        return own
