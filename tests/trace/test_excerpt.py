"""A recording is entered in the middle, whatever its compression, or else not at all."""

import gzip
import math
import random
from contextlib import closing
from itertools import batched

import pytest

from paxos_engine import Entry, Header, TraceFile
from paxos_engine.roles.events import FaultsChanged, Skipped, Synced
from paxos_engine.trace.recording import chunks, excerpt, files
from paxos_engine.trace.recording.excerpt import Entrance, Excerpt, by_seq, by_time
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.recorder import TraceWriter, write_trace

PORTS = {"A1": 1, "L1": 2}
HEADER = Header(("A1",), ("L1",), (1, 1), "multi", 0, {"seed": 0}, ports=PORTS)
PLAN_SPACING = 70


def event_at(seq):
    return Synced(seq, 1, 0) if seq % PLAN_SPACING else FaultsChanged({"seed": seq}, "a test")


ENTRIES = [
    Entry(0, 0.0, "cluster", HEADER),
    *(Entry(seq, seq / 100, "A1", event_at(seq)) for seq in range(1, 2_000)),
]


@pytest.fixture(autouse=True)
def small_chunks(monkeypatch):
    monkeypatch.setattr(excerpt, "PRECISION_BYTES", 300)
    monkeypatch.setattr(files, "READ_BYTES", 700)


def saved(path):
    with closing(TraceWriter(path)) as writer:
        for block in batched(ENTRIES, 50, strict=False):
            writer.write(block)
    return TraceFile(path)


def excerpt_from(file, seq):
    return Excerpt(file, Entrance(file, seq), ENTRIES[seq], ENTRIES[-1])


@pytest.mark.parametrize("suffix", [".jsonl", ".gz", ".zst"])
def test_an_excerpt_has_the_fault_plan_and_all_later_entries(suffix, tmp_path) -> None:
    file = saved(tmp_path / f"run{suffix}")
    while file.look():
        pass
    assert by_seq(file).find(math.inf) == ENTRIES[-1]
    for seq in random.Random(1).sample(range(300, 1_800), 15):
        assert by_time(file).find(seq / 100) == ENTRIES[seq]
        part = excerpt_from(file, seq)
        skip, faults, *rest = part.read(part.start)
        assert skip.event == Skipped(seq, "not read yet", ("L1", "A1"))
        assert faults.event.plan == {"seed": (seq - 1) // PLAN_SPACING * PLAN_SPACING}
        assert rest == ENTRIES[seq:]


@pytest.mark.parametrize("suffix", [".gz", ".zst"])
def test_a_backlog_is_written_as_blocks_of_limited_size(suffix, tmp_path, monkeypatch) -> None:
    for name in ("GZIP_BLOCK_BYTES", "ZSTD_BLOCK_BYTES"):
        monkeypatch.setattr(files, name, 5_000)
    write_trace(tmp_path / f"run{suffix}", ENTRIES)
    file = TraceFile(tmp_path / f"run{suffix}")
    assert list(files.file_lines(file.content, keeps=True)) == list(map(to_line, ENTRIES))
    *full, last = file.content.kept_blocks.values()
    assert len(full) > 10
    assert all(5_000 <= block.size < 5_200 for block in full)
    assert all(block.chunks[-1].data.endswith(b"\n") for block in (*full, last))


def test_zstd_stores_a_large_value_about_once_in_blocks_that_are_verified(tmp_path) -> None:
    rng = random.Random(1)
    texts = [rng.randbytes(10_000).hex() for _ in range(30)]
    events = [FaultsChanged({}, text) for text in texts * 20]  # as twenty messages repeat a value
    copies = [Entry(seq, 0.0, "cluster", event) for seq, event in enumerate(events, 1)]
    path = tmp_path / "run.zst"
    write_trace(path, [ENTRIES[0], *copies])
    assert path.stat().st_size < 3 * 10_000 * len(texts)
    file = TraceFile(path).content
    assert len(list(files.file_lines(file, keeps=True))) == 1 + len(copies)
    assert all(block.size < files.MAX_UNVERIFIED_BYTES for block in file.kept_blocks.values())


@pytest.mark.parametrize("max_bytes", [1_000, 20_000])
def test_only_the_newest_whole_blocks_are_kept(max_bytes, tmp_path, monkeypatch) -> None:
    for module in (chunks, files):
        monkeypatch.setattr(module, "MAX_KEPT_BYTES", max_bytes)
    file = saved(tmp_path / "run.gz").content
    for _ in range(2):
        assert list(files.file_lines(file, keeps=True)) == list(map(to_line, ENTRIES))
        kept = file.kept_blocks.values()
        assert max_bytes - 5_000 < sum(block.size for block in kept) <= max_bytes
        assert all(block.chunks[0].start is not None for block in kept)
        file.kept_blocks.clear()


def test_a_block_that_follows_the_kept_ones_later_is_read(tmp_path) -> None:
    with closing(TraceWriter(tmp_path / "run.gz")) as writer:
        writer.write(ENTRIES[:500])
        file = TraceFile(tmp_path / "run.gz").content
        assert len(list(files.file_lines(file, keeps=True))) == 500
        writer.write(ENTRIES[500:])
    assert list(files.file_lines(file)) == list(map(to_line, ENTRIES))


def test_the_fault_plan_is_not_stated_before_the_file_is_counted(tmp_path) -> None:
    part = excerpt_from(saved(tmp_path / "run.jsonl"), 1_000)
    _, *rest = part.read(part.start)
    assert rest == ENTRIES[1_000:]


@pytest.mark.parametrize(
    "convert", [gzip.compress, lambda data: data.decode().encode("utf-16")], ids=["block", "utf-16"]
)
def test_other_files_cannot_be_entered(convert, tmp_path) -> None:
    other = tmp_path / "other"
    other.write_bytes(convert(saved(tmp_path / "run.jsonl").path.read_bytes()))
    assert by_seq(TraceFile(other)).find(1_000) is None
