"""Puts a leader's election timer into the trace. It only reads the role, so it changes no run."""

from typing import Final

from paxos_engine.node.cycle import Publish
from paxos_engine.roles.events import TimerSet
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.pre_vote import ElectionTimer
from paxos_engine.wire.pace import Pace

MAX_REPORTS: Final = 12
PERIOD: Final = 0.2
"""Each chosen value moves the timer. So at full speed, a period's last report is `NO_TIMER`."""

NO_TIMER: Final = TimerSet(action="", acts_at=0.0, expires_at=0.0, length=0.0)

_WINDING_ACTIONS: Final = ("pre-vote", "new try")
"""The actions of a timer that was wound up. During a pre-vote, it is at most extended."""


class TimerReports:
    """Publishes `TimerSet` after each turn that has changed one leader's election timer.

    Args:
        publish: publishes events to the trace.
        pace: the cluster's clock.
    """

    def __init__(self, publish: Publish, pace: Pace) -> None:
        self._publish = publish
        self._pace = pace
        self._reported: ElectionTimer | None = None
        self._length = 0.0
        self._period_ends = 0.0
        self._reports_left = 0

    def after_turn(self, leader: PaxosLeader) -> None:
        """Report the timer of `leader`, if it has changed."""
        timer = leader.describe_election_timer()
        if timer == self._reported:
            return
        now = self._pace.now()
        if now >= self._period_ends or self._pace.flight_seconds:
            self._period_ends = now + PERIOD
            self._reports_left = MAX_REPORTS
        if not self._reports_left:
            return
        self._reports_left -= 1
        self._reported = timer if self._reports_left else None
        self._publish(leader.name, self._event_for(self._reported, now))

    def _event_for(self, timer: ElectionTimer | None, now: float) -> TimerSet:
        if timer is None:
            return NO_TIMER
        left = max(0.0, timer.expires_at - now)
        self._length = left if timer.action in _WINDING_ACTIONS else max(left, self._length)
        return TimerSet(timer.action, timer.acts_at, timer.expires_at, self._length)
