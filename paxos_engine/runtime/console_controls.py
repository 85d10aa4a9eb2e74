"""What only the console does to a cluster in its own process. None of it is public."""

from functools import partial

from paxos_engine.node.inputs import Call
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.runtime.cluster import Cluster
from paxos_engine.runtime.timer_reports import TimerReports


class ConsoleControls:
    """The console's one way to the parts of a cluster; safe to use from any thread.

    Attributes:
        pace: the cluster's clock, which can be slowed and stopped.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._parts = cluster._parts  # noqa: SLF001 - so that `Cluster` needs no public name for it
        self.pace = self._parts.pace

    def report_timers(self) -> None:
        """Put the leaders' election timers into the trace from now on."""
        publish = self._parts.trace.publish
        leaders = self._parts.leaders
        self._parts.timer_reports = {name: TimerReports(publish, self.pace) for name in leaders}

    def lose_flights(self) -> bool:
        """Lose every message that travels or is delayed; return whether there is any."""
        senders = [name for name, pump in self._parts.pumps.items() if pump.has_flights]
        if senders:
            self.pace.end_crawl()  # first, so that the clock waits for whatever leaves next
        for name in senders:
            self._parts.running[name].before_next_turn(self._parts.pumps[name].lose_flights)
        return bool(senders)

    def take_over(self, preferred: str) -> str:
        """Make a leader start phase 1, and return its name.

        That is `preferred` if it can, and else the follower whose last attempt is oldest.

        Raises:
            ValueError: no leader can; the message says why for each.
        """
        obstacles = {name: self._obstacle(name) for name in self._parts.leaders}
        able = [name for name, obstacle in obstacles.items() if not obstacle]
        if not able:
            reasons = ", ".join(f"{name} {obstacle}" for name, obstacle in obstacles.items())
            raise ValueError(f"no leader can take over: {reasons}")
        oldest = min(able, key=lambda name: self._parts.histories.leader(name).number)
        name = preferred if preferred in able else oldest
        running = self._parts.running[name]
        running.post(partial(running.node.call, Call("take over")))
        return name

    def _obstacle(self, name: str) -> str:
        """Return what keeps a leader from starting phase 1, such as "is down"; "" if nothing."""
        status = self._parts.running[name].status
        leader = self._parts.histories.leader(name)
        if status != "up":
            return "is paused" if status == "paused" else "is down"
        if leader.is_joining:
            return "is not admitted yet"
        states = {LeaderState.PRIMARY: "leads already", LeaderState.PREPARING: "is in phase 1"}
        return states.get(leader.state, "")
