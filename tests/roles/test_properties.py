"""Agreement holds under reordering, loss and duplication; progress resumes when faults stop.

Hypothesis plays the network on small clusters. `Stage` counts votes itself and raises
`Disagreement` as soon as two values are chosen for one instance.
"""

import random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos_engine.roles.leading.election import Timing
from paxos_engine.scenarios.wrong_rules.promises import AcceptsBelowPromise
from tests.roles.random_schedules import (
    ACTIONS,
    prefixes_are_identical,
    run_actions,
)
from tests.roles.stage import Disagreement, Stage

schedules = st.lists(
    st.tuples(st.sampled_from(ACTIONS), st.integers(0, 10**6)), min_size=20, max_size=120
)


@given(schedules, st.booleans())
def test_no_order_of_delivery_breaks_agreement(
    schedule: list[tuple[str, int]], classic: bool
) -> None:
    stage = Stage(acceptors=3, leaders=2, classic=classic)
    run_actions(stage, schedule)
    assert prefixes_are_identical(stage)


@given(schedules, st.booleans())
def test_every_command_is_answered_exactly_once_after_faults_stop(
    schedule: list[tuple[str, int]], classic: bool
) -> None:
    stage = Stage(acceptors=3, leaders=2, classic=classic)
    run_actions(stage, schedule)
    for node in list(stage.failed):
        stage.recover(node)
    stage.run(20.0, step=0.05)
    submitted = len(stage.happened("submitted"))
    answers = [e.sequence for e in stage.happened("answered")]  # type: ignore[attr-defined]
    assert sorted(answers) == list(range(1, submitted + 1))
    assert stage.history("L1") == stage.history("L2")
    applied = [
        (e.command.client, e.command.sequence)  # type: ignore[attr-defined]
        for e in stage.happened("applied", "L1")
        if e.command is not None and e.duplicate_of is None  # type: ignore[attr-defined]
    ]
    assert len(applied) == len(set(applied)) == submitted


def test_random_schedules_catch_an_acceptor_that_breaks_its_promise() -> None:
    """The net is not so wide that everything falls through."""
    for seed in range(2_000):
        rng = random.Random(seed)
        acts = (*ACTIONS, "lead", "submit", *["deliver"] * 20)
        schedule = [(rng.choice(acts), rng.randrange(10**6)) for _ in range(300)]
        try:
            rare = Timing(heartbeat_every=1.0, election_timeout=5.0)
            wrong = AcceptsBelowPromise
            stage = Stage(acceptors=3, seed=seed, acceptor_protocol=wrong, timing=rare)
            run_actions(stage, schedule)
        except Disagreement:
            return
    pytest.fail("2,000 schedules found nothing wrong with a wrong rule")
