"""The protocol messages.

Each is a frozen struct with a one-line `describe`, which log panes, text scripts and failed
assertions print. `wire/` encodes them; roles never see bytes.

A cluster creates tens of thousands of messages, events, values and records per second. They must be
immutable, because nodes, trace readers and disks share the same object. So they are frozen msgspec
structs, which are created, compared and hashed in C. An immutable object can refer only to older
objects and cannot start a cycle, so the garbage collector skips them (`gc=False`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple, TypeAlias

from msgspec import Struct

from paxos_engine.roles.disks import DiskTable, describe_table
from paxos_engine.roles.values import Command, ProposalNumber, Value


class AcceptedReport(NamedTuple):
    """A vote reported in a promise: the highest-numbered proposal accepted for an instance."""

    instance: int
    number: ProposalNumber
    value: Value


class Prepare(Struct, frozen=True, gc=False):
    """Phase 1a: promise `number` for the instances `first`..`last` (`last` None: all from there).

    `cursor` is the instance from which on the answer is wanted: `first`, or the start of the
    next page when the promise is longer than one datagram. `disks` names the new disk that this
    phase 1 is to admit, if any.
    """

    number: ProposalNumber
    first: int
    last: int | None
    cursor: int
    disks: DiskTable = ()

    def describe(self) -> str:
        """Return the message as one line."""
        page = f" page from {self.cursor}" if self.cursor != self.first else ""
        admits = f" for {describe_table(self.disks)}" if self.disks else ""
        return f"prepare {self.number} {span(self.first, self.last)}{page}{admits}"


class Promise(Struct, frozen=True, gc=False):
    """Phase 1b: nothing below `number` will be accepted in `first`..`last` any more.

    One page of the report: everything accepted in `cursor`..`covers_to` (None: to the end of the
    range). It counts only when the pages up to the one marked `final` have all arrived.
    `disks` is the acceptor's disk table.
    """

    number: ProposalNumber
    first: int
    last: int | None
    cursor: int
    covers_to: int | None
    final: bool
    compacted: int
    reported: tuple[AcceptedReport, ...]
    disks: DiskTable = ()

    @property
    def is_complete_single(self) -> bool:
        """Whether this is a complete promise for exactly one uncompacted instance."""
        one = self.first == self.cursor == self.last
        fits = all(report.instance == self.first for report in self.reported)
        return one and self.final and fits and self.compacted < self.first

    def describe(self) -> str:
        """Return the message as one line."""
        votes = ", ".join(f"{r.instance}: {r.number} {r.value}" for r in self.reported[:3])
        more = f", and {len(self.reported) - 3} more" if len(self.reported) > 3 else ""
        report = f"accepted {votes}{more}" if self.reported else "nothing accepted"
        page = "" if self.final else f", more after {self.covers_to}"
        return f"promise {self.number} {span(self.first, self.last)} ({report}{page})"


class Accept(Struct, frozen=True, gc=False):
    """Phase 2a: accept `value` for `instance` under `number`.

    `chosen_up_to` is the sender's prefix of chosen instances: an acceptor refuses an instance
    that lies further beyond it than the window allows.
    """

    number: ProposalNumber
    instance: int
    value: Value
    chosen_up_to: int

    def each(self) -> tuple[Accept]:
        """Return this accept as a 1-tuple, to match `Accepts.each`."""
        return (self,)

    def describe(self) -> str:
        """Return the message as one line."""
        return f"accept {self.number} {self.instance}: {self.value}"


class Accepts(Struct, frozen=True, gc=False):
    """Phase 2a for several consecutive instances, under one number.

    `values` are those of `first` and the following instances; each is an accept of its own.
    """

    number: ProposalNumber
    first: int
    values: tuple[Value, ...]
    chosen_up_to: int

    @property
    def last(self) -> int:
        """The last instance."""
        return self.first + len(self.values) - 1

    def each(self) -> Iterator[Accept]:
        """Yield one `Accept` per instance."""
        for instance, value in enumerate(self.values, self.first):
            yield Accept(self.number, instance, value, self.chosen_up_to)

    def describe(self) -> str:
        """Return the message as one line."""
        values = ", ".join(map(str, self.values))
        return f"accepts {self.number} {span(self.first, self.last)}: {values}"


class Accepted(Struct, frozen=True, gc=False):
    """Phase 2b: the sender accepted `number` in the instances of `intervals` (inclusive pairs).

    Intervals are explicit, never "up to": an acceptor must not vouch for an accept it missed.
    """

    number: ProposalNumber
    intervals: tuple[tuple[int, int], ...]

    def describe(self) -> str:
        """Return the message as one line."""
        return f"accepted {self.number} {spans(self.intervals)}"


class Decision(Struct, frozen=True, gc=False):
    """A leader tells the others that `number` is chosen in the instances of `intervals`.

    It carries no value: a number has at most one in an instance, and the accept told them which.
    """

    number: ProposalNumber
    intervals: tuple[tuple[int, int], ...]

    def describe(self) -> str:
        """Return the message as one line."""
        return f"decision {self.number} {spans(self.intervals)}"


MAX_INTERVALS: Final = 256
"""The maximum number of intervals per message, which keeps the message small."""


class Nack(Struct, frozen=True, gc=False):
    """A refusal: `number` is too low for `instance`, since `promised` was promised."""

    number: ProposalNumber
    instance: int
    promised: ProposalNumber

    def describe(self) -> str:
        """Return the message as one line."""
        return f"nack {self.number} {self.instance}: promised {self.promised}"


class Heartbeat(Struct, frozen=True, gc=False):
    """A primary announces its leadership under `number`, and the end of its chosen prefix.

    A majority of leaders has durable snapshots up to `compacted`, so every node may compact that
    far. If `leads` is false, the heartbeat only probes the acceptors, as when too few have
    responded recently.
    """

    number: ProposalNumber
    chosen_up_to: int
    compacted: int = 0
    leads: bool = True

    def describe(self) -> str:
        """Return the message as one line."""
        return f"heartbeat {self.number} chosen up to {self.chosen_up_to}"


class HeartbeatReply(Struct, frozen=True, gc=False):
    """A heartbeat acknowledgement; `promised` is the acceptor's highest promise.

    A leader answers too, with the instance up to which its durable snapshot reaches.
    """

    number: ProposalNumber
    promised: ProposalNumber
    snapshot: int = 0

    def describe(self) -> str:
        """Return the message as one line."""
        return f"heartbeat-reply {self.number}: promised {self.promised}"


class PreVote(Struct, frozen=True, gc=False):
    """A leader that misses the heartbeats of `number` asks an acceptor for its last heartbeat."""

    number: ProposalNumber

    def describe(self) -> str:
        """Return the message as one line."""
        return f"pre-vote: who hears {self.number}"


class PreVoteReply(Struct, frozen=True, gc=False):
    """The acceptor last received a primary's heartbeat `ago` milliseconds ago, under `number`."""

    number: ProposalNumber
    ago: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"pre-vote-reply: heard {self.number} {self.ago} ms ago"


class CatchUpRequest(Struct, frozen=True, gc=False):
    """A leader asks a peer for the chosen values of `first`..`last`."""

    first: int
    last: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"catch-up-request {span(self.first, self.last)}"


class CatchUpReply(Struct, frozen=True, gc=False):
    """A leader sends a peer the consecutive chosen values from `first` on.

    The values up to `compacted` are gone: for those, the peer needs the snapshot.
    """

    first: int
    entries: tuple[tuple[ProposalNumber, Value], ...]
    chosen_up_to: int
    compacted: int = 0

    def describe(self) -> str:
        """Return the message as one line."""
        last = self.first + len(self.entries) - 1
        which = span(self.first, last) if self.entries else "nothing"
        return f"catch-up-reply {which} of {self.chosen_up_to}"


class Compacted(Struct, frozen=True, gc=False):
    """An acceptor refuses a request for `instance`, because it has compacted up to `up_to`.

    Answering "nothing accepted" instead would let a leader choose a second value there.
    """

    number: ProposalNumber
    instance: int
    up_to: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"compacted {self.number} {self.instance}: dropped up to {self.up_to}"


class SnapshotRequest(Struct, frozen=True, gc=False):
    """A leader requests the chunk at byte `offset` of a peer's snapshot at instance `applied`.

    `applied` 0 asks for whatever is the latest.
    """

    applied: int
    offset: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"snapshot-request of {self.applied or 'the latest'} from byte {self.offset}"


class SnapshotChunk(Struct, frozen=True, gc=False):
    """`data` at `offset` in a snapshot; `size` and `digest` describe the complete snapshot."""

    applied: int
    state: str
    size: int
    digest: bytes
    offset: int
    data: bytes

    def describe(self) -> str:
        """Return the message as one line."""
        return f"snapshot-chunk of {self.applied}: byte {self.offset} of {self.size}"


class Request(Struct, frozen=True, gc=False):
    """A client asks a leader to have `command` chosen."""

    command: Command

    @property
    def commands(self) -> tuple[Command]:
        """The command as a 1-tuple, to match `Requests.commands`."""
        return (self.command,)

    def describe(self) -> str:
        """Return the message as one line."""
        return f"request {self.command}"


class Requests(Struct, frozen=True, gc=False):
    """Several requests of one client, which are handled separately and in order."""

    commands: tuple[Command, ...]

    def describe(self) -> str:
        """Return the message as one line."""
        return f"requests of {len(self.commands)}: {', '.join(map(str, self.commands))}"


class Redirect(Struct, frozen=True, gc=False):
    """A leader redirects a client to `primary`; None means to retry later.

    A primary that names itself acknowledges that the command is already pending.
    """

    client: str
    sequence: int
    primary: str | None

    def describe(self) -> str:
        """Return the message as one line."""
        return f"redirect {self.client}#{self.sequence} to {self.primary or 'nobody known'}"


class Reply(Struct, frozen=True, gc=False):
    """The reply to a command that was chosen in `instance` and applied with `result`.

    `outcome` is "unknown" where its session had expired: it may have been applied before.
    """

    client: str
    sequence: int
    instance: int
    result: str
    outcome: str = "chosen"

    def describe(self) -> str:
        """Return the message as one line."""
        who = f"{self.client}#{self.sequence}"
        return f"reply {who} {self.outcome} in {self.instance}: {self.result}"


class Replies(Struct, frozen=True, gc=False):
    """Several replies to one client, coalesced into one message."""

    replies: tuple[Reply, ...]

    def describe(self) -> str:
        """Return the message as one line."""
        return f"replies to {len(self.replies)}: {', '.join(r.describe() for r in self.replies)}"


class Rejoin(Struct, frozen=True, gc=False):
    """The answer to a heartbeat from a node whose new disk, number `disk`, waits to be admitted."""

    disk: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"rejoin with disk {self.disk}"


class Admit(Struct, frozen=True, gc=False):
    """The recipient's disk in `disks` counts from `number` on, after instance `floor`."""

    number: ProposalNumber
    floor: int
    disks: DiskTable

    def describe(self) -> str:
        """Return the message as one line."""
        return f"admit {self.number} after {self.floor} ({describe_table(self.disks)})"


class TakeSnapshot(Struct, frozen=True, gc=False):
    """The primary needs snapshots that cover instance `up_to`, to admit an acceptor."""

    up_to: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"take-snapshot up to {self.up_to}"


Message: TypeAlias = (
    Prepare
    | Promise
    | Accept
    | Accepted
    | Nack
    | Heartbeat
    | HeartbeatReply
    | CatchUpRequest
    | CatchUpReply
    | Compacted
    | SnapshotRequest
    | SnapshotChunk
    | Request
    | Redirect
    | Reply
    | Requests
    | Replies
    | Accepts
    | Decision
    | PreVote
    | PreVoteReply
    | Rejoin
    | Admit
    | TakeSnapshot
)

KINDS: dict[type[Message], str] = {
    Prepare: "prepare",
    Promise: "promise",
    Accept: "accept",
    Accepted: "accepted",
    Nack: "nack",
    Heartbeat: "heartbeat",
    HeartbeatReply: "heartbeat-reply",
    CatchUpRequest: "catch-up-request",
    CatchUpReply: "catch-up-reply",
    Compacted: "compacted",
    SnapshotRequest: "snapshot-request",
    SnapshotChunk: "snapshot-chunk",
    Request: "request",
    Redirect: "redirect",
    Reply: "reply",
    Requests: "requests",
    Replies: "replies",
    Accepts: "accepts",
    Decision: "decision",
    PreVote: "pre-vote",
    PreVoteReply: "pre-vote-reply",
    Rejoin: "rejoin",
    Admit: "admit",
    TakeSnapshot: "take-snapshot",
}
"""The name of each message type in the trace, on screen and in the documentation."""


class Envelope(Struct, frozen=True, gc=False):
    """A message with its unique id, sender and recipient."""

    id: str
    sender: str
    to: str
    message: Message


def span(first: int, last: int | None) -> str:
    """Format a range as `7`, `7..9`, or `7..` if it is open-ended."""
    if last is None:
        return f"{first}.."
    return str(first) if first == last else f"{first}..{last}"


def spans(intervals: Iterable[tuple[int, int]]) -> str:
    """Format intervals as `2, 7..9`."""
    return ", ".join(span(low, high) for low, high in intervals)
