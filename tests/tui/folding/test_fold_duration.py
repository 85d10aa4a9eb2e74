"""A fold's duration leaves out the time in which nobody had asked for anything."""

import pytest

from paxos_engine import Ladder
from paxos_tui.folding.fold import Fold
from paxos_tui.picture.folds import fold_text
from tests.tui.folding.runs import loaded_run, turn_hostile


def submitting(count):
    def submit(cluster):
        for number in range(count):
            cluster.submit(f"work-{number}")
            cluster.runner.sleep(0.1)

    return submit


@pytest.mark.parametrize(
    ("actions", "label"),
    [
        ({2: submitting(1)}, "#1 to #2 chosen"),
        ({2: submitting(11)}, "#1 to #12 chosen in 1.0 s"),
        ({0: submitting(1), 2: submitting(1)}, "#1 to #3 chosen"),
        ({0: submitting(1), 2: turn_hostile}, "#1 to #2 chosen"),
    ],
    ids=["before a command", "before a load", "between commands", "after a command"],
)
def test_a_pause_does_not_read_as_latency(actions, label):
    end = {3: lambda cluster: cluster.pause("A1")}
    ladder = Ladder()
    for entry in loaded_run(4, rate=0, actions=actions | end):
        ladder.apply(entry)
    first, *_, last = ladder.rows
    assert fold_text(Fold(first, last, first)).split(",")[0] == label
