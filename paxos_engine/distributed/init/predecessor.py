"""The stopped cluster that `init --from` reads: one of processes, or a `--data-dir`."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

from paxos_engine.distributed.init.salvage import read_wal
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.node_store import NodeStore, storage_errors
from paxos_engine.distributed.spec import CLUSTER_FILE, ClusterSpec, load_spec, read_small_file
from paxos_engine.distributed.status import StatusPoller
from paxos_engine.roles.effects import Record
from paxos_engine.roles.quorum import Quorums
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage import high_water
from paxos_engine.storage.device import (
    SystemDevice,
    lock_directory,
    unlock_directory,
    write_atomically,
)
from paxos_engine.storage.disk import InUse, StorageError
from paxos_engine.storage.manifest import RETIRED_NAME, Manifest, read_manifest, write_manifest

PROBE_SECONDS: Final = 2.0
"""How long to listen for old nodes that still run on other machines."""


class Predecessor(ABC):
    """A stopped cluster whose log seeds a new one. `spec` is its cluster file, if any."""

    spec: ClusterSpec | None = None

    def __init__(
        self, directory: Path, cluster: str, leaders: Sequence[str], quorums: Quorums
    ) -> None:
        self.directory, self.leaders, self.quorums = directory, leaders, quorums
        self.id = cluster
        self.nodes = (*leaders, *quorums.acceptors)
        self.marker = directory / RETIRED_NAME
        self.warnings: list[str] = []

    @property
    def retirement(self) -> str:
        """The line that names the successor; empty if there is none."""
        return read_small_file(self.marker).partition("\n")[0] if self.marker.exists() else ""

    def lock(self, stack: ExitStack) -> None:
        """Lock the data until `stack` is closed; raise InUse if the cluster is running."""
        try:
            stack.callback(unlock_directory, lock_directory(self.directory, "the cluster"))
        except InUse as error:
            raise InUse(f"{self.directory} is in use: stop its cluster first") from error

    @abstractmethod
    def read(self, node: str) -> list[Record]:
        """Return a node's records; StorageError if they cannot be trusted."""

    def retire(self, successor: ClusterSpec) -> None:
        """Make sure that no node starts from this directory again; idempotent."""
        line = f"its successor is {successor.id} in {successor.directory.absolute()}\n"
        write_atomically(self.marker, line.encode(errors="replace"), SystemDevice())


class _Processes(Predecessor):
    spec: ClusterSpec

    def __init__(self, spec: ClusterSpec) -> None:
        super().__init__(spec.directory, spec.id, spec.leaders, spec.protocol.quorums)
        self.spec = spec

    def lock(self, stack: ExitStack) -> None:
        super().lock(stack)
        for name in self.spec.nodes:
            if self.spec.state_dir(name).is_dir():
                stack.enter_context(NodeStore(self.spec, name))
        try:
            key = load_key(self.directory)
        except ConfigError as error:  # a lost key is one reason for a successor
            self.warnings.append(f"could not ask whether old nodes still run: {error}")
            return
        with StatusPoller(self.spec, key, self.nodes) as poller:
            for node in poller.poll(PROBE_SECONDS):
                if node.status != "unreachable":
                    raise InUse(
                        f"{node.name} still runs at {self.spec.nodes[node.name]}: stop paxos-tui up"
                        " on every machine, and copy the disks after that"
                    )

    def read(self, node: str) -> list[Record]:
        state_dir = self.spec.state_dir(node)
        mark = _high_water_mark(state_dir, [node], node)
        records = read_wal(self.spec.data_dir(node), self.id, node, mark)
        # The state proves that the quorums in the cluster file are those that the node used.
        if (state := NodeStore(self.spec, node).read_state()) is None:
            raise StorageError(f"{state_dir} is missing or incomplete")
        if self._disk_ids(node) - {state.seen.get(node)}:
            raise StorageError(f"other nodes know {node} with another disk")
        return records

    def _disk_ids(self, node: str) -> set[bytes]:
        """Return every id under which some node knows the disk of `node`."""
        ids = set()
        for peer in self.nodes:
            with suppress(StorageError):  # reported when that peer is read
                if (state := NodeStore(self.spec, peer).read_state()) and node in state.seen:
                    ids.add(state.seen[node])
        return ids


class _DataDirectory(Predecessor):
    def __init__(self, directory: Path, manifest: Manifest) -> None:
        quorums = Quorums(tuple(manifest.acceptors), *manifest.quorum_sizes)
        super().__init__(directory, manifest.cluster, manifest.leaders, quorums)
        self._manifest = manifest

    def read(self, node: str) -> list[Record]:
        mark = _high_water_mark(self.directory, self.nodes, node)
        return read_wal(self.directory / node, self.id, node, mark)

    def retire(self, successor: ClusterSpec) -> None:
        super().retire(successor)
        # Older versions ignore the marker, but refuse a state that they do not know.
        write_manifest(self.directory, replace(self._manifest, state="retired"), SystemDevice())


def find_predecessor(path: Path) -> Predecessor:
    """Return the cluster at `path`; ConfigError or StorageError if there is none."""
    with storage_errors(path):
        if path.name == CLUSTER_FILE or (path / CLUSTER_FILE).exists():
            return _Processes(load_spec(path))
        manifest = read_manifest(path)
    if manifest is None or manifest.state == "creating":
        raise ConfigError(f"{path} holds no cluster: give a directory of init or of --data-dir")
    return _DataDirectory(path, manifest)


def _high_water_mark(directory: Path, nodes: Sequence[str], node: str) -> int:
    with storage_errors(directory):
        if not (directory / high_water.NAME).exists():
            return 0
        with closing(high_water.HighWaterMarks(directory, nodes)) as marks:
            return marks.get(node) or 0
