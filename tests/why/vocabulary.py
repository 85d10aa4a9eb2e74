"""The words that an explanation must not use in the textbook case, or under a wrong rule."""

import re
from functools import cache

from paxos_engine.scenarios import WRONG_RULES

NOT_IN_TEXTBOOK = re.compile(
    r"(?i)heartbeat|backup|primary|client|session|\bC\d|#\d|instance|history|\bappl(y|ie)|no-op"
    r"|snapshot|command|\blead(s|ing)?\b|\bled\b|take over|\d s\b"
)

GUARANTEE = re.compile(
    r"(?i)never (hold|change)|can ever|cannot have been|no longer be chosen|must refuse|always"
    r"|has to propose|any leader with|[Ss]o no(thing| value| older)|includes one of|overlap"
    r"|lose nothing|only once|applied once|in order|refuses (all|every|lower|numbers)|\bknows that"
    r"|must not propose"
)

RULE_NAMES = re.compile("|".join(WRONG_RULES))


@cache
def is_out_of_place(text: str, is_single: bool, has_wrong_rule: bool) -> bool:
    """Return whether a sentence does not fit its kind of run."""
    own_words = re.sub(r"'[^' ]*'", "", text)
    is_hedged = "right rules" in text or text.startswith("An invariant is violated")
    return bool(
        (is_single and NOT_IN_TEXTBOOK.search(own_words))
        or (has_wrong_rule and GUARANTEE.search(text) and not is_hedged)
        or (not has_wrong_rule and "right rules" in text)
        or RULE_NAMES.search(text)
        or "refusal" in text
    )
