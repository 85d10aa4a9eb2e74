"""Words the causes of an outage, from the record of incidents."""

from __future__ import annotations

from paxos_engine import ClusterView
from paxos_engine.trace.view.incidents.incident import NODE_FAULTS, Incident, IncidentKind
from paxos_engine.trace.view.incidents.summary import state_clause
from paxos_engine.trace.view.reachability import count_live_acceptors, smallest_quorum
from paxos_engine.trace.wording import listed


def describe_obstacles(view: ClusterView) -> list[str]:
    """Return a sentence for each thing that keeps commands from being answered now."""
    obstacles = view.incidents.obstacles()
    outages_first = sorted(obstacles, key=lambda it: it.kind is not IncidentKind.NO_QUORUM)
    sentences = [describe_obstacle(view, incident) for incident in outages_first]
    primary = view.nodes.get(view.incidents.primary)
    is_explained = primary is not None and not primary.takes_part
    has_candidate = any(node.takes_part for node in view.leaders)
    if has_candidate and not (view.primaries or view.is_primary_unseen or is_explained):
        sentences.append("No leader was primary.")
    return list(filter(None, sentences))


def describe_obstacle(view: ClusterView, incident: Incident) -> str:
    """Return the sentence about an incident; "" if that of another says it all."""
    names = listed(incident.nodes)
    if incident.kind in NODE_FAULTS:
        return _node_fault(view, incident)
    match incident.kind:
        case IncidentKind.NO_QUORUM:
            return _no_quorum(view)
        case IncidentKind.NO_LEADER:
            is_any_up = any(node.status == "up" for node in view.leaders)
            return "Every leader was down or joining." if is_any_up else "Every leader was down."
        case IncidentKind.SPLIT:
            return f"A partition cut off {names} from the other nodes."
        case IncidentKind.SLOW_DISK:
            disks = "The disks" if len(incident.nodes) > 1 else "The disk"
            subject = f"{disks} of {names}" if incident.nodes else "Every disk"
            return f"{subject} took {incident.detail} to sync."
    clause = state_clause(incident)
    return f"{clause[0].upper()}{clause[1:]}."


def _node_fault(view: ClusterView, incident: Incident) -> str:
    node = view.nodes[incident.nodes[0]]
    if node.role == "client":
        return f"The client {node.name} was down."
    if node.role == "acceptor":
        is_listed = count_live_acceptors(view) < smallest_quorum(view)
        return "" if is_listed else f"{state_clause(incident)}."
    if not any(leader.takes_part for leader in view.leaders):
        return ""
    if node.name != view.incidents.primary:
        return f"{state_clause(incident)}."
    return f"The primary, {node.name}, went down at {incident.start:,.3f} s."


def _no_quorum(view: ClusterView) -> str:
    live = count_live_acceptors(view)
    needed = smallest_quorum(view)
    if live >= needed:
        return "There was no quorum: no leader reached enough acceptors."
    absent = [node for node in view.acceptors if node.status_seen and not node.takes_part]
    groups = {
        "down": [node.name for node in absent if node.status != "up"],
        "joining": [node.name for node in absent if node.status == "up"],
    }
    missing = ", ".join(f"{listed(names)} {state}" for state, names in groups.items() if names)
    total = len(view.acceptors)
    return f"There was no quorum: {live} of {total} acceptors up, {needed} needed ({missing})."
