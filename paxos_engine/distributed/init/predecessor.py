"""The stopped cluster that `init --from` reads: one of processes, or a `--data-dir`."""

import shlex
from abc import ABC, abstractmethod
from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from functools import cached_property, reduce
from pathlib import Path
from typing import Final

from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.disk_ids import known_disk
from paxos_engine.distributed.disk_worker import find_hanging, hanging_refusal
from paxos_engine.distributed.init.salvage import StoredWal, read_wal, void_disks
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.node_store import NodeState, NodeStore, storage_errors
from paxos_engine.distributed.remains import Remains, read_remains
from paxos_engine.distributed.spec import CLUSTER_FILE, ClusterSpec, load_spec, read_small_file
from paxos_engine.distributed.status import StatusPoller
from paxos_engine.roles.effects import Record
from paxos_engine.roles.new_disks.disks import DiskTable, disk_of, merge_tables
from paxos_engine.roles.quorum import Quorums
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage import high_water
from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.storage.datadir import disk_record
from paxos_engine.storage.device import (
    SystemDevice,
    lock_directory,
    unlock_directory,
    write_atomically,
)
from paxos_engine.storage.disk import DamagedLog, InUse, StorageError
from paxos_engine.storage.machine_record import KEY_VALUE_STORE, read_machine
from paxos_engine.storage.manifest import RETIRED_NAME, Manifest, read_manifest, write_manifest
from paxos_engine.storage.result_hash import ResultHash, ResultHashFile
from paxos_engine.storage.tightening import tighten_own_files
from paxos_engine.system.private_files import SHARED_FILE_MODE

PROBE_SECONDS: Final = 2.0
"""How long to listen for old nodes that still run on other machines."""


class Predecessor(ABC):
    """A stopped cluster whose log seeds a new one. `spec` is its cluster file, if any."""

    spec: ClusterSpec | None = None

    def __init__(
        self, directory: Path, cluster: str, leaders: Sequence[str], quorums: Quorums
    ) -> None:
        self._anchor = AnchoredPath(directory)
        self.leaders = leaders
        self.quorums = quorums
        self.id = cluster
        self.nodes = (*leaders, *quorums.acceptors)
        self.warnings: list[str] = []

    @property
    def directory(self) -> Path:
        """Its directory, also after a change of the working directory."""
        return self._anchor.path

    @property
    def marker(self) -> Path:
        """The file that retires it."""
        return self.directory / RETIRED_NAME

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

    def read(self) -> tuple[dict[str, list[Record]], dict[str, str]]:
        """Return the records of each node that can be trusted, and why each other one cannot."""
        stored = {}
        reasons = {}
        for node in self.nodes:
            try:
                stored[node] = read_wal(self._data_dir(node), self.id, node)
            except StorageError as error:
                reasons[node] = str(error)
        wals = {node: wal.records for node, wal in stored.items()}
        void = void_disks(wals, self._disk_numbers())
        for node, wal in stored.items():
            try:
                if node in self.leaders:  # its chosen values are true on any disk
                    continue
                if node in void:
                    reasons[node] = void[node]
                else:
                    self._verify(node, wal)
            except StorageError as error:
                reasons[node] = str(error)
        usable = {node: records for node, records in wals.items() if node not in reasons}
        return usable, {node: reasons[node] for node in self.nodes if node in reasons}

    def result_hashes(self) -> dict[str, ResultHash]:
        """Return what each leader has stored of its results, as far as it can be read."""
        found = {}
        for leader in self.leaders:
            file = ResultHashFile(self._data_dir(leader), self.id)
            try:
                found[leader] = file.read()
            except OSError as error:
                self.warnings.append(f"{file.path} was not compared: {error.strerror or error}")
        return {leader: result for leader, result in found.items() if result is not None}

    def read_remains(self) -> Remains:
        """Return every record that can be read, also from disks that cannot be trusted."""
        return read_remains(self.id, *map(self._data_dir, self.nodes))

    def retire(self, successor: ClusterSpec) -> None:
        """Make sure that no node starts from this directory again; idempotent."""
        line = f"its successor is {successor.id} in {successor.directory.absolute()}\n"
        write_atomically(
            self.marker, line.encode(errors="replace"), SystemDevice(), SHARED_FILE_MODE
        )
        tighten_own_files(*map(self._data_dir, self.nodes))  # no start will do that now

    @property
    @abstractmethod
    def machine(self) -> str:
        """The name of its state machine, as in `machine_record`; empty if it is not known."""

    @abstractmethod
    def _data_dir(self, node: str) -> Path:
        """Return the directory with a node's log."""

    @abstractmethod
    def _disk_numbers(self) -> DiskTable:
        """Return the disk numbers that are recorded outside the logs."""

    @abstractmethod
    def _verify(self, node: str, wal: StoredWal) -> None:
        """Raise StorageError unless `wal` holds all that the node has recorded on its disk."""


class _Processes(Predecessor):
    spec: ClusterSpec

    def __init__(self, spec: ClusterSpec) -> None:
        super().__init__(spec.directory, spec.id, spec.leaders, spec.protocol.quorums)
        self.spec = spec

    @property
    def machine(self) -> str:
        for node in self.nodes:  # the cluster file may have been edited
            with suppress(StorageError):
                state = NodeStore(self.spec, node).read_any_state()
                if state is not None and "machine" in state.identity:
                    return state.identity["machine"]
        return self.spec.machine or KEY_VALUE_STORE

    def lock(self, stack: ExitStack) -> None:
        try:
            super().lock(stack)
            for name in self.spec.nodes:
                if self.spec.state_dir(name).is_dir():
                    stack.enter_context(NodeStore(self.spec, name))
        except InUse:
            self._refuse_to_lose_memory(self._running_nodes())
            raise
        if running := self._running_nodes():
            self._refuse_to_lose_memory(running)
            name = running[0].name
            raise InUse(
                f"{name} still runs at {self.spec.nodes[name]}: stop paxos-tui up on every"
                " machine, and copy the disks after that"
            )

    def read(self) -> tuple[dict[str, list[Record]], dict[str, str]]:
        if not self._states:  # an edited cluster file fits no disk, although none is lost
            for node in self.nodes:
                store = NodeStore(self.spec, node)
                try:
                    store.read_any_state()
                except StorageError:
                    continue  # reported when that node is verified
                store.read_state()
        return super().read()

    def _running_nodes(self) -> list[NodeStatus]:
        try:
            key = load_key(self.directory)
        except ConfigError as error:  # a lost key is one reason for a successor
            self.warnings.append(f"could not ask whether old nodes still run: {error}")
            return []
        with StatusPoller(self.spec, key, self.nodes) as poller:
            nodes = poller.poll_thoroughly(PROBE_SECONDS)
        return [node for node in nodes if node.status != "unreachable"]

    def _refuse_to_lose_memory(self, nodes: Sequence[NodeStatus]) -> None:
        """Do not tell the user to stop nodes that may hold the last copy of the history."""
        if names := [node.name for node in nodes if node.disk_lost and node.is_running]:
            raise InUse(
                f"the cluster still runs, and no disk is left under {' '.join(names)}: before you"
                f" stop anything, do what paxos-tui status {shlex.quote(str(self.directory))} says"
            )

    def _data_dir(self, node: str) -> Path:
        return self.spec.data_dir(node)

    def _disk_numbers(self) -> DiskTable:
        return reduce(merge_tables, (state.disks for state in self._states), ())

    def _verify(self, node: str, wal: StoredWal) -> None:
        state_dir = self.spec.state_dir(node)
        _check_high_water(state_dir, [node], node, wal)
        # The state proves that the quorums in the cluster file are those that the node used.
        if (state := NodeStore(self.spec, node).read_state()) is None:
            raise StorageError(f"{state_dir} is missing or incomplete")
        own = known_disk(node, state.seen, state.disks)
        if own.number != disk_of(disk_record(wal.records).disks, node):
            raise StorageError(f"{state_dir} is from an earlier disk than {wal.path}")
        # A peer that still knows an earlier disk does not speak against this one.
        known = (known_disk(node, peer.seen, peer.disks) for peer in self._states)
        if state.superseded_by or any(disk.supersedes(own) for disk in known):
            raise StorageError(f"other nodes know {node} with another disk")

    @cached_property
    def _states(self) -> list[NodeState]:
        states = []
        for node in self.nodes:
            with suppress(StorageError):  # reported when that node is verified
                if state := NodeStore(self.spec, node).read_state():
                    states.append(state)
        return states


class _DataDirectory(Predecessor):
    def __init__(self, directory: Path, manifest: Manifest) -> None:
        quorums = Quorums(tuple(manifest.acceptors), *manifest.quorum_sizes)
        super().__init__(directory, manifest.cluster, manifest.leaders, quorums)
        self._manifest = manifest

    @property
    def machine(self) -> str:
        with storage_errors(self.directory):
            return read_machine(self.directory)

    def retire(self, successor: ClusterSpec) -> None:
        super().retire(successor)
        # Older versions ignore the marker, but refuse a state that they do not know.
        write_manifest(self.directory, replace(self._manifest, state="retired"), SystemDevice())

    def _data_dir(self, node: str) -> Path:
        return self.directory / node

    def _disk_numbers(self) -> DiskTable:
        return self._manifest.disks

    def _verify(self, node: str, wal: StoredWal) -> None:
        _check_high_water(self.directory, self.nodes, node, wal)


def find_predecessor(path: Path) -> Predecessor:
    """Return the cluster at `path`; ConfigError or StorageError if there is none."""
    with storage_errors(path):
        if path.name == CLUSTER_FILE or (path / CLUSTER_FILE).exists():
            spec = load_spec(path)
            if hanging := find_hanging(spec, spec.nodes):
                raise StorageError(hanging_refusal(hanging))
            return _Processes(spec)
        manifest = read_manifest(path)
    if manifest is None or manifest.state == "creating":
        raise ConfigError(f"{path} holds no cluster: give a directory of init or of --data-dir")
    return _DataDirectory(path, manifest)


def _check_high_water(directory: Path, nodes: Sequence[str], node: str, wal: StoredWal) -> None:
    with storage_errors(directory):
        if not (directory / high_water.NAME).exists():
            return
        with closing(high_water.HighWaterMarks(directory, nodes)) as marks:
            if wal.mark < (marks.get(node) or 0):
                raise DamagedLog(f"{wal.path} is an older copy, or has lost its end")
