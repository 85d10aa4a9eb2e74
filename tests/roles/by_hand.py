"""Single roles whose messages a test writes and reads by hand."""

from typing import Any

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import DisksRecord, Effects, Record
from paxos_engine.roles.messages import (
    AcceptedReport,
    Envelope,
    Message,
    Prepare,
    Promise,
)
from paxos_engine.roles.new_disks.disks import DiskTable
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.storage.record_codec import pack, unpack

CONFIG = ProtocolConfig(leaders=2, acceptors=3)
ONE, TWO, THREE = (ProposalNumber(round_, 1) for round_ in (1, 2, 3))
NEW_A1: DiskTable = (("A1", 2),)
NEW_L2: DiskTable = (("L2", 2),)


def restored(name: str, records: list[Record], config: ProtocolConfig = CONFIG) -> Any:
    """Return the role that starts from `records`, after they have been through the codec."""
    role = config.make(name, 1)
    role.restore([unpack(pack(record)) for record in records], len(records))
    role.start(0.0)
    return role


def joining(name: str, disk: int = 2) -> Any:
    return restored(name, [DisksRecord(((name, disk),), True)])


def give(role: Any, sender: str, message: Message) -> Effects:
    effects: Effects = role.receive(Envelope(f"{sender}.1", sender, role.name, message), 0.0)
    return effects


def sent[M](effects: Effects, kind: type[M]) -> dict[str, M]:
    return {out.to: out.message for out in effects.messages if isinstance(out.message, kind)}


def promise(
    number: ProposalNumber, disks: DiskTable = (), voted: int = 0, first: int = 1
) -> Promise:
    reports = (AcceptedReport(voted, ONE, NOOP),) if voted else ()
    return Promise(number, first, None, first, None, True, 0, reports, disks)


def claiming(config: ProtocolConfig = CONFIG) -> Any:
    leader = restored("L1", [], config)
    leader.election.suspect_at = 0.0
    assert sent(leader.tick(0.0), Prepare)
    return leader


def primary(config: ProtocolConfig = CONFIG) -> Any:
    """Return L1, which leads under ONE and hears every acceptor."""
    leader = claiming(config)
    for acceptor in config.acceptor_names:
        give(leader, acceptor, promise(ONE))
    return leader


def complete(leader: Any, disks: DiskTable, voted: int = 0) -> Effects:
    first = leader.log.chosen_up_to + 1
    give(leader, "A2", promise(leader.number, disks, voted, first))
    return give(leader, "A3", promise(leader.number, disks, first=first))
