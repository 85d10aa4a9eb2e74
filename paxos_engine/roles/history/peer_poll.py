"""Lets a leader that is cut off from the primary find out that it is behind."""

from paxos_engine.roles.leading.election import LONGEST_SILENCE, Timing


class PeerPoll:
    """Picks the peers to ask in turn, once a leader has had no news for longer than a takeover.

    It has no timer. A leader without heartbeats wakes anyway, to send pre-votes or prepares.
    """

    def __init__(self, peers: tuple[str, ...], timing: Timing) -> None:
        self._peers = peers
        self._max_silence = LONGEST_SILENCE * timing.election_timeout
        self._poll_at = self._max_silence
        self._turn = 0

    def postpone(self, now: float) -> None:
        """Restart the wait, because the leader hears what is chosen without asking."""
        self._poll_at = now + self._max_silence

    def next_peer(self, interval: float, now: float) -> str | None:
        """Return the peer to ask now, if any; the next one is due after `interval` seconds."""
        if now < self._poll_at or not self._peers:
            return None
        self._poll_at = now + interval
        self._turn += 1
        return self._peers[self._turn % len(self._peers)]
