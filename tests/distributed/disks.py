"""The records on the disks of a cluster that has counted `n` up, one command in each instance."""

import itertools
import random
from pathlib import Path

from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    CompactedRecord,
    Record,
    SnapshotRecord,
)
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.storage.record_codec import pack

LAST = 6
NUMBER = ProposalNumber(1, 1)
COMMANDS = [Command("C1", 0, ""), *(Command("C1", n, "incr n", session=1) for n in range(1, LAST))]
ENTRIES = [ChosenRecord(n, NUMBER, command) for n, command in enumerate(COMMANDS, 1)]


def learned(last: int, snapshot: int = 0) -> list[Record]:
    """Return the log of a leader that has the history up to `last`."""
    log = ReplicatedLog()
    for entry in ENTRIES[:snapshot]:
        log.learn(entry.instance, entry.number, entry.value)
    list(log.apply_ready())
    return ([SnapshotRecord(log.take_snapshot())] if snapshot else []) + ENTRIES[snapshot:last]


def votes(compacted: int = 0) -> list[Record]:
    """Return the log of an acceptor that has voted in every instance."""
    kept = [AcceptRecord(NUMBER, entry.instance, entry.value) for entry in ENTRIES[compacted:]]
    return [CompactedRecord(compacted), *kept] if compacted else kept


def damage(directory: Path, record: Record) -> None:
    """Flip one bit of `record` in a node's log."""
    (log,) = directory.glob("log-*")
    data = bytearray(log.read_bytes())
    data[data.index(pack(record))] ^= 1
    log.write_bytes(data)


def play_rounds(rng: random.Random, quorums: Quorums) -> tuple[dict, dict]:
    """Run basic Paxos with lost accepts; return each acceptor's votes and the chosen values."""
    wals = {name: [] for name in quorums.acceptors}
    chosen = {}
    for instance, round_ in itertools.product(range(1, 9), range(1, 4)):
        promised = rng.sample(quorums.acceptors, quorums.phase1)
        reports = [vote for name in promised for vote in wals[name] if vote.instance == instance]
        value = Command("C1", instance, f"round {round_}")
        if reports:
            value = max(reports, key=lambda vote: vote.number).value
        voters = rng.sample(quorums.acceptors, rng.randint(0, quorums.phase2))
        for name in voters:
            wals[name].append(AcceptRecord(ProposalNumber(round_, 1), instance, value))
        if len(voters) == quorums.phase2:
            chosen[instance] = value
    return wals, chosen
