"""The invariants, as the checks declare them."""

from __future__ import annotations

from docs.tools.markdown import bullet, table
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


def needing_messages() -> str:
    """Return the names of the invariants that level `protocol` leaves out."""
    quorums = Quorums(("A1",), 1, 1)
    checks = all_checks(quorums, AgreementChecker(quorums))
    return "\n".join(
        bullet(rule.name) for check in checks if check.needs_messages for rule in check.rules
    )


def warnings() -> str:
    """Return the table of what gets only a warning in another program's log."""
    rows = [(name, f"If {exception}.") for name, exception in EXCEPTIONS.items()]
    rows += [(name, f"Always. {reason}") for name, reason in OUR_RULES.items()]
    return table(("rule", "when it is only a warning"), rows)


def _item(rule: Invariant) -> str:
    source = rule.source.replace('"Paxos Made Simple", ', "§")  # the page names it once
    return bullet(f"**{rule.name}:** {rule.sentence} ({source})")
