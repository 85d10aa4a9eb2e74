"""Slow motion for a run that has already happened.

The events keep their order and their times. An arrival waits until its message has travelled on
the screen for one flight, however short its real journey was.
"""

from collections.abc import Iterator
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine import Entry, Ladder
from paxos_engine.ladder.rounds import ROW_KINDS
from paxos_engine.ladder.rows import RowMessage
from paxos_engine.roles.events import BY_USER, Delivered, Lost, Refused, Sent
from paxos_engine.wire.pace import FLIGHT, REACTION
from paxos_tui.timeline.key_moments import is_from_outside

MAX_LEAD_SECONDS: Final = 0.02
"""How far the clock may run ahead of a message that is seen to travel, such as a lost one.

At full speed a loss is known before the next copy of a broadcast leaves, which must not wait.
"""

MIN_SHARE_SEEN: Final = 0.5
"""A key or a fault hits a message only after this part of its flight.

A stopped cluster's clock does not tell for how long the message was on the screen.
"""


class _Flight(NamedTuple):
    """A message on its way: when it left, on the run's clock and in flights on the screen."""

    sent_at: float
    shown_at: float


class SlowPlayback:
    """The rows of a slow playback, and the messages that are seen to travel.

    Args:
        ladder: the rows up to the cursor and no further, which this object goes on to build.
        start: the run's time at the cursor. What has left just before it still travels.
    """

    def __init__(self, ladder: Ladder, start: float) -> None:
        ladder.show_each_try()
        ladder.forget_ends()
        self.ladder = ladder
        self._now: float = 0.0  # the time on the screen, counted in flights
        self._flights: dict[str, _Flight] = {}  # by message id, oldest first
        self._losses: dict[str, Entry] = {}  # by message id; shown when the flight ends
        for message in sorted(_just_sent(ladder, start), key=attrgetter("seq")):
            flown = (start - message.t) / FLIGHT if ladder.is_slow else 0.0
            if flown < 1:
                self._flights[message.ident] = _Flight(message.t, -flown)

    def take_over(self, other: SlowPlayback) -> None:
        """Go on with the arrows of a playback that has other rows for the same moment."""
        self._now = other._now
        self._flights = other._flights

    @property
    def flights(self) -> dict[str, float]:
        """For each message that travels, by its id, the part of its way that it has behind it."""
        return {ident: self._now - flight.shown_at for ident, flight in self._flights.items()}

    @property
    def run_time(self) -> float | None:
        """The time up to which the run may go on while messages travel; None if none does."""
        oldest = next(iter(self._flights.values()), None)
        if oldest is None:
            return None
        if self.ladder.is_slow:  # the clock crawled then, and a fault may have hit in mid-flight
            return oldest.sent_at + (self._now - oldest.shown_at) * FLIGHT + REACTION
        return oldest.sent_at + MAX_LEAD_SECONDS

    def move_on(self, flights: float) -> None:
        """Move all arrows by this part of a flight."""
        self._now += flights
        for ident, share in self.flights.items():
            if share >= 1:
                del self._flights[ident]
                if loss := self._losses.pop(ident, None):
                    self.ladder.apply(loss)

    def holds_back(self, entry: Entry, *, is_mid_key: bool) -> bool:
        """Return whether an entry waits for the arrows. A key that has begun goes on at once."""
        event = entry.event
        if is_from_outside(event) and not is_mid_key:
            return any(share < MIN_SHARE_SEEN for share in self.flights.values())
        return isinstance(event, Delivered | Refused) and event.message in self._flights

    def apply(self, entry: Entry) -> None:
        """Add the next entry to the rows."""
        event = entry.event
        if isinstance(event, Lost) and event.reason == BY_USER:  # which hits in mid-flight
            self._flights.pop(event.message, None)
        elif isinstance(event, Lost) and event.message in self._flights:
            self._losses.setdefault(event.message, entry)
            return
        self.ladder.apply(entry)
        if isinstance(event, Sent) and self.ladder.is_in_flight(event.message):
            self._flights[event.message] = _Flight(entry.t, self._now)


def _just_sent(ladder: Ladder, now: float) -> Iterator[RowMessage]:
    """Yield the messages in flight whose rows have their time and their kind."""
    for row in reversed(ladder.rows):
        if row.t < now - MAX_LEAD_SECONDS:
            return
        for message in row.messages:
            if not (message.fate or message.delayed) and ROW_KINDS[type(message.body)] == row.what:
                yield message
