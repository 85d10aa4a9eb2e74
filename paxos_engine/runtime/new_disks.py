"""Replaces the lost disks of a running cluster, and follows each new one until it is admitted."""

import logging
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import Future

from paxos_engine.node.node import Node
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.history.machine import error_text
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.new_disks.disks import DiskTable, disk_of, merge_tables
from paxos_engine.runtime.disks import Disks
from paxos_engine.runtime.failures import Failures
from paxos_engine.runtime.history_copies import HistoryCopies
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.waits import ReplyFuture
from paxos_engine.runtime.writeoffs import WriteOffs
from paxos_engine.storage.disk import DamagedLog

_log = logging.getLogger(__name__)


class NewDisks:
    """The new disks of one cluster. Any thread may call it.

    Args:
        nodes: the running nodes, by name.
        disks: their disks.
        failures: counts the lost nodes.
        write_offs: the leaders whose snapshots do not count.
    """

    def __init__(
        self,
        nodes: Mapping[str, RunningNode],
        disks: Disks,
        failures: Failures,
        write_offs: WriteOffs,
    ) -> None:
        self._nodes = nodes
        self._disks = disks
        self._failures = failures
        self._write_offs = write_offs
        self._copies = HistoryCopies()
        self._joining: dict[str, int] = {}  # node -> the number of its disk
        self._awaited: dict[str, Future[None]] = {}
        self._restored: DiskTable = ()  # from the logs at the start: the manifest may be a backup
        self._is_running = False
        self._lock = threading.RLock()

    def begin(self) -> None:
        """Refuse replaced disks, and note those that still wait; before the first turn."""
        for running in self._nodes.values():
            if isinstance(running.role, PaxosAcceptor | PaxosLeader):
                self._restored = merge_tables(self._restored, running.role.disks)
        for name, running in self._nodes.items():
            if (found := running.node.disk_number) < (newest := disk_of(self._restored, name)):
                running.break_down(
                    DamagedLog(
                        f"this is disk {found} of {name}, which disk {newest} has replaced: put"
                        f" the newest log in its place, or give {name} a new disk"
                    )
                )
            if running.status == "broken" or running.is_wiped:
                continue
            self._copies.observe(running.node)
            if running.node.is_joining:
                self._joining[name] = running.node.disk_number
                self._failures.node_joining(name)
        self._is_running = True

    def is_joining(self, name: str) -> bool:
        """Return whether the node has a new disk without a durable admission."""
        return name in self._joining

    def history_holders(self) -> list[str]:
        """Return the leaders that have the compacted history, and are up or can recover."""
        nodes = {name: self._nodes[name] for name in self._copies.holders()}
        return [name for name, it in nodes.items() if it.status != "broken" and not it.is_wiped]

    def check_wipe(self, name: str) -> None:
        """Raise ValueError if the compacted history would be lost with the disk of a node."""
        if last := self._copies.last_copy_on(name):
            raise ValueError(f"{name} has the only copy of the history up to #{last}")

    def check_history(self, leader: PaxosLeader) -> None:
        """Fail the cluster if `leader` waits for compacted history that no leader holds."""
        is_waiting = leader.history_needed > leader.log.chosen_up_to
        if is_waiting and (last := self._copies.missing_without()):
            self._failures.history_lost(last)

    def give(self, name: str, before_wait: Callable[[], None]) -> Future[None]:
        """Start a node with a new disk; see `Cluster.new_disk` and `ReplyFuture`."""
        running = self._nodes[name]
        with self._lock:
            self._check_give(name)
            highest = max(disk_of(self._restored, name), running.node.disk_number)
            number = self._disks.reserve_number(name, above=highest)
            disk = self._disks.set_aside(name) if running.status == "broken" else None
            self._joining[name] = number
            admitted: Future[None] = ReplyFuture(before_wait)
            self._awaited[name] = admitted
            admitted.set_running_or_notify_cancel()  # a new disk cannot be taken back
            self._failures.node_joining(name)
            running.new_disk(number, disk)
            self._write_offs.remove(name, f"{name} has a new disk")
        return admitted

    def after_turn(self, name: str) -> None:
        """Note what a node holds, and an admission once it is durable. Call it on its thread."""
        running = self._nodes[name]
        node = running.node
        if not running.is_wiped:  # a turn may still run after `crash` has returned
            self._copies.observe(node)
        if name not in self._joining:
            return
        if isinstance(node.role, PaxosLeader) and (error := node.role.log.restore_error):
            self._end_wait(name, f"it cannot load the history: {error_text(error)}")
        with self._lock:
            if self._joining.get(name) != node.disk_number or node.is_joining:
                return
            self._failures.node_admitted(name)
            del self._joining[name]
            admitted = self._awaited.pop(name, None)
        if admitted is not None:
            admitted.set_result(None)

    def on_break(self, node: Node) -> None:
        """Count a node as broken. Call it on the node's thread."""
        with self._lock:
            if self._nodes[node.name].awaits_disk:
                return  # another thread has seen its status first, and has replaced the disk
            self._failures.node_broke(node)
            self._end_hopeless_waits(node.name, node.defect)

    def on_wipe(self, name: str, *, may_vote: bool) -> None:
        """Count a node as wiped, unless it `may_vote` with an empty disk."""
        if may_vote:
            self._failures.node_admitted(name)  # even if it was joining
            self._end_hopeless_waits(name, "its new disk was wiped")
        else:
            # First, so that the waits end with their own reason if the cluster fails too.
            self._end_hopeless_waits(name, "its new disk was wiped", without=name)
            self._failures.node_wiped(name)

    def _end_hopeless_waits(self, name: str, reason: str, without: str = "") -> None:
        """End the waits that the loss of a node has made hopeless."""
        with self._lock:
            self._joining.pop(name, None)
            self._copies.forget(name)
            others = list(self._joining)
        self._end_wait(name, reason)
        for other in others:
            if obstacle := self._failures.why_no_admission(without):
                _log.warning("%s is not admitted: %s", other, obstacle)
                self._end_wait(other, obstacle)
            elif obstacle := self._why_no_snapshots(other):
                _log.warning("%s waits to be admitted: %s", other, obstacle)

    def begin_stop(self) -> None:
        """Give no more disks, because a node that has been closed would not take one."""
        with self._lock:
            self._is_running = False

    def close(self) -> None:
        """Give no more disks, and end every wait: the cluster has failed or stopped."""
        with self._lock:
            self._is_running = False
            waiting = list(self._awaited)
        for name in waiting:
            self._end_wait(name, "the cluster has stopped")

    def _end_wait(self, name: str, reason: str) -> None:
        if (admitted := self._awaited.pop(name, None)) is not None:
            fatal = self._failures.fatal
            error = fatal() if fatal else RuntimeError(f"{name} is not admitted: {reason}")
            admitted.set_exception(error)

    def _check_give(self, name: str) -> None:
        running = self._nodes[name]
        fatal = self._failures.fatal
        if not self._is_running and fatal is None:
            raise RuntimeError(f"the cluster is not running, so {name} cannot get a new disk")
        if self.is_joining(name):
            raise ValueError(f"{name} has a new disk already, which waits to be admitted")
        if running.status == "broken" and not running.has_failed_disk:
            raise ValueError(f"a new disk does not help {name}: {running.node.defect}")
        if running.status != "broken" and not running.is_wiped:
            raise ValueError(f"{name} is not wiped, so it needs no new disk")
        if isinstance(running.role, PaxosLeader) and (last := self._copies.missing_without(name)):
            advice = "" if running.is_wiped else f", so repair the very disk of {name}"
            raise ValueError(f"no other leader has the history up to #{last}{advice}")
        obstacle = self._failures.why_no_admission(without=name) or self._why_no_snapshots(name)
        if obstacle:
            raise ValueError(f"a new disk of {name} could not be admitted: {obstacle}")
        if fatal is not None:
            raise ValueError(f"a new disk cannot help any more: {fatal()}")

    def _why_no_snapshots(self, name: str) -> str:
        """Return why an acceptor's admission will lack its snapshots, or "" (new-disk rule 6)."""
        if not isinstance(self._nodes[name].role, PaxosAcceptor):
            return ""
        counted = self._write_offs.remaining_without(name)
        broken = [leader for leader in counted if self._nodes[leader].status == "broken"]
        if not broken or len(counted) - len(broken) > len(counted) // 2:
            return ""
        return f"{broken[0]} is broken, so first give it a new disk or write it off"
