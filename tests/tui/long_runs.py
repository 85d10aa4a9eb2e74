"""Makes a short live run behave like one of hours, by shrinking the console's caches."""

from paxos_engine import ClusterConfig
from paxos_engine.journal.checkpoints import PACKED_SPACING_RATIO
from paxos_engine.trace.store import archive
from paxos_tui.timeline import cursor, index, sources
from paxos_tui.timeline.live import LiveTimeline
from tests.runtime.driving import new_cluster, submit_all
from tests.virtual_time import current_runner

SPACING = 50
PACKED_GAP = PACKED_SPACING_RATIO * SPACING
INSTANCES_KEPT = 10


def checkpoint_by_count(monkeypatch) -> None:
    """Take and keep the same checkpoints, however fast the machine is."""
    monkeypatch.setattr("paxos_engine.journal.throttle.Throttle.may", True)
    monkeypatch.setattr("paxos_engine.journal.checkpoints.HAS_THREADS", False)
    monkeypatch.setattr("paxos_engine.journal.checkpoints.ACTIVE_INTERVAL", 0)


def shrink_caches(monkeypatch) -> None:
    """Keep little in memory, and take checkpoints by the count of events alone."""
    checkpoint_by_count(monkeypatch)
    monkeypatch.setattr("paxos_engine.journal.past.CACHED_BESIDE_ARCHIVE", SPACING)
    monkeypatch.setattr(archive, "BLOCK_ENTRIES", SPACING)
    monkeypatch.setattr(sources, "RECENT", 2 * SPACING)
    monkeypatch.setattr(cursor, "NEAR_SPACING", SPACING)
    monkeypatch.setattr(cursor, "CACHED_ENTRIES", SPACING)
    monkeypatch.setattr(index, "CHECKPOINT_SPACING", SPACING)
    monkeypatch.setattr(index, "RECENT_VIEW_SPACING", SPACING)
    monkeypatch.setattr(index, "INSTANCES_KEPT", INSTANCES_KEPT)
    monkeypatch.setattr(index, "MESSAGES_KEPT", 20)
    monkeypatch.setattr(index, "ROWS_KEPT", 20)


def finished(steps):
    """Run all steps of a generator, and return its result."""
    try:
        while True:
            next(steps)
    except StopIteration as stop:
        return stop.value


def run_with_faults(rounds: int, past_bytes: int = 0):
    """Return the timeline and the entries of a load, in which A1 fails and recovers in turn."""
    cluster = new_cluster(ClusterConfig(past_bytes=past_bytes))
    timeline = LiveTimeline(cluster)
    reader = cluster.trace.reader()
    with cluster:
        for number in range(rounds):
            for step in range(10):
                submit_all(cluster, [f"set a {number}.{step}", f"set b {number}.{step}"])
                current_runner().sleep(0.01)
            (cluster.recover if number % 2 else cluster.fail)("A1")
    timeline.index.resume()
    while not timeline.is_indexed:
        timeline.index.advance(SPACING)
    return timeline, reader.drain()
