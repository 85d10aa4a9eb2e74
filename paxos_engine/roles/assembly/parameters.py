"""The sizes, limits and modes with which the roles run."""

from dataclasses import dataclass, field
from functools import lru_cache

from paxos_engine.roles.clients.flow import MAX_IN_FLIGHT_BYTES
from paxos_engine.roles.history.transfer import window_for
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.network.resend import EAGER_BYTES
from paxos_engine.roles.quorum import Quorums, majority


@dataclass(frozen=True, slots=True)
class Parameters:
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
        eager_bytes: the most bytes that are sent again without evidence of their loss.
        in_order: whether clients open ordered sessions (`clients/sessions.py`).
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
    eager_bytes: int = field(default=EAGER_BYTES, kw_only=True)
    in_order: bool = field(default=False, kw_only=True)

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
        """How many requests a leader may have in flight while it fetches a snapshot or a log.

        Their replies must fit the socket buffers, from whose size `room` was derived.
        """
        return window_for(self.room * self.clients)


@lru_cache(64)
def node_names(prefix: str, count: int) -> tuple[str, ...]:
    """Return the ids of `count` nodes of a kind: `A1`, `A2`, ..."""
    return tuple(f"{prefix}{position}" for position in range(1, count + 1))
