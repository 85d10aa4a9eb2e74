"""The event loop: a thread that waits for datagrams, wake-ups and timers, and runs node turns.

One selector watches the sockets of all the loop's nodes. A turn blocks only on the node's own disk,
so a loop can serve one node or a whole cluster. Under the GIL threads do not run in parallel, and a
thread switch costs more than a message.
"""

import contextlib
import selectors
import threading
import time
from collections.abc import Callable, Sequence
from typing import Final

from paxos_engine.roles.effects import earliest
from paxos_engine.runner import THREADS, Runner, timed_join
from paxos_engine.runtime.interrupts import send_wake_up
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.scheduler import TurnScheduler
from paxos_engine.runtime.ui_priority import UiPriority
from paxos_engine.wire.pace import POLL_SECONDS, Pace

MAX_SLEEP: Final = 1.0
"""The longest selector wait, in seconds; it bounds the delay after a missed wake-up."""

TURN_LOCK_TIMEOUT: Final = 0.25
"""Seconds after which other loops stop waiting for the turn lock.

A user's callback or state machine may block. The timeout is longer than a turn that includes a
pause for the UI.
"""

IDLE_SLEEP: Final = 0.0001
"""Seconds for which a loop releases the GIL when the scheduler picks no node."""

type PickNodes = Callable[[list[RunningNode], float], list[RunningNode]]
"""Given the runnable nodes and the time in seconds, returns the nodes that get a turn now."""


class TurnLock:
    """Serializes the turns of several loops, each of which has its own thread.

    Otherwise all these threads compete with the UI thread for the GIL.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._turn = 0  # the number of the current turn
        self._blocked = -1  # the last turn that exceeded the timeout

    def acquire(self) -> bool:
        """Acquire the lock; return False, without it, if its holder has exceeded the timeout."""
        while not self._lock.acquire(False):
            turn = self._turn
            if turn == self._blocked:
                return False
            if self._lock.acquire(timeout=TURN_LOCK_TIMEOUT):
                break
            if turn == self._turn:
                self._blocked = turn
        self._turn += 1
        return True

    def release(self) -> None:
        """Release the lock at the end of a turn."""
        self._lock.release()


class NodeLoop:
    """The event loop thread of one or several nodes.

    Args:
        name: the suffix of the thread name.
        nodes: the nodes to run.
        pick: selects which runnable nodes get a turn.
        pace: the clock of the nodes.
        ui_priority: pauses the loop while the UI is busy.
        turn_lock: shared by loops whose turns must not overlap.
        runner: supplies the selector, and the sockets that wake it.
    """

    def __init__(
        self,
        name: str,
        nodes: Sequence[RunningNode],
        pick: PickNodes,
        pace: Pace,
        ui_priority: UiPriority,
        turn_lock: TurnLock | None = None,
        runner: Runner = THREADS,
    ) -> None:
        self.name = f"paxos-{name}"
        self.between_turns: Callable[[], None] = lambda: None  # called by `run`, not by `step`
        self._ui_priority = ui_priority
        self._turn_lock = turn_lock or TurnLock()
        self._nodes = tuple(nodes)
        self._pick = pick
        self._pace = pace
        self._clock = pace.now
        self._stopping = False
        self._woken = False  # a wake-up byte was sent and not yet read
        self._wake_in, self._wake_out = runner.socket_pair()
        self._wake_in.setblocking(False)
        self._wake_out.setblocking(False)
        self._selector = runner.new_selector()
        self._due: dict[RunningNode, float | None] = dict.fromkeys(self._nodes, 0.0)
        self._thread_id: int | None = None
        self._thread: threading.Thread | None = None
        self._join: Callable[[], None] = lambda: None
        for node in self._nodes:
            node.on_post = self._wake
            node.yield_to_ui = ui_priority.wait

    @property
    def is_current(self) -> bool:
        """Whether the caller is running on this loop's thread."""
        return threading.get_ident() == self._thread_id

    @property
    def has_thread(self) -> bool:
        """Whether the loop has run on a thread of its own."""
        return self._thread_id is not None

    def hanging_nodes(self, seconds: float) -> list[str]:
        """Return the nodes that have been waiting for their disks for longer than `seconds`."""
        since = time.monotonic() - seconds
        return [running.node.name for running in self._nodes if running.disk.busy_since < since]

    def start(self, runner: Runner = THREADS) -> None:
        """Start the nodes and the thread."""
        self._selector.register(self._wake_in, selectors.EVENT_READ, None)
        for node in self._nodes:
            node.begin()
            self._selector.register(node, selectors.EVENT_READ, node)
        self._join = runner.start(self)

    def stop(self) -> None:
        """Ask the thread to end; `join` waits for it."""
        self._stopping = True
        self._wake()

    def join(self) -> None:
        """Wait for the thread to end, then close the wake-up sockets and the nodes."""
        self._join()
        self._selector.close()
        self._wake_in.close()
        self._wake_out.close()
        for node in self._nodes:
            node.close()

    def join_briefly(self, seconds: float) -> None:
        """Wait for the thread for `seconds`, even if it has yet to run."""
        if self._thread is None:
            threading.Event().wait(seconds)  # `time.sleep` may be unpatched, and block greenlets
        else:
            timed_join(self._thread, seconds)

    def stop_watching_logs(self) -> None:
        """Let the nodes take no notice if their logs are deleted."""
        for node in self._nodes:
            node.log_watch.is_on = False

    def _wake(self) -> None:
        if self._woken or self.is_current:
            return  # the loop checks for posted work before it sleeps
        try:
            self._woken = True
            send_wake_up(self._wake_out, self._wake_in)
        except BaseException:  # such as Ctrl-C; without a byte, nothing would clear the flag
            self._woken = False
            raise

    def _drain_wake_up(self) -> None:
        """Drain the wake-up socket, so that the next post wakes the thread again."""
        with contextlib.suppress(BlockingIOError):
            self._wake_in.recv(4096)
        # Clear the flag after reading. A byte sent later stays unread and wakes the loop again; a
        # thread that saw the flag set has already posted, so this iteration sees its work.
        self._woken = False

    # --- the thread ----------------------------------------------------------------------

    def run(self) -> None:
        """Serve the nodes until stopped. A bug in the loop breaks them all."""
        self._thread = threading.current_thread()
        self._thread_id = threading.get_ident()
        try:
            while not self._stopping:
                self._serve(self._timeout())
                self.between_turns()
        except BaseException as error:
            for node in self._nodes:
                node.break_down(error)
        self._thread_id = 0  # a new thread may get the same id, and would seem to be in a callback

    def step(self) -> float:
        """Serve the nodes once; return the seconds until a timer is due, or 0 if any had work."""
        return 0.0 if self._serve(0.0) else max(0.0, self._timeout())

    def _serve(self, timeout: float) -> bool:
        """Wait for input or a timer, and run the turns; return whether any node was runnable."""
        ready = {key.data for key, _ in self._selector.select(timeout)}
        if None in ready:
            self._drain_wake_up()
        now = self._clock()
        runnable = [
            node
            for node, at in self._due.items()
            if node in ready or node.posted or (at is not None and at <= now)
        ]
        picked = self._pick(runnable, now)
        if runnable and not picked and self.is_current:
            time.sleep(IDLE_SLEEP)
        for node in picked:
            self._ui_priority.wait()
            self._run_turn(node)
            self._due[node] = node.next_turn(self._clock())
        return bool(runnable)

    def _timeout(self) -> float:
        for node in self._nodes:
            if node.posted:
                return 0.0
        first = earliest(self._due.values())
        if first is None:
            return MAX_SLEEP
        seconds = first - self._clock()  # a selector does not block if this is negative
        if self._pace.flight_seconds and seconds > 0:
            return POLL_SECONDS  # another thread may change the clock's speed at any time
        return min(seconds, MAX_SLEEP)

    def _run_turn(self, node: RunningNode) -> None:
        listened = node.listens
        locked = self._turn_lock.acquire()
        try:
            node.turn()
        finally:
            if locked:
                self._turn_lock.release()
        if node.listens == listened:
            return
        if listened:
            self._selector.unregister(node)
        else:
            self._selector.register(node, selectors.EVENT_READ, node)


def loops_for(
    scheduler: TurnScheduler,
    pace: Pace,
    ui_priority: UiPriority,
    *,
    shared: bool,
    on_disk: bool,
    runner: Runner,
) -> list[NodeLoop]:
    """Create one loop for all nodes if `shared`, otherwise one loop per node.

    With real disks, turns may overlap so that fsyncs run in parallel; otherwise they are
    serialized.
    """
    if shared:
        return [
            NodeLoop("nodes", scheduler.nodes, scheduler.pick, pace, ui_priority, runner=runner)
        ]
    turn_lock = None if on_disk else TurnLock()
    return [
        NodeLoop(node.node.name, [node], pick_all, pace, ui_priority, turn_lock, runner)
        for node in scheduler.nodes
    ]


def pick_all(runnable: list[RunningNode], now: float) -> list[RunningNode]:
    """Give every runnable node a turn."""
    return runnable
