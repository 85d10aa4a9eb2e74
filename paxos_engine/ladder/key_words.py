"""The words that a row keeps however narrow it is: its instance, CHOSEN and "reports"."""

import re
from collections.abc import Iterator
from typing import Final

from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.ladder.short_labels import shortened

_INSTANCE: Final = re.compile(r"#\d+")


def has_key_words(text: str, label: list[LabelPart]) -> bool:
    """Return whether `text` still has the key words of `label`, in any of their forms."""
    return all(_has_key_word(text, part) for part in label)


def key_labels(label: list[LabelPart]) -> Iterator[list[LabelPart]]:
    """Yield ever shorter labels that give up the other words of `label`, which has key words."""
    keys = [part for part in label if not _has_key_word("", part)]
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


def _has_key_word(text: str, part: LabelPart) -> bool:
    """Return whether `text` has a form of the key word in `part`; True if `part` has none."""
    if part.tone == "number" and (instance := _INSTANCE.match(part.text)):
        return instance[0] in _INSTANCE.findall(text) or bool(re.search(r"\d instances", text))
    if part.tone in ("chosen", "wrong") and part.text.startswith("["):
        return "CHOSEN" in text or "VALUE" in text
    return part.short != "reports" or "reports" in text or "had accepted" in text
