"""Words the cause that the record of incidents gives for a pending command, and its remedy."""

from collections.abc import Callable, Collection
from typing import Final

from paxos_engine.faults.profiles import describe_delay
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.incidents.causes import Mechanism
from paxos_engine.trace.view.incidents.kinds import (
    BARRIERS,
    NODE_FAULTS,
    TRAITS,
    Condition,
    IncidentKind,
)
from paxos_engine.trace.view.incidents.summary import describe_cause, name_cause
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import LOSSY, count_live_acceptors, smallest_quorum
from paxos_engine.trace.wording import counted, listed
from paxos_engine.why.admission_causes import admission_cause, never_admitted
from paxos_engine.why.cause import Cause, recovery_remedy, status_entries, status_reasons
from paxos_engine.why.reason import Reason, because
from paxos_engine.why.wait_causes import WaitContext, no_primary


def fault_cause(wait: WaitContext) -> Cause | None:
    """Return the cause that consists of faults, if the record has one for this command."""
    word = _WORDERS.get(wait.mechanism) if wait.mechanism else None
    return word(wait) if word else None


def with_deeds(wait: WaitContext, cause: Cause) -> Cause:
    """Complete a cause with the deeds that explain the last part of the wait, if any do."""
    incidents = wait.view.incidents
    shares = incidents.shares(wait.since, wait.view.now, wait.client)
    if not shares or not shares[-1].is_of_deeds:
        return cause
    deeds = [fault.condition for fault in shares[-1].faults]
    reason = Reason("hindered", {"deeds": describe_cause(deeds)}, incidents.seqs_of(shares[-1]))
    may_last = any(it.deed.may_last for it in incidents.hindrances.by_step.values())
    if cause.reason.kind == "goes on":
        return Cause(reason, may_last=may_last)
    others = listed([*filter(None, [cause.others]), name_cause(deeds)])
    return cause._replace(details=(*cause.details, reason), others=others, may_last=may_last)


def _no_quorum(wait: WaitContext) -> Cause:
    view = wait.view
    newest_first = sorted(wait.up, key=lambda node: node.number or ZERO, reverse=True)
    primaries = [node for node in newest_first if node.is_primary]
    if any(fault.kind in BARRIERS for fault in wait.faults) and wait.up:
        best = max(primaries or wait.up, key=lambda it: len(wait.reachability.acceptors(it)))
        return _with_whole_cause(wait, wait.reach_reason("cut off", best))
    unavailable = [node for node in view.acceptors if not node.may_take_part]
    count = count_live_acceptors(view)
    needed = smallest_quorum(view)
    sizes = {"count": count, "total": len(view.acceptors), "needed": needed}
    reason = because("few acceptors", status_entries(unavailable), **sizes)
    details = list(status_reasons(unavailable))
    absent = {node.name for node in unavailable}
    blamed = _nodes_of(wait.faults)
    if blamed > absent:
        details.append(_whole_cause(wait))
    else:  # "the cause" is a smallest set, and would seem to clear the other acceptors
        details += status_reasons(view.nodes[name] for name in sorted(blamed - absent))
    for leader in primaries[:1]:
        reached = tuple(node.name for node in wait.reachability.acceptors(leader))
        details.append(because("reaches", leader=leader.name, acceptors=reached))
    return Cause(reason, _remedy_or_admission(view, unavailable, needed - count), tuple(details))


def _no_leader(wait: WaitContext) -> Cause:
    leaders = sorted(wait.view.leaders, key=lambda node: -node.applied_up_to)
    kind = "no admitted leader" if any(node.status == "up" for node in leaders) else "no leader"
    reason = because(kind, status_entries(leaders))
    remedy = _remedy_or_admission(wait.view, leaders, 1)
    return Cause(reason, remedy, tuple(status_reasons(leaders)))


def _remedy_or_admission(
    view: ClusterView, nodes: list[NodeView], count: int
) -> tuple[str, ...] | None:
    """Return how to get `count` of `nodes` back, also by an admission that is under way."""
    if remedy := recovery_remedy(nodes, count):
        return remedy
    for node in nodes:
        if node.is_joining and node.status == "up" and not never_admitted(view, node):
            return admission_cause(view, node).remedy
    return None


def _lost_primary(wait: WaitContext) -> Cause | None:
    election = no_primary(wait)
    if election is None or len(wait.faults) == 1:
        return election
    named = BARRIERS if election.reason.kind == "leader cut off" else ()
    return _with_others(wait, election, named)


def _client_cut_off(wait: WaitContext) -> Cause:
    client = wait.client
    node = wait.view.nodes.get(client)
    if node is not None and node.status_seen and not node.takes_part:
        return Cause(because("client down", [node.changed], client=client), _remedy(wait))
    leader = wait.leader or next(iter(wait.candidates or wait.up), None)
    connected = tuple(it.name for it in wait.up if wait.reachability.connected(client, it.name))
    if leader is not None and connected:
        fields = {"client": client, "leader": leader.name, "leaders": connected}
        reason = wait.fault_reason("client astray", **fields)
    else:
        reason = wait.fault_reason("client alone", client=client)
    return _with_whole_cause(wait, reason)


def _slow_disks(wait: WaitContext) -> Cause:
    rules = wait.view.fault_rules
    members = [node.name for node in (*wait.view.leaders, *wait.view.acceptors)]
    faults = [fault for fault in wait.faults if fault.kind is IncidentKind.SLOW_DISK]
    slow = tuple(name for fault in faults for name in fault.nodes or members)
    seconds = max(map(rules.disk_delay_of, slow))
    reason = wait.fault_reason("slow disks", nodes=slow, seconds=f"{seconds:g} s")
    own = [name for name in slow if name in rules.disk_delays]
    return _delay(wait, reason, IncidentKind.SLOW_DISK, *own)


def _bad_network(wait: WaitContext) -> Cause:
    rules = wait.view.fault_rules
    links = [rules.everywhere, *rules.links.values()]
    worst = max(links, key=lambda link: link.loss)
    percent = round(100 * worst.loss)
    duplicated = round(100 * worst.duplicate)
    if worst.loss < LOSSY:
        seconds = max(link.delay for link in links)
        reason = wait.fault_reason("slow network", seconds=f"{seconds:g} s")
    elif delay := describe_delay(worst):
        reason = wait.fault_reason(
            "unreliable", percent=percent, duplicated=duplicated, delay=delay
        )
    else:
        reason = wait.fault_reason("lossy", percent=percent)
    cause = _delay(wait, reason, IncidentKind.BAD_NETWORK)
    has_messages = any(node.counters["sent"] for node in wait.view.nodes.values())
    if wait.view.skipped or not has_messages:
        return cause
    return cause._replace(details=(*cause.details, _network_totals(wait.view)))


def _network_totals(view: ClusterView) -> Reason:
    def total(fate: str) -> int:
        return sum(node.counters[fate] for node in view.nodes.values())

    return because(
        "network totals",
        delays=counted(total("delayed"), "delay"),
        duplicates=counted(total("duplicated"), "duplicate"),
        losses=counted(total("lost by network"), "lost message"),
    )


def _narrow_links(wait: WaitContext) -> Cause:
    rate = next(fault.detail for fault in wait.faults if fault.kind is IncidentKind.NARROW)
    return _delay(wait, wait.fault_reason("narrow links", rate=rate), IncidentKind.NARROW)


def _delay(wait: WaitContext, reason: Reason, kind: IncidentKind, *nodes: str) -> Cause:
    """Return the cause whose `reason` speaks of the faults of one kind."""
    return _with_others(wait, Cause(reason, (TRAITS[kind].remedy, *nodes)), {kind})


def _with_others(wait: WaitContext, cause: Cause, named: Collection[IncidentKind]) -> Cause:
    """Complete a cause whose sentence names only the faults of some kinds."""
    others = [fault for fault in wait.faults if fault.kind not in named]
    if not others:
        return cause
    return cause._replace(details=(*cause.details, _whole_cause(wait)), others=name_cause(others))


def _with_whole_cause(wait: WaitContext, reason: Reason) -> Cause:
    """Return the cause whose `reason` tells only what a barrier leaves in reach."""
    others = name_cause(wait.faults) if len(wait.faults) > 1 else ""
    return Cause(reason, _remedy(wait), (_whole_cause(wait),), others)


def _whole_cause(wait: WaitContext) -> Reason:
    incidents = [it for it in wait.view.incidents.current if it.condition in wait.faults]
    fields = {"faults": describe_cause(wait.faults, is_past=False)}
    return Reason("whole cause", fields, tuple(sorted({it.seq for it in incidents})))


def _remedy(wait: WaitContext) -> tuple[str, ...]:
    """Return what ends one fault of the cause, if possible one that is not a node's."""
    fault = min(wait.faults, key=lambda it: it.kind in NODE_FAULTS)
    return (TRAITS[fault.kind].remedy, *_nodes_of([fault]))


def _nodes_of(faults: Collection[Condition]) -> set[str]:
    return {name for fault in faults if fault.kind in NODE_FAULTS for name in fault.nodes}


_WORDERS: Final[dict[Mechanism, Callable[[WaitContext], Cause | None]]] = {
    Mechanism.NO_QUORUM: _no_quorum,
    Mechanism.NO_LEADER: _no_leader,
    Mechanism.LOST_PRIMARY: _lost_primary,
    Mechanism.CLIENT_CUT_OFF: _client_cut_off,
    Mechanism.SLOW_SYNCS: _slow_disks,
    Mechanism.BAD_LINKS: _bad_network,
    Mechanism.LONG_QUEUES: _narrow_links,
}
"""`wait_causes.py` words full logs, and a standstill is over before anybody can ask."""
