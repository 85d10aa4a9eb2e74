"""The result of playing a scenario: its trace, its narration and its verdict."""

from collections.abc import Iterable
from dataclasses import dataclass

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.scenarios.expectations import Check
from paxos_engine.scenarios.model import (
    Expectations,
    Scenario,
)
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_engine.scenarios.wrong_rules import rule_sets


@dataclass(frozen=True, slots=True)
class Told:
    """One line of narration, and its position in the trace.

    Args:
        seq: the entry after which the line is shown.
        text: the line.
        step: the step's number, from 1; 0 for an aside.
        done: the `seq` of the last entry of the step's actions; equals `seq` without actions.
    """

    seq: int
    text: str
    step: int
    done: int


@dataclass(frozen=True, slots=True)
class Performance:
    """The result of playing a scenario.

    Args:
        scenario: the scenario.
        wrong: whether it ran under its wrong rule.
        entries: the complete trace, starting with the header.
        begins: the `seq` of the last setup entry; the steps start after it.
        narration: the lines of narration, in trace order.
        violations: all safety violations, in order.
        explanation: the lines that explain `violation`; empty if there is none.
        stopped: why the scenario was aborted; empty if it ran to the end.
        checks: the result of each expectation.
        turns: the entry with all inputs of the nodes, which comes last in a recording.
        wrong_rule: the last wrong rule that was in force, also by a move of the lab; or empty.
    """

    scenario: Scenario
    wrong: bool
    entries: tuple[Entry, ...]
    begins: int
    narration: tuple[Told, ...]
    violations: tuple[Violation, ...]
    explanation: tuple[str, ...]
    stopped: str
    checks: tuple[Check, ...]
    turns: Entry | None = None
    wrong_rule: str = ""

    @property
    def rules(self) -> RuleSet:
        """The rules that `wrong_rule` names."""
        return rule_sets(self.scenario.code)[self.wrong_rule]

    @property
    def answer_scope(self) -> str:
        """The rules that the scenario's answer is about, as a phrase; empty if this run had them.

        Rules that its start or its steps choose, as in a saved branch, are part of its question.
        """
        if self.scenario.plays_variant and shipped_scenario(self.scenario.file) is not None:
            return "under the built-in rules"
        return "under the right rules" if self.wrong else ""

    @property
    def recording(self) -> tuple[Entry, ...]:
        """The entries plus the node inputs, which allow replaying and resuming at any point."""
        return self.entries if self.turns is None else (*self.entries, self.turns)

    @property
    def good(self) -> bool:
        """Whether everything went as expected."""
        return not self.stopped and all(check.met for check in self.checks)

    @property
    def violation(self) -> Violation | None:
        """The expected violation if it occurred, otherwise the first one, if any."""
        return main_violation(self.violations, expectations_of(self.scenario, self.wrong))

    @property
    def verdict(self) -> str:
        """The result in one line."""
        if self.stopped:
            return self.stopped
        unmet = [check for check in self.checks if not check.met]
        if unmet:
            return f"not as expected: {unmet[0]}"
        found = self.violation
        if found is None:
            rules = len(SafetyChecker.INVARIANTS)
            safe = f"safe: {rules} invariants and linearizability over {len(self.entries):,} events"
            if self.rules.is_user_code:
                safe = "safe: at most one value is chosen, and no other is learned"
            elif self.rules.is_variant:
                safe = f"no harm in {len(self.entries):,} events"
            stuck = f"stuck ({self.stuck}), but " if self.stuck else ""
            return f"as expected, {stuck}{safe}"
        return f'as expected, broken: "{found.rule}": {found.text}'

    @property
    def stuck(self) -> str:
        """Text naming the commands that the wrong rule leaves unanswered; empty if none."""
        waiting = expectations_of(self.scenario, self.wrong).unanswered if self.wrong else ()
        if not waiting:
            return ""
        *others, last = waiting
        subject = f"{', '.join(others)} and {last} are" if others else f"{last} is"
        return f"{subject} not answered"


def expectations_of(scenario: Scenario, wrong: bool) -> Expectations:
    """Return what a scenario expects under the right rules, or under its wrong rule."""
    return scenario.wrong if wrong and scenario.wrong is not None else scenario.right


def main_violation(violations: Iterable[Violation], expected: Expectations) -> Violation | None:
    """Return the expected violation if it occurred, otherwise the first one, if any."""
    found = list(violations)
    named = [violation for violation in found if violation.rule == expected.violates]
    return next(iter([*named, *found]), None)
