"""A cluster with real directories and roles, whose processes and network are only pretended."""

import shutil
from collections import deque
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import pytest

from paxos_engine import ChosenCommand
from paxos_engine.distributed.backup.file_format import Backup
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.extent import extent_of
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.init.salvage import StoredWal, read_wal
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.status import StatusPoller
from paxos_engine.roles.effects import Effects, Role
from paxos_engine.roles.messages import Envelope
from paxos_engine.storage.datadir import disk_record
from tests.distributed.disks import ENTRIES, LAST, damage, learned, votes

BEHIND = 2
"""The last instance that a lagging leader has."""

RUNNING = ("up", "lagging", "waiting", "diskless")


class StagedCluster:
    """Each leader and acceptor is in one of these states.

    - up: it runs, and has the whole history.
    - lagging: a leader that runs, and has only the beginning.
    - waiting: it runs with a new disk, on which there is nothing yet.
    - lost: it does not run, and its log is gone.
    - damaged: it does not run, and a bit has flipped in the last record but one of its log.
    - diskless: it runs with the whole history, but its log has been deleted.
    - stopped: it does not run, and its disk is in the directory.
    - silent: it does not run, and its disk is elsewhere until it is started.
    - gone: it looks silent, but has no disk anywhere.
    """

    def __init__(
        self,
        root: Path,
        patch: pytest.MonkeyPatch,
        leaders: str,
        acceptors: str,
        compacted: int,
        **quorums: int,
    ) -> None:
        counts = {"leaders": len(leaders.split()), "acceptors": len(acceptors.split())}
        spec = plan_cluster(root / "c", clients=1, base_port=7400, **counts, **quorums)
        self.spec = spec
        names = (*spec.leaders, *spec.acceptors)
        self.states = dict(zip(names, f"{leaders} {acceptors}".split(), strict=True))
        self.running = {n for n in names if self.states[n] in RUNNING}
        self._memory: dict[str, StoredWal] = {}  # of the diskless nodes
        self._compacted = compacted
        write_cluster(spec)
        for name, state in self.states.items():
            if state not in ("silent", "gone"):
                self._create(name, state)
        patch.setattr(StatusPoller, "__init__", _without_sockets)
        patch.setattr(StatusPoller, "poll", lambda poller, timeout: self.poll(poller.names))

    def poll(self, names: list[str]) -> list[NodeStatus]:
        """Return the status of each node, as its supervisor would."""
        return [
            self._status(n) if n in self.running else NodeStatus(n, "unreachable") for n in names
        ]

    def back_up(self) -> Backup:
        """Return what `backup --without-quorum` would save."""
        logs = [self._wal(name).records for name in self.running if name in self.spec.leaders]
        last = max(extent_of(records).chosen for records in logs)
        commands = [ChosenCommand(entry.instance, entry.value.value) for entry in ENTRIES[1:last]]
        return Backup(self.spec, datetime.now(UTC), None, commands, last)

    def start(self, name: str) -> bool:
        """Start a node; False if it has no disk."""
        if self.states[name] == "silent":
            self._create(name, "up")
            self.states[name] = "up"
        if self.states[name] == "gone":  # from now on, that is known
            self._create(name, "lost")
            self.states[name] = "lost"
            return False
        assert name not in self.running
        assert NodeStore(self.spec, name).inspect().sound, name
        self.running.add(name)
        return True

    def settle(self, seconds: int = 6) -> dict[str, Role]:
        """Let the roles of the running nodes talk, write their records, and return them."""
        roles = {}
        written = {name: [] for name in self.running}
        mail = deque()

        def apply(name: str, effects: Effects) -> None:
            written[name] += effects.records
            mail.extend(
                Envelope("m", name, message.to, message.message) for message in effects.messages
            )

        for name in sorted(self.running):
            wal = self._wal(name)
            role = self.spec.protocol.make(name, 1)
            roles[name] = role
            role.restore(wal.records, wal.mark)
            apply(name, role.start(0.0))
        for step in range(10 * seconds):
            for name, role in roles.items():
                apply(name, role.tick(step / 10))
            while mail:
                if (envelope := mail.popleft()).to in roles:
                    apply(envelope.to, roles[envelope.to].receive(envelope, step / 10))
        for name, records in written.items():
            with closing(NodeStore(self.spec, name)) as store:
                store.open_disk().append(records)
        return roles

    def _create(self, name: str, state: str) -> None:
        records = votes(self._compacted)
        if name in self.spec.leaders:
            records = learned(BEHIND) if state == "lagging" else learned(LAST, self._compacted)
        store = NodeStore(self.spec, name)
        self.spec.state_dir(name).mkdir(parents=True)
        if state == "waiting":
            store.replace_disk(2)
        else:
            store.create(records)
        if state == "damaged":
            damage(self.spec.data_dir(name), records[-2])
        if state == "diskless":
            self._memory[name] = self._wal(name)
        if state in ("lost", "diskless"):
            shutil.rmtree(self.spec.data_dir(name))

    def _wal(self, name: str) -> StoredWal:
        return self._memory.get(name) or read_wal(self.spec.data_dir(name), self.spec.id, name)

    def _status(self, name: str) -> NodeStatus:
        records = self._wal(name).records
        is_diskless = name in self._memory
        disk = disk_record(records)
        extent = extent_of(records)
        return NodeStatus(
            name,
            "up",
            pid=77,
            applied=extent.chosen if name in self.spec.leaders else None,
            disks=disk.disks,
            joining=disk.is_joining,
            directory=bytes(self.spec.directory.resolve()),
            extent=None if is_diskless else extent,
            disk_lost=is_diskless,
        )


def _without_sockets(poller: StatusPoller, spec, key, names) -> None:
    poller.names = list(names)
    poller.warning = ""
    poller.settings = {}
    poller._clients = []
