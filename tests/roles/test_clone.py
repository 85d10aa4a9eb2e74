"""A cloned role behaves like the original, and shares no mutable state with it."""

import gc
import random
from collections import OrderedDict, defaultdict, deque

import pytest

from paxos_engine import ClusterView
from paxos_engine.roles.assembly.clone import clone
from paxos_engine.simulation.exhaustive.rolestate import frozen
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.world import World


@pytest.mark.parametrize("seed", range(4))
def test_clone_equals_the_role_and_is_unaffected_by_its_later_steps(seed: int) -> None:
    plan = generate_plan(seed)
    world = World(plan, ())
    world.run(plan.storm / 2)
    copies = {name: clone(node.role) for name, node in world.cluster.nodes.items()}
    before = {name: frozen(node.role) for name, node in world.cluster.nodes.items()}
    assert {name: frozen(copy) for name, copy in copies.items()} == before
    world.run(plan.storm)
    assert {name: frozen(copy) for name, copy in copies.items()} == before
    for copy in copies.values():
        copy.tick(plan.storm + 100.0)


def test_a_clone_preserves_shared_references() -> None:
    class Part:
        def __init__(self, shared: list[object]) -> None:
            self.shared = shared
            self.whole = self

    shared: list[object] = [[1]]
    first, second = clone((Part(shared), Part(shared)))
    assert first.shared is second.shared
    assert first.shared is not shared
    assert first.whole is first


def test_clone_deep_copies_containers_and_keeps_their_types() -> None:
    things = {
        "deque": deque([[1], [2]], maxlen=5),
        "ordered": OrderedDict(a=[1], b=[2]),
        "default": defaultdict(list, a=[1]),
        "set": {1, 2},
        "tuple": (1, [2]),
    }
    copy = clone(things)
    assert copy == things
    assert [type(value) for value in copy.values()] == [type(thing) for thing in things.values()]
    things["deque"][0].append(9)
    things["default"]["a"].append(9)
    things["tuple"][1].append(9)
    assert copy["deque"] == deque([[1], [2]])
    assert copy["deque"].maxlen == 5
    assert copy["default"]["new"] == []
    assert copy["tuple"] == (1, [2])


def test_a_clone_keeps_the_random_state_and_shares_designated_objects() -> None:
    rng = random.Random(1)
    rng.random()
    copy = clone(rng)
    same = clone([rng], shared=[rng])
    assert same[0] is rng
    assert copy.random() == rng.random()


def test_a_stored_method_is_bound_to_the_clone() -> None:
    class Part:
        def __init__(self) -> None:
            self.heard = 0
            self.call = self.hear

        def hear(self) -> None:
            self.heard += 1

    part = Part()
    copy = clone(part)
    copy.call()
    assert (part.heard, copy.heard) == (0, 1)


@pytest.mark.parametrize("copied", [clone, ClusterView.copy])
def test_cloning_creates_no_instance_dict(copied) -> None:
    view = ClusterView()
    copied(view)
    for part in (view, view.matrix):
        parts = gc.get_referents(part)
        assert not any(isinstance(part, dict) and "version" in part for part in parts)


def test_an_attribute_with_a_default_in_the_class_is_copied() -> None:
    class Counter:
        count: int = 0

    original = Counter()
    original.count = 3
    assert clone(original).count == 3


def test_a_list_within_tuples_is_not_shared() -> None:
    original = [(1, ([2],))]
    clone(original)[0][1][0].append(3)
    assert original == [(1, ([2],))]


def test_every_attribute_that_a_class_only_annotates_is_copied() -> None:
    class Annotated:
        first: int
        second: int

    original = Annotated()
    original.first = 1
    original.second = 2
    assert vars(clone(original)) == {"first": 1, "second": 2}
