"""Old checkpoints are packed or dropped, and a packed one works like the original."""

import gc
import os
import threading
import weakref
from itertools import pairwise
from types import SimpleNamespace

import pytest

from paxos_engine import SafetyChecker
from paxos_engine.checks.run_state import NetworkState, RunState
from paxos_engine.journal.checkpoints import (
    ACTIVE_INTERVAL,
    EXTRAS_PER_GAP,
    MAX_EXTRAS,
    MIN_COUNT,
    PACKED_SPACING_RATIO,
    PackedCheckpoints,
)
from paxos_engine.journal.replay import JournalReplay
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.trace.store import spill
from paxos_engine.trace.store.packed import Packable, Shared
from paxos_engine.trace.store.quota import QUOTA
from tests.journal.journaled_runs import simulate


def filled(count: int, keep: int = -1, destinations=()) -> PackedCheckpoints[Packable[int]]:
    checkpoints = PackedCheckpoints[Packable[int]](1, 2, 0)
    checkpoints.keep = keep
    checkpoints.destinations = destinations
    for place in range(count):
        checkpoints.add(place, Packable(place))
        checkpoints.wait()
    return checkpoints


def test_all_but_the_newest_are_packed_or_dropped() -> None:
    gap = PACKED_SPACING_RATIO
    found = [
        (at, checkpoint.load(), checkpoint.is_packed) for at, checkpoint in filled(2 * gap + 5)
    ]
    old = (0, gap, 2 * gap)
    new = (2 * gap + 3, 2 * gap + 4)
    assert found == [(at, at, at in old) for at in (*old, *new)]


@pytest.mark.parametrize(
    ("places_per_interval", "gap"), [(32, 32), (PACKED_SPACING_RATIO / 2, PACKED_SPACING_RATIO)]
)
def test_keys_make_packed_checkpoints_rarer_only_in_a_fast_run(
    monkeypatch: pytest.MonkeyPatch, places_per_interval: float, gap: int
) -> None:
    clock = SimpleNamespace(monotonic=lambda: place * ACTIVE_INTERVAL / places_per_interval)
    monkeypatch.setattr("paxos_engine.journal.checkpoints.time", clock)
    checkpoints = PackedCheckpoints[Packable[int]](1, 2, 0)
    checkpoints.is_user_active = lambda: True
    for place in range(2 * gap + 5):
        checkpoints.add(place, Packable(place))
        checkpoints.wait()
    assert [at for at, checkpoint in checkpoints if checkpoint.is_packed] == [0, gap, 2 * gap]


def packed_places(checkpoints) -> list[int]:
    return [at for at, checkpoint in checkpoints if checkpoint.is_packed]


def test_old_checkpoints_stay_evenly_spaced_with_one_more_at_each_destination() -> None:
    regular = range(0, 398, PACKED_SPACING_RATIO)
    assert packed_places(filled(400, destinations=[3, 5, 99])) == sorted([*regular, 3, 5, 99])


def test_endless_destinations_get_only_a_few_checkpoints() -> None:
    regular = 400 // PACKED_SPACING_RATIO
    packed = packed_places(filled(400, destinations=range(400)))
    assert len(packed) <= regular * (1 + EXTRAS_PER_GAP) + MAX_EXTRAS


def test_a_full_file_makes_checkpoints_sparser_over_the_whole_run(monkeypatch) -> None:
    monkeypatch.setattr(spill, "_open_files", {})
    QUOTA.total_bytes = 40 * spill.CHUNK_BYTES
    checkpoints = filled(800, keep=3, destinations=[301])
    places = packed_places(checkpoints)
    (file,) = spill._open_files.values()
    assert os.fstat(file.descriptor).st_size == QUOTA.checkpoint_bytes
    assert len(places) == QUOTA.checkpoint_bytes // spill.CHUNK_BYTES
    assert {0, 3, 301} <= set(places)
    assert max(later - earlier for earlier, later in pairwise(places)) <= 2 * 800 / len(places)
    assert all(checkpoint.load() == at for at, checkpoint in checkpoints)


def test_without_any_room_a_few_checkpoints_stay_in_memory(monkeypatch) -> None:
    monkeypatch.setattr(spill, "_open_files", {})
    QUOTA.total_bytes = 0
    checkpoints = filled(400)
    assert len(packed_places(checkpoints)) == MIN_COUNT
    assert all(checkpoint.load() == at for at, checkpoint in checkpoints)


def test_code_and_shared_objects_keep_their_identity() -> None:
    value = [Shared(), lambda: None, type("Local", (), {}), ["data"]]
    packable = Packable(value)
    packable.pack()
    assert packable.load() == value
    assert [new is old for new, old in zip(packable.load(), value, strict=True)].index(False) == 3


def test_a_checkpoint_that_cannot_be_packed_is_logged_and_stays(
    caplog: pytest.LogCaptureFixture,
) -> None:
    checkpoints = PackedCheckpoints[Packable[object]](1, 0, 0)
    lock = threading.Lock()
    checkpoints.add(0, Packable(lock))
    checkpoints.wait()
    assert dict(checkpoints)[0].load() is lock
    assert "could not be packed" in caplog.text


def test_packed_nodes_and_checkers_continue_as_the_run_did() -> None:
    entries, past = simulate(generate_plan(2))
    replay = past.replay_from(0)
    starts = next(s for e in replay if e.seq > 300 and (s := replay.checkpoint()))
    seen = entries[: replay.seq + 1]
    rest = entries[replay.seq + 1 :]
    state = RunState(SafetyChecker.of(entries[0].event), NetworkState())
    state.network.observe_all(seen)
    assert not any([*map(state.checker.observe, seen)])
    packable = Packable((starts, state))
    packable.pack()
    nodes, (checker, network) = packable.load()
    assert [*JournalReplay(past, nodes)] == rest
    assert network == state.network
    assert not any([*map(checker.observe, rest)])
    assert checker.checked
    assert checker.agreed > state.checker.agreed


@pytest.mark.parametrize("name", ["L1", "A1", "C1"])
def test_copies_of_nodes_and_checkers_are_freed_without_the_collector(name: str) -> None:
    protocol = ProtocolConfig()
    gc.disable()
    try:
        packable = Packable(ReplayNode(name, RunConfig(protocol)).copy())
        copies = [packable.load().role, SafetyChecker(protocol.quorums).copy().agreement]
        references = [*map(weakref.ref, copies)]
        del copies
        packable.pack()
        assert [reference() for reference in references] == [None, None]
    finally:
        gc.enable()


def test_packing_yields_to_the_ui_between_its_pieces() -> None:
    waits: list[None] = []
    checkpoints = PackedCheckpoints(1, 0, 1)
    checkpoints.yield_cpu = lambda: waits.append(None)
    checkpoints.add(0, Packable([str(number) for number in range(100_000)]))
    checkpoints.wait()
    assert len(waits) > 5


def test_packing_yields_to_the_ui_between_objects_that_fill_less_than_a_piece() -> None:
    waits: list[None] = []
    Packable([NetworkState() for _ in range(50)]).pack(lambda: waits.append(None))
    assert len(waits) >= 50
