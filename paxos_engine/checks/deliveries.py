"""Network integrity: every delivered message was sent, with the same sender and recipient.

("Paxos Made Simple", 2.1: messages can take arbitrarily long, can be duplicated and lost, but are
not corrupted.)

Memory: the recipients of the last one to two `GENERATION_SIZE` messages. For older messages only
each sender's highest number is kept, provided that its ids run `L1.1`, `L1.2`, and so on.
"""

from collections import defaultdict
from typing import Final

from paxos_engine.checks.base import Invariant, InvariantCheck, violated
from paxos_engine.roles.events import Delivered, Entry, Sent, SentOwn, Violation

SENT_FIRST: Final = "every delivery has a sending"

GENERATION_SIZE: Final = 20_000
"""Messages per generation; the current and the previous generation are kept."""


class DeliveryCheck(InvariantCheck):
    """Checks that every `Delivered` event matches an earlier `Sent` event."""

    watches = (Sent, SentOwn, Delivered)
    needs_messages = True
    rules = (
        Invariant(
            SENT_FIRST,
            '"Paxos Made Simple", 2.1',
            "A message is delivered only to the node it was sent to, after it was sent: the"
            " network may lose, delay and duplicate messages, but it invents none.",
        ),
    )

    def __init__(self) -> None:
        # sender -> message id -> recipient, for the current and the previous generation.
        self._new: dict[str, dict[str, str]] = defaultdict(dict)
        self._old: dict[str, dict[str, str]] = {}
        self._extra_recipients: dict[tuple[str, str], set[str]] = {}  # for ids that were sent twice
        self._count = 0  # messages in the current generation
        self._evicted_up_to: dict[str, int] = {}  # sender -> last evicted message number
        self._unnumbered: set[str] = set()  # senders whose evicted ids were not consecutive

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Sent or type(event) is SentOwn:
            to = self._new[entry.node].setdefault(event.message, event.to)
            if to != event.to:
                self._extra_recipients.setdefault((entry.node, event.message), set()).add(event.to)
            self._count += 1
            if self._count >= GENERATION_SIZE:
                self._rotate()
        elif type(event) is Delivered:
            recent = self._new.get(event.from_)
            if recent is not None and recent.get(event.message) == entry.node:
                return None
            found = self._recipient(event.from_, event.message)
            extra = self._extra_recipients.get((event.from_, event.message), ())
            if found == entry.node or entry.node in extra:
                return None
            if found is not None:
                return violated(entry, SENT_FIRST, "misdelivered", sender=event.from_, to=found)
            if not self._may_be_evicted(event.from_, event.message):
                return violated(entry, SENT_FIRST, "not sent", sender=event.from_)
        return None

    def _recipient(self, sender: str, message: str) -> str | None:
        for sent in (self._new, self._old):
            known = sent.get(sender)
            if known is not None and message in known:
                return known[message]
        return None

    def _rotate(self) -> None:
        """Start a new generation; of the oldest, keep only each sender's last number."""
        for sender, messages in self._old.items():
            first, last = (_number(sender, m) for m in (next(iter(messages)), list(messages)[-1]))
            expected = self._evicted_up_to.get(sender, 0) + 1
            if first == expected and last == first + len(messages) - 1:
                self._evicted_up_to[sender] = last
            else:
                self._unnumbered.add(sender)
        self._extra_recipients.clear()
        self._old = self._new
        self._new = defaultdict(dict)
        self._count = 0

    def _may_be_evicted(self, sender: str, message: str) -> bool:
        number = _number(sender, message)
        return sender in self._unnumbered or 0 < number <= self._evicted_up_to.get(sender, 0)


def _number(sender: str, message: str) -> int:
    """Return the counter in a message id such as `L1.7`, or 0 if it has none."""
    head, _, number = message.rpartition(".")
    return int(number) if head == sender and number.isascii() and number.isdecimal() else 0
