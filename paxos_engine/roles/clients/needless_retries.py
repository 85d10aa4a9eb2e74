"""Finds the round-trip time (RTT) of a command that was retried although nothing was lost.

The reply to a retried command may answer any of its copies, so it is no sample of the RTT (Karn's
rule). If the RTT rises above the timeout, every command is retried, and the client would never get
a sample again. But a leader answers each copy. Once all copies have a reply, none was lost, and so
the first reply belongs to the first copy. TCP detects needless retransmissions by duplicate
acknowledgements in the same way (RFC 3708).
"""

from typing import Final

from msgspec import Struct

MAX_WATCHED: Final = 128
"""How many commands may wait for further replies. After a loss, those never come."""

MIN_SPREAD_FRACTION: Final = 0.25
"""How far apart the replies must arrive, as a fraction of the time between the copies.

Replies that arrive together have waited for a stall, or the network has duplicated one of them.
"""


class _Watched(Struct, gc=False):
    """An answered command whose other copies have not all been answered yet."""

    leader: str
    missing_replies: int
    rtt: float  # from the first copy to the first reply
    earliest_end: float  # of the replies, if they keep the pace of the copies


class NeedlessRetryDetector:
    """Counts the replies to retried commands, by their sequence numbers."""

    def __init__(self) -> None:
        self._watched: dict[int, _Watched] = {}

    def on_first_reply(
        self,
        sequence: int,
        leader: str,
        now: float,
        *,
        retries: int,
        first_sent: float,
        last_sent: float,
    ) -> None:
        """Begin to watch a command whose copies all went to `leader`, who has now answered."""
        earliest_end = now + MIN_SPREAD_FRACTION * (last_sent - first_sent)
        self._watched[sequence] = _Watched(leader, retries, now - first_sent, earliest_end)
        if len(self._watched) > MAX_WATCHED:
            del self._watched[next(iter(self._watched))]

    def on_further_reply(self, sequence: int, leader: str, now: float) -> float | None:
        """Return the command's RTT in seconds if this reply proves it, and otherwise None."""
        watched = self._watched.get(sequence)
        if watched is None or watched.leader != leader:
            return None
        watched.missing_replies -= 1
        if watched.missing_replies:
            return None
        del self._watched[sequence]
        return watched.rtt if now >= watched.earliest_end else None
