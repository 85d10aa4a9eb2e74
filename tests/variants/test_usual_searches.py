"""The usual exhaustive searches are left out if a variant's leaders have too many states."""

import json

import pytest

from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.search import Search
from paxos_engine.variants.exhaustive import default_searches, has_too_many_states
from tests.tui.command import call
from tests.variant_files import EXAMPLES, OWN_VALUE, write_variant

REMEMBERS_NAMES = """
    heard = frozenset()
    def receive(self, envelope, now):
        if envelope.sender.startswith("A"):
            self.heard |= {envelope.sender}
        return super().receive(envelope, now)
"""


def is_left_out(file, told=lambda states, depth: None):
    first, *_ = default_searches(load_variant(str(file)).classes, None)
    return has_too_many_states(first, told)


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--acceptors=4",)])
def test_the_default_search_of_a_leader_that_remembers_names_ends(options, tmp_path, monkeypatch):
    def run_only_a_small_one(search, told):
        assert search.max_states < 100_000
        return run(search, told)

    run = Search.run
    monkeypatch.setattr(Search, "run", run_only_a_small_one)
    monkeypatch.chdir(tmp_path)
    file = write_variant(tmp_path, "leader", REMEMBERS_NAMES)
    code, out, _ = call("explore", "--rule", file, "--runs=2", "--jobs=1", "--json", *options)
    assert code == 3
    report = json.loads(out)
    assert (report["complete"], report["searches"], report["runs"]) == (False, [], 2)
    assert "too many states" in report["search_refused"]


@pytest.mark.slow
def test_a_leader_that_remembers_nothing_is_searched():
    assert not is_left_out(EXAMPLES / "free_choice.py")


KEEPS_THE_TIME = """
    def value_to_propose(self, own):
        import time
        self.proposed_at = time.monotonic()
        return super().value_to_propose(own)
"""

HAS_A_LABEL = """
    def __init__(self, *arguments, **options):
        import uuid
        super().__init__(*arguments, **options)
        self.label = str(uuid.uuid4())
"""


@pytest.mark.parametrize("body", [KEEPS_THE_TIME, HAS_A_LABEL], ids=["a time", "a label"])
def test_a_stamp_on_a_proposal_adds_no_states(body, tmp_path):
    def states_of(file):
        result = Search(Bounds(2, rounds=1, rules=load_variant(str(file)).classes)).run()
        assert result.verdict == "safe"
        return result.states

    stamped = states_of(write_variant(tmp_path, "leader_protocol", body))
    assert stamped == states_of(EXAMPLES / "free_choice.py")


@pytest.mark.parametrize("body", [OWN_VALUE, "def value_to_propose(self, own): return 1 / 0"])
def test_harm_and_errors_are_left_to_the_usual_searches(body, tmp_path):
    assert not is_left_out(write_variant(tmp_path, "leader_protocol", body))


def test_an_interrupt_is_not_taken_for_too_many_states():
    def interrupt(states, depth):
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        is_left_out(EXAMPLES / "free_choice.py", interrupt)


@pytest.mark.parametrize(
    ("role", "max_acceptors"), [("leader_protocol", 4), ("acceptor_protocol", 5)]
)
def test_five_acceptors_are_searched_only_with_the_built_in_leaders(role, max_acceptors, tmp_path):
    body = "def __init__(self, *arguments): super().__init__(*arguments)"
    variant = load_variant(str(write_variant(tmp_path, role, body))).classes
    assert max(bounds.acceptors for bounds in default_searches(variant, None)) == max_acceptors
