"""The record of incidents, and its words. Random runs are in test_stretch_causes.py."""

import pytest
from msgspec.structs import replace

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.trace.view.incidents import record
from paxos_engine.trace.view.incidents.summary import tell
from tests.ladder.reading import ladder_of
from tests.trace.incident_runs import down, led, told
from tests.tui.activity_runs import RunBuilder, failover
from tests.tui.folding.stretches import outage_run, view_of


def test_a_takeover_and_its_wait_follow_only_from_the_fault_that_caused_them() -> None:
    run = failover().add(1, "A1", ev.Failed()).plan(3, profile="lossy").plan(10)
    assert told(run.entries) == [
        "A1 is down",
        "the network was lossy for 7.0 s",
        "L2 is down: L1 took over in 2.5 s, commands waited 2.5 s",
    ]


def test_a_brief_fault_is_not_blamed_for_the_wait_of_the_next() -> None:
    run = led().command(0.99, 2).plan(1, groups=[["L2"]]).plan(1.003).add(1.003, "L2", ev.Failed())
    waits = [it.longest_wait for it in view_of(run.leads(2.9, "L1").entries).incidents]
    assert waits == pytest.approx([0.003, 1.987])


def test_the_wait_for_a_takeover_belongs_to_the_loss_of_every_leader() -> None:
    run = led().add(1, "L1", ev.Failed()).add(1, "L2", ev.Failed()).add(4, "L1", ev.Recovered())
    run.command(1, 5).leads(5.9, "L1")
    assert [it.longest_wait for it in view_of(run.entries).incidents] == [5, 5, 5]
    run.add(4.1, "A1", ev.Failed()).add(4.1, "A2", ev.Failed()).add(5.8, "A2", ev.Recovered())
    assert told(run.entries)[1].endswith("with L1 down: no leader, commands waited 3.0 s")


@pytest.mark.parametrize("order", [("A1", "A2"), ("A2", "A1")])
def test_nodes_that_fail_together_are_one_incident(order) -> None:
    run = led().command(2, 8)
    for t, node in zip((1, 1.3), order, strict=True):
        run.add(t, node, ev.Failed()).add(10, node, ev.Recovered())
    assert told(run.entries) == ["A1 A2 were down for 9.0 s: no quorum, commands waited 8.0 s"]


@pytest.mark.parametrize(
    ("side", "header", "expected"),
    [
        ("L2 A1 A2", {}, "L1 A3 are cut off"),
        ("L2 A1", {}, "L2 A1 are cut off"),
        ("L1 L2 A1", {}, "L1 L2 A1 are cut off: no quorum"),
        ("L1 L2 A1", {"quorum": (3, 1)}, "A2 A3 are cut off"),
        ("L2 A1", {"quorum": (3, 1), "mode": "classic"}, "L2 A1 are cut off: no quorum"),
        ("C1", {}, "C1 is cut off"),
    ],
)
def test_the_side_that_cannot_work_is_cut_off(side, header, expected) -> None:
    assert told(led().plan(1, groups=[side.split()]).entries, **header) == [expected]


def test_the_log_draws_the_same_side_as_cut_off() -> None:
    first, *others = led().plan(1, groups=[["L1", "L2", "A1"]]).entries
    ladder = ladder_of([replace(first, event=replace(first.event, quorum=(3, 1))), *others])
    assert ladder.rows[-1].setting.cut_off == {"A2", "A3"}


def test_a_takeover_without_a_cause_is_blamed_on_nothing() -> None:
    run = led().add(1, "A1", ev.Failed()).leads(1.5, "L1")
    assert told(run.entries) == ["A1 is down", "L2 lost the lead: L1 took over"]


def test_a_later_fault_that_changes_nothing_is_no_cause() -> None:
    run = down(led().command(3, 6), ("A1", 1, 9), ("A2", 3, 9), ("A3", 3.5, 9))
    assert told(run.entries) == [
        "A1 was down for 8.0 s",
        "A2 was down for 6.0 s, with A1 down: no quorum, commands waited 6.0 s",
        "A3 was down for 5.5 s",
    ]


def test_a_spare_fault_becomes_a_cause_when_another_ends() -> None:
    run = down(led().command(3, 6), ("A1", 1, 6), ("A2", 3, 9), ("A3", 5, 9))
    assert told(run.entries)[1:] == [
        "A2 was down for 6.0 s, with A1 down: no quorum, commands waited 3.0 s",
        "A3 was down for 4.0 s, with A2 down: no quorum, commands waited 3.0 s",
    ]


def test_nodes_that_fail_together_share_no_effect_that_only_one_has() -> None:
    run = down(led().command(1.5, 0.5).leads(1.9, "L1"), ("A1", 1, 9), ("L2", 1.5, 9))
    assert told(run.entries) == [
        "A1 was down for 8.0 s",
        "L2 was down for 7.5 s: L1 took over in 0.4 s, commands waited 0.5 s",
    ]


def test_the_steps_of_one_repair_are_no_causes() -> None:
    run = down(led().command(3, 6.1), ("A1", 1, 9), ("A2", 3, 9.02), ("A3", 5, 9.04))
    assert told(run.entries)[2] == "A3 was down for 4.0 s"


def test_links_that_are_cut_one_at_a_time_are_one_fault() -> None:
    links = [[leader, acceptor] for acceptor in ("A1", "A2", "A3") for leader in ("L1", "L2")]
    run = led().command(2, 3)
    for count in range(1, len(links) + 1):
        run.plan(1 + count / 1000, cuts=links[:count])
    assert [tell(it) for it in view_of(run.plan(5).entries).incidents] == [
        "there was no quorum for 4.0 s, with 6 links cut: commands waited 3.0 s",
        "6 links were cut for 4.0 s: no quorum, commands waited 3.0 s",
    ]


def test_a_sync_that_outlasts_a_slow_disk_is_still_its_doing() -> None:
    run = led().plan(1, disk_delays={"L1": 1.0}).add(2, "L2", ev.Failed()).plan(2.5)
    *_, failure = told(run.command(2, 1.5).leads(3.4, "L1").entries)
    assert failure.endswith("; earlier with the disk of L1 slow: commands waited 1.5 s")


def test_brief_splits_that_only_opened_a_gap_are_told_with_it() -> None:
    number = ProposalNumber(1, 2)
    run = led().plan(0.2, groups=[["L2"]]).plan(0.21)
    run.plan(2, groups=[["L2"]]).plan(2.1).plan(2.2, groups=[["L2"]])
    run.add(2.2, "L2", ev.Proposed(1, number, NOOP, ())).plan(2.3)
    for acceptor in ("A1", "A2"):
        run.add(2.31, acceptor, ev.AcceptedValue(2, number, NOOP, 1)).add(
            2.31, acceptor, ev.Synced(1, 1, 1)
        )
    assert told(run.add(2.5, "L2", ev.Failed()).leads(3, "L1").entries) == [
        "L2 was cut off for a moment",
        "L2 is down: L1 took over in 0.5 s; with L2 cut off before: a gap at #1",
    ]


@pytest.mark.parametrize(("silenced", "behind"), [("A1", ()), ("A1 A2", ("L1",))])
def test_a_follower_is_cut_off_only_if_it_hears_less_than_a_quorum(silenced, behind) -> None:
    run = led().plan(1, cuts=[[acceptor, "L1"] for acceptor in silenced.split()])
    (cut,) = view_of(run.entries).incidents
    assert cut.nodes == behind


def test_faults_that_were_never_in_force_together_are_not_one_cause() -> None:
    run = led().plan(1, disk_delay=0.6).command(1.9, 1.3).plan(2)
    run.plan(2.4, profile="lossy", everywhere={"loss": 0.15})
    assert told(run.entries) == [
        "every disk was slow for 1.0 s: commands waited 0.5 s",
        "the network is lossy: commands waited 0.8 s",
    ]


def test_a_crash_stays_in_the_cause_while_too_few_are_left_for_a_takeover() -> None:
    run = down(led().command(3, 6), ("A1", 1, 9))
    run.add(3, "L2", ev.Crashed("crash", "")).add(5, "L2", ev.Recovered())
    assert told(run.entries, quorum=(3, 1)) == [
        "A1 was down for 8.0 s",
        "L2 was down for 2.0 s, with A1 down: no quorum, commands waited 6.0 s",
    ]


@pytest.mark.parametrize(
    ("sync", "wait", "expected"),
    [
        (2.5, 3, ["the network is lossy", "every disk is slow: commands waited 3.0 s"]),
        (0.02, 3, ["the network is lossy: commands waited 3.0 s", "every disk is slow"]),
        (
            1.0,
            3.5,
            [
                "the network is lossy",
                "every disk is slow, with the network lossy: commands waited 3.5 s",
            ],
        ),
    ],
)
def test_of_two_delays_only_those_are_a_cause_that_the_wait_needs(sync, wait, expected) -> None:
    lossy = {"profile": "lossy", "everywhere": {"loss": 0.15}}
    run = led().plan(1, **lossy).plan(2, **lossy, disk_delay=sync).command(3, wait)
    assert told(run.entries) == expected


@pytest.mark.parametrize(
    ("evidence", "effect"),
    [
        (ev.Delayed("m", "L2", ev.QUEUED, 0.8), ": commands waited 2.0 s"),
        (ev.Lost("m", "L2", ev.QUEUE_FULL), ": commands waited 2.0 s"),
        (ev.Delayed("m", "L2", ev.QUEUED, 0.02), ""),
        (ev.Delayed("m", "L2", "delay", 0.8), ""),
    ],
)
def test_a_limit_on_the_links_is_a_cause_only_if_messages_queue(evidence, effect) -> None:
    limit = {"bytes_per_second": 250_000}
    run = led().plan(1, bandwidth=limit).command(2, 2).add(3, "A1", evidence)
    assert told(run.entries) == [f"the links are limited to 2 Mbit/s{effect}"]


def test_a_slow_disk_gets_only_its_own_delay_of_a_wait_in_a_long_queue() -> None:
    run = led().plan(1, disk_delay=0.6, bandwidth={"bytes_per_second": 4_000}).command(2, 2)
    assert told(run.add(3.9, "A1", ev.Delayed("m", "L2", ev.QUEUED, 1.9)).entries) == [
        "the links are limited to 32 kbit/s: commands waited 2.0 s",
        "every disk is slow: commands waited 0.6 s",
    ]


def test_a_client_that_is_cut_off_does_not_hold_up_another() -> None:
    run = led().plan(1, groups=[["C2"]]).command(2, 2)
    assert told(run.entries) == ["C2 is cut off"]


def test_a_leader_that_reads_old_promises_has_not_taken_over() -> None:
    old = ProposalNumber(2, 1)
    new = ProposalNumber(3, 2)
    run = RunBuilder().add(0.1, "L2", ev.BecamePrimary(new, "takeover"))
    for acceptor in ("A1", "A2"):
        run.add(0.1, acceptor, ev.Promised(new, 1, None, (), 0, 1))
    run.add(1, "L1", ev.BecamePrimary(old, "takeover")).add(3, "L2", ev.Failed())
    run.add(3.5, "L1", ev.BecamePrimary(ProposalNumber(4, 1), "takeover"))
    assert told(run.entries) == ["L2 is down: L1 took over in 0.5 s"]


def test_missing_events_end_what_is_known_of_a_fault() -> None:
    run = led().add(1, "A1", ev.Failed()).add(3, "trace", ev.Skipped(5))
    assert told(run.entries) == ["A1 was down for at least 2.0 s", "L1 L2 A1 A2 A3 are not seen"]


def test_only_a_silence_in_which_heartbeats_were_due_is_a_standstill() -> None:
    suspended = [replace(it, t=it.t + 20) if it.t > 3.5 else it for it in outage_run()]
    assert told(suspended)[1:] == ["the whole cluster stood still for 20 s"]
    assert not told(suspended, is_scripted=True)[1:]
    slow_beats = [replace(it, t=it.t * 50) for it in outage_run() if it.t < 1]
    assert not told(slow_beats)


def test_old_incidents_are_only_counted_unless_they_last(monkeypatch) -> None:
    monkeypatch.setattr(record, "MAX_INCIDENTS", 5)
    run = led().add(0.5, "A1", ev.Failed()).command(1, 0.5)
    for t in range(1, 21):
        run.add(t, "L2", ev.Paused()).add(t + 0.5, "L2", ev.Resumed())
    incidents = view_of(run.entries).incidents
    assert [it.start for it in incidents] == [0.5, 17, 18, 19, 20]
    assert (incidents.dropped.total, incidents.dropped.longest_wait) == (16, 0.5)
