"""A cluster under several supervisors whose disks can be lost, and programs that go on using it."""

import shutil
import threading
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from paxos_engine import ChosenCommand, OutcomeUnknown, StateReached
from paxos_engine.distributed.client.connection import Connection
from paxos_engine.roles.history.machine import KeyValueStore
from tests.distributed.commands import run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

NODE_FILES = ("data", "state", "events")


class Machine(LocalCluster):
    """A directory with a supervisor for `names`."""

    def __init__(self, directory: Path, names: Sequence[str], *, on_thread: bool = False) -> None:
        super().__init__(directory, on_thread=on_thread)
        self.names = names

    def up(self) -> None:
        self.start(*self.names)

    def lose(self, *names: str, kinds: Sequence[str] = NODE_FILES) -> None:
        """Delete the files of nodes that do not run."""
        for name in names:
            for kind in kinds:
                shutil.rmtree(self.directory / kind / name, ignore_errors=True)

    def replace(self, *names: str) -> None:
        result = run("replace", self.directory, *names)
        assert result.exception is None, result.exception

    def wait_until_admitted(self, *names: str) -> None:
        wait_for(lambda: all(self.status(name).takes_part for name in names))


def start_machines(
    root: Path, stack: ExitStack, *groups: str, on_thread: bool = False, **options: Any
) -> list[Machine]:
    """Start a machine for each group of names, such as "L1 A1". They end with `stack`."""
    operator = LocalCluster(root / "operator", **options)
    machines = []
    for number, group in enumerate(groups, 1):
        directory = shutil.copytree(operator.directory, root / f"m{number}")
        machines.append(stack.push(Machine(directory, group.split(), on_thread=on_thread)))
    with ThreadPoolExecutor(len(machines)) as pool:
        list(pool.map(Machine.up, machines))
    operator.wait_until_ready()
    return machines


class Program:
    """Increments one new key after another, and mirrors the store through one subscription."""

    def __init__(self, connection: Connection) -> None:
        self.answered: dict[str, int] = {}  # command -> instance
        self.unknown: set[str] = set()
        self.store = KeyValueStore()
        self.items: list[ChosenCommand | StateReached] = []
        self.compacted: set[int] = set()  # the instances that came as a snapshot; set by `check`
        self._connection = connection
        self._stopping = threading.Event()
        self._pool = ThreadPoolExecutor(1)
        connection.subscribe(self._mirror)
        self._writer = self._pool.submit(self._write)

    def wait_for_answers(self, count: int = 3) -> None:
        """Wait until `count` more commands have been answered, and the subscription has them."""
        target = len(self.answered) + count
        wait_for(lambda: len(self.answered) >= target or self._writer.done())
        self._wait_for_subscription()
        assert len(self.answered) >= target, self._writer.result()

    def close(self) -> None:
        """Stop writing."""
        self._stopping.set()
        self._pool.shutdown()

    def check(self) -> None:
        """Assert that each command took effect once, and the subscription missed none."""
        self.close()
        self._writer.result()
        self._wait_for_subscription()
        items = list(self.items)
        last = 0
        delivered = Counter()
        for item in items:
            assert item.instance >= last
            if isinstance(item, StateReached):
                self.compacted.update(range(last, item.instance + 1))
                last = item.instance + 1
            else:
                delivered[item.value, item.instance] += 1
                last = item.instance
        for command, instance in self.answered.items():
            assert delivered[command, instance] == 1 or instance in self.compacted, command
            assert self.store.items[command.split()[1]] == "1", command
        assert {self.store.items.get(command.split()[1], "1") for command in self.unknown} <= {"1"}

    def _wait_for_subscription(self) -> None:
        key = list(self.answered)[-1].split()[1]
        wait_for(lambda: key in self.store.items)

    def _write(self) -> None:
        while not self._stopping.wait(0.02):
            command = f"incr once{len(self.answered) + len(self.unknown)}"
            try:
                reply = self._connection.submit(command).result(2 * TIMEOUT)
            except OutcomeUnknown:
                self.unknown.add(command)
            else:
                assert reply.result == "1"
                self.answered[command] = reply.instance

    def _mirror(self, item: ChosenCommand | StateReached) -> None:
        self.items.append(item)
        if isinstance(item, StateReached):
            self.store.restore(item.state)
        else:
            self.store.apply(item.value)
