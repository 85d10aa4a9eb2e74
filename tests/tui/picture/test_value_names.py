"""Values that compete for an instance get their owner's name only if they read the same."""

import pytest

from paxos_engine.roles.values import NOOP, Batch, Command
from paxos_tui.picture.value_names import value_label

X = Command("C1", 1, "X")
BATCH = Batch((X, Command("C1", 2, "Y")))


@pytest.mark.parametrize(
    ("value", "rival", "label"),
    [
        (X, X, "X"),
        (X, Command("C2", 1, "Y"), "X"),
        (X, Command("C2", 1, "X"), "C1's X"),
        (X, Command("C1", 2, "X"), "C1#1 X"),
        (BATCH, Batch((Command("C2", 1, "X"), Command("C2", 2, "Y"))), "C1's 2: X, Y"),
        (NOOP, Command("C1", 1, "no-op"), "no-op"),
        (Command("C1", 1, "no-op"), NOOP, "C1's no-op"),
    ],
)
def test_the_label_of_a_value_beside_a_rival(value, rival, label):
    assert value_label(value, [value, rival]) == label
