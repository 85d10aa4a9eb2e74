"""Estimates how long bytes take on a connection, apart from the delay that any message has."""

import math
from typing import Final

INITIAL_RATE: Final = 40_000
"""The bytes per second assumed before a measurement: one connection's share of 2 Mbit/s."""

MIN_RATE: Final = 20_000
"""The lowest rate that a measurement can give."""

MAX_BACKED_OFF_RATE: Final = 4_000_000
"""The highest rate assumed after a timeout, so that a few of them adapt to a narrow link."""

RATE_MARGIN: Final = 0.5
"""The fraction of a measured rate that is relied on."""

ESTIMATE_DECAY: Final = 0.75
"""The fraction of an estimated transfer time that remains after one quick answer."""


class TransferEstimator:
    """Estimates how long a message of more than `eager_bytes` takes on one connection.

    A round trip consists of a delay, which distance and disks cause, and the time for its bytes.
    The quickest round trip so far stands for the delay.
    """

    def __init__(self, eager_bytes: int) -> None:
        self._eager_bytes = eager_bytes
        self._seconds_per_byte = 1 / INITIAL_RATE
        self._before_backoff = self._seconds_per_byte
        self._quickest_trip = math.inf
        self._quickest_size = 0
        self.is_measured = False

    def seconds(self, size: int) -> float:
        """Return how long to wait for `size` bytes before a repeat; 0 for a small message."""
        return size * self._seconds_per_byte if size > self._eager_bytes else 0.0

    def add_sample(self, size: int, round_trip: float, silence: float = math.inf) -> None:
        """Follow an answer that needed no repeat, and came `silence` seconds after the last one.

        Answers may come in clusters, and one may wait for the repeat of another. So a sample moves
        a measured estimate only by a step.
        """
        lowest = self._halved
        if size > self._eager_bytes:
            estimate = min(silence, round_trip) / size / RATE_MARGIN
            if self.is_measured:
                estimate = max(estimate, ESTIMATE_DECAY * self._seconds_per_byte)
                estimate = min(estimate, self._doubled)
            self._set(min(estimate, 1 / MIN_RATE))
        self._lower(size, round_trip, lowest)

    def add_bound(self, size: int, round_trip: float) -> None:
        """Lower the estimate to what `round_trip` allows, which may include waits for repeats.

        It is at most halved, since an answer to an earlier copy makes a round trip look short.
        """
        self._lower(size, round_trip, self._halved)

    def _lower(self, size: int, round_trip: float, lowest: float) -> None:
        if size > self._eager_bytes:
            bound = max(lowest, self._max_seconds_per_byte(size, round_trip) / RATE_MARGIN)
            if bound < self._seconds_per_byte:
                self._set(bound)
        if round_trip < self._quickest_trip:
            self._quickest_trip = round_trip
            self._quickest_size = size

    def back_off(self, size: int) -> None:
        """Wait twice as long next time, because `size` bytes have not arrived in time.

        Silence alone does not show that a link is narrower than `INITIAL_RATE`.
        """
        if size > self._eager_bytes and self._seconds_per_byte < 1 / INITIAL_RATE:
            self._seconds_per_byte = min(self._doubled, 1 / INITIAL_RATE)

    def reset_backoff(self) -> None:
        """Return to the last measurement, because the silence had another cause than the link."""
        self._seconds_per_byte = self._before_backoff

    def _set(self, seconds_per_byte: float) -> None:
        self._seconds_per_byte = seconds_per_byte
        self._before_backoff = seconds_per_byte
        self.is_measured = True

    @property
    def _halved(self) -> float:
        return self._before_backoff / 2 if self.is_measured else 0.0

    @property
    def _doubled(self) -> float:
        return max(2 * self._seconds_per_byte, 1 / MAX_BACKED_OFF_RATE)

    def _max_seconds_per_byte(self, size: int, round_trip: float) -> float:
        with_delay = round_trip / size
        extra_bytes = size - self._quickest_size
        is_too_alike = extra_bytes < self._quickest_size  # to tell the delay from the bytes
        if is_too_alike or not self._quickest_size:
            return with_delay
        extra_seconds = max(0.0, round_trip - self._quickest_trip)
        return min(with_delay, extra_seconds / extra_bytes)


class PageTimer:
    """Tells how long to wait for the next of several pages, from how long the last ones took."""

    def __init__(self, eager_bytes: int) -> None:
        self.expected_bytes = 0
        self._transfer = TransferEstimator(eager_bytes)
        self._first_asked_at: float | None = None  # None while no page is awaited
        self._last_asked_at = 0.0

    @property
    def timeout(self) -> float:
        """The seconds that the next page may take; 0 if it is expected to be small."""
        return self._transfer.seconds(self.expected_bytes)

    def is_under_way(self, now: float) -> bool:
        """Return whether it is too early to ask for the page again."""
        return self._first_asked_at is not None and 0 <= now - self._last_asked_at < self.timeout

    def on_request(self, now: float) -> None:
        """Record a request. It is a repeat if no page has arrived since the last one."""
        if self._first_asked_at is None:
            self._first_asked_at = now
        else:
            self._transfer.back_off(self.expected_bytes)
        self._last_asked_at = now

    def on_page(self, size: int, now: float) -> None:
        """Record that a page of `size` bytes has arrived."""
        if self._first_asked_at is not None:
            round_trip = now - self._first_asked_at
            if self._first_asked_at == self._last_asked_at:
                self._transfer.add_sample(size, round_trip)
            else:
                self._transfer.add_bound(size, round_trip)
        self._first_asked_at = None
        self.expected_bytes = size
