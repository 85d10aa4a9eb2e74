"""The label of a row that marks a violation."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from paxos_engine.ladder.label_parts import Brevity, LabelPart, text_of
from paxos_engine.ladder.rows import Row

_ABBREVIATIONS: Final = (
    (r" in its promise of \d+\.L\d+| under \d+\.L\d+(?!:)| a proposal numbered| \(message .*", ""),
    (r"(?:complete|distinct) (?=promise|acceptor)", ""),
    (r"instance (?=\d)", "#"),
    (r", although(?: it\b)?", " but"),
    (r"another value (?=was|is)", "another "),
)
"""The details of a violation that a narrow row omits, so that the contradiction still fits."""

_QUOTED: Final = re.compile(r"""(?<= )('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")(?= |$)""")


def violation_label(row: Row, brevity: Brevity) -> Iterator[LabelPart]:
    """Label a violation: in full, then without details, and at last by the name of its rule."""
    text = text_of(row.subject)
    if brevity is Brevity.FULL:
        yield LabelPart(f"RULE BROKEN: {text}", "wrong")
        return
    yield LabelPart("RULE BROKEN:", "wrong")
    if brevity >= Brevity.TERSE and row.violation is not None:
        yield LabelPart(row.violation.rule, "what")
        return
    pieces = _QUOTED.split(text)
    values = pieces[1::2]
    for position, piece in enumerate(pieces):
        if position % 2:
            yield LabelPart(piece, "value")
            continue
        # Equal values differ only in the ids of their commands.
        short = re.sub(r"C\d+#\d+ $", "", piece) if len({*values}) == len(values) else piece
        for pattern, replacement in _ABBREVIATIONS:
            short = re.sub(pattern, replacement, short)
        yield LabelPart(short.strip(), "what")
