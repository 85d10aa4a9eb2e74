"""Paces the console's frames: how often they repaint, and when they wait for a key.

The console submits commands after a frame is painted. Otherwise they would wait for that paint, and
a larger terminal would show a slower cluster.
"""

import time
from collections.abc import Callable
from typing import Final

from paxos_engine import ClusterView
from paxos_engine.runner import thread_time
from paxos_engine.runtime.ui_priority import UiPriority

IDLE_INTERVAL: Final = 0.5
"""Seconds between repaints of the whole screen while there are only heartbeats."""

LIVE_CPU_SHARE: Final = 0.02
"""The share of a core for repaints while a live cluster changes all the time."""

LIVE_CPU_BURST: Final = 0.15
"""The CPU seconds that repaints may take beyond that share, after a key or a quiet time."""

MAX_PAINT_SHARE: Final = 0.25
"""Maximum fraction of the time spent repainting; a key has to wait during a repaint."""

MAX_INTERVAL: Final = 0.5
"""Maximum seconds between repaints of a changing view, however slow they are.

Also the interval while a dialog is open, because the background must be tinted again.
"""

PAUSED_INTERVAL: Final = 1.0
"""Seconds between repaints of a paused console whose budget is spent. Little changes there."""

MAX_INDEX_LAG: Final = 0.25
"""Seconds by which the screen may lag the cluster before the nodes pause for the indexing."""

TYPING_SECONDS: Final = 0.3
"""Seconds after a key press during which the user counts as typing."""

AFTER_KEY_SECONDS: Final = 0.025
"""Seconds after a key is painted in which slow work may start: it ends before the next comes."""

EFFECT_DELAYS: Final = (0.005, 0.015, 0.03, 0.05)
"""Seconds after a key is painted at which extra frames look for its effect on the nodes."""

TYPING_INTERVAL: Final = 1.0
"""Seconds between background repaints while the user types into a dialog.

A repaint waits up to as long again for a frame right after a key.
"""

MAX_HELD_FRAMES: Final = 2
"""Frames that keep their commands back for a paint. A paint may begin just before a frame."""

Clock = Callable[[], float]


class FrameRateLimiter:
    """Decides at each frame whether to repaint.

    A repaint costs about the same however little has changed, and takes several times longer when
    the node threads are busy. So the interval scales with the duration of the last repaint.
    A live cluster under load never rests, so its repaints also have a budget of CPU time.

    Args:
        clock: a monotonic clock in seconds.
        cpu_clock: the CPU seconds of the thread that paints.
    """

    def __init__(self, clock: Clock = time.monotonic, cpu_clock: Clock = thread_time) -> None:
        self._clock = clock
        self._cpu_clock = cpu_clock
        self._cpu_at_start = 0.0
        self._paid_at = float("-inf")  # when the budget has made up for all repaints so far
        self._is_resting = False  # whether the last frame had no news
        self._fingerprint: object = None
        self._paint_started = float("-inf")
        self._not_before = float("-inf")
        self._faults: object = None
        self._typed_at = float("-inf")
        self._key_painted_at = self._typed_at

    @property
    def is_typing(self) -> bool:
        """Whether a key was pressed in the last `TYPING_SECONDS`."""
        return self._clock() - self._typed_at < TYPING_SECONDS

    @property
    def expects_key(self) -> bool:
        """Whether the user is typing, and the next key may come at any moment."""
        return self.is_typing and self._clock() - self._key_painted_at > AFTER_KEY_SECONDS

    def record_key(self) -> None:
        """Record the time of a key press, and refill the budget to show its effects."""
        self._typed_at = self._clock()
        self._paid_at = self._typed_at

    def record_key_painted(self) -> None:
        """Record that a key is painted, which is the best time for slow work.

        The key's paint counts as a repaint, so a slow one puts off the next.
        """
        now = self._clock()
        self._key_painted_at = now
        not_before = self._typed_at + (now - self._typed_at) / MAX_PAINT_SHARE
        self._not_before = min(not_before, self._paint_started + MAX_INTERVAL)

    @property
    def is_resting(self) -> bool:
        """Whether the last call of `is_due` found nothing new but heartbeats."""
        return self._is_resting

    def is_due(
        self,
        fingerprint: object,
        *,
        covered: bool = False,
        live: bool = False,
        paused: bool = False,
        faults: object = None,
    ) -> bool:
        """Return whether to repaint now; if so, record the repaint as started.

        Args:
            fingerprint: a value that changes on any activity other than heartbeats.
            covered: whether a dialog covers the main screen.
            live: whether the screen shows a live cluster, at the present or paused.
            paused: whether the cursor stands still.
            faults: a value that changes with the faults. After a key, that is painted at once.
        """
        now = self._clock()
        not_before = self._not_before
        if covered:
            interval = TYPING_INTERVAL if self.is_typing else MAX_INTERVAL
            not_before = self._paint_started + (2 * interval if self.expects_key else interval)
        elif self.is_typing and faults != self._faults:
            not_before = now
        elif live and (self._paid_at - now) * LIVE_CPU_SHARE > LIVE_CPU_BURST:
            not_before = self._paint_started + (PAUSED_INTERVAL if paused else MAX_INTERVAL)
        self._is_resting = fingerprint == self._fingerprint
        if now < not_before or (self._is_resting and now - self._paint_started < IDLE_INTERVAL):
            return False
        self._fingerprint = fingerprint
        self._faults = faults
        self._paint_started = now
        self._cpu_at_start = self._cpu_clock()
        self._not_before = now + MAX_INTERVAL  # until `record_paint` knows better
        return True

    def record_paint(self) -> None:
        """Record that the repaint has reached the terminal, and set the earliest next one."""
        now = self._clock()
        cost = self._cpu_clock() - self._cpu_at_start
        paid_at = max(self._paid_at, now) + cost / LIVE_CPU_SHARE
        self._paid_at = min(paid_at, now + PAUSED_INTERVAL + LIVE_CPU_BURST / LIVE_CPU_SHARE)
        duration = now - self._paint_started
        self._not_before = self._paint_started + min(MAX_INTERVAL, duration / MAX_PAINT_SHARE)


class FrameScheduler:
    """Decides who runs next. The order is: key, paint, frame, commands, indexing.

    1. A key goes first. From the moment it is read until its effect is painted, the nodes pause.
    2. A paint pauses the nodes too, until it has reached the terminal.
    3. A frame waits for a key, but only until the next frame is due. Each key is followed by a
       frame, so that slow work is done in the gap before the next key.
    4. Commands are submitted after their frame is painted. Otherwise they would wait for that
       paint, and a larger terminal would show a slower cluster.
    5. Indexing gets the time that is left, one slice at a time, and none during a key or a paint.
       It pauses the nodes while the user presses keys, and while the screen lags noticeably.

    Args:
        ui_priority: pauses the nodes; None if there is no cluster.
        run_frame: does the work of one frame.
        index_slice: indexes new events for a short time.
        is_index_behind: returns whether there are events left to index.
        index_lag: returns the seconds by which the index lags the cluster.
        call_later: runs a function after the messages that are already queued.
        call_after: runs a function after so many seconds.
        has_queued_keys: returns whether keys of a burst still wait for their turn.
        submit_due: submits the commands that are due.
    """

    def __init__(
        self,
        ui_priority: UiPriority | None,
        *,
        run_frame: Callable[[], None],
        index_slice: Callable[[], None],
        is_index_behind: Callable[[], bool],
        index_lag: Callable[[], float],
        call_later: Callable[[Callable[[], None]], object],
        call_after: Callable[[float, Callable[[], None]], object],
        has_queued_keys: Callable[[], bool] = lambda: False,
        submit_due: Callable[[], None] = lambda: None,
    ) -> None:
        self._ui_priority = ui_priority
        self._run_frame = run_frame
        self._index_slice = index_slice
        self._is_index_behind = is_index_behind
        self._index_lag = index_lag
        self._call_later = call_later
        self._call_after = call_after
        self._has_queued_keys = has_queued_keys
        self._submit_due = submit_due
        # Each is written by one thread only.
        self.keys_read = 0
        self._keys_painted = 0
        self._expects_effect = False
        self._frame_waits = False  # a frame was due while a key waited
        self._is_painting = False
        self._slice_queued = False
        self._is_paint_open = False  # unlike `_is_painting`, it outlasts the next frame
        self._held_frames = 0  # those whose commands wait for the end of that paint

    @property
    def key_waits(self) -> bool:
        """Whether a key has been read, and its effect is not painted yet."""
        return self.keys_read > self._keys_painted or self._has_queued_keys()

    @property
    def _is_screen_busy(self) -> bool:
        return self.key_waits or self._is_painting

    def on_key_read(self) -> None:
        """Hold back nodes, frames and indexing; safe to call from the input thread."""
        self.keys_read += 1
        self.make_way_for_key()

    def make_way_for_key(self) -> None:
        """Pause the nodes for a key. One pause is too short for a whole burst."""
        if self._ui_priority is not None:
            self._ui_priority.record_key()
        self._pause_nodes()

    def expect_effect(self) -> None:
        """Note that the waiting key acts on the nodes, which respond only once they resume."""
        self._expects_effect = self.key_waits

    def on_key_painted(self, number: int) -> None:
        """After the last key that waited, resume the nodes and run a frame.

        Args:
            number: `keys_read` when the key was dispatched. Keys that came since then still wait.
        """
        was_waiting = self.key_waits
        self._keys_painted = max(self._keys_painted, number)
        if self.key_waits:
            return
        self._resume_nodes()
        if self._expects_effect:
            self._expects_effect = False
            self._frame_waits = False
            for delay in EFFECT_DELAYS:
                self._call_after(delay, self._run_extra_frame)
        elif was_waiting:
            self.on_frame_timer()
        else:
            self.catch_up()

    def on_paint_started(self) -> None:
        """Pause the nodes and the indexing."""
        self._is_painting = True
        self._is_paint_open = True
        self._pause_nodes()

    def on_paint_ended(self) -> None:
        """Resume the nodes and the indexing, unless a key waits."""
        self._is_painting = False
        self._resume_nodes()
        self._is_paint_open = False
        if self._held_frames:
            self.on_frame_ended()
        self.catch_up()

    def on_frame_ended(self) -> None:
        """Submit the commands that are due. They wait for a paint, but not for ever."""
        if self._is_paint_open and self._held_frames < MAX_HELD_FRAMES:
            self._held_frames += 1
            return
        self._is_paint_open = False
        self._held_frames = 0
        self._submit_due()

    def on_frame_timer(self) -> None:
        """Run a frame. It waits for a key to be painted, but only until the next is due."""
        if self.key_waits and not self._frame_waits:
            self._frame_waits = True
        else:
            self._keys_painted = self.keys_read
            self._frame_waits = False
            self._is_painting = False
            self._run_frame()

    def catch_up(self) -> None:
        """Queue another indexing slice while the index lags; keys run in between."""
        if self._is_index_behind() and not (self._slice_queued or self._is_screen_busy):
            self._slice_queued = True
            self._call_later(self._run_slice)

    def _run_extra_frame(self) -> None:
        if not self.key_waits:
            self._run_frame()

    def _run_slice(self) -> None:
        if not self._is_screen_busy:
            is_active = self._ui_priority is not None and self._ui_priority.is_user_active()
            is_urgent = is_active or self._index_lag() > MAX_INDEX_LAG
            if is_urgent:
                self._pause_nodes()
            self._index_slice()
            if is_urgent:
                self._resume_nodes()
        self._slice_queued = False
        self.catch_up()

    def _pause_nodes(self) -> None:
        if self._ui_priority is not None:
            self._ui_priority.take()

    def _resume_nodes(self) -> None:
        if self._ui_priority is not None and not self.key_waits:
            self._ui_priority.leave()


def fault_fingerprint(view: ClusterView) -> object:
    """Return a value that changes when a node or the network fails or recovers."""
    return [node.standing for node in view.nodes.values()], view.fault_text


def view_fingerprint(view: ClusterView) -> object:
    """Return a value that changes on any activity in `view` other than heartbeats."""
    nodes = view.nodes.values()
    states = [(n.standing, n.status_reason, n.phase, n.number, n.is_primary) for n in nodes]
    progress = [(n.applied_up_to, n.fetched, n.written, n.synced, n.is_joining) for n in nodes]
    commands = (view.answered, view.unknown, view.retried, len(view.pending))
    versions = (view.matrix.version, view.messages.version, len(view.gaps), len(view.open_gaps))
    return (states, progress, commands, versions, view.fault_text, view.written_off, view.skipped)
