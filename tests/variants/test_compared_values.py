"""The exhaustive search compares the ordinary Python objects that a variant holds."""

import logging
import re
from array import array
from collections import Counter, OrderedDict, defaultdict
from dataclasses import replace
from datetime import date
from decimal import Decimal
from fractions import Fraction
from functools import partial

import pytest

from paxos_engine import RIGHT
from paxos_engine.roles.assembly.clone import clone
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.rolestate import DICT_ORDER, frozen, own_values, without
from paxos_engine.simulation.exhaustive.search import Search
from paxos_engine.simulation.exhaustive.steps import SearchRefused
from paxos_engine.variants.exhaustive import unexercised_code
from tests.variants.held_values import Guarded, Mode, acceptor_with, holding


@pytest.mark.parametrize(
    "make",
    [
        *(Decimal, Fraction, complex, range, bytearray, date.fromordinal),
        lambda n: array("i", [n]),
        lambda n: re.compile("x" * n),
        lambda n: logging.getLogger(f"variant.{n}"),
        lambda n: dict.fromkeys([n, 3 - n]),  # a loop can see the order
    ],
)
def test_the_search_tells_values_of_any_class_apart(make):
    one, same, other = (frozen(clone(holding(make(number)))) for number in (1, 1, 2))
    assert one == same != other


class Hides(dict):
    """A kind of dict that shows a loop none of its items."""

    def items(self):
        return ()


@pytest.mark.parametrize("kind", [dict, partial(defaultdict, int), Counter, OrderedDict, Hides])
def test_the_order_of_any_kind_of_dict_is_compared_apart_from_its_items(kind):
    orders = ({"a": 1, "b": 2}, {"b": 2, "a": 1}, {"a": 1, "b": 3})
    one, reordered, other = (frozen(holding(kind(items))) for items in orders)
    assert one != reordered
    assert without(one, [DICT_ORDER]) == without(reordered, [DICT_ORDER])
    assert without(one, [DICT_ORDER]) != without(other, [DICT_ORDER])


def test_the_search_sees_an_item_move_in_an_ordered_dict():
    role = holding(OrderedDict(a=1, b=2))
    before = frozen(role)
    role.extra.move_to_end("a")
    assert frozen(role) != before


def test_the_search_tells_kinds_of_dict_and_their_defaults_apart():
    dicts = [{}, OrderedDict(), Counter(), defaultdict(int), defaultdict(list)]
    assert len({frozen(holding(each)) for each in dicts}) == len(dicts)


def test_the_search_tells_one_list_in_two_attributes_from_two_lists():
    role = holding([])
    role.other = role.extra
    twin = holding([])
    twin.other = []
    assert frozen(clone(role)) == frozen(role) != frozen(twin)


MEMORIES = {}
LOUD = ["a constant that is not frozen"]
SQUARES = Mode({})


class SharesItsMemory(RIGHT.acceptor):
    """Ignores repeated messages. All nodes of its name get the same memory from a global."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.memory = MEMORIES.setdefault(self.name, Mode(set()))

    def receive(self, envelope, now):
        is_repeated = envelope.message in self.memory.notes
        self.memory.notes.add(envelope.message)
        return self.tick(now) if is_repeated else super().receive(envelope, now)


class SilentIfCopied(RIGHT.acceptor):
    """Its copies have the same state, but send nothing."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.mode = LOUD

    def receive(self, envelope, now):
        effects = super().receive(envelope, now)
        if self.mode is not LOUD:
            effects.messages.clear()
        return effects


class NeverProposesIfCopied(RIGHT.leader):
    """Its copies differ in their state before they would send anything else."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.mode = LOUD

    def receive(self, envelope, now):
        return super().receive(envelope, now) if self.mode is LOUD else self.tick(now)


class KnowsItsAddress(RIGHT.acceptor):
    """Its only attribute is a number, and yet its copies send nothing."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.address = id(self)

    def receive(self, envelope, now):
        effects = super().receive(envelope, now)
        return effects if self.address == id(self) else self.tick(now)


class Labelled(RIGHT.acceptor):
    """No two such nodes have the same labels."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.label = f"{id(self):x}"
        self.token = object()


class LabelledAndUnlikeItsCopy(Labelled):
    """Only an attribute beside its labels shows that it was copied."""

    def receive(self, envelope, now):
        self.is_copy = self.label != f"{id(self):x}"
        return super().receive(envelope, now)


class AsksItself(RIGHT.leader):
    """A closure leads back to the whole leader."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.is_first = lambda: self.name == "L1"


class FillsAConstant(RIGHT.acceptor):
    """Keeps computed results in a constant."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.squares = SQUARES

    def receive(self, envelope, now):
        self.squares.notes.setdefault(3, 9)
        return super().receive(envelope, now)


class SetsItsOwnFirst(RIGHT.election):
    """Its copies get their attributes in another order."""

    def __init__(self, *arguments, **options):
        self.notes = []
        super().__init__(*arguments, **options)


class RemembersItsWait(RIGHT.election):
    """Its state depends on the jitter."""

    def back_off(self, now):
        super().back_off(now)
        self.waits = [self.suspect_at - now]


@pytest.mark.parametrize("crashes", [False, True])
@pytest.mark.parametrize(
    ("classes", "name"),
    [
        ({"acceptor": SharesItsMemory}, "A1"),
        ({"acceptor": SilentIfCopied}, "A1"),
        ({"acceptor": KnowsItsAddress}, "A1"),
        ({"acceptor": LabelledAndUnlikeItsCopy}, "A1"),
        ({"leader": NeverProposesIfCopied}, "L1"),
    ],
)
def test_the_search_gives_no_verdict_if_a_copy_acts_unlike_its_node(classes, name, crashes):
    MEMORIES.clear()
    bounds = Bounds(acceptors=2, rounds=1, crashes=crashes, rules=replace(RIGHT, **classes))
    with pytest.raises(SearchRefused, match=f"a copy of {name} behaves unlike {name} itself"):
        Search(bounds).run()


@pytest.mark.parametrize("crashes", [False, True])
@pytest.mark.parametrize(
    "classes",
    [
        {"acceptor": FillsAConstant},
        {"acceptor": Labelled},
        {"leader": AsksItself},
        {"election": SetsItsOwnFirst},
        {"election": RemembersItsWait},
    ],
)
def test_the_search_judges_a_variant_whose_copies_act_like_its_nodes(classes, crashes):
    rules = replace(RIGHT, **classes)
    assert Search(Bounds(2, rounds=1, crashes=crashes, rules=rules)).run().verdict == "safe"


def test_a_value_that_only_copies_itself_is_copied_but_not_searched():
    role = holding(Guarded([1]))
    clone(role).extra.items.append(2)
    assert role.extra.items == [1]
    with pytest.raises(SearchRefused, match="the states of A1 cannot be compared"):
        Search(Bounds(rounds=1, rules=acceptor_with(lambda: Guarded([]))))


@pytest.mark.parametrize("name", ["A1", "L1"])
def test_the_built_in_roles_have_no_value_that_needs_the_slow_check(name):
    assert not list(own_values(frozen(ProtocolConfig().make(name, 1))))


def test_annotations_are_no_code_that_the_search_has_to_run(typed):
    variant = load_variant(typed).classes
    search = Search(Bounds(acceptors=2, rounds=1, rules=variant))
    search.run()
    assert unexercised_code(variant, search.moves) == "it never runs mine.py:23, in plot"
