"""No random situation is clearly worse than under the two revisions before, unless we know why."""

import pytest

from paxos_engine.roles.clients.flow import FlowControl
from tests.simulation.random_situations import Comparison, clearly_worse, cost_of, draw

MEASURED_SOONER = (
    "Commands take longer than the client's initial timeout, and it has now measured that before"
    " the first fault. Earlier clients still retry too early then, which happens to find the next"
    " primary sooner. Once they have measured the round trip too, they wait as long."
)

EXPLAINED = {
    230: ("longest_wait", MEASURED_SOONER),
}
"""The situations that are clearly worse, each with the figure and the reason."""


def worse_figures(number):
    return {comparison.figure for comparison in clearly_worse(draw(number))}


@pytest.mark.parametrize(
    "number",
    [pytest.param(n, marks=pytest.mark.slow if n < 10 else pytest.mark.soak) for n in range(500)],
)
def test_a_situation_is_no_worse_than_under_the_two_revisions_before(number):
    assert worse_figures(number) == ({EXPLAINED[number][0]} if number in EXPLAINED else set())


@pytest.mark.parametrize(
    ("today", "is_clearly_worse"),
    [([2, 3, 2, 3], True), ([1.1, 1.1, 1.1, 1.1], False), ([1, 1, 1, 9], False)],
    ids=["always", "slightly", "by chance"],
)
def test_only_a_large_and_steady_loss_counts(today, is_clearly_worse):
    comparison = Comparison(6, "longest_wait", today, earlier=[1, 1, 1, 1])
    assert (comparison.is_worse and comparison.is_significant) is is_clearly_worse


@pytest.mark.slow
def test_the_comparison_notices_a_client_that_overrates_its_round_trip(monkeypatch, request):
    add_sample = FlowControl.add_rtt_sample  # revision 6 never calls it
    monkeypatch.setattr(FlowControl, "add_rtt_sample", lambda flow, rtt: add_sample(flow, 10 * rtt))
    cost_of.cache_clear()
    request.addfinalizer(cost_of.cache_clear)
    worse = clearly_worse(draw(230), revisions=[6])
    assert "mean_wait" in {comparison.figure for comparison in worse}
