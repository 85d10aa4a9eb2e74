"""The roles up to revision 6 (version 1.0.0), as far as they differ from the next."""

from paxos_engine.roles.clients.client import Outstanding, PaxosClient
from paxos_engine.roles.history.snapshot_backoff import SnapshotBackoff
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.last_heartbeat import LastHeartbeat
from paxos_engine.roles.phase_one import PhaseOne


class Revision6Leader(PaxosLeader):
    """Gives way in every pause of a claim, even if its prepares are under way."""

    def _is_listening(self, phase: PhaseOne, now: float) -> bool:
        return self._pre_vote.is_listening(now)


class Revision6LastHeartbeat(LastHeartbeat):
    """Lets each of the acceptor's stalls excuse a primary without a quorum anew."""

    __slots__ = ()

    def _has_lost_quorum_in_this_stall(self) -> bool:
        return True


class Revision6Client(PaxosClient):
    """Learns nothing from the further replies to a retried command."""

    def _watch_retries(self, answered: Outstanding, sender: str, now: float) -> None:
        """Watch nothing."""


class NoSnapshotBackoff(SnapshotBackoff):
    """Lets a leader fetch a snapshot again at once, after it could not load one."""

    def on_failure(self, peer: str, now: float) -> None:
        """Begin no wait."""
