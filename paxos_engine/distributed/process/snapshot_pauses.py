"""Keeps a primary in office while it takes or writes a large snapshot.

Its only thread sends no heartbeats meanwhile. So it tells the other leaders beforehand, and they
hold their election timers. This affects only when a leader takes over, never what is chosen.
"""

import ctypes
import time
from collections.abc import Callable
from typing import Final

from paxos_engine.distributed.process.pump import ZmqPump
from paxos_engine.roles.leader import PaxosLeader

MAX_PAUSE_SECONDS: Final = 10.0
"""How long the others wait at most, in case the primary's machine has failed meanwhile."""


class SnapshotPauses:
    """Announces the pauses of `leader`, and makes it wait for those of the primary."""

    def __init__(self, leader: PaxosLeader, pump: ZmqPump, clock: Callable[[], float]) -> None:
        self._election = leader.election
        self._peers = leader.peers
        self._pump = pump
        self._clock = clock
        self._is_pausing = False
        self._paused_until: dict[str, float] = {}  # by peer
        leader.learner.before_snapshot_work = self._begin
        pump.on_pause = self._on_notice

    def before_turn(self) -> None:
        """Hold the election timer while the primary pauses and its process is still there."""
        primary = self._election.primary
        if primary is None or primary not in self._paused_until:
            return
        if time.monotonic() < self._paused_until[primary] and self._pump.reaches(primary):
            self._hold_timer()
        else:
            del self._paused_until[primary]

    def after_turn(self) -> None:
        """Tell the peers that the pause is over, if there was one."""
        if self._is_pausing:
            self._is_pausing = False
            self._pump.announce_pause(self._peers, begins=False)

    def _begin(self) -> None:
        if not self._is_pausing:
            self._is_pausing = True
            self._pump.announce_pause(self._peers, begins=True)
            _release_free_memory()

    def _on_notice(self, peer: str, begins: bool) -> None:
        if begins:
            self._paused_until[peer] = time.monotonic() + MAX_PAUSE_SECONDS
        else:
            self._paused_until.pop(peer, None)
        if peer == self._election.primary:
            self._hold_timer()

    def _hold_timer(self) -> None:
        election = self._election
        # After a pause, the primary needs one round of heartbeats to hear from a quorum again.
        wait = election.timing.election_timeout + election.timing.heartbeat_every
        election.suspect_at = max(election.suspect_at, self._clock() + wait)


def _release_free_memory() -> None:
    """Return the memory of compacted commands: glibc keeps it, but a snapshot cannot use it."""
    if (trim := getattr(ctypes.CDLL(None), "malloc_trim", None)) is not None:
        trim(0)
