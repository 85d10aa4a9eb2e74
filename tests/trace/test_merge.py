"""Simulated runs are split into one stream per node, disturbed, merged again and checked."""

import functools
import math
import random
from collections import Counter, defaultdict
from collections.abc import Sequence
from itertools import pairwise

import pytest

from paxos_engine.checks.linearizability import ClientHistory
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.distributed.events.merge import MAX_WAIT, CausalMerge
from paxos_engine.distributed.events.msgpack_codec import TimedEvent
from paxos_engine.ladder.fold import Ladder
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.messages import Heartbeat
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.trace.store.archive import EntryArchive
from paxos_engine.trace.view.cluster import ClusterView
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.why.simulated import SimulatedCluster
from tests.work_budget import seeds

HEADER = ev.Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {})

Streams = dict[str, list[TimedEvent]]


@functools.lru_cache(4)
def stormy_run(seed: int) -> list[ev.Entry]:
    """Simulate two clients through losses, duplicates, slow disks and power cuts."""
    rng = random.Random(seed)
    cluster = SimulatedCluster(ProtocolConfig(leaders=2, acceptors=3, clients=2), seed)
    cluster.network(loss=0.1, duplicate=0.1)
    cluster.slow_disks(0.02)
    for _ in range(6):
        for client in ("C1", "C2"):
            cluster.world.submit(client, rng.choice(["incr x", "get x"]))
        cluster.run(rng.uniform(0, 0.05))
        victim = rng.choice([*HEADER.acceptors, *HEADER.leaders])
        cluster.inject(rng.choice(["power cut", "power cut", "fail"]), victim)
        cluster.run(rng.uniform(0, 0.6))
        cluster.inject("recover", victim)
    assert cluster.is_answered(30)
    return cluster.entries


def split(entries: Sequence[ev.Entry], rng: random.Random) -> Streams:
    """Return what each process would have written, by clocks that are skewed or random."""
    skew, jitter = rng.choice([(0.001, 0), (5, 0), (0, 0.1), (0, 1000)])
    offsets = defaultdict(lambda: rng.uniform(-skew, skew))
    streams: Streams = defaultdict(list)
    for entry in entries:
        event = entry.event
        writer = entry.node
        is_dropped = isinstance(event, ev.Lost) and event.reason not in ("failed", "crashed")
        if is_dropped or isinstance(event, ev.Delayed | ev.Duplicated):
            writer = event.from_
        if writer[0] in "LAC" and not isinstance(event, ev.ValueChosen):
            t = entry.t + offsets[writer] + rng.uniform(0, jitter)
            streams[writer].append((t, entry.node, event))
    return streams


def merged(header: ev.Entry, streams: Streams, rng: random.Random) -> list[ev.Entry]:
    """Merge streams that arrive in random pieces, in a random order."""
    merge = CausalMerge(header.event, streams)
    entries = [header]
    left = dict(streams)
    for name in streams:
        merge.feed(name, [], 1e9)  # nothing waits for a late stream, except by causality
    while left:
        name = rng.choice(sorted(left))
        size = rng.choice([1, 10, 300])
        events = left.pop(name)
        merge.feed(name, events[:size], 1e9)
        if events[size:]:
            left[name] = events[size:]
        entries += merge.drain(rng.choice([5, 1000]))
    entries += merge.drain()
    assert not any(map(merge.queued, streams))
    assert all(a.seq < b.seq and a.t <= b.t for a, b in pairwise(entries))
    return entries


def check(entries: Sequence[ev.Entry]) -> SafetyChecker:
    checker = SafetyChecker.of(entries[0].event)
    for entry in entries:
        checker.observe(entry)
    return checker


@pytest.mark.slow
@seeds(12, many=300)
def test_any_order_and_any_clocks_give_a_complete_safe_trace(seeds: range) -> None:
    for seed in seeds:
        print("seed", seed)  # shown if it fails
        run = stormy_run(seed // 3)
        rng = random.Random(seed)
        entries = merged(run[0], split(run, rng), rng)
        checker = check(entries)
        history = ClientHistory()
        for entry in entries:
            history.observe(entry)
        assert (checker.violation, checker.unchecked, history.check()) == (None, "", None)
        lacking = Counter(e.event.name for e in run)
        lacking.subtract(e.event.name for e in entries)
        assert {name for name, count in lacking.items() if count} == {"faults_changed"}


@pytest.mark.slow
@seeds(12, many=300)
def test_holes_and_late_starts_are_not_checked_but_never_unsafe(seeds: range) -> None:
    for seed in seeds:
        print("seed", seed)  # shown if it fails
        run = stormy_run(seed // 3)
        rng = random.Random(seed)
        streams = split(run, rng)
        for name in rng.choices(sorted(streams), k=rng.choice([1, 4, 30])):
            events = streams[name]
            length = rng.choice([1, 5, 50, 5000])
            first = rng.choice([0, *rng.choices(range(len(events)), k=2)])
            events[first : first + length] = [(events[first][0], "trace", ev.Skipped(length))]
        entries = merged(run[0], streams, rng)
        checker = check(entries)
        view = ClusterView()
        ladder = Ladder()
        for entry in entries:
            view.apply(entry)
            ladder.apply(entry)
        assert checker.violation is None
        assert checker.unchecked
        assert view.skipped
        assert not [row for row in ladder.rows if row.wrong or row.second]


@pytest.mark.slow
@pytest.mark.parametrize("is_late", [False, True])
def test_two_chosen_values_are_found_in_any_order_and_after_a_late_start(is_late: bool) -> None:
    rule = SafetyChecker.INVARIANTS[0].name
    names = [name for name, scenario in BUNDLED_SCENARIOS.items() if scenario.wrong_rule][:8]
    runs = [played(name, wrong=True).entries for name in names]
    runs = [run for run in runs if rule in {found.rule for found in check(run).violations}]
    assert len(runs) >= 3
    for seed, run in enumerate(runs * 3):
        rng = random.Random(seed)
        streams = split(run, rng)
        for events in streams.values() if is_late else ():
            events.insert(0, (0, "trace", ev.Skipped(9)))
        assert rule in {found.rule for found in check(merged(run[0], streams, rng)).violations}


@pytest.mark.parametrize("is_announced", [True, False])
def test_a_vote_that_a_missed_power_cut_took_back_does_not_count(is_announced: bool) -> None:
    checker = SafetyChecker.of(HEADER)

    def vote(node: str, round_: int, *, synced: bool = True) -> None:
        value = Command("C1", round_, "x")
        accepted = ev.AcceptedValue(1, ProposalNumber(round_, 1), value, 1)
        for event in [accepted, ev.Synced(1, 1, 1)][: 1 + synced]:
            checker.observe(ev.Entry(checker.events, 0, node, event))

    checker.miss("a late start")
    vote("A1", 1)
    vote("A2", 1, synced=False)
    if is_announced:
        checker.observe(ev.Entry(checker.events, 0, "trace", ev.Skipped(2)))
    else:
        checker.miss("two lines are missing")
    vote("A2", 2)
    vote("A3", 2)
    assert (checker.violation, checker.agreed) == (None, 1)


def names(entries: Sequence[ev.Entry]) -> list[str]:
    return [entry.event.name for entry in entries]


def test_an_event_waits_until_the_other_nodes_are_read_that_far() -> None:
    merge = CausalMerge(HEADER, ["A1", "A2"])
    merge.feed("A1", [(5.0, "A1", ev.Failed())], 6.0)
    merge.feed("A2", [], 3.0)
    assert merge.drain() == []
    merge.feed("A2", [(4.0, "A2", ev.Paused())], 6.0)
    assert [(entry.t, entry.node) for entry in merge.drain()] == [(0, "A2"), (1, "A1")]


def test_a_sender_that_writes_nothing_holds_up_the_trace_only_briefly() -> None:
    merge = CausalMerge(HEADER, ["L1", "A1"])
    merge.feed("A1", [(0, "A1", ev.Delivered("L1.1", "L1"))], math.inf)
    merge.feed("L1", [], 1)
    assert merge.drain() == []
    merge.feed("L1", [], 1 + MAX_WAIT)
    assert names(merge.drain()) == ["skipped", "delivered"]


def test_message_numbers_may_wrap_around() -> None:
    merge = CausalMerge(HEADER, ["L1", "A1"])
    beat = Heartbeat(ProposalNumber(1, 1), 0)
    sends = [(t, "L1", ev.Sent(f"L1.{n}", "A1", beat, 0)) for t, n in [(0, 2**48 - 9), (2, 1)]]
    merge.feed("L1", sends, 9)
    merge.feed("A1", [(1, "A1", ev.Delivered("L1.1", "L1"))], 9)
    assert names(merge.drain()) == ["sent", "sent", "delivered"]


def test_a_fault_plan_is_announced_once_although_every_node_reports_it() -> None:
    merge = CausalMerge(HEADER, ["A1", "A2"])
    plans = [ev.FaultsChanged({"profile": name}, name) for name in ("lossy", "hostile")]
    for t, node in enumerate(["A1", "A2"]):
        merge.feed(node, [(t, "network", plan) for plan in plans], 9)
    assert [entry.event for entry in merge.drain()] == plans


def test_leaders_that_disagree_on_who_is_written_off_end_the_checking() -> None:
    merge = CausalMerge(HEADER, ["L1"])
    lists = [("L2",), ("L2",), ()]
    merge.feed("L1", [(0, "cluster", ev.WrittenOff(leaders, "")) for leaders in lists], 9)
    assert names(merge.drain()) == ["written_off", "skipped", "written_off"]


def test_a_broken_node_keeps_its_reason_when_its_process_ends() -> None:
    merge = CausalMerge(HEADER, ["A1"])
    broken = ev.Crashed("disk: full", "everything in memory")
    merge.feed("A1", [(0, "A1", broken), (0, "A1", ev.Crashed.by_exit("stopped"))], 9)
    assert [entry.event for entry in merge.drain()] == [broken]
    merge.feed("A1", [(1, "A1", wipe := ev.Crashed("wipe", "its memory and its disk"))], 9)
    assert [entry.event for entry in merge.drain()] == [wipe]


@pytest.mark.parametrize("max_bytes", [0, 2**20])
def test_the_archive_returns_a_merged_trace_or_says_what_it_has_dropped(
    max_bytes: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_engine.trace.store.archive.BLOCK_ENTRIES", 100)
    run = stormy_run(0)
    rng = random.Random(0)
    streams = split(run, rng)
    streams["A1"].insert(9, (0, "trace", ev.Skipped(70)))
    entries = merged(run[0], streams, rng)[1:]
    entries = entries[: (len(entries) - 5) // 100 * 100 + 5]  # five are in no block yet
    archive = EntryArchive(max_bytes)
    archive.extend(entries[:-5])
    archive.extend(entries[-5:])
    found = [*archive.entries(3, entries[-2].seq)]
    dropped = ev.Entry(3, entries[-5].t, "trace", ev.Skipped(entries[-5].seq - 3))
    assert found == (entries[2:-1] if max_bytes else [dropped, *entries[-5:-1]])


def test_after_a_hole_the_ladder_does_not_rely_on_what_it_saw_before() -> None:
    ladder = Ladder()
    number = ProposalNumber(1, 2)
    before = [("cluster", HEADER), ("A1", ev.Failed()), ("L1", ev.HeartbeatHeard(number, "L2"))]
    after = [("trace", ev.Skipped(1)), ("L1", ev.Suspected(number, ""))]
    for seq, (node, event) in enumerate(before + after):
        ladder.apply(ev.Entry(seq, seq, node, event))
    row = ladder.rows[-1]
    assert (row.setting.down, row.why) == (frozenset(), "it hears no other leader")
