"""No undo and no finding rests on a copy that acts unlike its node."""

import json
from pathlib import Path

import pytest

from paxos_engine import Lab, simulation
from paxos_engine.checks.history import LEARNED_IS_CHOSEN
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.lab import LabError, break_it
from paxos_engine.lab.lab import VariantLab, played_uncopied
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.scenarios.parser import parse_scenario
from paxos_engine.scenarios.runner import pin_source
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation.exhaustive.counterexample import check_entries, play_path
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.search import Search
from paxos_engine.trace.store.packed import Packable
from paxos_engine.variants.chains import ChainKind, ChainSearch
from paxos_engine.variants.runs import ChainRun
from paxos_engine.variants.scripts import built_in_scripts, play_script
from tests.tui.command import call
from tests.variant_files import write_variant

KNOWS_IF_COPIED = """
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.address = id(self)
        self.kept.append(self)  # or a copy could get its address
    kept = []
    def is_copy(self):
        return self.address != id(self)
"""

FORGETS_IF_COPIED = f"""{KNOWS_IF_COPIED}
    def receive(self, envelope, now):
        self._protocol = self.Forgets if self.is_copy() else RIGHT.acceptor_protocol
        return super().receive(envelope, now)
    class Forgets(RIGHT.acceptor_protocol):
        def report(self):
            return None
"""

HASTY_IF_COPIED = f"""{KNOWS_IF_COPIED}
    def is_quorum(self, voters, size):
        return (self.is_copy() and self.value is not None) or super().is_quorum(voters, size)
"""

BY_ROUND = """
    class Lenient(RIGHT.acceptor_protocol):
        def may_accept(self, number):
            return True
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.is_lenient = lambda number: {test}
    def receive(self, envelope, now):
        is_lenient = self.is_lenient(getattr(envelope.message, "number", self.highest))
        self._protocol = self.Lenient if is_lenient else RIGHT.acceptor_protocol
        return super().receive(envelope, now)
"""

IGNORES_REPEATS = """
    from dataclasses import dataclass
    from functools import cache
    @dataclass(frozen=True)
    class Memory:
        seen: set
    cached = staticmethod(cache(lambda name: Mine.Memory(set())))
    table = dict(A1=set(), A2=set(), A3=set())
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.memory = {memory}
    def receive(self, envelope, now):
        if envelope.message in self.memory.seen:
            return self.tick(now)
        self.memory.seen.add(envelope.message)
        return super().receive(envelope, now)
"""

NOTES_SENDERS = """
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.heard = {empty}
    def receive(self, envelope, now):
        heard, sender = self.heard, envelope.sender
        {note}
        return super().receive(envelope, now)
"""

HOLDS_A_GENERATOR = """
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.turns = (turn for turn in range(3))
"""

GETS_A_GENERATOR = """
    def receive(self, envelope, now):
        if self.name == "A2" and envelope.sender == "L1":
            self.turns = (turn for turn in range(3))
        return super().receive(envelope, now)
"""

FORGETS = """
    class Forgets(RIGHT.acceptor_protocol):
        def report(self):
            return None
    def start(self, now):
        self._protocol = self.Forgets
        return super().start(now)
"""

CANNOT_COPY = r"cannot copy Mine\.turns: .*generator"

NO_VERDICT = "no verdict on mine.py: copies of its nodes break .* never copied do not"


def explore(file, *options):
    return call("explore", "--rule", file, "--rounds", "1", *options)


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    (folder := tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(folder)


@pytest.fixture
def forgets(tmp_path):
    return write_variant(tmp_path, "acceptor", FORGETS_IF_COPIED)


@pytest.mark.parametrize("memory", ["self.cached(self.name)", "self.Memory(self.table[self.name])"])
def test_an_undo_takes_back_what_a_cache_or_a_global_holds_too(memory, tmp_path):
    lab = Lab(write_variant(tmp_path, "acceptor", IGNORES_REPEATS.format(memory=memory)))
    first = lab.do("deliver accept L1->A1")
    lab.undo()
    assert lab.do("deliver accept L1->A1") == first


def test_an_undo_does_not_see_what_nodes_that_were_never_copied_did_to_a_global(tmp_path):
    body = IGNORES_REPEATS.format(memory="self.Memory(self.table[self.name])")
    lab = Lab(write_variant(tmp_path, "acceptor", body))
    first = lab.do("deliver accept L1->A1")
    played_uncopied(lab, lab.moves)  # as `break_it` does with each finding
    lab.undo()
    assert lab.do("deliver accept L1->A1") == first
    lab.switch_rules("")
    lab.switch("A")
    assert lab.entries == first


def test_a_method_of_a_part_stays_bound_to_it_when_the_lab_switches_to_a_variant(tmp_path):
    body = """
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.knows = self.log.knows
    """
    lab = Lab(write_variant(tmp_path, "leader", body))
    assert lab.role("L1").knows(1)
    assert lab.role("L1").knows.__self__ is lab.role("L1").log


def test_a_packed_checkpoint_keeps_a_closure_with_its_node(tmp_path):
    file = write_variant(tmp_path, "acceptor", BY_ROUND.format(test="self"))
    config = RunConfig(ProtocolConfig(rules=load_variant(file).classes))
    checkpoint = Packable(ReplayNode("A1", config))
    checkpoint.pack()
    role = checkpoint.load().copy().role
    assert role.is_lenient(None) is role


@pytest.mark.slow
def test_the_exhaustive_search_finds_the_harm_of_a_closure_over_the_node(tmp_path):
    body = BY_ROUND.format(test="number.round == self.highest.round")
    code, out, _ = explore(
        write_variant(tmp_path, "acceptor", body), "--exhaustive", "--no-crashes"
    )
    assert code == 1
    assert "UNSAFE" in out


@pytest.mark.slow
def test_a_safe_variant_with_a_closure_over_the_node_is_not_called_unsafe(tmp_path):
    body = BY_ROUND.format(test="number >= self.highest")
    _, out, _ = explore(write_variant(tmp_path, "acceptor", body), "--runs=2", "--jobs=1", "--json")
    report = json.loads(out)
    assert report["finding"] is None
    assert report["complete"]


def small_search(file, acceptors=3):
    return Search(Bounds(acceptors, rounds=1, rules=load_variant(file).classes)).run()


@pytest.mark.slow
def test_a_dict_whose_order_is_never_read_makes_no_more_states_than_a_set(tmp_path):
    found = [
        small_search(write_variant(tmp_path, "acceptor", body, name), acceptors=2)
        for name, body in [
            ("a_dict.py", NOTES_SENDERS.format(empty="{}", note="heard[sender] = True")),
            ("a_set.py", NOTES_SENDERS.format(empty="set()", note="heard.add(sender)")),
        ]
    ]
    assert [search.verdict for search in found] == ["safe", "safe"]
    assert found[0].states == found[1].states


@pytest.mark.slow
@pytest.mark.parametrize(
    "weights", ["dict()", "defaultdict(int)", "Counter()", "OrderedDict()", "self.Weights()"]
)
def test_a_leader_with_the_same_entry_for_each_acceptor_is_searched(weights, tmp_path):
    body = f"""
        class Weights(dict):
            pass
        def __init__(self, *arguments, **options):
            from collections import Counter, OrderedDict, defaultdict
            super().__init__(*arguments, **options)
            self.weights = {weights}
            self.weights.update(dict.fromkeys(self.quorums.acceptors, 1))
    """
    assert small_search(write_variant(tmp_path, "leader", body), acceptors=2).verdict == "safe"


@pytest.mark.slow
@pytest.mark.parametrize("order", [["L1", "L2"], ["L2", "L1"]])
def test_harm_that_needs_one_order_of_a_dict_is_found(order, tmp_path):
    body = f"""
        class Lenient(RIGHT.acceptor_protocol):
            def may_accept(self, number):
                return True
        heard = dict()
        def receive(self, envelope, now):
            is_lenient = list(self.heard) == {order} and self.highest.round == 1
            is_prepare = type(envelope.message).__name__ == "Prepare"
            self.heard = self.heard | {{envelope.sender if is_prepare else "an accept": True}}
            self._protocol = self.Lenient if is_lenient else RIGHT.acceptor_protocol
            effects = super().receive(envelope, now)
            self._protocol = RIGHT.acceptor_protocol
            return effects
    """
    found = small_search(write_variant(tmp_path, "acceptor", body))
    assert check_entries(play_path(found.path).entries).violation


def test_each_order_of_a_dict_is_searched_if_a_node_reads_it(tmp_path):
    body = """
        heard = dict()
        def receive(self, envelope, now):
            from paxos_engine.roles.messages import Nack
            effects = super().receive(envelope, now)
            if len(self.heard) == 2:  # a step after the one in which the two orders meet
                first = next(iter(self.heard))
                effects.send(first, Nack(self.highest, instance=1, promised=self.highest))
            if type(envelope.message).__name__ == "Prepare":
                self.heard = self.heard | {envelope.sender: True}
            return effects
    """
    rules = load_variant(write_variant(tmp_path, "acceptor", body)).classes
    search = Search(Bounds(1, rounds=1, rules=rules))
    assert search.run().verdict == "safe"
    steps = search.moves.acceptor_steps
    orders = {tuple(steps.role(state).heard) for state in range(len(steps))}
    assert orders >= {("L1", "L2"), ("L2", "L1")}
    assert not steps.does_order_matter()


def test_a_pass_of_the_exhaustive_search_names_its_assumption(tmp_path):
    file = write_variant(tmp_path, "acceptor_protocol", "def report(self): return super().report()")
    code, out, _ = explore(file, "--exhaustive", "--acceptors", "2")
    assert code == 0
    assert "not tried  state that a node keeps outside itself" in out


def test_scenarios_and_lessons_are_played_by_nodes_that_were_never_copied(forgets):
    variant = load_variant(forgets).classes
    continued = [script for script in built_in_scripts(variant) if script.scenario.start.source]
    assert continued
    for script in continued:
        cluster = play_script(script, variant).run.cluster
        assert not cluster.nodes["A1"].role.is_copy(), script.name


@pytest.mark.slow
def test_a_chain_that_only_copies_play_gives_no_verdict(forgets):
    code, out, err = explore(forgets, "--runs=8", "--jobs=1")
    assert (code, out) == (2, "")
    assert "but nodes that were never copied do not" in " ".join(err.split())


def test_a_value_that_only_copies_learn_too_early_gives_no_verdict(tmp_path):
    variant = load_variant(write_variant(tmp_path, "leader_protocol", HASTY_IF_COPIED))
    search = ChainSearch(ChainKind.SHORT, 25)
    runs = (ChainRun(search, position) for position in range(search.chains))
    with pytest.raises(LabError, match=NO_VERDICT):
        [list(run.confirmed_traces(variant, LEARNED_IS_CHOSEN)) for run in runs]


def test_the_lab_names_an_attribute_that_cannot_be_copied(tmp_path):
    with pytest.raises(LabError, match=f"^{CANNOT_COPY}"):
        Lab(write_variant(tmp_path, "acceptor", HOLDS_A_GENERATOR))


@pytest.mark.parametrize(
    ("enter", "moves"),
    [
        (Lab, ["deliver accept L1->A2"]),
        (Lab, ["run-on 60"]),  # long enough for a snapshot
        (Lab, ["deliver accept L1->A2", "rules right"]),
        (Lab.single, ["claim L1", "deliver prepare L1->A2"]),
    ],
)
def test_a_move_after_which_a_node_cannot_be_copied_is_refused(enter, moves, tmp_path):
    lab = enter(write_variant(tmp_path, "acceptor", GETS_A_GENERATOR))
    lab.do("crash A3")
    before = lab.moves, lab.entries.copy(), lab.choices(), lab.branches()
    with pytest.raises(LabError, match=r"^cannot copy \w+\.turns: .*generator"):
        lab.do(*moves)
    assert (lab.moves, lab.entries, lab.fork().choices(), lab.branches()) == before


def test_break_it_names_an_attribute_that_cannot_be_copied(tmp_path):
    with pytest.raises(LabError, match=CANNOT_COPY):
        list(break_it(Lab(write_variant(tmp_path, "acceptor", GETS_A_GENERATOR + FORGETS))))


def test_the_lab_of_a_recording_names_an_attribute_that_cannot_be_copied(tmp_path):
    body = GETS_A_GENERATOR.replace('self.name == "A2" and envelope.sender == "L1"', "now > 0")
    with pytest.raises(LabError, match=CANNOT_COPY):
        from_recording(write_variant(tmp_path, "acceptor", body))


@pytest.mark.slow
@pytest.mark.parametrize("body", [HOLDS_A_GENERATOR, GETS_A_GENERATOR], ids=["early", "late"])
def test_the_search_names_an_attribute_that_cannot_be_copied(body, tmp_path):
    file = write_variant(tmp_path, "acceptor", body)
    code, _, err = explore(file, "--runs=2", "--jobs=1")
    assert code == 2
    assert "cannot copy Mine.turns" in " ".join(err.split())


def test_break_it_reports_nothing_that_only_copies_do(forgets):
    with pytest.raises(LabError, match=NO_VERDICT):
        next(progress for progress in break_it(Lab(forgets)) if progress.best)


def from_built_in_start(file):
    return VariantLab(load_variant(file), ChainSearch(ChainKind.CONTENDED, 1).start_of(0))


def from_scenario(file):
    return Lab.from_scenario(shipped_scenario("S06").under_variant(load_variant(file)), after=2)


def from_pinned_branch(file):
    lab = Lab()
    lab.do("deliver accept L1->A1")
    scenario = parse_scenario(lab.export("branch")[0], "branch")
    return Lab.from_scenario(pin_source(scenario.under_variant(load_variant(file))), after=1)


def from_recording(file):
    simulation.record_run(3, Path("run.jsonl"), load_variant(file).classes)
    return Lab.from_recording("run.jsonl", at=500, wrong_rule=file)


ORIGINS = [Lab, Lab.single, from_built_in_start, from_scenario, from_pinned_branch, from_recording]


@pytest.mark.parametrize("enter", ORIGINS)
def test_nodes_that_were_never_copied_play_the_same_from_any_origin(enter, tmp_path):
    lab = enter(write_variant(tmp_path, "acceptor", KNOWS_IF_COPIED))
    lab.do("run-on 1")
    assert lab.role("A1").is_copy()
    for _ in range(2):
        fresh = played_uncopied(lab, lab.moves)
        assert not fresh.role("A1").is_copy()
        assert fresh.entries == lab.entries
    lab.undo()
    lab.redo()
    assert lab.entries == fresh.entries


def test_timers_that_differ_on_two_ways_to_a_state_are_not_taken_for_a_wrong_copy(tmp_path):
    body = """
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.margin = 0
    """
    rules = load_variant(write_variant(tmp_path, "leader_protocol", body)).classes
    assert Search(Bounds(2, rounds=1, rules=rules, phase1=1, phase2=2)).run().verdict == "safe"


ENTERS_A_GLOBAL = """
    made = []
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.made.append(self)
"""


@pytest.mark.parametrize(("field", "name"), [("acceptor", "A1"), ("leader", "L1")])
@pytest.mark.parametrize("enter", ORIGINS)
def test_a_confirming_replay_builds_no_node_after_those_that_it_plays(enter, field, name, tmp_path):
    lab = enter(write_variant(tmp_path, field, ENTERS_A_GLOBAL))
    lab.do("run-on 1")
    role = played_uncopied(lab, lab.moves).role(name)
    assert [node for node in role.made if node.name == name][-1] is role


def test_a_confirming_replay_builds_no_node_for_a_snapshot_or_a_crashed_acceptor(
    tmp_path, monkeypatch
):
    monkeypatch.setattr("paxos_engine.lab.playthrough.SNAPSHOT_SPACING", 1)
    lab = Lab(write_variant(tmp_path, "acceptor", ENTERS_A_GLOBAL))
    lab.do("crash A1", "recover A1", "deliver accept L1->A1")
    made = lab.role("A1").made
    made.clear()
    played_uncopied(lab, lab.moves)
    assert [node.name for node in made] == ["A1", "A2", "A3", "A1"]
