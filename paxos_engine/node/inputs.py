"""The inputs of a node, as data: its turns, the calls to its role, and its failures.

Roles are deterministic: the same inputs produce exactly the same events. So the inputs are a
complete record of a run. `journal/` stores and replays them.
"""

from collections.abc import Sequence
from typing import Any, Final, Literal

from msgspec import Struct

from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.effects import Effects, Record, Role
from paxos_engine.roles.leader import PaxosLeader

type CallName = Literal[
    "submit",
    "open session",
    "ask first",
    "give up",
    "fill gaps",
    "write off",
    "suspect",
    "snapshot",
    "skip rounds",
    "take over",
]


class Call(Struct, frozen=True, array_like=True):
    """A driver's call to a role, other than delivering a message or a tick."""

    name: CallName
    arguments: tuple[Any, ...] = ()


FILL_GAPS: Final = Call("fill gaps")
GIVE_UP: Final = Call("give up")
OPEN_SESSION: Final = Call("open session")
SUSPECT: Final = Call("suspect")


def dispatch_call(call: Call, role: Role, now: float) -> Effects:
    """Invoke the role method that `call` names, and return its effects.

    Raises:
        TypeError: the role does not support the call.
    """
    match call, role:
        case Call("submit", values), PaxosClient():
            _, effects = role.submit_all(values, now)
            return effects
        case Call("open session"), PaxosClient():
            return role.open(now)
        case Call("ask first", (str() as leader,)), PaxosClient():
            role.prefer_leader(leader)
            return Effects()
        case Call("give up"), PaxosClient():
            return role.give_up(now)
        case Call("fill gaps"), PaxosLeader():
            return role.fill_gaps(now)
        case Call("take over"), PaxosLeader():
            return role.take_over(now)
        case Call("write off", leaders), PaxosLeader():
            return role.write_off(leaders)
        case Call("snapshot"), PaxosLeader():
            return role.take_snapshot(now)
        case Call("skip rounds", (int() as last,)), PaxosLeader():
            role.election.rounds.raise_to(last)
            return Effects()
        case Call("suspect"), PaxosLeader():
            role.election.suspect_at = now
            return Effects()
    raise TypeError(f"{role.name} cannot {call.name}")


class Turn(Struct, frozen=True, array_like=True, tag=0):
    """The inputs of one turn of a node.

    Args:
        now: the time on the node's clock, in seconds.
        payloads: the datagrams received since the previous turn; see `wire.codec`.
        taken: the number of messages that the turn consumed from the inbox.
        calls: the calls to the role, made after the messages.
        answers: the results of disk operations (bytes written, or 1 for a deferred rewrite) and
            sync delays (seconds), in call order; empty if all were 0.
        failure: the disk error that ended the turn, or empty.
    """

    now: float
    payloads: Sequence[bytes] = ()
    taken: int = 0
    calls: Sequence[Call] = ()
    answers: Sequence[int | float] = ()
    failure: str = ""


class RoleCall(Struct, frozen=True, array_like=True, tag=1):
    """A call to a role between two turns."""

    now: float
    call: Call


class Order(Struct, frozen=True, array_like=True, tag=2):
    """A failure or a recovery of a node, between two turns.

    Args:
        what: fail, pause, recover, restore, new disk, break down, the kind of a crash, or missed.
        text: the note of a restore, or the reason for a breakdown.
        is_first: see `Node.restore`.
        mark: the disk's mark before the restart, or the number of a new disk.
        records: the records read at a restart; None if there was no restart or reading failed.
        written_off: the written-off leaders of the role that was created after a crash.
        answers: see `Turn`.
        failure: see `Turn`.
    """

    what: str
    text: str = ""
    is_first: bool = False
    mark: int = 0
    records: Sequence[Record] | None = None
    written_off: Sequence[str] = ()
    answers: Sequence[int | float] = ()
    failure: str = ""


MISSED: Final = Order("missed")
"""Marks dropped inputs: the node cannot be replayed past this point."""

type Input = Turn | RoleCall | Order


def written_off(role: Role) -> tuple[str, ...]:
    """Return the leaders that `role` has written off; empty unless it is a leader."""
    if not isinstance(role, PaxosLeader):
        return ()
    return tuple(sorted(role.snapshot_tracker.written_off))
