"""Generates a random plan from a seed, each with its own subset of fault kinds.

("Swarm Testing", Groce and others, 2012: runs that omit some features find more bugs than runs that
use all of them.) Most runs also target a situation that rarely arises by chance.
"""

import random
from dataclasses import replace
from typing import Final

from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig, Rules
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.history.store_commands import write_command
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.quorum import Quorums
from paxos_engine.simulation.liveness_plans import for_liveness
from paxos_engine.simulation.new_disks import NewDiskPlanner
from paxos_engine.simulation.ordered_bursts import with_ordered_bursts
from paxos_engine.simulation.plan import LATENCY, PlannedCommand, PlannedFault, SimulationPlan

_STOPS: Final = ("fail", "pause", "crash", "power cut")
_DISK_FAULTS: Final = ("torn write", "bit flip", "wipe", "disk failure")
_DISTURBANCES: Final = ("partition", "cut", "slow link", "slow disks", "clock")
MIXED_FAULTS: Final = (*_STOPS, *_DISK_FAULTS, *_DISTURBANCES, "suspect", "fill gaps")
"""The fault kinds from which each run draws its subset."""

KINDS: Final = (*MIXED_FAULTS, "clock jump", "deafen", "old copy", "new disk")
"""Every kind of fault."""

CLOCK_JUMPS: Final = (-30.0, -1.0, -0.1, 0.1, 1.0, 30.0)
"""Clock steps in seconds: below, near and above the election timeout."""

DEAF_PROBABILITY: Final = 0.3
"""Fraction of untargeted runs in which a leader's inbound links are cut permanently."""

STALE_LOG_PROBABILITY: Final = 0.3
"""Fraction of untargeted runs in which a log is replaced by a stale copy."""

RIVAL_PROBABILITY: Final = 0.1
"""Fraction of untargeted runs in which a second primary goes deaf or gets a stale log.

By chance alone, this happens in fewer than one run in 10,000.
"""

CLOCK_JUMP_PROBABILITY: Final = 0.5
"""Fraction of untargeted runs with clock jumps."""

TARGETS: Final = ("duel", "overlap in one", "around a sync", "late accepts", "takeover at once")
"""The situations that a run may target; one run in six has no target."""

SLOW_LATENCY: Final = (0.2, 0.3)
"""Latency range of a slow network, in seconds: a takeover lasts about one election timeout."""

LAGGING_TAKEOVER_PROBABILITY: Final = 0.3
"""Fraction of takeovers by a leader that lacks instances that the others have compacted."""

SLOW_DUEL_PROBABILITY: Final = 0.3
"""Fraction of duels that run with `SLOW_LATENCY`."""

DISTINGUISHED_PROBABILITY: Final = 0.2
"""Fraction of runs in which the proposer is the distinguished learner."""

ORDERED_EVERY: Final = 8
"""The last of each so many seeds has ordered clients, and bursts."""

PAGE_SIZES: Final = (1, 1, 300, 600)
"""Bytes in a page of a promise: for one vote, about two and about five."""

VALUES: Final = ("set {k} {n}", "get {k}", "del {k}", "incr {k}", "cas {k} {n} {m}", "value {n}")


def generate_plan(
    seed: int,
    rules: Rules = RIGHT,
    quorums: Quorums | None = None,
    new_disks: bool = False,
    small_pages: bool = False,
    liveness: bool = False,
) -> SimulationPlan:
    """Generate the plan for `seed`, deterministically.

    Args:
        seed: the run's seed.
        rules: the classes that implement the roles.
        quorums: replaces the acceptors and quorum sizes that the seed would choose.
        new_disks: also lose and replace disks; this makes it a different run.
        small_pages: choose the page size from `PAGE_SIZES`; this makes it a different run.
        liveness: whether to test progress under lasting faults, takeovers and bursts.
    """
    rng = random.Random(f"{seed}/swarm")
    target = rng.choice((*TARGETS, ""))
    if (
        target == "takeover at once"
        and random.Random(f"{seed}/behind").random() < LAGGING_TAKEOVER_PROBABILITY
    ):
        target = "takeover from behind"
    config = _config(rng, seed, rules, target)
    planner = NewDiskPlanner(seed) if new_disks else None
    if planner is not None:
        config = planner.resize(config)
    if quorums is not None:
        count = len(quorums.acceptors)
        config = replace(config, acceptors=count, phase1=quorums.phase1, phase2=quorums.phase2)
    if small_pages:
        config = replace(config, page_bytes=random.Random(f"{seed}/pages").choice(PAGE_SIZES))
    duration = rng.uniform(2.0, 6.0)
    faults = _fault_schedule(rng, config, duration, target)
    if not target:  # these faults would disturb a targeted situation
        faults += _clock_jumps(seed, config, duration) + _deaf_leader(seed, config, duration)
        faults += _stale_log(seed, config, duration) + _fault_on_rival(seed, config, duration)
    plan = SimulationPlan(
        seed=seed,
        shape=config,
        faults=_link_faults(rng),
        acts=tuple(sorted(faults)),
        asks=tuple(_commands(rng, config, duration)),
        storm=duration,
        latency=_latency(seed, target),
    )
    # A variant may answer reads without the log. An ordered session would wait for those for ever.
    if seed % ORDERED_EVERY == ORDERED_EVERY - 1 and not isinstance(rules, Variant):
        plan = with_ordered_bursts(plan, VALUES)
    plan = _with_conditional_deletes(plan)
    if planner is not None:
        plan = planner.extend(plan)
    return for_liveness(plan) if liveness else plan


def _with_conditional_deletes(plan: SimulationPlan) -> SimulationPlan:
    """Let half of the deletes expect what was last set, or else the result of one `incr`."""
    rng = random.Random(f"{plan.seed}/deletes")
    last_set: dict[str, str] = {}
    commands = list(plan.asks)
    for index, command in enumerate(commands):
        match command.value.split():
            case ["set", key, content]:
                last_set[key] = content
            case ["del", key] if rng.choice((False, True)):
                value = write_command("del", [key, last_set.get(key, "1")])
                commands[index] = command._replace(value=value)
    return replace(plan, asks=tuple(commands))


def _latency(seed: int, target: str) -> tuple[float, float]:
    """Choose the latency range; some duels get an RTT close to the election timeout.

    Competing prepares then overlap in flight, and only randomised backoff ends the duel.
    """
    slow = target == "duel" and random.Random(f"{seed}/latency").random() < SLOW_DUEL_PROBABILITY
    return SLOW_LATENCY if slow else LATENCY


def _config(rng: random.Random, seed: int, rules: Rules, target: str) -> ProtocolConfig:
    few = target != ""  # targeted situations need only a small cluster
    config = ProtocolConfig(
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
        distinguished=random.Random(f"{seed}/learner").random() < DISTINGUISHED_PROBABILITY,
        snapshot_every=rng.choice((2, 5, 10_000, 10_000)),
        rules=rules,
    )
    # Three leaders: a majority whose snapshots allow compaction, and one that lags.
    return (
        replace(config, leaders=3, snapshot_every=1) if target == "takeover from behind" else config
    )


def _link_faults(rng: random.Random) -> LinkFaults:
    return LinkFaults(
        delay=rng.choice((0.0, 0.0, 0.01, 0.1)),
        distribution=rng.choice(("uniform", "exponential", "pareto")),
        longest=2.0,
        loss=rng.choice((0.0, 0.0, 0.05, 0.25)),
        duplicate=rng.choice((0.0, 0.0, 0.2)),
        reorder=rng.choice((0.0, 0.0, 0.2)),
        gap=0.1,
    )


def _commands(rng: random.Random, config: ProtocolConfig, duration: float) -> list[PlannedCommand]:
    commands = []
    for number in range(rng.choice((1, 3, 6, 12))):
        value = rng.choice(VALUES).format(k=rng.choice("ab"), n=number, m=number + 1)
        client = rng.choice(config.client_names)
        commands.append(PlannedCommand(rng.uniform(0.0, duration), client, value))
    return sorted(commands)


def _fault_schedule(
    rng: random.Random, config: ProtocolConfig, duration: float, target: str
) -> list[PlannedFault]:
    kinds = [kind for kind in MIXED_FAULTS if rng.random() < 0.3]
    faults: list[PlannedFault] = []
    for _ in range(rng.choice((2, 5, 10)) if kinds else 0):
        faults += _fault_and_repair(rng, config, rng.choice(kinds), rng.uniform(0.1, duration))
    return faults + _targeted_faults(rng, config, duration, target)


def _fault_and_repair(
    rng: random.Random, config: ProtocolConfig, kind: str, t: float
) -> list[PlannedFault]:
    """Return a fault of `kind` at the time `t`, followed by its repair if it has one."""
    servers = (*config.leader_names, *config.acceptor_names)
    name = rng.choice(servers)
    end = t + rng.choice((0.05, 0.5, 2.0))
    match kind:
        case "partition":
            side = tuple(sorted(rng.sample(servers, rng.randint(1, len(servers)))))
            return [PlannedFault(t, kind, side), PlannedFault(end, "heal")]
        case "cut":
            return [PlannedFault(t, kind, tuple(rng.sample(servers, 2))), PlannedFault(end, "heal")]
        case "slow link":
            return [
                PlannedFault(t, kind, (name,), rng.uniform(0.2, 2.0)),
                PlannedFault(end, "links as before"),
            ]
        case "slow disks":
            return [PlannedFault(t, kind, (), rng.uniform(0.01, 0.5)), PlannedFault(end, kind)]
        case "clock":
            return [PlannedFault(t, kind, (name,), rng.choice((0.5, 0.9, 1.1, 2.0)))]
        case "suspect" | "fill gaps":
            return [PlannedFault(t, kind, (rng.choice(config.leader_names),))]
        case _:
            return [
                PlannedFault(t, kind, (name,), rng.random()),
                PlannedFault(end, "recover", (name,)),
            ]


def _clock_jumps(seed: int, config: ProtocolConfig, duration: float) -> list[PlannedFault]:
    """Add clock jumps to some runs, using a generator independent of the fault subset."""
    rng = random.Random(f"{seed}/jumps")
    if rng.random() >= CLOCK_JUMP_PROBABILITY:
        return []
    servers = (*config.leader_names, *config.acceptor_names)
    return [
        PlannedFault(
            rng.uniform(0.1, duration),
            "clock jump",
            (rng.choice(servers),),
            rng.choice(CLOCK_JUMPS),
        )
        for _ in range(rng.choice((1, 2, 5)))
    ]


def _deaf_leader(seed: int, config: ProtocolConfig, duration: float) -> list[PlannedFault]:
    """Cut one leader's inbound links for good, in some runs with several leaders.

    The leader can still send, so the others take over only if it stops its heartbeats (S15).
    """
    rng = random.Random(f"{seed}/hearing")
    if config.leaders < 2 or rng.random() >= DEAF_PROBABILITY:
        return []
    return [PlannedFault(rng.uniform(0.3, duration), "deafen", (rng.choice(config.leader_names),))]


def _stale_log(seed: int, config: ProtocolConfig, duration: float) -> list[PlannedFault]:
    """Restart a node from a stale copy of its log, in some runs."""
    rng = random.Random(f"{seed}/copies")
    if rng.random() >= STALE_LOG_PROBABILITY:
        return []
    name = rng.choice((*config.leader_names, *config.acceptor_names))
    t = rng.uniform(0.5, duration)
    return [
        PlannedFault(t, "old copy", (name,), rng.random()),
        PlannedFault(t + rng.uniform(0.05, 0.5), "recover", (name,)),
    ]


def _fault_on_rival(seed: int, config: ProtocolConfig, duration: float) -> list[PlannedFault]:
    """Partition off a leader with the acceptors, and inject a fault once it is primary."""
    rng = random.Random(f"{seed}/rival")
    if config.leaders < 2 or rng.random() >= RIVAL_PROBABILITY:
        return []
    rival = rng.choice(config.leader_names)
    t = rng.uniform(0.5, duration)
    return [
        PlannedFault(t, "partition", (rival, *config.acceptor_names)),
        PlannedFault(t, rng.choice(("deafen", "old copy")), (rival,), rng.random(), "primary"),
        PlannedFault(t + 0.001, "suspect", (rival,)),
        PlannedFault(t + rng.uniform(0.1, 1.0), "heal"),
        PlannedFault(duration, "recover", (rival,)),
    ]


# --- targeted situations --------------------------------------------------------------


def _targeted_faults(
    rng: random.Random, config: ProtocolConfig, duration: float, target: str
) -> list[PlannedFault]:
    match target:
        case "duel":
            return _duel(rng, config, duration)
        case "overlap in one":
            return _overlap(rng, config, duration)
        case "around a sync":
            return _around_a_sync(rng, config, duration)
        case "late accepts":
            return _late_accepts(rng, config, duration)
        case "takeover at once":
            return _takeover_at_once(rng, config, duration)
        case "takeover from behind":
            return _takeover_from_behind(rng, config, duration)
    return []


def _duel(rng: random.Random, config: ProtocolConfig, duration: float) -> list[PlannedFault]:
    """Make random leaders start phase 1 in quick succession."""
    t = rng.uniform(0.2, 1.0)
    faults = []
    while t < duration:
        faults.append(PlannedFault(t, "suspect", (rng.choice(config.leader_names),)))
        t += rng.choice((0.001, 0.002, 0.01, 0.3))
        if len(faults) > 40:
            break
    return faults


def _overlap(rng: random.Random, config: ProtocolConfig, duration: float) -> list[PlannedFault]:
    """Give successive leaders minimal quorums that overlap in a single acceptor."""
    names = list(config.acceptor_names)
    rng.shuffle(names)
    quorums = config.quorums
    faults = []
    for turn, t in enumerate(_times(rng, duration, 4)):
        quorum = names[: quorums.phase2] if turn % 2 == 0 else names[-quorums.phase1 :]
        leader = rng.choice(config.leader_names)
        faults += [
            PlannedFault(t, "heal"),
            PlannedFault(t, "partition", (leader, *sorted(quorum))),
            PlannedFault(t + 0.001, "suspect", (leader,)),
        ]
    return faults


def _around_a_sync(
    rng: random.Random, config: ProtocolConfig, duration: float
) -> list[PlannedFault]:
    """Cut the power of acceptors right before a sync, or right after one."""
    faults = (
        [PlannedFault(0.2, "slow disks", (), rng.choice((0.002, 0.02)))]
        if rng.random() < 0.6
        else []
    )
    for t in _times(rng, duration, 5):
        name = rng.choice(config.acceptor_names)
        after = rng.choice(("accepted", "promised", "synced"))
        kind = rng.choice(("power cut", "power cut", "torn write", "crash"))
        faults += [
            PlannedFault(t, kind, (name,), rng.random(), after),
            PlannedFault(t + rng.uniform(0.05, 0.5), "recover", (name,)),
            PlannedFault(t + rng.uniform(0.0, 0.3), "suspect", (rng.choice(config.leader_names),)),
        ]
    return faults


def _late_accepts(
    rng: random.Random, config: ProtocolConfig, duration: float
) -> list[PlannedFault]:
    """Delay a primary's messages until after another leader's phase 1."""
    faults = []
    for t in _times(rng, duration, 3):
        slow, fast = rng.sample(config.leader_names, 2)
        faults += [
            PlannedFault(t, "slow link", (slow,), rng.uniform(0.1, 0.6)),
            PlannedFault(t + 0.05, "links as before"),
            PlannedFault(t + 0.05 + rng.uniform(0.0, 0.05), "suspect", (fast,)),
        ]
    return faults


def _takeover_at_once(
    rng: random.Random, config: ProtocolConfig, duration: float
) -> list[PlannedFault]:
    """Stop a leader just after it is elected, proposes or learns, and elect another."""
    faults = []
    for t in _times(rng, duration, 3):
        old, new = rng.sample(config.leader_names, 2)
        kind = rng.choice(("fail", "crash", "power cut", "pause"))
        faults += [
            PlannedFault(t, kind, (old,), 0.0, rng.choice(("proposed", "learned", "primary"))),
            PlannedFault(t + rng.uniform(0.0, 0.3), "suspect", (new,)),
            PlannedFault(t + rng.uniform(0.3, 1.5), "recover", (old,)),
        ]
    return faults


def _takeover_from_behind(
    rng: random.Random, config: ProtocolConfig, duration: float
) -> list[PlannedFault]:
    """Elect a leader that was partitioned while the others compacted their logs (S24)."""
    lagging = rng.choice(config.leader_names)
    t = rng.uniform(duration / 2, duration)
    return [
        PlannedFault(0.0, "partition", (lagging,)),
        PlannedFault(t, "heal"),
        PlannedFault(t, "partition", (lagging, *config.acceptor_names)),
        PlannedFault(t + 0.001, "suspect", (lagging,)),
    ]


def _times(rng: random.Random, duration: float, max_count: int) -> list[float]:
    return sorted(rng.uniform(0.3, duration) for _ in range(rng.randint(1, max_count)))
