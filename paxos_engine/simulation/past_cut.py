"""Rebuilds the state of a live or recorded run at one entry, by replaying its journal."""

import math
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import cache
from itertools import islice
from typing import Final, NamedTuple

from paxos_engine.checks.run_state import NetworkState, RunState
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.journal.codec import JournalError
from paxos_engine.journal.durable import durable_records
from paxos_engine.journal.past import MAX_WRITER_LAG, Past
from paxos_engine.journal.replay import Hole, InputPosition, JournalReplay
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.progress import CHUNK, Progress
from paxos_engine.roles.assembly.clone import CopyRefused
from paxos_engine.roles.events import Entry, Header, Skipped
from paxos_engine.simulation.cut import LabError, RunCut
from paxos_engine.simulation.disk import SimulatedDisk
from paxos_engine.simulation.nodes import NodeState, SkewedClock
from paxos_engine.trace.recording.json_codec import TIME_DECIMALS

LONG_REPLAY: Final = 10_000
"""Entries between the checkpoints that a long replay leaves for the next cut."""


class PastCut(NamedTuple):
    """A run's rebuilt state, and how far each node's inputs were replayed to reach it."""

    cut: RunCut
    positions: Sequence[InputPosition]


def cut_past(past: Past, at: int, progress: Progress) -> PastCut:
    """Rebuild the run's state at the first entry from `at` on that leaves no turn unfinished.

    Raises:
        LabError: the run cannot be continued there.
    """
    with _refusing():
        replay, state = _replay_when_written(past, at, progress)
        if not replay.is_between_turns:  # the journal ends within a turn
            replay, state = _replay_to(past, _last_complete(past, at), progress)
        elif replay.seq < at:
            raise Hole(past.error or f"the recorded inputs end at event {replay.seq:,}")
        if past.ends_at(replay.seq):
            replay.apply_silent_inputs()
        nodes = {
            node.role.name: _node_state(past, index, replay)
            for index, node in enumerate(replay.nodes)
        }
    # Recordings round times. A live run and its recording must continue from the same one.
    now = (math.floor(round(replay.now, TIME_DECIMALS) * 1000) + 1) / 1000
    network = state.network
    in_flight = state.network.in_flight()
    # A shrunk run, or a path of the exhaustive search, lists its deliveries and has no fault plan.
    faults = network.faults or FaultPlan(_header_of(past).seed).to_dict()
    cut = RunCut(
        past.run_config.shape,
        replay.seq,
        now,
        nodes,
        in_flight,
        faults,
        network.written_off,
        state.checker,
        in_flight,
    )
    return PastCut(cut, replay.positions)


def with_uncopied_nodes(past: Past, cut: RunCut, positions: Sequence[InputPosition]) -> RunCut:
    """Return `cut` with new nodes, which have got all inputs up to `positions` themselves."""
    nodes = {}
    for index, name in enumerate(past.run_config.nodes):
        node = ReplayNode(name, past.run_config)
        last_block, count = positions[index]
        for block in range(last_block + 1):
            inputs = [item for receiver, item in past.read(block)[0] if receiver == index]
            for item in inputs[: count if block == last_block else None]:
                node.apply(item)
        nodes[name] = cut.nodes[name]._replace(node=node.node)
    return replace(cut, nodes=nodes)


def network_at(past: Past, at: int, progress: Progress) -> tuple[int, NetworkState]:
    """Return `at`, or the earlier entry at which the inputs end, and the network's state there.

    Raises:
        LabError: there is a hole before that entry.
    """
    seq, state = _state_before(past, at)
    if past.ends_at(at):  # a recording: replay it once, and leave checkpoints for the cut
        with _refusing():
            replay, state = _replay_to(past, at, progress)
        return min(at, replay.seq), state.network
    network = state.network.copy()
    for chunk in _chunks(past.entries(seq + 1, at)):
        network.observe_all(chunk)
        progress(chunk[-1].seq - seq, at - seq)
    return at, network


@contextmanager
def _refusing() -> Iterator[None]:
    try:
        yield
    except (Hole, JournalError, CopyRefused) as error:
        raise LabError(f"this moment cannot be continued: {error}") from error


def _replay_to(past: Past, at: int, progress: Progress) -> tuple[JournalReplay, RunState]:
    first, checkpoint = _state_before(past, at)
    state = checkpoint.copy()
    replay = past.replay_from(at)
    replay.stop_at = at
    begin = min(first, replay.seq)
    saved = begin
    for entries in (past.entries(first + 1, replay.seq), _leaving_checkpoints(past, replay)):
        for chunk in _chunks(entries):
            new = [entry for entry in chunk if entry.seq > first]
            state.network.observe_all(new)
            for entry in new:
                state.checker.observe(entry)
            if new and new[-1].seq >= saved + LONG_REPLAY:
                saved = new[-1].seq
                past.add_state(saved, state.copy())
            progress(min(chunk[-1].seq, at) - begin, at - begin)
    return replay, state


def _leaving_checkpoints(past: Past, replay: JournalReplay) -> Iterator[Entry]:
    due = replay.seq + LONG_REPLAY
    for entry in replay:
        yield entry
        if entry.seq >= due and (starts := replay.checkpoint()):
            past.add_start(starts)
            due = entry.seq + LONG_REPLAY


def _replay_when_written(past: Past, at: int, progress: Progress) -> tuple[JournalReplay, RunState]:
    """Like `_replay_to`, but wait for inputs: a live journal gets them only after their events."""
    deadline = time.monotonic() + MAX_WRITER_LAG
    while True:
        newest = past.newest
        replay, state = _replay_to(past, at, progress)
        is_late = replay.is_between_turns and replay.seq < at <= newest and not past.error
        if not (is_late and time.monotonic() < deadline and past.wait_for(newest + 1)):
            return replay, state


def _last_complete(past: Past, at: int) -> int:
    """Return the last entry before `at` after which no node is within a turn."""
    replay = past.replay_from(max(past.oldest, at - CHUNK))
    replay.stop_at = at
    complete = [entry.seq for entry in replay if replay.is_between_turns]
    if not complete:
        raise Hole("the record ends while a node is still at work")
    return complete[-1]


def _state_before(past: Past, at: int) -> tuple[int, RunState]:
    if found := past.state_before(at):
        return found
    return -1, RunState(SafetyChecker.of(_header_of(past)), NetworkState())


def _header_of(past: Past) -> Header:
    assert past.header is not None
    assert isinstance(past.header.event, Header)
    return past.header.event


def _chunks(entries: Iterator[Entry]) -> Iterator[list[Entry]]:
    while chunk := list(islice(entries, CHUNK)):
        if hole := next((entry for entry in chunk if type(entry.event) is Skipped), None):
            raise LabError(
                f"this moment cannot be continued: events from {hole.seq:,} on are missing"
            )
        yield chunk


def _node_state(past: Past, index: int, replay: JournalReplay) -> NodeState:
    node = replay.nodes[index]
    clock_offset = replay.clock_offsets[index]
    load = cache(durable_records(past, index, node, replay.seq))
    disk = SimulatedDisk.continuing(node.role.name, node.node.disk, load)
    is_simulated = past.run_config.coalesce_bytes is None  # real nodes share one clock
    clock = SkewedClock(offset=round(clock_offset, 3) if is_simulated else 0.0)
    return NodeState(node.node, disk, node.next_id, clock)
