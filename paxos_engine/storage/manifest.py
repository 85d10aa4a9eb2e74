"""The manifest, cluster.json: a human-readable record of the cluster that owns a data directory.

The manifest decides whether the WALs may be recreated, so it has a checksum: corruption must not
make a used cluster look like a new one.
"""

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, Literal, cast
from zlib import crc32

from paxos_engine.roles.new_disks.disks import DiskTable
from paxos_engine.roles.quorum import majority
from paxos_engine.storage.device import Device, write_atomically
from paxos_engine.storage.disk import DamagedLog, StorageError

FORMAT: Final = 3
"""Format 2 adds quorum sizes, and format 3 disk numbers."""

NAME: Final = "cluster.json"
TEMP_NAME: Final = "cluster.json.new"
RETIRED_NAME: Final = "retired"
"""The file that names the successor of a cluster which must not run again."""

MAX_BYTES: Final = 1 << 20

type ManifestState = Literal["creating", "ready", "retired"]
"""No node sends a message before "ready", so until then the WALs can safely be recreated."""


@dataclass(frozen=True, slots=True)
class Manifest:
    """The contents of cluster.json.

    Args:
        cluster: the cluster's id.
        state: whether its disks are all there.
        leaders: the names of the leaders.
        acceptors: the names of the acceptors.
        quorums: the quorum sizes of phase 1 and phase 2; None for majorities.
        disks: the highest disk number that each node was given, without first disks. A log with a
            lower number has been replaced; see `datadir.disk_record`.
    """

    cluster: str
    state: ManifestState
    leaders: list[str]
    acceptors: list[str]
    quorums: tuple[int, int] | None = None
    disks: DiskTable = ()

    @property
    def quorum_sizes(self) -> tuple[int, int]:
        """The quorum sizes of phase 1 and phase 2."""
        return self.quorums or (majority(len(self.acceptors)), majority(len(self.acceptors)))

    def pack(self) -> bytes:
        """Encode the manifest as JSON, with a checksum."""
        fields = {
            "format": FORMAT,
            "cluster": self.cluster,
            "state": self.state,
            "leaders": self.leaders,
            "acceptors": self.acceptors,
            "quorums": self.quorum_sizes,
            "disks": dict(self.disks),
        }
        return json.dumps({**fields, "checksum": _checksum(fields)}, indent=2).encode()


def read_manifest(directory: Path) -> Manifest | None:
    """Read and verify cluster.json in `directory`; return None if it is missing.

    Raises:
        DamagedLog: it is not as it was written.
        StorageError: a later version of the program wrote it.
    """
    path = directory / NAME
    try:
        with path.open("rb") as file:
            data = file.read(MAX_BYTES + 1)
        if len(data) > MAX_BYTES:
            raise DamagedLog(
                f"{path} is larger than the limit of {MAX_BYTES >> 20} MiB: restore it"
            )
        found = json.loads(data.decode())
    except FileNotFoundError:
        return None
    except (ValueError, RecursionError) as error:
        raise DamagedLog(f"{path} is damaged, and not JSON any more: restore it") from error
    if not isinstance(found, dict):
        raise DamagedLog(f"{path} is damaged, and does not describe a cluster: restore it")
    version = found.get("format")
    if isinstance(version, int) and version > FORMAT:
        raise StorageError(
            f"{path} has format {version}, and this program knows {FORMAT}: use the later program"
        )
    checksum = found.pop("checksum", None)
    if checksum != _checksum(found) or version not in range(1, FORMAT + 1):
        raise DamagedLog(f"{path} is damaged: it does not match its checksum; restore it")
    if found.get("state") not in ("creating", "ready", "retired"):
        raise StorageError(f"{path} has a state that this program does not know: restore it")
    return Manifest(
        found["cluster"],
        cast("ManifestState", found["state"]),
        found["leaders"],
        found["acceptors"],
        tuple(found["quorums"]) if "quorums" in found else None,
        tuple(sorted(found.get("disks", {}).items())),
    )


def write_manifest(directory: Path, manifest: Manifest, device: Device) -> None:
    """Write cluster.json atomically and durably.

    Raises:
        OSError: a write, fsync or rename failed.
    """
    write_atomically(directory / NAME, manifest.pack(), device)


def _checksum(fields: dict[str, Any]) -> str:
    return f"{crc32(json.dumps(fields, sort_keys=True).encode()):08x}"
