"""The words that a row keeps however narrow it is: its instance, CHOSEN and "reports"."""

import re
from collections.abc import Iterator

from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.ladder.short_labels import shortened


def has_key_words(text: str, label: list[LabelPart]) -> bool:
    """Return whether `text` still has the key words of `label`, in any of their forms."""
    return all(re.search(_key_pattern(part), text) for part in label)


def key_labels(label: list[LabelPart]) -> Iterator[list[LabelPart]]:
    """Yield ever shorter labels that give up the other words of `label`, which has key words."""
    keys = [part for part in label if _key_pattern(part)]
    short = [LabelPart(part.short or part.text, part.tone) for part in keys]
    noun = LabelPart(label[0].text.removesuffix(" again"), "what")
    if noun.text == "promise":  # the reported value says more than the noun
        start = [LabelPart("reports", "what"), *(it for it in short if it.tone == "number")]
        yield [*start, *shortened(label[label.index(keys[-1]) + 1 :])]
        yield start
        yield [LabelPart("".join(part.text for part in start), "what")]
        return
    if any(part.text.endswith(" again") for part in label if part.tone != "value"):
        yield [noun, *short, LabelPart("again", "count")]
    bare = [part._replace(text=part.text.lstrip("[").partition("]")[0]) for part in short]
    yield from ([noun, *short], [noun, *bare], short, bare)


def _key_pattern(part: LabelPart) -> str:
    """Return a pattern for all forms of a key word, or "" if `part` is none."""
    if part.tone == "number" and (instance := re.match(r"#\d+", part.text)):
        return rf"{instance[0]}\b|\d instances"
    if part.tone in ("chosen", "wrong") and part.text.startswith("["):
        return "CHOSEN|VALUE"
    return "reports|had accepted" if part.short == "reports" else ""
