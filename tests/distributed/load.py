"""A program that keeps many commands in flight, and checks that each took effect once, in order."""

import threading
from collections import defaultdict
from concurrent.futures import Future, ThreadPoolExecutor

from paxos_engine import Connection, Reply
from tests.distributed.harness import TIMEOUT, wait_for


class Load:
    """Increments `key`: up to `burst` commands every 10 ms, with at most `window` unanswered."""

    def __init__(self, connection: Connection, key: str, burst: int, window: int = 500) -> None:
        self._connection = connection
        self._key = key
        self._burst = burst
        self._window = window
        self._futures: list[Future[Reply]] = []
        self._by_thread: dict[int, list[Future[Reply]]] = defaultdict(list)
        self._stopping = threading.Event()
        self._pool = ThreadPoolExecutor(1)
        self._writer = self._pool.submit(self._write)

    def submit(self, count: int) -> None:
        futures = [self._connection.submit(f"incr {self._key}") for _ in range(count)]
        self._futures += futures
        self._by_thread[threading.get_ident()] += futures

    def wait_for_answer(self) -> None:
        """Wait until a command that is submitted from now on has been answered."""
        first = len(self._futures)
        wait_for(lambda: len(self._futures) > first)
        self._futures[first].result(TIMEOUT)

    def close(self) -> None:
        self._stopping.set()
        self._pool.shutdown()

    def check(self) -> int:
        """Assert that every command was answered and counted once, in order; return the number."""
        self.close()
        self._writer.result()
        counts = sorted(int(future.result(TIMEOUT).result) for future in self._futures)
        assert counts == list(range(1, len(counts) + 1))
        for futures in self._by_thread.values():
            own_counts = [int(future.result().result) for future in futures]
            assert own_counts == sorted(own_counts)
        total = self._connection.submit(f"get {self._key}").result(TIMEOUT).result
        assert total == str(len(counts))
        return len(counts)

    def highest_answer(self) -> int:
        """Wait until every command has ended, and return the highest count among the answers."""
        answered = [future for future in self._futures if future.exception(TIMEOUT) is None]
        return max(int(future.result().result) for future in answered)

    def _write(self) -> None:
        while not self._stopping.wait(0.01):
            self.submit(min(self._burst, self._window - self._connection.unanswered))
