"""The trace events: everything that can happen in a cluster, named and ordered as users see it.

Roles, pumps, clients and drivers emit these events; the trace stamps each with `seq`, `t` and
`node` (see `Entry`). Panes, recorder, checkers and replay are folds over them. A field whose name
Python reserves has a trailing underscore here, but not in JSON. Sentences in events are only for
people: what code needs to know has a field of its own.
"""

from __future__ import annotations

from typing import Any, ClassVar, Final

from msgspec import Struct

from paxos_engine.roles.messages import AcceptedReport, Message
from paxos_engine.roles.values import Command, ProposalNumber, Value


class Event(Struct, frozen=True, gc=False):
    """Base class of all events; `name` is the event's type tag in a trace file."""

    name: ClassVar[str] = "event"


# --- the cluster ---------------------------------------------------------------------------


class Header(Event, frozen=True):
    """The first entry of every trace: the configuration of the run.

    `ports` maps node names to UDP ports. `retain` is how many instances a leader keeps at the most
    while snapshots are missing. `level` is how much is recorded, see `trace/level.py`. The run
    `is_scripted` if it is a scenario or a lab, and `has_wrong_rule` if a scenario is played so.
    """

    name: ClassVar[str] = "header"
    acceptors: tuple[str, ...]
    leaders: tuple[str, ...]
    quorum: tuple[int, int]
    mode: str
    seed: int
    faults: dict[str, Any]
    command: str = ""
    ports: dict[str, int] | None = None
    retain: int = 1_000_000
    format: str = "paxos-tui-trace"
    version: int = 1
    level: str = "everything"
    is_scripted: bool = False
    has_wrong_rule: bool = False


# --- messages: node is the receiver (for `sent` the sender), `message` the unique id ---------


class Sent(Event, frozen=True):
    """A message is about to be sent; `after` is the durable mark it depends on.

    `cause` is the id of the message that triggered it, or `timer`. It is empty if the trigger was
    the user, an API call or the start of the node.
    """

    name: ClassVar[str] = "sent"
    message: str
    to: str
    body: Message
    after: int
    cause: str = ""


class Delivered(Event, frozen=True):
    """A message came off the socket and is handed to its node."""

    name: ClassVar[str] = "delivered"
    message: str
    from_: str
    by: str = "network"


class Lost(Event, frozen=True):
    """A message was dropped by the fault named in `reason`."""

    name: ClassVar[str] = "lost"
    message: str
    from_: str
    reason: str


class Duplicated(Event, frozen=True):
    """The network sends a message a second time."""

    name: ClassVar[str] = "duplicated"
    message: str
    from_: str
    by: str


class Delayed(Event, frozen=True):
    """The network delays a message by `seconds`."""

    name: ClassVar[str] = "delayed"
    message: str
    from_: str
    by: str
    seconds: float


class Refused(Event, frozen=True):
    """A datagram, or a message in it, was dropped as invalid; `reason` says why."""

    name: ClassVar[str] = "refused"
    message: str
    from_: str
    reason: str


class Overflowed(Event, frozen=True):
    """The system dropped `count` datagrams to this node: its receive buffer was full."""

    name: ClassVar[str] = "overflow"
    count: int


class TimerRanOut(Event, frozen=True):
    """A node's timer expired and triggered the node's next events.

    `due` says which: heartbeat, suspicion, promises, retransmission, gap, catch-up or retry.
    """

    name: ClassVar[str] = "timer"
    due: tuple[str, ...]


# --- phase 1 ---------------------------------------------------------------------------------


class Prepared(Event, frozen=True):
    """A leader begins phase 1 under a number that it has never used before.

    `mark` identifies the WAL record that prevents reuse of the number.
    """

    name: ClassVar[str] = "prepared"
    number: ProposalNumber
    from_instance: int
    to_instance: int | None
    reason: str
    mark: int = 0


class Promised(Event, frozen=True):
    """An acceptor promised `number`; `reported` lists its votes in that range."""

    name: ClassVar[str] = "promised"
    number: ProposalNumber
    from_instance: int
    to_instance: int | None
    reported: tuple[AcceptedReport, ...]
    compacted: int
    mark: int


# --- phase 2 ---------------------------------------------------------------------------------


class Proposed(Event, frozen=True):
    """A leader proposes `value`; `promises` are the messages that made the phase 1 quorum."""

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
    """A value is chosen: the vote that completes the quorum of `voters` is durable.

    The node is the acceptor of that vote. No leader may know of it yet.
    """

    name: ClassVar[str] = "chosen"
    instance: int
    number: ProposalNumber
    voters: tuple[str, ...]


class Rejected(Event, frozen=True):
    """An acceptor refused `number`, since it has promised `promised`."""

    name: ClassVar[str] = "rejected"
    instance: int
    number: ProposalNumber
    promised: ProposalNumber


class Synced(Event, frozen=True):
    """All records up to `mark` are durable; `disk` names the kind of storage."""

    name: ClassVar[str] = "synced"
    mark: int
    records: int
    bytes: int
    disk: str = "memory"


# --- the history -----------------------------------------------------------------------------


class Learned(Event, frozen=True):
    """A leader learned a chosen value; `source` is votes (with `voters`), decision or catch-up.

    `mark` identifies the WAL record of the value.
    """

    name: ClassVar[str] = "learned"
    instance: int
    number: ProposalNumber
    value: Value
    source: str
    voters: tuple[str, ...] = ()
    peer: str | None = None
    message: str | None = None
    mark: int = 0


class Applied(Event, frozen=True):
    """A leader applied an instance, in order; a duplicate names the instance that had the effect.

    Nothing was done if the command's session had `expired`. An instance of several commands has one
    entry for each, in order; all but the last say that there are `more`.
    """

    name: ClassVar[str] = "applied"
    instance: int
    command: Command | None
    result: str | None
    state: str
    duplicate_of: int | None = None
    changed: tuple[tuple[str, str | None], ...] = ()
    expired: bool = False
    more: bool = False


class SnapshotMade(Event, frozen=True):
    """A leader took or installed a snapshot of the state after `applied` instances.

    `mark` identifies the WAL record of the snapshot.
    """

    name: ClassVar[str] = "snapshot"
    kind: str
    applied: int
    state: str
    bytes: int
    mark: int = 0


class Dropped(Event, frozen=True):
    """A node compacted its log up to instance `up_to`, which snapshots cover."""

    name: ClassVar[str] = "compacted"
    up_to: int


class GapFound(Event, frozen=True):
    """A leader found an undecided instance below a later instance that it knows of."""

    name: ClassVar[str] = "gap_found"
    instance: int
    reason: str


class GapFilled(Event, frozen=True):
    """A gap is closed: `outcome` is no-op, found, own, learned or catch-up.

    If it is found, promises reported it under `found_number`.
    """

    name: ClassVar[str] = "gap_filled"
    instance: int
    reason: str
    outcome: str
    value: Value
    found_number: ProposalNumber | None = None


class CatchUpAsked(Event, frozen=True):
    """A leader that is behind asks a peer for chosen values."""

    name: ClassVar[str] = "catch_up"
    peer: str
    first: int
    last: int


# --- clients ---------------------------------------------------------------------------------


class Submitted(Event, frozen=True):
    """A client was given a command; emitted before its first message leaves."""

    name: ClassVar[str] = "submitted"
    client: str
    sequence: int
    command: Command


class Waiting(Event, frozen=True):
    """`count` commands are queued at a client, not yet submitted; 0 when the queue is empty."""

    name: ClassVar[str] = "waiting"
    client: str
    count: int
    reason: str = ""


class SessionOpened(Event, frozen=True):
    """A client's session is open: `session` is the instance of the command that opened it."""

    name: ClassVar[str] = "session"
    client: str
    session: int


class Retried(Event, frozen=True):
    """A client sends a command again; `to` is the leader it tries now."""

    name: ClassVar[str] = "retried"
    client: str
    sequence: int
    to: str
    reason: str
    redirected: bool = False


class Answered(Event, frozen=True):
    """A client completed a command; `outcome` is chosen or unknown."""

    name: ClassVar[str] = "answered"
    client: str
    sequence: int
    instance: int
    result: str
    outcome: str
    seconds: float


# --- leading ---------------------------------------------------------------------------------


class Suspected(Event, frozen=True):
    """A leader has heard no heartbeat for too long and is about to claim the primacy."""

    name: ClassVar[str] = "suspected"
    number: ProposalNumber
    reason: str


class BecamePrimary(Event, frozen=True):
    """A leader completed phase 1 and leads under `number`."""

    name: ClassVar[str] = "primary"
    number: ProposalNumber
    reason: str


class Yielded(Event, frozen=True):
    """A leader stops leading or campaigning, in favour of `number`."""

    name: ClassVar[str] = "yielded"
    number: ProposalNumber
    reason: str
    heard_higher: bool = False  # whether the cause is a heartbeat under a higher number


class FellSilent(Event, frozen=True):
    """A primary lost contact with its quorum and stops announcing its leadership.

    `heard` lists the acceptors that still respond, and `needed` is the quorum size. If `over` is
    set, the primary has regained a quorum.
    """

    name: ClassVar[str] = "silent"
    number: ProposalNumber
    heard: tuple[str, ...]
    needed: int
    over: bool = False


class HeartbeatHeard(Event, frozen=True):
    """A node received a heartbeat from the primary that leads under `number`."""

    name: ClassVar[str] = "heartbeat"
    number: ProposalNumber
    from_: str
    reason: str = "heard"


# --- failures --------------------------------------------------------------------------------


class Failed(Event, frozen=True):
    """A node neither sends nor receives from now on; it keeps its memory."""

    name: ClassVar[str] = "failed"
    kind: str = "fail"
    forgotten: str = "nothing"


class Recovered(Event, frozen=True):
    """A failed node sends and receives again, with its memory."""

    name: ClassVar[str] = "recovered"
    kind: str = "fail"
    forgotten: str = "nothing"


class Crashed(Event, frozen=True):
    """A node stopped by a crash, power cut, wipe or error; `forgotten` describes the lost state."""

    name: ClassVar[str] = "crashed"
    kind: str
    forgotten: str
    exit_reason: str = ""  # how its process ended, such as "killed by SIGKILL"
    disk_failed: bool = False  # whether the error came from its disk
    had_unsynced: bool = False  # whether a power cut is known to have taken records

    @classmethod
    def by_exit(cls, reason: str) -> Crashed:
        """Return the event for a process that ended; its unsynced records were only in memory."""
        forgotten = f"its memory and its unsynced records (its process ended: {reason})"
        return cls("power cut", forgotten, reason)


class Restarted(Event, frozen=True):
    """A node restarted from its disk; `note` describes any anomaly found during recovery.

    `promised` is the highest number promised, `accepted` the number of an acceptor's votes,
    `applied` a leader's last applied instance and `state` its state hash. `mark` counts the records
    ever written. At the start of a trace, `newest` is the tail of the node's log: an acceptor's
    votes, or a leader's chosen values. Also only there, `disk` is the number of a new disk that
    still waits to be admitted.
    """

    name: ClassVar[str] = "restarted"
    promised: ProposalNumber | None
    accepted: int
    applied: int
    mark: int
    note: str = ""
    state: str = ""
    newest: tuple[AcceptedReport, ...] = ()
    disk: int = 0


class Paused(Event, frozen=True):
    """A node stops running; messages to it wait."""

    name: ClassVar[str] = "paused"
    kind: str = "pause"
    forgotten: str = "nothing"


class Resumed(Event, frozen=True):
    """A paused node continues, with its memory. It has not noticed the time that has passed."""

    name: ClassVar[str] = "resumed"
    kind: str = "pause"
    forgotten: str = "nothing"


class FaultsChanged(Event, frozen=True):
    """The fault plan changed; `plan` is the complete new plan, `reason` a one-line summary."""

    name: ClassVar[str] = "faults_changed"
    plan: dict[str, Any]
    reason: str


class WrittenOff(Event, frozen=True):
    """These leaders are gone for good, so nothing waits for their snapshots.

    `leaders` is the whole list: a leader that is not on it counts, or counts again.
    """

    name: ClassVar[str] = "written_off"
    leaders: tuple[str, ...]
    reason: str
    by_wipe: bool = False


# --- new disks -------------------------------------------------------------------------------


class NewDisk(Event, frozen=True):
    """A wiped node got the empty disk number `disk`, which does not count until it is admitted."""

    name: ClassVar[str] = "new_disk"
    disk: int


class Admitted(Event, frozen=True):
    """A new disk counts from `number` on, after instance `floor`, once a `synced` covers `mark`.

    `has_history` says that a leader has waited for the instances up to `floor`; in version 0.3.0
    it did not.
    """

    name: ClassVar[str] = "admitted"
    disk: int
    number: ProposalNumber
    floor: int
    mark: int
    has_history: bool = False


class PromiseDropped(Event, frozen=True):
    """A leader drops the promise of `acceptor`, because another shows its newer disk `disk`."""

    name: ClassVar[str] = "promise_dropped"
    number: ProposalNumber
    acceptor: str
    disk: int


# --- the trace itself ------------------------------------------------------------------------


class Skipped(Event, frozen=True):
    """`count` entries are missing here, because this reader was slower than the cluster.

    If there is a `reason`, such as an unreachable node, the number is unknown and `count` is 1.
    `nodes` are the nodes that the reason names.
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
    """The nodes' inputs since the last `turns` event, from which the run can be replayed.

    `setting` is the run configuration, present in the first such event only. `data` is in the
    journal's internal format.
    """

    name: ClassVar[str] = "turns"
    data: bytes
    setting: dict[str, Any] | None = None


class Violation(Event, frozen=True):
    """A safety rule was broken; `evidence` lists the `seq` of the entries that show it.

    `text` is for people. Programs read `kind`, and `fields`: pairs of a name and a text.
    """

    name: ClassVar[str] = "violation"
    rule: str
    evidence: tuple[int, ...]
    text: str = ""
    kind: str = ""
    fields: tuple[tuple[str, str], ...] = ()


class Entry(Struct, frozen=True, gc=False):
    """An event stamped with its sequence number, the seconds since start, and its node."""

    seq: int
    t: float
    node: str
    event: Event


ALL_EVENTS: Final = tuple(Event.__subclasses__())
"""Every event type, in the order of this module."""
