"""The ladder as text and as a diagram, from the command line."""

from pathlib import Path

import pytest

from paxos_engine import Command, Header, read_trace, write_trace
from paxos_engine.ladder.rows import FaultState, Row, RowMessage
from paxos_engine.roles.messages import Request
from paxos_tui.picture import plain
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.mermaid import diagram
from paxos_tui.picture.plain import rows_of
from tests.bundled_scenarios import played
from tests.recorded_traces import TRACES
from tests.tui.command import call


@pytest.fixture(scope="module")
def found(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return the recording of a value that is found by the next leader."""
    path = tmp_path_factory.mktemp("s04") / "found.jsonl"
    write_trace(path, played("S04").recording)
    return path


def test_the_row_in_which_a_value_is_chosen_can_be_pointed_at(found: Path) -> None:
    for width in ("80", "120", "200"):
        output = call("replay", str(found), "--ladder", "--width", width)
        assert output.returncode == 0
        (row,) = [line for line in output.stdout.splitlines() if "accepted #3 [CHOSEN]" in line]
        assert "│✗" in row
        assert max(map(len, output.stdout.splitlines())) <= int(width)


def test_a_diagram_has_every_node_and_says_each_thing_once(found: Path) -> None:
    first, *lines = call("replay", str(found), "--mermaid").stdout.splitlines()
    assert first == "sequenceDiagram"
    nodes = [line.split()[-1] for line in lines if "participant" in line]
    assert nodes == ["C1", "C2", "L1", "L2", "A1", "A2", "A3"]
    assert sum("[CHOSEN]" in line for line in lines) == 4
    votes = ["    A1-xL1: accepted", "    A3-xL1: accepted"]
    chosen = "    Note over L1: accepted #35;3 [CHOSEN], no leader receives it"
    at = lines.index(chosen)
    assert lines[at - 2 : at] == votes, "what votes say together, none of them says alone"
    assert "    Note over L1: L1 fails" in lines


def test_an_arrow_back_to_a_client_is_no_request() -> None:
    entries = played("S10b").entries
    begun = entries[0]
    assert isinstance(begun.event, Header)
    lines = [*diagram(begun.event, [*rows_of(entries)])]
    assert "    L1->>C1: L1 names no primary" in lines
    assert not any("->>C1: request" in line for line in lines)


def test_what_a_person_submitted_stays_text_in_a_diagram() -> None:
    header = read_trace(TRACES / "fresh.jsonl").header
    asked = Request(Command("C1", 1, "set a;b #1 <i>\nend"))
    row = Row(1, 0.1, "request", FaultState(), "C1", subject=asked.command.value)
    row.messages.append(RowMessage(1, 0.1, "m1", "C1", "L1", asked, fate="delivered"))
    *_, line = diagram(header, [row])
    assert line == "    C1->>L1: request set a#59;b #35;1 #lt;i#gt;␊end"


def test_flags_that_do_not_go_together_are_refused(found: Path) -> None:
    assert "choose one" in call("replay", str(found), "--ladder", "--mermaid").stderr
    assert "--width needs --ladder" in call("replay", str(found), "--width", "80").stderr


def test_nodes_that_take_part_keep_their_columns_where_there_is_no_room_for_all() -> None:
    nodes = ["C1", *(f"L{n}" for n in range(1, 10)), *(f"A{n}" for n in range(1, 100))]
    columns = lay_out(nodes, 80, {"C1", "L9", "A1", "A50", "A99"})
    assert {"C1", "L9", "A1", "A50", "A99"} <= {*columns.positions}
    assert len(columns.positions) + len(columns.hidden) == len(nodes)
    assert columns.label_x <= 80 - 30


@pytest.mark.parametrize("width", [80, 120, 200])
def test_no_ops_and_empty_promises_have_their_words_at_every_width(width):
    entries = played("S24", True).entries
    drawn = [*plain.lines(entries[0].event, rows_of(entries), width)]
    assert "nothing accepted" in next(line for line in drawn if "promise" in line)
    (row,) = [line for line in drawn if "accept #3 no-op" in line]
    assert ("fills a gap" if width == 80 else "no promise reported a value") in row
