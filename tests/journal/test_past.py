"""`Past`: the events, the view and the node states at any point of a run."""

from pathlib import Path

import pytest

from paxos_engine import ClusterConfig, ClusterView, Entry, JournalError, read_past, read_trace
from paxos_engine.journal import past as module
from paxos_engine.journal.input_queue import InputQueue
from paxos_engine.journal.past import Past
from paxos_engine.journal.replay import Hole
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.node.inputs import Turn
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Failed, Skipped
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.runtime import journal_writer
from paxos_engine.simulation.exhaustive.rolestate import frozen
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.trace.recording.json_codec import to_line
from tests.journal.journaled_runs import JOURNAL_BYTES, run, simulate, without_turns
from tests.runtime.driving import new_cluster, submit_all
from tests.virtual_time import VirtualTime


@pytest.fixture(scope="module")
def real() -> tuple[list[Entry], Past]:
    """Return the trace and the journal of a real run with faults."""
    return run(ClusterConfig(profile="lossy", past_bytes=JOURNAL_BYTES, seed=5), 110)


@pytest.fixture(autouse=True)
def _nothing_at_hand(monkeypatch: pytest.MonkeyPatch) -> None:
    """Disable the entry cache, so that every read replays the journal."""
    monkeypatch.setattr(module, "CACHED_ENTRIES", 0)


def lines(entries: list[Entry]) -> list[bytes]:
    return [to_line(entry) for entry in entries]


def test_any_range_of_entries_can_be_replayed(real: tuple[list[Entry], Past]) -> None:
    entries, past = real
    past._cache.clear()
    last = entries[-1].seq
    for first, end in ((0, 40), (last // 3, last // 3 + 50), (last - 30, last), (last, last + 9)):
        assert lines([*past.entries(first, end)]) == lines(entries[first : end + 1])


def test_the_newest_entries_are_read_without_replay(real: tuple[list[Entry], Past]) -> None:
    entries, past = real
    past._cache.extend(entries[-100:])
    assert [*past.entries(entries[-50].seq, entries[-1].seq)] == entries[-50:]
    past._cache.clear()


def test_the_view_of_a_moment_is_what_a_reader_would_have_had_then(
    real: tuple[list[Entry], Past],
) -> None:
    entries, past = real
    live = ClusterView()
    at = len(entries) // 2
    for entry in entries[: at + 1]:
        live.apply(entry)
    found = past.view(entries[at].seq)
    assert found.nodes == live.nodes
    assert (found.now, found.chosen_count, found.answered) == (
        *(live.now, live.chosen_count, live.answered),
    )


@pytest.mark.slow
def test_a_role_of_the_past_is_what_it_was() -> None:
    for seed in range(3):
        plan = generate_plan(seed)
        entries, past = simulate(plan)
        early = past.roles(entries[len(entries) // 2].seq)
        late = past.roles(entries[-1].seq)
        assert set(early) == {*plan.shape.leader_names, *plan.shape.acceptor_names} | {
            *plan.shape.client_names
        }
        for name, role in late.items():
            if isinstance(role, PaxosLeader):
                before = early[name]
                assert isinstance(before, PaxosLeader)
                assert before.log.applied_up_to <= role.log.applied_up_to


def test_roles_go_on_from_a_moment_without_touching_the_past() -> None:
    entries, past = simulate(generate_plan(1))
    seq = entries[len(entries) // 2].seq
    first = past.roles(seq)
    before = {name: frozen(role) for name, role in first.items()}
    for role in first.values():
        for _ in range(20):
            role.tick(entries[-1].t + 100.0)
    assert {name: frozen(role) for name, role in past.roles(seq).items()} == before


@pytest.mark.slow
def test_a_full_journal_drops_its_oldest_part_and_reports_its_new_start(
    monkeypatch: pytest.MonkeyPatch, virtual_time: VirtualTime
) -> None:
    for part in (journal_writer, module):
        monkeypatch.setattr(part, "CHECKPOINT_SPACING", 256)
    # Copies are left, however busy the machine is.
    monkeypatch.setattr(journal_writer, "CHECKPOINT_TIME_RATIO", 0)
    cluster = new_cluster(ClusterConfig(past_bytes=20_000, seed=2))
    reader = cluster.trace.reader()
    past = cluster.past
    with cluster:
        while not past._blocks.first:
            submit_all(cluster, ["value"] * 10)
            virtual_time.sleep(0.1)
    entries = reader.drain()
    assert 0 < past.oldest < entries[-1].seq
    kept = [*past.entries(past.oldest, entries[-1].seq)]
    assert lines(kept) == lines([entry for entry in entries if entry.seq >= past.oldest])


def test_input_queue_overflow_is_reported_as_a_gap() -> None:
    run_config = RunConfig(ProtocolConfig(leaders=1, acceptors=1), "simulated", None)
    past = Past(run_config, JOURNAL_BYTES)
    queue = InputQueue(run_config.nodes, max_items=1)
    write = queue.writer("A1")
    for _ in range(3):
        write(Turn(0.0))
    past.take(queue.drain(), [Entry(n, 0.0, "A1", Failed()) for n in range(4)])
    past._cache.clear()
    (missing,) = past.entries(0, 3)
    assert missing.event == Skipped(4)
    with pytest.raises(Hole):
        past.roles(3)


def test_a_recording_carries_the_nodes_and_an_older_one_says_that_it_does_not(
    tmp_path: Path,
) -> None:
    path = tmp_path / "run.jsonl.gz"
    entries, _ = run(ClusterConfig(record=path, past_bytes=JOURNAL_BYTES, seed=3), 60)
    past = read_past(path)
    past._cache.clear()
    assert lines(without_turns(past.entries(0, entries[-1].seq))) == lines(without_turns(entries))
    roles = past.roles(entries[-1].seq)
    assert isinstance(roles["L1"], PaxosLeader)
    assert roles["L1"].log.applied_up_to >= 60

    old = Path(__file__).parent.parent / "tui" / "traces" / "fresh.jsonl"
    for name in (old, str(old)):  # text is a path, too
        with pytest.raises(JournalError, match="earlier version"):
            read_past(name)


def test_a_diverging_replay_is_detected(tmp_path: Path) -> None:
    path = tmp_path / "run.jsonl"
    other = tmp_path / "other.jsonl"
    run(ClusterConfig(record=path, past_bytes=JOURNAL_BYTES), 20)
    text = path.read_text(encoding="utf-8")
    other.write_text(text.replace('"reason": "takeover"', '"reason": "whim"'), encoding="utf-8")
    past = read_past(other)
    with pytest.raises(JournalError, match=r"another version.*does something else"):
        past.roles(sum(1 for _ in read_trace(other)) - 1)
