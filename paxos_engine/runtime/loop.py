"""A loop: one thread that waits for datagrams, wake-ups and timers, and gives nodes their turns.

It waits in one selector for the sockets of all its nodes. Nothing in a turn waits for anything but
the node's own disk, so a loop may serve one node or all of a cluster: threads of one interpreter
never run at the same time, and each change from one to another costs more than a message does.
"""

from __future__ import annotations

import contextlib
import math
import selectors
import socket
import threading
import time
from collections.abc import Callable, Sequence
from typing import Final, TypeAlias

from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.turns import TurnOrder
from paxos_engine.runtime.way import RightOfWay

SLEEP_AT_MOST: Final = 1.0
"""Seconds; a loop that missed a wake-up would notice after this long."""

BLOCKED: Final = 0.25
"""Seconds after which a turn that is not over holds up no other loop: somebody's callback, or state
machine, may wait for something. It is longer than a turn in which the nodes rest."""

REST: Final = 0.0001
"""Seconds for which a loop leaves the interpreter to others where nobody has a turn."""

FirstOf: TypeAlias = Callable[[list[RunningNode], float], list[RunningNode]]
"""Picks who has a turn, of those that have something to do at a time in seconds."""


class OneByOne:
    """Has the loops that share it take their turns one by one, each on its own thread.

    Otherwise all these threads compete for the interpreter with that of a screen.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._turn = 0  # counts them
        self._blocked = -1  # the last one that took too long

    def begin(self) -> bool:
        """Wait for the turn; return False if the one before it is blocked, and holds up nobody."""
        while not self._lock.acquire(blocking=False):
            turn = self._turn
            if turn == self._blocked:
                return False
            if self._lock.acquire(timeout=BLOCKED):
                break
            if turn == self._turn:
                self._blocked = turn
        self._turn += 1
        return True

    def end(self) -> None:
        """Let the next one begin."""
        self._lock.release()


class NodeLoop:
    """The thread of one or several nodes.

    Args:
        name: of the thread.
        nodes: whom it serves.
        first_of: picks who has a turn now.
        clock: the clock of the nodes, in seconds.
        way: who goes before any turn.
        turns: shared with loops that are not to have a turn at the same time.
    """

    def __init__(
        self,
        name: str,
        nodes: Sequence[RunningNode],
        first_of: FirstOf,
        clock: Callable[[], float],
        way: RightOfWay,
        turns: OneByOne | None = None,
    ) -> None:
        self._way = way
        self._turns = turns or OneByOne()
        self._nodes = tuple(nodes)
        self._first_of = first_of
        self._clock = clock
        self._stopping = False
        self._woken = False  # a wake-up is under way that the thread has not taken yet
        self._wake_in, self._wake_out = socket.socketpair()
        self._wake_in.setblocking(False)
        self._wake_out.setblocking(False)
        self._thread = threading.Thread(target=self._run, name=f"paxos-{name}", daemon=True)
        for node in self._nodes:
            node.on_post = self._wake
            node.rest = way.give

    @property
    def is_current(self) -> bool:
        """Whether this is its thread."""
        return threading.get_ident() == self._thread.ident

    def start(self) -> None:
        """Start the nodes and the thread."""
        for node in self._nodes:
            node.begin()
        self._thread.start()

    def stop(self) -> None:
        """Ask the thread to end; `join` waits for it."""
        self._stopping = True
        self._wake()

    def join(self) -> None:
        """Wait until the thread has ended, and close what it used."""
        if self._thread.ident is not None:
            self._thread.join()
        self._wake_in.close()
        self._wake_out.close()
        for node in self._nodes:
            node.close()

    def _wake(self) -> None:
        if self._woken or self.is_current:
            return  # it will look at what is posted before it sleeps
        self._woken = True
        # A full pipe means that the thread is about to wake anyway; a closed one, that it ended.
        with contextlib.suppress(BlockingIOError, OSError):
            self._wake_out.send(b"\0")

    def _take_wake_up(self) -> None:
        """Empty the pipe; what is posted from now on wakes the thread again."""
        with contextlib.suppress(BlockingIOError):
            self._wake_in.recv(4096)
        # In this order: a byte sent after the reading is not read, so that it still wakes; and
        # whoever found the flag set had posted before it was cleared, so that it is seen now.
        self._woken = False

    # --- the thread ----------------------------------------------------------------------

    def _run(self) -> None:
        try:
            self._serve()
        except BaseException as error:
            for node in self._nodes:
                node.break_down(error)

    def _serve(self) -> None:
        due: dict[RunningNode, float | None] = dict.fromkeys(self._nodes, 0.0)
        with selectors.DefaultSelector() as selector:
            selector.register(self._wake_in, selectors.EVENT_READ, None)
            for node in self._nodes:
                selector.register(node, selectors.EVENT_READ, node)
            while not self._stopping:
                ready = {key.data for key, _ in selector.select(self._timeout(due))}
                if None in ready:
                    self._take_wake_up()
                now = self._clock()
                called = [
                    node
                    for node, at in due.items()
                    if node in ready or node.posted or (at is not None and at <= now)
                ]
                turns = self._first_of(called, now)
                if called and not turns:
                    time.sleep(REST)
                for node in turns:
                    self._way.give()
                    self._give_turn(node, selector)
                    due[node] = node.next_turn(self._clock())

    def _timeout(self, due: dict[RunningNode, float | None]) -> float:
        if any(node.posted for node in self._nodes):
            return 0.0
        first = min([at for at in due.values() if at is not None], default=math.inf)
        return min(max(0.0, first - self._clock()), SLEEP_AT_MOST)

    def _give_turn(self, node: RunningNode, selector: selectors.BaseSelector) -> None:
        listened = node.listens
        is_alone = self._turns.begin()
        try:
            node.turn()
        finally:
            if is_alone:
                self._turns.end()
        if node.listens == listened:
            return
        if listened:
            selector.unregister(node)
        else:
            selector.register(node, selectors.EVENT_READ, node)


def loops_for(
    order: TurnOrder, clock: Callable[[], float], way: RightOfWay, *, shared: bool, on_disk: bool
) -> list[NodeLoop]:
    """Return one loop for all nodes of `order`, if it is `shared`, or else one for each.

    Nodes that wait for real disks do so at the same time; others have their turns one by one.
    """
    if shared:
        return [NodeLoop("nodes", order.nodes, order.first_of, clock, way)]
    turns = None if on_disk else OneByOne()
    return [NodeLoop(node.node.name, [node], everybody, clock, way, turns) for node in order.nodes]


def everybody(called: list[RunningNode], now: float) -> list[RunningNode]:
    """Give a turn to all that have something to do."""
    return called
