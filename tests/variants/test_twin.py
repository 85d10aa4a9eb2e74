"""The exhaustive search passes no variant whose twin acts differently in the unsimplified world."""

import json
from contextlib import chdir

import pytest

from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.search import Search
from paxos_engine.simulation.exhaustive.steps import SearchRefused
from tests.tui.command import call
from tests.variant_files import write_variant

IGNORES_A_MESSAGE = """
    import random
    seen = frozenset()
    def receive(self, envelope, now):
        if {test}:
            return self._effects()
        self.seen |= {{envelope.id}}
        return super().receive(envelope, now)
    def _effects(self):
        from paxos_engine.roles.effects import Effects
        return Effects(self._mark, self._mark)
"""

WRITES_THE_TIME = """
    def receive(self, envelope, now):
        from paxos_engine.roles.effects import RoundRecord
        effects = super().receive(envelope, now)
        if effects.records:
            effects.record(RoundRecord(int(now)))
        return effects
"""

NOTES_THE_TIME = """
    def receive(self, envelope, now):
        print(now, envelope.id)
        self.last = now, envelope.id
        return super().receive(envelope, now)
"""

RAISES = """
    def receive(self, envelope, now):
        assert {test}, "mine"
        return super().receive(envelope, now)
"""

REPEATS_ITS_ACCEPT = """
    def receive(self, envelope, now):
        from paxos_engine.roles.messages import Accept
        proposal = self._proposals.in_flight.get(1)
        effects = super().receive(envelope, now)
        if proposal and {name!r} in self.promised_by:
            effects.send("A1", Accept(proposal.number, 1, proposal.value, 0))
        return effects
"""

READS_ITS_OWN_PHASE_ONE = """
    class Counted(RIGHT.phase_one):
        def count(self):
            return len(self.promised_by)
    def start(self, now):
        self._phase_one_class = self.Counted
        return super().start(now)
    def receive(self, envelope, now):
        effects = super().receive(envelope, now)
        if self.state.value == "primary":
            assert self._phase_two.promises.count() >= self.quorums.phase1
        return effects
"""

LEASE = IGNORES_A_MESSAGE.format(test="now > 0.05")

LEASE_AFTER_A_CRASH = f"""{IGNORES_A_MESSAGE.format(test="self.is_restored and now > 0.05")}
    is_restored = False
    def restore(self, records, mark):
        self.is_restored = True
        super().restore(records, mark)
"""

FORGETS_AT_TIME_ZERO = """
    class Forgets(RIGHT.acceptor_protocol):
        def report(self):
            return None
    def receive(self, envelope, now):
        self._protocol = RIGHT.acceptor_protocol if now else self.Forgets
        return super().receive(envelope, now)
"""


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path):
    with chdir(tmp_path):
        yield


def search(folder, field, body, acceptors=1, leaders=1, **bounds):
    rules = load_variant(write_variant(folder, field, body)).classes
    return Search(Bounds(acceptors, leaders, rounds=1, rules=rules, **bounds)).run()


@pytest.mark.parametrize(("field", "name"), [("acceptor", "A1"), ("leader", "L1")])
@pytest.mark.parametrize(
    ("test", "cause"),
    [
        ("now > 0.05", "the time"),
        ("now > 86_400", "the time"),
        ("0.1 < now < 10", "the time"),
        ("envelope.id in self.seen", "the ids of messages"),
    ],
)
def test_the_refusal_says_what_a_variant_depends_on(field, name, test, cause, tmp_path):
    with pytest.raises(SearchRefused, match=f"^{name} seems to depend on {cause}.* sends "):
        search(tmp_path, field, IGNORES_A_MESSAGE.format(test=test), acceptors=2)


@pytest.mark.parametrize(
    ("field", "test"),
    [
        ("acceptor", "self.chance.random() < 0.5"),
        ("leader", "self.chance.random() < 0.5"),
        ("leader", "self._rng.random() < 0.5"),
    ],
)
def test_randomness_is_not_taken_for_the_time_or_a_wrong_copy(field, test, tmp_path):
    body = IGNORES_A_MESSAGE.format(test=test) + "    chance = random.Random(0)"
    with pytest.raises(SearchRefused, match="seems to depend on randomness"):
        search(tmp_path, field, body)


def test_a_rare_chance_is_named_if_the_search_has_met_it(tmp_path):
    body = IGNORES_A_MESSAGE.format(test="next(self.draws, False)") + "    draws = iter([True])"
    with pytest.raises(SearchRefused, match="seems to depend on randomness"):
        search(tmp_path, "acceptor", body)


def test_a_leader_that_only_its_twin_lets_reach_a_large_quorum_gets_no_pass(tmp_path):
    body = IGNORES_A_MESSAGE.format(test="envelope.id in self.seen")
    with pytest.raises(SearchRefused, match="L1 seems to depend on the ids of messages"):
        search(tmp_path, "leader", body, acceptors=5)


def test_each_acceptor_has_a_twin(tmp_path):
    body = IGNORES_A_MESSAGE.format(test="self.name == 'A2' and now > 0.05")
    with pytest.raises(SearchRefused, match=r"^A2 seems to depend on the time"):
        search(tmp_path, "acceptor", body, acceptors=2)


def test_the_clock_runs_on_after_a_crash(tmp_path):
    assert search(tmp_path, "acceptor", LEASE_AFTER_A_CRASH).verdict == "safe"
    with pytest.raises(SearchRefused, match="seems to depend on the time"):
        search(tmp_path, "acceptor", LEASE_AFTER_A_CRASH, crashes=True)


def test_a_twin_must_write_the_same_records(tmp_path):
    with pytest.raises(SearchRefused, match=r"depend on the time.* to its disk$"):
        search(tmp_path, "acceptor", WRITES_THE_TIME)


@pytest.mark.parametrize("name", ["A1", "A2", "A3"])
def test_a_twin_keeps_the_promises_of_each_acceptor(name, tmp_path):
    with pytest.raises(SearchRefused, match="such as who has promised"):
        search(tmp_path, "leader", REPEATS_ITS_ACCEPT.format(name=name), acceptors=3)


@pytest.mark.parametrize("field", ["acceptor", "leader"])
def test_a_variant_that_only_prints_or_keeps_a_time_passes(field, tmp_path):
    assert search(tmp_path, field, NOTES_THE_TIME, acceptors=2, crashes=True).verdict == "safe"


@pytest.mark.parametrize(
    ("test", "cause"), [("envelope.id", "the ids of messages"), ("now", "the time")]
)
def test_a_variant_is_not_blamed_for_an_error_that_only_the_search_causes(test, cause, tmp_path):
    with pytest.raises(SearchRefused, match=f"seems to depend on {cause}.* does not raise"):
        search(tmp_path, "acceptor", RAISES.format(test=test))


def test_an_error_that_the_twin_has_too_is_the_variants(tmp_path):
    with pytest.raises(AssertionError, match="mine"):
        search(tmp_path, "acceptor", RAISES.format(test="False"))


def test_an_error_that_only_the_twin_has_gives_no_pass(tmp_path):
    with pytest.raises(SearchRefused, match=r"depend on the time.* raises AssertionError"):
        search(tmp_path, "acceptor", RAISES.format(test="now < 1"))


def test_a_leader_keeps_its_own_promises_before_and_after_it_proposes(tmp_path):
    assert search(tmp_path, "leader", READS_ITS_OWN_PHASE_ONE, acceptors=2).verdict == "safe"


def test_a_phase_one_that_needs_fewer_promises_gets_a_verdict(tmp_path):
    body = """
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.needed = 1
    """
    shortened = write_variant(tmp_path, "phase_one", body)
    with open(shortened, "a", encoding="utf-8") as file:
        file.write(
            "class Short(RIGHT.leader_protocol):\n"
            "    def is_quorum(self, voters, size):\n"
            "        return super().is_quorum(voters, 1 if voters is self.promises else size)\n"
            "RULES = replace(RULES, leader_protocol=Short)\n"
        )
    bounds = Bounds(2, 1, rounds=1, rules=load_variant(shortened).classes)
    assert Search(bounds).run().verdict == "safe"


def explore(file, *options):
    return call("explore", "--rule", file, "--rounds=1", "--acceptors=1", *options)


def test_the_exhaustive_search_alone_gives_no_verdict(tmp_path):
    code, out, err = explore(write_variant(tmp_path, "acceptor", LEASE), "--exhaustive")
    assert (code, out) == (2, "")
    assert "cannot judge mine.py: A1 seems to depend on the time" in " ".join(err.split())


def test_harm_that_only_the_simplified_world_has_is_explained(tmp_path):
    code, _, err = explore(
        write_variant(tmp_path, "acceptor", FORGETS_AT_TIME_ZERO), "--exhaustive"
    )
    assert code == 2
    assert "A1 seems to depend on the time" in " ".join(err.split())


@pytest.mark.slow
def test_the_other_exhaustive_searches_still_look_for_harm(tmp_path):
    file = write_variant(tmp_path, "acceptor", LEASE_AFTER_A_CRASH)
    _, out, _ = call("explore", "--rule", file, "--acceptors=1", "--runs=2", "--jobs=1", "--json")
    report = json.loads(out)
    assert "the time" in report["search_refused"]
    assert [search["crashes"] for search in report["searches"]] == [False, False]


@pytest.mark.slow
def test_the_default_search_runs_its_other_stages(tmp_path):
    body = IGNORES_A_MESSAGE.format(test="envelope.id in self.seen")
    file = write_variant(tmp_path, "acceptor", body)
    code, out, _ = explore(file, "--runs=2", "--jobs=1", "--json")
    report = json.loads(out)
    assert (code, report["complete"]) == (3, False)
    assert "the ids of messages" in report["search_refused"]
    assert report["runs"] == 2
    assert report["short_takeovers"]["branches"]


HARMLESS = "def report(self): return super().report()"


def test_a_pass_says_that_the_search_simplifies_and_advises_the_default_one(tmp_path):
    code, out, _ = explore(write_variant(tmp_path, "acceptor_protocol", HARMLESS), "--exhaustive")
    assert code == 0
    assert "in every order, but simplified" in out
    advice = "limit      the search simplifies: run the default one too, without --exhaustive"
    assert advice in out.splitlines()


@pytest.mark.slow
def test_a_pass_of_the_default_search_says_so_too(tmp_path):
    body = "def may_promise(self, number): return number > self.promised"
    file = write_variant(tmp_path, "acceptor_protocol", body)
    _, out, _ = call(
        "explore", "--rule", file, "--rounds=1", "--runs=1", "--jobs=1", "--json", "--seed=2"
    )
    assert json.loads(out)["limit"].startswith("the exhaustive search simplifies")
