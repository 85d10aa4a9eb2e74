"""What the record notes about instances, takeovers, gaps and waits, and what it forgets."""

import pytest

from paxos_engine import ClusterView
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.trace.view.incidents import record
from paxos_engine.trace.view.incidents.incident import MAX_CAUSES, Incident
from paxos_engine.trace.view.incidents.kinds import IncidentKind
from paxos_engine.trace.view.incidents.summary import name_cause, tell
from tests.trace.incident_runs import (
    LOSSY_NETWORK,
    NUMBER,
    down,
    fail,
    idle,
    led,
    told,
    viewed,
    vote,
)
from tests.tui.activity_runs import RunBuilder

WITH_MESSAGES = {"level": "everything"}
WITHOUT_A3 = "L1 L2 A1 A2"
RESTART = ev.Restarted(None, 0, 0, 0)


def incidents_of(run: RunBuilder, kind: IncidentKind | None = None, **header) -> list[Incident]:
    return [it for it in viewed(run.entries, **header).incidents if kind in (None, it.kind)]


# --- instances -------------------------------------------------------------------------------


def test_an_incident_covers_the_instances_that_were_under_way_during_it() -> None:
    run = vote(down(vote(led(), 1, [1, 2]), ("A3", 2, 4)), 3, [3, 4], WITHOUT_A3)
    (failure,) = incidents_of(vote(vote(run, 3, [5], "A1"), 5, [6]))
    assert (failure.first, failure.last, failure.last_chosen) == (3, 5, 4)


def test_a_stretch_has_the_incidents_that_share_an_instance_with_it() -> None:
    run = down(vote(led(), 1, [1, 2]), ("A1", 1.2, 1.5), ("A3", 2, 4))
    incidents = viewed(vote(run, 3, [3], WITHOUT_A3).entries).incidents
    found = [incidents.between(*stretch) for stretch in ((1, 2), (1, 3), (3, 9), (4, 9))]
    assert [[it.nodes for it in stretch] for stretch in found] == [[], [("A3",)], [("A3",)], []]


@pytest.mark.parametrize(("is_waiting", "instances"), [(True, [2]), (False, [])])
def test_an_outage_covers_the_instance_that_a_command_waits_for(is_waiting, instances) -> None:
    run = down(vote(led(), 1, [1]), ("A1", 2, 4), ("A2", 2, 4))
    if is_waiting:
        run.command(3, None)
    assert [list(it.instances) for it in incidents_of(run)] == [[], [], instances]


def test_an_outage_covers_all_that_was_proposed_in_it() -> None:
    run = vote(down(led().command(3, None), ("A1", 2, 4), ("A2", 2, 4)), 3, [1, 2], "A3")
    assert [list(it.instances) for it in incidents_of(run, IncidentKind.NO_QUORUM)] == [[1, 2]]


def test_a_wipe_covers_all_instances() -> None:
    (wipe,) = incidents_of(vote(led(), 1, [1, 2]).add(2, "A1", ev.Crashed("wipe", "")))
    assert wipe.first == 1


def test_an_incident_covers_nothing_from_before_the_trace() -> None:
    run = fail(led().add(0.2, "L1", ev.Restarted(None, 0, 40, 0)), 1, "A1")
    assert [it.first for it in incidents_of(run)] == [41]


@pytest.mark.parametrize(
    ("t", "event", "header", "first"),
    [
        (2, ev.Failed(), WITH_MESSAGES, 3),
        (2, ev.Failed(), {}, 5),  # nothing tells whether A3 was asked
        (5, ev.Failed(), WITH_MESSAGES, 5),  # its votes were overdue before
        (5, ev.Crashed("power cut", ""), WITH_MESSAGES, 3),
    ],
)
def test_an_absence_covers_the_votes_that_it_may_have_cut_short(t, event, header, first) -> None:
    run = vote(vote(led(), 1, [1, 2]), 1, [3, 4], WITHOUT_A3)
    (absence,) = incidents_of(idle(run, 1, t).add(t, "A3", event), **header)
    assert absence.first == first


def test_an_absence_covers_no_miss_of_an_earlier_one() -> None:
    run = down(led(), ("A3", 0.5, 1.1), ("A3", 1.2, 1.3))
    vote(vote(run, 1, [1, 2], WITHOUT_A3), 1.25, [3], WITHOUT_A3)
    fail(vote(run, 1.4, [4], WITHOUT_A3), 1.5, "A3")
    assert [it.first for it in incidents_of(run, **WITH_MESSAGES)] == [1, 3, 4]


@pytest.mark.parametrize(("voted", "first"), [([2], 3), ([3], 4)])
def test_an_absence_covers_no_miss_before_the_last_vote(voted, first) -> None:
    run = fail(vote(vote(led(), 1, [1, 2, 3], WITHOUT_A3), 1, voted, "A3"), 1.1, "A3")
    assert [it.first for it in incidents_of(run, **WITH_MESSAGES)] == [first]


def test_an_absence_covers_no_vote_that_the_node_was_not_asked_for() -> None:
    run = led()
    for instance, to in ((1, "A1"), (2, "A3")):
        run.add(1, "L2", ev.Sent(f"L2.{instance}", to, Accept(NUMBER, instance, NOOP, 0), 0))
    fail(vote(run, 1, [1, 2], WITHOUT_A3), 1.1, "A3")
    assert [it.first for it in incidents_of(run, **WITH_MESSAGES)] == [2]


def test_a_client_that_fails_covers_no_instance_that_is_already_chosen() -> None:
    run = fail(vote(led(), 1, [1, 2]), 1.1, "C1")
    assert [it.first for it in incidents_of(run, **WITH_MESSAGES)] == [3]


def test_a_split_begins_with_the_first_miss_of_any_of_its_nodes() -> None:
    run = vote(vote(led(), 1, [1]), 1, [2], WITHOUT_A3).plan(1.1, groups=[["L1", "A3"]])
    assert [it.first for it in incidents_of(run, **WITH_MESSAGES)] == [2]


def test_a_slow_disk_covers_no_instance_that_is_already_chosen() -> None:
    run = vote(led(), 1, [1, 2], WITHOUT_A3).plan(1.1, disk_delays={"A3": 1.0})
    assert [it.first for it in incidents_of(run, **WITH_MESSAGES)] == [3]


# --- missing events --------------------------------------------------------------------------


def test_a_failure_that_is_only_inferred_has_no_exact_duration() -> None:
    run = led().add(2, "trace", ev.Skipped(5)).add(2.2, "A1", ev.Lost("m", "L2", "failed"))
    idle(run, 3, 3).add(4, "A1", ev.Recovered())
    (failure,) = incidents_of(run, IncidentKind.DOWN)
    assert tell(failure) == "A1 was down for at least 1.0 s"


def test_a_takeover_is_not_timed_if_a_part_of_its_cause_is_only_inferred() -> None:
    run = led().add(1, "trace", ev.Skipped(5)).add(1.1, "L1", ev.HeartbeatHeard(NUMBER, "L2"))
    run.plan(2, cuts=[["A2", "L2"]]).add(2.2, "A1", ev.Lost("m", "L2", "failed"))
    (failure,) = incidents_of(idle(run, 3, 3).leads(3.4, "L1"), IncidentKind.DOWN)
    assert tell(failure) == "A1 is down, with the link from A2 to L2 cut: L1 took over"


def test_a_primary_is_forgotten_over_missing_events_until_it_shows_itself() -> None:
    run = led().add(1, "trace", ev.Skipped(0))
    assert viewed(run.entries).incidents.primary == "L2"
    run.add(2, "trace", ev.Skipped(5))
    assert viewed(run.entries).incidents.primary == ""
    idle(run.add(2.1, "L2", ev.HeartbeatHeard(NUMBER, "L1")), 3, 3)
    assert viewed(run.entries).incidents.primary == "L1"


def test_a_wait_is_not_credited_for_the_time_of_missing_events() -> None:
    run = idle(fail(led(), 1, "A1 A2").command(1, None), 1, 3).add(9, "trace", ev.Skipped(5))
    assert [it.longest_wait for it in incidents_of(run, IncidentKind.DOWN)] == [2, 2]


# --- takeovers -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("node", "event", "is_new"),
    [
        ("L2", ev.Yielded(NUMBER, ""), True),
        ("L2", RESTART, True),
        ("L1", ev.Yielded(NUMBER, ""), False),
        ("L3", RESTART, False),
        ("L2", ev.Paused(), False),
    ],
)
def test_a_primary_takes_over_again_only_after_it_has_stepped_down(node, event, is_new) -> None:
    entries = led().add(1, node, event).leads(2, "L2").entries
    assert viewed(entries, leaders=("L1", "L2", "L3")).incidents.takeover_seq == (
        entries[-1].seq if is_new else 1
    )


def test_the_takeover_of_another_leader_is_the_latest() -> None:
    entries = led().leads(2, "L1").entries
    assert viewed(entries).incidents.takeover_seq == entries[-1].seq


@pytest.mark.parametrize(("outbid", "primary"), [("A1", "L1"), ("A1 A2", "L2")])
def test_a_leader_takes_over_if_a_quorum_can_still_vote_for_it(outbid, primary) -> None:
    own = ProposalNumber(8, 1)
    run = led()
    for acceptor in ("A1", "A2", "A3"):
        number = ProposalNumber(9, 2) if acceptor in outbid else own
        run.add(1, acceptor, ev.Promised(number, 1, None, (), 0, 1))
    assert viewed(run.add(2, "L1", ev.BecamePrimary(own, "")).entries).incidents.primary == primary


def test_a_takeover_without_a_cause_is_over_at_once() -> None:
    assert [(it.start, it.end) for it in incidents_of(led().leads(2, "L1"))] == [(2, 2)]


def test_a_takeover_soon_after_a_fault_is_its_doing_though_only_later_commands_wait() -> None:
    run = idle(down(led(), ("L2", 1, 2)).command(2.2, None), 2, 3).leads(3.2, "L1")
    assert told(run.entries) == ["L2 was down for 1.0 s: L1 took over in 2.2 s"]


def test_a_takeover_is_timed_only_from_the_loss_of_the_primary() -> None:
    assert told(led().plan(1, **LOSSY_NETWORK).leads(2, "L1").entries) == [
        "the network is lossy: L1 took over"
    ]
    run = fail(down(led(), ("L1", 1, 5)), 3, "L2").leads(5.5, "L1")
    assert told(run.entries)[-1] == "L2 is down, earlier with L1 down: no leader, L1 took over"


@pytest.mark.parametrize(("notes", "is_unsafe"), [(["torn"], False), (["UNSAFE: x", ""], True)])
def test_an_unsafe_restart_is_remembered(notes, is_unsafe) -> None:
    run = led()
    for note in notes:
        run.add(1, "A1", ev.Restarted(None, 0, 0, 0, note))
    assert viewed(run.entries).incidents.has_unsafe_restart == is_unsafe


# --- gaps ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("proposed", "chosen", "gap"),
    [
        ([2], [3], 2),
        ([2, 3], [2, 4], 3),
        ([2], [2, 3], 0),
        ([2], [], 0),  # nothing has overtaken it
        ([2], [2, 4], 0),  # the open instance was proposed after the split
    ],
)
def test_a_block_opens_a_gap_if_one_of_its_proposals_is_overtaken(proposed, chosen, gap) -> None:
    run = vote(led(), 0.5, [1]).plan(1, groups=[["L2"]]).plan(1.2)
    for instance in proposed:
        run.add(1.1, "L2", ev.Proposed(instance, NUMBER, NOOP, ()))
    fail(vote(run, 1.3, chosen), 1.5, "L2").leads(2, "L1")
    assert max(it.gap for it in incidents_of(run)[-1].effects) == gap


def test_a_fault_that_lasts_beyond_its_block_is_not_blamed_for_a_later_gap() -> None:
    run = fail(down(led(), ("A1", 1, 1.2)), 1.1, "A2")
    fail(vote(run, 1.3, [2], "A1 A3"), 1.5, "L2").leads(2, "L1")
    assert told(run.entries)[-1] == "L2 is down: L1 took over in 0.5 s"


def test_no_gap_is_told_of_a_block_that_is_dropped(monkeypatch) -> None:
    monkeypatch.setattr(record, "MAX_INCIDENTS", 1)
    run = led().plan(1, groups=[["L2"]]).add(1.1, "L2", ev.Proposed(1, NUMBER, NOOP, ())).plan(1.2)
    fail(vote(run, 1.3, [2]), 1.5, "L2").leads(2, "L1")
    assert told(run.entries) == ["L2 is down: L1 took over in 0.5 s"]


def test_no_gap_is_told_if_missing_events_may_have_filled_it() -> None:
    run = led().add(0.5, "trace", ev.Skipped(5)).add(0.6, "L1", ev.HeartbeatHeard(NUMBER, "L2"))
    run.plan(1, groups=[["L2"]]).add(1.1, "L2", ev.Proposed(1, NUMBER, NOOP, ())).plan(1.2)
    fail(vote(run, 1.3, [2]), 1.5, "L2").leads(2, "L1")
    assert told(run.entries)[-1] == "L2 is down: L1 took over in 0.5 s"


# --- waits -----------------------------------------------------------------------------------


def test_a_command_that_still_waits_is_credited_as_time_passes() -> None:
    run = idle(fail(led(), 1, "A1 A2").command(2, None).command(3, None), 1, 5)
    assert told(run.entries) == ["A1 A2 are down: no quorum, commands waited 3.0 s"]
    assert not any(effects.peak_waits for it in incidents_of(run) for effects in it.effects)


def test_a_command_that_still_waits_gives_a_slow_disk_no_more_than_one_sync() -> None:
    run = idle(led().plan(1, disk_delay=1.0).command(2, None), 1, 5)
    assert told(run.entries) == ["every disk is slow: commands waited 1.0 s"]


def test_the_commands_of_a_crashed_client_wait_no_longer() -> None:
    run = led().command(0.5, None).add(1, "C1", ev.Crashed("crash", "")).add(1, "C1", RESTART)
    idle(fail(run, 2, "A1 A2").command(4, None), 1, 5)
    assert told(run.entries)[-1] == "A1 A2 are down: no quorum, commands waited 1.0 s"


def test_the_wait_of_a_client_that_is_cut_off_is_credited_before_and_with_its_answer() -> None:
    run = led().plan(1, groups=[["C1"]]).plan(4).command(2, 2.2)
    assert told(run.entries) == ["C1 was cut off for 3.0 s: commands waited 2.2 s"]
    run = idle(led().plan(1, groups=[["C1"]]).command(2, None), 1, 4)
    assert told(run.entries) == ["C1 is cut off: commands waited 2.0 s"]


def test_a_fault_gets_no_part_of_a_wait_from_before_it_began() -> None:
    run = led().command(1, 4).plan(3, **LOSSY_NETWORK)
    assert told(run.entries) == ["the network is lossy: commands waited 2.0 s"]


def test_the_example_of_the_package_is_told_as_it_says() -> None:
    run = fail(fail(fail(led(), 0.2, "A1"), 2, "L2"), 5, "A2").leads(2.4, "L1")
    down(run.command(8, 6.1), ("A3", 8, 14), ("A4", 9, 14))
    sentences = told(run.entries, acceptors=("A1", "A2", "A3", "A4", "A5"), quorum=(3, 3))
    assert "A3 was down for 6.0 s, with A1 A2 down: no quorum, commands waited 6.1 s" in sentences


def test_a_cause_of_an_outage_is_told_though_it_lay_between_two_samples() -> None:
    run = down(led(), ("A1", 1, 6), ("A2", 3, 6.3), ("A3", 5, 9))
    (outage,) = incidents_of(run, IncidentKind.NO_QUORUM)
    assert list(map(name_cause, outage.causes)) == ["A1 A2 down", "A2 A3 down"]


@pytest.mark.parametrize("fails_again", [False, True])
def test_an_effect_is_told_as_past_once_a_partner_is_back(fails_again) -> None:
    run = fail(down(led(), ("A1", 1, 6)), 3, "A2")
    if fails_again:
        fail(run, 8, "A1")
    during = [entry for entry in idle(run, 1, 9).entries if entry.t < 6]
    assert told(during)[1] == "A2 is down, with A1 down: no quorum"
    assert told(run.entries)[1] == "A2 is down, earlier with A1 down: no quorum"


def test_an_outage_gets_the_whole_wait_though_its_cause_changes() -> None:
    run = down(led().command(3, 6), ("A1", 1, 6), ("A2", 3, 9), ("A3", 5, 9))
    (outage,) = incidents_of(run, IncidentKind.NO_QUORUM)
    assert tell(outage) == (
        "there was no quorum for 6.0 s, with A1 A2 down and then with A2 A3 down: "
        "commands waited 6.0 s"
    )


def test_a_cause_that_comes_back_is_named_again() -> None:
    run = down(fail(led(), 1, "A1"), ("A2", 2, 4), ("A3", 3, 6), ("A2", 5, 7))
    (outage,) = incidents_of(run, IncidentKind.NO_QUORUM)
    assert list(map(name_cause, outage.causes)) == ["A1 A2 down", "A1 A3 down", "A1 A2 down"]


def test_every_part_of_a_cause_ranks_by_its_effects_and_a_spare_fault_does_not() -> None:
    run = fail(led(), 1, "A1 L1 A2").command(2, 3).command(4, 1.5)
    run.add(5, "A1", ev.Recovered())
    ranks = [(it.lost_quorum, it.longest_wait) for it in incidents_of(run, IncidentKind.DOWN)]
    assert ranks == [(True, 3), (False, 0), (True, 3)]


def test_two_outages_at_once_have_a_cause_each() -> None:
    run = fail(led(), 1, "C1 L1 L2 A1 A2")
    current = viewed(run.entries).incidents.current
    outages = {it.kind: name_cause(*it.causes) for it in current if it.causes}
    assert outages == {"no leader": "L1 L2 down", "no quorum": "A1 A2 down"}
    lost_quorum = [it.nodes for it in incidents_of(run) if it.lost_quorum]
    assert lost_quorum == [("A1",), ("A2",)]


# --- steps of one change ---------------------------------------------------------------------


def test_only_a_rule_that_is_amended_at_once_is_no_incident() -> None:
    first = {"cuts": [["L1", "A1"]]}
    second = {"cuts": [["L1", "A2"]]}
    run = fail(led(), 0.5, "A3").plan(1, **first).plan(1.05, **second)
    assert len(incidents_of(run, IncidentKind.CUT)) == 1
    assert len(incidents_of(led().plan(1, **first).plan(1.2, **second))) == 2
    assert len(incidents_of(led().plan(1, **first).plan(1.05, disk_delay=1.0))) == 2


def test_an_amended_rule_leaves_the_causes_of_other_faults_alone() -> None:
    step = [["L1", "A1"], ["L1", "A2"], ["L2", "A1"], ["L2", "A2"]]
    run = down(led().plan(0.5, disk_delay=1.0), ("L2", 1, 2))
    run.plan(2.5, disk_delay=1.0, cuts=step).plan(2.55, disk_delay=1.0, cuts=[*step, ["L1", "A3"]])
    incidents = viewed(run.entries).incidents
    blocks = [
        name_cause(it.cause.faults) for it in incidents.cause_history.recent if it.cause.blocks
    ]
    assert blocks == ["L2 down", "5 links cut"]
    assert [name_cause(*it.causes) for it in incidents if it.causes] == ["5 links cut"]


def test_an_amended_rule_leaves_the_earlier_causes_of_an_outage() -> None:
    run = down(fail(led(), 1, "A1"), ("A2", 2, 4), ("A3", 3, 6.02))
    run.plan(6, groups=[["A2"]]).plan(6.05, groups=[["A2", "L1"]])
    (outage,) = incidents_of(run, IncidentKind.NO_QUORUM)
    causes = ["A1 A2 down", "A1 A3 down", "A1 down and L1 A2 cut off"]
    assert list(map(name_cause, outage.causes)) == causes


def test_a_brief_rule_is_kept_if_only_an_older_one_of_its_kind_goes_on() -> None:
    run = led().plan(1, disk_delays={"A1": 1.0}).plan(2, disk_delays={"A1": 1.0, "A2": 2.0})
    assert len(incidents_of(run.plan(2.05, disk_delays={"A1": 1.0}))) == 2


def test_an_outage_between_two_steps_of_one_repair_is_no_incident() -> None:
    run = led().plan(1, groups=[["L1", "L2"]]).plan(5.02)
    down(run, ("L1", 2, 5), ("L2", 2, 5.04))
    assert [it.start for it in incidents_of(run, IncidentKind.NO_QUORUM)] == [1]


# --- memory and copies -----------------------------------------------------------------------


def test_a_period_is_forgotten_soon_after_its_end_unless_a_command_of_its_time_waits() -> None:
    run = idle(down(led(), ("L2", 1, 2)), 1, 9)
    assert viewed(run.entries).incidents.cause_history.recent == ()
    assert len(viewed(run.command(1.5, None).entries).incidents.cause_history.recent) == 1


def test_an_outage_keeps_its_first_causes_and_its_latest() -> None:
    run = led()
    for t in range(1, 21):
        run.plan(t, groups=[["L1", "L2", f"C{t + 1}"]])
    (outage,) = incidents_of(idle(run, 21, 21), IncidentKind.NO_QUORUM)
    clients = [split.nodes[-1] for (split,) in outage.causes]
    assert clients == [*(f"C{t + 1}" for t in range(1, MAX_CAUSES)), "C21"]


def test_a_wait_for_dropped_incidents_is_credited_to_no_other(monkeypatch) -> None:
    monkeypatch.setattr(record, "MAX_INCIDENTS", 2)
    run = down(led().command(1, 8), ("A1", 1, 2), ("A2", 1, 2), ("L1", 3, 4))
    down(run, ("L1", 5, 6), ("L1", 7, 8))
    assert not any(it.effects or it.longest_wait for it in incidents_of(run))


def test_a_copy_is_not_changed_by_what_follows() -> None:
    run = fail(led().command(1, None), 1, "A1 A2")
    view = viewed(run.entries)
    copy = view.copy()
    shared = len(run.entries)
    view.apply(ev.Entry(shared, 2, "C1", ev.Crashed("crash", "")))
    view.apply(ev.Entry(shared + 1, 2, "A1", ev.Recovered()))
    entries = idle(run, 2, 4).entries
    copy.apply_all(entries[shared:])
    assert list(copy.incidents) == list(viewed(entries).incidents)


def test_the_version_changes_exactly_when_the_incidents_do() -> None:
    run = led().plan(1, groups=[["L1", "L2"]]).plan(5.02).command(3, 2.5).command(4, 1.6)
    down(run, ("L1", 2, 5), ("L2", 2, 5.04))
    view = ClusterView()
    for entry in idle(run, 1, 7).entries:
        version = view.incidents.version
        before = list(view.incidents)
        view.apply(entry)
        assert (view.incidents.version > version) == (list(view.incidents) != before), entry
