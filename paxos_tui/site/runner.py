"""A runner in real time that has only the event loop."""

import asyncio
import gc
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any, Final, cast

from paxos_engine.runner import Runner, Worker
from paxos_tui.site.sockets import MemoryNetwork, MemorySelector

if sys.platform == "emscripten":
    from pyodide.ffi import can_run_sync, run_sync
else:  # the tests are like a browser that cannot switch stacks
    can_run_sync: Callable[[], bool] = lambda: False  # noqa: E731
    run_sync: Callable[[Any], None]

SLICE_SECONDS: Final = 0.01
JOB_SLICE_SECONDS: Final = 0.05
"""How long the nodes, or a job, may run before keys and painting get their turn."""

PAUSE_SECONDS: Final = 0.004
"""The length of that turn. Pyodide does not wait at all for a timer of up to 2 ms."""

MAX_STALL_SECONDS: Final = 0.2
"""Longer than the workers ever sleep, and too short to cause a takeover."""


class LoopRunner(Runner):
    """Steps the workers between the console's messages, and keeps their datagrams in memory."""

    has_real_sockets = False
    has_threads = False

    def __init__(self) -> None:
        super().__init__()
        self._workers: list[Worker] = []
        self._has_input = asyncio.Event()
        self._is_awake = asyncio.Event()
        self._is_awake.set()
        self._tasks: dict[str, asyncio.Task[None]] = {}  # the loop does not keep them alive
        self._job_pauses_at = 0.0
        self._node_time = 0.0
        self._read_at = self.clock()
        self._resumed = threading.Event()
        self._resumes_at = 0.0
        network = MemoryNetwork(self._has_input.set)
        self.new_socket = network.new_socket
        self.socket_pair = network.socket_pair
        self.new_selector = cast("Any", MemorySelector)
        self._step_seconds = 0.0
        self.process_cpu_clock = lambda: self._step_seconds  # a browser tells no CPU time
        # Pyodide does not count its blocks.
        self.heap_size = lambda: len(gc.get_objects()) + gc.get_freeze_count()

    def node_clock(self) -> float:
        """Return the time without stalls of the tab, which the nodes would take for failures."""
        last = self._read_at
        self._read_at = self.clock()
        self._node_time += min(self._read_at - last, MAX_STALL_SECONDS)
        return self._node_time

    def set_resting(self, is_resting: bool) -> None:
        """Stop stepping the workers, or go on. To the nodes, the rest is only a short stall."""
        if is_resting:
            self._is_awake.clear()
        else:
            self._is_awake.set()

    def start(self, worker: Worker) -> Callable[[], None]:
        """Step `worker` from now on."""

        def join() -> None:
            if worker in self._workers:
                self._workers.remove(worker)
                worker.run()  # it has been stopped, so it only finishes
            if not self._workers:
                self._is_awake.set()  # so that their task ends

        if not self._workers:
            self._tasks["workers"] = asyncio.create_task(self._run_workers())
        self._workers.append(worker)
        return join

    async def _run_workers(self) -> None:
        await asyncio.sleep(0)  # Textual's tasks begin on the stack of their creator
        while self._workers:
            end = self.clock() + SLICE_SECONDS
            idle = 0.0
            while not idle and self.clock() < end:
                idle = self._step()
            timer = asyncio.get_running_loop().call_later(
                max(idle, PAUSE_SECONDS), self._has_input.set
            )
            self._has_input.clear()
            await self._has_input.wait()
            timer.cancel()
            await self._is_awake.wait()

    def _step(self) -> float:
        if not self._resumed.is_set() and self.clock() < self._resumes_at:
            return PAUSE_SECONDS
        start = self.clock()
        idle = min(worker.step() for worker in self._workers)
        self._step_seconds += self.clock() - start
        return idle

    def call_in_steps(self, name: str, steps: Iterator[None], timeout: float) -> None:
        """Take the steps for `timeout` seconds, and the rest of them in the background."""

        async def finish() -> None:
            await asyncio.sleep(0)  # to leave the caller's stack
            for _ in steps:
                if self.clock() > self._job_pauses_at:
                    await self._pause_job()

        self._job_pauses_at = self.clock() + timeout
        if can_run_sync():  # on a stack of its own, a job can also pause within a step
            self._tasks[name] = asyncio.create_task(finish())
            run_sync(asyncio.wait([self._tasks[name]], timeout=timeout))
        elif any(self.clock() > self._job_pauses_at for _ in steps):
            self._tasks[name] = asyncio.create_task(finish())

    def give_way(self) -> None:
        """Let the console paint the progress of a job, and read Escape."""
        if self.clock() > self._job_pauses_at and can_run_sync():
            run_sync(self._pause_job())

    async def _pause_job(self) -> None:
        await asyncio.sleep(PAUSE_SECONDS)
        self._job_pauses_at = self.clock() + JOB_SLICE_SECONDS

    def wait_for(
        self, grown: threading.Condition, holds: Callable[[], bool], timeout: float
    ) -> bool:
        """Step the workers until `holds()`."""
        end = self.clock() + timeout
        while not holds() and self._workers and self.clock() < end:
            self._step()
        return holds()

    def wait(self, event: threading.Event, timeout: float) -> None:
        """Return at once, but step no worker until `event` is set. So a key goes first."""
        self._resumes_at = self.clock() + timeout
        self._resumed = event
