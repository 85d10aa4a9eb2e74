"""The guide says what has happened in the cluster, also if the visitor strays from its steps."""

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.trace.view.reachability import newest_primary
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

    def split(self):
        """Cut the primary off, until another leads too. Return the old and the new one."""
        (old,) = self.view().primaries
        self.line()
        self.cluster.faults.partition([{old, "A1"}, set(self.cluster.nodes) - {old, "A1"}])
        until(lambda: self.line() and len(self.view().primaries) == 2)
        return old, newest_primary(self.view().leaders)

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


def test_an_obstacle_comes_first_in_every_step(visit):
    visit.cluster.submit("a").result()
    (primary,) = visit.view().primaries
    for step, go_on in enumerate((visit.click, lambda: visit.cluster.fail(primary), None), 1):
        until(lambda step=step: visit.line().step == step)
        visit.cluster.faults.partition([{"A1"}, set(visit.cluster.nodes) - {"A1"}])
        line = visit.see("The network is cut")
        assert (line.step, line.button) == (step, "")
        visit.cluster.faults.heal()
        until(lambda: "cut" not in visit.line().text)
        if go_on:
            go_on()


def test_of_two_primaries_it_names_the_one_that_p_fails(visit):
    visit.click()
    _, new = visit.split()
    visit.cluster.faults.heal()
    assert visit.see("is the primary").text.startswith(new)
    assert len(visit.view().primaries) == 2


def test_it_does_not_ask_for_a_p_that_would_recover_an_earlier_primary(visit):
    visit.click()
    old, new = visit.split()
    visit.cluster.fail(old)
    visit.cluster.faults.heal()
    assert visit.see(f"{new}★ took over").step == 3


def test_an_earlier_primary_that_has_not_heard_of_its_end_is_no_successor(visit):
    old, new = visit.split()
    visit.cluster.fail(new)
    visit.cluster.faults.heal()
    visit.see(f"{new}, which proposed the values, is down")
    assert visit.view().primaries == [old]


def test_a_click_that_was_meant_for_an_earlier_primary_fails_none(visit):
    visit.click()
    (old,) = visit.view().primaries
    visit.see(f"{old}★ is the primary")
    visit.cluster.faults.partition([{old}, set(visit.cluster.nodes) - {old}])
    until(lambda: len(visit.view().primaries) == 2)
    assert not visit.click()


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
