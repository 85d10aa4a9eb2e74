"""The sentences and labels of incidents, from incidents that are built by hand."""

import pytest

from paxos_engine.trace.view.incidents.incident import Effects, PrimaryChange
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from paxos_engine.trace.view.incidents.summary import (
    describe,
    describe_cause,
    describe_lasting,
    format_seconds,
    name_cause,
    state_clause,
    tell,
)
from paxos_tui.picture.status import active_faults
from tests.trace.incident_runs import away, fail, incident, led, viewed

TAKEOVER = PrimaryChange("L1", 9, 1.5, 0.5)


def cut(*links: str) -> Condition:
    return Condition(IncidentKind.CUT, links=frozenset(tuple(it.split(">")) for it in links))


@pytest.mark.parametrize(
    ("condition", "clause"),
    [
        (away("A1"), "A1 was down"),
        (away("A1 A2"), "A1 A2 were down"),
        (cut("L2>A1"), "the link from L2 to A1 was cut"),
        (cut("L2>A1", "A1>L2"), "the link between A1 and L2 was cut"),
        (cut("L2>A1", "A1>L2", "L2>A2"), "2 links were cut"),
        (Condition(IncidentKind.BAD_NETWORK, ("A1",), "lossy"), "the network to A1 was lossy"),
        (away("A1", IncidentKind.SLOW_DISK), "the disk of A1 was slow"),
        (away("A1 A2", IncidentKind.SLOW_DISK), "the disks of A1 A2 were slow"),
        (Condition(IncidentKind.STANDSTILL), "the whole cluster stood still"),
    ],
)
def test_the_verb_agrees_with_what_is_at_fault(condition, clause) -> None:
    assert state_clause(condition) == clause


@pytest.mark.parametrize(
    ("described", "clause"),
    [
        (incident(away("A1 A2"), 1), "A1 A2 are down"),
        (incident(away("A1"), 1, 3), "A1 was down for 2.0 s"),
        (incident(away("A1"), 1, 1.0002), "A1 was down for a moment"),
        (incident(away("A1"), 1, 3, is_partial=True), "A1 was down for at least 2.0 s"),
        (incident(away("A1", IncidentKind.WIPED), 1, 3), "A1 was wiped, and out for 2.0 s"),
        (incident(away("L2", IncidentKind.TAKEOVER), 1, 1), "L2 lost the lead"),
    ],
)
def test_only_what_has_lasted_and_is_over_gets_a_duration(described, clause) -> None:
    assert describe(described) == clause


@pytest.mark.parametrize(
    ("condition", "clause"),
    [
        (away("A1"), "A1 is down"),
        (away("A1 A2"), "A1 A2 are down"),
        (away("A1", IncidentKind.UNSEEN), "A1 is not seen"),
        (away("A1", IncidentKind.WIPED), "A1 was wiped and is still out"),
        (away("A1 A2", IncidentKind.WIPED), "A1 A2 were wiped and are still out"),
    ],
)
def test_a_lasting_incident_is_told_in_the_present(condition, clause) -> None:
    assert describe_lasting(incident(condition, 1)) == clause


def test_a_cause_names_nodes_that_are_away_in_the_same_way_together_in_column_order() -> None:
    faults = [away("A10"), away("A3", IncidentKind.PAUSED), away("A2"), away("L1")]
    assert name_cause(faults) == "L1 A2 A10 down and A3 paused"
    assert describe_cause(faults) == "L1 A2 A10 were down and A3 was paused"
    assert describe_cause(faults, is_past=False) == "L1 A2 A10 are down and A3 is paused"


@pytest.mark.parametrize(
    ("effects", "ending"),
    [
        (Effects(longest_wait=0.1), ""),
        (Effects(longest_wait=0.25), ": commands waited 0.2 s"),
        (Effects(lost_quorum=True, longest_wait=0.1), ": no quorum"),
        (Effects(lost_quorum=True, lost_leaders=True), ": no quorum, no leader"),
        (Effects(takeover=TAKEOVER, takeover_count=1), ": L1 took over in 0.5 s"),
        (Effects(takeover=TAKEOVER._replace(seconds=None), takeover_count=1), ": L1 took over"),
        (Effects(takeover=TAKEOVER, takeover_count=2), ": 2 takeovers"),
        (Effects((away("A1"),), lost_leaders=True), ", with A1 down: no leader"),
        (Effects((away("A1"),), gap=1), ", with A1 down before: a gap at #1"),
    ],
)
def test_each_notable_effect_is_told_with_its_whole_cause(effects, ending) -> None:
    assert tell(incident(away("L2"), 1, effects=(effects,))) == f"L2 is down{ending}"


def test_the_smallest_cause_comes_first_and_only_the_longest_wait_is_told() -> None:
    shared = Effects((away("A1"),), lost_quorum=True, longest_wait=3.0)
    alone = Effects(takeover=TAKEOVER, takeover_count=1, longest_wait=1.0)
    assert tell(incident(away("L2"), 1, effects=(shared, alone))) == (
        "L2 is down: L1 took over in 0.5 s; with A1 down: no quorum, commands waited 3.0 s"
    )


def test_further_effects_of_the_same_cause_continue_the_list() -> None:
    effects = (Effects(lost_quorum=True), Effects(longest_wait=1.0))
    assert tell(incident(cut("L2>A1"), 1, effects=effects)).endswith(
        "is cut: no quorum, commands waited 1.0 s"
    )


def test_an_outage_names_its_causes_in_turn() -> None:
    causes = ((away("A1"), away("A2")), (away("A2"), away("A3")))
    assert tell(incident(Condition(IncidentKind.NO_QUORUM), 1, 3, causes=causes)) == (
        "there was no quorum for 2.0 s, with A1 A2 down and then with A2 A3 down"
    )


def test_a_duration_has_about_two_digits() -> None:
    texts = [format_seconds(seconds) for seconds in (0.04, 0.1, 9.9, 10, 1234.4)]
    assert texts == ["40 ms", "0.1 s", "9.9 s", "10 s", "1,234 s"]


@pytest.mark.parametrize(
    ("plan", "label"),
    [
        ({"groups": [["L1"]]}, "SPLIT: L1 cut off"),
        ({"groups": [["C1", "C2", "C3", "C4"]]}, "SPLIT: C1, C2, C3 and C4 cut off"),
        ({"groups": [["C1", "C2", "C3", "C4", "C5"]]}, "SPLIT: 5 nodes cut off"),
        ({"profile": "hostile", "everywhere": {"loss": 0.2}}, "ADVERSARY ON"),
        ({"profile": "jittery", "everywhere": {"delay": 0.03}}, "ADVERSARY: JITTERY"),
        ({"disk_delays": {"A1": 0.5}}, "DISK OF A1 SLOW"),
    ],
)
def test_a_label_names_a_few_nodes_and_counts_more(plan, label) -> None:
    assert list(active_faults(viewed(led().plan(1, **plan).entries))) == [label]


def test_a_disk_that_is_fast_again_is_not_labelled_slow() -> None:
    run = led().plan(1, disk_delays={"A1": 0.0, "A2": 0.5})
    assert list(active_faults(viewed(run.entries))) == ["DISK OF A2 SLOW"]


def test_an_acceptor_that_is_down_does_not_count_as_connected() -> None:
    run = fail(led(), 1, "A2").plan(2, groups=[["A1"]])
    assert list(active_faults(viewed(run.entries))) == ["SPLIT: 1 of 3 connected"]


@pytest.mark.parametrize(
    ("group", "down", "label"),
    [
        ("L1 A1", "A2", "SPLIT: 1 of 3 connected"),
        ("L1 A1", "A2 A3", "SPLIT: L1 and A1 cut off"),
        ("L1 A1", "A1 A2 A3", "SPLIT: 0 of 3 connected"),
        ("L1 A1", "L2", "SPLIT: L1 and A1 cut off"),
        ("L1 A1", "L1 L2", "SPLIT: 2 of 3 connected"),
        ("L1 L2 A1", "", "SPLIT: L1, L2 and A1 cut off"),
    ],
)
def test_a_split_is_counted_only_if_that_is_the_most_that_a_leader_reaches(
    group, down, label
) -> None:
    run = fail(led().plan(1, groups=[group.split()]), 2, down)
    assert list(active_faults(viewed(run.entries))) == [label]
