"""What is wrong with a cluster at one moment, and which of its faults hold commands up."""

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.trace.view.incidents.causes import Cause, Mechanism
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from paxos_engine.trace.view.incidents.summary import describe, name_cause
from paxos_engine.trace.view.reachability import LOSSY
from tests.trace.incident_runs import LOSSY_NETWORK, away, fail, idle, led, viewed
from tests.tui.activity_runs import RunBuilder

THREE_LEADERS = {"leaders": ("L1", "L2", "L3")}


def conditions(run: RunBuilder, **header) -> list[Condition]:
    current = viewed(run.entries, **header).incidents.current
    return [it.condition for it in current if it.traits.is_fault]


def causes(run: RunBuilder, **header) -> list[Cause]:
    return [
        period.cause for period in viewed(run.entries, **header).incidents.cause_history.current
    ]


def blamed(run: RunBuilder, **header) -> dict[str, str]:
    """Return the faults of each cause, by its client or else by its mechanism."""
    return {it.client or it.mechanism.name: name_cause(it.faults) for it in causes(run, **header)}


def lossy_links(*links: str) -> dict:
    return {"profile": "custom", "links": {link: {"loss": 0.5} for link in links}}


# --- conditions ------------------------------------------------------------------------------


def test_missing_events_hide_the_members_but_not_an_idle_client() -> None:
    view = viewed(led().add(1, "trace", ev.Skipped(5)).entries)
    assert [describe(it) for it in view.incidents] == [
        f"{node} is not seen" for node in ("L1", "L2", "A1", "A2", "A3")
    ]


@pytest.mark.parametrize(
    ("plan", "nodes", "detail"),
    [
        (LOSSY_NETWORK, "", "lossy"),
        (lossy_links("L2->A2", "L1->A1"), "A1 A2", "unreliable"),
        ({**lossy_links("L2->A2"), "everywhere": {"loss": 0.1}}, "", "unreliable"),
        ({"profile": "custom", "links": {"L2->A1": {}, "L2->A2": {"loss": 1}}}, "A2", "unreliable"),
        ({"everywhere": "damaged"}, "", "unreliable"),
    ],
)
def test_a_bad_network_names_receivers_only_if_the_rest_is_perfect(plan, nodes, detail) -> None:
    expected = away(nodes, IncidentKind.BAD_NETWORK)._replace(detail=detail)
    assert conditions(led().plan(1, **plan)) == [expected]


def test_disks_that_are_equally_slow_are_one_fault() -> None:
    run = led().plan(1, disk_delays={"A1": 0.5, "L2": 2.0, "A3": 0.5})
    assert [(it.nodes, it.detail) for it in conditions(run)] == [
        (("L2",), "2 s"),
        (("A1", "A3"), "0.5 s"),
    ]


def test_a_split_lists_its_sides_without_clients_that_it_does_not_name() -> None:
    (split,) = conditions(led().plan(1, groups=[["A1", "C2"]]))
    assert (split.nodes, split.detail) == (("A1", "C2"), "A1 C2 | L1 L2 A2 A3")


def test_a_split_and_cut_links_are_a_fault_each() -> None:
    run = led().plan(1, groups=[["A1"]], cuts=[["L2", "A2"]])
    assert blamed(run) == {"LOST_PRIMARY": "A1 cut off and the link from L2 to A2 cut"}


def test_one_group_of_all_nodes_is_no_split() -> None:
    assert conditions(led().plan(1, groups=[["L1", "L2", "A1", "A2", "A3"]])) == []


@pytest.mark.parametrize(
    ("cuts", "behind"),
    [
        ([["L2", "A1"]], ("A1",)),
        ([["L1", "A1"]], ()),
        ([["A1", "A3"], ["A2", "A3"]], ()),
    ],
)
def test_an_acceptor_is_behind_a_cut_only_if_it_misses_the_proposals(cuts, behind) -> None:
    assert [it.nodes for it in conditions(led().plan(1, cuts=cuts))] == [behind]


def test_the_side_that_is_cut_off_changes_only_when_a_leader_can_work_there() -> None:
    run = fail(led(), 0.5, "A3").plan(1, groups=[["L2", "A1"]])
    assert conditions(run, quorum=(3, 1))[1].nodes == ("L1", "A2", "A3")
    assert conditions(fail(run, 2, "L2"), quorum=(3, 1))[1].nodes == ("L1", "A2", "A3")
    run.leads(3, "L1")
    assert conditions(run, quorum=(3, 1))[-1].nodes == ("L2", "A1")


def test_a_new_split_is_a_new_fault_even_while_no_leader_can_work() -> None:
    run = fail(led(), 1, "L1 L2").plan(2, groups=[["A1"]]).plan(3, groups=[["A2"]])
    assert conditions(run)[2:] == [Condition(IncidentKind.SPLIT, ("A2",), "A2 | L1 L2 A1 A3")]


# --- blocks ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("nodes", "expected"),
    [
        ("A1 L1", {}),
        ("A1 L2", {"LOST_PRIMARY": "L2 down"}),
        ("A3 A2 A1", {"NO_QUORUM": "A2 A3 down"}),
        ("A1 A2 L2", {"NO_QUORUM": "A1 A2 down"}),
        ("A1 L1 L2", {"NO_LEADER": "L1 L2 down"}),
        ("L1 L2 A1 A2", {"NO_LEADER": "L1 L2 down", "NO_QUORUM": "A1 A2 down"}),
        ("A1 C1", {"C1": "C1 down"}),
    ],
)
def test_a_cause_is_a_smallest_set_of_the_oldest_failures(nodes, expected) -> None:
    assert blamed(fail(led(), 1, nodes)) == expected


def test_without_leaders_only_the_acceptors_that_are_down_are_missing_from_a_quorum() -> None:
    run = fail(led().plan(1, groups=[["L1", "L2"]]), 2, "A1 A2 L1 L2")
    assert blamed(run)["NO_QUORUM"] == "A1 A2 down"


def test_a_primary_that_reaches_no_quorum_is_lost() -> None:
    assert blamed(led().plan(1, groups=[["L2"]])) == {"LOST_PRIMARY": "L2 cut off"}


def test_no_primary_is_lost_before_one_is_known() -> None:
    assert blamed(fail(RunBuilder(), 1, "L2")) == {}


@pytest.mark.parametrize(("nodes", "quorum"), [("A1 A2 A3", 1), ("L2 A1", 3)])
def test_a_lost_quorum_is_the_smallest_that_a_live_leader_could_use(nodes, quorum) -> None:
    assert [it.quorum for it in causes(fail(led(), 1, nodes), quorum=(3, 1))] == [quorum]


@pytest.mark.parametrize("follower", ["L1", "L3"])
def test_only_the_primary_would_do_with_the_smaller_quorum_if_it_were_back(follower) -> None:
    run = fail(led().add(1, "L2", ev.Crashed("crash", "")), 2, f"A1 {follower}")
    assert blamed(run, quorum=(3, 1), **THREE_LEADERS) == {"NO_QUORUM": "L2 A1 down"}


def test_a_node_that_is_not_seen_counts_as_working() -> None:
    run = fail(led(), 1, "A1 A2").add(2, "trace", ev.Skipped(5))
    assert blamed(fail(run, 3, "A3")) == {}
    assert blamed(run.plan(4, disk_delay=0.5)) == {"SLOW_SYNCS": "every disk slow"}


def test_a_leader_that_is_not_seen_may_be_the_primary_and_need_few_acceptors() -> None:
    run = fail(led().add(1, "trace", ev.Skipped(5)), 2, "A1")
    assert blamed(run, quorum=(3, 1)) == {}


def test_no_fault_is_blamed_if_the_header_allows_no_quorum() -> None:
    assert blamed(fail(led(), 1, "A1"), quorum=(4, 4)) == {}


@pytest.mark.parametrize(
    ("plan", "clients"),
    [
        ({"groups": [["C1", "C2"], ["C3"]]}, ["C1", "C2", "C3"]),
        ({"groups": [["C1", "L1"]]}, ["C1"]),
        ({"cuts": [["L1", "C2"], ["L2", "C2"]]}, ["C2"]),
        ({"cuts": [["C1", "L2"]]}, []),  # L1 forwards its commands
    ],
)
def test_a_client_is_cut_off_without_a_round_trip_to_the_working_leader(plan, clients) -> None:
    assert list(blamed(led().plan(1, **plan))) == clients


@pytest.mark.parametrize(
    ("nodes", "side", "is_cut_off"),
    [
        ("A1 A2", ["C1"], True),
        ("A1 A2", ["C1", "L1"], False),
        ("A1 A2", ["C1", "L2"], False),
        ("A1 A2 L1", ["C1", "L1"], True),
        ("L1 L2", ["C1"], False),
    ],
)
def test_in_an_outage_a_client_is_cut_off_from_all_live_leaders_or_not(nodes, side, is_cut_off):
    run = fail(led(), 1, nodes).plan(2, groups=[side])
    assert ("C1" in blamed(run)) == is_cut_off


def with_snapshot(run: RunBuilder) -> RunBuilder:
    """Let L2 alone take a snapshot of 20 instances, which it cannot drop yet."""
    return idle(run.add(2, "L2", ev.SnapshotMade("taken", 20, "", 1)), 3, 3)


@pytest.mark.parametrize(
    ("nodes", "header", "expected"),
    [
        ("A1 L1", {"retain": 10}, {"FULL_LOGS": "L1 down"}),
        ("A1 L1", {"retain": 30}, {}),
        ("A1", {"retain": 10}, {}),
        ("L1", {"retain": 10, **THREE_LEADERS}, {}),
        ("L1 L3", {"retain": 10, **THREE_LEADERS}, {"FULL_LOGS": "L1 L3 down"}),
    ],
)
def test_full_logs_are_due_to_the_leaders_that_a_majority_lacks(nodes, header, expected) -> None:
    assert blamed(with_snapshot(fail(led(), 1, nodes)), **header) == expected


def test_leaders_that_lag_cannot_catch_up_from_each_other() -> None:
    run = with_snapshot(led().plan(1, groups=[["L1", "L3"]]))
    assert blamed(run, retain=10, **THREE_LEADERS) == {"FULL_LOGS": "L1 L3 cut off"}


def test_one_source_is_enough_to_catch_up() -> None:
    run = with_snapshot(fail(led(), 1, "L4").plan(1, cuts=[["L2", "L1"]]))
    run.add(2, "L3", ev.SnapshotMade("taken", 20, "", 1))
    assert blamed(run, retain=10, leaders=("L1", "L2", "L3", "L4")) == {}


# --- delays ----------------------------------------------------------------------------------


def sync_delays(run: RunBuilder, **header) -> list[tuple[float, str]]:
    slow = [it for it in causes(run, **header) if it.mechanism is Mechanism.SLOW_SYNCS]
    return [(it.delay, name_cause(it.faults)) for it in slow]


@pytest.mark.parametrize(
    ("delays", "nodes", "expected"),
    [
        ({"A1": 0.5, "L2": 0.5}, "", []),
        ({"A1": 0.5}, "A2", [(0.5, "the disk of A1 slow and A2 down")]),
        ({"A1": 0.5, "A2": 0.25}, "L1", [(0.25, "the disk of A1 slow and the disk of A2 slow")]),
        ({"A1": 0.5}, "A2 A3", []),
    ],
)
def test_a_command_waits_for_the_slowest_disk_that_its_quorum_needs(delays, nodes, expected):
    assert sync_delays(fail(led().plan(1, disk_delays=delays), 2, nodes)) == expected


@pytest.mark.parametrize(("mode", "syncs"), [("multi", 1), ("classic", 2)])
def test_a_command_waits_for_one_sync_in_each_of_its_phases(mode, syncs) -> None:
    run = led().plan(1, disk_delay=0.5)
    assert sync_delays(run, mode=mode) == [(syncs * 0.5, "every disk slow")]


def test_a_slow_disk_that_no_command_waits_for_is_no_part_of_the_cause() -> None:
    needed = {"A1": 0.5, "A2": 0.5}
    run = led().plan(1, disk_delays=needed).plan(2, disk_delays={**needed, "L1": 1.0})
    assert sync_delays(run) == [(0.5, "the disks of A1 A2 slow")]


def test_a_takeover_adds_the_syncs_of_the_new_number_and_of_the_promises() -> None:
    run = fail(led().plan(1, disk_delay=0.25, disk_delays={"L1": 1.0}), 2, "L2")
    ((delay, _),) = sync_delays(run)
    assert delay == 1.0 + 0.25 + 0.25


def test_no_takeover_is_assumed_while_the_primary_is_not_seen() -> None:
    run = led().plan(1, disk_delay=0.5).add(2, "trace", ev.Skipped(5))
    assert sync_delays(run) == [(0.5, "every disk slow")]


@pytest.mark.parametrize(
    ("links", "nodes", "expected"),
    [
        (["L2->A1"], "", None),
        (["L2->A1"], "A2", "the network to A1 unreliable and A2 down"),
        (["L2->A1", "L2->A2"], "L1", "the network to A1 A2 unreliable"),
        (["C2->L1", "C2->L2"], "", "the network to L1 L2 unreliable"),
        (["L2->A1"], "C1", None),
        (["L2->A1"], "A2 A3", None),
    ],
)
def test_bad_links_are_a_cause_only_if_commands_must_cross_them(links, nodes, expected) -> None:
    run = fail(led().plan(1, **lossy_links(*links)), 2, nodes)
    assert blamed(run).get("BAD_LINKS") == expected


def test_a_client_that_is_cut_off_does_not_make_a_harmless_bad_link_a_cause() -> None:
    run = led().plan(1, groups=[["C2"]], **lossy_links("L2->A1"))
    assert blamed(run) == {"C2": "C2 cut off"}


@pytest.mark.parametrize(("loss", "is_erratic"), [(0.0, False), (LOSSY, True)])
def test_slow_links_delay_four_messages_and_only_lossy_ones_may_take_longer(loss, is_erratic):
    links = {"L2->A1": {"delay": 0.25}, "L2->A2": {"delay": 0.25, "loss": loss}}
    (cause,) = causes(led().plan(1, profile="custom", links=links))
    assert (cause.delay, cause.is_erratic) == (1.0, is_erratic)


@pytest.mark.parametrize(
    "evidence",
    [
        ev.Lost("m", "L2", "loss"),
        ev.Lost("m", "L2", "refused"),
        ev.Delayed("m", "L2", "reorder", 1),
    ],
)
def test_a_message_that_is_lost_or_late_for_another_reason_shows_no_queue(evidence) -> None:
    run = led().plan(1, bandwidth={"bytes_per_second": 250_000})
    assert blamed(run.add(2, "A2", evidence)) == {}


def test_a_queue_is_due_to_the_limit_alone_and_ends_with_it() -> None:
    run = fail(led(), 1, "A1").plan(1, bandwidth={"bytes_per_second": 250_000})
    run.add(2, "A2", ev.Delayed("m", "L2", ev.QUEUED, 0.5))
    assert blamed(run) == {"LONG_QUEUES": "the links limited to 2 Mbit/s"}
    assert blamed(run.plan(2.1)) == {}
