"""Recovery speed of a node: from its log, from its peers, and from a snapshot."""

import json
import tempfile
import time
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final

import msgpack

from benchmarks.measuring.harness import (
    Progress,
    Sample,
    Sampler,
    Samples,
    Table,
    interleave,
    make_rows,
)
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import AcceptRecord, ChosenRecord, Record, Role
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.storage.wal import DurableDisk

TIMEOUT: Final = 300.0
OUTSTANDING: Final = 64
NUMBER: Final = ProposalNumber(3, 2)
OPENING: Final = Command("C1", 0, "open session")
BATCH: Final = 500
BARE: Final = "bare msgpack"
TAKEN: Final = "taken"
RESTORED: Final = "restored"


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the tables of restart, catch-up and snapshots."""
    count = scale.commands
    restarts: dict[str, Sampler] = {
        BARE: partial(run_isolated, read_bare, count),
        "acceptor": partial(run_isolated, restart_acceptor, count),
        "leader": partial(run_isolated, restart_leader, count),
    }
    catch_up: dict[str, Sampler] = {"behind": partial(run_isolated, catch_up_leader, count)}
    snapshot: dict[str, Sampler] = {
        "bare json": partial(run_isolated, bare_json, count),
        "history": partial(run_isolated, snapshot_history, count),
    }
    yield Table(
        f"a node restarts from the log of {count:,} instances",
        make_rows(interleave(restarts, scale.rounds, progress), [BARE]),
        [
            f"{BARE}: the same fields read from a plain file, nothing checked",
            "leader: applies every instance to its state machine too; it has no snapshot",
        ],
    )
    yield _caught_up(count, interleave(catch_up, scale.rounds, progress)["behind"])
    yield _snapshots(count, interleave(snapshot, scale.rounds, progress))


def _caught_up(count: int, samples: list[Sample]) -> Table:
    """Return a lagging leader's catch-up rate, compared with the rate of choosing."""
    results = {
        name: [{"instances/s": sample[name]} for sample in samples]
        for name in ("chosen meanwhile", "caught up")
    }
    title = f"a leader recovers {count:,} instances behind"
    return Table(title, make_rows(results, ["chosen meanwhile"]))


def _snapshots(count: int, results: Samples) -> Table:
    """Return the rates of taking and restoring a snapshot, compared with plain JSON."""
    table = Table(f"snapshot of {count:,} keys")
    for case in (TAKEN, RESTORED):
        rates = {name: [{"keys/s": s[case]} for s in samples] for name, samples in results.items()}
        table.rows += make_rows(rates, ["bare json"], case)
    return table


def values(count: int) -> list[Command]:
    """Return the values of `count` instances: a session opening, then commands."""
    commands = [Command("C1", n, "v" * 16, n, 1) for n in range(1, count)]
    return [OPENING, *commands]


def restart_acceptor(count: int) -> Sample:
    """Time an acceptor's recovery of `count` votes from its log."""
    votes = [AcceptRecord(NUMBER, n, value) for n, value in enumerate(values(count), 1)]
    role, figures = restart("A1", votes)
    assert isinstance(role, PaxosAcceptor)
    return _require_all(role.votes, count, figures)


def restart_leader(count: int) -> Sample:
    """Time a leader's recovery of `count` chosen values from its log, including applying them."""
    chosen = [ChosenRecord(n, NUMBER, value) for n, value in enumerate(values(count), 1)]
    role, figures = restart("L1", chosen)
    assert isinstance(role, PaxosLeader)
    return _require_all(role.log.applied_up_to, count, figures)


def restart(node: str, records: Sequence[Record]) -> tuple[Role, Sample]:
    """Write `records` to a log and restore a role from it; return the role and the rate."""
    with tempfile.TemporaryDirectory(dir=Path.cwd()) as name:
        disk = DurableDisk(Path(name), "bench", node, create=True)
        for first in range(0, len(records), BATCH):
            disk.append(records[first : first + BATCH])
            disk.sync()
        disk.close()
        start = time.perf_counter()
        disk = DurableDisk(Path(name), "bench", node)
        role = ProtocolConfig().make(node, 1)
        role.restore(disk.records(), disk.mark)
        seconds = time.perf_counter() - start
        disk.close()
        return role, {"instances/s": len(records) / seconds}


def _require_all(restored: int, count: int, figures: Sample) -> Sample:
    """Return `figures`, or raise RuntimeError if the restart lost instances."""
    if restored != count:
        raise RuntimeError(f"{restored} of {count} instances were restored")
    return figures


def read_bare(count: int) -> Sample:
    """Read the same fields with msgpack alone."""
    with tempfile.TemporaryFile(dir=Path.cwd()) as file:
        for instance, value in enumerate(values(count), 1):
            fields = (value.client, value.sequence, value.value, value.oldest, value.session)
            file.write(msgpack.packb((*NUMBER, instance, fields)))
        file.seek(0)
        start = time.perf_counter()
        found = sum(1 for _ in msgpack.Unpacker(file))
        return {"instances/s": found / (time.perf_counter() - start)}


def catch_up_leader(count: int) -> Sample:
    """Let a leader miss `count` instances; return the rates of choosing and of catching up."""
    with ours.running(ours.Setup(options={"snapshot_every": 1_000_000})) as cluster:
        lagging, primary = cluster.leaders
        cluster.fail(lagging)
        chosen = ours.submit_all(cluster, count, OUTSTANDING)
        target = cluster.applied(primary)[0]
        start = time.perf_counter()
        cluster.recover(lagging)
        while cluster.applied(lagging)[0] < target:
            time.sleep(0.001)
            if time.perf_counter() - start > TIMEOUT:
                raise RuntimeError(f"{lagging} did not catch up within {TIMEOUT:.0f} seconds")
        caught_up = time.perf_counter() - start
        return ours.checked(
            cluster, {"chosen meanwhile": count / chosen, "caught up": count / caught_up}
        )


def snapshot_history(count: int) -> Sample:
    """Time taking a snapshot of `count` keys, and installing it in another log."""
    log = ReplicatedLog()
    log.learn(1, NUMBER, OPENING)
    for n in range(1, count + 1):
        log.learn(n + 1, NUMBER, Command("C1", n, f"set key{n} {n}", n, 1))
    for _ in log.apply_ready():
        pass
    start = time.perf_counter()
    snapshot = log.take_snapshot()
    captured = time.perf_counter()
    other = ReplicatedLog()
    assert snapshot is not None
    if not other.install(snapshot) or other.state != log.state:
        raise RuntimeError("the snapshot was not installed as it was taken")
    return _snapshot_rates(count, captured - start, time.perf_counter() - captured)


def bare_json(count: int) -> Sample:
    """Write and read the same keys with json alone."""
    items = {f"key{n}": str(n) for n in range(1, count + 1)}
    start = time.perf_counter()
    text = json.dumps(items, sort_keys=True)
    captured = time.perf_counter()
    json.loads(text)
    return _snapshot_rates(count, captured - start, time.perf_counter() - captured)


def _snapshot_rates(count: int, take: float, restore: float) -> Sample:
    return {TAKEN: count / take, RESTORED: count / restore}
