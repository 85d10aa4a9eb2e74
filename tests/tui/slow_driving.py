"""Helpers for the tests of slow motion."""

import asyncio
import re
from contextlib import asynccontextmanager

from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster, until
from tests.tui.driving import open_console

ROUND = ("request set x 1", "accept #3", "accepted #3", "reply #3")
"""How the rows of the command `set x 1` begin."""


@asynccontextmanager
async def slow_console(**config):
    """Open a console in slow motion. Its client has a session, and the next instance is #3."""
    async with open_console((80, 24), ClusterConfig(past_bytes=1 << 24, **config)) as console:
        await console.submit("set a 0")
        await console.wait_for_answers(1)
        await console.press("minus")
        yield console


def recorded_round(cut=None, **config):
    """Return the entries of a run at full speed that has `ROUND`, perhaps with a link cut."""
    cluster = new_cluster(ClusterConfig(**config))
    reader = cluster.trace.reader(limit=100_000)
    with cluster:
        cluster.submit("set a 0").result()
        _rest(cluster)
        if cut:
            cluster.faults.cut(*cut)
        cluster.submit("set x 1").result()
        _rest(cluster)
        return list(reader.drain(100_000))


def _rest(cluster):
    end = cluster.now + 0.3
    until(lambda: cluster.now > end)


def row_with(console, label):
    return next((line for line in console.ladder() if label in line), "")


def is_flying(console, label):
    return any(label in line and re.search("[▷◁]", line) for line in console.ladder())


def flying_labels(console, *labels):
    """Return those of the labels, by default of `ROUND`, whose rows have a message in flight."""
    return [label for label in labels or ROUND if is_flying(console, label)]


async def submit_until_flying(console, label):
    await console.submit("set x 1")
    await console.until(lambda: is_flying(console, label))


def real_time():
    return asyncio.get_running_loop().time()
