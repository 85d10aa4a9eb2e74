"""Settings for all tests: the work budget and the Hypothesis profiles."""

from __future__ import annotations

import gc
from collections.abc import Iterator

import pytest
from hypothesis import HealthCheck, given, settings, strategies

from paxos_engine import relax_collector
from tests.work_budget import bounded_work

settings.register_profile(
    "few",
    max_examples=25,
    derandomize=True,
    database=None,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.data_too_large],
)
settings.register_profile("many", settings.get_profile("few"), max_examples=100)  # make soak
settings.load_profile("few")


def pytest_collection_finish() -> None:
    """Exclude the objects that all tests share from garbage collection."""

    # The first property registers Hypothesis's random generator. Hypothesis warns if it finds no
    # reference to that generator, and it cannot see references from frozen objects.
    @given(strategies.none())
    def first_property(_: None) -> None: ...

    first_property()
    relax_collector()
    gc.freeze()


@pytest.fixture(autouse=True)
def _no_test_takes_long(request: pytest.FixtureRequest) -> Iterator[None]:
    """Limit each test that is not marked `soak` to about ten seconds of work."""
    with bounded_work(soak=request.node.get_closest_marker("soak") is not None):
        yield
