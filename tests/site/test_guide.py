"""The guide says what has happened in the cluster, also if the visitor strays from its steps."""

import pytest

from paxos_engine import ClusterConfig
from paxos_tui.site.guide import NO_LOAD, TOO_FEW, TOO_FEW_DISKS, Guide
from tests.runtime.driving import new_cluster, until


class Visit:
    """A cluster with a guide."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.guide = Guide()
        self.has_load = True
        self._view = cluster.new_view()
        self._reader = cluster.trace.reader()

    def view(self):
        self._view.apply_all(self._reader.drain())
        return self._view

    def line(self):
        return self.guide.line(self.view(), has_load=self.has_load)

    def see(self, text):
        until(lambda: text in self.line().text)
        return self.line()

    def click(self):
        return self.guide.proceed(self.view())


@pytest.fixture
def visit():
    visit = Visit(new_cluster(ClusterConfig()))
    with visit.cluster:
        until(lambda: len(visit.view().primaries) == 1)
        yield visit


def test_the_three_steps_wait_for_what_they_describe(visit):
    cluster = visit.cluster
    assert (visit.line().step, visit.line().button) == (1, "")
    last = cluster.submit("a").result().instance
    assert visit.see("is CHOSEN").button == "Next"
    assert not visit.click()
    (primary,) = visit.view().primaries
    assert visit.see(f"{primary}★ is the primary").step == 2
    assert visit.click()
    cluster.fail(primary)
    assert visit.see("is down").step == 3
    assert not visit.click(), "a double click would bring the primary back"
    until(lambda: visit.view().primaries)
    (successor,) = visit.view().primaries
    assert not visit.line().is_last
    cluster.submit("b").result()
    ending = visit.see(f"{successor} took over")
    assert (f"#{last + 1}." in ending.text, ending.is_last) == (True, True)
    assert "instance table" in ending.text
    cluster.fail(successor)
    until(lambda: not visit.view().primaries)
    assert visit.line() == ending


def test_it_names_the_successor_at_once_and_then_a_value_that_only_the_successor_proposed(visit):
    cluster = visit.cluster
    (primary,) = visit.view().primaries
    last = cluster.submit("a").result().instance
    visit.line()
    others = set(cluster.nodes) - {primary, "A1"}
    cluster.faults.partition([{primary, "A1"}, others])
    cluster.submit("b")
    until(lambda: visit.view().matrix.highest > last)
    cluster.fail(primary)
    cluster.faults.heal()
    visit.see("is down")
    until(lambda: visit.view().primaries)
    (successor,) = visit.view().primaries
    assert visit.line().text.startswith(f"{successor}★ took over.")
    cluster.submit("c").result()
    assert f"went on with #{last + 2}." in visit.see("went on").text


def test_a_primary_that_comes_back_at_once_is_no_takeover(visit):
    (primary,) = visit.view().primaries
    visit.line()
    visit.cluster.fail(primary)
    visit.see("is down")
    visit.cluster.recover(primary)
    assert visit.see("is the primary").step == 2


def test_it_says_why_nothing_is_chosen(visit):
    visit.has_load = False
    assert visit.line().text == NO_LOAD
    for node in ("A1", "A2", "A3"):
        visit.cluster.fail(node)
    visit.see(TOO_FEW)


def test_it_does_not_offer_r_if_a_majority_is_wiped(visit):
    for node in ("A1", "A2", "A3"):
        visit.cluster.crash(node, "wipe")
    visit.see(TOO_FEW_DISKS)
