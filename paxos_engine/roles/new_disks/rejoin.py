"""The primary's side of replacing a disk: which new disks it admits, and when.

A node with a new disk knows neither its promises, nor its votes, nor its rounds. It answers
heartbeats with `rejoin` until a primary has run a phase 1 for it and sends `admit`. The nine rules
are in `__init__.py`. Rules 4 and 5 are applied in `phase_one.py`, and an acceptor's side is in
`acceptor.py`.
"""

from paxos_engine.roles.effects import DisksRecord, Effects
from paxos_engine.roles.events import Refused
from paxos_engine.roles.history.compaction import SnapshotTracker
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.messages import Admit, Envelope, TakeSnapshot
from paxos_engine.roles.new_disks.disks import DiskTable, disk_of, merge_tables
from paxos_engine.roles.phase_one import PhaseOne


def first_record(node: str, disk: int) -> DisksRecord:
    """Return the record that a new disk must hold from its creation on (new-disk rule 1).

    Without it, a restart would take the disk for an ordinary empty one, and vote at once.
    """
    return DisksRecord(((node, disk),), is_joining=True)


class Admissions:
    """The admissions that a primary has prepared. They are kept in memory, to be repeated.

    Args:
        name: the local leader.
        peers: the other leaders.
        learner: the local log, of which snapshots are taken.
        snapshots: the snapshots of all leaders.
    """

    def __init__(
        self, name: str, peers: tuple[str, ...], learner: Learner, snapshots: SnapshotTracker
    ) -> None:
        self._name = name
        self._peers = peers
        self._learner = learner
        self._snapshots = snapshots
        self._by_node: dict[str, Admit] = {}
        self._known: DiskTable = ()  # merged from every completed phase 1

    @property
    def highest_floor(self) -> int:
        """The last instance that must be chosen before every admission can be sent."""
        return max((admit.floor for admit in self._by_node.values()), default=0)

    def is_replaced(self, node: str, disk: int) -> bool:
        """Return whether a phase 1 has shown a newer disk of `node`."""
        return disk < disk_of(self._known, node)

    def on_rejoin(self, envelope: Envelope, disk: int, effects: Effects) -> bool:
        """Refuse a replaced disk, or repeat its admission; return True if it still needs one."""
        node = envelope.sender
        admit = self._by_node.get(envelope.sender)
        if self.is_replaced(node, disk):
            effects.emit(Refused(envelope.id, node, f"disk {disk} of {node} has been replaced"))
        elif admit is not None and disk_of(admit.disks, node) == disk:
            self.send_when_ready(node, effects)
        else:
            self._snapshots.forget(node)
            return True
        return False

    def on_phase_one(self, phase: PhaseOne, floor: int, effects: Effects) -> None:
        """Record the disks that a completed phase 1 has shown, and admit the one it was run for."""
        for node, disk in phase.disks:
            if node in self._peers and disk > disk_of(self._known, node):
                self._snapshots.forget(node, below=phase.number)
        self._known = merge_tables(self._known, phase.disks)
        for node, disk in phase.admits:
            # A promise may show an even newer disk, which would take this admission for its own
            # (new-disk rule 7). But the other promises may be older than that disk.
            if not self.is_replaced(node, disk):
                self.add(node, Admit(phase.number, floor, phase.disks), effects)

    def add(self, node: str, admit: Admit, effects: Effects) -> None:
        """Keep the admission of `node`, and send it if it is ready."""
        self._by_node[node] = admit
        self.send_when_ready(node, effects)

    def send_when_ready(self, node: str, effects: Effects) -> None:
        """Send the admission of `node`, or ask for the snapshots that it waits for.

        An acceptor will call the instances up to the floor compacted, so a later primary must find
        them in a snapshot (new-disk rule 6).
        A leader itself waits until it has them (new-disk rule 9).
        """
        admit = self._by_node[node]
        if node not in self._peers:
            self._learner.snapshot_up_to(admit.floor, effects)
            self._snapshots.update(self._name, self._learner.snapshot_applied)
            if self._snapshots.compaction_point < admit.floor:
                effects.send_all(self._peers, TakeSnapshot(admit.floor))
                return
        effects.send(node, admit)

    def clear(self) -> None:
        """Forget all admissions: the next primary need not fill the log up to their floors."""
        self._by_node.clear()
