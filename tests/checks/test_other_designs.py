"""Whole runs of programs that are not designed like ours get the verdict that they deserve."""

import random

import pytest

from tests.checks.foreign_logs import LAYOUTS, judged
from tests.checks.other_designs import BUGS, DESIGNS, Run

SEEDS = [*range(4), *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(4, 200))]


def some_designs(seed):
    rng = random.Random(seed)
    return {design for design in DESIGNS if rng.random() < 0.5}


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_correct_program_is_safe(seed):
    run = Run(seed, some_designs(seed))
    while not run.decided:  # the leaders of a few seeds duel for longer
        run.step()
    assert not run.has_two_values
    judgement = LAYOUTS[seed % len(LAYOUTS)](run.lines)
    assert judgement.verdict == "safe", (judgement.why_unchecked, judgement.violations)
    assert judgement.agreed >= len(run.decided) > 0


@pytest.mark.slow
@pytest.mark.parametrize("design", DESIGNS)
def test_each_design_is_safe_alone(design):
    assert judged(Run(0, {design}).lines).verdict == "safe"


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_run_that_decides_two_values_is_violated(seed):
    rng = random.Random(seed)
    run = Run(seed, set(), steps=0)
    while not run.has_two_values:
        run = Run(rng.random(), {*some_designs(seed), rng.choice(BUGS)}, steps=150)
    judgement = LAYOUTS[seed % len(LAYOUTS)](run.lines)
    assert judgement.verdict == "violated", judgement.why_unchecked
