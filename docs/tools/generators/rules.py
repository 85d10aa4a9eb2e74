"""The rules of the Promela model, and the wrong rules of the program."""

import re
from typing import Final

from docs.tools.markdown import paragraph, table
from docs.tools.reference import DOCS
from paxos_engine.scenarios.shipped import shipped_scenarios
from paxos_engine.scenarios.wrong_rules import WRONG_RULES

_RULE: Final = re.compile(r"^/\* (\d[^:]*): (.*?) \*/\n(.*?)\n\n", re.MULTILINE | re.DOTALL)


def model() -> str:
    """Return each rule of the model in words and in Promela."""
    source = (DOCS / "model/paxos.pml").read_text(encoding="utf-8")
    rules = source.partition("/* ---- The rules")[2].partition("/* ----")[0]
    blocks = []
    for section, comment, macro in _RULE.findall(rules):
        first, _, rest = f"{comment} ".replace("\n *", "").partition(". ")
        code = re.sub(r" *\\$", "", macro, flags=re.MULTILINE)
        blocks += [paragraph(f"**{first}** ({section}). {rest}"), f"```promela\n{code}\n```"]
    return "\n\n".join(blocks)


def wrong_rules() -> str:
    """Return the program's wrong rules, with the scenarios that show them."""
    scenarios = shipped_scenarios()
    rows = (
        (f"`{name}`", rule.wrong, ", ".join(it.id for it in scenarios if it.wrong_rule == name))
        for name, rule in WRONG_RULES.items()
    )
    return table(("name", "what goes wrong", "scenarios"), rows)
