"""Streams from other zstd tools: skippable frames, and large windows."""

import struct

import pytest
from click.testing import CliRunner

from paxos_engine.roles.events import Entry, Synced
from paxos_engine.trace.recording.files import file_lines
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.turns_search import head_and_tail
from paxos_engine.trace.recording.zstandard import zstd
from paxos_tui.cli import cli


def like_pzstd(content: bytes, kind: int = 0) -> bytes:
    frame = zstd.compress(content)
    return struct.pack("<III", 0x184D2A50 + kind, 4, len(frame)) + frame


def with_window(content: bytes, bits: int) -> bytes:
    packer = zstd.ZstdCompressor()
    frame = bytearray(packer.compress(content) + packer.flush())
    frame[5] = (bits - 10) << 3  # the window descriptor
    return bytes(frame)


@pytest.mark.parametrize(("kind", "encoding"), [(0, "utf-8"), (15, "utf-16")])
def test_a_skippable_frame_is_recognised_without_a_suffix(tmp_path, kind, encoding):
    path = tmp_path / "stream"
    path.write_bytes(like_pzstd("one\ntwo\n".encode(encoding), kind))
    assert b"".join(file_lines(path)).decode("utf-8-sig") == "one\ntwo\n"


def test_the_search_for_inputs_seeks_behind_a_skippable_frame(tmp_path, monkeypatch):
    monkeypatch.setattr("paxos_engine.trace.recording.turns_search.HEAD_LINES", 5)
    line = to_line(Entry(1, 0.0, "A1", Synced(1, 1, 1)))
    path = tmp_path / "run.zst"
    path.write_bytes(like_pzstd(line) + zstd.compress(line) * 1_000)
    assert len(list(head_and_tail(PinnedFile(path)))) < 200


def test_a_large_window_is_refused_with_the_limit(tmp_path):
    path = tmp_path / "run.zst"
    path.write_bytes(with_window(b"line\n", 27))
    assert list(file_lines(path)) == [b"line\n"]
    for bits in (28, 31):
        path.write_bytes(with_window(b"line\n", bits))
        result = CliRunner().invoke(cli, ["check", str(path)])
        assert result.exit_code == 2
        assert "limit of 128 MiB" in result.output
        assert "damaged" not in result.output
