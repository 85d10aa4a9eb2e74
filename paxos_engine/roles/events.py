"""The trace events: everything that can happen in a cluster, named and ordered as users see it.

Roles, pumps, clients and drivers emit these events; the trace stamps each with `seq`, `t` and
`node` (see `Entry`). Panes, recorder, checkers and replay are folds over them. A field whose name
Python reserves has a trailing underscore here, but not in JSON. Sentences in events are only for
people: what code needs to know has a field of its own.

`make reference` copies the docstrings and the comments on fields to the manual's trace format.
"""

from typing import Any, ClassVar, Final

from msgspec import Struct

from paxos_engine.roles.messages import AcceptedReport, Message
from paxos_engine.roles.values import Command, ProposalNumber, Value

QUEUE_FULL: Final = "queue full"
"""The reason in the `Lost` event of a message that the link had no room for."""

BY_USER: Final = "by the user"
"""The reason in a `Lost` or `Suspected` event that a key or a move of the lab has caused."""

BY_SCRIPT: Final = "by the scenario"
BY_SETUP: Final = "by the set-up"
BY_CLOCK: Final = "by a changed clock"
"""The reasons in a `Suspected` event after a scenario's `claim`, `primary` and `clock`."""

QUEUED: Final = "queue"
"""The cause in the `Delayed` event of a message that leaves the link."""


class Event(Struct, frozen=True, gc=False):
    """Base class of all events; `name` is the event's type tag in a trace file."""

    name: ClassVar[str] = "event"


# --- the cluster ---------------------------------------------------------------------------


class Header(Event, frozen=True):
    """The first entry of every trace: the configuration of the run.

    `ports` maps node names to UDP ports. `retain` is how many instances a leader keeps at most
    while snapshots are missing. `level` is how much is recorded. The run `is_scripted` if it is a
    scenario or a lab, whose ladder merges no rows. It `has_wrong_rule` if it is a scenario played
    under its wrong rule; other runs name their rules in `turns`. `variant_file` names the user's
    variant that it ran, and is left out if empty. Only the outcomes of such a run are judged.

    Only our own recordings have `ports`. Another program leaves it out, and lists in `own` the
    events and kinds of message that it adds to the format.
    """

    name: ClassVar[str] = "header"
    acceptors: tuple[str, ...]  # their names; only their votes and promises count
    leaders: tuple[str, ...]  # their names, in ascending rank
    quorum: tuple[int, int]
    mode: str  # `multi` (phase 1 once per primacy) or `classic` (for each command)
    seed: int  # the seed for everything random
    faults: dict[str, Any]  # the fault plan at the start
    command: str = ""  # the program's name and its arguments as typed
    ports: dict[str, int] | None = None
    retain: int = 1_000_000
    format: str = "paxos-tui-trace"  # always this
    version: int = 1  # the version of the format
    level: str = "everything"  # `everything` or `protocol`
    is_scripted: bool = False
    has_wrong_rule: bool = False
    variant_file: str = ""
    own: tuple[str, ...] = ()
    has_own_machine: bool | None = None  # false for the key-value store; left out if unknown

    @property
    def is_foreign(self) -> bool:
        """Whether another program has written the trace."""
        return self.ports is None

    @property
    def has_store(self) -> bool:
        """Whether the state machine is known to be the key-value store."""
        return self.has_own_machine is False


# --- messages: node is the receiver (for `sent` the sender), `message` the unique id ---------


class Sent(Event, frozen=True):
    """A message is about to leave.

    In a file, the line also has the `kind` of the message and its fields. `cause` is empty if a
    person or a program asked for the message, or if the node is starting.
    """

    name: ClassVar[str] = "sent"
    message: str  # the unique id of the message
    to: str  # the receiver
    body: Message
    after: int  # the mark of the last record that must be durable first; 0 for none
    cause: str = ""  # the id of the message that triggered it, or `timer`


class SentOwn(Event, frozen=True):
    """Another program sends a message of its own kind, which only orders the events.

    A reader makes this event from a `sent` whose `kind` is not in the format.
    """

    name: ClassVar[str] = "sent_own"
    message: str  # the unique id of the message
    to: str  # the receiver
    kind: str


class Delivered(Event, frozen=True):
    """A message has arrived and is handed to its node."""

    name: ClassVar[str] = "delivered"
    message: str  # the id of the message
    from_: str  # the sender
    by: str = "network"  # what delivered it


class Lost(Event, frozen=True):
    """A message will not arrive."""

    name: ClassVar[str] = "lost"
    message: str  # the id of the message
    from_: str  # the sender
    reason: str  # the fault that dropped it


class Duplicated(Event, frozen=True):
    """The network sends a message a second time."""

    name: ClassVar[str] = "duplicated"
    message: str  # the id of the message
    from_: str  # the sender
    by: str  # the fault that caused it


class Delayed(Event, frozen=True):
    """The network delays a message."""

    name: ClassVar[str] = "delayed"
    message: str  # the id of the message
    from_: str  # the sender
    by: str  # the fault that caused it
    seconds: float  # the delay; 0 with `hold`, where it is not known yet


class Refused(Event, frozen=True):
    """A datagram, or a message in it, was dropped as invalid."""

    name: ClassVar[str] = "refused"
    message: str  # the id of the message; empty if the datagram holds none
    from_: str  # the sender, or its address if it is unknown
    reason: str


class Overflowed(Event, frozen=True):
    """The operating system dropped datagrams to this node, because its receive buffer was full.

    No other event says that their messages were lost.
    """

    name: ClassVar[str] = "overflow"
    count: int  # how many datagrams


class TimerRanOut(Event, frozen=True):
    """Timers of the node expired, and trigger its next events.

    The timers are `heartbeat`, `suspicion`, `pre-vote`, `promises`, `retransmission`, `gap`,
    `catch-up` and `retry`.
    """

    name: ClassVar[str] = "timer"
    due: tuple[str, ...]  # which timers


# --- phase 1 ---------------------------------------------------------------------------------


class Prepared(Event, frozen=True):
    """A leader begins phase 1 for a range, under a number that it has never used with this disk."""

    name: ClassVar[str] = "prepared"
    number: ProposalNumber
    from_instance: int
    to_instance: int | None
    reason: str
    mark: int = 0  # the mark of the record that prevents reuse of the number; 0 if not given


class Promised(Event, frozen=True):
    """An acceptor promised `number` for a range of instances."""

    name: ClassVar[str] = "promised"
    number: ProposalNumber
    from_instance: int
    to_instance: int | None
    reported: tuple[AcceptedReport, ...]  # its highest-numbered vote in each instance of the range
    compacted: int  # the last instance that it has dropped; it reports nothing up to there
    mark: int  # the mark of the record; it may be higher if the promise is repeated


# --- phase 2 ---------------------------------------------------------------------------------


class Proposed(Event, frozen=True):
    """A leader proposes `value`.

    `promises` has the ids of the promise messages that made the quorum of phase 1: for each
    acceptor, the page that covers the instance and the final page.
    """

    name: ClassVar[str] = "proposed"
    instance: int
    number: ProposalNumber
    value: Value
    promises: tuple[str, ...]


class AcceptedValue(Event, frozen=True):
    """An acceptor accepted a proposal; the vote counts once a `synced` covers `mark`."""

    name: ClassVar[str] = "accepted"
    instance: int
    number: ProposalNumber
    value: Value
    mark: int


class ValueChosen(Event, frozen=True):
    """The vote that completes a quorum is durable, so the value under `number` is chosen.

    The node is the acceptor of that vote. Perhaps no leader knows of it yet.
    """

    name: ClassVar[str] = "chosen"
    instance: int
    number: ProposalNumber
    voters: tuple[str, ...]  # the acceptors of the quorum


class Rejected(Event, frozen=True):
    """An acceptor refused `number`, because it has promised a higher one."""

    name: ClassVar[str] = "rejected"
    instance: int
    number: ProposalNumber
    promised: ProposalNumber  # the number that it has promised


class Synced(Event, frozen=True):
    """All records of the node up to `mark` are durable."""

    name: ClassVar[str] = "synced"
    mark: int
    records: int  # how many records this sync made durable
    bytes: int  # how many bytes were written
    disk: str = "memory"  # where the records are: `memory` or `disk`


# --- the history -----------------------------------------------------------------------------


class Learned(Event, frozen=True):
    """A leader learned a chosen value.

    It counted the `votes` itself, got the `decision` of the leader that proposed the value, or
    asked a peer in a `catch-up`.
    """

    name: ClassVar[str] = "learned"
    instance: int
    number: ProposalNumber
    value: Value
    source: str  # `votes`, `decision` or `catch-up`
    voters: tuple[str, ...] = ()  # the acceptors whose votes it counted, if `source` is `votes`
    peer: str | None = None  # the leader that it learned this from, unless `source` is `votes`
    message: str | None = None  # the id of that leader's message
    mark: int = 0  # the mark of its record; 0 if not given


class Applied(Event, frozen=True):
    """A leader applied an instance, in order.

    An instance with several commands has one entry for each, in order. In a duplicate,
    `duplicate_of` is 0 if the earlier instance is no longer known.
    """

    name: ClassVar[str] = "applied"
    instance: int
    command: Command | None  # null for the no-op
    result: str | None  # the result of applying the command; null for the no-op
    state: str  # a hash of everything applied so far; equal histories have equal hashes
    duplicate_of: int | None = None  # the instance that applied this command before
    changed: tuple[tuple[str, str | None], ...] = ()  # keys and new contents; null if deleted
    expired: bool = False  # whether the command had no effect, because its session had expired
    more: bool = False  # whether more commands of this instance follow
    early: bool = False  # whether the command had no effect, because an earlier one was missing

    @property
    def took_effect(self) -> bool:
        """Whether the command was not skipped as a duplicate, as expired or as early."""
        return self.duplicate_of is None and not (self.expired or self.early)


class SnapshotMade(Event, frozen=True):
    """A leader has a snapshot of its state."""

    name: ClassVar[str] = "snapshot"
    kind: str  # `taken` by itself, or `installed` from a peer
    applied: int  # the last instance that the snapshot includes
    state: str  # the hash of the state, as in the `applied` event
    bytes: int  # the size of the snapshot
    mark: int = 0  # the mark of its record; 0 if not given


class Dropped(Event, frozen=True):
    """A node dropped its instances up to `up_to`.

    All of them are chosen, and covered by the snapshots of a majority of the leaders that are not
    `written_off`.
    """

    name: ClassVar[str] = "compacted"
    up_to: int


class GapFound(Event, frozen=True):
    """A leader found an undecided instance below a later instance that it knows of."""

    name: ClassVar[str] = "gap_found"
    instance: int
    reason: str


class GapFilled(Event, frozen=True):
    """A gap is closed with `value`."""

    name: ClassVar[str] = "gap_filled"
    instance: int
    reason: str
    outcome: str  # `no-op`, `found`, `own`, `learned` or `catch-up`
    value: Value
    found_number: ProposalNumber | None = None  # the number that promises reported, if `found`


class CatchUpAsked(Event, frozen=True):
    """A leader that is behind asks `peer` for the chosen values from `first` to `last`."""

    name: ClassVar[str] = "catch_up"
    peer: str
    first: int
    last: int


# --- clients ---------------------------------------------------------------------------------


class Submitted(Event, frozen=True):
    """A client was given a command. This comes before the command's first message."""

    name: ClassVar[str] = "submitted"
    client: str  # the id of the client, as in its commands
    sequence: int  # the number of the command at this client
    command: Command  # without `oldest` and `session`


class Waiting(Event, frozen=True):
    """Commands are queued at a client, and not `submitted` yet."""

    name: ClassVar[str] = "waiting"
    client: str
    count: int  # how many; 0 when the queue is empty again
    reason: str = ""


class SessionOpened(Event, frozen=True):
    """A client's session is open."""

    name: ClassVar[str] = "session"
    client: str
    session: int  # its id: the instance of the command that opened it


class Retried(Event, frozen=True):
    """A client sends a command again."""

    name: ClassVar[str] = "retried"
    client: str
    sequence: int
    to: str  # the leader that it asks now
    reason: str
    redirected: bool = False  # whether a leader sent it there; otherwise no answer came


class Answered(Event, frozen=True):
    """A client got the one answer to a command.

    If the client was told to stop waiting, `outcome` is `unknown` and `result` is `given up`.
    """

    name: ClassVar[str] = "answered"
    client: str
    sequence: int
    instance: int  # 0 if the answer names none
    result: str  # the result of applying the command
    outcome: str  # `chosen` or `unknown`
    seconds: float  # how long the client waited


# --- leading ---------------------------------------------------------------------------------


class Suspected(Event, frozen=True):
    """A leader has heard no heartbeat for too long and is about to claim the primacy."""

    name: ClassVar[str] = "suspected"
    number: ProposalNumber  # that of the previous primary
    reason: str  # `by the user`, `by the scenario` or `by the set-up` if no timeout was the cause


class BecamePrimary(Event, frozen=True):
    """A leader completed phase 1 and leads under `number`."""

    name: ClassVar[str] = "primary"
    number: ProposalNumber
    reason: str


class Yielded(Event, frozen=True):
    """A leader stops leading, or claiming to lead, in favour of `number`."""

    name: ClassVar[str] = "yielded"
    number: ProposalNumber
    reason: str
    heard_higher: bool = False  # whether the cause is a heartbeat under a higher number

    @classmethod
    def outbid(cls, promised: ProposalNumber, acceptor: str) -> Yielded:
        """Return the event for a higher promise, which came in a nack or a heartbeat reply."""
        return cls(promised, f"{acceptor} named it")


class FellSilent(Event, frozen=True):
    """A primary hears too few acceptors, and stops announcing that it leads."""

    name: ClassVar[str] = "silent"
    number: ProposalNumber
    heard: tuple[str, ...]  # the acceptors that it hears
    needed: int  # how many it needs to hear
    over: bool = False  # whether it hears enough again


class HeartbeatHeard(Event, frozen=True):
    """A node received a heartbeat from the primary that leads under `number`."""

    name: ClassVar[str] = "heartbeat"
    number: ProposalNumber
    from_: str  # the primary
    reason: str = "heard"


# --- failures --------------------------------------------------------------------------------


class Failed(Event, frozen=True):
    """A node neither sends nor receives from now on; it keeps its memory."""

    name: ClassVar[str] = "failed"
    kind: str = "fail"
    forgotten: str = "nothing"  # what the node has lost, in words


class Recovered(Event, frozen=True):
    """A failed node sends and receives again, with its memory."""

    name: ClassVar[str] = "recovered"
    kind: str = "fail"
    forgotten: str = "nothing"  # what the node has lost, in words


class Crashed(Event, frozen=True):
    """A node stopped."""

    name: ClassVar[str] = "crashed"
    kind: str  # `crash`, `power cut`, `wipe`, or the error if a defect or its disk stopped it
    forgotten: str  # what the node has lost, in words
    exit_reason: str = ""  # how its process ended, if it did, such as "killed by SIGKILL"
    disk_failed: bool = False  # whether the error came from its disk
    had_unsynced: bool = False  # whether a power cut is known to have taken unsynced records

    @classmethod
    def by_exit(cls, reason: str) -> Crashed:
        """Return the event for a process that ended; its unsynced records were only in memory."""
        forgotten = f"its memory and its unsynced records (its process ended: {reason})"
        return cls("power cut", forgotten, reason)


class Restarted(Event, frozen=True):
    """A node is back with what its disk holds.

    `promised` and `accepted` are for acceptors, `applied` and `state` for leaders; other nodes have
    null, 0 or an empty text there.

    `note` begins with `UNSAFE` if an option allowed something that may break agreement. `newest`
    and `disk` are used only at the start of a trace. `newest` has the node's latest instances in
    order, as many as the writer chooses: an acceptor's votes, or what a leader knows as chosen.
    A leader's list tells checkers which values it may pass on without votes in this trace.
    """

    name: ClassVar[str] = "restarted"
    promised: ProposalNumber | None  # the highest number that it has promised or accepted anywhere
    accepted: int  # in how many instances it has a vote that is not compacted
    applied: int  # the last instance that it has applied
    mark: int  # how many records the disk holds, including those that were compacted
    note: str = ""  # what was unusual about the disk
    state: str = ""  # the hash of what it has applied
    newest: tuple[AcceptedReport, ...] = ()
    disk: int = 0  # the number of a new disk that still waits to be admitted; left out if 0


class Paused(Event, frozen=True):
    """A node stops running; messages to it wait."""

    name: ClassVar[str] = "paused"
    kind: str = "pause"
    forgotten: str = "nothing"  # what the node has lost, in words


class Resumed(Event, frozen=True):
    """A paused node continues, with its memory. It has not noticed the time that has passed."""

    name: ClassVar[str] = "resumed"
    kind: str = "pause"
    forgotten: str = "nothing"  # what the node has lost, in words


class FaultsChanged(Event, frozen=True):
    """The fault plan changed."""

    name: ClassVar[str] = "faults_changed"
    plan: dict[str, Any]  # the whole new plan
    reason: str  # what changed, in one line


class WrittenOff(Event, frozen=True):
    """Some leaders are gone for good, so nothing waits for their snapshots."""

    name: ClassVar[str] = "written_off"
    leaders: tuple[str, ...]  # the whole list; a leader that is not on it counts, or counts again
    reason: str
    by_wipe: bool = False  # whether the wipe of a leader wrote it off


# --- new disks -------------------------------------------------------------------------------


class NewDisk(Event, frozen=True):
    """A wiped node got an empty disk, which does not count until it is admitted."""

    name: ClassVar[str] = "new_disk"
    disk: int  # the number of the new disk; a node's first disk is 1


class Admitted(Event, frozen=True):
    """A new disk counts from `number` on, once a `synced` covers `mark`.

    An acceptor's `compacted` and `promised` follow. A restart with a lower mark takes the admission
    back.
    """

    name: ClassVar[str] = "admitted"
    disk: int  # the number of the new disk
    number: ProposalNumber
    floor: int  # the last instance in which votes of the old disk may matter
    mark: int  # the mark of the admission's last record
    has_history: bool = False  # whether a leader has waited for the instances up to `floor`


class PromiseDropped(Event, frozen=True):
    """A leader drops the promise of `acceptor`, because another promise shows its newer disk."""

    name: ClassVar[str] = "promise_dropped"
    number: ProposalNumber
    acceptor: str
    disk: int  # the number of that disk


# --- the trace itself ------------------------------------------------------------------------


class Skipped(Event, frozen=True):
    """`count` entries are missing here, because the reader started late or fell behind.

    If there is a `reason`, such as an unreachable node, the number is unknown and `count` is 1.
    `nodes` are the nodes whose events are missing, if the reason names any.
    """

    name: ClassVar[str] = "skipped"
    count: int
    reason: str = ""
    nodes: tuple[str, ...] = ()

    @property
    def summary(self) -> str:
        """Why the trace is incomplete, in one line."""
        if self.count == 1:
            return self.reason or "1 entry of the trace was missed"
        return self.reason or f"{self.count:,} entries of the trace were missed"


class TurnsTaken(Event, frozen=True):
    """The nodes' inputs since the last `turns` event, from which the run can be replayed."""

    name: ClassVar[str] = "turns"
    data: bytes  # the inputs, in the writer's own format
    setting: dict[str, Any] | None = None  # what ran; only in the first `turns` event


class Violation(Event, frozen=True):
    """A safety rule was broken; `evidence` lists the `seq` of the entries that show it.

    `text` is for people. Programs read `kind`, and `fields` such as `node`, `instance` and `value`.
    If `kind` is empty or unknown, `text` is shown as it is.
    """

    name: ClassVar[str] = "violation"
    rule: str  # the name of the invariant
    evidence: tuple[int, ...]
    text: str = ""
    kind: str = ""  # how the rule was broken, such as `two values`
    fields: tuple[tuple[str, str], ...] = ()  # the facts behind `text`, as names and texts


class SlowMotion(Event, frozen=True):
    """The console begins or ends slow motion. Times stay on the cluster's clock."""

    name: ClassVar[str] = "slow_motion"
    over: bool = False


class TimerSet(Event, frozen=True):
    """A follower's election timer has changed. Only a console's own cluster reports this.

    `action` is `pre-vote`, `asks again` (while that lacks a quorum), `claim`, or `new try` (the
    pre-vote after a lost claim). It is empty if there is no timer, or a load moves it too often.
    """

    name: ClassVar[str] = "timer_set"
    action: str
    acts_at: float  # when, unless it hears a primary
    expires_at: float
    length: float  # when fully wound up


class Entry(Struct, frozen=True, gc=False):
    """An event stamped with its sequence number, the seconds since start, and its node."""

    seq: int
    t: float
    node: str
    event: Event


ALL_EVENTS: Final = tuple(Event.__subclasses__())
"""Every event type, in the order of this module."""
