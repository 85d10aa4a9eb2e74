"""When each cause was in force, and how a wait is divided among them."""

import random
from itertools import pairwise
from math import inf

import pytest

from paxos_engine.trace.view.incidents.cause_history import (
    AFTERMATH_SECONDS,
    MAX_PERIODS,
    CauseHistory,
    CausePeriod,
    Fault,
    Share,
)
from paxos_engine.trace.view.incidents.causes import Cause, Mechanism
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from tests.trace.incident_runs import away

NAMES = ("A1", "A2", "A3", "L2", "C2", "disk", "disk2", "loss", "loss2", "lag", "queue")
"""The faults of these tests, oldest first."""

IDS = {away(name): key for key, name in enumerate(NAMES)} | {Condition(IncidentKind.NO_QUORUM): 50}


def cause_of(names: str, mechanism=Mechanism.NO_QUORUM, **fields) -> Cause:
    return Cause(mechanism, tuple(map(away, names.split())), **fields)


def held(cause: Cause, start: float, end: float = inf) -> CausePeriod:
    return CausePeriod(cause, tuple(Fault(IDS[it], it) for it in cause.faults), start, end)


def block(names: str, start: float, end: float = inf) -> CausePeriod:
    return held(cause_of(names), start, end)


def lost_primary(start: float, end: float = inf) -> CausePeriod:
    return held(cause_of("L2", Mechanism.LOST_PRIMARY), start, end)


def cut_off_client(start: float, end: float = inf) -> CausePeriod:
    return held(cause_of("C2", Mechanism.CLIENT_CUT_OFF, client="C2"), start, end)


def disk(delay: float, start: float = -9, end: float = inf, name: str = "disk") -> CausePeriod:
    return held(cause_of(name, Mechanism.SLOW_SYNCS, delay=delay), start, end)


def lag(delay: float, start: float = -9, end: float = inf) -> CausePeriod:
    return held(cause_of("lag", Mechanism.BAD_LINKS, delay=delay), start, end)


def loss(start: float = -9, end: float = inf, name: str = "loss") -> CausePeriod:
    return held(cause_of(name, Mechanism.BAD_LINKS, delay=0.0, is_erratic=True), start, end)


def queue(delay: float, start: float = -9, end: float = inf) -> CausePeriod:
    return held(cause_of("queue", Mechanism.LONG_QUEUES, delay=delay, is_erratic=True), start, end)


def names_of(*periods: CausePeriod) -> str:
    return " ".join(fault.condition.nodes[0] for period in periods for fault in period.faults)


def divided(periods, since: float, now: float, client: str = "C1") -> list[tuple]:
    shares = CauseHistory(tuple(periods)).shares(since, now, client)
    return [(names_of(*share.periods), share.start, share.end) for share in shares]


def reviewed(*steps: tuple[float, list[Cause]], first_new_id: int = 99) -> CauseHistory:
    periods = CauseHistory()
    for now, causes in steps:
        periods = periods.reviewed(causes, IDS, now, first_new_id)
    return periods


# --- dividing a wait -------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("since", "now", "expected"),
    [
        (2, 2.5, [("A1", 2, 2.5)]),
        (0, 3.5, [("A1", 1, 3.5)]),
        (2, 30, [("A1", 2, 3 + AFTERMATH_SECONDS)]),
        (3, 4, [("A1", 3, 4)]),
        (3.1, 4, []),
        (0, 0.5, []),
    ],
)
def test_a_block_gets_the_wait_from_its_start_until_soon_after_it(since, now, expected) -> None:
    assert divided([block("A1", 1, 3)], since, now) == expected


@pytest.mark.parametrize(
    ("later", "expected"),
    [
        ([block("A2", 2, 6)], [("A1", 1, 4), ("A2", 4, 6)]),
        ([block("A2", 2, 3)], [("A1", 1, 6)]),
        ([block("A2", 2, 4)], [("A1", 1, 6)]),
        ([block("A2", 2, 3), block("A3", 5, 6)], [("A1", 1, 4), ("A3", 5, 6)]),
        ([block("A2", 2, 5), block("A3", 3, 6)], [("A1", 1, 4), ("A2", 4, 5), ("A3", 5, 6)]),
        ([block("A1", 4, 6)], [("A1 A1", 1, 6)]),
        ([block("A3", 4, 5), block("A2", 5, 6)], [("A1", 1, 4), ("A3", 4, 5), ("A2", 5, 6)]),
        ([block("A2", 4, 5), block("A2", 5, 6)], [("A1", 1, 4), ("A2 A2", 4, 6)]),
    ],
)
def test_of_two_blocks_at_once_the_older_gets_the_wait(later, expected) -> None:
    assert divided([block("A1", 1, 4), *later], 0, 6) == expected


def test_a_client_that_is_cut_off_holds_up_only_its_own_commands() -> None:
    assert divided([cut_off_client(1)], 2, 3, "C2") == [("C2", 2, 3)]
    assert divided([cut_off_client(1)], 2, 3, "C1") == []


@pytest.mark.parametrize(
    ("delay", "expected"),
    [
        (disk(2), [("disk", 1, 3)]),
        (disk(1.9), [("A1 disk", 1, 3)]),
        (disk(2, start=1), [("A1 disk", 1, 3)]),
        (disk(2, end=1), [("disk", 1, 3)]),
    ],
)
def test_a_block_is_no_cause_if_an_older_delay_alone_takes_as_long(delay, expected) -> None:
    assert divided([lag(0.1), delay, block("A1", 1, 2)], 1, 3) == expected


@pytest.mark.parametrize(
    ("end", "expected"),
    [
        (3.5, [("A1", 0, 4)]),
        (3, [("A1 disk", 0, 4)]),
        (2, [("A1 disk", 0, 4)]),
        (1.5, [("disk A1", 0, 4)]),
        (1, [("disk A1", 0, 4)]),
        (0.5, [("A1", 0, 0.5), ("disk", 0.5, 4)]),
    ],
)
def test_a_block_and_a_delay_share_a_wait_if_each_has_a_quarter_of_it(end, expected) -> None:
    assert divided([disk(3.5), block("A1", 0, end)], 0, 4) == expected


@pytest.mark.parametrize(
    ("periods", "since", "now", "expected"),
    [
        ([lost_primary(10, 13)], 10, 13, "L2"),
        ([loss(), lost_primary(10, 10.5)], 10, 10.6, "L2"),
        ([loss(), lost_primary(10, 10.3)], 10, 10.6, "L2 loss"),
        ([loss(), lost_primary(10, 13)], 10, 13, "loss L2"),
        ([loss(), lost_primary(10, 13)], 12.5, 13, "L2"),
        ([loss(), block("L2", 10, 13)], 10, 13, "L2"),
        ([loss(), block("L2", 10, 12), block("L2", 12, 15), lost_primary(15, 16)], 10, 16, "L2"),
    ],
)
def test_only_a_slow_takeover_shares_its_wait_with_a_bad_network(periods, since, now, expected):
    ((names, start, end),) = divided(periods, since, now)
    assert (" ".join(dict.fromkeys(names.split())), start, end) == (expected, since, now)


@pytest.mark.parametrize(
    ("delays", "expected"),
    [
        ([disk(0.9)], ""),
        ([disk(1)], "disk"),
        ([disk(3, start=13.5)], ""),
        ([disk(3, end=10)], "disk"),
        ([disk(3, end=9.9)], ""),
        ([disk(1), lag(3.5)], "lag"),
        ([disk(1), lag(3)], "lag disk"),
        ([disk(1.5), lag(1.75), loss()], "lag disk"),
        ([disk(1.5), lag(1.75), queue(0.1)], "lag disk"),
        ([disk(1), disk(2, name="disk2")], "disk2"),
        ([disk(0.5), loss(), queue(0.1)], "queue loss"),
        ([loss(end=12), loss(start=12, name="loss2")], "loss2"),
    ],
)
def test_the_fewest_delays_that_account_for_a_wait_are_its_cause(delays, expected) -> None:
    assert divided(delays, 10, 14) == ([(expected, 10, 14)] if expected else [])


def test_a_sync_that_ran_during_a_block_has_added_nothing_to_the_wait() -> None:
    assert divided([disk(2.5, end=0), block("A1", 0, 2)], 0, 4) == [("A1", 0, 4)]


@pytest.mark.parametrize(
    ("delay", "takeover", "now", "expected"),
    [
        (disk(1.2, 0, 0.5), 0.75, 1, "L2"),
        (disk(1.2, 0, 0.8), 0.75, 1, "L2 disk"),
        (disk(5, 0, 0.5), 4, 4, "disk L2"),
        (queue(1, end=0.5), 1.5, 1.5, "L2"),
        (queue(1, end=1.4), 1.5, 1.5, "queue L2"),
        (loss(end=0.5), 1.5, 1.5, "loss L2"),
    ],
)
def test_a_repaired_delay_is_named_only_if_it_slowed_the_takeover(delay, takeover, now, expected):
    assert divided([delay, lost_primary(0, takeover)], 0, now) == [(expected, 0, now)]


def test_a_queue_that_outlasts_a_block_gets_its_own_part_of_the_wait() -> None:
    periods = [block("A1", 0, 2), queue(2, start=1)]
    assert divided(periods, 0, 4) == [("A1", 0, 2), ("queue", 2, 4)]


def test_a_wait_that_is_too_short_to_tell_is_not_blamed_on_a_delay() -> None:
    assert divided([disk(1), loss()], 0, 0.2) == []
    assert divided([loss()], 0, 0.25) == [("loss", 0, 0.25)]


def test_delays_that_never_met_get_a_part_of_the_wait_each() -> None:
    assert divided([disk(2, end=1), loss(start=2)], 0, 4) == [("disk", 0, 2), ("loss", 2, 4)]
    assert divided([disk(2, end=2), loss(start=2)], 0, 4) == [("disk loss", 0, 4)]
    three = [disk(2, end=1), lag(3, end=2), queue(0.1, start=2)]
    assert divided(three, 0, 8) == [("disk", 0, 2), ("lag queue", 2, 8)]


def test_a_network_that_was_calm_again_before_a_block_gets_no_wait_after_it() -> None:
    assert divided([loss(end=1), block("A1", 5, 5.25)], 0, 7) == [("A1", 5, 7)]


def test_delays_in_turn_get_none_of_the_time_of_a_block() -> None:
    periods = [disk(4, end=1), block("A1", 0, 2), loss(start=1.5)]
    shares = [share for share in divided(periods, 0, 10) if share[1] != share[2]]
    assert shares == [("A1", 0, 2), ("loss", 2, 10)]


def test_no_second_of_a_wait_is_given_twice() -> None:
    for seed in range(300):
        rng = random.Random(seed)
        spans = [sorted(rng.uniform(0, 9) for _ in range(2)) for _ in range(5)]
        periods = [
            block("A1", *spans[0]),
            lost_primary(*spans[1]),
            disk(rng.uniform(0, 5), *spans[2]),
            loss(*spans[3]),
            queue(1, *spans[4]),
        ]
        periods.sort(key=lambda it: it.start)
        since = rng.uniform(0, 3)
        bounds = [t for _, *span in divided(periods, since, 10) for t in span]
        assert all(one <= other for one, other in pairwise([since, *bounds, 10])), seed


@pytest.mark.parametrize(
    ("periods", "end"),
    [
        ((block("A1", 0),), 9),
        ((disk(2),), 3),
        ((disk(2), lag(1)), 4),
        ((disk(2), loss()), 9),
    ],
)
def test_a_steady_delay_is_certain_only_for_its_own_length(periods, end) -> None:
    assert Share(periods, 1, 9).certain_end == end


def test_the_present_causes_are_those_of_the_latest_part_of_a_wait() -> None:
    assert CauseHistory((block("A1", 0, 3),)).present_causes(0, 4, "C1") == []
    assert CauseHistory((cut_off_client(0),)).present_causes(0, 4, "C2") == [
        cut_off_client(0).cause
    ]
    assert CauseHistory((disk(1), lag(2))).present_causes(0, 4, "C1") == [
        lag(2).cause,
        disk(1).cause,
    ]


# --- takeovers -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("periods", "expected"),
    [
        ([block("A1", 1, 9), loss()], "A1"),
        ([block("A1", 1, 9.9 - AFTERMATH_SECONDS)], None),
        ([block("A1", 1), block("A2", 2, 9)], "A1"),
        ([block("A1", 1, 9), block("A2", 2, 9)], "A2"),
        ([cut_off_client(1), disk(1)], None),
        ([disk(1), loss(), queue(1)], "loss queue"),
    ],
)
def test_a_takeover_follows_from_the_latest_block_or_else_the_network(periods, expected) -> None:
    cause = CauseHistory(tuple(periods)).takeover_cause(10)
    assert (cause and names_of(cause)) == expected


def test_the_block_before_another_is_the_last_with_only_older_faults_that_stopped_all() -> None:
    stopped = block("L2 queue", 9)
    others = (block("A1", 1, 2), block("A2", 2, 3), block("A3 L2", 3, 4), block("A1 C2", 4, 5))
    client = held(cause_of("A3", Mechanism.CLIENT_CUT_OFF, client="C2"), 5, 6)
    periods = CauseHistory((*others, client, disk(1, name="A3"), stopped))
    assert periods.block_before(stopped) == block("A2", 2, 3)


# --- following the causes --------------------------------------------------------------------


def test_a_period_lasts_as_long_as_its_cause() -> None:
    slow = disk(1).cause
    lossy = loss().cause
    periods = reviewed((1, [slow]), (2, [slow, lossy]), (3, [lossy]), (4, []), (5, [slow]))
    assert periods.recent == (disk(1, 1, 3), loss(2, 4), disk(1, 5))


def test_a_queue_began_when_the_message_that_shows_it_began_to_wait() -> None:
    assert reviewed((5, [queue(2).cause])).recent == (queue(2, start=3),)


def test_what_is_left_of_a_block_keeps_the_whole_cause() -> None:
    periods = reviewed((1, [cause_of("A1 L2")]), (2, [lost_primary(2).cause]))
    (left,) = periods.current
    assert (names_of(left), left.is_sequel) == ("A1 L2", True)


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ([(1, [cause_of("A1 A2")]), (2, [cause_of("A2 A3")])], ("A2 A3", True)),
        ([(1, [cause_of("A1 A2")]), (2, []), (2.05, [cause_of("A2")])], ("A1 A2", True)),
        ([(1, [cause_of("A1 A2")]), (2, []), (2.2, [cause_of("A2")])], ("A2", False)),
        ([(1, [cause_of("A1 A2")]), (2, [cause_of("A1 A2"), cause_of("A2")])], ("A2", False)),
        ([(1, [cause_of("A1 disk")]), (2, [disk(1).cause])], ("disk", False)),
        ([(1, [cause_of("A1 A2", delay=1)]), (2, [cause_of("A2")])], ("A2", False)),
        ([(1, [cause_of("A1 A2", client="C2")]), (2, [cause_of("A2")])], ("A2", False)),
        ([(1, [cause_of("A1 A2")]), (2, [cause_of("A2", client="C2")])], ("A2", False)),
    ],
)
def test_a_sequel_is_a_block_that_at_once_replaces_one_of_the_same_clients(steps, expected) -> None:
    newest = reviewed(*steps).recent[-1]
    assert (names_of(newest), newest.is_sequel) == expected


def test_of_several_blocks_that_end_the_one_that_it_was_part_of_is_the_whole() -> None:
    before = [disk(1).cause, cause_of("A1 A2"), cause_of("A3 L2")]
    (left,) = reviewed((1, before), (2, [lost_primary(2).cause])).current
    assert names_of(left) == "A3 L2"


def test_a_young_sequel_stays_in_force_when_another_cause_begins() -> None:
    sequel = cause_of("A2")
    periods = reviewed((1, [cause_of("A1")]), (2, [sequel]), (2.01, [sequel, loss().cause]))
    assert [it.cause for it in periods.current] == [sequel, loss().cause]


def test_a_block_with_a_new_fault_is_no_sequel() -> None:
    steps = (1, [cause_of("A1")]), (2, [cause_of("A1 A2 A3")])
    assert not reviewed(*steps, first_new_id=IDS[away("A3")]).recent[-1].is_sequel


@pytest.mark.parametrize(("end", "names"), [(2.05, "A1"), (2.2, "A1 A2")])
def test_a_sequel_that_passes_at_once_is_forgotten(end, names) -> None:
    periods = reviewed((1.99, [cause_of("A1")]), (2, [cause_of("A2")]), (end, []))
    assert names_of(*periods.recent) == names


def test_the_oldest_periods_are_dropped_unless_they_last() -> None:
    lasting = loss().cause
    steps = [(t, [lasting, disk(t).cause]) for t in range(1, 101)]
    starts = [it.start for it in reviewed(*steps).recent]
    assert starts == [1, *range(102 - MAX_PERIODS, 101)]


def test_periods_that_are_noticed_late_take_their_place_in_time_and_are_bounded_too() -> None:
    periods = CauseHistory((loss(start=200),))
    for t in range(100):
        periods = periods.including(block("A1", t, t + 0.5))
    assert [it.start for it in periods.recent] == [*range(101 - MAX_PERIODS, 100), 200]
