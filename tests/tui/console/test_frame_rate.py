"""The console's frame rate limiter."""

from collections.abc import Iterator
from itertools import pairwise

import pytest

from paxos_engine import ClusterView, Entry, ProposalNumber, read_trace
from paxos_engine.roles.events import Delivered, HeartbeatHeard, Sent
from paxos_engine.roles.messages import Heartbeat
from paxos_tui.console.frame_rate import (
    IDLE_INTERVAL,
    LIVE_CPU_BURST,
    LIVE_CPU_SHARE,
    MAX_INTERVAL,
    MAX_PAINT_SHARE,
    PAUSED_INTERVAL,
    TYPING_INTERVAL,
    FrameRateLimiter,
    view_fingerprint,
)
from tests.recorded_traces import TRACES
from tests.tui.clock import Clock

TRACE = TRACES / "load.jsonl"


@pytest.fixture
def pace(clock: Clock) -> FrameRateLimiter:
    return FrameRateLimiter(clock)


def test_news_is_painted_at_once(pace: FrameRateLimiter, clock: Clock) -> None:
    assert pace.is_due("first")
    pace.record_paint()
    assert pace.is_due("second")


def test_an_idle_cluster_is_repainted_after_a_while(pace: FrameRateLimiter, clock: Clock) -> None:
    assert pace.is_due("calm")
    pace.record_paint()
    clock.now += IDLE_INTERVAL / 2
    assert not pace.is_due("calm")
    clock.now += IDLE_INTERVAL / 2
    assert pace.is_due("calm")


def test_a_painting_that_took_long_is_followed_by_time_for_keys(
    pace: FrameRateLimiter, clock: Clock
) -> None:
    assert pace.is_due(1)
    clock.now += 0.05
    pace.record_paint()
    clock.now += 0.05 / MAX_PAINT_SHARE - 0.06
    assert not pace.is_due(2)
    clock.now += 0.02
    assert pace.is_due(2)


def test_however_long_a_painting_takes_the_next_one_comes(
    pace: FrameRateLimiter, clock: Clock
) -> None:
    assert pace.is_due(1)
    clock.now += MAX_INTERVAL
    pace.record_paint()
    assert pace.is_due(2)


def test_an_open_prompt_delays_repaints_until_it_is_closed(
    pace: FrameRateLimiter, clock: Clock
) -> None:
    assert pace.is_due(1, covered=True)
    pace.record_paint()
    clock.now += MAX_INTERVAL / 2
    assert not pace.is_due(2, covered=True)
    assert pace.is_due(2)
    pace.record_paint()
    clock.now += MAX_INTERVAL
    assert pace.is_due(3, covered=True)


def test_while_a_person_types_into_a_prompt_what_lies_behind_it_waits_but_not_for_ever(
    pace: FrameRateLimiter, clock: Clock
) -> None:
    assert pace.is_due(0, covered=True)
    painted = 0
    for key in range(80):
        clock.now += 0.125
        pace.record_key()
        pace.record_key_painted()
        painted += pace.is_due(key, covered=True)
    assert painted == 10.0 / TYPING_INTERVAL
    clock.now += MAX_INTERVAL
    assert pace.is_due("after a rest", covered=True)


def heartbeat_entries(view: ClusterView, seq: int) -> Iterator[Entry]:
    """Yield the entries of one heartbeat: sent, delivered and received."""
    leader = view.leaders[-1].name
    body = Heartbeat(ProposalNumber(1, 2), 3)
    yield Entry(seq, view.now + 1, leader, Sent("beat", "A1", body, 0))
    yield Entry(seq + 1, view.now + 1, "A1", Delivered("beat", leader))
    yield Entry(seq + 2, view.now + 1, "A1", HeartbeatHeard(ProposalNumber(1, 2), leader))


def test_a_heartbeat_is_no_news_and_everything_else_is() -> None:
    view = ClusterView()
    entries = list(read_trace(TRACE))
    view.apply_all(entries)
    before = view_fingerprint(view)
    view.apply_all(heartbeat_entries(view, len(entries)))
    assert view_fingerprint(view) == before
    message = Entry(len(entries) + 3, view.now, "A1", Delivered("not a beat", "L1"))
    view.apply(message)
    assert view_fingerprint(view) == before, "nobody knows that message"
    asked = next(entry for entry in entries if entry.event.name == "submitted")
    view.apply(asked)
    assert view_fingerprint(view) != before


def test_while_the_user_types_the_background_is_painted_right_after_a_key() -> None:
    now = 0.0
    limiter = FrameRateLimiter(lambda: now)
    assert limiter.is_due(1, covered=True)
    now = TYPING_INTERVAL
    limiter.record_key()
    now += 0.1
    assert not limiter.is_due(2, covered=True)
    limiter.record_key()
    limiter.record_key_painted()
    assert limiter.is_due(2, covered=True)


def test_a_slow_key_puts_off_the_next_repaint_unless_it_has_caused_a_fault(
    pace: FrameRateLimiter, clock: Clock
) -> None:
    assert pace.is_due(1, faults="none")
    pace.record_paint()
    pace.record_key()
    clock.now += 0.03
    pace.record_key_painted()
    assert not pace.is_due(2, faults="none")
    assert pace.is_due(2, faults="A1 is down")


def test_a_held_key_does_not_stop_the_repaints(pace: FrameRateLimiter, clock: Clock) -> None:
    painted = 0
    for key in range(160):
        pace.record_key()
        clock.now += 1 / 32
        pace.record_key_painted()
        painted += pace.is_due(key)
    assert painted == 5.0 / MAX_INTERVAL


def paints_in(
    seconds: int, *, live: bool, paused: bool = False, key_every: int = 0, cost: float = 0.02
) -> list[int]:
    """Return the frames, ten a second, that are painted while every frame has news."""
    now = 0.0
    cpu = 0.0
    limiter = FrameRateLimiter(lambda: now, lambda: cpu)
    painted = []
    for frame in range(10 * seconds):
        now = frame * 0.1001
        if key_every and frame % key_every == 0:
            limiter.record_key()
        if limiter.is_due(frame, live=live, paused=paused):
            cpu += cost
            limiter.record_paint()
            painted.append(frame)
    return painted


def test_a_busy_live_cluster_is_painted_at_every_frame_and_then_within_the_budget() -> None:
    painted = paints_in(100, live=True, cost=0.005)
    assert painted[:30] == [*range(30)]
    assert len(painted) * 0.005 == pytest.approx(100 * LIVE_CPU_SHARE + LIVE_CPU_BURST, rel=0.05)


def test_slow_repaints_of_a_live_cluster_still_come_at_the_longest_interval() -> None:
    gaps = {later - earlier for earlier, later in pairwise(paints_in(100, live=True)[20:])}
    assert gaps == {10 * MAX_INTERVAL}


def test_slow_repaints_of_a_paused_console_are_rarer_still() -> None:
    painted = paints_in(100, live=True, paused=True)[20:]
    assert {later - earlier for earlier, later in pairwise(painted)} == {10 * PAUSED_INTERVAL}


def test_the_effects_of_a_key_are_painted_at_every_frame_although_the_budget_was_spent() -> None:
    assert {*range(100, 105)} <= {*paints_in(11, live=True, key_every=100)}


def test_playing_a_recording_has_no_budget() -> None:
    assert len(paints_in(10, live=False)) == 100
