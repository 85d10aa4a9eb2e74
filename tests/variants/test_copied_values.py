"""A copy of a variant's node has its own of each ordinary Python object, but for the constants."""

import subprocess
import sys
import threading
import weakref
from collections import defaultdict, namedtuple
from functools import cache, partial
from types import SimpleNamespace

import pytest

from paxos_engine import Lab
from paxos_engine.roles.assembly.clone import clone
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation.exhaustive.rolestate import frozen
from tests.variant_files import write_variant
from tests.variants.held_values import Guarded, Mode, holding


class Tally(dict):
    """A collection with an attribute."""

    def __init__(self, needed):
        self.needed = needed


class Private:
    """Its slot has a mangled name."""

    __slots__ = ("__items", "unset")

    def __init__(self, items):
        self.__items = items

    def __call__(self):
        return self.__items


class Reduces:
    """Tells pickle how to build it."""

    __init__ = Guarded.__init__

    def __reduce__(self):
        return Reduces, (self.items,)


class SavesItself:
    """Leaves a part out of its state, and makes it again."""

    def __init__(self, items):
        self.__setstate__([items])

    def __getstate__(self):
        return [self.items]

    def __setstate__(self, state):
        [self.items] = state
        self.turns = (turn for turn in range(3))


class Reader(Private):
    """Has a method to bind."""

    def read(self):
        return self()


FAST = Mode("fast")
UNSET = object()

HOLDERS = {
    "frozendict": (lambda items: frozendict(a=items), lambda held: held["a"]),  # noqa: F821
    "namespace": (lambda items: SimpleNamespace(a=items), lambda held: held.a),
    "frozen dataclass": (Mode, lambda held: held.notes),
    "subclass of dict": (Tally, lambda held: held.needed),
    "slots": (Private, lambda held: held()),
    "partial": (lambda items: partial(print, items), lambda held: held.args[0]),
    "closure": (lambda items: lambda: items, lambda held: held()),
    "default": (lambda items: lambda kept=items: kept, lambda held: held()),
    "keyword default": (lambda items: lambda *, kept=items: kept, lambda held: held()),
    "bound method": (lambda items: Reader(items).read, lambda held: held()),
    "method in C": (lambda items: items.append, lambda held: held.__self__),
    "cached closure": (lambda items: cache(lambda: items), lambda held: held()),
    "default factory": (lambda items: defaultdict(lambda: items), lambda d: d.default_factory()),
    "reduce": (Reduces, lambda held: held.items),
    "getstate": (SavesItself, lambda held: held.items),
    "beside a lock": (lambda items: [threading.Lock(), items], lambda held: held[1]),
    "after many numbers": (lambda items: [*range(99), items], lambda held: held[-1]),
    "in a set": (lambda items: {Private(items)}, lambda held: next(iter(held))()),
    "in a key": (lambda items: {Private(items): 1}, lambda held: next(iter(held))()),
}
"""How to put a list into a value, and how to get it out again."""


@pytest.mark.parametrize(("put", "get"), HOLDERS.values(), ids=HOLDERS)
def test_a_copy_is_equal_until_a_value_inside_changes(put, get):
    role = holding(put([1]))
    copy = clone(role)
    assert type(copy.extra) is type(role.extra)
    assert frozen(copy) == frozen(role)
    get(copy.extra).append(2)
    assert get(role.extra) == [1]
    assert frozen(copy) != frozen(role)


def test_constants_and_references_to_the_role_keep_their_identity():
    role = holding(defaultdict(list, a=[FAST, UNSET]))
    role.helper = SimpleNamespace(owner=role, modes=role.extra)
    copy = clone(role)
    assert copy.extra["a"][0] is FAST
    assert copy.extra["a"][1] is UNSET
    assert copy.helper.owner is copy
    assert copy.helper.modes is copy.extra
    assert frozen(clone(copy)) == frozen(copy)


@pytest.mark.parametrize("name", ["extra", "_protocol"])
def test_a_closure_over_the_role_leads_to_the_copy(name):
    role = holding(None)
    setattr(role, name, lambda: role)
    copy = clone(role)
    assert getattr(copy, name)() is copy


def test_a_value_that_copies_itself_finds_the_copy_of_the_role():
    role = holding(None)
    role.extra = Guarded([role])
    copy = clone(role)
    assert copy.extra.items == [copy]


def test_a_class_that_is_made_in_a_call_is_shared_if_it_reads_no_variables():
    role = holding(namedtuple("Row", "items")([]))
    role.kind = type(role.extra)
    copy = clone(role)
    assert type(copy.extra) is copy.kind is role.kind
    assert copy.extra.items is not role.extra.items


def test_a_frozen_constant_stays_one_object(with_constants):
    role = ProtocolConfig(rules=with_constants.classes).make("A1", 1)
    assert list(map(id, clone(role).modes)) == list(map(id, role.constants()))


@pytest.mark.parametrize(
    "lookup",
    [
        "named('late')",
        "BY_NAME.setdefault('late', Policy([]))",
        "ALIVE.setdefault('late', Policy([]))",
        "late_table()['a']",
        "SETTINGS.policy",
        "Settings.usual()",
    ],
)
def test_what_is_made_during_a_run_is_state_wherever_it_is_kept(with_constants, lookup):
    role = ProtocolConfig(rules=with_constants.classes).make("A1", 1)
    role.late = eval(lookup, vars(sys.modules[type(role).__module__]))
    clone(role).late.options.append("in the copy")
    assert "in the copy" not in role.late.options


def test_a_frozen_object_without_mutable_parts_stays_one_object_whenever_it_is_made():
    role = holding(Mode(("made", Mode("now"))))
    assert clone(role).extra is role.extra


def test_the_state_of_a_node_is_copied_even_if_a_global_holds_it_too(with_constants):
    role = ProtocolConfig(rules=with_constants.classes).make("A1", 1)
    copy = clone(role)
    copy.notes.options.append(1)
    copy.heard.append(1)
    copy.counts["votes"] += 1
    assert (role.notes.options, role.heard, role.counts) == ([], [], {})


def class_that_reads(role):
    class Rule:
        def allows(self, number):
            return number > role.highest

    return Rule


@pytest.mark.parametrize(
    ("make", "reason"),
    [
        (lambda role: (name for name in role.leaders), "generator"),
        (weakref.proxy, "weak proxy"),
        (class_that_reads, "class Rule is made anew"),
        (lambda role: class_that_reads(role)(), "class Rule is made anew"),
    ],
)
def test_a_value_that_cannot_be_copied_is_named(make, reason):
    role = holding(None)
    role.extra = [make(role)]
    with pytest.raises(TypeError, match=rf"^cannot copy Holds\.extra: .*{reason}"):
        clone(role)


def test_the_lab_undoes_a_move_under_a_typed_variant(typed):
    lab = Lab(str(typed))
    lab.do("deliver accept L1->A1")
    lab.role("A1").extra["a"].count += 1
    lab.undo()
    assert lab.role("A1").extra["a"].count == 7


class Settings:
    """A global that can change."""


SETTINGS = Settings()


def test_a_weak_reference_to_a_global_stays_alive_in_copies():
    role = holding([weakref.ref(SETTINGS)])
    copy = clone(clone(role))
    assert copy.extra[0]() is SETTINGS


@pytest.mark.parametrize("order", [1, -1], ids=["reference first", "part first"])
def test_a_weak_reference_to_a_part_leads_to_the_copy_of_that_part(order):
    part = Settings()
    copy = clone(holding([weakref.ref(part), part][::order]))
    reference, copied_part = copy.extra[::order]
    assert reference() is copied_part is not part


SKIPS_TEN_ROUNDS = """
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        usual = self.election.next_number
        self.election.next_number = lambda: (number := usual())._replace(round=number.round + 10)
"""


def test_the_lab_keeps_what_a_variant_adds_to_one_of_our_parts(tmp_path):
    lab = Lab(write_variant(tmp_path, "leader", SKIPS_TEN_ROUNDS))
    for _ in range(2):
        lab.do("claim L2")
        assert lab.role("L2").number.round == 12
        lab.undo()
    lab.do("rules right", "claim L2")
    assert lab.role("L2").number.round == 2


def test_what_a_variant_adds_to_one_of_our_parts_is_state(tmp_path):
    rules = load_variant(write_variant(tmp_path, "leader", SKIPS_TEN_ROUNDS)).classes
    role = ProtocolConfig(rules=rules).make("L1", 1)
    role.election.notes = []
    copy = clone(role)
    assert frozen(copy) == frozen(role)
    copy.election.notes.append(1)
    assert frozen(copy) != frozen(role)
    role.election.notes = (note for note in ())
    with pytest.raises(TypeError, match=r"^cannot copy Election\.notes: .*generator"):
        clone(role)


def test_loading_a_variant_leaves_nothing_that_keeps_the_objects_of_later_imports(tmp_path):
    (tmp_path / "table.py").write_text("class Row: ...\nROWS = [Row()]\n")
    program = f"""if True:
        import sys, weakref
        from paxos_engine.scenarios.variant_file import load_variant
        finders = sys.meta_path.copy()
        load_variant({write_variant(tmp_path, "leader", SKIPS_TEN_ROUNDS)!r})
        import table
        row = weakref.ref(table.ROWS.pop())
        print(row(), sys.meta_path == finders)
    """
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, check=False)
    assert done.stdout == b"None True\n", done.stderr


def test_only_lazy_imports_of_the_users_own_files_run_at_loading(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", sys.path.copy())
    monkeypatch.delitem(sys.modules, "this", raising=False)
    (tmp_path / "fails_to_load.py").write_text("raise SystemExit\n")
    (path := tmp_path / "mine.py").write_text(
        "lazy import this, fails_to_load, not_installed\nfrom paxos_engine import RIGHT as RULES\n"
    )
    load_variant(path)
    assert "this" not in sys.modules
