"""Words a cause of an outage for the chart, from the record of incidents."""

from paxos_engine import ClusterView
from paxos_engine.trace.view.incidents.cause_history import CausePeriod, Share
from paxos_engine.trace.view.incidents.causes import Mechanism
from paxos_engine.trace.view.incidents.kinds import NODE_FAULTS, IncidentKind
from paxos_engine.trace.view.incidents.summary import describe_cause
from paxos_engine.trace.view.reachability import Reachability


def describe_share(view: ClusterView, share: Share) -> str:
    """Return the whole cause of a part of an outage: what blocked it, and what added to it."""
    if share.is_of_deeds:
        return _as_sentence(describe_cause(fault.condition for fault in share.faults))
    main = next((it for it in share.periods if it.cause.blocks), share.periods[0])
    sentence = _describe_period(view, main)
    if others := [fault.condition for fault in share.faults if fault not in main.faults]:
        return f"{sentence} The wait was longer because {describe_cause(others)}."
    return sentence


def _describe_period(view: ClusterView, period: CausePeriod) -> str:
    faults = [fault.condition for fault in period.faults]
    clause = describe_cause(faults)
    cause = period.cause
    match cause.mechanism:
        case Mechanism.NO_QUORUM if all(fault.kind in NODE_FAULTS for fault in faults):
            sizes = f"{cause.quorum} of {len(view.acceptors)} acceptors"
            return f"There was no quorum, which takes {sizes}: {clause}."
        case Mechanism.NO_QUORUM:
            return f"No leader reached a quorum: {clause}."
        case Mechanism.NO_LEADER:
            return f"No leader could lead: {clause}."
        case Mechanism.LOST_PRIMARY:
            return f"The primary could not go on: {clause}."
        case Mechanism.FULL_LOGS:
            return f"The logs were full: {clause}."
        case Mechanism.CLIENT_CUT_OFF:
            return f"The client got no reply: {clause}."
        case Mechanism.SLOW_SYNCS:
            syncs = dict.fromkeys(it.detail for it in faults if it.kind is IncidentKind.SLOW_DISK)
            return f"A sync took {' or '.join(syncs)}: {clause}."
    return _as_sentence(clause)


def _as_sentence(clause: str) -> str:
    return f"{clause[0].upper()}{clause[1:]}."


def describe_misdirection(view: ClusterView, asked: str) -> str:
    """Return a sentence if the leader that a client has asked cannot help it; else ""."""
    leader = view.nodes.get(asked)
    if leader is None or not leader.status_seen:
        return ""
    if leader.status != "up":
        return f"The client asked {asked}, which was down."
    primary = view.incidents.primary
    if primary and not Reachability(view).connected(asked, primary):
        return f"The client asked {asked}, which was cut off from the primary."
    return ""
