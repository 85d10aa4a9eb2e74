"""Decides when a compaction leaves the rewrite of the WAL to a later one.

Each snapshot of a leader that is behind frees a small part of the acceptors' backlog. Rewriting the
rest every time would take quadratic time, in which they answer no heartbeat. The compaction's own
record is synced first, so the old WAL restores all that a new one would.
"""

from typing import Final

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.assembly.parameters import Parameters
from paxos_engine.roles.effects import Role
from paxos_engine.storage.disk import Disk

REWRITTEN_VOTES_PER_SECOND: Final = 20_000
"""About how fast the acceptors rewrite their votes if they share one interpreter."""


def should_defer_rewrite(config: Parameters, role: Role, disk: Disk) -> bool:
    """Return whether `disk` should keep the records that `role` has just compacted."""
    if not isinstance(role, PaxosAcceptor):
        return False  # a leader keeps only its snapshot, and the little that follows it
    if role.votes <= config.snapshot_every:
        return False  # this compaction may be the last
    if disk.held <= 2 * config.snapshot_every:
        return False  # the usual length, without a backlog
    if disk.held > 2 * role.peak_votes:
        return False  # the leader may stay behind for ever
    obsolete = disk.held - role.votes
    frees_little = 2 * obsolete < role.votes
    risks_takeover = role.votes > REWRITTEN_VOTES_PER_SECOND * config.timing.election_timeout
    return frees_little or risks_takeover
