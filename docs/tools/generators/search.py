"""The limits of the exhaustive search."""

from __future__ import annotations

from docs.tools.markdown import table
from paxos_engine.scenarios.wrong_rules.search_limits import BEYOND


def beyond_exhaustive() -> str:
    """Return the wrong rules that the search cannot expose, grouped by the reason."""
    rules: dict[str, list[str]] = {}
    for name, reason in BEYOND.items():
        rules.setdefault(reason, []).append(f"`{name}`")
    return table(("rule", "why not"), ((", ".join(names), why) for why, names in rules.items()))
