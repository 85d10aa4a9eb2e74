"""The service port of a leader, which serves the history to subscribers."""

from collections.abc import Callable
from typing import Final

from msgspec import Struct

from paxos_engine.distributed.process.services import PAGE_BYTES, PAGE_ITEMS, Index, pack_value
from paxos_engine.distributed.rpc import Caller, RpcServer
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.subscription import ChosenCommand, read_next

LONG_POLL_SECONDS: Final = 0.25
"""How long a leader holds a `ReadHistory` for which it has nothing yet."""

TURN_SECONDS: Final = 0.002
"""After this long, the remaining subscribers wait until the leader has had a turn."""

PAGE_INSTANCES: Final = 1024
"""The most instances that are searched for one page; they may hold no command at all."""

MAX_QUEUED_PAGES: Final = 16
"""Further pages for a connection that does not read them are dropped."""

MAX_HELD_SNAPSHOTS: Final = 2
HOLD_SECONDS: Final = 6.0
"""How long a snapshot is held for a subscriber that has not asked for its next part."""

PRESENT: Final = 0
"""The instance in a `ReadHistory` that asks only for the position after the last applied one."""


class ReadHistory(Struct, array_like=True):
    """Asks for the commands from `index` within `instance` on.

    With `snapshot`, it asks for the snapshot of that instance from `offset` on. The page takes no
    more once it has `max_bytes`.
    """

    instance: Index
    index: Index = 0
    offset: Index = 0
    snapshot: Index = 0
    max_bytes: Index = PAGE_BYTES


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
        self._running = running
        self._leader = running.role
        self._clock = clock
        self._waiting: dict[bytes, tuple[Caller, ReadHistory, float]] = {}  # by connection
        self._held: dict[int, tuple[Snapshot, float]] = {}  # instance -> snapshot, expiry
        self.has_backlog = False  # whether `send_replies` ran out of time

    def handle(self, caller: Caller, request: ReadHistory) -> None:
        """Hold a request until `send_replies` can answer it."""
        self._waiting[caller.connection] = (caller, request, self._clock() + LONG_POLL_SECONDS)

    def send_replies(self) -> None:
        """Answer the requests that have commands or have waited long enough, oldest first."""
        now = self._clock()
        applied = self._leader.log.applied_up_to
        self.has_backlog = False
        if self._held:
            self._held = {at: held for at, held in self._held.items() if held[1] > now}
        for caller, request, deadline in list(self._waiting.values()):
            if request.instance <= applied or now >= deadline:
                del self._waiting[caller.connection]
                self.server.reply(caller, self._read_page(request, now))
                if self._clock() - now > TURN_SECONDS:
                    self.has_backlog = True
                    return

    def _read_page(self, request: ReadHistory, now: float) -> HistoryPage:
        log = self._leader.log
        page = HistoryPage((request.instance, request.index), is_leading(self._running, now), [])
        max_bytes = min(request.max_bytes, PAGE_BYTES)
        if request.instance == PRESENT:
            page.position = (log.applied_up_to + 1, 0)
        elif request.instance <= log.compacted and log.snapshot is not None:
            # Finish the snapshot that was begun: otherwise frequent ones would never arrive.
            snapshot, _ = self._held.get(request.snapshot, (log.snapshot, now))
            self._hold(snapshot, now)
            state = snapshot.body.machine or snapshot.machine  # the first is never a copy
            page.snapshot = bytes(state[request.offset : request.offset + max_bytes])
            page.snapshot_size = len(state)
            page.position = (snapshot.applied + 1, 0)
        else:
            size = 0
            last = request.instance + PAGE_INSTANCES - 1
            while size < max_bytes and len(page.commands) < PAGE_ITEMS:
                item, page.position = read_next(log, page.position, last)
                if not isinstance(item, ChosenCommand):
                    break
                value = pack_value(item.value)
                page.commands.append((item.instance, value))
                size += len(value)
        return page

    def _hold(self, snapshot: Snapshot, now: float) -> None:
        """Keep `snapshot` for its next part, unless older transfers take all the room."""
        if snapshot.applied in self._held or len(self._held) < MAX_HELD_SNAPSHOTS:
            self._held[snapshot.applied] = (snapshot, now + HOLD_SECONDS)
