"""Generates a random plan from a seed, each with its own subset of fault kinds.

("Swarm Testing", Groce and others, 2012: runs that omit some features find more bugs than runs that
use all of them.) Most runs also target a situation that rarely arises by chance.
"""

from __future__ import annotations

import random
from dataclasses import replace
from typing import Final

from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles.assembly import RIGHT, Rules, Shape
from paxos_engine.roles.election import Timing
from paxos_engine.simulation.plan import LATENCY, Act, Ask, Plan

MIXED: Final = (
    *("fail", "pause", "crash", "power cut", "torn write", "bit flip", "wipe", "disk failure"),
    *("partition", "cut", "slow link", "slow disks", "clock", "suspect", "fill gaps"),
)
"""The fault kinds from which each run draws its subset."""

KINDS: Final = (*MIXED, "clock jump", "deafen", "old copy")
"""Every kind of fault."""

JUMPS: Final = (-30.0, -1.0, -0.1, 0.1, 1.0, 30.0)
"""Clock steps in seconds: below, near and above the election timeout."""

DEAF: Final = 0.3
"""Fraction of untargeted runs in which a leader's inbound links are cut permanently."""

OLD: Final = 0.3
"""Fraction of untargeted runs in which a log is replaced by a stale copy."""

RIVAL: Final = 0.1
"""Fraction of untargeted runs in which a second primary goes deaf or gets a stale log.

By chance alone, this happens in fewer than one run in 10,000.
"""

JUMPY: Final = 0.5
"""Fraction of untargeted runs with clock jumps."""

AIMS: Final = ("duel", "overlap in one", "around a sync", "late accepts", "takeover at once")
"""The situations that a run may target; one run in six has no target."""

FAR: Final = (0.2, 0.3)
"""Latency range of a slow network, in seconds: a takeover lasts about one election timeout."""

FROM_BEHIND: Final = 0.3
"""Fraction of takeovers by a leader that lacks instances that the others have compacted."""

SLOW_DUELS: Final = 0.3
"""Fraction of duels that run with `SLOW_LATENCY`."""

DISTINGUISHED: Final = 0.2
"""Fraction of runs in which the proposer is the distinguished learner."""

VALUES: Final = ("set {k} {n}", "get {k}", "del {k}", "incr {k}", "cas {k} {n} {m}", "value {n}")


def draw(seed: int, rules: Rules = RIGHT) -> Plan:
    """Generate the plan for `seed`, deterministically."""
    rng = random.Random(f"{seed}/swarm")
    aim = rng.choice((*AIMS, ""))
    if aim == "takeover at once" and random.Random(f"{seed}/behind").random() < FROM_BEHIND:
        aim = "takeover from behind"
    shape = _shape(rng, seed, rules, aim)
    storm = rng.uniform(2.0, 6.0)
    acts = _acts(rng, shape, storm, aim)
    if not aim:  # these faults would disturb a targeted situation
        acts += _jumps(seed, shape, storm) + _deafened(seed, shape, storm)
        acts += _put_back(seed, shape, storm) + _to_a_rival(seed, shape, storm)
    return Plan(
        seed=seed,
        shape=shape,
        faults=_faults(rng),
        acts=tuple(sorted(acts)),
        asks=tuple(_asks(rng, shape, storm)),
        storm=storm,
        latency=_latency(seed, aim),
    )


def _latency(seed: int, aim: str) -> tuple[float, float]:
    """Choose the latency range; some duels get an RTT close to the election timeout.

    Competing prepares then overlap in flight, and only randomised backoff ends the duel.
    """
    slow = aim == "duel" and random.Random(f"{seed}/latency").random() < SLOW_DUELS
    return FAR if slow else LATENCY


def _shape(rng: random.Random, seed: int, rules: Rules, aim: str) -> Shape:
    few = aim != ""  # targeted situations need only a small cluster
    shape = Shape(
        leaders=rng.choice((2, 3)) if few else rng.choice((1, 2, 2, 3, 4)),
        acceptors=rng.choice((3, 3, 5)) if few else rng.choice((1, 2, 3, 3, 4, 5, 5, 6, 7)),
        clients=rng.choice((1, 1, 2, 3)),
        mode=rng.choice(("multi", "multi", "classic")),
        election="number",  # "port", from Robinson's toy Paxos, may block for ever (S15)
        seed=seed,
        timing=Timing(
            heartbeat_every=rng.choice((0.2, 0.4)),
            election_timeout=rng.choice((0.8, 1.5)),
            gap_fill_after=rng.choice((0.5, 2.0)),
        ),
        pipeline=rng.choice((1, 4, 64)),
        batch=random.Random(f"{seed}/batch").choice((1, 1, 2, 8)),
        distinguished=random.Random(f"{seed}/learner").random() < DISTINGUISHED,
        snapshot_every=rng.choice((2, 5, 10_000, 10_000)),
        rules=rules,
    )
    # Three leaders: a majority whose snapshots allow compaction, and one that lags.
    return replace(shape, leaders=3, snapshot_every=1) if aim == "takeover from behind" else shape


def _faults(rng: random.Random) -> LinkFaults:
    return LinkFaults(
        delay=rng.choice((0.0, 0.0, 0.01, 0.1)),
        distribution=rng.choice(("uniform", "exponential", "pareto")),
        longest=2.0,
        loss=rng.choice((0.0, 0.0, 0.05, 0.25)),
        duplicate=rng.choice((0.0, 0.0, 0.2)),
        reorder=rng.choice((0.0, 0.0, 0.2)),
        gap=0.1,
    )


def _asks(rng: random.Random, shape: Shape, storm: float) -> list[Ask]:
    asks = []
    for number in range(rng.choice((1, 3, 6, 12))):
        value = rng.choice(VALUES).format(k=rng.choice("ab"), n=number, m=number + 1)
        client = rng.choice(shape.client_names)
        asks.append(Ask(rng.uniform(0.0, storm), client, value))
    return sorted(asks)


def _acts(rng: random.Random, shape: Shape, storm: float, aim: str) -> list[Act]:
    kinds = [kind for kind in MIXED if rng.random() < 0.3]
    acts: list[Act] = []
    for _ in range(rng.choice((2, 5, 10)) if kinds else 0):
        acts += _act(rng, shape, rng.choice(kinds), rng.uniform(0.1, storm))
    return acts + _aimed(rng, shape, storm, aim)


def _act(rng: random.Random, shape: Shape, kind: str, t: float) -> list[Act]:
    """Return a fault of `kind` at the time `t`, followed by its repair if it has one."""
    servers = (*shape.leader_names, *shape.acceptor_names)
    name = rng.choice(servers)
    end = t + rng.choice((0.05, 0.5, 2.0))
    match kind:
        case "partition":
            side = tuple(sorted(rng.sample(servers, rng.randint(1, len(servers)))))
            return [Act(t, kind, side), Act(end, "heal")]
        case "cut":
            return [Act(t, kind, tuple(rng.sample(servers, 2))), Act(end, "heal")]
        case "slow link":
            return [Act(t, kind, (name,), rng.uniform(0.2, 2.0)), Act(end, "links as before")]
        case "slow disks":
            return [Act(t, kind, (), rng.uniform(0.01, 0.5)), Act(end, kind)]
        case "clock":
            return [Act(t, kind, (name,), rng.choice((0.5, 0.9, 1.1, 2.0)))]
        case "suspect" | "fill gaps":
            return [Act(t, kind, (rng.choice(shape.leader_names),))]
        case _:
            return [Act(t, kind, (name,), rng.random()), Act(end, "recover", (name,))]


def _jumps(seed: int, shape: Shape, storm: float) -> list[Act]:
    """Add clock jumps to some runs, using a generator independent of the fault subset."""
    rng = random.Random(f"{seed}/jumps")
    if rng.random() >= JUMPY:
        return []
    servers = (*shape.leader_names, *shape.acceptor_names)
    return [
        Act(rng.uniform(0.1, storm), "clock jump", (rng.choice(servers),), rng.choice(JUMPS))
        for _ in range(rng.choice((1, 2, 5)))
    ]


def _deafened(seed: int, shape: Shape, storm: float) -> list[Act]:
    """Cut one leader's inbound links for good, in some runs with several leaders.

    The leader can still send, so the others take over only if it stops its heartbeats (S15).
    """
    rng = random.Random(f"{seed}/hearing")
    if shape.leaders < 2 or rng.random() >= DEAF:
        return []
    return [Act(rng.uniform(0.3, storm), "deafen", (rng.choice(shape.leader_names),))]


def _put_back(seed: int, shape: Shape, storm: float) -> list[Act]:
    """Restart a node from a stale copy of its log, in some runs."""
    rng = random.Random(f"{seed}/copies")
    if rng.random() >= OLD:
        return []
    name, t = rng.choice((*shape.leader_names, *shape.acceptor_names)), rng.uniform(0.5, storm)
    return [
        Act(t, "old copy", (name,), rng.random()),
        Act(t + rng.uniform(0.05, 0.5), "recover", (name,)),
    ]


def _to_a_rival(seed: int, shape: Shape, storm: float) -> list[Act]:
    """Partition off a leader with the acceptors, and inject a fault once it is primary."""
    rng = random.Random(f"{seed}/rival")
    if shape.leaders < 2 or rng.random() >= RIVAL:
        return []
    rival, t = rng.choice(shape.leader_names), rng.uniform(0.5, storm)
    return [
        Act(t, "partition", (rival, *shape.acceptor_names)),
        Act(t, rng.choice(("deafen", "old copy")), (rival,), rng.random(), "primary"),
        Act(t + 0.001, "suspect", (rival,)),
        Act(t + rng.uniform(0.1, 1.0), "heal"),
        Act(storm, "recover", (rival,)),
    ]


# --- targeted situations --------------------------------------------------------------


def _aimed(rng: random.Random, shape: Shape, storm: float, aim: str) -> list[Act]:
    match aim:
        case "duel":
            return _duel(rng, shape, storm)
        case "overlap in one":
            return _overlap(rng, shape, storm)
        case "around a sync":
            return _around_a_sync(rng, shape, storm)
        case "late accepts":
            return _late_accepts(rng, shape, storm)
        case "takeover at once":
            return _takeover_at_once(rng, shape, storm)
        case "takeover from behind":
            return _takeover_from_behind(rng, shape, storm)
    return []


def _duel(rng: random.Random, shape: Shape, storm: float) -> list[Act]:
    """Make random leaders start phase 1 in quick succession."""
    t, acts = rng.uniform(0.2, 1.0), []
    while t < storm:
        acts.append(Act(t, "suspect", (rng.choice(shape.leader_names),)))
        t += rng.choice((0.001, 0.002, 0.01, 0.3))
        if len(acts) > 40:
            break
    return acts


def _overlap(rng: random.Random, shape: Shape, storm: float) -> list[Act]:
    """Give successive leaders minimal quorums that overlap in a single acceptor."""
    names = list(shape.acceptor_names)
    rng.shuffle(names)
    size, acts = shape.quorums.phase1, []
    for turn, t in enumerate(_times(rng, storm, 4)):
        quorum = names[:size] if turn % 2 == 0 else names[-size:]
        leader = rng.choice(shape.leader_names)
        acts += [
            Act(t, "heal"),
            Act(t, "partition", (leader, *sorted(quorum))),
            Act(t + 0.001, "suspect", (leader,)),
        ]
    return acts


def _around_a_sync(rng: random.Random, shape: Shape, storm: float) -> list[Act]:
    """Cut the power of acceptors right before a sync, or right after one."""
    acts = [Act(0.2, "slow disks", (), rng.choice((0.002, 0.02)))] if rng.random() < 0.6 else []
    for t in _times(rng, storm, 5):
        name = rng.choice(shape.acceptor_names)
        after = rng.choice(("accepted", "promised", "synced"))
        kind = rng.choice(("power cut", "power cut", "torn write", "crash"))
        acts += [
            Act(t, kind, (name,), rng.random(), after),
            Act(t + rng.uniform(0.05, 0.5), "recover", (name,)),
            Act(t + rng.uniform(0.0, 0.3), "suspect", (rng.choice(shape.leader_names),)),
        ]
    return acts


def _late_accepts(rng: random.Random, shape: Shape, storm: float) -> list[Act]:
    """Delay a primary's messages until after another leader's phase 1."""
    acts = []
    for t in _times(rng, storm, 3):
        slow, fast = rng.sample(shape.leader_names, 2)
        acts += [
            Act(t, "slow link", (slow,), rng.uniform(0.1, 0.6)),
            Act(t + 0.05, "links as before"),
            Act(t + 0.05 + rng.uniform(0.0, 0.05), "suspect", (fast,)),
        ]
    return acts


def _takeover_at_once(rng: random.Random, shape: Shape, storm: float) -> list[Act]:
    """Stop a leader just after it is elected, proposes or learns, and elect another."""
    acts = []
    for t in _times(rng, storm, 3):
        old, new = rng.sample(shape.leader_names, 2)
        kind = rng.choice(("fail", "crash", "power cut", "pause"))
        acts += [
            Act(t, kind, (old,), 0.0, rng.choice(("proposed", "learned", "primary"))),
            Act(t + rng.uniform(0.0, 0.3), "suspect", (new,)),
            Act(t + rng.uniform(0.3, 1.5), "recover", (old,)),
        ]
    return acts


def _takeover_from_behind(rng: random.Random, shape: Shape, storm: float) -> list[Act]:
    """Elect a leader that was partitioned while the others compacted their logs (S24)."""
    behind = rng.choice(shape.leader_names)
    t = rng.uniform(storm / 2, storm)
    return [
        Act(0.0, "partition", (behind,)),
        Act(t, "heal"),
        Act(t, "partition", (behind, *shape.acceptor_names)),
        Act(t + 0.001, "suspect", (behind,)),
    ]


def _times(rng: random.Random, storm: float, most: int) -> list[float]:
    return sorted(rng.uniform(0.3, storm) for _ in range(rng.randint(1, most)))
