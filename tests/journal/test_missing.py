"""`Past` marks what it does not have, and never invents it."""

import errno
import json
from pathlib import Path

import pytest

from paxos_engine import Hole, JournalError, Skipped, read_past, read_trace
from paxos_engine.journal import past as past_module
from paxos_engine.journal.blocks import without_sentences
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.leading import election
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.trace.store.block_store import BlockStore
from tests.journal.journaled_runs import simulate, without_turns
from tests.journal.released_recording import LINES, RECORDING, saved

TURNS = [at for at, line in enumerate(LINES) if b'"event": "turns"' in line]
CACHED = 10


@pytest.fixture(autouse=True)
def _small_cache(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(past_module, "CACHED_ENTRIES", CACHED)


@pytest.mark.parametrize("lost", [0, 2])
def test_a_failed_write_leaves_a_marked_hole(
    monkeypatch: pytest.MonkeyPatch, lost: int, caplog: pytest.LogCaptureFixture
) -> None:
    write = BlockStore._write

    def full_once(store: BlockStore, block: bytes) -> object:
        if len(store) == lost:
            raise OSError(errno.ENOSPC, "No space left on device")
        return write(store, block)

    monkeypatch.setattr(BlockStore, "_write", full_once)
    entries, past = simulate(generate_plan(1))
    found = [*past.entries(0, past.newest)]
    assert caplog.text.count("in full_once") == 1
    (hole,) = [entry for entry in found if isinstance(entry.event, Skipped)]
    assert found == [*entries[: hole.seq], hole, *entries[-CACHED:]]
    assert hole.event == Skipped(len(entries) - CACHED - hole.seq)
    view = past.view(past.newest)
    assert view.skipped
    assert view.leaders
    with pytest.raises(Hole, match="No space left"):
        past.roles(past.newest)


def facts(entries):
    """Return the entries without their sentences, which a replay words as today's nodes do."""
    return [(e.seq, e.t, e.node, without_sentences(e.event)) for e in without_turns(entries)]


def test_after_the_last_turns_there_are_events_but_no_roles(tmp_path: Path) -> None:
    path = saved(tmp_path, LINES[: max(at for at, line in enumerate(LINES) if b"applied" in line)])
    past = read_past(path)
    with pytest.raises(Hole, match="do not reach"):
        past.roles(past.newest)
    assert facts(past.entries(0, past.newest)) == facts(read_trace(path))
    assert past.view(past.newest + 5).skipped == 5


def test_a_missing_turns_line_is_a_hole_and_not_blamed_on_the_version(tmp_path: Path) -> None:
    past = read_past(saved(tmp_path, LINES[: TURNS[1]] + LINES[TURNS[1] + 1 :]))
    with pytest.raises(Hole, match="missing"):
        past.roles(past.newest)
    assert past.view(past.newest).skipped == 1


def test_damage_is_named(tmp_path: Path) -> None:
    with pytest.raises(JournalError, match="damaged at line 2"):
        read_past(saved(tmp_path, [LINES[0], b"{\n"]))
    past = read_past(saved(tmp_path, [*LINES[: TURNS[0] + 1], b"{\n"]))
    with pytest.raises(Hole, match="damaged at line"):
        past.roles(past.newest + 1)


def test_another_version_is_named_and_the_events_stay_readable(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(election, "FIRST_CLAIM", election.FIRST_CLAIM * 50)
    past = read_past(RECORDING)
    with pytest.raises(JournalError, match="another version"):
        past.roles(past.newest)
    assert facts(past.entries(0, past.newest)) == facts(read_trace(RECORDING))


def test_fields_that_an_older_recording_lacks_get_their_defaults() -> None:
    setting = RunConfig(ProtocolConfig(leaders=3))
    plain = json.loads(json.dumps(setting.to_plain()))
    del plain["allow_empty"], plain["shape"]["phase2"], plain["shape"]["timing"]
    assert RunConfig.from_plain(plain) == setting
