"""What one incident keeps of its effects, and which nodes and moments it concerns."""

import pytest

from paxos_engine.trace.view.incidents.incident import (
    MAX_CAUSES,
    MAX_PEAK_WAITS,
    Effects,
    PrimaryChange,
    Wait,
)
from paxos_engine.trace.view.incidents.kinds import IncidentKind
from paxos_engine.trace.view.incidents.record import DroppedIncidents
from tests.trace.incident_runs import away, incident


def after_waits(*waits: tuple[float, int]) -> Effects:
    effects = Effects()
    for seconds, instance in waits:
        effects = effects.with_wait(seconds, instance)
    return effects


def test_a_wait_is_kept_with_its_instance_only_if_it_is_longer_than_all_before() -> None:
    effects = after_waits((0.5, 1), (0.5, 2), (2.0, 3), (1.0, 4))
    assert effects.peak_waits == (Wait(1, 0.5), Wait(3, 2.0))
    assert effects.longest_wait == 2.0


def test_a_wait_without_an_instance_belongs_to_no_stretch() -> None:
    effects = after_waits((9.0, 0), (0.5, 1), (2.0, 3))
    assert effects.longest_wait == 9.0
    stretches = (range(9), range(1, 3), range(4, 9))
    assert [effects.longest_wait_in(it) for it in stretches] == [2.0, 0.5, 0.0]


def test_of_ever_longer_waits_the_first_ones_and_the_longest_are_kept() -> None:
    effects = after_waits(*((float(n), n) for n in range(1, 101)))
    assert [it.instance for it in effects.peak_waits] == [*range(1, MAX_PEAK_WAITS), 100]


def test_takeovers_are_counted_and_the_first_is_kept() -> None:
    first = PrimaryChange("L1", 5, 1.0, 0.4)
    effects = Effects().with_takeover(first).with_takeover(PrimaryChange("L2", 9, 2.0, None))
    assert (effects.takeover, effects.takeover_count) == (first, 2)


def test_the_effects_of_each_cause_are_kept_apart() -> None:
    alone = Effects(longest_wait=1.0)
    shared = Effects((away("A1"),), lost_quorum=True)
    failure = incident(away("A2"), 1).with_effects(Effects()).with_effects(shared)
    failure = failure.with_effects(alone)
    assert failure.effects == (alone, shared)
    assert failure.effects_with(shared.partners) == shared
    assert failure.effects_with((away("A3"),)) == Effects((away("A3"),))


def test_of_too_many_causes_those_with_the_greatest_effects_are_kept() -> None:
    outage = Effects(lost_quorum=True)
    slight = Effects((away("L1"),), longest_wait=0.1)
    waits = [Effects((away(f"A{n}"),), longest_wait=n) for n in range(1, MAX_CAUSES)]
    failure = incident(away("L2"), 1)
    for effects in (outage, slight, *waits):
        failure = failure.with_effects(effects)
    assert failure.effects == (outage, *waits)


def test_a_duration_runs_until_the_end_or_else_until_now_and_is_never_negative() -> None:
    assert incident(away("A1"), 1, 3).seconds(9) == 2
    assert incident(away("A1"), 1).seconds(9) == 8
    assert incident(away("A1"), 1).seconds(0.5) == 0


def test_the_instances_include_the_first_and_the_last() -> None:
    assert list(incident(away("A1"), 1, 3, first=4, last=6).instances) == [4, 5, 6]


def test_the_state_of_a_fault_that_is_no_absence_is_its_kind() -> None:
    assert incident(away("A1", IncidentKind.SPLIT), 1).state == "cut off"
    assert incident(away("A1", IncidentKind.SLOW_DISK), 1).state == "slow disk"


@pytest.mark.parametrize(
    ("start", "end", "overlaps"),
    [(1, 2, False), (1, 3, True), (1, None, True), (3, 9, True), (4, None, False)],
)
def test_incidents_that_only_touch_do_not_overlap(start, end, overlaps) -> None:
    one = incident(away("A1"), 2, 4)
    other = incident(away("A2"), start, end)
    assert one.overlaps(other) == other.overlaps(one) == overlaps


@pytest.mark.parametrize(
    ("condition", "nodes"),
    [
        (away("A1"), ["A1"]),
        (away("", IncidentKind.CUT), []),
        (away("A1", IncidentKind.BAD_NETWORK), ["A1"]),
        (away("", IncidentKind.BAD_NETWORK), ["A1", "A2"]),
        (away("A1", IncidentKind.SLOW_DISK), []),
    ],
)
def test_only_an_absence_or_a_lossy_network_can_cost_a_node_votes(condition, nodes) -> None:
    assert list(filter(incident(condition, 1).can_cost, ["A1", "A2"])) == nodes


def test_dropped_incidents_leave_their_extremes_and_an_outage_is_not_counted_again() -> None:
    failure = incident(away("A1"), 0.1, 0.9, last=7, longest_wait=0.3)
    outage = incident(away("", IncidentKind.NO_QUORUM), 0.2, 0.5, last=4, longest_wait=0.2)
    dropped = DroppedIncidents().including(failure).including(outage)
    assert dropped == DroppedIncidents(total=1, longest_wait=0.3, end=0.9, last=7)
