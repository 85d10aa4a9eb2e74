"""The label of a row that marks a violation."""

from paxos_engine.ladder.label_parts import Brevity, LabelPart
from paxos_engine.ladder.rows import Row
from paxos_engine.trace.value_text import split_contents, text_of, with_typed_commands
from paxos_engine.trace.violation_text import sentence_parts, textbook_text


def violation_label(row: Row, brevity: Brevity) -> list[LabelPart]:
    """Label a violation: in full, then without details, and at last by the name of its rule."""
    if brevity is Brevity.FULL or row.violation is None:
        text = textbook_text(row.violation) if row.single and row.violation else ""
        text = text or with_typed_commands(text_of(row.subject), row.has_store)
        return [LabelPart(f"RULE BROKEN: {text}", "wrong")]
    sentence = sentence_parts(row.violation, narrow=True, textbook=row.single)
    sentence = [(with_typed_commands(text, row.has_store), is_value) for text, is_value in sentence]
    values = [it for text, is_value in sentence if is_value for it in split_contents(text)[1::2]]
    needs_ids = len(set(values)) < len(values)  # equal values differ only in their commands' ids
    pieces = [""]  # words and quoted values, by turns
    for text, is_value in sentence:
        words, *rest = split_contents(text, with_ids=needs_ids) if is_value else [text]
        pieces[-1:] = [pieces[-1] + words, *rest]
    if brevity >= Brevity.TERSE or not row.violation.text:
        pieces = [row.violation.rule]
    parts = (LabelPart(it.strip(), "value" if at % 2 else "what") for at, it in enumerate(pieces))
    return [LabelPart("RULE BROKEN:", "wrong"), *parts]
