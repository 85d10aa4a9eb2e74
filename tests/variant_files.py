"""Variants as users write them, for the tests of the loader, the lab and `explore`."""

from pathlib import Path
from textwrap import dedent, indent

from tests.layers import ROOT

EXAMPLES = ROOT / "examples/variants"


def write_variant(folder: Path, field: str, body: str, name: str = "mine.py") -> str:
    """Write a subclass of `RIGHT.field`, whose `body` begins on line 4; return the path."""
    path = folder / name
    path.write_text(
        "from dataclasses import replace\n"
        "from paxos_engine import RIGHT\n"
        f"class Mine(RIGHT.{field}):\n"
        f"{indent(dedent(body).strip(), '    ')}\n"
        f"RULES = replace(RIGHT, {field}=Mine)\n",
        encoding="utf-8",
    )
    return str(path)


def write_wrong_rule(folder: Path, rule: str) -> str:
    """Write a built-in wrong rule as a variant; return the path."""
    path = folder / f"{rule}.py"
    source = f"from paxos_engine.scenarios import WRONG_RULES\nRULES = WRONG_RULES[{rule!r}].rules"
    path.write_text(source, encoding="utf-8")
    return str(path)


OWN_VALUE = "def value_to_propose(self, own): return own"

GRID = """
    def is_quorum(self, voters, size):
        rows = ({"A1", "A2"}, {"A3", "A4"})
        if self.value is None:
            return any(row <= set(voters) for row in rows)
        return all(row & set(voters) for row in rows)
"""

ALL_PROMISE_ONE_VOTES = """
    def __init__(self, name, leaders, quorums, *arguments, **options):
        quorums = replace(quorums, phase1=len(quorums.acceptors), phase2=1)
        super().__init__(name, leaders, quorums, *arguments, **options)
"""

ONE_PROMISES_ALL_VOTE = """
    def __init__(self, name, leaders, quorums, *arguments, **options):
        quorums = replace(quorums, phase1=1, phase2=len(quorums.acceptors))
        super().__init__(name, leaders, quorums, *arguments, **options)
"""
