"""The cost of a call of `Store`, compared with `submit`, and of listing and watching keys."""

import statistics
import time
from collections.abc import Callable, Iterator, Sized
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import islice
from typing import Final

from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from paxos_engine import Cluster, Store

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

WATCH_TITLE: Final = "the start of a watch on all keys"

DELAY_TITLE: Final = "from the call of set to its change, against a set without a watch"
SET: Final = "set"
CHANGE: Final = "change"

_FILL_WINDOW: Final = 1_000
_SETS_PER_TURN: Final = 100


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the tables of calls, of listings, and of the start and the delay of a watch."""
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
    samplers = {row: partial(run_isolated, time_watch, count) for row, count in counts.items()}
    rows = make_rows(interleave(samplers, scale.capped_rounds(3), progress), [FEW])
    yield Table(WATCH_TITLE, rows)
    progress(CHANGE)
    pairs = [run_isolated(time_change, scale.seconds * 2) for _ in range(scale.rounds)]
    results = {row: [{MEDIAN: pair[row]} for pair in pairs] for row in (SET, CHANGE)}
    yield Table(DELAY_TITLE, make_rows(results, [SET]))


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


def time_change(seconds: float) -> Sample:
    """Return the median microseconds of `SET`, and of `CHANGE` until another thread has it."""
    times: dict[str, list[float]] = {SET: [], CHANGE: []}
    with ours.running(ours.Setup()) as cluster:
        store = Store(cluster, ours.TIMEOUT)
        end = time.perf_counter() + seconds
        while time.perf_counter() < end:
            times[SET] += [_time_set(store, number) for number in range(_SETS_PER_TURN)]
            times[CHANGE] += _time_changes(store)
    return {row: statistics.median(seen) * 1e6 for row, seen in times.items()}


def _time_set(store: Store, number: int) -> float:
    start = time.perf_counter()
    store.set("key", str(number))
    return time.perf_counter() - start


def _time_changes(store: Store) -> list[float]:
    starts = []
    with ThreadPoolExecutor(1) as reader, store.watch("key") as watch:
        arrivals = reader.submit(
            lambda: [time.perf_counter() for _ in islice(watch, _SETS_PER_TURN)]
        )
        for number in range(_SETS_PER_TURN):
            starts.append(time.perf_counter())
            store.set("key", str(number))
        ends = arrivals.result(ours.TIMEOUT)
    return [end - start for start, end in zip(starts, ends, strict=True)]


def time_listing(count: int) -> Sample:
    """Return the time that `Store.keys` takes for `count` keys."""
    return _time_reading(Store.keys, count)


def time_watch(count: int) -> Sample:
    """Return the time that `Store.watch` takes for `count` keys."""
    return _time_reading(lambda store: store.watch().initial, count)


def _time_reading(read: Callable[[Store], Sized], count: int) -> Sample:
    with ours.running(ours.Setup(options={"batch": 256})) as cluster:
        _fill(cluster, count)
        start = time.perf_counter()
        found = len(read(Store(cluster, ours.TIMEOUT)))
        seconds = time.perf_counter() - start
    if found != count:
        raise RuntimeError(f"{found:,} of {count:,} keys were read")
    return {PER_KEY: seconds / count * 1e6, "ms": seconds * 1e3, "keys": count}


def _fill(cluster: Cluster, count: int) -> None:
    for first in range(0, count, _FILL_WINDOW):
        numbers = range(first, min(first + _FILL_WINDOW, count))
        # Multiplying shuffles the keys, since sorted ones would be quicker to sort.
        for future in [cluster.submit(f"set app/{n * 7919 % count:09} v") for n in numbers]:
            future.result(ours.TIMEOUT)
