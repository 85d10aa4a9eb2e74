"""Plans the faults of a run that judges takeovers (`takeovers.py`).

Most of them hit followers and acceptors, and leave the primary its quorum. Times are drawn in
election timeouts, so that they mean the same under every timing.
"""

import random
from dataclasses import replace
from typing import Final

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan

WARM_UP: Final = 8
"""The timeouts before the first fault, in which all leaders hear of the first primary."""

ABSENCES: Final = (0.2, 1.5, 3, 3, 7)
"""How many timeouts a fault lasts."""

LONG_OUTAGE: Final = 60
"""The timeouts without any acceptor, or any leader, after which an unbounded backoff shows."""

LONG_OUTAGE_PROBABILITY: Final = 0.25

SLOW_SYNC: Final = 8
"""The timeouts that a slow disk takes: a primary that stalled has long been back by then."""

RECOVERY_TIMEOUTS: Final = 6
RECOVERY_SECONDS: Final = 4.0
RECOVERY_HOPS: Final = 40
"""What a healed cluster gets for an election, for its backoffs, and for messages in a row."""

PIPELINE: Final = 256
"""No command waits for the round trips of others, which would count against the takeover."""

KINDS: Final = ("host", "host", "link", "follower", "follower", "acceptor", "primary", "late claim")


def with_takeovers(plan: SimulationPlan, value: str, rng: random.Random) -> SimulationPlan:
    """Replace the faults and the commands of `plan`, whose clients will submit `value`."""
    planner = _Planner(plan, rng)
    for _ in range(rng.randint(1, 4)):
        planner.add(rng.choice(KINDS))
    if rng.random() < LONG_OUTAGE_PROBABILITY:
        planner.add("outage")
    clients = plan.shape.client_names
    times = [0.0, *planner.asked_at]
    times += [rng.uniform(0.0, planner.end) for _ in range(rng.choice((0, 10)))]
    timeout = plan.shape.timing.election_timeout
    recovery = RECOVERY_TIMEOUTS * timeout + RECOVERY_SECONDS + RECOVERY_HOPS * max(plan.latency)
    return replace(
        plan,
        shape=replace(plan.shape, pipeline=PIPELINE),
        faults=PERFECT,
        acts=tuple(sorted(planner.faults)),
        asks=tuple(PlannedCommand(t, rng.choice(clients), value) for t in sorted(times)),
        storm=planner.end,
        calm=recovery,
        judges_takeovers=True,
    )


class _Planner:
    """Lines up faults, each with its repair. The next may begin before that repair."""

    def __init__(self, plan: SimulationPlan, rng: random.Random) -> None:
        self._config = plan.shape
        self._rng = rng
        self._timeout = plan.shape.timing.election_timeout
        self._start = WARM_UP * self._timeout
        self.end = self._start
        self.faults: list[PlannedFault] = []
        self.asked_at: list[float] = []

    def add(self, kind: str) -> None:
        """Add a fault of one of `KINDS`, or the long outage."""
        rng = self._rng
        acceptors = self._config.acceptor_names
        *followers, primary = self._config.leader_names  # until an earlier fault changes that
        follower = rng.choice(followers)
        length = rng.choice(ABSENCES)
        stop = rng.choice(("fail", "pause", "crash"))
        match kind:
            case "host":
                neighbours = [name for name in acceptors if name[1:] == follower[1:]]
                self._add("partition", (follower, *neighbours), length, repair="heal")
            case "link":
                self._add("cut", (primary, follower), length, repair="heal")
            case "follower":
                self._add(stop, (follower,), length)
            case "acceptor":
                self._add(stop, (rng.choice(acceptors),), length)
            case "primary":
                self._add(stop, (primary,), length)
            case "late claim":
                length = 2 + SLOW_SYNC + len(followers)
                self._add("pause", (primary,), 2)
                for name in followers:
                    self._add("slow disk", (name,), 2, "slow disk", SLOW_SYNC * self._timeout)
            case _:
                length = LONG_OUTAGE
                self._add_long_outage()
        self.end = max(self.end, self._start + length * self._timeout)
        self._start += (length + 2) * self._timeout * rng.uniform(0.5, 1.5)

    def _add_long_outage(self) -> None:
        """Let the primary back off, or else the clients, or the leaders that want to claim."""
        config = self._config
        silent = self._rng.choice((config.acceptor_names, config.leader_names))
        self.asked_at.append(self._start + self._timeout)
        for name in silent:
            self._add("fail", (name,), LONG_OUTAGE)
        if silent == config.acceptor_names and self._rng.random() < 0.5:
            for name in config.leader_names:
                self._add("crash", (name,), 2)

    def _add(
        self,
        kind: str,
        nodes: tuple[str, ...],
        timeouts: float,
        repair: str = "recover",
        amount: float = 0.0,
    ) -> None:
        repaired_at = self._start + timeouts * self._timeout
        self.faults.append(PlannedFault(self._start, kind, nodes, amount))
        self.faults.append(PlannedFault(repaired_at, repair, () if repair == "heal" else nodes))
