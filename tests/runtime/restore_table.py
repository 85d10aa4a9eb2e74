"""Correct and faulty machines for the check of `restore`, and things that any of them may hold."""

import enum
import functools
import gzip
import itertools
import json
import logging
import random
import re
import threading
from array import array
from datetime import date
from decimal import Decimal
from pathlib import Path
from types import SimpleNamespace

from tests.runtime.realistic_machines import (
    INDEPENDENT,
    OnlyAFileName,
    Plain,
    SqliteByName,
    SqliteInFile,
)

EXTRAS = {
    "text": lambda machine: "shop",
    "decimal": lambda machine: Decimal("5.00"),
    "enum": lambda machine: enum.Enum("Mode", "OPEN SHUT").OPEN,
    "int enum": lambda machine: enum.IntEnum("Level", "LOW HIGH").LOW,
    "date": lambda machine: date(2020, 1, 1),
    "methods": lambda machine: {"do": machine.apply, "size": len},
    "partial": lambda machine: functools.partial(round, ndigits=2),
    "module": lambda machine: json,
    "pattern": lambda machine: re.compile("a"),
    "lock": lambda machine: threading.RLock(),
    "logger": lambda machine: logging.getLogger(),
    "random": lambda machine: random.Random(1),
    "count": lambda machine: itertools.count(),
}


def restore_case(make, extra, rng):
    """Return a new machine that also holds `extra`, and the snapshot of a used one."""
    used = make()
    for _ in range(rng.randint(4, 12)):  # some key is set twice
        used.apply(f"set {rng.choice('abc')} {rng.randrange(10, 100)}")
    snapshot = used.snapshot()
    machine = make()
    machine.extra = EXTRAS[extra](machine)
    return machine, snapshot


class GzipByName(OnlyAFileName):
    """Has the time of its start in its snapshots."""

    clock = itertools.count(1)

    def __init__(self):
        super().__init__()
        self.last_error = None
        self.started = next(self.clock)

    def read(self, key):
        return "ok"

    def snapshot(self):
        return gzip.compress(super().snapshot(), mtime=self.started)

    def restore(self, snapshot):
        Path(self.name).write_bytes(gzip.decompress(snapshot))


class ReturnsItsRowCount(SqliteByName):
    """Returns a tuple, which looks like the state."""

    def restore(self, snapshot):
        super().restore(snapshot)
        return self.execute("select count(*) from items")


class TidiesItsPath(OnlyAFileName):
    """Its snapshot shrinks, and its attributes show that it has a file."""

    def __init__(self):
        super().__init__()
        self.name = Path(self.name)
        self.last_error = None


class TidiesItsOpenFile(OnlyAFileName):
    """The same with a file that it keeps open."""

    def __init__(self):
        super().__init__()
        self.file = Path(self.name).open("rb")  # noqa: SIM115
        self.last_error = None

    def __del__(self):
        self.file.close()


class Vacuums(SqliteInFile):
    """Its snapshot shrinks, and it holds a connection."""

    def write(self, key, content):
        super().write(key, content * 5_000)  # leaves free pages
        super().write(key, content)

    def restore(self, snapshot):
        super().restore(snapshot)
        self.database.execute("vacuum")


class TidiesBytes(Plain):
    """Fills a buffer in place, with only the last command."""

    def __init__(self):
        self.commands = bytearray()

    def apply(self, value):
        self.commands.extend(f"\n{value}".encode())
        return "ok"

    def snapshot(self):
        return bytes(self.commands)

    def restore(self, snapshot):
        self.commands.extend(snapshot.splitlines()[-1])


class TidiesAnArray(TidiesBytes):
    """The same with an array."""

    def __init__(self):
        self.commands = array("B")
        self.last_error = None


class TidiesANamespace(TidiesBytes):
    """The same with a list inside an object that is written in C."""

    def __init__(self):
        self.state = SimpleNamespace(commands=[])

    @property
    def commands(self):
        return self.state.commands


class Balance(Plain):
    """Its whole state is a `Decimal`."""

    def __init__(self):
        self.total = Decimal(0)

    def apply(self, value):
        self.total += Decimal(value.split()[-1])
        return str(self.total)

    def snapshot(self):
        return str(self.total).encode()

    def restore(self, snapshot):
        self.total = Decimal(snapshot.decode())


def forgets_self(self, snapshot):
    pass


def misspells(self, snapshot):
    self.misspelt = snapshot


IN_MEMORY = [TidiesBytes, TidiesAnArray, TidiesANamespace, Balance]
IN_FILES = [
    SqliteInFile,
    SqliteByName,
    OnlyAFileName,
    GzipByName,
    ReturnsItsRowCount,
    TidiesItsPath,
    TidiesItsOpenFile,
    Vacuums,
]

CORRECT = [*IN_FILES, *IN_MEMORY, *INDEPENDENT]
FAULTY = [
    type(f"{kind.__name__}_{restore.__name__}", (kind,), {"restore": restore})
    for kind in (Plain, GzipByName, *IN_MEMORY)
    for restore in (forgets_self, misspells)
]
