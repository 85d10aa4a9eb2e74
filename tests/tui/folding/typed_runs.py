"""Runs in which a user types one command after another, under a fault profile."""

import random
from functools import cache
from typing import NamedTuple

from paxos_engine import ClusterConfig, Entry
from paxos_engine.roles.events import Promised
from paxos_tui.console.widgets.ladder_lines import RowRenderer
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.parts import GLYPHS, text_of
from tests.runtime.driving import new_cluster, primaries, until

NODES = ["C1", "L1", "L2", "A1", "A2", "A3", "A4", "A5"]

NAMES = "        C1   L1   L2   A1   A2   A3   A4   A5"
"""The line above the log at 80 columns."""

SMALL_HEIGHT = 11
"""The lines of the message log at 80x24."""


class Typed(NamedTuple):
    """A command, its instance, and the length of the trace when the user had looked at it."""

    value: str
    instance: int
    seen_at: int


@cache
def typed_run(count, profile="hostile", down=(), load=0, pause=1.0, mode="multi"):
    """Return a trace and its commands. `load` commands come first; a `pause` follows each reply."""
    cluster = new_cluster(ClusterConfig(seed=1, mode=mode))
    reader = cluster.trace.reader(limit=1_000_000)
    entries: list[Entry] = []
    commands = []
    with cluster:
        until(lambda: primaries(cluster))
        for name in down:
            cluster.fail(name)
            cluster.runner.sleep(0.5)
        cluster.faults.set_profile(profile)
        for future in [cluster.submit(f"work-{number}") for number in range(load)]:
            future.result()
        cluster.runner.sleep(1)
        for number in range(1, count + 1):
            value = f"set k{number} 1"
            instance = cluster.submit(value).result().instance
            cluster.runner.sleep(pause)
            entries += reader.drain(1_000_000)
            commands.append(Typed(value, instance, len(entries)))
    return entries, commands


def random_typed_run(seed):
    """Return the trace of typed commands among random failures, mostly on a hostile network."""
    rng = random.Random(seed)
    cluster = new_cluster(ClusterConfig(seed=seed))
    reader = cluster.trace.reader(limit=1_000_000)
    with cluster:
        until(lambda: primaries(cluster))
        for number in range(9):
            cluster.runner.sleep(rng.uniform(0.4, 0.9))
            if number == 1:
                cluster.faults.set_profile("hostile")
            elif number % 2:
                name = rng.choice(["L2", "A1", "A2", "A3"])
                (cluster.recover if cluster.is_failed(name) else cluster.fail)(name)
            else:
                cluster.submit(f"set k{number} 1")
        cluster.runner.sleep(1)
        return list(reader.drain(1_000_000))


def election_run(seed, then):
    """Return the trace of a takeover that begins on a hostile network, and ends on `then`."""
    cluster = new_cluster(ClusterConfig(seed=seed))
    reader = cluster.trace.reader(limit=1_000_000)
    with cluster:
        until(lambda: primaries(cluster))
        cluster.runner.sleep(0.2)
        cluster.faults.set_profile("hostile")
        for name in ("A1", "A2", *primaries(cluster)):
            cluster.fail(name)
        entries = list(reader.drain(1_000_000))
        start = len(entries)
        while not any(type(entry.event) is Promised for entry in entries[start:]):
            cluster.runner.sleep(0.05)
            entries += reader.drain(1_000_000)
        cluster.faults.set_profile(then)
        until(lambda: primaries(cluster))
        return [*entries, *reader.drain(1_000_000)]


def drawn(lines, seq, width=80):
    """Return rows and folds as the message log paints them at entry `seq`."""
    painter = RowRenderer(lay_out_overview(NODES, width), 5, seq, GLYPHS, set(), 1)
    return [text_of(next(painter.row(line)).parts) for line in lines]
