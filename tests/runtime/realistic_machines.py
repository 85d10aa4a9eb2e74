"""Correct state machines as people write them. Their files are below the working directory."""

import functools
import gzip
import json
import pickle
import sqlite3
from contextlib import closing
from pathlib import Path

from paxos_engine.roles.history.machine import KeyValueStore


def random_commands(rng, count):
    """Return commands that every machine understands. Half of the lists only read."""
    forms = rng.choice([["get {0}"], ["get {0}", "set {0} {1}"]])
    return [rng.choice(forms).format(rng.choice("abc"), rng.randrange(100)) for _ in range(count)]


def answers_without_cluster(make, commands):
    machine = make()
    outcomes = [machine.apply(command) for command in commands]
    return [getattr(outcome, "result", outcome) for outcome in outcomes]


class Plain:
    """A dict, stored as JSON."""

    def __init__(self):
        self.items = {}

    def apply(self, value):
        verb, key, *content = value.split()
        if verb == "set":
            self.write(key, *content)
        return str(self.read(key))

    def read(self, key):
        return self.items.get(key)

    def write(self, key, content):
        self.items[key] = content

    def snapshot(self):
        return json.dumps(self.items).encode()

    def restore(self, snapshot):
        self.items = json.loads(snapshot)


class Pickled(Plain):
    """Pickles all its attributes."""

    def snapshot(self):
        return gzip.compress(pickle.dumps(self.__dict__))

    def restore(self, snapshot):
        self.__dict__ = pickle.loads(gzip.decompress(snapshot))


class CachesSnapshot(Plain):
    """Encodes its state again only after a write."""

    encoded = None

    def write(self, key, content):
        super().write(key, content)
        self.encoded = None

    def snapshot(self):
        self.encoded = self.encoded or super().snapshot()
        return self.encoded


class LazyIndex(Plain):
    """Builds its index from the restored rows on first use."""

    def __init__(self):
        self.rows = []

    @functools.cached_property
    def items(self):
        return dict(self.rows)

    def restore(self, snapshot):
        self.rows = list(json.loads(snapshot).items())


class NothingWhileEmpty(Plain):
    """Has no snapshot before its first write."""

    def snapshot(self):
        return super().snapshot() if self.items else None


class SqliteInMemory(Plain):
    """Cannot be serialized before its first write, which creates the table."""

    location = ":memory:"

    def __init__(self):
        self.database = sqlite3.connect(
            self.location, check_same_thread=False, isolation_level=None
        )

    def __del__(self):
        if hasattr(self, "database"):
            self.database.close()

    def read(self, key):
        return self.database.execute("select content from items where key = ?", [key]).fetchone()

    def write(self, key, content):
        self.database.execute("create table if not exists items(key primary key, content)")
        self.database.execute("replace into items values(?, ?)", [key, content])

    def snapshot(self):
        return self.database.serialize()

    def restore(self, snapshot):
        self.database.deserialize(snapshot)


class SqliteInFile(SqliteInMemory):
    """Empties its file when it is made. A restored database has other bytes than its original."""

    location = "app.db"
    last_error = None

    def __init__(self):
        super().__init__()
        self.database.executescript("pragma synchronous = off; drop table if exists items")

    def restore(self, snapshot):
        with closing(sqlite3.connect(":memory:")) as source:
            source.deserialize(snapshot)
            source.backup(self.database)


class SqliteInDataDirectory(SqliteInFile):
    """Needs the data directory to exist."""

    location = "data/app.db"


class OnlyAFileName(Plain):
    """Has no state in its attributes. Its `restore` tidies the state, and returns a number."""

    def __init__(self):
        self.name = "items.txt"
        Path(self.name).write_bytes(b"")

    def read(self, key):
        return dict(map(str.split, self.snapshot().decode().splitlines())).get(key)

    def write(self, key, content):
        with open(self.name, "a", encoding="utf-8") as file:
            print(key, content, file=file)

    def snapshot(self):
        return Path(self.name).read_bytes()

    def restore(self, snapshot):
        newest = {line.split()[0]: line for line in snapshot.splitlines(keepends=True)}
        return Path(self.name).write_bytes(b"".join(newest.values()))


class SqliteByName(Plain):
    """Connects for each call, so no attribute shows its file. A restore changes the header."""

    def __init__(self):
        self.last_error = None
        Path("app.db").write_bytes(b"")
        self.execute("create table items(key primary key, content)")

    def connect(self):
        database = sqlite3.connect("app.db", isolation_level=None)
        database.execute("pragma synchronous = off")
        return closing(database)

    def execute(self, statement, *arguments):
        with self.connect() as database:
            return database.execute(statement, arguments).fetchone()

    def read(self, key):
        return self.execute("select content from items where key = ?", key)

    def write(self, key, content):
        self.execute("replace into items values(?, ?)", key, content)

    def snapshot(self):
        with self.connect() as database:
            return database.serialize()

    def restore(self, snapshot):
        with closing(sqlite3.connect(":memory:")) as source, self.connect() as database:
            source.deserialize(snapshot)
            source.backup(database)


@functools.cache
def singleton():
    """Return the one machine of a program. `cache_clear` stands for the program's end."""
    return CachesSnapshot()


class Wrapper:
    """Passes everything on to another machine."""

    def __init__(self, make=KeyValueStore):
        self.inner = make()

    def __getattr__(self, name):
        return getattr(self.inner, name)


def wrapped_singleton():
    return Wrapper(singleton)


class UpperCaseStore(KeyValueStore):
    """A subclass of the store."""

    def apply(self, value):
        return super().apply(value).result.upper()


def store_from_function():
    return KeyValueStore()


INDEPENDENT = [
    Plain,
    Pickled,
    CachesSnapshot,
    LazyIndex,
    NothingWhileEmpty,
    SqliteInMemory,
    Wrapper,
    UpperCaseStore,
    store_from_function,
]

FOR_ONE_LEADER = [
    SqliteInDataDirectory,
    SqliteInFile,
    SqliteByName,
    OnlyAFileName,
    singleton,
    wrapped_singleton,
]
"""All copies of these share their state."""

MACHINES = FOR_ONE_LEADER + INDEPENDENT
