"""Code reads the kind and fields of a violation, so its sentence can be reworded freely."""

import json
import re

import pytest

from paxos_engine import Entry, Ladder, Violation, explain
from paxos_engine.checks import agreement
from paxos_engine.checks.base import new_violation
from paxos_engine.ladder.label_parts import Brevity
from paxos_engine.ladder.labels import row_label
from paxos_engine.roles.events import AcceptedValue
from paxos_engine.trace.recording.json_codec import from_line, to_line
from paxos_engine.trace.violation_text import SENTENCES, sentence_parts, textbook_text
from paxos_tui.timeline.verdict import describe_violation
from tests.checks.histories import cmd, n

TWO_VALUES = "instance 4: C1#1 'x' was chosen under 1.L1, and C1#2 'y, although' under 2.L2"
NARROW = ["#4:", "'x'", "was chosen, and", "'y, although'"]


def two_values(second="y, although"):
    fields = {"other": cmd("x"), "other_number": n(1), "value": cmd(second, 2), "number": n(2, 2)}
    return new_violation(agreement.ONE_VALUE, "two values", (1,), instance=4, **fields)


def narrow_row(violation):
    ladder = Ladder()
    ladder.apply(Entry(1, 0.0, "checker", violation))
    _, *parts = row_label(ladder.rows[-1], brevity=Brevity.SHORT)
    return [part.text for part in parts if part.text]


def stored(**fields):
    line = {"seq": 1, "t": 0.0, "node": "checker", "event": "violation", "evidence": [1]}
    return from_line(json.dumps(line | {"rule": agreement.ONE_VALUE} | fields).encode()).event


def test_one_sentence_gives_the_full_the_narrow_and_the_textbook_form():
    assert two_values().text == TWO_VALUES
    assert narrow_row(two_values()) == NARROW
    assert narrow_row(two_values("x")) == ["#4: C1#1", "'x'", "was chosen, and C1#2", "'x'"]
    assert textbook_text(two_values("y")) == "'x' was chosen under 1.L1, and 'y' under 2.L2"


def test_the_verdict_and_the_short_forms_follow_a_new_wording(monkeypatch):
    monkeypatch.setitem(
        SENTENCES, "two values", "{value} after {other}[ ({number})]< at {instance}>"
    )
    found = two_values("y")
    assert found.text == "C1#2 'y' after C1#1 'x' (2.L2) at 4"
    assert narrow_row(found) == ["'y'", "after", "'x'", "at 4"]
    assert textbook_text(found) == "'y' after 'x' (2.L2)"
    assert describe_violation(found) == "#4 has two chosen values"


@pytest.mark.parametrize("narrow", [False, True])
@pytest.mark.parametrize("textbook", [False, True])
def test_every_sentence_has_valid_markup(narrow, textbook):
    for kind, sentence in SENTENCES.items():
        fields = tuple((name, "2") for name in re.findall(r"{(\w+)", sentence))
        violation = Violation("a rule", (), "2", kind, fields)
        parts = sentence_parts(violation, narrow=narrow, textbook=textbook)
        assert len(parts) > 1, kind
        assert not re.search(r"[][<>|{}]", "".join(text for text, _ in parts)), kind


def test_a_violation_keeps_its_fields_in_a_recording():
    entry = Entry(1, 0.0, "checker", two_values())
    assert from_line(to_line(entry)) == entry


def test_a_released_recording_has_the_same_narrow_row_and_verdict(monkeypatch):
    monkeypatch.setitem(SENTENCES, "two values", "reworded")
    found = stored(text=TWO_VALUES)
    assert (found.text, narrow_row(found)) == (TWO_VALUES, NARROW)
    assert describe_violation(found) == "#4 has two chosen values"


@pytest.mark.parametrize(
    "fields",
    [
        {"kind": "of a later version"},
        {"kind": "two values"},
        {"kind": "records lost", "fields": [["node", "A1"], ["found", "many"], ["had", "2"]]},
    ],
)
def test_an_unknown_kind_or_unusable_fields_leave_the_text(fields):
    found = stored(text="it broke", **fields)
    assert (narrow_row(found), textbook_text(found)) == (["it broke"], "it broke")


def test_an_explanation_without_clients_shows_values_by_their_content():
    vote = Entry(1, 0.0, "A1", AcceptedValue(1, n(1), cmd("X"), 1))
    found = Violation("a rule", (1,), "it broke")
    assert explain(found, [vote])[-1].endswith("accepts C1#1 'X' for instance 1 under 1.L1")
    assert "accepts X for instance 1" in explain(found, [vote], has_clients=False)[-1]
