"""A console's cluster reports its election timers: truly, or as not known."""

import pytest

from paxos_engine import ClusterConfig, ClusterView
from paxos_engine.roles import events as ev
from paxos_engine.roles.leading.pre_vote import ElectionTimer
from paxos_engine.runtime.console_controls import ConsoleControls
from paxos_engine.runtime.timer_reports import MAX_REPORTS, NO_TIMER, TimerReports
from paxos_engine.wire.pace import Pace
from tests.runtime.driving import new_cluster, until


class Follower:
    """A leader whose timer has moved whenever it is asked."""

    name = "L1"
    expires_at = 1.0

    def describe_election_timer(self):
        self.expires_at += 0.001
        return ElectionTimer("pre-vote", self.expires_at - 0.2, self.expires_at)


@pytest.mark.parametrize("flight_seconds", [0.0, 1.0])
def test_only_at_full_speed_a_timer_that_moves_all_the_time_is_not_known(flight_seconds):
    clock = [0.0]
    pace = Pace(lambda: clock[0])
    pace.change(flight_seconds)
    events = []
    reports = TimerReports(lambda node, event: events.append(event), pace)
    follower = Follower()
    for _ in range(100):
        reports.after_turn(follower)
    assert len(events) == (100 if flight_seconds else MAX_REPORTS)
    assert (events[-1] == NO_TIMER) == (not flight_seconds)
    clock[0] += 0.2
    reports.after_turn(follower)
    assert events[-1].expires_at == follower.expires_at


@pytest.mark.parametrize(
    ("event", "is_kept"),
    [
        (ev.Paused(), True),
        (ev.Failed(), False),
        (ev.Crashed("crash", ""), False),
        (ev.Skipped(3), False),
    ],
)
def test_a_view_forgets_a_timer_that_may_have_been_set_anew(event, is_kept):
    cluster = new_cluster(ClusterConfig())
    ConsoleControls(cluster).report_timers()
    reader = cluster.trace.reader(limit=100_000)
    with cluster:
        until(lambda: cluster.now > 1)
        entries = list(reader.drain(100_000))
    view = ClusterView()
    view.apply_all(entries)
    assert view.nodes["L1"].timer.action == "pre-vote"
    assert view.nodes["L2"].timer is None
    view.apply(ev.Entry(entries[-1].seq + 1, view.now, "L1", event))
    assert (view.nodes["L1"].timer is not None) == is_kept
