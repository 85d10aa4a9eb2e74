"""Reads what is left in logs from which no node may start: damaged, outdated or set aside.

Each record that matches its checksum is true. What such a log lacks proves nothing.
"""

import io
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from paxos_engine.roles.effects import AcceptRecord, ChosenRecord, Record, SnapshotRecord
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.record_codec import unpack
from paxos_engine.storage.wal import SEAL
from paxos_engine.storage.wal_format import read_log
from paxos_engine.storage.wal_salvage import SalvagedLog, salvage_log
from paxos_engine.system.system_files import without_system_files
from paxos_engine.trace.wording import counted

_SECTOR_BYTES: Final = 4096


@dataclass(slots=True)
class Remains:
    """The records of logs that can be read to their last batch, and those of damaged ones.

    `notes` tell the user what stayed unread.
    """

    whole: list[Record] = field(default_factory=list)
    damaged: list[Record] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)

    @property
    def has_beginning(self) -> bool:
        """Whether a history can begin with these records."""
        return any(
            isinstance(record, SnapshotRecord)
            or (isinstance(record, AcceptRecord | ChosenRecord) and record.instance == 1)
            for record in self.whole + self.damaged
        )


def read_remains(cluster: str, *directories: Path) -> Remains:
    """Return what can still be read of the logs that `cluster` wrote into `directories`."""
    remains = Remains()
    for directory in directories:
        with suppress(OSError):
            for path in sorted(without_system_files(directory.glob("*log-*"))):
                _add_log(remains, path, cluster)
    return remains


def _add_log(remains: Remains, path: Path, cluster: str) -> None:
    try:
        data, bad_sectors = _read_around_errors(path)
    except OSError as error:
        remains.notes.append(f"{path} stayed unread: {error.strerror or error}")
        return
    log = salvage_log(data, cluster)
    if log.is_foreign:
        remains.notes.append(f"{path} stayed unread: it belongs to another cluster")
        return
    is_whole = not bad_sectors and _is_whole(data)
    records = remains.whole if is_whole else remains.damaged
    unknown = 0
    for body in log.bodies:
        try:
            records.append(unpack(body))
        except ValueError:
            unknown += body != SEAL
    if log.is_anonymous and log.bodies:
        remains.notes.append(f"{path} has lost its header, and is taken for a log of this cluster")
    if bad_sectors:
        remains.notes.append(f"{path}: the disk could not read {counted(bad_sectors, 'sector')}")
    if log.unread:
        remains.notes.append(f"{path}: {_describe_unread(log)}")
    if unknown:
        remains.notes.append(
            f"{path}: {counted(unknown, 'record')} of another version stayed unread"
        )


def _describe_unread(log: SalvagedLog) -> str:
    size = counted(sum(part.size for part in log.unread), "damaged byte")
    places = f"in {len(log.unread):,} places, the first " if len(log.unread) > 1 else ""
    intact = counted(len(log.bodies), "intact record")
    return f"read {intact}, and {size} stayed unread {places}at offset {log.unread[0].offset}"


def _is_whole(data: bytes) -> bool:
    try:
        read_log(data, "", accept_damaged_tail=True)
    except StorageError:
        return False
    return True


def _read_around_errors(path: Path) -> tuple[bytes, int]:
    """Return the bytes of a file with zeros in place of its bad sectors, and how many those are."""
    data = io.BytesIO()
    bad_sectors = 0
    with path.open("rb", buffering=0) as file:
        size = file.seek(0, io.SEEK_END)
        for offset in range(0, size, _SECTOR_BYTES):
            try:
                file.seek(offset)
                data.write(file.read(_SECTOR_BYTES))
            except OSError:
                data.write(bytes(min(_SECTOR_BYTES, size - offset)))
                bad_sectors += 1
    return data.getvalue(), bad_sectors
