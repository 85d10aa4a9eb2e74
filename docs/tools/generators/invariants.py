"""The invariants, as the checks declare them."""

import textwrap

from docs.tools.markdown import bullet
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import Invariant
from paxos_engine.checks.design_choices import EXCEPTIONS, OUR_RULES
from paxos_engine.checks.invariants import INVARIANTS, all_checks
from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.roles.quorum import Quorums


def required() -> str:
    """Return the invariants of `SafetyChecker` that Paxos requires."""
    return "\n".join(_item(rule) for rule in INVARIANTS if rule.name not in OUR_RULES)


def ours() -> str:
    """Return those that are only rules of our implementation."""
    return "\n".join(_item(rule) for rule in INVARIANTS if rule.name in OUR_RULES)


def linearizability() -> str:
    """Return the invariant that needs a whole recording."""
    return _item(LINEARIZABLE)


def _needs_messages(rule: Invariant) -> bool:
    quorums = Quorums(("A1",), 1, 1)
    checks = all_checks(quorums, AgreementChecker(quorums))
    return any(check.needs_messages and rule in check.rules for check in checks)


def _item(rule: Invariant) -> str:
    source = rule.source.replace('"Paxos Made Simple", ', "§")  # the page names it once
    level = "; needs messages" if _needs_messages(rule) else ""
    item = bullet(f"**{rule.name}:** {rule.sentence} ({source}{level})")
    if habit := EXCEPTIONS.get(rule.name):
        note = f"Another program gets only a warning if {habit}."
    elif reason := OUR_RULES.get(rule.name):
        note = f"In other designs: {reason}"
    else:
        return item
    return f"{item}\n{textwrap.indent(bullet(note), '  ')}"
