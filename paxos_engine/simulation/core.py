"""Heals only a core of a simulated cluster, and checks that the core makes progress.

If everything heals, a protocol can pass by waiting for that. Here the faults outside the core stay
for ever, as in the liveness mode of TigerBeetle's simulator.
"""

import itertools
import random
from typing import Final

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.simulation.world import World
from paxos_engine.trace.wording import counted

CUT_PROBABILITIES: Final = (0.0, 0.2, 0.6)
"""The chance that a link outside the core is cut; a run draws one for each kind of link."""

STABLE_TIMEOUTS: Final = 8
"""Elections have stopped after this many election timeouts without one."""


class Core:
    """The clients, a quorum of acceptors and some leaders, drawn from the nodes that can recover.

    It includes the leader with the newest snapshot, since acceptors may have compacted up to that.
    """

    def __init__(self, world: World) -> None:
        self._world = world
        self._config = world.plan.shape
        self._rng = random.Random(f"{world.plan.seed}/core")
        lost = {*world.cluster.permanently_lost(), *world.cluster.deaf}
        leaders = [name for name in self._config.leader_names if name not in lost]
        acceptors = [name for name in self._config.acceptor_names if name not in lost]
        self._rng.shuffle(leaders)
        self._rng.shuffle(acceptors)
        leaders.sort(key=self._works_as_primary)  # a primary outside the core is the harder case
        leaders.sort(key=world.cluster.snapshot_of, reverse=True)
        quorums = self._config.quorums
        self.leaders = sorted(leaders[: self._rng.choice((1, 2))])
        self.acceptors = sorted(acceptors[: max(quorums.phase1, quorums.phase2)])
        self._numbers: dict[str, ProposalNumber] = {}  # of the running leaders, when last seen
        self._primaries: set[str] = set()  # at that time
        self._stable_since = world.now
        self._last_change = ""

    def heal(self) -> None:
        """Recover the core's nodes and the links between them, and cut further links outside."""
        world = self._world
        members = {*self.leaders, *self.acceptors, *self._config.client_names}
        links = [
            link
            for link in itertools.permutations(world.cluster.nodes, 2)
            if any(end in self._config.leader_names for end in link)
        ]
        blocked = {link for link in links if world.faults.blocked(*link)}
        blocked |= self._draw_cuts()
        world.faults.heal()
        for link in links:
            if members.issuperset(link):
                world.faults.set_link(*link, PERFECT)
            elif link in blocked:
                world.faults.cut(*link)
        world.recover([*self.leaders, *self.acceptors])

    def _draw_cuts(self) -> set[tuple[str, str]]:
        """Draw links of the leaders, each in one direction or both."""
        config = self._config
        cuts: set[tuple[str, str]] = set()
        for others in (config.leader_names, config.acceptor_names, config.client_names):
            probability = self._rng.choice(CUT_PROBABILITIES)
            for link in itertools.product(config.leader_names, others):
                if self._rng.random() < probability:
                    cuts.update(self._rng.sample([link, link[::-1]], self._rng.choice((1, 2))))
        return cuts

    def describe_unfinished(self) -> str:
        """Describe what the core still owes; "" if nothing. Call it regularly, to see elections."""
        world = self._world
        self._watch_numbers()
        if any(ask.t > world.now for ask in world.plan.asks):
            return "not everything has been asked yet"
        owed = self._describe_unanswered() or self._describe_lag()
        stable_seconds = STABLE_TIMEOUTS * self._config.timing.election_timeout
        if not owed and world.now < self._stable_since + stable_seconds:
            owed = self._last_change
        if not owed:
            return ""
        return f"{owed}, with the core {', '.join([*self.leaders, *self.acceptors])}"

    def _watch_numbers(self) -> None:
        """Note when a leader last took a new number, and whether that was for an election."""
        leaders = self._running_leaders()
        numbers = {leader.name: leader.number for leader in leaders}
        primaries = {leader.name for leader in leaders if leader.state is LeaderState.PRIMARY}
        if numbers != self._numbers:
            self._stable_since = self._world.now
            self._last_change = "elections go on"
            for name in primaries & self._primaries:
                if numbers == self._numbers | {name: numbers[name]}:
                    self._last_change = f"the primary {name} still repeats phase 1"
        self._numbers = numbers
        self._primaries = primaries

    def _describe_unanswered(self) -> str:
        for name in self._config.client_names:
            client = self._world.node(name).role
            assert isinstance(client, PaxosClient)
            if client.unanswered and not (self._is_cut_off(name) or self._lacks_history()):
                return f"{name} has no answer to {counted(client.unanswered_commands, 'command')}"
        return ""

    def _describe_lag(self) -> str:
        for leader, peer in itertools.permutations(self._running_leaders(), 2):
            is_behind = leader.log.applied_up_to < peer.log.applied_up_to
            if is_behind and leader.name in self.leaders and self._connects(leader.name, peer.name):
                return f"{leader.name} stays behind {peer.name}"
        return ""

    def _is_cut_off(self, client: str) -> bool:
        """Return whether a primary works that `client` reaches neither directly nor via the core.

        That stall is known: the acceptors hear the primary, so nobody replaces it.
        """
        for primary in filter(self._works_as_primary, self._config.leader_names):
            if not any(self._connects(primary, node) for node in (client, *self.leaders)):
                return True
        return False

    def _lacks_history(self) -> bool:
        """Return whether a claim waits for compacted instances that are out of the core's reach."""
        running = self._running_leaders()
        needed = max((one.history_needed for one in running if one.name in self.leaders), default=0)
        reachable = [
            peer.log.chosen_up_to
            for peer in running
            if any(self._connects(peer.name, leader) for leader in self.leaders)
        ]
        return needed > max(reachable, default=0)

    def _works_as_primary(self, name: str) -> bool:
        node = self._world.node(name)
        if node.status != "up" or not isinstance(node.role, PaxosLeader):
            return False
        now = self._world.cluster.clocks[name].local(self._world.now)
        return node.role.state is LeaderState.PRIMARY and node.role.may_say_that_it_leads(now)

    def _connects(self, one: str, other: str) -> bool:
        faults = self._world.faults
        return not (faults.blocked(one, other) or faults.blocked(other, one))

    def _running_leaders(self) -> list[PaxosLeader]:
        roles = [node.role for node in self._world.cluster.nodes.values() if node.status == "up"]
        return [role for role in roles if isinstance(role, PaxosLeader)]
