"""The label of a row that marks a violation."""

from __future__ import annotations

import re

from paxos_engine.ladder.label_parts import Brevity, LabelPart, text_of
from paxos_engine.ladder.rows import Row
from paxos_engine.trace.value_text import QUOTED_VALUE
from paxos_engine.trace.violation_text import sentence_parts, textbook_text


def violation_label(row: Row, brevity: Brevity) -> list[LabelPart]:
    """Label a violation: in full, then without details, and at last by the name of its rule."""
    if brevity is Brevity.FULL or row.violation is None:
        text = textbook_text(row.violation) if row.single and row.violation else ""
        return [LabelPart(f"RULE BROKEN: {text or text_of(row.subject)}", "wrong")]
    pieces = [""]  # words and quoted values, by turns
    for text, is_value in sentence_parts(row.violation, narrow=True, textbook=row.single):
        words, *rest = QUOTED_VALUE.split(text) if is_value else [text]
        pieces[-1:] = [pieces[-1] + words, *rest]
    if brevity >= Brevity.TERSE or not row.violation.text:
        pieces = [row.violation.rule]
    values = pieces[1::2]
    if len(set(values)) == len(values):  # equal values differ only in the ids of their commands
        pieces[:-1:2] = [re.sub(r"C\d+#\d+ $", "", words) for words in pieces[:-1:2]]
    parts = (LabelPart(it.strip(), "value" if at % 2 else "what") for at, it in enumerate(pieces))
    return [LabelPart("RULE BROKEN:", "wrong"), *parts]
