"""Explains a change of the network: the faults that now apply, and who still has a quorum."""

from collections.abc import Iterator

from paxos_engine.faults.profiles import LinkFaults, describe_delay
from paxos_engine.faults.rules import FaultRules
from paxos_engine.roles import events as ev
from paxos_engine.trace.view.reachability import Reachability, primary_quorum, takeover_quorum
from paxos_engine.trace.wording import counted
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.reason import Explanation, Reason, because


def explain_network(evidence: Evidence, entry: ev.Entry, change: ev.FaultsChanged) -> Explanation:
    """Explain the faults that apply from `entry` on, whose event is `change`."""
    title = because("network", [entry], reason=change.reason)
    rules = FaultRules.from_trace(change.plan)
    if rules.profile == "unknown":
        return Explanation(title)
    return Explanation(title, (*_faults(evidence, rules), *_partition_quorums(evidence, rules)))


def _faults(evidence: Evidence, rules: FaultRules) -> Iterator[Reason]:
    """Describe every fault but the partition and the cut links."""
    if faults := tuple(_link_phrases(rules.everywhere)):
        yield because("link faults", faults=faults)
    elif rules.recorded_profile == "calm" and not rules.is_partitioned:
        yield because("no link faults")
    if rules.links:
        yield because("own link faults", links=counted(len(rules.links), "link"))
    if rules.bandwidth is not None:
        yield because("bandwidth is limited", limit=rules.bandwidth.describe())
    nodes = (*evidence.view.leaders, *evidence.view.acceptors)
    if slow := tuple(node.name for node in nodes if rules.disk_delay_of(node.name)):
        yield because("disks are slow", nodes=slow)


def _link_phrases(faults: LinkFaults) -> Iterator[str]:
    if faults.loss:
        yield f"loses {faults.loss * 100:g}% of the messages"
    if faults.duplicate:
        of_what = "" if faults.loss else " of the messages"
        yield f"duplicates {faults.duplicate * 100:g}%{of_what}"
    if delay := describe_delay(faults):
        yield f"delays messages by {delay}"


def _partition_quorums(evidence: Evidence, rules: FaultRules) -> Iterator[Reason]:
    """State for each side of a partition whether it has a quorum and a leader."""
    view = evidence.view
    acceptors = {node.name for node in view.acceptors}
    leaders = {node.name for node in view.leaders}
    to_choose = primary_quorum(view)
    to_take_over = takeover_quorum(view)
    if not rules.groups:
        cuts = len(rules.cuts)
        yield because("links are cut", count=cuts) if cuts else because("no partition")
        return
    able = {node.name for node in Reachability(view).able_leaders()}
    for side in rules.sides([node.name for node in (*view.leaders, *view.acceptors)]):
        count = len(acceptors.intersection(side))
        if count < to_choose:
            kind = "cannot choose"
            needed = to_choose
        elif leaders.isdisjoint(side):
            kind = "no leader there"
            needed = to_choose
        else:
            kind = "cannot elect" if count < to_take_over else "can choose"
            needed = to_take_over
        can_work = any(name in able for name in side)
        if kind == "can choose" and rules == view.fault_rules and not can_work:
            continue  # it has enough nodes, but too many of them are down or cut off
        votes = counted(count, "acceptor")
        yield because(kind, nodes=tuple(side), acceptors=votes, needed=needed)
