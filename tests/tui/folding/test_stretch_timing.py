"""The instance table never suggests that values were chosen while a majority was down."""

from functools import partial

import pytest

from tests.tui.folding.runs import loaded_run
from tests.tui.folding.stretches import stretch_texts, view_of


def toggle(name, cluster):
    (cluster.fail if cluster.status(name) == "up" else cluster.recover)(name)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("toggled", "remark"),
    [
        (["A1", "A1", "A2", "A2", "A3", "A3"], "A1 A2 A3 were down in turn"),
        (["A1", "A2", "A1", "A2"], "A1 A2 were down at times"),
    ],
)
def test_acceptors_that_were_not_down_together_are_not_reported_so(toggled, remark):
    actions = {second: partial(toggle, name) for second, name in enumerate(toggled, 1)}
    [text] = stretch_texts(view_of(loaded_run(7, 5, actions)), rows=1)
    assert remark in text
