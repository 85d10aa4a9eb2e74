"""`TraceFile` reads from any position, compressed or not, and while the file grows."""

import gzip
from pathlib import Path

import pytest
from msgspec.structs import replace

from paxos_engine.roles.events import Entry, Header, Synced
from paxos_engine.trace.recording import files, tracefile
from paxos_engine.trace.recording.json_codec import TraceFormatError, to_line
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.reader import read_trace
from paxos_engine.trace.recording.recorder import TraceWriter
from paxos_engine.trace.recording.tracefile import Place, TraceFile

HEADER = Entry(0, 0.0, "cluster", Header(("A1",), ("L1",), (1, 1), "multi", 0, {}))
NAMES = ["t.jsonl", "t.jsonl.gz", "t.jsonl.zst"]


def entries(first: int, last: int) -> list[Entry]:
    return [Entry(seq, seq / 1000, "A1", Synced(seq, 1, seq * 7)) for seq in range(first, last + 1)]


def write(path: Path, last: int, per_block: int = 25) -> list[Entry]:
    """Write a trace in blocks of `each` entries."""
    writer = TraceWriter(path)
    all_of_it = [HEADER, *entries(1, last)]
    for start in range(0, len(all_of_it), per_block):
        writer.write(all_of_it[start : start + per_block])
    writer.close()
    return all_of_it


def scanned(path: Path) -> TraceFile:
    file = TraceFile(path)
    while file.look():
        pass
    return file


@pytest.fixture(autouse=True)
def small_pieces(monkeypatch: pytest.MonkeyPatch) -> None:
    """Read files in chunks of a few lines, so that small files have many chunks."""
    monkeypatch.setattr(files, "READ_BYTES", 300)


@pytest.mark.parametrize("name", NAMES)
def test_reading_from_any_position_matches_reading_from_the_start(
    tmp_path: Path, name: str
) -> None:
    written = write(tmp_path / name, 200)
    file = scanned(tmp_path / name)
    assert file.header == HEADER.event
    assert file.lines == 201
    for line in (1, 2, 24, 25, 26, 99, 150, 200, 201):
        reader = file.read(Place(line, written[line - 1]))
        assert list(reader) == written[line:]
        assert reader.line == 201
        assert reader.damage is None


@pytest.mark.parametrize("name", NAMES)
def test_a_place_far_behind_is_reached_without_reading_what_is_before_it(
    tmp_path: Path, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    written = write(tmp_path / name, 200)
    file = scanned(tmp_path / name)
    starts: list[int] = []

    def noting(file: PinnedFile, start: int = 0) -> object:
        starts.append(start)
        return files.file_lines(file, start)

    monkeypatch.setattr(tracefile, "file_lines", noting)
    next(file.read(Place(180, written[179])))
    assert starts[0] > 0.8 * (tmp_path / name).stat().st_size


def test_a_single_compressed_block_of_another_tool_is_read_from_its_beginning(
    tmp_path: Path,
) -> None:
    written = write(tmp_path / "t.jsonl", 200)
    path = tmp_path / "t.jsonl.gz"
    path.write_bytes(gzip.compress((tmp_path / "t.jsonl").read_bytes()))
    file = scanned(path)
    assert file.lines == 201
    assert list(file.read(Place(150, written[149]))) == written[150:]


@pytest.mark.parametrize("name", NAMES)
def test_what_is_written_meanwhile_is_found(tmp_path: Path, name: str) -> None:
    path = tmp_path / name
    writer = TraceWriter(path)
    writer.write([HEADER, *entries(1, 40)])
    file = scanned(path)
    assert file.lines == 41
    assert not file.look()
    writer.write(entries(41, 90))
    while file.look():
        pass
    assert file.lines == 91
    assert list(file.read(Place(41, entries(40, 40)[0]))) == entries(41, 90)
    writer.close()


def test_a_line_that_is_only_half_written_is_read_when_it_is_whole(tmp_path: Path) -> None:
    path = tmp_path / "t.jsonl"
    half = to_line(entries(3, 3)[0])
    path.write_bytes(b"".join(map(to_line, [HEADER, *entries(1, 2)])) + half[:20])
    file = scanned(path)
    reader = file.read(file.start)
    assert list(reader) == entries(1, 2)
    assert str(reader.damage) == "damaged at line 4: it ends in the middle"
    with path.open("ab") as growing:
        growing.write(half[20:])
    while file.look():
        pass
    assert file.lines == 4
    assert list(file.read(Place(3, entries(2, 2)[0]))) == entries(3, 3)


@pytest.mark.parametrize("name", NAMES)
def test_a_cut_file_opens_up_to_the_cut_and_says_where_that_is(tmp_path: Path, name: str) -> None:
    path = tmp_path / name
    written = write(path, 200)
    path.write_bytes(path.read_bytes()[: path.stat().st_size * 2 // 3])
    file = scanned(path)
    full_trace = read_trace(path)
    known = list(full_trace)
    assert 100 < len(known) < 200
    reader = file.read(Place(50, written[49]))
    assert list(reader) == known[50:]
    assert reader.damage == full_trace.damage is not None


def test_a_file_that_is_no_trace_is_refused(tmp_path: Path) -> None:
    (tmp_path / "no.txt").write_text("hello\n", encoding="utf-8")
    with pytest.raises(TraceFormatError, match=r"no\.txt, line 1: not JSON"):
        TraceFile(tmp_path / "no.txt")


@pytest.mark.parametrize("name", NAMES)
def test_an_open_recording_survives_replacement_of_its_path(tmp_path: Path, name: str) -> None:
    path = tmp_path / name
    written = write(path, 50)
    file = scanned(path)
    write(path, 300)
    assert not file.look()
    assert file.lines == 51
    assert list(file.read(file.start)) == written[1:]
    path.unlink()
    assert list(file.read(Place(40, written[39]))) == written[40:]


@pytest.mark.parametrize("name", NAMES)
def test_data_overwritten_by_another_program_is_not_read(tmp_path: Path, name: str) -> None:
    """As `cp` does it: both files have the same numbers on the same lines."""
    path = tmp_path / name
    other = tmp_path / f"other-{name}"
    written = write(path, 50)
    file = scanned(path)
    writer = TraceWriter(other)
    writer.write([HEADER, *(replace(entry, t=9.0) for entry in entries(1, 300))])
    writer.close()
    path.write_bytes(other.read_bytes())
    while file.look():
        pass
    reader = file.read(Place(51, written[50]))
    assert list(reader) == []
    assert reader.damage is not None
    assert reader.damage.line == 52


@pytest.mark.parametrize("changed", [0, 5])
def test_an_overwritten_file_is_not_handed_to_another_reader(tmp_path: Path, changed: int) -> None:
    path = tmp_path / "t.jsonl"
    written = write(path, 9)
    file = scanned(path)
    seen = Place(6, written[5])
    assert file.pinned(seen).size == path.stat().st_size
    written[changed] = replace(written[changed], t=9.0)
    path.write_bytes(b"".join(map(to_line, written)))
    with pytest.raises(files.DamagedFile, match="overwritten"):
        file.pinned(seen)
