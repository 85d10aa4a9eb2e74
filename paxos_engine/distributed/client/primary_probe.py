"""Looks for a primary with new commands, while a subscription waits for an overdue page.

A machine that loses power closes no connection, so its silence looks like a slow link. The probe
asks only for positions, which adds next to nothing to a link that really is slow.
"""

import contextlib
import time
from collections.abc import Iterable

from paxos_engine.distributed.process.history_service import (
    LONG_POLL_SECONDS,
    PRESENT,
    HistoryPage,
    ReadHistory,
)
from paxos_engine.distributed.rpc import RpcClient, RpcError


class PrimaryProbe:
    """Asks `leaders` how far they are, no more often than an idle subscription would."""

    def __init__(self, leaders: Iterable[RpcClient], *, is_exempt: bool) -> None:
        self._requests: dict[RpcClient, int | None] = dict.fromkeys(leaders)  # unanswered ids
        self._is_exempt = is_exempt
        self._ask_at = 0.0

    def find_ahead(self, position: tuple[int, int]) -> RpcClient | None:
        """Return a primary that is known to be beyond `position`, if any. It never blocks."""
        for leader in self._requests:
            page = self._receive(leader)
            if page is not None and page.leading and page.position > position:
                return leader
        if (now := time.monotonic()) >= self._ask_at:
            self._ask_at = now + LONG_POLL_SECONDS
            request = ReadHistory(PRESENT)
            for leader, number in self._requests.items():
                self._requests[leader] = number or leader.send(request, is_exempt=self._is_exempt)
        return None

    def _receive(self, leader: RpcClient) -> HistoryPage | None:
        with contextlib.suppress(RpcError):  # reported when that leader is asked for a page
            while (response := leader.receive()) is not None:
                if response.id == self._requests[leader]:
                    self._requests[leader] = None
                    return response.result(HistoryPage)
        return None
