"""A subscription that fetches the history from leader processes, page by page."""

from __future__ import annotations

import contextlib
import logging
import math
import threading
import time
from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Final

from paxos_engine.distributed.failure_monitor import FailureMonitor
from paxos_engine.distributed.history_service import HistoryPage, ReadHistory
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.rpc import POLL_MILLISECONDS, RpcClient, RpcError
from paxos_engine.distributed.services import unpack_value
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.runtime.failures import ClusterFailed
from paxos_engine.runtime.subscription import BaseSubscription, ChosenCommand, StateReached

PAGE_TIMEOUT: Final = 3.0
"""Seconds after which the next leader is asked."""

_log = logging.getLogger(__name__)


class RemoteSubscription(BaseSubscription):
    """Keeps one page ahead of its reader, so a slow reader costs the cluster nothing."""

    def __init__(
        self,
        spec: ClusterSpec,
        key: ClusterKey,
        from_instance: int,
        callback: Callable[[ChosenCommand | StateReached], None] | None,
        monitor: FailureMonitor,
    ) -> None:
        super().__init__(from_instance)
        self._spec, self._key, self._monitor = spec, key, monitor
        self._fetched: deque[ChosenCommand | StateReached] = deque()
        self._last_instance: float = math.inf
        self._deadline = math.inf
        self._fetcher = threading.Thread(target=self._run, name="paxos-history", daemon=True)
        self._fetcher.start()
        self._start_callback(callback)

    def finish_at(self, instance: int, timeout: float) -> None:
        """End once `instance` has been fetched, or with an error after `timeout` seconds."""
        with self._changed:
            self._last_instance, self._deadline = instance, time.monotonic() + timeout
            self._changed.notify_all()

    def join(self) -> None:
        """Wait until fetching has ended and the callback has had every command."""
        self._fetcher.join()
        self._join()

    @property
    def _wants_more(self) -> bool:
        return not self._closed and self._next[0] <= self._last_instance

    def _advance(self) -> ChosenCommand | StateReached | None:
        if len(self._fetched) == 1:
            self._changed.notify_all()
        return self._fetched.popleft() if self._fetched else None

    def _run(self) -> None:
        try:
            with contextlib.ExitStack() as sockets:
                connect = partial(RpcClient, self._spec, self._key, port="service")
                self._fetch(deque(sockets.enter_context(connect(n)) for n in self._spec.leaders))
        except Exception as error:
            message = f"the history cannot be read from instance {self._next[0]} on: {error}"
            _log.warning("%s", message)
            self._finish(partial(ClusterFailed, message))
        else:
            self._finish(None)

    def _fetch(self, leaders: deque[RpcClient]) -> None:
        refusals, misses, waiting_since = 0, 0, time.monotonic()
        while self._wants_more:
            if time.monotonic() > self._deadline:
                raise TimeoutError("no leader sent it in time")
            try:
                stay, refusals = self._fetch_page(leaders[0]), 0
            except RpcError:
                stay, refusals = False, refusals + 1
                if refusals == len(leaders):
                    raise
            if stay:
                misses, waiting_since = 0, time.monotonic()
                continue
            misses += 1
            # Try every leader first: one of them may still have commands to send.
            if misses >= len(leaders) and (failure := self._monitor.check(waiting_since)):
                raise ClusterFailed(failure)
            leaders.rotate()
            time.sleep(POLL_MILLISECONDS / 1000)

    def _fetch_page(self, leader: RpcClient) -> bool:
        """Fetch the next page of the log; return False if another leader should be tried."""
        page = self._request(leader)
        if page is None:
            return False
        items: list[ChosenCommand | StateReached] = [
            ChosenCommand(instance, unpack_value(value)) for instance, value in page.commands
        ]
        if page.snapshot is not None:
            state = bytearray(page.snapshot)
            while len(state) < page.snapshot_size:
                part = self._request(leader, len(state))
                if part is None or not part.snapshot or part.position != page.position:
                    return False  # the leader is gone, or has taken a newer snapshot
                state += part.snapshot
            items.append(StateReached(page.position[0] - 1, bytes(state)))
        with self._changed:
            while self._fetched and not self._closed and self._last_instance == math.inf:
                self._changed.wait()
            self._fetched += items
            self._next = page.position
            self._changed.notify_all()
        return bool(items) or page.leading

    def _request(self, leader: RpcClient, offset: int = 0) -> HistoryPage | None:
        number = leader.send(ReadHistory(*self._next, offset))
        deadline = time.monotonic() + PAGE_TIMEOUT
        while number and self._wants_more and leader.is_connected() and time.monotonic() < deadline:
            leader.socket.poll(POLL_MILLISECONDS)
            if (response := leader.receive()) is not None and response.id == number:
                return response.result(HistoryPage)
        return None
