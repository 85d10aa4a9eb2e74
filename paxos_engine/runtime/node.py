"""A node in the real-time driver: its socket, its inbox, and work posted by other threads.

A turn drains the socket and passes the messages to the node one by one, on the thread of the node's
loop (`loop.py`). Other threads post actions and status changes, which wakes the loop.
"""

import logging
import threading
from collections import deque
from collections.abc import Callable, Iterator
from functools import partial
from typing import Final, Protocol

from paxos_engine.node.cycle import Publish, Transport
from paxos_engine.node.node import Action, Node, Status
from paxos_engine.roles.effects import Role, earliest
from paxos_engine.roles.history.machine import error_text
from paxos_engine.roles.messages import Envelope
from paxos_engine.runtime.log_watch import LogWatch
from paxos_engine.storage.disk import Disk, LostLog, StorageError
from paxos_engine.wire.pace import Flights

MAX_PER_TURN: Final = 512
"""The maximum number of messages, or submissions, handled in one turn."""

MAX_TURN_SECONDS: Final = 0.02
"""Seconds after which a turn handles no more messages.

A long queue thus cannot starve the timers, and heartbeats are sent on time under any load.
"""

ADMISSION_POLL_INTERVAL: Final = 0.02
"""Seconds between two checks whether back-pressure on posted actions has ended."""

_log = logging.getLogger(__name__)


class Pump(Transport, Protocol):
    """The interface of a message pump, as a running node uses it."""

    @property
    def deadline(self) -> float | None:
        """When a delayed datagram is due."""

    @property
    def bytes_sent(self) -> int:
        """How many bytes it has sent so far."""

    def fileno(self) -> int:
        """Return the socket's descriptor, for the selector."""

    def receive_all(self, limit: int) -> list[Envelope]:
        """Drain the socket without blocking, up to about `limit` messages."""

    def tick(self, now: float) -> None:
        """Send the delayed datagrams that are due."""

    def close(self) -> None:
        """Close the socket."""


class RunningNode:
    """One running node; only its loop may call `begin`, `turn`, `next_turn` and `close`.

    Args:
        make_role: creates the role, at the start and after each crash. Only the loop's thread
            uses the role.
        disk: the node's WAL, which survives crashes.
        pump: the node's UDP transport.
        publish: publishes events to the trace.
        clock: returns the seconds since the cluster was created.
        admits: checked before posted actions run; False leaves them queued (back-pressure).
        after_turn: called by the loop after each turn in which the node is up.
        sync_after: returns the seconds by which a sync is delayed (a slow disk).
        note: any anomaly found when the disk was opened; reported at the start.
        allow_empty: see `Node`.
        traces_messages: see `Node`.
        defers_rewrite: see `Node`.
        flights: the pump's datagrams in slow motion, which travel on while the node is paused.
    """

    def __init__(
        self,
        make_role: Callable[[], Role],
        disk: Disk,
        pump: Pump,
        publish: Publish,
        clock: Callable[[], float],
        *,
        admits: Callable[[], bool] = lambda: True,
        after_turn: Callable[[], None] = lambda: None,
        sync_after: Callable[[], float] = lambda: 0.0,
        note: str = "",
        allow_empty: bool = False,
        traces_messages: bool = True,
        defers_rewrite: Callable[[Role, Disk], bool] = lambda role, disk: False,
        flights: Flights | None = None,
    ) -> None:
        self.status: Status = "up"
        self.is_wiped = False  # like `status`, it is set before the loop has made the change
        self.node = Node(
            make_role, disk, pump, publish, sync_after, allow_empty, traces_messages, defers_rewrite
        )
        self.log_watch = LogWatch(self.node)
        self._awaits_log = False  # it was failed because its log is not in its place
        self._deadline: float | None = None  # of the node, after its last turn
        self._note = note
        self.pump = pump
        self._flights = flights
        self._clock = clock
        self._admits = admits
        self._after_turn = after_turn
        self._inbox: deque[Envelope] = deque()
        self._actions: deque[Action] = deque()
        self._status_changes: deque[Callable[[], None]] = deque()
        self.after_each: Callable[[RunningNode], None] | None = None  # called after each turn
        self.posted = False  # something was posted since the last turn took its actions
        self.on_post: Callable[[], None] = lambda: None  # wakes the loop
        self.on_break: Callable[[Node], None] = lambda node: None  # called once for each breakdown
        self._break_reported = False
        self.awaits_disk = False  # it is broken, and a new disk is on its way
        self._break_lock = threading.Lock()
        self._has_begun = False
        self.yield_to_ui: Callable[[], object] = lambda: None  # called between messages

    @property
    def role(self) -> Role:
        """The current role object; only the loop's thread may call it."""
        return self.node.role

    @property
    def disk(self) -> Disk:
        """The node's WAL."""
        return self.node.disk

    @property
    def has_failed_disk(self) -> bool:
        """Whether the node is broken because of its disk, and not because of a bug."""
        return isinstance(self.node.error, StorageError)

    @property
    def why_down(self) -> str:
        """Why the node is broken or waits for its log; empty if neither."""
        fault = self.log_watch.fault
        return self.node.defect or (fault.text if fault is not None else "")

    # --- called from other threads -------------------------------------------------------

    def post(self, action: Action) -> None:
        """Queue `action` for the node's loop, which runs it and applies its effects."""
        self._actions.append(action)
        self._notify_posted()

    def before_next_turn(self, change: Callable[[], None]) -> None:
        """Let the node's loop call `change` at once, even if the node is down or paused."""
        self._status_changes.append(change)
        self._notify_posted()

    def fail(self) -> None:
        """Stop the node from sending and receiving; it keeps its memory."""
        self._request_status("failed", self.node.fail, when=("up",))

    def pause(self) -> None:
        """Stop the node from running; messages to it wait in its socket."""
        self._request_status("paused", self.node.pause, when=("up",))

    def crash(self, kind: str) -> None:
        """Make the node lose its memory (`crash`), unsynced records too, or its disk as well."""
        affected: tuple[Status, ...] = ("up", "failed", "paused")
        if kind == "wipe" and not self.is_wiped:
            affected += ("crashed",)
        if self.status in affected:
            self.is_wiped = kind == "wipe"
        self._request_status("crashed", partial(self._apply_crash, kind), when=affected)

    def new_disk(self, number: int, replacement: Disk | None = None) -> None:
        """Start a wiped node with disk `number`; a broken one needs a blank `replacement`."""
        with self._break_lock:
            self.is_wiped = False
            self.awaits_disk = replacement is not None
            change = partial(self._apply_new_disk, number, replacement)
            self._request_status("up", change, when=("crashed", "broken"))

    def recover(self) -> None:
        """Bring the node back: a failed or paused one as it was, a crashed one from its disk."""
        if self.status in ("failed", "paused", "crashed"):
            self.is_wiped = False
            self._request_status("up", self.node.recover, when=("failed", "paused", "crashed"))

    def forgets(self, kind: str) -> str:
        """Describe in one line the state that a crash of this kind would lose now."""
        return self.node.forgets(kind)

    def _request_status(
        self, status: Status, change: Callable[[], None], when: tuple[Status, ...]
    ) -> None:
        if self.status in when:
            self.status = status
            self.before_next_turn(change)

    def _notify_posted(self) -> None:
        # Queue, set the flag, then wake: a loop that sees the flag also sees the work.
        self.posted = True
        self.on_post()

    @property
    def transport_state(self) -> tuple[int, list[Envelope]]:
        """The state that a checkpoint needs besides `node`: the next message id and the inbox."""
        return self.pump.next_id, list(self._inbox)

    # --- called by the loop --------------------------------------------------------------

    def begin(self) -> None:
        """Restore the node from its disk; before the first turn. A second call does nothing."""
        if self._has_begun:
            return
        self._has_begun = True
        if self.disk.mark or self.disk.refusal or self._note:
            self.node.restore(self._note, is_first=True)
            if not self._status_changes:  # otherwise a change requested before the start is pending
                self.status = self.node.status
            self._report_break()

    def fileno(self) -> int:
        """Return its socket's descriptor, for a selector."""
        return self.pump.fileno()

    @property
    def listens(self) -> bool:
        """Whether the loop should watch the socket; a paused node's datagrams wait there."""
        return self.node.status != "paused"

    def turn(self) -> None:
        """Handle messages, posted actions and timers. An exception breaks only this node."""
        # Clear first: a later post is either seen by this turn or triggers another.
        self.posted = False
        try:
            self._turn()
        except BaseException as error:  # sys.exit() in user code would end only this thread
            self.break_down(error)
        self._report_break()

    def break_down(self, error: BaseException) -> None:
        """Stop the node for good because of `error`. A broken node keeps its first reason."""
        if self.node.status != "broken":
            self.node.error = error
            by_disk = self.has_failed_disk
            self.node.break_down(str(error) if by_disk else error_text(error), by_disk=by_disk)
        self._report_break()

    def next_turn(self, now: float) -> float | None:
        """Return when the next turn is due if no input arrives first, or None."""
        if not self.listens:
            landing = None if self._flights is None else self._flights.deadline
            return now if self._status_changes else earliest((landing, self.log_watch.due_at))
        up = self.node.status == "up"
        if self._status_changes or self._inbox or (self._actions and up and self._admits()):
            return now
        poll_at = now + ADMISSION_POLL_INTERVAL if self._actions and up else None
        timer_at = self._deadline if up and not self.node.role.has_only_stale_timers else None
        return earliest((self.pump.deadline, timer_at, poll_at, self.log_watch.due_at))

    def close(self) -> None:
        """Close its socket and its disk; after the last turn."""
        if self._has_begun:  # otherwise it has not read its log
            self._finish_status_changes()
            self.log_watch.save_memory()
        self.pump.close()
        self.disk.close()

    # --- inside --------------------------------------------------------------------------

    def _report_break(self) -> None:
        if self.node.status != "broken":
            return
        with self._break_lock:
            if self.awaits_disk:
                return
            self.status = "broken"
            was_reported = self._break_reported
            self._break_reported = True
        if not was_reported:
            self.on_break(self.node)

    def _apply_status_changes(self) -> None:
        while self._status_changes:
            self._status_changes.popleft()()

    def _finish_status_changes(self) -> None:
        """Carry out the orders that no turn has seen: the next start must find a new disk."""
        if self.disk.kind != "disk":
            return
        try:
            self._apply_status_changes()
        except BaseException as error:  # as in a turn, and the disk must still be closed
            self.break_down(error)
        self._report_break()

    def _turn(self) -> None:
        self._apply_status_changes()
        if self.log_watch.due_at is not None:
            self._watch_log()
        if self.node.status == "paused":
            if self._flights is not None:
                self._flights.land(self._clock())
            if self.after_each is not None:
                self.after_each(self)
            return
        now = self._clock()
        self._inbox += self.pump.receive_all(MAX_PER_TURN - len(self._inbox))
        end = now + MAX_TURN_SECONDS
        self._deadline = self.node.turn(self._due_messages(end), self._due_actions(end), now)
        if self.node.status == "up":
            self._after_turn()
        self.pump.tick(now)
        if self.after_each is not None:
            self.after_each(self)

    def _watch_log(self) -> None:
        """Break down if the log is lost, and stay failed for as long as it is not in its place."""
        self.log_watch.tick(self._clock())
        fault = self.log_watch.fault
        node = self.node
        if fault is None:
            if self._awaits_log and node.status == "failed":
                _log.warning("the log of %s is in order again", node.name)
                self._change_status(node.recover)
            self._awaits_log = False
        elif fault.kind == "lost":
            self.break_down(LostLog(fault.text))
        elif node.status == "up":
            _log.warning("%s stops until its log is in order again: %s", node.name, fault.text)
            self._change_status(node.fail)
            self._awaits_log = True

    def _change_status(self, change: Callable[[], None]) -> None:
        """Change the status at once, on the node's own thread."""
        change()
        if not self._status_changes:  # otherwise `status` shows what another thread has asked for
            self.status = self.node.status

    def _due_messages(self, end: float) -> Iterator[Envelope]:
        while self._inbox:
            yield self._inbox.popleft()
            self.yield_to_ui()
            if self._inbox and self._clock() >= end:
                return

    def _due_actions(self, end: float) -> Iterator[Action]:
        # Clear again: reply callbacks in this turn may have posted actions, which run now. Status
        # changes do not, but `next_turn` checks for them.
        self.posted = False
        if not self._actions:
            return
        for _ in range(min(len(self._actions), MAX_PER_TURN)):
            if not self._admits():
                return
            yield self._actions.popleft()
            if self._clock() >= end:
                return

    def _apply_crash(self, kind: str) -> None:
        # Clear first: actions posted while the new role is created are meant for that role.
        self._actions.clear()
        self.node.crash(kind)
        self.log_watch = LogWatch(self.node)  # a restart reads whatever is at the log's path

    def _apply_new_disk(self, number: int, replacement: Disk | None) -> None:
        node = self.node
        if replacement is not None:
            self.awaits_disk = False
            self._break_reported = False
            self._actions.clear()
            node.disk = replacement
            self.log_watch = LogWatch(node)
            node.crash("wipe", even_if_broken=True)
        if node.status != "broken":  # the wipe may have failed
            node.new_disk(number)
            node.recover()
