"""The protocol configuration of a cluster, and the factory for its roles.

Both drivers create their roles here, so the protocol cannot distinguish a run over UDP from a
simulated run.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from functools import lru_cache

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.client import PaxosClient
from paxos_engine.roles.effects import Role
from paxos_engine.roles.election import Election, PortElection, Timing
from paxos_engine.roles.flow import MAX_IN_FLIGHT_BYTES
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol
from paxos_engine.roles.log import ReplicatedLog
from paxos_engine.roles.machine import KeyValueStore, StateMachine
from paxos_engine.roles.phase_one import PhaseOne
from paxos_engine.roles.quorum import Quorums, majority
from paxos_engine.roles.recovery import RecoveryCheck
from paxos_engine.roles.revision import CURRENT_REVISION, FETCH_WINDOW
from paxos_engine.roles.transfer import window_for
from paxos_engine.roles.window import STOP_AND_WAIT


@dataclass(frozen=True, slots=True)
class Rules:
    """The classes that implement the protocol; a wrong rule replaces one with a faulty subclass."""

    acceptor: type[PaxosAcceptor] = PaxosAcceptor
    acceptor_protocol: type[PaxosAcceptorProtocol] = PaxosAcceptorProtocol
    leader: type[PaxosLeader] = PaxosLeader
    leader_protocol: type[PaxosLeaderProtocol] = PaxosLeaderProtocol
    client: type[PaxosClient] = PaxosClient
    log: type[ReplicatedLog] = ReplicatedLog
    election: type[Election] = Election
    machine: Callable[[], StateMachine] = KeyValueStore
    recall: type[RecoveryCheck] = RecoveryCheck
    phase_one: type[PhaseOne] = PhaseOne


RIGHT = Rules()
"""The right rules: Paxos without a deliberate bug."""


@dataclass(frozen=True, slots=True)
class ProtocolConfig:
    """The protocol parameters of a cluster, independent of the driver.

    Args:
        leaders: the number of leaders; `L1` has the lowest rank.
        acceptors: the number of acceptors.
        clients: the number of clients.
        mode: "multi" or "classic".
        election: "number" or "port".
        seed: the random seed for every role's jitter.
        timing: the leaders' intervals and timeouts.
        pipeline: the maximum number of instances that a primary has in flight.
        batch: the maximum number of commands per instance.
        room: the maximum bytes of commands that a client has in flight.
        thrifty: send an accept to a quorum first, and to the other acceptors only on timeout.
        distinguished: send votes only to the proposing leader, which broadcasts the decisions.
        snapshot_every: instances between two snapshots of a leader.
        retain: the maximum number of uncompacted instances while snapshots are missing.
        phase1: the phase 1 quorum size; 0 for a majority.
        phase2: the phase 2 quorum size; 0 for a majority.
        rules: the classes that implement the protocol.
        run: a suffix that makes client ids unique across runs on the same log; may be empty.
        revision: the revision of the protocol; an earlier one only replays old recordings.
    """

    leaders: int = 2
    acceptors: int = 5
    clients: int = 1
    mode: str = "multi"
    election: str = "number"
    seed: int = 0
    timing: Timing = field(default_factory=Timing)
    pipeline: int = 256
    batch: int = 1
    room: int = MAX_IN_FLIGHT_BYTES
    thrifty: bool = False
    distinguished: bool = False
    snapshot_every: int = 10_000
    retain: int = 1_000_000
    phase1: int = 0
    phase2: int = 0
    rules: Rules = RIGHT
    run: str = ""
    revision: int = CURRENT_REVISION

    @property
    def leader_names(self) -> tuple[str, ...]:
        """`L1`, `L2`, ... in ascending rank."""
        return node_names("L", self.leaders)

    @property
    def acceptor_names(self) -> tuple[str, ...]:
        """`A1`, `A2`, ..."""
        return node_names("A", self.acceptors)

    @property
    def client_names(self) -> tuple[str, ...]:
        """`C1`, `C2`, ..."""
        return node_names("C", self.clients)

    @property
    def quorums(self) -> Quorums:
        """The acceptors and the quorum size of each phase."""
        default = majority(self.acceptors)
        return Quorums(self.acceptor_names, self.phase1 or default, self.phase2 or default)

    @property
    def fetch_window(self) -> int:
        """How many requests for chunks or pages fit the buffers that `room` was sized for."""
        if self.revision < FETCH_WINDOW:
            return STOP_AND_WAIT
        return window_for(self.room * self.clients)

    def with_acceptors(self, count: int) -> ProtocolConfig:
        """Return this configuration with fewer acceptors, and quorums that still intersect."""
        phase1, phase2 = min(self.phase1, count), min(self.phase2, count)
        return replace(self, acceptors=count, phase1=phase1, phase2=phase2)

    def make(self, name: str, incarnation: int, written_off: Iterable[str] = ()) -> Role:
        """Create a node's role in its initial state; the driver restores the durable state.

        Args:
            name: the node id.
            incarnation: 1 at first, plus one for each crash. It seeds the jitter: otherwise two
                restarted leaders would duel in lockstep for ever.
            written_off: the leaders whose snapshots compaction does not wait for.
        """
        rules = self.rules
        if name in self.acceptor_names:
            return rules.acceptor(
                name,
                self.leader_names,
                protocol=rules.acceptor_protocol,
                distinguished=self.distinguished,
            )
        rng = random.Random(f"{self.seed}/{name}/{incarnation}")
        if name in self.client_names:
            client = f"{name}-{self.run}" if self.run else name
            return rules.client(
                name,
                self.leader_names,
                rng,
                retry_after=self.timing.retry_after,
                room=self.room,
                client=client,
            )
        leader = rules.leader(
            name,
            self.leader_names,
            self.quorums,
            self.timing,
            rng,
            classic=self.mode == "classic",
            pipeline=self.pipeline,
            batch=self.batch,
            thrifty=self.thrifty,
            distinguished=self.distinguished,
            election=PortElection if self.election == "port" else rules.election,
            protocol=rules.leader_protocol,
            machine=rules.machine,
            snapshot_every=self.snapshot_every,
            retain=self.retain,
            log=rules.log,
            phase_one=rules.phase_one,
            revision=self.revision,
        )
        leader.learner.limit_transfers(self.fetch_window, self.retain)
        leader.snapshot_tracker.write_off(written_off)
        return leader


@lru_cache(64)
def node_names(prefix: str, count: int) -> tuple[str, ...]:
    """Return the ids of `count` nodes of a kind: `A1`, `A2`, ..."""
    return tuple(f"{prefix}{position}" for position in range(1, count + 1))
