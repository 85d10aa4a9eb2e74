"""Writes the golden files with the explanations of each scenario.

python -m tests.why.write_golden

A test compares against the files in `golden/`. Review their diff before committing.
"""

import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command
from paxos_engine.scenarios import WRONG_RULES, Performance, Scenario, perform, shipped_scenarios
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.instance import explain_instance
from paxos_engine.why.reason import Explanation

GOLDEN_DIR: Final = Path(__file__).parent / "golden"


def explained(performance: Performance) -> list[Explanation]:
    """Return the explanation of each relevant instance after a scenario has run.

    The sessions of clients come first in most of them, and are of no interest where nothing
    happened to them.
    """
    view = ClusterView()
    view.apply_all(performance.entries)
    evidence = Evidence(view, performance.entries)
    found = [explain_instance(evidence, n) for n in range(1, max(1, view.highest_instance) + 1)]
    selected = [
        entry for entry in found if is_wrong(entry) or not only_opens_session(evidence, entry)
    ]
    return selected or found


def only_opens_session(evidence: Evidence, explanation: Explanation) -> bool:
    """Return whether an instance only opened a client's session, uneventfully."""
    proposals = evidence.about(explanation.title.given["instance"], ev.Proposed)
    values = {event.value for _, event in proposals}
    return len(values) == 1 and all(isinstance(v, Command) and v.opens_session for v in values)


def is_wrong(explanation: Explanation) -> bool:
    """Return whether an explanation names a step that broke a rule."""
    return any(reason.text.startswith("WRONG: ") for reason in explanation.lines)


def explanation_lines(performance: Performance) -> Iterator[str]:
    """Yield the lines of the explanations, omitting repeats from earlier instances."""
    seen: dict[tuple[str, ...], int] = {}
    for explanation in explained(performance):
        title, *reasons = explanation.lines
        instance = title.given["instance"]
        same = seen.setdefault(tuple(reason.kind for reason in explanation.lines), instance)
        rest = "" if same == instance else f" The rest is as for #{same}."
        yield "\n" + indented(title.text + rest, 2)
        if not rest:
            yield from (indented(reason.text, 4) for reason in reasons)


def indented(text: str, by: int) -> str:
    """Return `text`, wrapped and indented."""
    return textwrap.fill(text, 96, initial_indent=" " * by, subsequent_indent=" " * (by + 2))


def golden_text(scenario: Scenario) -> str:
    """Return the content of a scenario's golden file."""
    lines = [f"{scenario.id}: {scenario.title}", "", textwrap.fill(scenario.question, 96)]
    lines += ["", "UNDER THE RIGHT RULES", *explanation_lines(perform(scenario))]
    if scenario.wrong_rule:
        rule = WRONG_RULES[scenario.wrong_rule].wrong
        lines += [
            "",
            "",
            f"UNDER A WRONG RULE: {rule}",
            *explanation_lines(perform(scenario, wrong=True)),
        ]
    return "\n".join(lines) + "\n"


def main() -> None:
    """Regenerate all golden files."""
    GOLDEN_DIR.mkdir(exist_ok=True)
    for old in GOLDEN_DIR.glob("*.txt"):
        old.unlink()
    for scenario in shipped_scenarios():
        (GOLDEN_DIR / f"{scenario.id}.txt").write_text(golden_text(scenario), encoding="utf-8")


if __name__ == "__main__":
    main()
