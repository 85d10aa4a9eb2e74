"""The clock of a cluster in slow motion, and the datagrams that travel by it."""

import pytest

from paxos_engine.roles.events import SlowMotion
from paxos_engine.wire.pace import FLIGHT, IDLE_RATE, MAX_STEP_SECONDS, REACTION, Flights, Pace


class Watch:
    """A pace whose real time the test moves."""

    def __init__(self):
        self.real = 100.0
        self.pace = Pace(lambda: self.real)

    def passes(self, seconds):
        """Let real seconds pass in short steps, and return how far the pace has moved."""
        before = self.pace.now()
        for _ in range(round(seconds * 100)):
            self.real += 0.01
            self.pace.now()
        return pytest.approx(self.pace.now() - before, abs=1e-9)


@pytest.mark.parametrize("flight_seconds", [1.0, 2.0, 4.0])
def test_a_flight_takes_a_millisecond_and_an_idle_clock_runs_at_a_tenth(flight_seconds):
    watch = Watch()
    watch.pace.change(flight_seconds)
    assert watch.passes(1) == IDLE_RATE
    watch.pace.crawl()
    assert watch.passes(flight_seconds) == FLIGHT
    watch.passes(flight_seconds)
    assert watch.passes(1) == IDLE_RATE


def test_no_change_of_speed_makes_the_clock_jump():
    watch = Watch()
    assert watch.passes(2) == 2
    watch.pace.change(1.0, is_stopped=True)
    assert watch.passes(60) == 0
    watch.pace.change(0.0, is_stopped=True)
    assert not watch.pace.is_stopped
    assert watch.pace.now() == pytest.approx(2)
    assert watch.passes(3) == 3


def test_a_suspended_process_stops_a_slow_clock():
    watch = Watch()
    watch.pace.change(1.0)
    watch.real += 3600
    assert watch.pace.now() == pytest.approx(MAX_STEP_SECONDS * IDLE_RATE)


def test_a_late_reading_does_not_run_on_past_an_arrival():
    watch = Watch()
    watch.pace.change(1.0)
    watch.pace.crawl()
    watch.passes(0.99)
    watch.real += 3600
    assert watch.pace.now() == pytest.approx(FLIGHT + REACTION)


def test_only_the_beginning_and_the_end_of_slow_motion_are_events():
    pace = Watch().pace
    events = []
    pace.on_switch = events.append
    for seconds in (0.0, 1.0, 2.0, 1.0, 0.0):
        pace.change(seconds)
    assert events == [SlowMotion(), SlowMotion(over=True)]


def test_a_datagram_at_full_speed_does_not_overtake_one_that_is_still_in_flight():
    watch = Watch()
    arrived = []
    flights = Flights(watch.pace, lambda to, data, ids, now: arrived.append(data))
    watch.pace.change(1.0)
    flights.add("A1", b"slow", range(1, 2))
    watch.pace.change(0.0)
    flights.add("A1", b"fast", range(2, 3))
    flights.land(FLIGHT / 2)
    assert (arrived, flights.deadline) == ([], FLIGHT)
    flights.land(FLIGHT)
    assert (arrived, flights.deadline) == ([b"slow", b"fast"], None)
