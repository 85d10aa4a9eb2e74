"""The exhaustive search finds the harm of a variant's leaders, whichever acceptor they favour."""

from dataclasses import replace
from itertools import permutations

import pytest

from paxos_engine.roles.values import NOOP
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation.exhaustive.counterexample import check_entries, play_path
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.search import Search
from tests.variant_files import OWN_VALUE, write_variant

IGNORES_ONE = """
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.weights = dict.fromkeys(self.quorums.acceptors, 1)
    def value_to_propose(self, own):
        heard = [promise for name, promise in self.promises.items() if name != {ignored}]
        reports = [promise.report for promise in heard if promise.report]
        return max(reports, key=lambda report: report.number).value if reports else own
"""

FOLLOWS_A_LATE_PROMISE = """
    def _on_promise(self, envelope, promise, now, effects):
        from paxos_engine.roles.messages import Accept
        is_late = self._phase_one is None and promise.number == self.number
        if is_late and envelope.sender == "A3" and promise.reported:
            for acceptor in self.quorums.acceptors:
                effects.send(acceptor, Accept(self.number, 1, promise.reported[0].value, 0))
        super()._on_promise(envelope, promise, now, effects)
"""

HAS_A_SERIAL_NUMBER = """
    from itertools import count
    serials = count()
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.serial = next(self.serials)
"""

NOTES_A1_BESIDE_A_SERIAL_NUMBER = f"""{HAS_A_SERIAL_NUMBER}
    def value_to_propose(self, own):
        self.has_heard_the_first = "A1" in self.promises
        return super().value_to_propose(own)
"""


def new_search(folder, body, field="leader_protocol", **bounds):
    rules = load_variant(write_variant(folder, field, body)).classes
    return Search(Bounds(rounds=1, rules=rules, **bounds))


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("ignored", ["'A1'", "'A2'", "'A3'", "next(iter(self.weights))"])
def test_a_leader_that_ignores_one_acceptors_report_is_unsafe_whichever_it_is(ignored, tmp_path):
    found = new_search(tmp_path, IGNORES_ONE.format(ignored=ignored)).run()
    assert found.verdict == "violated"
    assert check_entries(play_path(found.path).entries).violation


@pytest.mark.slow
def test_a_leader_that_favours_an_acceptor_without_harm_is_safe(tmp_path):
    found = new_search(tmp_path, IGNORES_ONE.format(ignored="'A1'"), phase1=3, phase2=2).run()
    assert found.verdict == "safe"


def test_acceptors_stay_merged_for_a_leader_that_treats_them_alike(tmp_path):
    search = new_search(tmp_path, IGNORES_ONE.format(ignored="None"), acceptors=2)
    assert search.run().verdict == "safe"
    assert search.moves.symmetric


def test_a_finding_of_a_leader_that_treats_them_alike_needs_no_second_search(tmp_path):
    search = new_search(tmp_path, OWN_VALUE, acceptors=2)
    assert check_entries(play_path(search.run().path).entries).violation
    assert search.moves.symmetric


def proposals_in(search, states):
    return {value for state in states for _, value in search.moves.proposed(state[0])}


@pytest.mark.parametrize("order", list(permutations(["A1", "A2", "A3"], 2)))
def test_a_leader_meets_the_acceptors_under_every_naming(order, tmp_path):
    body = f"""
        def value_to_propose(self, own):
            from paxos_engine.roles.values import NOOP
            return NOOP if tuple(self.promises) == {order} else own
    """
    search = new_search(tmp_path, body, leaders=1)
    search.run()
    *_, idle = search.moves.start
    with_an_idle_acceptor = [state for state in search.came_from if idle in state[1:]]
    assert NOOP in proposals_in(search, with_an_idle_acceptor)


def test_a_leader_may_remember_acceptors_by_name(tmp_path):
    body = """
        def receive(self, envelope, now):
            if envelope.sender.startswith("A"):
                self.last = envelope.sender
            return super().receive(envelope, now)
    """
    assert new_search(tmp_path, body, "leader", acceptors=2, leaders=1).run().verdict == "safe"


@pytest.mark.slow
@pytest.mark.parametrize("name", ["A1", "A3"])
def test_a_leader_that_drops_a_report_only_if_it_comes_first_is_unsafe(name, tmp_path):
    body = f"""
        def on_promise(self, acceptor, promise, message):
            from msgspec.structs import replace
            if acceptor == {name!r} and not self.promised_by:
                promise = replace(promise, reported=())
            return super().on_promise(acceptor, promise, message)
        class Strict(RIGHT.acceptor_protocol):
            def may_promise(self, number):
                return number > self.promised
    """
    rules = load_variant(write_variant(tmp_path, "phase_one", body)).classes
    rules = replace(rules, acceptor_protocol=rules.phase_one.Strict)
    found = Search(Bounds(rounds=1, rules=rules)).run()
    assert check_entries(play_path(found.path).entries).violation


def test_acceptors_keep_their_names_if_our_leader_asks_one_for_a_further_page(tmp_path):
    body = """
        def _page(self, prepare):
            from msgspec.structs import replace
            page = super()._page(prepare)
            return replace(page, final=False, covers_to=1) if page.reported else page
    """
    search = new_search(tmp_path, body, "acceptor", acceptors=1)
    assert search.run().verdict == "safe"
    assert not search.moves.symmetric


@pytest.mark.parametrize("name", ["A1", "A2"])
def test_a_late_promise_of_any_acceptor_reaches_a_leader_that_reacts_to_it(name, tmp_path):
    body = f"""
        def _on_promise(self, envelope, promise, now, effects):
            from paxos_engine.roles.messages import Accept
            from paxos_engine.roles.values import NOOP
            if self._proposals.in_flight and envelope.sender == {name!r}:
                effects.send("A1", Accept(promise.number._replace(round=9), 1, NOOP, 0))
            super()._on_promise(envelope, promise, now, effects)
    """
    search = new_search(tmp_path, body, "leader", acceptors=2, leaders=1)
    search.run()
    assert NOOP in proposals_in(search, search.came_from)


@pytest.mark.slow
def test_a_late_promise_is_searched_even_if_only_that_of_the_last_acceptor_has_an_effect(tmp_path):
    found = new_search(tmp_path, FOLLOWS_A_LATE_PROMISE, "leader").run()
    assert found.verdict == "violated"
    assert check_entries(play_path(found.path).entries).violation


@pytest.mark.parametrize(
    "body",
    [HAS_A_SERIAL_NUMBER, NOTES_A1_BESIDE_A_SERIAL_NUMBER],
    ids=["only a label", "and a favourite"],
)
@pytest.mark.parametrize("leaders", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_a_label_is_no_difference_between_acceptors_or_copies(body, leaders, tmp_path):
    search = new_search(tmp_path, body, acceptors=2, leaders=leaders, phase1=1, phase2=2)
    assert search.run().verdict == "safe"
    assert search.moves.symmetric
