"""Which leader holds the last copy of what the acceptors have compacted."""

from types import SimpleNamespace

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import ChosenRecord, CompactedRecord, Record
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.runtime.history_copies import HistoryCopies
from tests.roles.by_hand import restored


def node(name: str, records: list[Record], *, is_synced: bool = True) -> SimpleNamespace:
    role = restored(name, records, ProtocolConfig(leaders=2, acceptors=3))
    return SimpleNamespace(role=role, disk=SimpleNamespace(pending=[] if is_synced else records))


def leader(name: str, last: int, *, is_synced: bool = True) -> SimpleNamespace:
    number = ProposalNumber(1, 1)
    records = [ChosenRecord(instance, number, NOOP) for instance in range(1, last + 1)]
    return node(name, records, is_synced=is_synced)


def observed(*nodes: SimpleNamespace) -> HistoryCopies:
    copies = HistoryCopies()
    for node in nodes:
        copies.observe(node)
    return copies


def test_a_copy_must_reach_the_compaction_point_and_be_synced() -> None:
    others = (node("A1", [CompactedRecord(3)]), leader("L1", 3))
    assert observed(*others, leader("L2", 3)).last_copy_on("L1") == 0
    assert observed(*others, leader("L2", 2)).last_copy_on("L1") == 3
    assert observed(*others, leader("L2", 3, is_synced=False)).last_copy_on("L1") == 3


def test_a_lost_disk_is_no_copy() -> None:
    copies = observed(node("A1", [CompactedRecord(3)]), leader("L1", 3), leader("L2", 3))
    copies.forget("L2")
    assert (copies.last_copy_on("L1"), copies.last_copy_on("L2")) == (3, 0)


def test_what_a_primary_has_compacted_counts_only_if_it_has_told_the_acceptors() -> None:
    primary = leader("L1", 3)
    primary.role.take_snapshot(0.0)
    primary.role.log.compact(3)  # as after a restart
    assert observed(primary).last_copy_on("L1") == 0
    primary.role.write_off(["L2"])
    primary.role.snapshot_tracker.update("L1", 3)
    assert observed(primary).last_copy_on("L1") == 3
