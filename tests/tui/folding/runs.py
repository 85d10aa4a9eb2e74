"""Runs of a real cluster under a steady load, on the virtual clock."""

import random
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from typing import Any

from paxos_engine import Cluster, ClusterConfig, Entry
from paxos_tui.timeline.timeline import Timeline
from tests.runtime.driving import new_cluster, primaries, until
from tests.tui.driving import timeline_of

TICKS_PER_SECOND = 10


def loaded_run(
    seconds: int,
    rate: int = 20,
    actions: Mapping[int, Callable[[Cluster], object]] | None = None,
    value: Callable[[int], str] = "work-{}".format,
    **config: Any,
) -> list[Entry]:
    """Return the trace of `rate` commands a second; `actions` happen at the given seconds."""
    cluster = new_cluster(ClusterConfig(seed=3, acceptors=3, **config))
    reader = cluster.trace.reader(limit=1_000_000)
    submitted = 0
    with cluster:
        until(lambda: primaries(cluster))
        for tick in range(seconds * TICKS_PER_SECOND):
            if actions and tick / TICKS_PER_SECOND in actions:
                actions[tick // TICKS_PER_SECOND](cluster)
            while submitted < (tick + 1) * rate // TICKS_PER_SECOND:
                submitted += 1
                cluster.submit(value(submitted))
            cluster.runner.sleep(1 / TICKS_PER_SECOND)
        return list(reader.drain(1_000_000))


def fail_primary(cluster: Cluster) -> None:
    cluster.fail(primaries(cluster)[0])


def turn_hostile(cluster: Cluster) -> None:
    cluster.faults.set_profile("hostile")


@cache
def six_faults() -> list[Entry]:
    """Return a run in which A3 is down while the network is lossy, among four other faults."""
    actions = {
        1: fail_primary,
        3: lambda cluster: cluster.recover("L2"),
        4: lambda cluster: cluster.submit("set x 1"),
        5: lambda cluster: cluster.fail("A3"),
        6: lambda cluster: cluster.faults.set_profile("lossy"),
        7: lambda cluster: cluster.faults.set_profile("calm"),
        8: lambda cluster: cluster.recover("A3"),
        9: lambda cluster: [cluster.fail(name) for name in ("A1", "A2")],
        11: lambda cluster: [cluster.recover(name) for name in ("A1", "A2")],
        13: lambda cluster: cluster.pause("A1"),
        15: fail_primary,
    }
    return loaded_run(18, 10, actions)


@cache
def random_run(seed: int, seconds: int = 8) -> list[Entry]:
    """Return the trace of a load, with a random fault, repair or typed command each second."""
    rng = random.Random(seed)
    nodes = ["L1", "L2", "A1", "A2", "A3"]

    def stop(cluster, candidates):
        if up := [node for node in candidates if cluster.status(node) == "up"]:
            rng.choice([cluster.fail, cluster.pause, cluster.crash])(rng.choice(up))

    def repair(cluster):
        cluster.faults.heal()
        for node in nodes:
            if cluster.status(node) != "up":
                cluster.recover(node)

    def split(cluster):
        cluster.faults.partition([rng.sample(nodes, 2)])

    choices = [
        lambda cluster: stop(cluster, nodes),
        lambda cluster: stop(cluster, primaries(cluster)),
        lambda cluster: cluster.faults.set_profile(rng.choice(["jittery", "lossy", "hostile"])),
        lambda cluster: cluster.submit(f"set x {rng.randrange(100)}"),
        split,
    ]
    actions = {second: rng.choice(choices) if second % 3 else repair for second in range(seconds)}
    return loaded_run(seconds, rng.choice([5, 20, 20, 60]), actions)


def growing(entries: Sequence[Entry], step: int = 100) -> Iterator[Timeline]:
    """Yield a timeline that follows the run, after every `step` entries."""
    timeline = timeline_of(entries)
    timeline.cursor.follow()
    while not timeline.is_indexed:
        timeline.cursor.index.advance(step)
        yield timeline


def indexed(entries: Sequence[Entry]) -> Timeline:
    """Return a timeline that has read the whole run, with its cursor at the start."""
    timeline = timeline_of(entries)
    timeline.cursor.index.advance(len(entries))
    return timeline


def page(timeline: Timeline, height: int) -> list:
    """Return the rows and folds that a pane of this height shows up to the cursor."""
    timeline.log.resize(height)
    return timeline.log.last_page()
