"""Reads what is left in logs from which no node may start: damaged, outdated or set aside.

Each record that matches its checksum is true. What such a log lacks proves nothing.
"""

from __future__ import annotations

import io
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from paxos_engine.roles.effects import AcceptRecord, ChosenRecord, Record, SnapshotRecord
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.record_codec import unpack
from paxos_engine.storage.wal_format import read_log, salvage_log

_BLOCK_BYTES: Final = 4096


@dataclass(slots=True)
class Remains:
    """The records of logs that can be read to their last batch, and those of damaged ones."""

    whole: list[Record] = field(default_factory=list)
    damaged: list[Record] = field(default_factory=list)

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
            for path in sorted(directory.glob("*log-*")):
                data = _read_until_error(path)
                records = remains.whole if _is_whole(data) else remains.damaged
                for body in salvage_log(data, cluster):
                    with suppress(ValueError):  # a seal, or the record of a later version
                        records.append(unpack(body))
    return remains


def _is_whole(data: bytes) -> bool:
    try:
        read_log(data, "", accept_damaged_tail=True)
    except StorageError:
        return False
    return True


def _read_until_error(path: Path) -> bytes:
    """Return the bytes of a file up to its first bad sector."""
    data = io.BytesIO()
    with suppress(OSError), path.open("rb", buffering=0) as file:
        while block := file.read(_BLOCK_BYTES):
            data.write(block)
    return data.getvalue()
