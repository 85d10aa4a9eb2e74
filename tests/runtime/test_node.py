"""Running nodes and their loop: no posted call is lost, and no queue starves a timer."""

import contextlib
import random
import socket
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import pairwise
from typing import NamedTuple

import pytest

import paxos_engine.runtime.loop
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.effects import Effects, Outgoing, Role
from paxos_engine.roles.messages import Envelope
from paxos_engine.runtime.loop import NodeLoop, TurnLock, pick_all
from paxos_engine.runtime.node import MAX_TURN_SECONDS, RunningNode
from paxos_engine.runtime.ui_priority import UiPriority
from paxos_engine.storage.memory import MemoryDisk
from paxos_engine.wire.pace import Pace

WAIT_TIMEOUT = 10.0


class SilentPump:
    """A fake pump that never receives a message."""

    deadline = None
    bytes_sent = 0

    def __init__(self) -> None:
        self._ends = socket.socketpair()

    def fileno(self) -> int:
        """Return a descriptor that is never ready."""
        return self._ends[0].fileno()

    def receive_all(self, limit: int) -> list[Envelope]:
        """Receive nothing."""
        return []

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        """Drop all messages."""

    def tick(self, now: float) -> None:
        """Do nothing."""

    def close(self) -> None:
        """Close both ends."""
        for end in self._ends:
            end.close()


class PostsDuringRestart:
    """Wraps an acceptor node, and posts a call to it during its first restart."""

    def __init__(self) -> None:
        self.starts = 0
        self.called = threading.Event()
        pump = SilentPump()
        self.node = RunningNode(
            self._make, MemoryDisk(), pump, lambda node, event: None, lambda: 0.0
        )

    def _make(self) -> PaxosAcceptor:
        self.starts += 1
        if self.starts == 2:
            self.node.post(self._on_call)
        return PaxosAcceptor("A1", ["L1"])

    def _on_call(self, now: float) -> Effects:
        self.called.set()
        return Effects()


@contextlib.contextmanager
def running(*wrappers: PostsDuringRestart) -> Iterator[None]:
    """Have one loop serve these nodes."""
    nodes = [wrapper.node for wrapper in wrappers]
    loop = NodeLoop("nodes", nodes, pick_all, Pace(lambda: 0.0), UiPriority())
    loop.start()
    try:
        yield
    finally:
        loop.stop()
        loop.join()


@contextlib.contextmanager
def running_with_turn_lock(*wrappers: PostsDuringRestart) -> Iterator[None]:
    """Run one loop per node, with a shared `TurnLock`."""
    turns = TurnLock()
    loops = [
        NodeLoop("node", [wrapper.node], pick_all, Pace(lambda: 0.0), UiPriority(), turns)
        for wrapper in wrappers
    ]
    for loop in loops:
        loop.start()
    try:
        yield
    finally:
        for loop in loops:
            loop.stop()
            loop.join()


@pytest.mark.real_time
def test_loops_that_share_a_turn_lock_never_overlap(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(paxos_engine.runtime.loop, "TURN_LOCK_TIMEOUT", WAIT_TIMEOUT)
    nodes = [PostsDuringRestart() for _ in range(4)]
    at_once: list[int] = []
    busy: set[object] = set()
    over = threading.Event()

    def work(node: PostsDuringRestart, left: int, now: float) -> Effects:
        busy.add(node)
        time.sleep(0.0005)  # whoever may run does so now
        at_once.append(len(busy))
        busy.remove(node)
        if left:
            node.node.post(partial(work, node, left - 1))
        elif len(at_once) == 4 * 20:
            over.set()
        return Effects()

    with running_with_turn_lock(*nodes):
        for node in nodes:
            node.node.post(partial(work, node, 19))
        assert over.wait(WAIT_TIMEOUT)
    assert at_once == [1] * 80


@pytest.mark.real_time
def test_blocked_turn_does_not_keep_other_nodes_from_running() -> None:
    waiting = PostsDuringRestart()
    helping = PostsDuringRestart()
    helped: list[bool] = []
    began = threading.Event()

    def wait(now: float) -> Effects:
        began.set()
        helped.append(helping.called.wait(WAIT_TIMEOUT))
        return Effects()

    with running_with_turn_lock(waiting, helping):
        waiting.node.post(wait)
        assert began.wait(WAIT_TIMEOUT)
        helping.node.post(helping._on_call)
        assert helping.called.wait(WAIT_TIMEOUT)
    assert helped == [True]


class BackloggedPump(SilentPump):
    """A fake pump with a backlog of messages."""

    def __init__(self, waiting: int) -> None:
        super().__init__()
        self.waiting = waiting

    def receive_all(self, limit: int) -> list[Envelope]:
        """Return up to `limit` messages of the backlog."""
        taken = min(limit, self.waiting)
        self.waiting -= taken
        return [Envelope(f"C1.{n}", "C1", "N1", DummyMessage()) for n in range(taken)]


class DummyMessage(NamedTuple):
    """A message."""


class SlowReader(Role):
    """A role that takes a while for each message, by its own clock, and has a timer."""

    name = "N1"

    def __init__(self, clock: list[float]) -> None:
        self.read = 0
        self._beat_at = 0.05
        self.beats: list[float] = []
        self._clock = clock

    @property
    def deadline(self) -> float | None:
        """The time of the next heartbeat."""
        return self._beat_at

    def start(self, now: float) -> Effects:
        """Do nothing."""
        return Effects()

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Advance the clock by five milliseconds."""
        self._clock[0] += 0.005
        self.read += 1
        return Effects()

    def tick(self, now: float) -> Effects:
        """Record a heartbeat and schedule the next one."""
        self.beats.append(self._clock[0])
        self._beat_at = now + 0.05
        return Effects()


def test_message_backlog_does_not_starve_the_heartbeat_timer() -> None:
    clock = [0.0]
    role = SlowReader(clock)
    pump = BackloggedPump(waiting=1_000)
    node = RunningNode(lambda: role, MemoryDisk(), pump, lambda *_: None, lambda: clock[0])
    while role.read < 1_000:
        node.turn()
    node.close()
    gaps = [after - before for before, after in pairwise(role.beats)]
    assert max(gaps) < 0.05 + MAX_TURN_SECONDS + 2 * 0.005
    assert pump.waiting == 0


@pytest.mark.real_time
def test_a_call_posted_in_a_turn_runs_before_the_loop_sleeps() -> None:
    first = PostsDuringRestart()
    second = PostsDuringRestart()

    def post_others(now: float) -> Effects:
        first.node.post(first._on_call)
        second.node.post(second._on_call)
        return Effects()

    with running(first, second):
        second.node.post(post_others)
        assert first.called.wait(WAIT_TIMEOUT)
        assert second.called.wait(WAIT_TIMEOUT)


@pytest.mark.real_time
def test_no_wakeup_is_lost_for_calls_from_other_threads() -> None:
    node = PostsDuringRestart()
    done: list[int] = []
    all_done = threading.Event()

    def note(number: int, now: float) -> Effects:
        done.append(number)
        if len(done) == 4 * 250:
            all_done.set()
        return Effects()

    def post(first: int) -> None:
        for number in range(first, first + 250):
            node.node.post(partial(note, number))

    posters = [threading.Thread(target=post, args=(first,)) for first in range(0, 1000, 250)]
    with running(node):
        for poster in posters:
            poster.start()
        for poster in posters:
            poster.join()
        assert all_done.wait(WAIT_TIMEOUT)
    assert sorted(done) == [*range(1000)]


@pytest.mark.real_time
def test_a_call_posted_during_a_restart_reaches_the_new_role() -> None:
    node = PostsDuringRestart()
    with running(node):
        node.node.crash("crash")
        node.node.recover()
        assert node.called.wait(WAIT_TIMEOUT)


@pytest.mark.real_time
def test_exception_breaks_only_its_own_node_in_a_shared_loop() -> None:
    broken = PostsDuringRestart()
    healthy = PostsDuringRestart()

    def raise_error(now: float) -> Effects:
        raise RuntimeError("a defect")

    with running(broken, healthy):
        broken.node.post(raise_error)
        healthy.node.post(healthy._on_call)
        assert healthy.called.wait(WAIT_TIMEOUT)
        end = time.monotonic() + WAIT_TIMEOUT
        while broken.node.status != "broken" and time.monotonic() < end:
            time.sleep(0.01)
    assert (broken.node.status, broken.node.node.defect) == ("broken", "RuntimeError: a defect")
    assert healthy.node.status == "up"


@pytest.mark.real_time
def test_paused_node_runs_posted_calls_only_after_it_recovers() -> None:
    still = PostsDuringRestart()
    other = PostsDuringRestart()
    with running(still, other):
        still.node.pause()
        still.node.post(still._on_call)
        other.node.post(other._on_call)
        assert other.called.wait(WAIT_TIMEOUT)
        assert not still.called.is_set()
        still.node.recover()
        assert still.called.wait(WAIT_TIMEOUT)


@pytest.mark.parametrize(("session", "sleeps"), [(1, True), (0, False)])
def test_an_idle_client_with_a_session_does_not_wake_for_stale_timers(session, sleeps) -> None:
    client = PaxosClient("C1", ["L1"], random.Random(1), session=session)
    node = RunningNode(lambda: client, MemoryDisk(), SilentPump(), lambda *_: None, lambda: 0.0)
    with contextlib.closing(node):
        for _ in range(2):
            node.post(lambda now: client.submit("x", now)[1])
            node.turn()
            assert node.next_turn(0.0) == client.deadline > 0
            node.post(client.give_up)
            node.turn()
            assert node.next_turn(0.0) == (None if sleeps else client.deadline)
