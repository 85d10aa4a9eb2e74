"""The rules of the Promela model, and the wrong rules of the model and of the program."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from docs.tools.markdown import bullet, paragraph, table
from docs.tools.reference import DOCS
from paxos_engine.scenarios.shipped import shipped_scenarios
from paxos_engine.scenarios.wrong_rules import WRONG_RULES

_RULE: Final = re.compile(r"^/\* (\d[^:]*): (.*?) \*/\n(.*?)\n\n", re.MULTILINE | re.DOTALL)
_WRONG_RULE: Final = re.compile(r"RULE == (\w+)\n/\* (.*) \*/\n#undef (\w+)")


class _Rule(NamedTuple):
    section: str  # of "Paxos Made Simple"
    text: str
    code: str


def model() -> str:
    """Return each rule of the model in words and in Promela, with its wrong versions."""
    source = _read("paxos.pml").partition("/* ---- The rules")[2].partition("/* ----")[0]
    rules = [_Rule(*found) for found in _RULE.findall(source)]
    wrong: dict[_Rule, list[str]] = {rule: [] for rule in rules}
    for name, text, macro in _WRONG_RULE.findall(_read("wrong_rules.h")):
        # A macro is defined before it is used, and the size of a quorum is only used.
        replaced = next(rule for rule in rules if re.search(rf"\b{macro}\b", rule.code))
        wrong[replaced].append(bullet(f"Wrong: `{name}` {text[0].lower()}{text[1:]}"))
    return "\n\n".join(block for rule in rules for block in _blocks(rule, wrong[rule]))


def wrong_rules() -> str:
    """Return the program's wrong rules, with the scenarios that show them."""
    scenarios = shipped_scenarios()
    rows = (
        (f"`{name}`", rule.wrong, ", ".join(it.id for it in scenarios if it.wrong_rule == name))
        for name, rule in WRONG_RULES.items()
    )
    return table(("name", "what goes wrong", "scenarios"), rows)


def _blocks(rule: _Rule, wrong: list[str]) -> Iterator[str]:
    first, _, rest = f"{rule.text} ".replace("\n *", "").partition(". ")
    yield paragraph(f"**{first}** ({rule.section}). {rest}")
    code = re.sub(r" *\\$", "", rule.code, flags=re.MULTILINE)
    yield f"```promela\n{code}\n```"
    yield "\n".join(wrong)


def _read(name: str) -> str:
    return (DOCS / "model" / name).read_text(encoding="utf-8")
