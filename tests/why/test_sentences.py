"""The sentence templates, and how they quote user text."""

import pytest

from paxos_engine.roles.values import NOOP, Batch, Command, Value
from paxos_engine.why.reason import because
from paxos_engine.why.sentences import (
    SENTENCES,
    admissions,
    breaches,
    commands,
    foreign,
    instances,
    nodes,
    openings,
    stretches,
    unseen,
    waits,
)


def test_no_kind_of_sentence_stands_in_two_tables() -> None:
    modules = (
        admissions,
        breaches,
        commands,
        foreign,
        instances,
        nodes,
        openings,
        stretches,
        unseen,
        waits,
    )
    assert sum(len(module.SENTENCES) for module in modules) == len(SENTENCES)


def cmd(value: str | bytes, sequence: int = 1) -> Command:
    return Command("C1", sequence, value)


@pytest.mark.parametrize(
    ("value", "said"),
    [
        (cmd("waits for a quorum"), "'waits for a quorum'"),
        (cmd("it's late"), '"it\'s late"'),
        (cmd("two\nlines"), "'two lines'"),
        (cmd("  "), "'  '"),
        (cmd(b"\xff"), "'\\xff'"),
        (cmd("x" * 99), f"'{'x' * 39}…'"),
        (cmd("", sequence=0), "the session of C1"),
        (NOOP, "a no-op"),
        (Batch((cmd("a b"), cmd("c", 2))), "a batch of 2 ('a b', 'c')"),
        (Batch((cmd("value"),) * 8), "a batch of 8 ('value', 'value', 'value', …)"),
    ],
)
def test_a_sentence_quotes_what_a_client_asked_for(value: Value, said: str) -> None:
    title = because("waits", client="C1", value=value, t=1.0)
    assert title.text == f"C1 has waited for its answer to {said} since 1.000 s."


def test_only_counts_have_thousands_separators() -> None:
    assert "#3774." in because("has applied", instance=3774).text
    assert "3,774" in because("more reports", count=3774).text
