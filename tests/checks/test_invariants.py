"""The table of rules: complete and readable."""

import ast
import importlib
import re
from pathlib import Path

import pytest

import paxos_engine.checks as room
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import Invariant
from paxos_engine.checks.invariants import INVARIANTS, all_checks
from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.checks.safety import SafetyChecker
from tests.checks.histories import QUORUMS


@pytest.mark.parametrize("rule", INVARIANTS, ids=lambda rule: rule.name)
def test_each_rule_has_a_source_and_says_what_it_says_in_a_sentence(rule: Invariant) -> None:
    assert re.search(r'"[A-Z].*", \d', rule.source), "a paper and its section"
    assert re.fullmatch(r"[A-Z].*\.", rule.sentence)
    assert rule.name == rule.name.strip().rstrip(".")


def test_the_names_are_different_and_all_there() -> None:
    names = [rule.name for rule in INVARIANTS]
    assert len(set(names)) == len(names)
    checks = all_checks(QUORUMS, AgreementChecker(QUORUMS))
    assert {rule.name for check in checks for rule in check.rules} == set(names)
    assert SafetyChecker.INVARIANTS is INVARIANTS


def test_every_rule_that_the_checks_can_report_is_in_the_table() -> None:
    names = {rule.name for rule in (*INVARIANTS, LINEARIZABLE)}
    position_of_rule = {"new_violation": 0, "violated": 1}
    reported = set()
    for path in Path(room.__path__[0]).glob("[a-z]*.py"):
        module = importlib.import_module(f"{room.__name__}.{path.stem}")
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            match node:
                case ast.Call(ast.Name(function), arguments) if function in position_of_rule:
                    rule = ast.unparse(arguments[position_of_rule[function]])
                    if rule.isupper():
                        reported.add(getattr(module, rule))
    assert len(reported) > len(names) / 2, "the search no longer finds the calls"
    assert reported <= names
