"""Which incidents a person counts as one, and what the joined one says."""

import pytest

from paxos_engine.trace.view.incidents.headlines import TOGETHER_SECONDS, headlines
from paxos_engine.trace.view.incidents.incident import MIN_NOTABLE_WAIT, Effects, PrimaryChange
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from tests.trace.incident_runs import away, incident

SPLIT = away("L2", IncidentKind.SPLIT)
GAP = Effects((SPLIT,), gap=1)


def nodes_of(*incidents) -> list[str]:
    return [" ".join(it.nodes) for it in headlines(incidents)]


def behind(node: str, receivers: str = "A1 A2") -> Condition:
    return Condition(
        IncidentKind.CUT, (node,), links=frozenset(("L1", to) for to in receivers.split())
    )


@pytest.mark.parametrize(
    ("earlier", "later", "is_one"),
    [
        ((1, None), (1 + TOGETHER_SECONDS, None), True),
        ((1, None), (1.1 + TOGETHER_SECONDS, None), False),
        ((1, 9), (1.1, None), False),
        ((1, None), (1.1, 9), False),
        ((1, 9), (1.1, 9 + TOGETHER_SECONDS), True),
        ((1, 9), (1.1, 9.1 + TOGETHER_SECONDS), False),
        ((1, 9), (1.1, 8.9 - TOGETHER_SECONDS), False),
        ((1, 1.2), (1.2, 1.4), True),
        ((1, 1.2), (1.3, 1.4), False),
    ],
)
def test_failures_are_one_if_they_meet_and_begin_and_end_together(earlier, later, is_one) -> None:
    found = nodes_of(incident(away("A2"), *earlier), incident(away("A1"), *later))
    assert found == (["A1 A2"] if is_one else ["A2", "A1"])


@pytest.mark.parametrize(
    "kinds",
    [
        (IncidentKind.DOWN, IncidentKind.PAUSED),
        (IncidentKind.SLOW_DISK, IncidentKind.SLOW_DISK),
        (IncidentKind.SPLIT, IncidentKind.SPLIT),
    ],
)
def test_only_nodes_that_are_away_in_the_same_way_are_joined(kinds) -> None:
    earlier = incident(away("A1", kinds[0]), 1, 1.2)
    assert nodes_of(earlier, incident(away("A2", kinds[1]), 1.2, 1.4)) == ["A1", "A2"]


@pytest.mark.parametrize(
    ("later", "expected"),
    [
        (incident(behind("L2"), 5), ["L1 L2"]),
        (incident(behind("L2"), 6), ["L1", "L2"]),
        (incident(behind("L2", "A1"), 5), ["L1", "L2"]),
        (incident(behind("L2", "A1 A2 A3"), 5), ["L1", "L2"]),
        (incident(behind("L2"), 4), ["L1", "L2"]),
    ],
)
def test_links_that_stay_cut_are_one_fault_whoever_is_behind_them(later, expected) -> None:
    assert nodes_of(incident(behind("L1"), 1, 5), later) == expected


@pytest.mark.parametrize(
    ("earlier", "later", "is_one"),
    [
        ([], [Effects((away("A1"),), lost_quorum=True)], True),
        ([], [Effects((away("L1"), away("A1")), lost_quorum=True)], True),
        ([Effects(longest_wait=0.1)], [Effects(longest_wait=0.1)], True),
        ([Effects(), Effects((away("L1"),), longest_wait=1.0)], [], False),
        ([], [Effects((away("A1"),), lost_quorum=True), Effects(longest_wait=1.0)], False),
    ],
)
def test_failures_are_one_only_if_each_told_effect_needs_both(earlier, later, is_one) -> None:
    first = incident(away("A1"), 1, effects=tuple(earlier))
    second = incident(away("A2"), 1.1, effects=tuple(later))
    assert nodes_of(first, second) == (["A1 A2"] if is_one else ["A1", "A2"])


def test_a_third_failure_stays_apart_if_its_effect_needs_only_one_of_the_others() -> None:
    third = incident(away("A3"), 1.2, effects=(Effects((away("A1"),), lost_quorum=True),))
    assert nodes_of(incident(away("A1"), 1), incident(away("A2"), 1.1), third) == ["A1 A2", "A3"]


def test_joined_failures_name_only_other_faults_as_partners() -> None:
    outage = Effects((away("A1"), away("L1")), lost_quorum=True)
    second = incident(away("A2"), 1.1, effects=(Effects(longest_wait=0.1), outage))
    (joined,) = headlines([incident(away("A1"), 1), second])
    assert joined.effects == (Effects((away("L1"),), lost_quorum=True),)


@pytest.mark.parametrize("is_first_greater", [True, False])
def test_joined_failures_span_both_and_keep_the_worst_of_each(is_first_greater) -> None:
    greater = {"end": 9, "first": 2, "last": 30, "last_chosen": 29, "longest_wait": 4.0}
    greater |= {"is_partial": True, "lost_quorum": True}
    lesser = {"end": 8, "first": 3, "last": 20, "last_chosen": 19, "longest_wait": 1.0}
    one, other = (greater, lesser) if is_first_greater else (lesser, greater)
    (joined,) = headlines([incident(away("A1"), 1, **one), incident(away("A2"), 1.1, **other)])
    assert joined == incident(away("A1 A2"), 1, **greater)


def test_cut_links_last_while_their_latest_part_does() -> None:
    (joined,) = headlines([incident(behind("L1"), 1, 5), incident(behind("L2"), 5)])
    assert (joined.start, joined.end) == (1, None)


def test_a_fault_that_only_opened_a_gap_gives_its_place_to_the_one_that_tells_it() -> None:
    opener = incident(SPLIT, 1, 1.1, effects=(Effects(longest_wait=0.1),))
    failure = incident(away("L2"), 1 + TOGETHER_SECONDS, effects=(Effects(), GAP))
    assert headlines([opener, failure]) == [failure._replace(id=opener.id, seq=opener.seq)]


@pytest.mark.parametrize(
    ("cost", "start", "effects"),
    [
        (Effects(), 1.1 + TOGETHER_SECONDS, GAP),
        (Effects(longest_wait=MIN_NOTABLE_WAIT), 2, GAP),
        (Effects(takeover=PrimaryChange("L1", 9, 1.1, None)), 2, GAP),
        (Effects(), 2, Effects((away("A1"),), gap=1)),
        (Effects(), 2, Effects((SPLIT,), lost_quorum=True)),
    ],
)
def test_any_other_fault_before_a_gap_keeps_its_headline(cost, start, effects) -> None:
    earlier = incident(SPLIT, 1, 1.1, effects=(Effects((away("A3"),)), cost))
    later = incident(away("L2"), start, effects=(effects,))
    assert headlines([earlier, later]) == [earlier, later]
