"""Text in a CSV file stays text."""

import csv
import io

import pytest

from paxos_tui.spreadsheet import csv_bytes


def _read(data: bytes, delimiter: str = ",") -> list[list[str]]:
    return [*csv.reader(io.StringIO(data.decode("utf-8-sig"), newline=""), delimiter=delimiter)]


@pytest.mark.parametrize(
    "text", ["=1+1", "+1", "-x", "@SUM(A1)", " =1", "\uff1d1", "007", "1-2", "3e5", "TRUE"]
)
def test_a_formula_or_a_number_in_text_gets_an_apostrophe(text: str) -> None:
    assert _read(csv_bytes([[text]])) == [[f"'{text}"]]


@pytest.mark.parametrize("delimiter", [",", ";", "\t"])
@pytest.mark.parametrize("text", ["a;=1", 'a;"=1', "a\t=1", "\t=1", "a\n=1", "a\r=1", 'a",=1'])
def test_no_separator_uncovers_a_formula(text: str, delimiter: str) -> None:
    cells = [cell for row in _read(csv_bytes([["x", text]]), delimiter) for cell in row]
    assert not any(cell.lstrip().startswith("=") for cell in cells)


def test_other_cells_are_unchanged() -> None:
    data = csv_bytes([["Zoë, 漢", 'a "b"\nc', "a-b=c", -3, 0.5, None, ""]])
    assert data.startswith(b"\xef\xbb\xbf")
    assert _read(data) == [["Zoë, 漢", 'a "b"\nc', "a-b=c", "-3", "0.5", "", ""]]


def test_control_characters_and_undecodable_names_are_escaped() -> None:
    assert _read(csv_bytes([["\x1b[2J\0", "caf\udce9"]])) == [["\\x1b[2J\\x00", "caf\\udce9"]]
