"""One node as the trace shows it."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber

ANYBODYS: Final = frozenset((
    *(ev.Header, ev.FaultsChanged, ev.WrittenOff, ev.Skipped, ev.Violation, ev.TurnsTaken),
    *(ev.Submitted, ev.Waiting, ev.SessionOpened, ev.Retried, ev.Answered, ev.TimerRanOut),
    *(ev.Sent, ev.Delivered, ev.Lost, ev.Duplicated, ev.Delayed, ev.Refused, ev.Overflowed),
))  # fmt: skip
"""Events of clients, too, or of the cluster; all others are of the leaders and acceptors that the
header names, and are ignored if they name somebody else."""


KEYS_SHOWN: Final = 10_000
"""Keys of the state that a view keeps: those that changed last."""

BEATS: Final = 512
"""Heartbeats of which a node's view remembers the time."""


@dataclass(slots=True)
class NodeView:
    """One node as the trace shows it; all counts are since the start."""

    name: str
    role: str  # "leader", "acceptor" or "client"
    port: int = 0
    status: str = "up"  # "up", "failed", "paused", "crashed" or "broken" (of itself)
    status_reason: str = ""
    is_primary: bool = False
    number: ProposalNumber | None = None  # leads or campaigns under; an acceptor: highest promised
    phase: str = ""  # a leader: "primary", "preparing", "following" or "not seen"
    chosen_up_to: int = 0
    applied_up_to: int = 0
    state_hash: str = ""
    heartbeat_at: float | None = None  # t of the last heartbeat heard (primary: the last it sent)
    heartbeat_from: str = ""
    heartbeats: deque[float] = field(default_factory=lambda: deque(maxlen=BEATS))  # their t
    counters: Counter[str] = field(default_factory=Counter)
    disk: str = ""  # what kind of storage vouches for its records
    written: int = 0  # the mark of its last record, as far as events tell
    synced: int = 0  # the mark up to which its records are durable
    disk_bytes: int = 0
    synced_at: float | None = None
    compacted: int = 0
    snapshot: int = 0  # a leader: how far its last snapshot goes
    fetched: float | None = None  # the part of a peer's snapshot that has come, while it comes
    items: dict[str, str] = field(default_factory=dict)  # a leader: what applying has changed
    changed: ev.Entry | None = None  # by which it failed, or came back, last
    applied: ev.Entry | None = None  # by which it has come as far as it has applied the history
    silent: ev.Entry | None = None  # by which it fell silent as a primary, while it is
    lacks_keys: bool = False  # whether its state has keys that are not among these
    once_applied: int = 0  # how far it had applied the history before its disk was wiped
    status_seen: bool = True  # False while missing events may have changed `status`
    role_seen: bool = True  # False while missing events may have made it primary

    def __post_init__(self) -> None:
        # In the first release `lacks_keys` had the position of `changed`.
        positional: object = self.changed
        if isinstance(positional, bool):
            self.changed, self.lacks_keys = None, positional

    def copy(self) -> NodeView:
        """Return an independent copy."""
        beats, counters, items = self.heartbeats.copy(), self.counters.copy(), self.items.copy()
        return replace(self, heartbeats=beats, counters=counters, items=items)

    def beat(self, t: float, sender: str) -> None:
        """Take a heartbeat that the node heard, or sent."""
        self.heartbeat_at, self.heartbeat_from = t, sender
        self.heartbeats.append(t)

    def take_changes(self, changed: Iterable[tuple[str, str | None]]) -> None:
        """Take what applying a command has changed: keys with their new content, None for none."""
        for key, content in changed:
            self.items.pop(key, None)
            if content is not None:
                self.items[key] = content
        while len(self.items) > KEYS_SHOWN:
            del self.items[next(iter(self.items))]
            self.lacks_keys = True

    @property
    def standing(self) -> str:
        """The status of the node, or what it does, in one or two words."""
        if self.status == "crashed":
            words = {"wipe": "wiped", "power cut": "power cut"}
            return words.get(self.status_reason, "crashed")
        return self.status

    @property
    def leads(self) -> bool:
        """Whether it is up and believes to be primary."""
        return self.is_primary and self.status == "up"

    @property
    def unsynced(self) -> int:
        """Records written and not durable yet."""
        return max(0, self.written - self.synced)

    @property
    def backlog(self) -> int:
        """Messages sent to this node that have neither arrived nor been lost."""
        owed = self.counters["addressed"] + self.counters["duplicated"]
        settled = self.counters["received"] + self.counters["lost"] + self.counters["refused"]
        return max(0, owed - settled)
