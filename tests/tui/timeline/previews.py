"""Eventful recordings, and a console whose previews stay until the test lets the reading go on."""

import os
import random
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, closing
from itertools import batched
from pathlib import Path

from msgspec.structs import replace

from paxos_engine import Cluster, ClusterConfig, Entry, TraceFile
from paxos_engine.roles.events import Learned
from paxos_engine.roles.values import NOOP
from paxos_engine.trace.recording import excerpt, files
from paxos_engine.trace.recording.recorder import TraceWriter
from paxos_tui.timeline import previewing
from tests.runtime.driving import new_cluster
from tests.tui.driving import FAST_FAILOVER, ConsoleDriver, new_console
from tests.virtual_time import current_runner

BLOCK_ENTRIES = 100


def shrink_previews(monkeypatch, lead_in: int = 600) -> None:
    """Let a few thousand events be a long recording."""
    monkeypatch.setattr(previewing, "LEAD_IN", lead_in)
    monkeypatch.setattr(previewing, "MIN_SKIPPED", 100 / lead_in)
    monkeypatch.setattr(excerpt, "PRECISION_BYTES", 2_000)
    monkeypatch.setattr(files, "READ_BYTES", 16_000)


def eventful_run(
    seed: int, episodes: int, level: str = "everything", *, has_faults: bool = True
) -> list[Entry]:
    """Return a run with a load, bursts, idle times, and faults that begin and end at random."""
    rng = random.Random(seed)
    config = ClusterConfig(**FAST_FAILOVER, seed=seed, snapshot_every=100, trace_level=level)
    cluster = new_cluster(config)
    reader = cluster.trace.reader()
    with cluster:
        for episode in range(episodes):
            if has_faults:
                _change_fault(cluster, rng)
            for number in range(rng.choice((0, 0, 150))):
                cluster.submit(f"set burst{number % 20} {episode}")
            for number in range(rng.choice((0, 10, 20))):
                cluster.submit(f"set key{number} {episode}")
                current_runner().sleep(0.05)
            current_runner().sleep(rng.choice((0.2, 2.0)))
        cluster.give_up()
    return reader.drain()


def _depose(cluster: Cluster) -> None:
    cluster.faults.partition([{"L2", "A1", "A2"}, {"L1", "A3", "A4", "A5"}])
    cluster.submit("set taken over").result()
    cluster.fail("L1")


def _hide_choices(cluster: Cluster) -> None:
    """Have values chosen of which no leader hears, so that the next one proposes them again."""
    for acceptor in cluster.acceptors:
        for leader in cluster.leaders:
            cluster.faults.cut(acceptor, leader)


def _stop_quorum(cluster: Cluster) -> None:
    for name in ("A1", "A2", "A3"):
        cluster.fail(name)


LASTING_FAULTS = {
    "failed": lambda cluster: cluster.fail("A1"),
    "paused": lambda cluster: cluster.pause("A2"),
    "crashed": lambda cluster: cluster.crash("L2"),
    "split": lambda cluster: cluster.faults.partition([{"L2", "A1"}, {"L1", "A2", "A3", "A4"}]),
    "deposed": _depose,
    "unheard": _hide_choices,
    "outage": _stop_quorum,
    "hostile": lambda cluster: cluster.faults.set_profile("hostile"),
}


def lasting_run(fault: str, level: str = "everything", commands: int = 32) -> list[Entry]:
    """Return a run whose fault outlasts several previews, and ends shortly before the run does."""
    cluster = new_cluster(ClusterConfig(**FAST_FAILOVER, seed=1, trace_level=level))
    reader = cluster.trace.reader()
    with cluster:
        cluster.submit("set first 1").result()
        LASTING_FAULTS[fault](cluster)
        for number in range(5):
            cluster.submit(f"set early {number}")
        for number in range(commands if level == "everything" else 5 * commands):
            if fault not in ("outage", "unheard"):
                cluster.submit(f"set during {number}")
            current_runner().sleep(0.25)
        if fault == "unheard":
            cluster.fail("L2")
        cluster.faults.clear()
        for name in filter(cluster.is_failed, cluster.acceptors):
            cluster.recover(name)
        current_runner().sleep(1.5)
        cluster.give_up()
    return reader.drain()


def _change_fault(cluster: Cluster, rng: random.Random) -> None:
    faults = cluster.faults
    down = [name for name in (*cluster.leaders, *cluster.acceptors) if cluster.is_failed(name)]
    if (down or faults.profile != "calm" or faults.is_partitioned) and rng.random() < 0.6:
        faults.clear()
        for name in down:
            (cluster.new_disk if cluster.is_wiped(name) else cluster.recover)(name)
        return
    node = rng.choice([name for name in ("L1", "L2", "A1", "A2", "A3") if name not in down] or [""])
    changes = [
        lambda: faults.set_profile("hostile"),
        lambda: faults.partition([{"L2", "A1", "A2"}, {"L1", "A3", "A4", "A5"}]),
        lambda: faults.set_disk_delay(0.05),
        lambda: cluster.fail(node),
        lambda: cluster.pause(node),
        lambda: cluster.crash(node, rng.choice(("crash", "power cut"))),
        lambda: cluster.wipe("A4"),
    ]
    rng.choice(changes if node and not down else changes[:3])()


def with_violation(entries: Sequence[Entry], after: int) -> list[Entry]:
    """Return the run with a leader that learns a wrong value, soon after event `after`."""
    changed = list(entries)
    wrong = next(
        it for it in entries[after:] if type(it.event) is Learned and it.event.value != NOOP
    )
    changed[wrong.seq] = replace(wrong, event=replace(wrong.event, value=NOOP))
    return changed


def save(path: Path, entries: Sequence[Entry]) -> Path:
    """Write a finished recording in small blocks, as `--record` does."""
    with closing(TraceWriter(path)) as writer:
        for block in batched(entries, BLOCK_ENTRIES, strict=False):
            writer.write(block)
    os.utime(path, (0, 0))
    return path


class HeldTimeline(previewing.PreviewingTimeline):
    """Reads from the start only up to event `limit`. On the virtual clock, that takes no time."""

    limit = 0

    def work_once(self) -> bool:
        is_held = self.indexed_count >= self.limit and not self.is_indexed
        has_lookahead = (
            self.cursor.is_indexed or self.cursor.index.place.line > self.place.line + 500
        )
        if is_held and not self.is_seeking and (has_lookahead or not self.view.is_preview):
            return False
        return super().work_once()

    def release(self) -> None:
        """Let the reading go on to the end."""
        self.limit = 1 << 62


@asynccontextmanager
async def open_held(path: Path, size=(120, 36)) -> AsyncIterator[ConsoleDriver]:
    """Open the console on a `HeldTimeline`."""
    app = new_console(timeline=HeldTimeline(TraceFile(path), "paxos-tui replay run.jsonl"))
    async with app.run_test(size=size) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and "event 0" in console.progress())
        yield console
