"""The `Role` interface and its output, `Effects`: WAL records, messages and trace events.

The order matters: a driver must make a record durable before sending any message that depends on
it. Sending a promise or a vote before its record is on disk would break agreement after a crash
("Paxos Made Simple", 2.5: an acceptor records its response in stable storage before sending it). No
message depends on a lazy record, which is written with the next sync, or after a short delay.
"""

from collections.abc import Iterable

from msgspec import Struct, field

from paxos_engine.roles.events import Event
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.messages import Envelope, Message
from paxos_engine.roles.new_disks.disks import DiskTable
from paxos_engine.roles.values import ProposalNumber, Value


class PromiseRecord(Struct, frozen=True, gc=False):
    """An acceptor promised `number` for instances `first`..`last` (None: open-ended)."""

    number: ProposalNumber
    first: int
    last: int | None


class AcceptRecord(Struct, frozen=True, gc=False):
    """An acceptor accepted `value` under `number`, which also is its promise from now on."""

    number: ProposalNumber
    instance: int
    value: Value


class RoundRecord(Struct, frozen=True, gc=False):
    """A leader is about to use `round`; no restart may use it again."""

    round: int


class ChosenRecord(Struct, frozen=True, gc=False):
    """A leader learned that `value` is chosen for `instance`."""

    instance: int
    number: ProposalNumber
    value: Value


class CompactedRecord(Struct, frozen=True, gc=False):
    """Everything up to `up_to` is chosen, covered by snapshots, and dropped here."""

    up_to: int


class SnapshotRecord(Struct, frozen=True, gc=False):
    """A leader took a snapshot of its state, or installed that of a peer."""

    snapshot: Snapshot


class DisksRecord(Struct, frozen=True, gc=False):
    """A node's disk table, and whether its own disk still waits to be admitted."""

    disks: DiskTable
    is_joining: bool


type Record = (
    PromiseRecord
    | AcceptRecord
    | RoundRecord
    | ChosenRecord
    | CompactedRecord
    | SnapshotRecord
    | DisksRecord
)


class Outgoing(Struct, gc=False):
    """A message to one node; `after` is the mark of the last record it depends on, 0 for none.

    The driver fills in `cause`; see `Sent`. With `is_poll`, the sender knows of nothing that it
    lacks, so slow motion does not wait for the message.
    """

    to: str
    message: Message
    after: int
    cause: str = ""
    is_poll: bool = False


class Effects(Struct, gc=False):  # nothing in its lists refers back to it
    """The output of one step of a role, comparable to `Ready` in etcd's raft.

    `mark` is the log sequence number: the count of all records that the role has ever written.
    `required_mark` is the mark that must be durable before messages are sent. `compact` is set when
    the role has discarded state, so that the driver may replace the WAL with `Role.checkpoint()`.
    If `prepares_expire_at` is set, the driver drops the prepares that still wait for the disk then.
    """

    mark: int = 0
    required_mark: int = 0
    compact: bool = False
    records: list[Record] = field(default_factory=list)
    messages: list[Outgoing] = field(default_factory=list)
    events: list[Event] = field(default_factory=list)
    prepares_expire_at: float | None = None

    def record(self, record: Record) -> int:
        """Add a record that must be durable before this step's messages leave; return its mark."""
        self.required_mark = self.record_lazily(record)
        return self.required_mark

    def record_lazily(self, record: Record) -> int:
        """Add a record that no message has to wait for; return its mark."""
        self.records.append(record)
        self.mark += 1
        return self.mark

    @property
    def needs_sync(self) -> bool:
        """Whether this step added a record that must be durable before messages are sent."""
        return self.required_mark > self.mark - len(self.records)

    def send(self, to: str, message: Message) -> None:
        """Add a message to one node."""
        self.messages.append(Outgoing(to, message, self.required_mark))

    def send_poll(self, to: str, message: Message) -> None:
        """Add a routine question to one node."""
        self.messages.append(Outgoing(to, message, self.required_mark, is_poll=True))

    def send_all(self, nodes: Iterable[str], message: Message) -> None:
        """Add the same message to each of `nodes`."""
        for node in nodes:
            self.messages.append(Outgoing(node, message, self.required_mark))

    def emit(self, event: Event) -> None:
        """Add an event for the trace."""
        self.events.append(event)


def earliest(times: Iterable[float | None]) -> float | None:
    """Return the earliest of the times that are set, or None."""
    first = None
    for at in times:
        if at is not None and (first is None or at < first):
            first = at
    return first


class RoleFailure(Exception):
    """A role cannot go on. Its text is the whole reason why the node is broken."""


class Role:
    """The interface through which both drivers run an acceptor, leader or client.

    `deadline` is the time (seconds, on the driver's clock) before which `tick` has nothing to do,
    or None if no timer is set. `timers` lists the individual timers.
    """

    name: str

    @property
    def timers(self) -> dict[str, float | None]:
        """The expiry time of each timer, by its name in the trace; None if it is not set."""
        return {}

    @property
    def deadline(self) -> float | None:
        """The time of the next tick that would do something."""
        return earliest(self.timers.values())

    @property
    def has_only_stale_timers(self) -> bool:
        """Whether no tick would have an effect, so that a driver may sleep past `deadline`."""
        return False

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Rebuild the state from the durable records after a restart.

        Args:
            records: the records, in the order in which they were written.
            mark: the count of all records ever written, including those a checkpoint replaced.
        """

    def checkpoint(self) -> list[Record]:
        """Return records that rebuild the current state and can replace the whole WAL."""
        return []

    def on_rewrite(self) -> None:
        """Note that a checkpoint has replaced the WAL."""

    def start(self, now: float) -> Effects:
        """Start the timers at `now`; also called when a failed node recovers."""
        raise NotImplementedError

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Handle one message."""
        raise NotImplementedError

    def tick(self, now: float) -> Effects:
        """Handle the timers that have expired by `now`."""
        raise NotImplementedError
