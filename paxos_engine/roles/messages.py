"""The protocol messages.

Each is a frozen struct with a one-line `describe`, which log panes, text scripts and failed
assertions print. `wire/` encodes them; roles never see bytes. `make reference` copies the
docstrings and the comments on fields to the manual's trace format.

A cluster creates tens of thousands of messages, events, values and records per second. They must be
immutable, because nodes, trace readers and disks share the same object. So they are frozen msgspec
structs, which are created, compared and hashed in C. An immutable object can refer only to older
objects and cannot start a cycle, so the garbage collector skips them (`gc=False`).
"""

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from msgspec import Struct

from paxos_engine.roles.new_disks.disks import DiskTable, describe_table
from paxos_engine.roles.values import Command, ProposalNumber, Value


class AcceptedReport(NamedTuple):
    """A vote reported in a promise: the highest-numbered proposal accepted for an instance."""

    instance: int
    number: ProposalNumber
    value: Value


class Prepare(Struct, frozen=True, gc=False):
    """Phase 1a: a leader asks for a promise of `number` for the instances `first` to `last`.

    A promise that is longer than one datagram comes in pages, and the leader asks for each.
    """

    number: ProposalNumber
    first: int
    last: int | None
    cursor: int  # the instance from which reports are wanted: `first`, or the start of a later page
    disks: DiskTable = ()  # the node and new disk that this phase 1 is to admit; left out if empty

    def describe(self) -> str:
        """Return the message as one line."""
        page = f" page from {self.cursor}" if self.cursor != self.first else ""
        admits = f" for {describe_table(self.disks)}" if self.disks else ""
        return f"prepare {self.number} {span(self.first, self.last)}{page}{admits}"


class Promise(Struct, frozen=True, gc=False):
    """Phase 1b: an acceptor will accept nothing below `number` from `first` to `last`.

    This is one page of the promise, which counts only when all pages have arrived.
    """

    number: ProposalNumber
    first: int
    last: int | None
    cursor: int  # the first instance that this page covers
    covers_to: int | None  # the last one; null for the end of the range
    final: bool  # whether this is the last page
    compacted: int  # the last instance that the acceptor has dropped
    reported: tuple[AcceptedReport, ...]  # its votes in the instances of this page
    disks: DiskTable = ()  # the newest disk it knows of each replaced node; left out if empty

    @property
    def is_complete_single(self) -> bool:
        """Whether this is a complete promise for exactly one uncompacted instance."""
        is_single = self.first == self.cursor == self.last
        reports_no_other = all(report.instance == self.first for report in self.reported)
        return is_single and self.final and reports_no_other and self.compacted < self.first

    def describe(self) -> str:
        """Return the message as one line."""
        shown = self.reported[:3]
        votes = ", ".join(f"{vote.instance}: {vote.number} {vote.value}" for vote in shown)
        more = f", and {len(self.reported) - 3} more" if len(self.reported) > 3 else ""
        report = f"accepted {votes}{more}" if self.reported else "nothing accepted"
        page = "" if self.final else f", more after {self.covers_to}"
        return f"promise {self.number} {span(self.first, self.last)} ({report}{page})"


class Accept(Struct, frozen=True, gc=False):
    """Phase 2a: a leader asks to accept `value` for `instance` under `number`.

    An acceptor refuses an instance that lies further beyond `chosen_up_to` than the window allows.
    """

    number: ProposalNumber
    instance: int
    value: Value
    chosen_up_to: int  # the instance up to which the sender knows every chosen value

    def each(self) -> tuple[Accept]:
        """Return this accept as a 1-tuple, to match `Accepts.each`."""
        return (self,)

    def describe(self) -> str:
        """Return the message as one line."""
        return f"accept {self.number} {self.instance}: {self.value}"


class Accepts(Struct, frozen=True, gc=False):
    """Phase 2a for consecutive instances; acceptors vote on each separately."""

    number: ProposalNumber
    first: int
    values: tuple[Value, ...]  # one for each instance, from `first` on
    chosen_up_to: int  # the instance up to which the sender knows every chosen value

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
    """Phase 2b: an acceptor has accepted the proposals under `number` in some instances.

    The intervals are explicit, because an acceptor must not vouch for an accept that it missed.
    """

    number: ProposalNumber
    intervals: tuple[tuple[int, int], ...]  # the first and last instance of each

    def describe(self) -> str:
        """Return the message as one line."""
        return f"accepted {self.number} {spans(self.intervals)}"


class Decision(Struct, frozen=True, gc=False):
    """A leader tells the others that its proposals under `number` are chosen in some instances.

    It carries no values, because the other leaders know them from the accepts.
    """

    number: ProposalNumber
    intervals: tuple[tuple[int, int], ...]  # the first and last instance of each

    def describe(self) -> str:
        """Return the message as one line."""
        return f"decision {self.number} {spans(self.intervals)}"


MAX_INTERVALS: Final = 256
"""The maximum number of intervals per message, which keeps the message small."""


class Nack(Struct, frozen=True, gc=False):
    """An acceptor refuses `number`, because it is too low."""

    number: ProposalNumber
    instance: int
    promised: ProposalNumber  # the highest number promised for the instance

    def describe(self) -> str:
        """Return the message as one line."""
        return f"nack {self.number} {self.instance}: promised {self.promised}"


class Heartbeat(Struct, frozen=True, gc=False):
    """The primary announces that it leads under `number`.

    If too few acceptors answer it, `leads` is false, and it only asks whether they hear it.
    """

    number: ProposalNumber
    chosen_up_to: int  # the instance up to which the sender knows every chosen value
    compacted: int = 0  # every node may drop the instances up to here, since snapshots cover them
    leads: bool = True

    def describe(self) -> str:
        """Return the message as one line."""
        return f"heartbeat {self.number} chosen up to {self.chosen_up_to}"


class HeartbeatReply(Struct, frozen=True, gc=False):
    """An acceptor or a leader answers a heartbeat."""

    number: ProposalNumber
    promised: ProposalNumber  # the highest number promised for any instance
    snapshot: int = 0  # for a leader, the last instance that its durable snapshot includes

    def describe(self) -> str:
        """Return the message as one line."""
        return f"heartbeat-reply {self.number}: promised {self.promised}"


class PreVote(Struct, frozen=True, gc=False):
    """A leader that misses the heartbeats of `number` asks an acceptor which primary it hears."""

    number: ProposalNumber

    def describe(self) -> str:
        """Return the message as one line."""
        return f"pre-vote: who hears {self.number}"


class PreVoteReply(Struct, frozen=True, gc=False):
    """An acceptor last heard a primary under `number`."""

    number: ProposalNumber
    ago: int  # how long ago, in milliseconds

    def describe(self) -> str:
        """Return the message as one line."""
        return f"pre-vote-reply: heard {self.number} {self.ago} ms ago"


class CatchUpRequest(Struct, frozen=True, gc=False):
    """A leader asks a peer for the chosen values from `first` to `last`."""

    first: int
    last: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"catch-up-request {span(self.first, self.last)}"


class CatchUpReply(Struct, frozen=True, gc=False):
    """A leader sends a peer consecutive chosen values."""

    first: int
    entries: tuple[tuple[ProposalNumber, Value], ...]  # one for each instance, from `first` on
    chosen_up_to: int  # the instance up to which the sender knows every chosen value
    compacted: int = 0  # the last instance that it has dropped; up to there, a snapshot is needed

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
    """A leader asks a peer for a piece of its snapshot."""

    applied: int  # the last instance that the snapshot includes; 0 asks for the latest
    offset: int  # where the piece starts, in bytes

    def describe(self) -> str:
        """Return the message as one line."""
        return f"snapshot-request of {self.applied or 'the latest'} from byte {self.offset}"


class SnapshotChunk(Struct, frozen=True, gc=False):
    """A piece of a snapshot.

    Nodes that run as processes leave `data` empty in the trace if `size` is above 1 MiB.
    """

    applied: int  # the last instance that the snapshot includes
    state: str  # the hash of the state, as in the `applied` event
    size: int  # the size of the whole snapshot, in bytes
    digest: bytes  # BLAKE2b of the whole snapshot, 16 bytes
    offset: int  # where `data` starts, in bytes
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
    """A leader sends a client to the primary.

    A primary that names itself acknowledges that the command is already pending. With `held`, a
    follower that has forwarded the command names itself too.
    """

    client: str
    sequence: int
    primary: str | None  # the leader to ask; null if none is known, so the client retries later
    held: bool = False  # whether the primary holds the command until it has the one before it

    def describe(self) -> str:
        """Return the message as one line."""
        if self.held:
            return f"redirect {self.client}#{self.sequence} held for an earlier command"
        return f"redirect {self.client}#{self.sequence} to {self.primary or 'nobody known'}"


class Reply(Struct, frozen=True, gc=False):
    """The answer to a command that was chosen in `instance` and applied with `result`.

    `outcome` is `unknown` if its session had expired: it may have been applied before.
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
    """Several replies to one client, one for each command."""

    replies: tuple[Reply, ...]

    def describe(self) -> str:
        """Return the message as one line."""
        replies = ", ".join(reply.describe() for reply in self.replies)
        return f"replies to {len(self.replies)}: {replies}"


class Rejoin(Struct, frozen=True, gc=False):
    """A node answers a heartbeat: its new disk waits to be admitted."""

    disk: int  # the number of that disk

    def describe(self) -> str:
        """Return the message as one line."""
        return f"rejoin with disk {self.disk}"


class Admit(Struct, frozen=True, gc=False):
    """The receiver's disk in `disks` counts from `number` on."""

    number: ProposalNumber
    floor: int  # the last instance in which votes of the old disk may matter
    disks: DiskTable  # nodes and their disk numbers, merged from the promises

    def describe(self) -> str:
        """Return the message as one line."""
        return f"admit {self.number} after {self.floor} ({describe_table(self.disks)})"


class TakeSnapshot(Struct, frozen=True, gc=False):
    """The primary needs snapshots that cover instance `up_to`, to admit an acceptor."""

    up_to: int

    def describe(self) -> str:
        """Return the message as one line."""
        return f"take-snapshot up to {self.up_to}"


Message = (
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
