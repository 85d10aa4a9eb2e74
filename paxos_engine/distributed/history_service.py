"""The service port of a leader, which serves the history to subscribers."""

from __future__ import annotations

from collections.abc import Callable
from typing import Annotated, Final

from msgspec import Meta, Struct

from paxos_engine.distributed.rpc import Caller, RpcServer
from paxos_engine.distributed.services import PAGE_BYTES, PAGE_ITEMS, Index, pack_value
from paxos_engine.roles.election import LeaderState
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.subscription import StateReached, read_next

LONG_POLL_SECONDS: Final = 0.25
"""How long a leader holds a `ReadHistory` for which it has nothing yet."""


class ReadHistory(Struct, array_like=True):
    """Asks for the commands from `index` within `instance` on, or a snapshot from `offset` on."""

    instance: Annotated[int, Meta(ge=1)]
    index: Index = 0
    offset: Index = 0


class HistoryPage(Struct, array_like=True):
    """A reply to `ReadHistory`.

    Args:
        position: the instance and index after the commands, or after the whole snapshot.
        leading: whether this leader is the primary, and therefore up to date.
        commands: instances and packed values.
        snapshot: a part of the snapshot, if the commands that were asked for have been dropped.
        snapshot_size: the bytes of the whole snapshot.
    """

    position: tuple[int, int]
    leading: bool
    commands: list[tuple[int, bytes]]
    snapshot: bytes | None = None
    snapshot_size: int = 0


def is_leading(running: RunningNode, now: float) -> bool:
    """Return whether the node is a primary that a quorum has answered lately."""
    role = running.role
    return (
        running.status == "up"
        and isinstance(role, PaxosLeader)
        and role.state is LeaderState.PRIMARY
        and role.may_say_that_it_leads(now)
    )


class HistoryService:
    """Serves a leader's log by position, so that a subscriber can resume at any other leader."""

    def __init__(self, server: RpcServer, running: RunningNode, clock: Callable[[], float]) -> None:
        assert isinstance(running.role, PaxosLeader)
        self.server = server
        self._running, self._leader = running, running.role
        self._clock = clock
        self._waiting: dict[bytes, tuple[Caller, ReadHistory, float]] = {}  # by connection

    def handle(self, caller: Caller, request: ReadHistory) -> None:
        """Hold a request until `send_replies` can answer it."""
        self._waiting[caller.connection] = (caller, request, self._clock() + LONG_POLL_SECONDS)

    def send_replies(self) -> None:
        """Answer the requests for which there are commands, or which have waited long enough."""
        for caller, request, deadline in [*self._waiting.values()]:
            if request.instance <= self._leader.log.applied_up_to or self._clock() >= deadline:
                del self._waiting[caller.connection]
                self.server.reply(caller, self._read_page(request))

    def _read_page(self, request: ReadHistory) -> HistoryPage:
        leading = is_leading(self._running, self._clock())
        page = HistoryPage((request.instance, request.index), leading, [])
        size = 0
        while size < PAGE_BYTES and len(page.commands) < PAGE_ITEMS:
            item, page.position = read_next(self._leader.log, page.position)
            if item is None:
                break
            if isinstance(item, StateReached):
                page.snapshot = item.state[request.offset : request.offset + PAGE_BYTES]
                page.snapshot_size = len(item.state)
                break
            value = pack_value(item.value)
            page.commands.append((item.instance, value))
            size += len(value)
        return page
