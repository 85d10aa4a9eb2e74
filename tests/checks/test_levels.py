"""Without message events most invariants are still checked, with no false positives."""

import pytest
from msgspec.structs import replace

from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.checks.deliveries import SENT_FIRST
from paxos_engine.checks.durability import DURABLE_FIRST, RECORDED
from paxos_engine.checks.history import VOTERS_ARE_QUORUM
from paxos_engine.checks.new_disks import NOT_REPLACED
from paxos_engine.checks.promises import NOT_BELOW
from paxos_engine.checks.proposals import DEMANDED, QUORUM_PROMISED
from paxos_engine.checks.reports import TRUE_REPORT
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios.wrong_rules.promises import AcceptsBelowPromise, ReportsPromised
from paxos_engine.scenarios.wrong_rules.quorums import CountsMessages
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.trace.level import TraceLevel
from tests.checks.histories import History, cmd, n
from tests.work_budget import one_in

MESSAGES = (ev.Sent, ev.Delivered, ev.Lost, ev.Duplicated, ev.Delayed, ev.Refused)
ABOUT_MESSAGES = {QUORUM_PROMISED, DEMANDED, DURABLE_FIRST, RECORDED, SENT_FIRST, NOT_REPLACED}
QUORUMS = Quorums(("A1", "A2", "A3"), 2, 2)


def check_without_messages(seed: int, rules: Rules = RIGHT) -> SafetyChecker:
    """Run a simulation, and check only the events that trace level `protocol` includes."""
    entries: list[ev.Entry] = []
    run_plan(generate_plan(seed, rules), [entries.append])
    header = entries[0].event
    assert isinstance(header, ev.Header)
    checker = SafetyChecker.of(replace(header, level=TraceLevel.PROTOCOL.value))
    for entry in entries:
        if not isinstance(entry.event, MESSAGES):
            checker.observe(entry)
    return checker


def test_without_messages_all_rules_are_watched_but_those_about_messages() -> None:
    full_checker = SafetyChecker(QUORUMS)
    checker = SafetyChecker(QUORUMS, TraceLevel.PROTOCOL)
    assert full_checker.rules == SafetyChecker.INVARIANTS
    left_out = {rule.name for rule in full_checker.rules} - {rule.name for rule in checker.rules}
    assert left_out == ABOUT_MESSAGES
    assert checker.checked


def test_where_only_counters_are_told_no_rule_is_watched_and_nothing_is_called_safe() -> None:
    checker = SafetyChecker(QUORUMS, TraceLevel.COUNTERS)
    assert (checker.rules, checker.checks) == ((), ())
    assert (checker.checked, checker.unchecked) == (False, "counters only")


@pytest.mark.quick_one_in(7)
@pytest.mark.parametrize("seed", one_in(4, range(40)))
def test_no_run_of_the_right_roles_breaks_a_rule_for_lack_of_messages(seed: int) -> None:
    checker = check_without_messages(seed)
    assert checker.violations == []
    assert checker.checked


@pytest.mark.parametrize(
    ("rules", "seed", "named"),
    [
        (Rules(leader_protocol=CountsMessages), 2, VOTERS_ARE_QUORUM),
        (Rules(acceptor_protocol=ReportsPromised), 47, TRUE_REPORT),
        (Rules(acceptor_protocol=AcceptsBelowPromise), 5, NOT_BELOW),
    ],
    ids=lambda what: what if isinstance(what, str) else "",
)
def test_a_wrong_rule_is_still_caught_by_the_rule_that_it_breaks(
    rules: Rules, seed: int, named: str
) -> None:
    violation = check_without_messages(seed, rules).violation
    assert violation is not None
    assert violation.rule == named


def test_a_proposal_that_ignores_the_promises_is_caught_once_chosen() -> None:
    x = cmd("x")
    y = cmd("y", 2)
    higher = n(2, 2)
    history = History().submit(x).submit(y).lead(n(1)).propose("L1", n(1), 1, x).choose(1, x)
    history.propose("L2", higher, 1, y).vote("A2", higher, 1, y).vote("A3", higher, 1, y)
    checker = SafetyChecker(QUORUMS, TraceLevel.PROTOCOL)
    for entry in history.entries:
        if not isinstance(entry.event, MESSAGES):
            checker.observe(entry)
    assert checker.violation is not None
    assert checker.violation.rule == ONE_VALUE
