"""Keeps values from being sent again while their first copies only wait in a queue.

A timeout cannot tell a full link from a lossy one, and on a full link every copy makes the next
timeout more certain. So a timeout repeats everything only if the link must be idle by then.
Otherwise a value is repeated once a later one has been answered, and a silent receiver gets one
value as a probe (RACK-TLP, RFC 8985). That needs no message of its own, so versions can mix.

`LossDetector` selects the accepts of a primary and the requests of a client. Followers forward only
what a client sends, so they need no rule of their own. `PageTimer` (`transfer_time.py`) delays a
second request for a page of a promise, a log or a snapshot by the time that the last pages took.
"""

import math
from collections.abc import Collection, Iterable, Mapping
from enum import Enum
from typing import Final, NamedTuple

from msgspec import Struct

from paxos_engine.roles.network.coalesce import MAX_COALESCED_BYTES
from paxos_engine.roles.network.transfer_time import RATE_MARGIN, TransferEstimator

EAGER_BYTES: Final = 2_000
"""The most bytes that are repeated at every timeout. Their copies do not fill 2 Mbit/s."""

ALWAYS_EAGER: Final = 2**40
"""A value for `eager_bytes` with which every timeout repeats everything."""

LOSSY_SECONDS: Final = 3.0
"""How long after a loss the next loss is likelier than a link that has narrowed."""

BYTES_PER_PROBE_BYTE: Final = 4
"""A probe is cheap beside this many times its bytes, so it never waits for more."""


class Transmission(Struct, frozen=True, gc=False):
    """The first copy of a value: its place in the order of sending, its time and its bytes."""

    order: int
    sent_at: float
    size: int


class Reason(Enum):
    """Why values are sent again."""

    FEW_BYTES = "so few bytes are under way that their copies cannot fill a link"
    IDLE_LINK = "the link loses messages, and has had the time to send everything"
    LOST = "they are overtaken, or were never sent to this receiver"
    PROBE = "the answer to this one will show what has become of the others"


class Selection(NamedTuple):
    """The keys to send again, which may be none, and why."""

    keys: list[int]
    reason: Reason


class _Flight(NamedTuple):
    """What an answer will prove: that `size` bytes have passed the link since the time `since`."""

    since: float
    size: int


class _Repeat(NamedTuple):
    """A value's last repeat: its place among the repeats, and the first copy that it followed."""

    order: int
    after: int
    flight: _Flight


class _Probe(NamedTuple):
    """The last probe, with the order of its value's first copy."""

    order: int
    flight: _Flight


class LossDetector:
    """Selects what to send again to one receiver. A key is an instance or a sequence number.

    It takes the connection for a queue that may lose messages, but keeps their order. Where that
    is wrong, it repeats something needlessly.

    Args:
        eager_bytes: see `Parameters`.
        early_probes: how many large probes may leave before any transfer has been measured.
            With any, the later ones also allow the assumed rate no margin.
    """

    def __init__(self, eager_bytes: int, *, early_probes: int = 0) -> None:
        self._eager_bytes = eager_bytes
        self._transfer = TransferEstimator(eager_bytes)

        # The highest order among the answered values. It only grows. Every copy that was sent
        # before that value's first one has left the queue, so it is answered or lost.
        self._answered = 0

        # The last repeat of each value, by the order of its first copy. A probe is no repeat: it
        # keeps its value's place. After `select`, all of these values are unanswered.
        self._repeats: dict[int, _Repeat] = {}
        # The order of the newest repeat. Orders are unique, and `after` never falls as they grow.
        self._repeat_count = 0
        # The highest order among the repeats of answered values: it only grows, and is at most
        # `_repeat_count`. Such an answer may be for the first copy. So it counts only against
        # earlier repeats, or one needless repeat would make the first copies before it look lost.
        self._answered_repeat = 0

        # Before this time, a silence is taken for a loss. Only evidence moves it, never a timeout.
        self._lossy_until = -math.inf
        # When the receiver last answered, and when it was last sent repeats or a probe. Each
        # restarts the wait for a probe. A probe does not restart the wait to repeat everything.
        self._answered_at = -math.inf
        self._repeated_at = -math.inf
        self._probed_at = -math.inf

        self._probe: _Probe | None = None
        # The large probes that have not waited for the assumed rate; at most `_max_early_probes`.
        self._early_probes = 0
        self._max_early_probes = early_probes
        # Whether a heartbeat has overtaken the values since the last answer, repeat or probe.
        self._is_passed = False

    def is_eager(self, unanswered: Iterable[Transmission]) -> bool:
        """Return whether so few bytes are under way that every timeout repeats them all."""
        return _total_size(unanswered) <= self._eager_bytes

    def expect_loss(self, now: float) -> None:
        """Repeat more readily for a while, because something has been lost."""
        self._lossy_until = now + LOSSY_SECONDS

    def on_answer(self, sent: Transmission | None, now: float) -> bool:
        """Record an answer, with None if its value is settled; return whether it ends a probe."""
        silence = now - self._answered_at
        self._answered_at = now
        self._is_passed = False
        if sent is None:
            return False
        if sent.order > self._answered:
            self._answered = sent.order
        probe = self._probe
        if (repeat := self._repeats.pop(sent.order, None)) is not None:
            self._answered_repeat = max(self._answered_repeat, repeat.order)
            self._transfer.add_bound(repeat.flight.size, now - repeat.flight.since)
        elif probe is not None and probe.order == sent.order:
            self._transfer.add_bound(probe.flight.size, now - probe.flight.since)
        else:
            self._transfer.add_sample(sent.size, now - sent.sent_at, silence)
        return probe is not None and probe.order == sent.order

    def on_heartbeat_reply(
        self, unanswered: Collection[Transmission], round_trip: float, now: float
    ) -> bool:
        """Record an answer to a heartbeat; return whether it shows a loss, so that `select` is due.

        Heartbeats wait in the same queue. On a link that is only narrow, their answers follow that
        of a value at once, and never end a silence of more than a `round_trip`.
        """
        if self.is_eager(unanswered) or self._silence(unanswered, now) < round_trip:
            return False
        self._is_passed = True
        self._transfer.reset_backoff()
        self.expect_loss(now)
        return True

    def select(
        self,
        late: Collection[int],
        unanswered: Mapping[int, Transmission],
        unsent: Collection[int],
        wait: float,
        now: float,
    ) -> Selection:
        """Return what to send at a timeout, and count it as sent.

        Args:
            late: the keys that have timed out, in the order in which they would be sent; not empty.
            unanswered: the first copies of these and of all other unanswered values.
            unsent: the late keys that this receiver has never been sent.
            wait: the shortest silence before a probe, in seconds.
            now: the current time, in seconds.
        """
        orders = {sent.order for sent in unanswered.values()}
        self._repeats = {order: last for order, last in self._repeats.items() if order in orders}
        if self.is_eager(unanswered.values()):
            self._record_repeats(late, (), unanswered, now)
            return Selection(list(late), Reason.FEW_BYTES)
        lost = [key for key in late if key in unsent or self._is_overtaken(unanswered[key])]
        if any(key not in unsent for key in lost):
            self.expect_loss(now)
        if now < self._lossy_until and self._has_drained(unanswered.values(), now):
            if not (lost or self._is_passed):
                self._transfer.back_off(_total_size(unanswered.values()))
            self._record_repeats(late, set(lost), unanswered, now)
            return Selection(list(late), Reason.IDLE_LINK)
        if lost:
            self._record_repeats(lost, set(lost), unanswered, now)
            return Selection(lost, Reason.LOST)
        last_sent = max(late, key=lambda key: self._position(unanswered[key]))
        is_due = self._try_probe(unanswered[last_sent], unanswered.values(), wait, now)
        return Selection([last_sent] if is_due else [], Reason.PROBE)

    def _is_overtaken(self, sent: Transmission) -> bool:
        """Return whether something has been answered that was sent after the value's last copy."""
        repeat = self._repeats.get(sent.order)
        if repeat is None:
            return sent.order < self._answered
        return repeat.after < self._answered or repeat.order < self._answered_repeat

    def _position(self, sent: Transmission) -> tuple[int, int]:
        """Return the place of the value's last copy in the queue."""
        repeat = self._repeats.get(sent.order)
        return (sent.order, 0) if repeat is None else (repeat.after, repeat.order)

    def _has_drained(self, unanswered: Collection[Transmission], now: float) -> bool:
        """Return whether the link could have sent everything since the last answer or repeat."""
        transfer = self._transfer.seconds(_total_size(unanswered))
        return now - self._quiet_since(unanswered) >= transfer

    def _quiet_since(self, unanswered: Collection[Transmission]) -> float:
        return max(_first_sent_at(unanswered), self._answered_at, self._repeated_at)

    def _silence(self, unanswered: Collection[Transmission], now: float) -> float:
        return now - max(self._quiet_since(unanswered), self._probed_at)

    def _record_repeats(
        self,
        keys: Iterable[int],
        lost: Collection[int],
        unanswered: Mapping[int, Transmission],
        now: float,
    ) -> None:
        newest = max(self._answered, *(sent.order for sent in unanswered.values()))
        size_so_far = 0
        for key in keys:
            sent = unanswered[key]
            size_so_far += sent.size
            if key in lost:  # only this copy can be answered
                flight = _Flight(now, size_so_far)
            elif (previous := self._repeats.get(sent.order)) is not None:
                flight = previous.flight
            else:
                flight = _Flight(sent.sent_at, sent.size)
            self._repeat_count += 1
            self._repeats[sent.order] = _Repeat(self._repeat_count, newest, flight)
        self._repeated_at = now
        self._is_passed = False

    def _try_probe(
        self, probe: Transmission, unanswered: Collection[Transmission], wait: float, now: float
    ) -> bool:
        """Return whether to send `probe`: after a silence of `wait` that no transfer explains."""
        total = _total_size(unanswered)
        largest = max(sent.size for sent in unanswered)
        silence = self._silence(unanswered, now)
        if 0 <= silence < wait:
            return False
        transfer = self._next_transfer(largest, total)
        if self._has_outlasted_guess(transfer, unanswered, now):
            transfer *= RATE_MARGIN
        if 0 <= silence < transfer and not self._try_early_probe(largest, total):
            return False
        if not self._is_passed:
            self._transfer.back_off(largest)
        self._is_passed = False
        self._probed_at = now
        if self._probe is None or self._probe.order != probe.order:
            ahead = [sent for sent in unanswered if sent.order <= probe.order]
            flight = _Flight(_first_sent_at(ahead), _total_size(ahead))
            self._probe = _Probe(probe.order, flight)
        return True

    def _next_transfer(self, largest: int, total: int) -> float:
        """Return the seconds that a probe allows the next datagram, which values may share."""
        if largest <= self._eager_bytes:
            return 0.0
        shared = min(total, MAX_COALESCED_BYTES, BYTES_PER_PROBE_BYTE * largest)
        return self._transfer.seconds(max(largest, shared))

    def _has_outlasted_guess(
        self, transfer: float, unanswered: Collection[Transmission], now: float
    ) -> bool:
        """Return whether a sender in a hurry has waited out an assumed `transfer` in vain."""
        is_guess = self._max_early_probes > 0 and not self._transfer.is_measured
        return is_guess and now - self._quiet_since(unanswered) > transfer

    def _try_early_probe(self, largest: int, total: int) -> bool:
        """Return whether a probe need not wait for a rate that is only assumed."""
        if self._transfer.is_measured:
            return False
        if self._is_passed:
            return True
        are_cheap = self._early_probes * largest * BYTES_PER_PROBE_BYTE <= total
        if not are_cheap or self._early_probes == self._max_early_probes:
            return False
        self._early_probes += 1
        return True


def _total_size(values: Iterable[Transmission]) -> int:
    return sum(sent.size for sent in values)


def _first_sent_at(values: Iterable[Transmission]) -> float:
    return min(sent.sent_at for sent in values)
