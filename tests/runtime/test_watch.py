"""A watch gives the present keys of a `Cluster`, and then every change of them."""

import asyncio
import random
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from paxos_engine import (
    Change,
    Cluster,
    ClusterConfig,
    ClusterFailed,
    LinkFaults,
    NotSent,
    OutcomeUnknown,
    Store,
    Subscription,
)
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.runtime import watch as watch_module
from paxos_engine.runtime.store_copy import StoreCopy
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, primaries, submit_all, until
from tests.runtime.watching import Model

SMALL = ClusterConfig(leaders=1, acceptors=1)
COMPACTING = ClusterConfig(leaders=1, acceptors=1, snapshot_every=5)


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    with new_cluster(SMALL) as cluster:
        yield cluster


@pytest.fixture
def threads():
    """Return a function that lists the threads of this test's watches."""
    before = set(threading.enumerate())
    return lambda: [it for it in set(threading.enumerate()) - before if it.name == "paxos-changes"]


def assert_ended(threads) -> None:
    for thread in threads():
        thread.join(WAIT_TIMEOUT)
    assert not threads()


def compact_all(cluster: Cluster) -> None:
    last = submit_all(cluster, ["filler"] * 10)[0]
    until(lambda: cluster._parts.histories.log("L1").compacted >= last)


def test_the_past_is_in_initial_and_only_later_changes_are_yielded(cluster: Cluster) -> None:
    submit_all(cluster, ["set job/a 1", "del job/a", "set job/b 2", "set other 3"])
    watch = Store(cluster).watch("job/")
    without_change = ["cas job/b 1 9", "set job/b 2", "get job/b", "del job/a", "set other 4"]
    submit_all(cluster, [*without_change, b"set job/b 9", "set job/b"])
    instances = submit_all(cluster, ["incr job/b", 'set: "job/ " "" (5,0)', "del job/b"])
    cluster.stop()
    assert list(watch) == [
        Change("job/b", "2", "3", instances[0], is_merged=False),
        Change("job/ ", None, "", instances[1], is_merged=False),
        Change("job/b", "3", None, instances[2], is_merged=False),
    ]
    assert watch.initial == {"job/b": "2"}


def test_initial_has_the_callers_commands_that_share_the_batch_of_its_start() -> None:
    with new_cluster(ClusterConfig(leaders=1, acceptors=1, batch=8)) as cluster:
        for _ in range(5):
            cluster.submit("incr n")
        assert Store(cluster).watch().initial == {"n": "5"}


def test_a_watch_begins_from_a_snapshot_even_if_that_covers_its_start(monkeypatch) -> None:
    with new_cluster(COMPACTING) as cluster:
        submit_all(cluster, ["set a 1", "set b 1"])
        compact_all(cluster)
        assert Store(cluster).watch("a").initial == {"a": "1"}

        def subscribe_late():
            cluster.submit("set a 2")
            compact_all(cluster)
            return Cluster.subscribe(cluster)

        monkeypatch.setattr(cluster, "subscribe", subscribe_late)
        assert Store(cluster).watch("a").initial == {"a": "2"}


def test_a_busy_reader_loses_nothing_to_a_compaction_before_the_watch_had_a_turn() -> None:
    with new_cluster(COMPACTING) as cluster:
        watch = Store(cluster).watch()
        with watch._commands._changed:  # keeps the watch's thread out, but not the nodes
            submit_all(cluster, ["incr n"] * 20)
            until(lambda: cluster.kept("L1") < 5)
    assert [change.new for change in watch] == [str(n) for n in range(1, 21)]


def test_a_stalled_watch_goes_on_after_a_second_compaction() -> None:
    with new_cluster(COMPACTING) as cluster:
        watch = Store(cluster).watch()
        with watch._commands._changed:
            for _ in range(2):
                cluster.submit("incr n")
                compact_all(cluster)
    assert [(change.new, change.is_merged) for change in watch] == [("1", False), ("2", True)]


def test_a_compacted_tail_keeps_only_the_rows_whose_skips_it_knows() -> None:
    log = ReplicatedLog()
    log.learn(1, ProposalNumber(1, 1), NOOP)
    list(log.apply_ready())
    log.take_snapshot()
    log.learn(2, ProposalNumber(1, 1), NOOP)
    old = log.tail
    log.compact(1)
    assert (len(old.rows), log.chosen(2).value) == (1, NOOP)


def test_a_full_watch_goes_on_without_a_gap_when_it_is_read(cluster, monkeypatch, threads) -> None:
    monkeypatch.setattr(watch_module, "MAX_UNREAD_BYTES", 5_000)
    watch = Store(cluster).watch()
    values = [str(n) * 2_000 for n in range(10)]
    submit_all(cluster, [f"set k {value}" for value in values])
    assert_ended(threads)
    assert len(watch._buffer._unread) == 3
    cluster.stop()
    assert [change.new for change in watch] == values


def test_only_a_watch_behind_a_compaction_merges_the_changes(monkeypatch, threads) -> None:
    monkeypatch.setattr(watch_module, "MAX_UNREAD_BYTES", 1)
    with new_cluster(COMPACTING) as cluster:
        submit_all(cluster, ["set k/gone 1", "set k/same 1"])
        watch = Store(cluster).watch("k/")
        cluster.submit("incr k/n").result()
        assert_ended(threads)
        missed = ["incr k/n", "incr k/n", "del k/gone", "del k/same", "set k/same 1", "set x 1"]
        submit_all(cluster, missed)
        compact_all(cluster)
        snapshot = cluster.subscribe().get(0).instance
        last = cluster.submit("incr k/n").result().instance
    assert list(watch)[1:] == [
        Change("k/gone", "1", None, snapshot, is_merged=True),
        Change("k/n", "1", "3", snapshot, is_merged=True),
        Change("k/n", "3", "4", last),
    ]


@pytest.mark.parametrize("end", ["close", "drop", "stop"])
def test_the_thread_ends_with_its_watch_or_its_cluster(cluster: Cluster, threads, end: str) -> None:
    watch = Store(cluster).watch()
    cluster.submit("set unread 1").result()
    assert threads()
    if end == "drop":
        del watch
    elif end == "close":
        watch.close()
    else:
        cluster.stop()
    assert_ended(threads)


def test_the_end_of_the_block_drops_unread_changes_and_wakes_a_reader(cluster: Cluster) -> None:
    store = Store(cluster)
    with ThreadPoolExecutor(1) as pool, store.watch("quiet") as quiet, store.watch() as unread:
        waiting = pool.submit(quiet.get, WAIT_TIMEOUT * 10)
        assert unread.get(0.01) is None
        submit_all(cluster, ["incr n"] * 2)
        assert unread.get(WAIT_TIMEOUT).new == "1"
    assert (waiting.result(), list(unread)) == (None, [])


def test_a_failed_cluster_raises_after_the_last_change(cluster: Cluster) -> None:
    watch = Store(cluster).watch()
    cluster.submit("set k 1").result()
    cluster.crash("A1", "wipe")
    until(lambda: cluster.failures)
    assert watch.get(WAIT_TIMEOUT).new == "1"
    for _ in range(2):
        with pytest.raises(ClusterFailed, match="acceptors are wiped"):
            watch.get(WAIT_TIMEOUT)
    watch.close()
    assert watch.get() is None


def test_an_error_on_the_thread_reaches_the_reader(cluster: Cluster, monkeypatch) -> None:
    def run_out_of_memory(keys, item):
        raise MemoryError

    watch = Store(cluster).watch()
    monkeypatch.setattr(StoreCopy, "follow", run_out_of_memory)
    cluster.submit("set k 1").result()
    with pytest.raises(MemoryError):
        watch.get(WAIT_TIMEOUT)


def test_a_watch_that_cannot_begin_raises_as_any_call_does(cluster: Cluster, monkeypatch) -> None:
    silent = Subscription(lambda: [ReplicatedLog()])
    monkeypatch.setattr(cluster, "subscribe", lambda: silent)
    cluster.submit("first").result()
    with pytest.raises(TimeoutError, match="the keys did not arrive"):
        Store(cluster, timeout=0.1).watch()
    assert silent.get() is None  # it is closed
    monkeypatch.setattr(cluster, "subscribe", lambda: cluster.stop() or Cluster.subscribe(cluster))
    with pytest.raises(OutcomeUnknown, match="could not begin"):
        Store(cluster).watch()
    with pytest.raises(NotSent):
        Store(cluster).watch()


@pytest.mark.real_time
def test_a_callback_of_a_future_cannot_wait_for_a_change(cluster: Cluster, caplog) -> None:
    watch = Store(cluster, WAIT_TIMEOUT).watch()
    cluster.submit_then("get k", lambda reply: watch.get(WAIT_TIMEOUT))
    until(lambda: "a callback cannot wait" in caplog.text)


@pytest.mark.real_time
async def test_a_cancelled_task_loses_no_change(cluster: Cluster) -> None:
    watch = await asyncio.to_thread(Store(cluster, WAIT_TIMEOUT).watch)
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(anext(watch), 0.01)

    async def read_all():
        return [change.new async for change in watch]

    reading = asyncio.create_task(read_all())
    for _ in range(3):
        await asyncio.wrap_future(cluster.submit("incr n"))
    await asyncio.to_thread(cluster.stop)
    assert await reading == ["1", "2", "3"]


@pytest.mark.quick_one_in(8)
@pytest.mark.parametrize("seed", range(16))
def test_watches_agree_with_a_dict_under_faults(seed: int, monkeypatch) -> None:
    rng = random.Random(seed)
    is_compacted = seed < 8
    monkeypatch.setattr(watch_module, "MAX_UNREAD_BYTES", rng.choice([1_000, 10**8]))
    options = {"batch": rng.choice([1, 8]), "snapshot_every": 7 if is_compacted else 10_000}
    with new_cluster(ClusterConfig(leaders=3, acceptors=3, **options)) as cluster:
        cluster.faults.set_everywhere(LinkFaults(loss=0.1, duplicate=0.1))
        model = Model(cluster, rng)
        for _ in range(4):
            model.write(10)
            model.watch()
            model.write(20)
            until(lambda: cluster.unanswered < 15)
            victim = rng.choice([*primaries(cluster) * 3, *cluster.nodes])
            cluster.crash(victim, rng.choice(["crash", "power cut"]))
            model.write(10)
            until(lambda: not cluster.unanswered)
            cluster.recover(victim)
        model.check(cluster.stop, may_merge=is_compacted)
    assert cluster.violation is None
