"""Each stated cause is a smallest set of faults, and each costly fault is in some cause."""

import pytest

from tests.trace.causes.claims import Claim, named
from tests.trace.causes.experiments import draw
from tests.trace.causes.judge import holds, objections

WITH_CLAIMS = (1, 4)
SLOW = (*range(13), 123)
"""In 12 and 123, commands that stayed on their timers after a failover would have no cause."""


@pytest.mark.parametrize(
    "seed",
    [
        *(pytest.param(seed, marks=pytest.mark.slow) for seed in SLOW),
        *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(200) if seed not in SLOW),
    ],
)
def test_causes_survive_a_run_without_them(seed: int) -> None:
    found, claim_count = objections(seed)
    assert not found, "\n".join(found)
    assert claim_count or seed not in WITH_CLAIMS


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "effect", "is_true"),
    [
        ("L1 L2 down", "outage", True),
        ("L1 down", "outage", False),
        ("L1 L2 A1 down", "outage", False),
        ("A1 down", "wait", False),
    ],
)
def test_the_judge_refuses_too_few_faults_and_too_many(text, effect, is_true) -> None:
    _, faults = draw(8)  # A1, L2 and L1 fail in this order
    claim = Claim(named(text, faults), effect)
    assert claim.cause
    assert holds(8, claim) == is_true
