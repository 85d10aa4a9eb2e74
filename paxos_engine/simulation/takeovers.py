"""Judges takeovers: a primary that works stays, and one that fails is replaced in the usual time.

The judge knows the faults and the trace, and never asks a role whom it takes for the primary.
"""

import math
import random
from collections.abc import Callable
from typing import Any, Final

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Prepare
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.simulation.plan import PlannedFault
from paxos_engine.simulation.world import World

FAILOVER_TIMEOUTS: Final = 2.0
"""The election timeouts within which the highest follower must have replaced a failed primary."""

PATIENT_TIMEOUTS: Final = 4.5
"""The same with large values, behind which it may have seen heartbeats wait."""

NEXT_RANK_FACTOR: Final = 1.4
"""How much longer the next follower may take, if the highest is down."""

FAILOVER_HOPS: Final = 8
"""The messages in a row that a takeover may need besides: a heartbeat, two polls and phase 1.

Each further page of a promise adds as many, because followers may outbid a long phase 1.
"""

VOTE_OVERHEAD: Final = 100
"""More bytes than a vote takes in a promise besides its value."""

RETRY_SECONDS: Final = 2.5
"""What a command may wait beyond a failover, because its client has backed off."""

ANSWER_HOPS: Final = 16
"""The messages in a row that it may need besides, with redirects, a session and both phases."""

LOAD_COMMANDS: Final = 20
"""How many commands are submitted around the failure of the primary."""

FAILURES: Final = ("fail", "crash", "pause", "partition")

_FAULT_EVENTS: Final = frozenset(
    {ev.FaultsChanged, ev.Failed, ev.Crashed, ev.Paused, ev.Recovered, ev.Restarted, ev.Resumed}
)


class PrimaryWatch:
    """Follows who is the primary, and notices if one is unseated while it works.

    A primary works while it runs, and has clean links in both directions with the same quorum of
    running acceptors. `unseated` describes the first that lost its place all the same.
    """

    def __init__(self) -> None:
        self.primary: str | None = None
        self.unseated = ""
        self._world: World | None = None
        self._promised = ZERO  # the highest number that an acceptor has promised
        self._elected_at = 0.0
        self._linked_since: dict[tuple[str, str], float] = {}  # by leader and acceptor
        self._busy_until: dict[str, float] = {}  # leader -> the end of its last slow sync
        self._disk_delays: dict[str, float] = {}
        self._prepares: dict[str, float] = {}  # message id -> when it was sent
        self._prepare_sent_at = 0.0  # of the prepare that was delivered last

    def attach(self, world: World) -> None:
        """Begin to judge `world`, whose entries come to `observe`."""
        self._world = world
        self._update_links(world)

    def observe(self, entry: ev.Entry) -> None:
        """Take one trace entry."""
        world = self._world
        event: Any = entry.event
        if world is None:
            return
        if type(event) is ev.Sent and type(event.body) is Prepare:
            self._prepares[event.message] = entry.t
        elif type(event) is ev.Delivered and event.message in self._prepares:
            self._prepare_sent_at = self._prepares[event.message]
        elif type(event) is ev.Promised and event.number > self._promised:
            self._on_higher_promise(world, event.number)
        elif type(event) is ev.BecamePrimary and event.number >= self._promised:
            self.primary = entry.node
            self._elected_at = entry.t
        elif type(event) in _FAULT_EVENTS:
            self._update_links(world)
            if type(event) is ev.Crashed and entry.node == self.primary:
                self.primary = None

    def _on_higher_promise(self, world: World, number: ProposalNumber) -> None:
        self._promised = number
        if self.primary in (None, number.leader):
            return
        worked = self._prepare_sent_at - self.works_since(world)
        if worked > _settling_seconds(world) and not self.unseated:
            self.unseated = (
                f"{number.leader} unseats {self.primary} at {world.now:.1f} s,"
                f" which has reached a quorum for {worked:.1f} s"
            )
        self.primary = None

    def works_since(self, world: World) -> float:
        """Return since when the primary has worked; infinity if there is none that does."""
        if self.primary is None:
            return math.inf
        config = world.plan.shape
        quorums = config.quorums
        needed = max(quorums.phase1, quorums.phase2) if config.mode == "classic" else quorums.phase2
        links = sorted(self._linked_since[self.primary, name] for name in quorums.acceptors)
        return max(self._elected_at, links[needed - 1], self._busy_until.get(self.primary, 0.0))

    def _update_links(self, world: World) -> None:
        config = world.plan.shape
        for leader in config.leader_names:
            if delay := self._disk_delays.get(leader):  # a sync may have begun just now
                self._busy_until[leader] = world.now + delay
            self._disk_delays[leader] = world.faults.disk_delay_of(leader)
            for acceptor in config.acceptor_names:
                link = (leader, acceptor)
                is_clean = _works(world, leader, acceptor) and _works(world, acceptor, leader)
                since = min(self._linked_since.get(link, math.inf), world.now)
                self._linked_since[link] = since if is_clean else math.inf


def _works(world: World, sender: str, to: str) -> bool:
    faults = world.faults
    if world.node(sender).status != "up" or faults.disk_delay_of(sender):
        return False
    return not faults.blocked(sender, to) and faults.rules.link_faults(sender, to) == PERFECT


def _settling_seconds(world: World) -> float:
    """Return how long a primary must have worked before no news of its outage counts any more."""
    timing = world.plan.shape.timing
    announcement = timing.heartbeat_every + 4 * max(world.plan.latency)
    poll = timing.election_timeout + timing.retransmit_at_most
    return announcement + poll + timing.heartbeat_every


class Failover:
    """Heals a cluster, lets its primary fail under load, and times both recoveries.

    Args:
        world: the cluster, at the end of its faults.
        watch: has observed it from the start.
        describe_unfinished: describes what a healed cluster still owes.
    """

    def __init__(
        self, world: World, watch: PrimaryWatch, describe_unfinished: Callable[[], str]
    ) -> None:
        self._world = world
        self._watch = watch
        self._describe_unfinished = describe_unfinished
        self._config = world.plan.shape
        self._hop = max(world.plan.latency)
        self._value = world.plan.asks[0].value if world.plan.asks else "incr a"
        self._value_bytes = len(self._value)
        self._rng = random.Random(f"{world.plan.seed}/failover")

    def judge(self) -> str:
        """Run to the end; describe the first thing that went wrong, or return ""."""
        late = self._heal()
        if not (late or self._watch.unseated) and self._config.leaders > 1:
            late = self._fail_primary()
        return self._watch.unseated or late

    def _heal(self) -> str:
        world = self._world
        for name in list(world.cluster.slow_disks):
            world.inject(PlannedFault(world.now, "slow disk", (name,)))
        world.heal()
        limit = world.plan.calm
        if not world.run(world.now + limit, self._has_recovered):
            owed = self._describe_unfinished() or "no primary stays"
            return f"{owed} {limit:.1f} s after all faults have healed"
        return ""

    def _has_recovered(self) -> bool:
        world = self._world
        announced = self._config.timing.heartbeat_every + 4 * self._hop
        is_known = self._watch.works_since(world) + announced <= world.now
        return is_known and not self._describe_unfinished()

    def _fail_primary(self) -> str:
        world = self._world
        primary = self._watch.primary
        assert primary is not None, "a cluster has recovered only with a primary"
        followers = [name for name in self._config.leader_names if name != primary]
        timeouts = FAILOVER_TIMEOUTS
        if self._value_bytes > self._config.eager_bytes:
            timeouts = PATIENT_TIMEOUTS
        if len(followers) > 1 and self._rng.random() < 0.5:
            absent = self._rng.choice(followers)
            world.inject(PlannedFault(world.now, "fail", (absent,)))
            timeouts *= NEXT_RANK_FACTOR if absent == followers[-1] else 1
        open_commands = self._rng.choice((1, LOAD_COMMANDS // 2))
        self._submit(open_commands)
        world.inject(PlannedFault(world.now, self._rng.choice(FAILURES), (primary,)))
        failed_at = world.now
        hops = FAILOVER_HOPS * self._pages_of(open_commands)
        limit = timeouts * self._config.timing.election_timeout + hops * self._hop
        self._submit(LOAD_COMMANDS // 2)
        if not world.run(failed_at + limit, lambda: self._watch.primary not in (None, primary)):
            return f"nobody has replaced {primary} {limit:.1f} s after it failed"
        limit += RETRY_SECONDS + ANSWER_HOPS * self._hop
        if not world.run(failed_at + limit, self._all_are_answered):
            return f"a command has no answer {limit:.1f} s after {primary} failed"
        return ""

    def _pages_of(self, votes: int) -> int:
        """Return how many pages a promise may need to report so many votes."""
        votes_per_page = self._config.page_bytes // (self._value_bytes + VOTE_OVERHEAD)
        return math.ceil(votes / max(1, votes_per_page))

    def _submit(self, count: int) -> None:
        """Submit the plan's value again and again, for half an election timeout at most."""
        world = self._world
        pause = self._config.timing.election_timeout / LOAD_COMMANDS
        for _ in range(count):
            world.submit(self._rng.choice(self._config.client_names), self._value)
            world.run(world.now + pause)

    def _all_are_answered(self) -> bool:
        clients: list[Any] = [self._world.node(name).role for name in self._config.client_names]
        return not any(client.unanswered for client in clients)
