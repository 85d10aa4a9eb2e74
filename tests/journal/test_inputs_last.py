"""A recording that has its inputs last is read only as far as a moment needs."""

import gzip
import random
from concurrent.futures import CancelledError
from pathlib import Path

import pytest
from click.testing import CliRunner

from paxos_engine import ClusterConfig, read_past, read_trace, write_trace
from paxos_engine.journal.block_reader import BlockReader
from paxos_engine.journal.codec import compress_block, decode, decompress_block, encode
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.what_if import what_if
from paxos_engine.node.inputs import Turn
from paxos_engine.progress import ignore_progress
from paxos_engine.roles.events import Delivered, Entry, TurnsTaken, Violation
from paxos_engine.scenarios import origins
from paxos_engine.simulation import record_run
from paxos_engine.trace.recording.files import compressor
from paxos_engine.trace.recording.json_codec import from_line, to_line
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.turns_search import head_and_tail
from paxos_tui.cli import cli
from tests.file_reads import watch_reads
from tests.runtime.driving import new_cluster
from tests.virtual_time import current_runner

EARLY = 120
BLOCK_LINES = 50

SMALL_LIMITS = {
    "paxos_engine.journal.block_reader.CHUNK": BLOCK_LINES,
    "paxos_engine.journal.block_reader.SEARCH_PROGRESS_LINES": 400,
    "paxos_engine.journal.past.CACHED_ENTRIES": 0,
    "paxos_engine.simulation.past_cut.LONG_REPLAY": 200,
    "paxos_engine.simulation.past_cut.MAX_WRITER_LAG": 0,
    "paxos_engine.trace.recording.files.READ_BYTES": 512,
    "paxos_engine.trace.recording.turns_search.HEAD_LINES": BLOCK_LINES,
    "paxos_engine.trace.recording.turns_search.MAX_BLOCK_DISTANCE": 2_048,
    "paxos_engine.trace.recording.turns_search.PRECISION_BYTES": 256,
}
"""With these, a few thousand events behave like a long recording."""


def in_blocks(name):
    compress = compressor(Path(name)).compress
    return lambda lines: b"".join(
        compress(b"".join(lines[at : at + BLOCK_LINES])) for at in range(0, len(lines), BLOCK_LINES)
    )


SEEKABLE = {
    "plain": b"".join,
    "empty rows": lambda lines: b"\r\n".join([*lines, b"", b""]),
    "gzip": in_blocks("run.gz"),
    "zstd": in_blocks("run.zst"),
}
FORMS = SEEKABLE | {
    "one gzip block": lambda lines: gzip.compress(b"".join(lines)),
    "UTF-16": lambda lines: b"".join(lines).decode().encode("utf-16"),
}
SAVED = ["saved", "saved by 1.1"]
KINDS = [*SAVED, "simulated"]


def saved_past(folder: Path, record: Path | None) -> list[Entry]:
    config = ClusterConfig(acceptors=3, record=record, seed=1, past_bytes=1 << 24)
    with new_cluster(config) as cluster:
        for number in range(100):
            cluster.submit(f"set k {number}").result(30)
            current_runner().sleep(0.03)
        _, path = Lab.from_cluster(cluster).save(folder / "saved", overwrite=True)
    return list(read_trace(path))


def with_inputs_moved_last(entries: list[Entry]) -> list[Entry]:
    """Leave only the setting in each `turns` line, and begin the final ones with an empty one."""
    turns = [it.event for it in entries if isinstance(it.event, TurnsTaken)]
    empty = TurnsTaken(compress_block(encode([])), turns[0].setting)
    moved = [Entry(it.seq, it.t, it.node, empty) if it.event in turns else it for it in entries]
    for event in [empty, *(TurnsTaken(it.data) for it in turns)]:
        moved.append(Entry(len(moved), entries[-1].t, "cluster", event))
    return moved


@pytest.fixture(scope="module")
def runs(tmp_path_factory) -> dict[str, list[bytes]]:
    folder = tmp_path_factory.mktemp("runs")
    record_run(3, folder / "simulated", liveness=True)
    entries = {
        "saved": saved_past(folder, None),
        "saved by 1.1": with_inputs_moved_last(saved_past(folder, folder / "recorded")),
        "simulated": read_trace(folder / "simulated"),
    }
    return {kind: list(map(to_line, entries[kind])) for kind in KINDS}


@pytest.fixture(autouse=True)
def small_limits(monkeypatch, tmp_path) -> None:
    monkeypatch.chdir(tmp_path)
    for name, value in SMALL_LIMITS.items():
        monkeypatch.setattr(name, value)


@pytest.fixture
def bytes_read(monkeypatch) -> list[int]:
    sizes = []
    watch_reads(monkeypatch, lambda offset, data: sizes.append(len(data)))
    return sizes


def write(lines: list[bytes], form: str = "plain") -> Path:
    origins._last_recording.clear()
    Path("run").write_bytes(FORMS[form](lines))
    return Path("run")


def tail_start(lines: list[bytes]) -> int:
    return max(at for at, line in enumerate(lines) if b'"wrong_rules"' in line)


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("kind", KINDS)
def test_the_lab_decodes_neither_later_events_nor_later_lines_of_inputs(kind, form, runs):
    past = origins.recorded_past(write(runs[kind], form), EARLY)
    assert Lab.from_past(past, EARLY).begins >= EARLY
    assert past.newest <= EARLY + 2 * BLOCK_LINES
    if kind in SAVED:
        inputs, _ = past.read(0)
        assert len(inputs) < EARLY


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("kind", KINDS)
def test_play_and_what_if_do_not_decode_the_later_events(kind, runs, monkeypatch):
    monkeypatch.setattr("paxos_engine.lab.later_actions.MAX_SECONDS", 0.05)
    path = write(runs[kind])
    scenario, recording = Lab.from_recording(path, EARLY).save(Path("branch"))
    path.replace(recording)  # the branch now continues the whole run
    assert CliRunner().invoke(cli, ["play", str(scenario), "--headless"]).exit_code == 0
    (past,) = origins._last_recording.values()
    assert past.newest <= EARLY + 2 * BLOCK_LINES
    arrival = next(it for it in past.entries(60, EARLY) if isinstance(it.event, Delivered))
    what_if(past, arrival.event.message)
    assert past.newest <= 3 * EARLY


@pytest.mark.slow
@pytest.mark.parametrize("form", SEEKABLE)
@pytest.mark.parametrize("kind", KINDS)
def test_ten_times_as_many_events_cost_only_a_few_more_probes(kind, form, runs, bytes_read):
    lines = runs[kind]
    tail = tail_start(lines)
    costs = []
    for times in (1, 10):
        path = write(lines[:tail] * times + lines[tail:], form)
        bytes_read.clear()
        Lab.from_recording(path, EARLY)
        costs.append(sum(bytes_read))
    assert costs[1] - costs[0] < path.stat().st_size / 20


@pytest.mark.parametrize("form", ["plain", "zstd"])
def test_explain_finds_the_rules_of_a_simulated_run_without_reading_it(form, runs, bytes_read):
    *events, turns = runs["simulated"]
    for rules in (b"", b'"Wrong"'):
        named = turns.replace(b'"wrong_rules": [', b'"wrong_rules": [' + rules)
        path = write([*events * 5, named], form)
        bytes_read.clear()
        result = CliRunner().invoke(cli, ["explain", "run", "--instance", "1", "--at", "900"])
        assert ("right rules" in " ".join(result.output.split())) == bool(rules), result.output
        assert sum(bytes_read) < path.stat().st_size / 3


@pytest.mark.quick_one_in(7)
@pytest.mark.parametrize("seed", range(40))
def test_the_search_never_passes_the_first_inputs(seed, runs):
    rng = random.Random(seed)
    lines = runs[rng.choice(KINDS)]
    start = tail_start(lines)
    tail = lines[start : rng.randint(start + 1, len(lines))]
    violation = to_line(Entry(len(lines), 9.0, "checker", Violation("agreement", (), "text")))
    ending = rng.choice([[], [violation], [violation, *[b"other output\n"] * 50]])
    path = write([*lines[: rng.randrange(1, 900)], *tail, *ending], rng.choice(list(FORMS)))
    found = [line for line in head_and_tail(PinnedFile(path)) if line.strip()]
    assert found[-len(tail + ending) :] == tail + ending


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_a_lab_is_the_same_as_without_reading_ahead(kind, runs, monkeypatch):
    rng = random.Random(kind)
    path = write(runs[kind])
    with monkeypatch.context() as patch:
        patch.setattr("paxos_engine.journal.block_reader.head_and_tail", lambda file: [])
        whole = read_past(path)
    for at in (rng.randrange(900), whole.last_event, rng.randrange(whole.last_event)):
        labs = [Lab.from_recording(path, at), Lab.from_past(whole, at)]
        for lab in labs:
            lab.do("run-on")
        assert labs[0].entries == labs[1].entries
        saved = [list(read_trace(lab.save(Path("again"), overwrite=True)[1])) for lab in labs]
        assert inputs_in(saved[0]) == inputs_in(saved[1])


@pytest.mark.quick_one_in(7)
@pytest.mark.parametrize("seed", range(30))
def test_each_input_is_read_once_and_in_order_wherever_its_line_stands(seed, runs):
    rng = random.Random(seed)
    lines = runs["saved"]
    entries = list(map(from_line, lines[:200]))
    at = rng.choice([BLOCK_LINES - 2, BLOCK_LINES + 1, rng.randrange(1, 200)])
    for line in lines[tail_start(lines) :][:8]:
        entries.insert(at, from_line(line))
        at += rng.choice([1, 1, 1, 60])
    write_trace("run", (Entry(seq, it.t, it.node, it.event) for seq, it in enumerate(entries)))
    reader = BlockReader(Path("run"), "run", ignore_progress)
    found = []
    while not reader.is_at_end:
        block = reader.read(ignore_progress, None)
        found += block.prefetched
        found += inputs_in(block.entries[-1:]) if block.turns else []
    assert found == inputs_in(entries)


def test_inputs_are_not_repeated_where_the_tail_overlaps_the_head(runs, monkeypatch):
    head_lines = tail_start(runs["saved"]) + 2
    monkeypatch.setattr("paxos_engine.trace.recording.turns_search.HEAD_LINES", head_lines)
    assert Lab.from_recording(write(runs["saved"]), 500).begins >= 500


def test_the_search_skips_the_empty_turns_lines_of_an_idle_run(runs):
    lines = runs["saved by 1.1"]
    empty, first_inputs = lines[tail_start(lines) :][:2]
    path = write([lines[0], *[empty] * 1_000, first_inputs])
    assert len(list(head_and_tail(PinnedFile(path)))) < 2 * BLOCK_LINES


def test_an_input_of_an_unknown_node_is_refused(runs):
    *events, line = runs["simulated"]
    last = from_line(line)
    turns = TurnsTaken(compress_block(encode([(99, Turn(1.0))])), last.event.setting)
    path = write([*events, to_line(Entry(last.seq, last.t, last.node, turns))])
    with pytest.raises(LabError, match="an unknown node"):
        Lab.from_recording(path, EARLY)


def test_reading_ahead_does_not_move_the_bar(runs, monkeypatch):
    monkeypatch.setattr("paxos_engine.trace.recording.files.READ_BYTES", 16_384)
    shares = []
    origins.recorded_past(write(runs["saved"]), None, lambda done, end: shares.append(done / end))
    assert shares == pytest.approx(sorted(shares), abs=0.02)
    assert shares[0] < 0.1
    assert shares[-1] > 0.8


def inputs_in(entries: list[Entry]) -> list:
    blocks = (it.event.data for it in entries if isinstance(it.event, TurnsTaken))
    return [item for block in blocks for item in decode(decompress_block(block))]


@pytest.mark.parametrize(
    ("damage", "message"), [([b"\x00\xff\n"], "damaged at line 501"), ([], "500 on are missing")]
)
@pytest.mark.parametrize("kind", KINDS)
def test_damaged_events_are_named_when_the_reading_arrives_there(kind, damage, message, runs):
    path = write([*runs[kind][:500], *damage, *runs[kind][501:]])
    assert Lab.from_recording(path, EARLY).begins >= EARLY
    with pytest.raises(LabError, match=message):
        Lab.from_recording(path, 600)


@pytest.mark.quick_one_in(6)
@pytest.mark.parametrize("seed", range(6))
def test_the_last_events_before_damage_have_their_inputs(seed, runs, monkeypatch):
    monkeypatch.setattr("paxos_engine.journal.block_reader.CHUNK", 300)
    rng = random.Random(seed)
    lines = list(runs[rng.choice(SAVED)])
    at = rng.randrange(450, 590)
    lines[at] = b"{\n"
    assert Lab.from_recording(write(lines), at - 30).begins >= at - 30


@pytest.mark.quick_one_in(6)
@pytest.mark.parametrize("message", ["damaged at line", "are missing", "a damaged block"])
@pytest.mark.parametrize("kind", SAVED)
def test_damaged_inputs_are_named_when_they_are_needed(kind, message, runs):
    lines = list(runs[kind])
    start = tail_start(lines)
    at = (start + len(lines)) // 2
    undecodable = to_line(Entry(at, from_line(lines[at]).t, "cluster", TurnsTaken(b"no block")))
    damage = {"damaged at line": b"{\n", "are missing": b"", "a damaged block": undecodable}
    lines[at] = damage[message]
    path = write(lines)
    assert Lab.from_recording(path, EARLY).begins >= EARLY
    with pytest.raises(LabError, match=message):
        Lab.from_recording(path, start - 100)


@pytest.mark.parametrize("form", ["plain", "zstd"])
@pytest.mark.parametrize("kind", KINDS)
def test_a_file_that_ends_before_its_inputs_is_read_with_progress_and_refused(kind, form, runs):
    path = write(runs[kind][:900], form)
    path.write_bytes(path.read_bytes()[:-9])
    reports = []
    with pytest.raises(LabError, match="damaged at line"):
        Lab.from_recording(path, EARLY, lambda done, total: reports.append(done))
    assert len(reports) > 10


def test_the_search_through_a_file_without_seek_points_can_be_cancelled(runs, bytes_read):
    def cancel(done: int, total: int) -> None:
        raise CancelledError

    path = write(runs["saved"], "UTF-16")
    with pytest.raises(CancelledError):
        Lab.from_recording(path, EARLY, cancel)
    assert sum(bytes_read) < path.stat().st_size / 2
