"""Append speed of our write-ahead log, compared with raw writes, SQLite and LMDB."""

import os
import sqlite3
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path

from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.scale import Scale
from paxos_engine.roles.effects import AcceptRecord
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.storage import wal
from paxos_engine.storage.device import SystemDevice
from paxos_engine.storage.record_codec import pack
from paxos_engine.storage.wal import DurableDisk

try:
    import lmdb  # optional: used only as a reference
except ImportError:
    lmdb = None

BARE = "bare writes"
SYNCS = 200
RECORD = AcceptRecord(ProposalNumber(3, 2), 12345, Command("C1", 77, "v" * 60, 70, 1))
BODY = pack(RECORD)
BATCHES = (1, 64)
"""Records that share a sync."""


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the records per second of each store and batch size."""
    table = Table(f"records of {len(BODY)} bytes, {SYNCS} syncs")
    for batch in BATCHES:
        samplers: dict[str, Sampler] = {
            name: partial(rate, write, batch) for name, write in WRITERS.items()
        }
        results = interleave(samplers, 1 if scale.is_quick else scale.rounds + 2, progress)
        table.rows += make_rows(results, [BARE], f"{batch} a sync")
    table.notes = [f"SQLite {sqlite3.sqlite_version}", "LMDB: " + version_of_lmdb()]
    return [table]


def version_of_lmdb() -> str:
    """Return the LMDB version, or a note that it is not installed."""
    return ".".join(map(str, lmdb.version())) if lmdb else "skipped: not installed"


def bare(directory: Path, batch: int) -> None:
    """Append and sync the same bytes, without checksums or framing."""
    sync = SystemDevice().sync  # the same call as the log makes on this system
    descriptor = os.open(directory / "bare", os.O_CREAT | os.O_WRONLY)
    for _ in range(SYNCS):
        os.write(descriptor, BODY * batch)
        sync(descriptor)
    os.close(descriptor)


class GrowingDisk(DurableDisk):
    """The log without preallocation: each sync also writes a new file length."""

    def _preallocate(self, end: int) -> None:
        pass


def growing_log(directory: Path, batch: int) -> None:
    """Append to the log of a node, with no space reserved."""
    fill(GrowingDisk(directory, "bench", "A1", create=True), batch)


def append_log(directory: Path, batch: int) -> None:
    """Append to the log of a node, as the program does."""
    fill(DurableDisk(directory, "bench", "A1", create=True), batch)


def large_steps(directory: Path, batch: int) -> None:
    """Append to the log of a node, with space reserved in steps of 16 MiB."""
    before = wal.PREALLOCATE_BYTES
    wal.PREALLOCATE_BYTES = 16 << 20  # type: ignore[misc]
    try:
        append_log(directory, batch)
    finally:
        wal.PREALLOCATE_BYTES = before  # type: ignore[misc]


def fill(disk: DurableDisk, batch: int) -> None:
    """Write the records, one sync for each batch."""
    for _ in range(SYNCS):
        disk.append([RECORD] * batch)
        disk.sync()
    disk.close()


def sqlite(directory: Path, batch: int) -> None:
    """Insert into a table, a transaction for each batch."""
    database = sqlite3.connect(directory / "base.sqlite", isolation_level=None)
    database.execute("pragma journal_mode=wal")
    database.execute("pragma synchronous=full")
    database.execute("create table log (body blob)")
    for _ in range(SYNCS):
        database.execute("begin")
        database.executemany("insert into log values (?)", [(BODY,)] * batch)
        database.execute("commit")
    database.close()


def lmdb_store(directory: Path, batch: int) -> None:
    """Put under ascending keys, a transaction for each batch."""
    with closing(lmdb.open(str(directory / "base.lmdb"), map_size=1 << 28)) as database:
        for first in range(0, SYNCS * batch, batch):
            with database.begin(write=True) as transaction:
                for number in range(first, first + batch):
                    transaction.put(number.to_bytes(8, "big"), BODY, append=True)


WRITERS: dict[str, Callable[[Path, int], None]] = {
    BARE: bare,
    "log, growing": growing_log,
    "log, default": append_log,
    "log, 16 MiB": large_steps,
    "SQLite": sqlite,
    **({"LMDB": lmdb_store} if lmdb else {}),
}


def rate(write: Callable[[Path, int], None], batch: int) -> Sample:
    """Time `write` in a temporary directory."""
    with tempfile.TemporaryDirectory(dir=Path.cwd()) as directory:
        start = time.perf_counter()
        write(Path(directory), batch)
        return {"records/s": SYNCS * batch / (time.perf_counter() - start)}
