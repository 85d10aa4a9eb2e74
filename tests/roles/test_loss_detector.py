"""`LossDetector` against a plain queue, which knows what has become of every copy."""

import math
import random
from collections import deque
from dataclasses import dataclass
from itertools import pairwise

import pytest

from paxos_engine.roles.network.resend import EAGER_BYTES, LossDetector, Reason, Transmission
from paxos_engine.roles.network.transfer_time import MIN_RATE, PageTimer, TransferEstimator

TICK = 0.01
TIMEOUT = 0.15
NARROW = 60_000
WIDE = 1e9


@dataclass
class Copy:
    """One transmission of a value, and its fate."""

    key: int
    place: int
    is_lost: bool
    is_probe: bool
    answered_at: float


class Connection:
    """A sender, and a queue that sends `rate` bytes a second and then loses some copies."""

    def __init__(self, rate, delay=0.02, loses=lambda key: False):
        self.rate = rate
        self.delay = delay
        self.loses = loses
        self.detector = LossDetector(EAGER_BYTES)
        self.now = 0.0
        self.free_at = 0.0
        self.queue = deque()
        self.copies = []
        self.answers = []  # the copies whose answers settled a value
        self.unanswered = {}
        self.timeouts = {}
        self.selections = []  # (time, selection), unless it is empty
        self.value_count = 0
        self.needed_bytes = 0
        self.sent_bytes = 0

    def send(self, *sizes):
        for size in sizes:
            self.value_count += 1
            self.needed_bytes += size
            self.unanswered[self.value_count] = Transmission(self.value_count, self.now, size)
            self.timeouts[self.value_count] = self.now + TIMEOUT
            self._enqueue(self.value_count, is_probe=False)

    def _enqueue(self, key, is_probe):
        size = self.unanswered[key].size
        self.sent_bytes += size
        self.free_at = max(self.free_at, self.now) + size / self.rate
        copy = Copy(key, len(self.copies), self.loses(key), is_probe, self.free_at + self.delay)
        self.copies.append(copy)
        self.queue.append(copy)

    def run(self, seconds):
        for _ in range(round(seconds / TICK)):
            self.now += TICK
            self._take_answers()
            if late := [key for key in self.unanswered if self.timeouts[key] <= self.now]:
                self.time_out(late)

    def finish(self):
        """Run until everything is answered; return how long that took."""
        start = self.now
        while self.unanswered:
            assert self.now < start + 300
            self.run(TICK)
        return self.now - start

    def _take_answers(self):
        while self.queue and self.queue[0].answered_at <= self.now:
            copy = self.queue.popleft()
            if not copy.is_lost:
                sent = self.unanswered.pop(copy.key, None)
                self.detector.on_answer(sent, copy.answered_at)
                if sent is not None:
                    self.answers.append(copy)

    def time_out(self, late):
        selection = self.detector.select(late, self.unanswered, (), TIMEOUT / 2, self.now)
        self.check(late, selection)
        for key in late:
            self.timeouts[key] = self.now + TIMEOUT
        for key in selection.keys:
            self._enqueue(key, selection.reason is Reason.PROBE)
        if selection.keys:
            self.selections.append((self.now, selection))

    def check(self, late, selection):
        """Look at a selection before it is sent."""


class JudgedConnection(Connection):
    """Compares each selection with the copies, and checks what the detector's fields promise."""

    has_ambiguous_repeats = False
    answered_repeat = 0

    def check(self, late, selection):
        assert set(selection.keys) <= set(late)
        assert self._provably_lost(late) <= set(selection.keys)
        waiting = [copy for copy in self.queue if copy.key in selection.keys]
        if selection.reason is Reason.LOST and not self.has_ambiguous_repeats:
            assert all(copy.is_probe for copy in waiting)
        if selection.reason is Reason.PROBE:
            assert len(selection.keys) <= 1
        elif waiting:  # from now on, an answer may be for the copy before a repeat
            self.has_ambiguous_repeats = True
        self._check_fields()

    def _provably_lost(self, late):
        """Return the keys whose last copy lies before one that has certainly left the queue."""
        places = {}
        for copy in self.copies:
            if not copy.is_probe:
                places.setdefault(copy.key, []).append(copy.place)
        answered = [places[copy.key] for copy in self.answers]
        first_copy = max((copies[0] for copies in answered), default=-1)
        repeat = max((copies[-1] for copies in answered if len(copies) > 1), default=-1)
        return {
            key
            for key in late
            if places[key][-1] < first_copy or (len(places[key]) > 1 and places[key][-1] < repeat)
        }

    def _check_fields(self):
        detector = self.detector
        assert detector._answered == max((copy.key for copy in self.answers), default=0)
        assert self.answered_repeat <= detector._answered_repeat <= detector._repeat_count
        self.answered_repeat = detector._answered_repeat
        assert set(detector._repeats) <= set(self.unanswered)
        repeats = sorted(detector._repeats.values())
        assert len({repeat.order for repeat in repeats}) == len(repeats)
        assert [repeat.after for repeat in repeats] == sorted(repeat.after for repeat in repeats)


def random_traffic(connection, rng):
    sizes = rng.choice([(20, 1_000), (3_000,), (40_000,), (20, 3_000, 40_000)])
    for _ in range(5):
        connection.send(*rng.choices(sizes, k=rng.choice([1, 3, 10])))
        connection.run(rng.choice([0.01, 0.2, 1.0]))
    connection.finish()


@pytest.mark.parametrize("seed", range(40))
def test_exactly_the_overtaken_copies_are_called_lost(seed) -> None:
    rng = random.Random(seed)
    loss = rng.choice([0.05, 0.3, 0.5])
    rate = rng.choice([NARROW, 10 * NARROW, WIDE])
    connection = JudgedConnection(rate, rng.choice([0.001, 0.1]), lambda key: rng.random() < loss)
    random_traffic(connection, rng)


@pytest.mark.parametrize("seed", range(20))
def test_a_queue_that_loses_nothing_gets_only_a_few_probes(seed) -> None:
    rng = random.Random(seed)
    connection = JudgedConnection(rng.choice([NARROW, 10 * NARROW]), rng.choice([0.001, 0.1]))
    random_traffic(connection, rng)
    reasons = {selection.reason for _, selection in connection.selections}
    assert reasons <= {Reason.FEW_BYTES, Reason.PROBE}
    assert connection.sent_bytes <= 1.25 * connection.needed_bytes


@pytest.mark.parametrize("overtaker", ["a later value", "a later repeat"])
def test_a_lost_repeat_is_recognised(overtaker) -> None:
    losses = {1: 2, 2: 1 if overtaker == "a later repeat" else 0, 3: 0, 4: math.inf, 5: 0}

    def loses(key):
        losses[key] -= 1
        return losses[key] >= 0

    connection = JudgedConnection(NARROW, loses=loses)
    connection.send(3_000, 3_000, 3_000, 40_000)
    while not connection.selections:
        connection.run(TICK)
    if overtaker == "a later value":
        connection.send(3_000)
    connection.run(2)
    lost = [chosen.keys for _, chosen in connection.selections if chosen.reason is Reason.LOST]
    assert sum(1 in keys for keys in lost) == 2
    assert 1 not in connection.unanswered


@pytest.mark.parametrize("size", [20, 3_000, 40_000])
@pytest.mark.parametrize("rate", [NARROW, WIDE])
def test_probes_do_not_slow_down_for_ever(rate, size) -> None:
    connection = Connection(rate)
    connection.send(size, size, size)
    connection.finish()
    connection.loses = lambda key: True
    connection.send(size)
    connection.run(30)
    times = [time for time, _ in connection.selections] + [connection.now]
    longest = max(later - earlier for earlier, later in pairwise(times))
    assert longest <= size / MIN_RATE + 2 * TIMEOUT


def test_repeats_of_everything_end_when_nothing_is_answered() -> None:
    connection = Connection(WIDE, 0.001, lambda key: key == 1 and connection.now == 0)
    connection.send(40_000, 40_000)
    connection.finish()
    connection.selections.clear()
    connection.loses = lambda key: True
    connection.send(*[40_000] * 10)
    connection.run(1)
    assert Reason.IDLE_LINK in {selection.reason for _, selection in connection.selections}
    connection.run(3)
    connection.selections.clear()
    connection.run(10)
    assert {selection.reason for _, selection in connection.selections} == {Reason.PROBE}


def test_only_a_heartbeat_reply_after_a_silence_hastens_a_probe() -> None:
    detector = LossDetector(EAGER_BYTES)
    unanswered = {key: Transmission(key, 0.0, 40_000) for key in (1, 2)}
    assert not detector.on_heartbeat_reply(unanswered.values(), 0.1, now=0.05)
    assert detector.select([1, 2], unanswered, (), 0.05, now=0.2).keys == []
    assert detector.on_heartbeat_reply(unanswered.values(), 0.1, now=0.25)
    assert detector.select([1, 2], unanswered, (), 0.05, now=0.25).keys == [2]
    assert not detector.on_heartbeat_reply(unanswered.values(), 0.1, now=0.26)


@pytest.mark.parametrize("delay", [0.001, 0.1, 0.5])
@pytest.mark.parametrize("rate", [NARROW, 10 * NARROW])
def test_the_estimate_is_twice_the_time_for_the_bytes_whatever_the_delay(rate, delay) -> None:
    estimator = TransferEstimator(EAGER_BYTES)
    for size in (50, 3_000):
        estimator.add_sample(size, delay + size / rate)
    assert estimator.seconds(30_000) == pytest.approx(2 * 30_000 / rate)


def test_a_page_that_was_asked_for_twice_still_shows_that_a_link_is_wide() -> None:
    timer = PageTimer(EAGER_BYTES)
    timer.on_request(0.0)
    timer.on_request(0.1)
    timer.on_page(40_000, 0.11)
    assert timer.timeout == pytest.approx(0.22)


def test_one_quick_answer_does_not_make_a_narrow_link_wide() -> None:
    estimator = TransferEstimator(EAGER_BYTES)
    estimator.add_sample(40_000, 0.5)
    estimator.add_bound(400_000, 0.001)
    assert estimator.seconds(40_000) == pytest.approx(0.5)
