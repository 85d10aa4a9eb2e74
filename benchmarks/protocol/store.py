"""The cost of a call of `Store`, compared with `submit`, and of listing many keys."""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Final

from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from paxos_engine import Store

CALLS_TITLE: Final = "a call of Store, against submit(...).result()"
STORE: Final = "Store"
SUBMIT: Final = "submit"
MEDIAN: Final = "p50 us"

CALLS: Final[dict[str, tuple[Callable[[Store], object], str]]] = {
    "set": (lambda store: store.set("key", "value"), "set key value"),
    "set, exact": (lambda store: store.set("my key", " value"), "set key value"),
    "get": (lambda store: store.get("key"), "get key"),
    "incr": (lambda store: store.incr("n"), "incr n"),
}
"""Each call, and the plain command that it is compared with."""

KEYS_TITLE: Final = "listing all keys"
FEW: Final = "a tenth of the keys"
MANY: Final = "all keys"
PER_KEY: Final = "us per key"

_FILL_WINDOW: Final = 1_000


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the table of calls, and that of listings."""
    rows = []
    for name in CALLS:
        progress(name)
        pairs = [run_isolated(time_call, name, scale.seconds * 2) for _ in range(scale.rounds)]
        results = {row: [{MEDIAN: pair[row]} for pair in pairs] for row in (SUBMIT, STORE)}
        rows += make_rows(results, [SUBMIT], name)
    yield Table(CALLS_TITLE, rows)
    counts = {FEW: scale.events // 10, MANY: scale.events}
    samplers = {row: partial(run_isolated, time_listing, count) for row, count in counts.items()}
    rows = make_rows(interleave(samplers, scale.capped_rounds(3), progress), [FEW])
    yield Table(KEYS_TITLE, rows, ["The first listing, in which the leaders sort the keys."])


def time_call(name: str, seconds: float) -> Sample:
    """Return the median microseconds of `STORE` and of `SUBMIT`, which take turns on a cluster."""
    call, command = CALLS[name]
    with ours.running(ours.Setup()) as cluster:
        store = Store(cluster, ours.TIMEOUT)
        store.set("key", "value")
        ways: dict[str, Callable[[], object]] = {
            STORE: partial(call, store),
            SUBMIT: lambda: cluster.submit(command).result(ours.TIMEOUT),
        }
        times: dict[str, list[float]] = {row: [] for row in ways}
        end = time.perf_counter() + seconds
        while time.perf_counter() < end:
            for row, way in ways.items():
                start = time.perf_counter()
                way()
                times[row].append(time.perf_counter() - start)
    return {row: statistics.median(seen) * 1e6 for row, seen in times.items()}


def time_listing(count: int) -> Sample:
    """Return the time that `Store.keys` takes for `count` keys."""
    with ours.running(ours.Setup(options={"batch": 256})) as cluster:
        for first in range(0, count, _FILL_WINDOW):
            numbers = range(first, min(first + _FILL_WINDOW, count))
            # Multiplying shuffles the keys, since sorted ones would be quicker to sort.
            for future in [cluster.submit(f"set app/{n * 7919 % count:09} v") for n in numbers]:
                future.result(ours.TIMEOUT)
        start = time.perf_counter()
        listed = len(Store(cluster, ours.TIMEOUT).keys())
        seconds = time.perf_counter() - start
    if listed != count:
        raise RuntimeError(f"{listed:,} of {count:,} keys were listed")
    return {PER_KEY: seconds / count * 1e6, "ms": seconds * 1e3, "keys": count}
