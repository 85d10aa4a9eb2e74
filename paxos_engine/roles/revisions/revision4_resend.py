"""What revision 4 sent again, and when. It counted a whole round trip as time for the bytes.

Recordings depend on every number here, so none is shared with the roles of today.
"""

import math
from collections.abc import Collection, Iterable, Mapping
from typing import Final, NamedTuple

from paxos_engine.roles.network.resend import Reason, Selection, Transmission

MAX_COALESCED_BYTES: Final = 32_000
LOSSY_EAGER_BYTES: Final = 32_000
LOSSY_TIMEOUTS: Final = 8
LOSSY_SECONDS: Final = 3.0
INITIAL_RATE: Final = 40_000
MIN_RATE: Final = 20_000
MAX_BACKED_OFF_RATE: Final = 4_000_000
RATE_MARGIN: Final = 0.5
ESTIMATE_DECAY: Final = 0.75


class _Estimator:
    """Estimates how long a message of more than `eager_bytes` takes on one connection."""

    def __init__(self, eager_bytes: int) -> None:
        self._eager_bytes = eager_bytes
        self._seconds_per_byte = 1 / INITIAL_RATE
        self.is_measured = False

    def seconds(self, size: int) -> float:
        """Return how long to wait for `size` bytes before a repeat; 0 for a small message."""
        return size * self._seconds_per_byte if size > self._eager_bytes else 0.0

    def add_sample(self, size: int, seconds: float, round_trip: float = math.inf) -> None:
        """Record that `size` bytes took the `seconds` since the previous answer or the request.

        Answers may come in clusters, so the estimate falls slowly, unless the message's whole
        `round_trip` shows that it is too high.
        """
        if size <= self._eager_bytes:
            return
        floor = ESTIMATE_DECAY * self.seconds(size) if self.is_measured else 0.0
        estimate = max(seconds / RATE_MARGIN, floor)
        self._seconds_per_byte = min(estimate, round_trip / RATE_MARGIN, size / MIN_RATE) / size
        self.is_measured = True

    def back_off(self, size: int) -> None:
        """Wait twice as long next time, because `size` bytes have not arrived in time."""
        if self.is_measured and size > self._eager_bytes:
            doubled = max(2 * self._seconds_per_byte, 1 / MAX_BACKED_OFF_RATE)
            self._seconds_per_byte = min(doubled, 1 / MIN_RATE)


class Revision4PageTimer:
    """Tells how long to wait for the next of several pages, from how long the last ones took."""

    def __init__(self, eager_bytes: int) -> None:
        self.expected_bytes = 0
        self._transfer = _Estimator(eager_bytes)
        self._waits_since: float | None = None
        self._is_repeated = False

    @property
    def timeout(self) -> float:
        """The seconds that the next page may take; 0 if it is expected to be small."""
        return self._transfer.seconds(self.expected_bytes)

    def is_under_way(self, now: float) -> bool:
        """Return whether it is too early to ask for the page again."""
        return self._waits_since is not None and 0 <= now - self._waits_since < self.timeout

    def on_request(self, now: float) -> None:
        """Record a request. It is a repeat if no page has arrived since the last one."""
        self._is_repeated = self._waits_since is not None
        if self._is_repeated:
            self._transfer.back_off(self.expected_bytes)
        self._waits_since = now

    def on_page(self, size: int, now: float) -> None:
        """Record that a page of `size` bytes has arrived."""
        if self._waits_since is not None and not self._is_repeated:
            self._transfer.add_sample(size, now - self._waits_since)
        self._waits_since = None
        self.expected_bytes = size


class _Repeat(NamedTuple):
    """A value's last repeat: its place among the repeats, and the first copy that it followed."""

    order: int
    after: int


class Revision4Detector:
    """Repeats up to 32,000 bytes after a loss, and otherwise what is overtaken or a probe."""

    def __init__(self, eager_bytes: int, *, probes_early: bool = False) -> None:
        self._probes_early = probes_early
        self._eager_bytes = eager_bytes
        self._transfer = _Estimator(eager_bytes)
        self._repeats: dict[int, _Repeat] = {}  # by the order of the first copy
        self._repeat_count = 0
        self._lossy_timeouts = 0  # how many are left
        self._timed_out_at = -math.inf
        self._answered = 0  # the highest order among the answered values
        # An answer to a repeated value may be for its first copy. So it is no evidence against
        # the first copies in between, or one needless repeat would cause the next.
        self._answered_repeat = 0
        self._probe = 0  # the order of the last probe's first copy
        self._silent_since = -math.inf  # the time of the last answer or probe

    def is_eager(self, unanswered: Iterable[Transmission]) -> bool:
        """Return whether so few bytes are under way that every timeout repeats them all."""
        return sum(sent.size for sent in unanswered) <= self._eager_bytes

    def try_repeat_all(self, unanswered: Collection[Transmission], now: float) -> bool:
        """Return whether this timeout repeats everything, without further evidence."""
        if now > self._timed_out_at + LOSSY_SECONDS:
            self._lossy_timeouts = 0
        self._timed_out_at = now
        if self.is_eager(unanswered):
            return True
        if not self._lossy_timeouts:
            return False
        self._lossy_timeouts -= 1
        return sum(sent.size for sent in unanswered) <= LOSSY_EAGER_BYTES

    def expect_loss(self, now: float) -> None:
        """Repeat more readily for a while, because something has been lost."""
        self._lossy_timeouts = LOSSY_TIMEOUTS

    def on_answer(self, sent: Transmission | None, now: float) -> bool:
        """Record an answer, with None if its value is settled; return whether it ends a probe."""
        silent_since = self._silent_since
        self._silent_since = now
        if sent is None:
            return False
        if sent.order > self._answered:
            self._answered = sent.order
        if (repeat := self._repeats.pop(sent.order, None)) is not None:
            self._answered_repeat = max(self._answered_repeat, repeat.order)
        elif sent.size > self._eager_bytes and sent.order > self._probe:
            round_trip = now - sent.sent_at
            self._transfer.add_sample(sent.size, min(now - silent_since, round_trip), round_trip)
        return sent.order == self._probe

    def on_heartbeat_reply(
        self, unanswered: Collection[Transmission], round_trip: float, now: float
    ) -> bool:
        """Take it for no evidence."""
        return False

    def select(
        self,
        late: Collection[int],
        unanswered: Mapping[int, Transmission],
        unsent: Collection[int],
        wait: float,
        now: float,
    ) -> Selection:
        """Return what a primary sends at a timeout."""
        if self.try_repeat_all(unanswered.values(), now):
            return Selection(list(late), Reason.FEW_BYTES)
        if lost := self.take_lost(late, unanswered, unsent):
            return Selection(lost, Reason.LOST)
        probe = self.last_sent({key: unanswered[key] for key in late})
        is_due = self.try_probe(unanswered[probe], unanswered.values(), wait, now)
        return Selection([probe] if is_due else [], Reason.PROBE)

    def take_lost(
        self,
        late: Iterable[int],
        unanswered: Mapping[int, Transmission],
        unsent: Collection[int] = (),
    ) -> list[int]:
        """Return the `late` keys that are overtaken or `unsent`, and count them as sent again."""
        orders = {sent.order for sent in unanswered.values()}
        self._repeats = {order: last for order, last in self._repeats.items() if order in orders}
        lost = [key for key in late if key in unsent or self._is_overtaken(unanswered[key])]
        newest = max([self._answered, *orders])
        for key in lost:
            self._repeat_count += 1
            self._repeats[unanswered[key].order] = _Repeat(self._repeat_count, newest)
        return lost

    def _is_overtaken(self, sent: Transmission) -> bool:
        repeat = self._repeats.get(sent.order)
        if repeat is None:
            return sent.order < self._answered
        return repeat.after < self._answered or repeat.order < self._answered_repeat

    def last_sent(self, unanswered: Mapping[int, Transmission]) -> int:
        """Return the key that was sent last: its answer tells most about the others."""

        def position(key: int) -> tuple[int, int]:
            order = unanswered[key].order
            repeat = self._repeats.get(order)
            return (order, 0) if repeat is None else (repeat.after, repeat.order)

        return max(unanswered, key=position)

    def try_probe(
        self, probe: Transmission, unanswered: Collection[Transmission], wait: float, now: float
    ) -> bool:
        """Return whether to send `probe`: after a silence of `wait` that no transfer explains."""
        largest = max(sent.size for sent in unanswered)
        if largest > self._eager_bytes:  # values that share a datagram arrive together
            total = sum(sent.size for sent in unanswered)
            largest = max(largest, min(total, MAX_COALESCED_BYTES))
        first_sent = min(sent.sent_at for sent in unanswered)
        silence = now - max(self._silent_since, first_sent)
        transfer = self._transfer.seconds(largest)
        is_early = self._probes_early and not self._transfer.is_measured
        if 0 <= silence < (wait if is_early else max(wait, transfer)):
            return False
        if largest > self._eager_bytes:
            self._probes_early = False
        self._transfer.back_off(largest)
        self._silent_since = now
        self._probe = probe.order
        return True
