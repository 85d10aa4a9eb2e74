"""A subscription that fetches the history from leader processes, page by page."""

from __future__ import annotations

import contextlib
import io
import logging
import math
import threading
import time
import weakref
from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Final

from paxos_engine.distributed.client.failure_monitor import FailureMonitor
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process.history_service import PRESENT, HistoryPage, ReadHistory
from paxos_engine.distributed.process.services import unpack_value
from paxos_engine.distributed.rpc import POLL_MILLISECONDS, RpcClient, RpcError, TooManyClients
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.runtime.failures import ClusterFailed
from paxos_engine.runtime.subscription import (
    BaseSubscription,
    ChosenCommand,
    FromInstance,
    StateReached,
)

PAGE_TIMEOUT: Final = 3.0
"""Seconds after which the next leader is asked."""

CHECK_MILLISECONDS: Final = 100
"""How often a waiting subscription wakes; a program may have hundreds of them."""

_log = logging.getLogger(__name__)


class RemoteSubscription(BaseSubscription):
    """Keeps one page ahead of its reader, so a slow reader costs the cluster nothing.

    Its thread and sockets end when it is closed, or when nothing refers to it any more.

    Args:
        answered: the instance of the connection's last reply, which lies before "now".
    """

    def __init__(
        self,
        spec: ClusterSpec,
        key: ClusterKey,
        from_instance: FromInstance,
        callback: Callable[[ChosenCommand | StateReached], None] | None,
        monitor: FailureMonitor,
        answered: int = 0,
    ) -> None:
        super().__init__(from_instance)
        first = PRESENT if from_instance == "now" else from_instance
        self._fetcher = _Fetcher(first, answered, monitor, self._changed)
        self._stop_fetcher = weakref.finalize(self, self._fetcher.stop)
        self._fetcher_thread = threading.Thread(
            target=self._fetcher.run, args=(spec, key), name="paxos-history", daemon=True
        )
        self._fetcher_thread.start()
        self._start_callback(callback)

    def wait_for_start(self, timeout: float) -> None:
        """Wait until it is known where "now" is; else close, and raise ConnectionError."""
        fetcher = self._fetcher
        with self._changed:
            self._changed.wait_for(
                lambda: fetcher.position[0] != PRESENT or fetcher.has_ended,
                min(timeout, threading.TIMEOUT_MAX),
            )
            if fetcher.position[0] != PRESENT or fetcher.has_ended:
                return
        self.close()
        raise ConnectionError('no primary answers, so a subscription cannot begin "now"')

    def finish_at(self, instance: int, timeout: float) -> None:
        """End once `instance` has been fetched, or with an error after `timeout` seconds."""
        self._fetcher.stop(instance, timeout)

    def close(self) -> None:
        """End the subscription and drop the unread commands; waiting readers return."""
        self._stop_fetcher()
        super().close()

    def join(self) -> None:
        """Wait until fetching has ended and the callback has had every command."""
        self._fetcher_thread.join()
        self._join()

    def _advance(self) -> ChosenCommand | StateReached | None:
        fetcher = self._fetcher
        if len(fetcher.items) == 1:
            self._changed.notify_all()
        if fetcher.items:
            return fetcher.items.popleft()
        if fetcher.has_ended and not self._finished:
            self._next = fetcher.position
            self._finish(partial(ClusterFailed, fetcher.failure) if fetcher.failure else None)
        return None


class _Fetcher:
    """The work of a subscription's thread. It must not refer to the subscription."""

    def __init__(
        self, first: int, answered: int, monitor: FailureMonitor, changed: threading.Condition
    ) -> None:
        self.items: deque[ChosenCommand | StateReached] = deque()
        self.position = (first, 0)
        self.has_ended = False
        self.failure = ""
        self._answered, self._monitor, self._changed = answered, monitor, changed
        self._last_instance: float = math.inf
        self._deadline = math.inf

    def stop(self, after_instance: int = -1, timeout: float = math.inf) -> None:
        with self._changed:
            self._last_instance = min(self._last_instance, after_instance)
            self._deadline = time.monotonic() + timeout
            self._changed.notify_all()

    def run(self, spec: ClusterSpec, key: ClusterKey) -> None:
        try:
            with contextlib.ExitStack() as sockets:
                connect = partial(RpcClient, spec, key, port="service")
                self._fetch(deque(sockets.enter_context(connect(n)) for n in spec.leaders))
        except Exception as error:
            start = "now" if self.position[0] == PRESENT else f"instance {self.position[0]}"
            self.failure = f"the history cannot be read from {start} on: {error}"
            _log.warning("%s", self.failure)
        with self._changed:
            self.has_ended = True
            self._changed.notify_all()

    @property
    def _wants_more(self) -> bool:
        return self.position[0] <= self._last_instance

    def _fetch(self, leaders: deque[RpcClient]) -> None:
        refusals, misses, waiting_since = 0, 0, time.monotonic()
        while self._wants_more:
            if time.monotonic() > self._deadline:
                raise TimeoutError("no leader sent it in time")
            try:
                stay, refusals = self._fetch_page(leaders[0]), 0
            except RpcError as error:
                stay, refusals = False, refusals + 1
                # Every subscription connects to every leader, so the others have no room either.
                if refusals == len(leaders) or isinstance(error, TooManyClients):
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
        page = self._request(leader, ReadHistory(*self.position))
        if page is None:
            return False
        if self.position[0] == PRESENT:
            if not page.leading:
                return False
            # A new primary may not yet have applied all that its predecessor answered.
            page.position = max(page.position, (self._answered + 1, 0))
        items: list[ChosenCommand | StateReached] = [
            ChosenCommand(instance, unpack_value(value)) for instance, value in page.commands
        ]
        if page.snapshot is not None:
            if (state := self._fetch_snapshot(leader, page)) is None:
                return False
            items.append(state)
        has_moved = page.position != self.position
        with self._changed:
            while self.items and self._last_instance == math.inf:
                self._changed.wait()
            self.items += items
            self.position = page.position
            self._changed.notify_all()
        return has_moved or page.leading

    def _fetch_snapshot(self, leader: RpcClient, first: HistoryPage) -> StateReached | None:
        """Fetch the rest of a snapshot; None if the leader is gone or no longer has it."""
        applied, state = first.position[0] - 1, io.BytesIO()
        state.write(first.snapshot or b"")
        while state.tell() < first.snapshot_size:
            part = self._request(leader, ReadHistory(*self.position, state.tell(), applied))
            if part is None or not part.snapshot or part.position != first.position:
                return None
            state.write(part.snapshot)
        return StateReached(applied, state.getvalue())

    def _request(self, leader: RpcClient, request: ReadHistory) -> HistoryPage | None:
        number = leader.send(request)
        deadline = time.monotonic() + PAGE_TIMEOUT
        while number and self._wants_more and leader.is_connected() and time.monotonic() < deadline:
            leader.socket.poll(CHECK_MILLISECONDS)
            if (response := leader.receive()) is not None and response.id == number:
                return response.result(HistoryPage)
        return None
