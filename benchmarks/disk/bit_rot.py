"""Bit rot detection in our write-ahead log, SQLite and (if installed) LMDB.

Each trial flips one bit in the middle of a store that was not closed cleanly, then reopens the
store in a new process. "silent" means that records were lost or changed without an error; "killed"
means that the reading process crashed.
"""

import multiprocessing
import shutil
import sqlite3
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path

from benchmarks.disk.storage import version_of_lmdb
from benchmarks.measuring.harness import Progress, Table, make_rows
from benchmarks.measuring.scale import Scale
from paxos_engine.roles.effects import AcceptRecord, Record
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.record_codec import pack
from paxos_engine.storage.wal import DurableDisk

try:
    import lmdb  # optional: used only as a reference
except ImportError:
    lmdb = None

ROT_RECORDS = 500
FLIPS = 40
OUTCOMES = ("silent", "killed", "refused", "unharmed")


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the outcome counts of each store. Nothing is timed, so one round is enough."""
    flips = FLIPS // 4 if scale.is_quick else FLIPS
    results = {}
    for store in STORES:
        progress(store)
        outcomes, min_left = inject_flips(store, flips)
        counts = {kind: float(outcomes[kind]) for kind in OUTCOMES}
        results[store] = [{**counts, "fewest records left": float(min_left)}]
    title = f"{flips} single bit flips in {ROT_RECORDS} records"
    return [Table(title, make_rows(results), ["LMDB: " + version_of_lmdb()])]


def records(count: int) -> list[Record]:
    """Return records that differ, so that a changed one is noticed."""
    number = ProposalNumber(3, 2)
    return [AcceptRecord(number, n, Command("C1", n, "v" * 60, n, 1)) for n in range(1, count + 1)]


@contextmanager
def written_log(directory: Path) -> Iterator[Path]:
    """Write a log with one sync per record, and yield its file while it is still open."""
    disk = DurableDisk(directory, "bench", "A1", create=True)
    for record in records(ROT_RECORDS):
        disk.append([record])
        disk.sync()
    yield directory / "log-00000001"
    disk.close()


def read_log_again(directory: Path) -> list[bytes]:
    """Open the log as a restart does and return its records."""
    with closing(DurableDisk(directory, "bench", "A1")) as disk:
        return [b"" if disk.notice else pack(record) for record in disk.records()]


@contextmanager
def written_sqlite(directory: Path) -> Iterator[Path]:
    """Insert rows, a transaction for each; yield the WAL, not yet moved to the database."""
    database = sqlite3.connect(directory / "base.sqlite", isolation_level=None)
    for pragma in ("journal_mode=wal", "synchronous=full", "wal_autocheckpoint=0"):
        database.execute(f"pragma {pragma}")
    database.execute("create table log (number integer primary key, body blob)")
    database.execute("pragma wal_checkpoint(truncate)")  # keeps the schema out of the damaged WAL
    for record in records(ROT_RECORDS):
        database.execute("insert into log (body) values (?)", (pack(record),))
    yield directory / "base.sqlite-wal"
    database.close()


def read_sqlite_again(directory: Path) -> list[bytes]:
    """Open the database, let it check itself, and return its rows."""
    with closing(sqlite3.connect(directory / "base.sqlite")) as database:
        (verdict,) = database.execute("pragma integrity_check").fetchone()
        if verdict != "ok":
            raise sqlite3.DatabaseError(verdict)
        return [body for (body,) in database.execute("select body from log order by number")]


@contextmanager
def written_lmdb(directory: Path) -> Iterator[Path]:
    """Put records, a transaction for each; yield the data file."""
    with closing(lmdb.open(str(directory), map_size=1 << 20)) as database:
        for number, record in enumerate(records(ROT_RECORDS)):
            with database.begin(write=True) as transaction:
                transaction.put(number.to_bytes(8, "big"), pack(record), append=True)
        yield directory / "data.mdb"


def read_lmdb_again(directory: Path) -> list[bytes]:
    """Open the environment and return its values."""
    with (
        closing(lmdb.open(str(directory), map_size=1 << 20)) as database,
        database.begin() as transaction,
    ):
        return [bytes(body) for _, body in transaction.cursor()]


STORES = {
    "our log": (written_log, read_log_again, StorageError),
    "SQLite WAL": (written_sqlite, read_sqlite_again, sqlite3.DatabaseError),
    **({"LMDB": (written_lmdb, read_lmdb_again, lmdb.Error)} if lmdb else {}),
}


def inject_flips(store: str, flips: int) -> tuple[Counter[str], int]:
    """Run the trials; return the outcome counts and the fewest records left by a silent loss."""
    write = STORES[store][0]
    outcomes: Counter[str] = Counter()
    min_left = ROT_RECORDS
    with tempfile.TemporaryDirectory(dir=Path.cwd()) as scratch:
        original = Path(scratch) / "original"
        original.mkdir()
        with write(original) as file:  # a copy of what a power cut would leave
            end = len(file.read_bytes().rstrip(b"\0"))
            for index in range(flips):
                copy = Path(scratch) / "copy"
                shutil.rmtree(copy, ignore_errors=True)
                shutil.copytree(original, copy, ignore=shutil.ignore_patterns("*-shm", "lock*"))
                flip(copy / file.name, end // 4 + index * (end // 2) // flips, index % 8)
                outcome, left = in_child(partial(reopen, copy, store))
                outcomes[outcome] += 1
                min_left = min(min_left, left)
    return outcomes, min_left


def reopen(directory: Path, store: str) -> tuple[str, int]:
    """Open a corrupted store; return the outcome and the number of records left."""
    _, read, refusal = STORES[store]
    try:
        found = read(directory)
    except refusal:
        return "refused", ROT_RECORDS
    same = found == [pack(record) for record in records(ROT_RECORDS)]
    return "unharmed" if same else "silent", len(found)


def in_child(task: Callable[[], tuple[str, int]]) -> tuple[str, int]:
    """Run `task` in a child process, because it may crash."""
    fork = multiprocessing.get_context("fork")
    receiver, sender = fork.Pipe(duplex=False)
    child = fork.Process(target=lambda: sender.send(task()))
    child.start()
    sender.close()
    try:
        outcome, left = receiver.recv()
        return str(outcome), int(left)
    except EOFError:
        return "killed", ROT_RECORDS
    finally:
        child.join()
        receiver.close()


def flip(file: Path, offset: int, bit: int) -> None:
    """Flip one bit of a file."""
    data = bytearray(file.read_bytes())
    data[offset] ^= 1 << bit
    file.write_bytes(data)
