"""A node's memory is bounded by the snapshot interval, not by the length of the history."""

import gc
from collections import deque
from collections.abc import Callable, Mapping
from types import BuiltinFunctionType, FunctionType, ModuleType
from typing import Any, Final

import pytest

from paxos_engine.checks import agreement, deliveries, history, recent
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.assembly.config import ProtocolConfig, Rules
from paxos_engine.roles.events import Entry
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.simulation.plan import PlannedCommand, SimulationPlan
from paxos_engine.simulation.world import World
from paxos_engine.trace.view import matrix
from paxos_engine.trace.view.cluster import ClusterView

type Reader = Callable[[Entry], object]
"""A bound method that receives every trace entry; its object is measured."""

CODE_TYPES: Final = (type, ModuleType, FunctionType, BuiltinFunctionType)
"""Types that a node refers to but does not own."""

SNAPSHOT_EVERY: Final = 50
"""Instances between two snapshots."""

QUIET: Final = 1.0
"""Idle seconds after which the log is compacted up to the last snapshot."""


def count_objects(root: object) -> int:
    """Count every object that can be reached from `root`, code left out."""
    seen = {id(root)}
    waiting = deque([root])
    while waiting:
        for found in gc.get_referents(waiting.pop()):
            if id(found) not in seen and not isinstance(found, CODE_TYPES):
                seen.add(id(found))
                waiting.append(found)
    return len(seen)


def growth(
    some: int, many: int, config: ProtocolConfig, readers: Mapping[str, Reader] | None = None
) -> dict[str, float]:
    """Return, by node and reader, how much more it held after `some` commands than before.

    Of a node that is its role or its disk, whichever grew more. Commands come in portions, and
    the quiet behind each is when it counts: in between it hangs on how near the next snapshot is.

    Args:
        some: commands after which nothing may grow any more; a fifth of them fills whole intervals
            of snapshots.
        many: how many are asked, on a hundred keys.
        config: the cluster.
        readers: what follows the trace.
    """
    readers = readers or {}
    portion = some // 5
    lasts = 0.003 * portion + QUIET
    asks = (
        PlannedCommand(
            n // portion * lasts + n % portion * 0.003, f"C{n % 2 + 1}", f"set k{n % 100} {n}"
        )
        for n in range(many)
    )
    running = World(SimulationPlan(seed=1, shape=config, asks=tuple(asks)), readers.values())
    objects: dict[str, list[int]] = {name: [] for name in (*running.cluster.nodes, *readers)}
    records: dict[str, list[int]] = {name: [] for name in (*running.cluster.nodes, *readers)}
    leader = running.node("L2").role
    assert isinstance(leader, PaxosLeader)
    for number in range(1, many // portion + 1):
        running.run(number * lasts - 0.003)
        assert leader.log.applied_up_to >= number * portion
        for name, node in running.cluster.nodes.items():
            objects[name].append(count_objects(node.role))
            records[name].append(running.cluster.disks[name].held)
        for name, reader in readers.items():
            objects[name].append(count_objects(reader))
            records[name].append(0)
    return {
        name: max(max(row[5:]) / max(1, *row[:5]) for row in (objects[name], records[name]))
        for name in objects
    }


def test_the_object_count_detects_growth() -> None:
    rows: dict[str, Any] = {"rows": []}
    before = count_objects(rows)
    rows["rows"] += [object() for _ in range(10)]
    assert count_objects(rows) == before + 10


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mode", "some", "many"),
    [
        ("multi", 250, 500),
        pytest.param("multi", 3_000, 12_000, marks=pytest.mark.soak),
        pytest.param("classic", 3_000, 12_000, marks=pytest.mark.soak),
    ],
)
def test_what_nodes_and_disks_hold_after_many_commands_is_what_they_held_after_some(
    mode: str, some: int, many: int
) -> None:
    config = ProtocolConfig(
        leaders=2, acceptors=3, clients=2, mode=mode, snapshot_every=SNAPSHOT_EVERY
    )
    found = growth(some, many, config)
    assert {name for name, factor in found.items() if factor > 1.2} == set(), found


@pytest.mark.slow
def test_what_view_and_checks_remember_has_a_bound_too(monkeypatch: pytest.MonkeyPatch) -> None:
    """Their bounds are wider than what a test can fill; here they are narrow."""
    for module, bound in (
        (agreement, "MAX_RECENT_DECISIONS"),
        (deliveries, "GENERATION_SIZE"),
        (history, "STATES_KEPT"),
        (recent, "KEPT"),
        (matrix, "MIN_INSTANCES_KEPT"),
    ):
        monkeypatch.setattr(module, bound, 50)
    config = ProtocolConfig(leaders=2, acceptors=3, clients=2, snapshot_every=SNAPSHOT_EVERY)
    view = ClusterView()
    checker = SafetyChecker(config.quorums)
    readers = {"view": view.apply, "checks": checker.observe}
    found = growth(500, 1_000, config, readers)
    assert checker.violation is None
    assert {name for name in readers if found[name] > 1.2} == set(), found


@pytest.mark.slow
def test_a_log_that_is_never_compacted_is_detected() -> None:
    class Hoards(ReplicatedLog):
        def compact(self, up_to: int) -> int:
            return up_to

    config = ProtocolConfig(
        acceptors=3, clients=2, snapshot_every=SNAPSHOT_EVERY, rules=Rules(log=Hoards)
    )
    assert {name for name, factor in growth(250, 500, config).items() if factor > 1.5} == {
        "L1",
        "L2",
    }
