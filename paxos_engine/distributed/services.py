"""The service ports for programs: client nodes take commands, and leaders serve the history."""

from __future__ import annotations

import secrets
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from typing import Annotated, Final, TypeAlias

from msgspec import Meta, Struct

from paxos_engine.distributed.rpc import Caller, RpcClient, RpcServer
from paxos_engine.distributed.session_renewal import RenewingClient, SessionRenewal
from paxos_engine.inputs import GIVE_UP
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.election import LeaderState
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Reply
from paxos_engine.roles.values import MAX_COMMAND_BYTES
from paxos_engine.runtime.failures import OutcomeUnknown
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.submissions import Submissions
from paxos_engine.runtime.subscription import StateReached, read_next

PAGE_BYTES: Final = 256 << 10
"""A message takes no more values once it has this many bytes of them."""

PAGE_ITEMS: Final = 256
"""The most commands or outcomes in one message."""

MAX_BACKLOG: Final = 32_768
"""The unanswered commands above which a client node refuses new ones."""

LONG_POLL_SECONDS: Final = 0.25
"""How long a leader holds a `ReadHistory` for which it has nothing yet."""

PackedValue: TypeAlias = Annotated[bytes, Meta(min_length=1, max_length=MAX_COMMAND_BYTES + 1)]
_Index: TypeAlias = Annotated[int, Meta(ge=0, lt=1 << 62)]


def pack_value(value: str | bytes) -> bytes:
    """Encode a value with its type. Text may hold lone surrogates, which msgspec refuses."""
    if isinstance(value, bytes):
        return b"b" + value
    return b"t" + value.encode(errors="surrogatepass")


def unpack_value(data: bytes) -> str | bytes:
    """Decode what `pack_value` returned."""
    return data[1:] if data.startswith(b"b") else data[1:].decode(errors="surrogatepass")


class Submit(Struct, array_like=True):
    """Commands, numbered from `first`. One without values is a ping, and is answered at once."""

    first: _Index = 0
    values: Annotated[tuple[PackedValue, ...], Meta(max_length=PAGE_ITEMS)] = ()


class CommandOutcome(Struct, array_like=True, gc=False):
    """The outcome of one command. It is unknown if `instance` is None, and `result` says why."""

    number: int
    result: bytes
    sequence: int = 0
    instance: int | None = None


class Outcomes(Struct, array_like=True):
    """A reply to `Submit`.

    Args:
        token: changes when the node restarts or the connection is renewed; replies are then lost.
        client: the node's client id.
        ready: whether the node is up, reaches a leader and has room for commands.
        outcomes: of any earlier commands on this connection.
    """

    token: bytes
    client: str
    ready: bool
    outcomes: list[CommandOutcome]


class ReadHistory(Struct, array_like=True):
    """Asks for the commands from `index` within `instance` on, or a snapshot from `offset` on."""

    instance: Annotated[int, Meta(ge=1)]
    index: _Index = 0
    offset: _Index = 0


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


class SubmitService:
    """Passes the commands of programs to a client node, and returns their outcomes."""

    def __init__(
        self,
        server: RpcServer,
        running: RunningNode,
        reaches_leader: Callable[[], bool],
        leaders: Sequence[RpcClient],
    ) -> None:
        assert isinstance(running.role, RenewingClient)
        self.server = server
        self.submissions = Submissions(lambda: running.post(self._submit_queued))
        self._running, self._client = running, running.role
        self.renewal = SessionRenewal(self._client, leaders)
        self._reaches_leader = reaches_leader
        self._nonce = secrets.token_bytes(8)
        self._outcomes: dict[bytes, list[CommandOutcome]] = defaultdict(list)  # by connection

    def handle(self, caller: Caller, request: Submit) -> Outcomes | None:
        """Queue the commands of a request, or answer a ping."""
        if not request.values:
            return self._reply_for(caller.connection, [])
        values = [unpack_value(value) for value in request.values]
        for number, value in enumerate(values, request.first):
            done = partial(self._on_outcome, caller.connection, number)
            if self.submissions.unanswered < MAX_BACKLOG:
                self.submissions.submit_then(value, done)
            else:
                done(OutcomeUnknown(f"not sent: {self._client.name} has too many commands waiting"))
        return None

    def send_replies(self) -> None:
        """Send the outcomes of the last turn."""
        for connection, outcomes in self._outcomes.items():
            for first in range(0, len(outcomes), PAGE_ITEMS):
                reply = self._reply_for(connection, outcomes[first : first + PAGE_ITEMS])
                self.server.reply(Caller(connection, 0), reply)
        self._outcomes.clear()

    def give_up(self, now: float) -> Effects:
        """End every unanswered command with an unknown outcome."""
        self.submissions.give_up()
        return self._running.node.call(GIVE_UP, now)

    def _reply_for(self, connection: bytes, outcomes: list[CommandOutcome]) -> Outcomes:
        has_room = self.submissions.unanswered < MAX_BACKLOG // 2
        ready = self._running.status == "up" and has_room and self._reaches_leader()
        return Outcomes(self._nonce + connection, self._client.client, ready, outcomes)

    def _submit_queued(self, now: float) -> Effects:
        return self.submissions.flush(self._client.last_sequence, self._running.node.call, now)

    def _on_outcome(self, connection: bytes, number: int, reply: Reply | OutcomeUnknown) -> None:
        if isinstance(reply, Reply):
            self.renewal.last_used = reply.instance
            result = pack_value(reply.result)
            outcome = CommandOutcome(number, result, reply.sequence, reply.instance)
        else:
            outcome = CommandOutcome(number, pack_value(str(reply)))
        self._outcomes[connection].append(outcome)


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
