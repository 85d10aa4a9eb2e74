"""Keeps replaced disks out of the protocol: the roles assume that a lost disk never comes back.

Each datagram names the disks that its sender knows. The receiver stores them first, refuses a
sender whose disk is superseded, and stops if its own is. `replace` stores a number above all that a
quorum of acceptors knows, before it touches the log.
"""

from collections.abc import Callable
from functools import partial

from paxos_engine.distributed.client_limits import FileReserve
from paxos_engine.distributed.disk_ids import DiskIds
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.roles.new_disks.disks import FIRST_DISK, DiskTable
from paxos_engine.wire.fields import WireError


class DiskGuard:
    """A node's `DiskIds`, which are durable before the node acts on them.

    `role_table` has to return the disk table of the node's role, once there is one.
    """

    def __init__(self, spec: ClusterSpec, store: NodeStore, reserve: FileReserve) -> None:
        state = store.require_state()
        self.role_table: Callable[[], DiskTable] = lambda: ()
        self._store = store
        self._reserve = reserve
        self._ids = DiskIds(store.name, spec.leaders + spec.acceptors, state.seen, state.disks)
        self._included: DiskTable = ()
        self._saved = self._ids.header

    def header(self) -> bytes:
        """Return the header for a datagram that leaves now."""
        if (table := self.role_table()) != self._included:
            self._included = table
            self._ids.include(table)
            self.save()
        return self._ids.header

    def check(self, sender: str, header: bytes) -> None:
        """Check the header of a datagram. Call `save` before the role gets it.

        Raises:
            WireError: the sender's disk is superseded.
            StorageError: ours is, and the node has to stop.
        """
        ids = self._ids
        store = self._store
        if header == self.header():
            return
        try:
            ids.check(sender, header)
        except WireError as error:
            if not ids.disputed_by:
                raise
            if ids.superseded_by > FIRST_DISK:  # of two first disks, this may be the real one
                self._reserve.open_file(partial(store.mark_superseded, ids.superseded_by))
            raise store.superseded_disk(sender, ids.superseded_by) from error

    def save(self) -> None:
        """Make durable what the headers have shown; StorageError if that fails."""
        ids = self._ids
        if ids.header != self._saved:
            self._reserve.open_file(partial(self._store.remember_disks, ids.known, ids.numbers))
            self._saved = ids.header
