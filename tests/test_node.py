"""`Node`: the state that each kind of failure loses, and disk errors."""

from collections.abc import Mapping, Sequence

import pytest

from paxos_engine.node.node import Node
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import Event
from paxos_engine.roles.messages import Accept, Admit, Envelope, Message, Prepare
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.storage.broken import BrokenDisk
from paxos_engine.storage.disk import DiskFailure, StorageError
from paxos_engine.storage.memory import MemoryDisk

ONE = ProposalNumber(1, 1)
TWO = ProposalNumber(2, 2)


class DroppingNetwork:
    """A network in which nothing arrives."""

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        """Drop all messages."""


def acceptor(sync_after: float) -> Node:
    """Return an acceptor whose disk takes that many seconds to sync."""
    return Node(
        lambda: PaxosAcceptor("A1", ["L1", "L2"]),
        MemoryDisk(),
        DroppingNetwork(),
        lambda node, *events: None,
        lambda: sync_after,
    )


def deliver(node: Node, *messages: tuple[str, Message]) -> None:
    """Deliver messages to a node in one turn."""
    envelopes = [
        Envelope(f"{sender}.{n}", sender, "A1", message)
        for n, (sender, message) in enumerate(messages)
    ]
    node.turn(envelopes, [], 0.0)


@pytest.mark.parametrize(
    ("kind", "said"),
    [
        ("crash", "its memory; 2 promises, 1 accepted value not yet on disk, but written"),
        ("power cut", "its memory, and 2 promises, 1 accepted value not yet on disk"),
        ("wipe", "its memory and its disk: 0 records on it"),
    ],
)
def test_unsynced_state_is_described_before_a_crash_loses_it(kind: str, said: str) -> None:
    node = acceptor(sync_after=10.0)
    deliver(
        node,
        ("L1", Prepare(ONE, 1, None, 1)),
        ("L2", Prepare(TWO, 1, None, 1)),
        ("L2", Accept(TWO, 1, NOOP, 0)),
    )
    assert node.forgets(kind) == said


@pytest.mark.parametrize(
    ("kind", "said"),
    [
        ("crash", "its memory"),
        ("power cut", "its memory, but not what is on its disk"),
        ("wipe", "its memory and its disk: 1 record on it"),
    ],
)
def test_only_a_wipe_loses_synced_state(kind: str, said: str) -> None:
    node = acceptor(sync_after=0.0)
    deliver(node, ("L1", Prepare(ONE, 1, None, 1)))
    assert node.forgets(kind) == said


def test_a_crash_keeps_what_was_written_and_a_power_cut_does_not() -> None:
    promises = []
    for kind in ("crash", "power cut"):
        node = acceptor(sync_after=10.0)
        deliver(node, ("L1", Prepare(ONE, 1, None, 1)))
        node.crash(kind)
        node.recover()
        assert isinstance(node.role, PaxosAcceptor)
        promises.append(node.role.highest)
    assert promises == [ONE, ProposalNumber(0, 0)]


@pytest.mark.parametrize("failed", [False, True])
def test_disabling_message_events_changes_nothing_else(failed: bool) -> None:
    events: list[str] = []
    node = Node(
        lambda: PaxosAcceptor("A1", ["L1"]),
        MemoryDisk(),
        DroppingNetwork(),
        lambda node, event: events.append(event.name),
        traces_messages=False,
    )
    if failed:
        node.fail()
    deliver(node, ("L1", Prepare(ONE, 1, None, 1)))
    assert events == (["failed"] if failed else ["promised", "synced"])


@pytest.mark.parametrize("tells", [False, True])
def test_a_failed_node_drains_its_input_with_or_without_message_events(
    tells: bool,
) -> None:
    node = Node(
        lambda: PaxosAcceptor("A1", ["L1"]),
        MemoryDisk(),
        DroppingNetwork(),
        lambda node, event: None,
        traces_messages=tells,
    )
    node.fail()
    coming = iter([Envelope("L1.1", "L1", "A1", Prepare(ONE, 1, None, 1))])
    node.turn(coming, (), 0.0)
    assert next(coming, None) is None  # what is left would call for a turn again, for ever


class Unwipeable(MemoryDisk):
    """A disk on which `wipe` fails."""

    def wipe(self) -> None:
        """Raise `DiskFailure`."""
        raise DiskFailure("read-only file system")


def test_a_node_whose_disk_fails_is_broken_and_ignores_further_faults() -> None:
    events: list[Event] = []
    node = Node(
        lambda: PaxosAcceptor("A1", ["L1"]),
        Unwipeable(),
        DroppingNetwork(),
        lambda node, event: events.append(event),
    )
    node.crash("wipe")
    assert (node.status, node.defect) == ("broken", "disk: read-only file system")
    for befalls in (node.fail, node.pause, lambda: node.crash("crash")):
        befalls()
    assert (node.status, len(events)) == ("broken", 1)


def test_a_disk_that_cannot_be_used_takes_nothing_and_says_why() -> None:
    disk = BrokenDisk("the log is damaged")
    asked = (lambda: disk.append([]), disk.sync, lambda: disk.replace([]), disk.records)
    for ask in (*asked, disk.wipe, disk.renew):
        with pytest.raises(StorageError, match="the log is damaged"):
            ask()
    disk.power_cut()
    disk.close()
    assert not disk.pending


@pytest.mark.parametrize("restarts", [False, True])
def test_a_node_joins_only_until_its_own_admission_is_synced(restarts: bool) -> None:
    node = acceptor(sync_after=1.0)
    node.crash("wipe")
    node.new_disk(2)
    node.recover()
    deliver(node, ("L1", Admit(ONE, 0, (("A1", 2),))))
    assert node.is_joining
    if restarts:
        node.crash("crash")
        node.recover()
    else:
        node.turn([], [], 1.0)
    assert not node.is_joining
    deliver(node, ("L2", Prepare(TWO, 1, None, 1, disks=(("A3", 2),))))
    assert node.awaits_sync
    assert not node.is_joining
