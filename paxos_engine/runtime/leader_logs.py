"""Read access to the leaders' logs in a running cluster, and the subscriptions to them."""

# ruff: noqa: SLF001 - `Subscription` is public, but only this module may finish one

import threading
import time
import weakref
from collections.abc import Callable, Iterable
from typing import Final

from paxos_engine.roles.effects import Role
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.values import commands_of
from paxos_engine.runtime.failures import ClusterFailed
from paxos_engine.runtime.subscription import (
    ENDED,
    ChosenCommand,
    FromInstance,
    StateReached,
    Subscription,
)

_STOPPED: Final = ENDED.format("the cluster has stopped")


class LeaderLogs:
    """Looks up each leader's log and manages the subscriptions.

    Args:
        leaders: the names of the leaders.
        role_of: returns a node's current role object, which a crash replaces.
        before_wait: called by a reader that is about to wait for a command.
    """

    def __init__(
        self,
        leaders: Iterable[str],
        role_of: Callable[[str], Role],
        before_wait: Callable[[], None],
    ) -> None:
        self._before_wait = before_wait
        self._leaders = tuple(leaders)
        self._role_of = role_of
        # Weak, so that a dropped subscription costs nothing. A callback's thread keeps its own.
        self._references: tuple[weakref.ref[Subscription], ...] = ()
        self._starting: set[Subscription] = set()  # those whose `subscribe` is under way
        self._applied = dict.fromkeys(self._leaders, 0)  # unlike a log, this survives a crash
        self._restored = False
        self._lock = threading.RLock()
        self._closed = False
        self._ending: list[Subscription] = []  # those with a callback, at the time of `close`
        self._make_error: Callable[[], ClusterFailed] | None = None

    def log(self, leader: str) -> ReplicatedLog:
        """Return the log of a leader. KeyError if there is none of that name."""
        return self.leader(leader).log

    def leader(self, name: str) -> PaxosLeader:
        """Return the current role of a leader. KeyError if there is none of that name."""
        role = self._role_of(name) if name in self._leaders else None
        if not isinstance(role, PaxosLeader):
            raise KeyError(f"{name} is not a leader: choose from {', '.join(self._leaders)}")
        return role

    def values(self, leader: str) -> list[tuple[int, str | bytes | None]]:
        """Return (instance, value) for what a leader has applied and kept; None is the no-op."""
        log = self.log(leader)
        applied_up_to = log.applied_up_to  # before `tail`, which then has all up to here
        base, rows, skipped = log.tail
        return [
            (instance, command.value if command else None)
            for instance, row in enumerate(rows[: max(0, applied_up_to - base)], base + 1)
            for index, command in enumerate(commands_of(row.value) or (None,))
            if (instance, index) not in skipped
        ]

    def subscribe(
        self,
        from_instance: FromInstance,
        callback: Callable[[ChosenCommand | StateReached], None] | None,
    ) -> Subscription:
        """Create a subscription that follows the longest log; see `Subscription`."""
        if self._closed:
            raise RuntimeError(_STOPPED)
        subscription = Subscription(self._logs, from_instance)
        subscription._before_wait = self._before_wait
        try:
            self._starting.add(subscription)
            subscription._start_callback(callback)  # first, so that `close` finds its thread
            with self._lock:
                self._references = tuple(map(weakref.ref, [*self._subscriptions, subscription]))
                if self._restored:
                    subscription._set_present(self._present())
            is_too_late = self._closed  # before the callback can stop the cluster
        finally:
            self._starting.discard(subscription)
        if is_too_late:
            subscription.close()
            raise RuntimeError(_STOPPED)
        if self._make_error is not None:
            subscription._finish(self._make_error)
        return subscription

    def wait_for_subscribe(self, timeout: float) -> None:
        """In a callback, wait up to `timeout` seconds for its `subscribe` to end, or `close`."""
        own = {it for it in self._starting.copy() if it.is_calling}
        end = time.monotonic() + timeout
        while own & self._starting and not self._closed and time.monotonic() < end:
            threading.Event().wait(0.001)  # `time.sleep` may be unpatched, and block all greenlets

    def on_restored(self) -> None:
        """Note that the leaders have read their disks, which tells where "now" is."""
        with self._lock:
            self._restored = True
            for subscription in self._subscriptions:
                subscription._set_present(self._present())

    @property
    def in_callback(self) -> bool:
        """Whether the current thread is the callback thread of a subscription."""
        return any(it.is_calling for it in (*self._starting.copy(), *self._subscriptions))

    @property
    def has_running_callbacks(self) -> bool:
        """Whether the callback of a subscription that `close` has ended is still running."""
        return any(it._thread and it._thread.is_alive() for it in self._ending)

    @property
    def positions(self) -> list[tuple[int, int]]:
        """How far each subscription has been read."""
        return [subscription._next for subscription in self._subscriptions]

    def notify(self, leader: str) -> None:
        """Wake all subscriptions, because the log of `leader` may have grown."""
        self._applied[leader] = max(self._applied[leader], self.log(leader).applied_up_to)
        for subscription in self._subscriptions:
            subscription.notify()

    def fail(self, make_error: Callable[[], ClusterFailed]) -> None:
        """Make every subscription, later ones too, raise after its last command."""
        self._make_error = make_error
        for subscription in self._subscriptions:
            subscription._finish(make_error)

    def await_callbacks(self) -> None:
        """Wait until the callbacks have had the commands that are applied now, or stand still."""
        last = max(log.applied_up_to for log in self._logs())
        for subscription in self._subscriptions:
            subscription._await_callback(last)

    def close(self) -> None:
        """End every subscription after its last command."""
        self._closed = True
        self._ending = [it for it in self._subscriptions if it._thread]
        for subscription in self._subscriptions:
            subscription._finish(self._make_error)

    def join(self) -> None:
        """After `close`, wait until the callbacks have had every command."""
        for subscription in self._ending:
            subscription._join()

    @property
    def _subscriptions(self) -> list[Subscription]:
        subscriptions = (reference() for reference in self._references)
        return [subscription for subscription in subscriptions if subscription is not None]

    def _present(self) -> int:
        return 1 + max(*self._applied.values(), *(log.applied_up_to for log in self._logs()))

    def _logs(self) -> list[ReplicatedLog]:
        return [self.log(name) for name in self._leaders]
