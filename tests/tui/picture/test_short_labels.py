"""A shortened label is still a phrase, and its numbers are whole and keep their units."""

import re
from dataclasses import replace
from functools import cache
from itertools import chain

import pytest

from paxos_engine import Ladder
from paxos_engine.ladder.label_parts import Brevity
from paxos_engine.ladder.labels import row_label
from paxos_engine.ladder.rounds import ROW_KINDS
from paxos_engine.ladder.rows import NOW
from paxos_engine.ladder.short_labels import short_labels
from paxos_tui.picture.columns import MAX_LABEL_WIDTH, Columns
from paxos_tui.picture.parts import Part, text_of
from paxos_tui.picture.phrases import clipped_phrase
from paxos_tui.picture.rows import MARGIN, draw
from tests.why.random_runs import run

POSITIONS = {name: 8 + x for x, name in enumerate(["C1", "L1", "L2", "A1", "A2", "A3"])}
LABEL_X = 20

MIN_WIDTH = 11
"""The narrowest labels, which the lab has at 60 columns."""

RANGES = (((111, 115),), ((111_111, 222_222),), ((1_001, 1_003), (1_007, 1_009)))

BROKEN = re.compile(
    r"\b(for|of|to|from|in|by|with|that|the|is|are)( ?…$| (arrives|late|twice|\+))"  # no object
    r"|\+[\d.]+(?![\d.]| m?s\b)"  # a delay without its unit
    r"|\b(after|takes|lead) +[\d.]+ ?…"
    r"|[(\[][^)\]]*$"
)


def label_of(row, width):
    columns = Columns(POSITIONS, 1, LABEL_X, LABEL_X + width + MARGIN)
    return text_of(draw(row, columns, 5))[LABEL_X:]


@cache
def rows_of_every_kind():
    """Return a row for each wording that the seeded runs have."""
    found = {}
    for seed in range(9):
        ladder = Ladder()
        ladder.apply_all(run(seed, new_disks=seed % 2 == 1))
        for row in ladder.rows:
            words = (part.text for part in row_label(row, 5) if part.tone in ("what", "wrong"))
            wording = re.sub(r"[LA]?\d+,? ?", "", " ".join(words))
            found.setdefault((row.kind, row.what == "arrival", row.again, wording), row)
    return [row for row in found.values() if row.what != "violation"]


def variations(row):
    """Yield a row with long ranges, on a calm network and under an adversary."""
    for instances in (row.instances, *(RANGES if row.instances else ())):
        for has_adversary in {False, row.is_round}:
            yield replace(row, instances=instances, has_adversary=has_adversary)


def wordings(row):
    """Return the parts of all labels that a row may get."""
    labels = [row_label(row, 5, NOW, brevity) for brevity in Brevity]
    return [part for label in (*labels, *short_labels(row, 5, NOW, POSITIONS)) for part in label]


@pytest.mark.slow
def test_every_kind_of_label_is_a_phrase_at_every_width():
    rows = rows_of_every_kind()
    assert {row.kind for row in rows} >= set(ROW_KINDS.values()) - {"heartbeat", "heartbeat-reply"}
    for row in chain.from_iterable(map(variations, rows)):
        parts = wordings(row)
        whole = set(re.findall(r"[\w#.+-]+", " ".join(f"{it.text} {it.short}" for it in parts)))
        values = " ".join(part.text for part in parts if part.tone == "value")
        for width in range(MIN_WIDTH, MAX_LABEL_WIDTH + 1):
            label = label_of(row, width)
            assert len(label) <= width, label
            if "…" not in label and label == label_of(row, 200):
                break
            assert not BROKEN.search(label), label
            words = re.findall(r"[\w#.+-]+", label)
            cut = [word for word in words if word not in whole and word not in values]
            assert not cut or len(words) == 1, label


@pytest.mark.slow
def test_a_late_request_for_a_range_keeps_its_range():
    arrivals = (row for row in rows_of_every_kind() if row.what == "arrival" and row.again)
    row = next(row for row in arrivals if row.kind == "catch-up-request")
    row = replace(row, instances=((111, 115),), has_adversary=True)
    assert [label_of(row, width) for width in (30, 26, 20)] == [
        "request for #111 to #115 twice",
        "request for #111 to #115 …",
        "request for #111…",
    ]


@pytest.mark.parametrize(
    ("width", "label"), [(23, "A1 was down, wait…"), (17, "A1 was down…"), (2, "A…")]
)
def test_a_summary_is_not_cut_between_a_number_and_its_unit(width, label):
    parts = [Part("A1 was down"), Part(", "), Part("wait 10.5 s", "fault")]
    assert text_of(clipped_phrase(parts, width)) == label
