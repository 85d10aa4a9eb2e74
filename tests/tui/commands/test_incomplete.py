"""Every command that reads a recording says what it has not seen."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from paxos_engine import TraceFile
from paxos_tui.cli import cli
from paxos_tui.picture.status import status_sentences
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.journal.released_recording import LINES, saved

SKIPPED = b'{"seq": 1, "t": 0.0, "node": "trace", "event": "skipped", "count": 299}\n'
INCOMPLETE = {
    "skipped": [LINES[0], SKIPPED, *LINES[300:900]],
    "late": [LINES[0], *LINES[300:900]],
    "hole": [*LINES[:3], *LINES[302:900]],
}


def invoke(*arguments: object) -> Result:
    return CliRunner().invoke(cli, [*map(str, arguments)])


def test_explain_does_not_call_an_instance_after_the_damage_empty(tmp_path: Path) -> None:
    path = saved(tmp_path, [*LINES[:29], b"{\n", *LINES[30:]])
    result = invoke("explain", path, "--instance", 15)
    assert result.exit_code == 3
    assert "damaged at line 30" in result.output
    assert "#15 was not seen" in result.output
    answer = json.loads(invoke("explain", path, "--node", "L1", "--json").output)
    assert "damaged at line 30" in answer["not_seen"][0]
    assert "damaged at line 30" in invoke("explain", path, "--event", 99).output
    assert invoke("explain", path, "--instance", 15, "--at", 28).exit_code == 0


@pytest.mark.parametrize("form", ["--ladder", "--mermaid"])
def test_printing_a_damaged_recording_exits_like_explain(tmp_path: Path, form: str) -> None:
    assert invoke("replay", saved(tmp_path, LINES[:29]), form).exit_code == 0
    assert invoke("replay", saved(tmp_path, [*LINES[:29], b"{\n"]), form).exit_code == 3


@pytest.mark.parametrize("kind", INCOMPLETE)
def test_commands_name_missing_lines(tmp_path: Path, kind: str) -> None:
    path = saved(tmp_path, INCOMPLETE[kind])
    assert invoke("check", path).exit_code == 3
    explained = invoke("explain", path, "--instance", 1)
    assert explained.exit_code == 3
    assert "299 events were not seen" in explained.output
    for form in ("--ladder", "--mermaid"):
        printed = invoke("replay", path, form)
        assert printed.exit_code == 3
        assert "299 events" in printed.stdout
        assert "lacks 299 events" in printed.stderr


@pytest.mark.parametrize("kind", INCOMPLETE)
def test_the_console_names_missing_lines(tmp_path: Path, kind: str) -> None:
    timeline = RecordedTimeline(TraceFile(saved(tmp_path, INCOMPLETE[kind])), "")
    timeline.cursor.go_to_end()
    timeline.cursor.finish_seek()
    status = " ".join(part.text for part in status_sentences(timeline.view))
    assert "299 events" in status
    assert "no primary" not in status
    assert timeline.violation is None
    assert [row.count for row in timeline.cursor.rows().rows if row.what == "missing"] == [299]


def test_events_of_a_later_version_are_said_to_be_left_out(tmp_path: Path) -> None:
    path = saved(tmp_path, [*LINES[:9], b'{"seq": 9, "t": 1.0, "node": "L1", "event": "new"}\n'])
    assert "1 event that this version" in invoke("explain", path, "--node", "L1").output
    assert "1 event that this version" in invoke("replay", path, "--ladder").stderr
    timeline = RecordedTimeline(TraceFile(path), "")
    timeline.cursor.index.advance(100)
    assert "unknown events are left out" in timeline.notes
