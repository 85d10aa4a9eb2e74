"""Variants of several files, for the tests of copies, the search and workers."""

import sys

import pytest

from paxos_engine.scenarios.variant_file import load_variant

CONSTANTS = """\
from collections import Counter
from dataclasses import replace
from datetime import timedelta
from functools import cache, cached_property
from types import MappingProxyType
from typing import NamedTuple
from weakref import WeakValueDictionary
from paxos_engine import RIGHT
import near_modes
from near_modes import Policy
lazy from lazy_modes import LAZY, WATCHED

@cache
def named(name):
    return Policy([name])

LATE = None
def late_table():
    global LATE
    LATE = LATE or {"a": Policy([])}
    return LATE

class Settings:
    late = None

    @cached_property
    def policy(self):
        return Policy([])

    @classmethod
    def usual(cls):
        cls.late = cls.late or Policy([])
        return cls.late
SETTINGS = Settings()
named("cached")
near_modes.ADDED.append(Policy([]))

DURABLE, PATIENT = Policy({"sync": True}), Policy(timedelta(1))
TABLE = {"proxy": Policy(MappingProxyType({}))}
class Plan(NamedTuple):
    policy: Policy
PLAN = Plan(DURABLE)
BY_NAME, ALIVE = {}, WeakValueDictionary()
class Counts(Counter): ...
COUNTS = {"A1": Counts()}
COMPILED = type("function", (), {"__module__": None})()  # as in Cython, its module is no text

class Same(RIGHT.acceptor):
    USUAL = Policy([])

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.modes = self.constants()
        self.notes = Policy([])
        self.heard = []
        self.counts = COUNTS.get(self.name)
        WATCHED.extend([self.heard, self.notes])

    def constants(self, default=Policy({})):
        nested = [*TABLE.values(), self.USUAL, default, PLAN, *near_modes.ADDED[-1:]]
        return [DURABLE, PATIENT, *nested, named("cached"), near_modes.NEAR, LAZY]

    def receive(self, envelope, now):
        if self.modes[0] is not DURABLE:
            raise ValueError("a constant was copied")
        return super().receive(envelope, now)

RULES = replace(RIGHT, acceptor=Same)
"""

NEAR_MODES = """\
from dataclasses import dataclass

@dataclass(frozen=True)
class Policy:
    options: object

NEAR, ADDED = Policy({}), []
"""

LAZY_MODES = """\
from near_modes import Policy
LAZY, WATCHED = Policy({}), []
"""


@pytest.fixture
def with_constants(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", sys.path.copy())
    (tmp_path / "near_modes.py").write_text(NEAR_MODES)
    (tmp_path / "lazy_modes.py").write_text(LAZY_MODES)
    (path := tmp_path / "mine.py").write_text(CONSTANTS)
    yield load_variant(path)
    del sys.modules["near_modes"], sys.modules["lazy_modes"]


TYPED = """\
import os
from dataclasses import dataclass, replace
from decimal import Decimal
from paxos_engine import RIGHT
lazy import not_installed
lazy from typed_neighbour import START

type Count = Missing

@dataclass
class Note[T: Missing]:
    count: Count
    sender: Missing = None

class Same(RIGHT.acceptor):
    last: os._exit(1)

    def __init__(self, *arguments: os._exit(1), **options):
        super().__init__(*arguments, **options)
        self.extra = frozendict(a=Note(Decimal(START)))

    def plot(self):
        not_installed.show()

RULES = replace(RIGHT, acceptor=Same)
"""


@pytest.fixture
def typed(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", sys.path.copy())
    (tmp_path / "typed_neighbour.py").write_text("START = 7\n")
    (path := tmp_path / "mine.py").write_text(TYPED)
    yield path
    sys.modules.pop("typed_neighbour", None)
