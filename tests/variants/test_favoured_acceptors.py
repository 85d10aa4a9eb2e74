"""The exhaustive search merges acceptors only if a variant's leaders treat them alike."""

import pytest

from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation.exhaustive.counterexample import check_entries, play_path
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.search import Search
from tests.variant_files import write_variant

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
    found = new_search(tmp_path, IGNORES_ONE.format(ignored="None"), acceptors=2).run()
    assert found.verdict == "safe"
    assert found.states == Search(Bounds(acceptors=2, rounds=1)).run().states


@pytest.mark.slow
def test_a_late_promise_is_searched_even_if_only_that_of_the_last_acceptor_has_an_effect(tmp_path):
    found = new_search(tmp_path, FOLLOWS_A_LATE_PROMISE, "leader").run()
    assert found.verdict == "violated"
    assert check_entries(play_path(found.path).entries).violation


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "is_merged"),
    [(HAS_A_SERIAL_NUMBER, True), (NOTES_A1_BESIDE_A_SERIAL_NUMBER, False)],
    ids=["only a label", "and a favourite"],
)
def test_a_label_is_not_taken_for_a_favourite_and_hides_none(body, is_merged, tmp_path):
    search = new_search(tmp_path, body, acceptors=2, phase1=1, phase2=2)
    assert search.run().verdict == "safe"
    assert search.moves.symmetric == is_merged
