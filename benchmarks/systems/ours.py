"""Runs the workload on our cluster. It uses only the released API, so baselines work too."""

import tempfile
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from benchmarks.measuring.driver import Collector, OnReply, Submit, Window, closed_loop
from paxos_engine import Cluster, ClusterConfig, Reply, relax_collector

if TYPE_CHECKING:
    from paxos_engine.distributed.client.connection import Connection

TIMEOUT = 60.0
"""Seconds within which a healthy cluster answers, however loaded the machine is."""


@dataclass(frozen=True, slots=True)
class Setup:
    """The configuration of the cluster under test.

    Args:
        acceptors: the number of acceptors.
        size: the size of each value in bytes.
        durable: whether the nodes write to disk.
        options: further options of `ClusterConfig`.
        relax_gc: whether to tune the garbage collector as `paxos-tui` does.
    """

    acceptors: int = 5
    size: int = 16
    durable: bool = False
    options: Mapping[str, Any] = field(default_factory=dict)
    relax_gc: bool = True


@contextmanager
def running(setup: Setup) -> Iterator[Cluster]:
    """Yield a cluster that has answered its first command. Its data is deleted afterwards."""
    if setup.relax_gc:
        relax_collector()
    with tempfile.TemporaryDirectory(dir=Path.cwd() if setup.durable else None) as directory:
        data_dir = Path(directory) / "data" if setup.durable else None
        options = {"acceptors": setup.acceptors, "data_dir": data_dir, **setup.options}
        with Cluster(ClusterConfig(**options)) as cluster:
            try:
                cluster.submit("first").result(TIMEOUT)
                yield cluster
            except BaseException:
                cluster.stop(wait=False)
                raise
            cluster.stop()  # or a baseline logs the commands that a load leaves unanswered


def value_of(size: int) -> str:
    """Return a value of `size` bytes."""
    return "v" * size


def submitter(cluster: Cluster | Connection, value: str) -> Submit:
    """Return a function that submits `value` to `cluster`."""

    def submit(done: OnReply) -> None:
        def on_reply(outcome: Reply | Exception) -> None:
            done(None if isinstance(outcome, Reply) else outcome)

        cluster.submit_then(value, on_reply)

    return submit


def load(
    outstanding: int, seconds: float, warm_up: float, setup: Setup | None = None
) -> dict[str, float]:
    """Return throughput and latencies with `outstanding` commands in flight."""
    setup = setup or Setup()
    with running(setup) as cluster:
        window = Window(warm_up, seconds, outstanding)
        closed_loop(submitter(cluster, value_of(setup.size)), outstanding, window)
        return checked(cluster, window.figures())


def wait_for_each(seconds: float, warm_up: float, setup: Setup | None = None) -> dict[str, float]:
    """Return throughput and latencies for a caller that blocks on each result."""
    setup = setup or Setup()
    value = value_of(setup.size)
    with running(setup) as cluster:
        window = Window(warm_up, seconds)
        while window.wants_more():
            start = time.perf_counter()
            cluster.submit(value).result(TIMEOUT)
            window.on_reply(time.perf_counter() - start)
        return checked(cluster, window.figures())


class CommandLimit:
    """A collector that allows `commands` more commands after the initial ones."""

    def __init__(self, commands: int) -> None:
        self._left = commands
        self.answers = 0

    def wants_more(self) -> bool:
        """Return whether to submit another command."""
        self._left -= 1
        return self._left >= 0

    def on_reply(self, seconds: float) -> None:
        """Count an answer."""
        self.answers += 1


def submit_all(cluster: Cluster, commands: int, outstanding: int, size: int = 16) -> float:
    """Run `commands` commands in a closed loop, and return the elapsed seconds."""
    outstanding = min(outstanding, commands)
    count: Collector = CommandLimit(commands - outstanding)
    start = time.perf_counter()
    closed_loop(submitter(cluster, value_of(size)), outstanding, count)
    return time.perf_counter() - start


def burst(commands: int, setup: Setup | None = None) -> dict[str, float]:
    """Submit all commands at once, and return the throughput."""
    setup = setup or Setup()
    with running(setup) as cluster:
        seconds = submit_all(cluster, commands, commands, setup.size)
        return checked(cluster, {"commands/s": commands / seconds})


def checked(cluster: Cluster, figures: dict[str, float]) -> dict[str, float]:
    """Return `figures`, or raise RuntimeError if the cluster violated an invariant."""
    if cluster.violation is not None:
        raise RuntimeError(f"an invariant was violated: {cluster.violation.text}")
    return figures
