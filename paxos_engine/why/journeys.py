"""Follows single messages: their sending, what the network did, and how the receiver reacted."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from typing import Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Message
from paxos_engine.trace.milestones import DOWN_OR_UP

NETWORK_EVENTS: Final = (ev.Delivered, ev.Lost, ev.Duplicated, ev.Delayed, ev.Refused)
"""The events that say what became of a message."""

_NO_REACTION: Final = frozenset(
    {ev.Sent, ev.Synced, ev.TimerRanOut, ev.Suspected, ev.Prepared, ev.Submitted, *DOWN_OR_UP}
)
"""With one of these events, a node has finished handling the message that it received last."""


class Journey(NamedTuple):
    """A message, and the events about it.

    Args:
        ident: the id of the message.
        sender: the sending node.
        to: the receiving node.
        body: the message.
        sent: its `Sent` entry; None if that is not among the entries.
        steps: its `NETWORK_EVENTS`, in order.
        later_end: its delivery or loss after the last of the entries, if a row shows that.
        is_late: whether the log shows it as late, that is, overtaken. A delay alone is not that.
    """

    ident: str
    sender: str
    to: str
    body: Message
    sent: ev.Entry | None
    steps: Sequence[ev.Entry]
    later_end: ev.Entry | None = None
    is_late: bool = False

    def steps_of(self, kind: type[ev.Event]) -> list[ev.Entry]:
        """Return the steps that are events of type `kind`."""
        return [step for step in self.steps if type(step.event) is kind]

    @property
    def arrivals(self) -> list[ev.Entry]:
        """The deliveries: one for each copy that has arrived."""
        return self.steps_of(ev.Delivered)


class Journeys:
    """An index of the messages among some trace entries."""

    def __init__(self, entries: Iterable[ev.Entry]) -> None:
        self._sent: dict[str, ev.Entry] = {}  # by message id
        self._steps: defaultdict[str, list[ev.Entry]] = defaultdict(list)  # by message id
        self._sent_by: defaultdict[str, list[str]] = defaultdict(list)  # message ids by node
        self._received_by: defaultdict[str, list[ev.Entry]] = defaultdict(list)
        self._timers: defaultdict[str, list[ev.Entry]] = defaultdict(list)
        self._reactions: dict[int, list[ev.Entry]] = {}  # by the `seq` of a delivery
        self._reacting: dict[str, list[ev.Entry]] = {}  # by node: the reaction that may go on
        for entry in entries:
            self._observe(entry)

    def _observe(self, entry: ev.Entry) -> None:
        event = entry.event
        node = entry.node
        if type(event) is ev.Sent:
            self._sent[event.message] = entry
            self._sent_by[node].append(event.message)
        elif type(event) is ev.TimerRanOut:
            self._timers[node].append(entry)
        elif type(event) is ev.Skipped:
            self._reacting.clear()
        if isinstance(event, NETWORK_EVENTS):
            self._steps[event.message].append(entry)
        if type(event) is ev.Delivered:
            self._received_by[node].append(entry)
            self._reactions[entry.seq] = []
            self._reacting[node] = self._reactions[entry.seq]
        elif type(event) in _NO_REACTION:
            self._reacting.pop(node, None)
        elif node in self._reacting and not isinstance(event, ev.Lost | ev.Duplicated | ev.Delayed):
            self._reacting[node].append(entry)

    def find(self, ident: str) -> Journey | None:
        """Return the journey of a message; None if its sending is not among the entries."""
        sent = self._sent.get(ident)
        if sent is None or not isinstance(event := sent.event, ev.Sent):
            return None
        return self.of(ident, sent.node, event.to, event.body)

    def of(self, ident: str, sender: str, to: str, body: Message) -> Journey:
        """Return as much of the journey of a known message as the entries show."""
        return Journey(ident, sender, to, body, self._sent.get(ident), self._steps.get(ident, ()))

    def sent_by(self, node: str) -> list[Journey]:
        """Return the messages that `node` has sent, in order."""
        return [found for ident in self._sent_by.get(node, ()) if (found := self.find(ident))]

    def received_by(self, node: str) -> Sequence[ev.Entry]:
        """Return the deliveries to `node`, in order."""
        return self._received_by.get(node, ())

    def timer_before(self, entry: ev.Entry) -> ev.Entry | None:
        """Return the last timer that ran out on the node of `entry` before it, if any."""
        timers = reversed(self._timers.get(entry.node, ()))
        return next((timer for timer in timers if timer.seq < entry.seq), None)

    def reaction(self, delivery: ev.Entry) -> Sequence[ev.Entry]:
        """Return the events of the receiver while it handled a delivery."""
        return self._reactions.get(delivery.seq, ())

    def cause_of(self, entry: ev.Entry) -> Journey | None:
        """Return the message that a node was handling at an event, if the entries show it."""
        for delivery in reversed(self.received_by(entry.node)):
            if isinstance(delivery.event, ev.Delivered) and entry in self.reaction(delivery):
                return self.find(delivery.event.message)
        return None


def message_of(entry: ev.Entry) -> str | None:
    """Return the id of the message that an entry sends or tells the fate of, if any."""
    event = entry.event
    return event.message if isinstance(event, (ev.Sent, *NETWORK_EVENTS)) else None


def last_consequence(entries: Sequence[ev.Entry], messages: Collection[str], until: int) -> int:
    """Return the `seq` of the last entry about some messages, or of a reaction to them; else 0.

    Args:
        entries: consecutive entries of a trace.
        messages: the ids of the messages.
        until: what happens to a message after this `seq` does not count. A reaction may be later.
    """
    journeys = Journeys(entries)
    steps = [entry for entry in entries if entry.seq <= until and message_of(entry) in messages]
    reactions = [entry for step in steps for entry in journeys.reaction(step)]
    return max((entry.seq for entry in (*steps, *reactions)), default=0)
