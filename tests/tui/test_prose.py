"""Lessons and narration are shown as text in any script, without control characters."""

import random
import unicodedata

import pytest

from paxos_engine.scenarios import parse_scenario
from paxos_tui.commands.reports.scenarios import play_one
from paxos_tui.prose import prose_width, readable, wrap_prose

WORDS = ["बहुमत", "स्वीकारकर्ता", "เสียงข้างมาก" * 5, "می\u200cشود", "多数派" * 9, "a\xa0b", "vote"]


def test_marks_and_joiners_stay_and_controls_are_escaped() -> None:
    assert [readable(word) for word in WORDS] == WORDS
    assert readable("majorite\u0301") == "majorité"
    assert readable("a\x1b[2J\x9b\u202e\ud800") == "a␛[2J<009B><202E><D800>"


def test_a_spacing_mark_takes_a_cell() -> None:
    assert [prose_width(text) for text in ("का", "कु", "多")] == [2, 1, 2]


def test_wrapping_keeps_every_letter_with_its_marks() -> None:
    rng = random.Random(1)
    for _ in range(100):
        text = " ".join(rng.choices(WORDS, k=8))
        width = rng.randrange(8, 60)
        lines = wrap_prose(text, width)
        assert "".join(lines).replace(" ", "") == text.replace(" ", "")
        assert not any(unicodedata.category(line[0]).startswith("M") for line in lines)
        assert not any(line.endswith("เ") for line in lines)
        cut = wrap_prose(text, width, 2)
        assert cut == lines or (len(cut) == 2 and cut[1].endswith("…"))
        assert all(prose_width(line) <= width for line in (*lines, *cut, readable(text, width)))


def test_a_report_prints_prose_but_no_escape_sequence(capsys: pytest.CaptureFixture[str]) -> None:
    text = 'id = "a"\ntitle = "बहुमत"\nquestion = "q"\nanswer = "a"\n[[step]]\nsay = "\\u001bc"'
    play_one(parse_scenario(text, "f"), False, None)
    report = capsys.readouterr().out
    assert "बहुमत" in report
    assert "␛c" in report
