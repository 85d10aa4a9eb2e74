"""Explains a node's role and status, and the state that it would lose in a power cut."""

from collections.abc import Iterator

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import MAX_INSTANCE, ZERO
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.takeovers import Takeover
from paxos_engine.trace.wording import counted
from paxos_engine.why.admission import (
    admission_reasons,
    explain_joining,
    explain_wiped,
    joining_reason,
)
from paxos_engine.why.client import explain_client, is_client
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.heard import promises_heard, unheard_promises
from paxos_engine.why.pre_vote import pre_vote_answers
from paxos_engine.why.reason import Explanation, Reason, because
from paxos_engine.why.takeover import (
    count_promises,
    deed_reason,
    successor_of,
    told_to_lead,
    used_before,
    was_away_since,
)
from paxos_engine.why.unseen import qualified, unseen_node

MAX_INSTANCES_NAMED = 4


@qualified
def explain_node(evidence: Evidence, name: str) -> Explanation:
    """Explain the status of a node, and what it would forget in a power cut.

    Args:
        evidence: the run up to the moment that is asked about.
        name: of a leader, an acceptor or a client.

    Raises:
        KeyError: there is none of that name.
    """
    if is_client(evidence, name):
        return explain_client(evidence, name)
    node = evidence.view.nodes[name]
    if unseen := unseen_node(node):
        return Explanation(unseen)
    if node.standing == "wiped":
        return explain_wiped(evidence, _unavailable(node), node)
    if node.status != "up":
        return Explanation(_unavailable(node), (joining_reason(node),) if node.is_joining else ())
    if node.is_joining:
        return explain_joining(evidence, node)
    is_acceptor = node.role == "acceptor"
    if evidence.wording.is_foreign:
        title = because("logged leader", leader=name)
        if is_acceptor:
            title = _acceptor_status(evidence, node)
        return Explanation(title, tuple(_last_logged_steps(evidence, node)))
    title, *reasons = [_acceptor_status(evidence, node)] if is_acceptor else _leader(evidence, node)
    return Explanation(title, (*reasons, *admission_reasons(node), *_disk(evidence, node)))


def _last_logged_steps(evidence: Evidence, node: NodeView) -> Iterator[Reason]:
    """Describe a node of another program, which may have no elections, heartbeats or disk."""
    kinds = (ev.Prepared, ev.Proposed, ev.Learned, ev.Synced)
    latest = {kind: entry for kind in kinds for entry, _ in evidence.of_node(node.name, kind)}
    for entry in latest.values():
        match entry.event:
            case ev.Prepared(number=number):
                yield because("logged prepare", [entry], number=number, t=entry.t)
            case ev.Proposed(instance=at, number=number, value=value):
                yield because("logged proposal", [entry], instance=at, number=number, value=value)
            case ev.Learned(instance=at, value=value):
                yield because("logged decision", [entry], instance=at, value=value)
            case ev.Synced():
                yield because("logged sync", [entry], t=entry.t)
    if node.role == "acceptor" and node.unsynced and not evidence.view.skipped:
        yield because("logged no sync", records=counted(node.unsynced, "record"))
    if node.applied:
        yield because("has applied", instance=node.applied_up_to)


def _unavailable(node: NodeView) -> Reason:
    entry = node.changed
    status = node.standing if node.standing != "up" else node.status
    return because(
        status, [entry],
        node=node.name, t=entry.t if entry is not None else 0.0, reason=node.status_reason,
    )  # fmt: skip


def _acceptor_status(evidence: Evidence, node: NodeView) -> Reason:
    """Describe an acceptor's promise for all open instances."""
    view = evidence.view
    made = evidence.of_node(node.name, ev.Promised)
    if view.skipped and not any(e.seq > view.skipped_at and p.to_instance is None for e, p in made):
        return because("promises unseen", node=node.name)
    if forgotten := _forgotten_promise(evidence, node):
        return forgotten
    number = evidence.view.matrix.promised_at(node.name, MAX_INSTANCE)
    if number is not None and node.number is not None and node.number >= number:  # else forgotten
        known = evidence.view.takeovers.by_number.get(number)
        promises = [entry for entry in known.promises if entry.node == node.name] if known else []
        return because("votes", promises[-1:], node=node.name, number=number)
    if node.number is not None and node.number != ZERO:
        # The promise covered only single instances, came from a vote, or predates the trace.
        bound = evidence.how_bound(node.name, node.number)
        return because("has promised", node=node.name, number=node.number, bound=bound)
    return because("votes first", node=node.name)


def _forgotten_promise(evidence: Evidence, node: NodeView) -> Reason | None:
    """Report a durable promise that the acceptor lost in a restart, if any."""
    restarts = [entry for entry, _ in evidence.of_node(node.name, ev.Restarted)][-1:]
    since = evidence.disk_since(node.name)
    made = [
        (event.number, entry)
        for entry, event in evidence.of_node(node.name, ev.Promised)
        if restarts and since < entry.seq < restarts[0].seq and entry.seq not in evidence.lost
    ]
    number, entry = max(made, key=lambda candidate: candidate[0], default=(ZERO, None))
    if number <= (node.number or ZERO):
        return None
    fields = {"node": node.name, "number": number, "t": restarts[0].t}
    return because("forgot promise", [entry, restarts[0]], **fields)


def _leader(evidence: Evidence, node: NodeView) -> Iterator[Reason]:
    claims = [
        claim
        for claim in evidence.view.takeovers.by_number.values()
        if claim.prepared.node == node.name and claim.prepared.seq > evidence.view.skipped_at
    ]
    if node.is_primary:
        yield from _leads(evidence, node, claims)
    elif node.phase == "preparing" and claims:
        begun = claims[-1].prepared
        yield because("prepares", [begun], leader=node.name, number=claims[-1].number, t=begun.t)
        yield from told_to_lead(claims[-1])
        yield from _promised_so_far(evidence, claims[-1])
    else:
        yield _follows(evidence, node)
        ended = claims[-1].ended if claims and claims[-1].became_primary is not None else None
        if ended is not None and isinstance(ended.event, ev.Yielded):
            yield because("gave way", [ended], t=ended.t, number=ended.event.number)
        yield because("would take over")
        yield from pre_vote_answers(evidence, node)
    if node.applied_up_to and (node.applied or not evidence.view.skipped):
        yield because("has applied", instance=node.applied_up_to)


def _leads(evidence: Evidence, node: NodeView, claims: list[Takeover]) -> Iterator[Reason]:
    """Describe a primary: its election, its phase 1 quorum and any suspended heartbeats."""
    won = next((claim for claim in reversed(claims) if claim.became_primary is not None), None)
    has_elections = not evidence.wording.is_textbook
    successor = successor_of(evidence, node.number or ZERO) if has_elections else None
    if successor is not None and isinstance(successor.event, ev.BecamePrimary):
        rival = {"other": successor.node, "higher": successor.event.number, "t": successor.t}
        yield because("deposed", [successor], leader=node.name, number=node.number, **rival)
    elif won is None or won.became_primary is None:
        yield because("leads for long", leader=node.name, number=node.number)
    elif has_elections and was_away_since(evidence, won.became_primary):
        entries = [won.became_primary, node.changed]
        yield because("leads again", entries, leader=node.name, number=node.number)
    else:
        # A primary reruns phase 1 to fill a gap, and stays primary meanwhile.
        kind = "leads" if won is claims[-1] else "leads on"
        fields = {"leader": node.name, "number": node.number, "t": won.became_primary.t}
        yield because(kind, [won.became_primary, claims[-1].prepared], **fields)
        if won.suspected is not None:
            yield missed_heartbeats(evidence, node.name, won.suspected)
        heard = promises_heard(evidence, won)
        is_quorum = len(heard.acceptors) >= evidence.quorum[0]
        if is_quorum or (heard.promises and not evidence.view.skipped):
            yield count_promises(evidence, won, heard)
        if won.earlier_use is not None:
            yield used_before(won, won.earlier_use)
    if node.silent is not None and isinstance(node.silent.event, ev.FellSilent):
        silent = node.silent.event
        yield because("is silent", [node.silent], heard=silent.heard, needed=silent.needed)
    else:
        yield because("until")


def _promised_so_far(evidence: Evidence, claim: Takeover) -> Iterator[Reason]:
    if claim.earlier_use is not None:
        yield used_before(claim, claim.earlier_use)
        return
    heard = promises_heard(evidence, claim)
    yield count_promises(evidence, claim, heard)
    yield from unheard_promises(evidence, claim, heard)


def missed_heartbeats(evidence: Evidence, name: str, suspected: ev.Entry) -> Reason:
    """Describe the heartbeat timeout, or the deed, that made leader `name` start an election."""
    if deed := evidence.view.takeovers.deed_behind(suspected):
        return deed_reason(deed, suspected)
    beats = [
        (entry, beat)
        for entry, beat in evidence.of_node(name, ev.HeartbeatHeard)
        if evidence.view.skipped_at < entry.seq < suspected.seq
    ]
    if not beats:
        return because("missed", [suspected])
    entry, beat = beats[-1]
    seconds = suspected.t - entry.t
    return because("missed whom", [entry, suspected], other=beat.from_, seconds=seconds)


def _follows(evidence: Evidence, node: NodeView) -> Reason:
    heard = evidence.of_node(node.name, ev.HeartbeatHeard)
    if evidence.view.skipped and all(entry.seq < evidence.view.skipped_at for entry, _ in heard):
        return because("heartbeat unseen", node=node.name)
    if node.heartbeat_at is None:
        return because("follows nobody", leader=node.name)
    sender = node.heartbeat_from
    t = node.heartbeat_at
    beats = list(evidence.of_node(node.name, ev.HeartbeatHeard))[-1:]
    for entry, beat in beats:
        sender = beat.from_
        t = entry.t
    if sender == node.name:  # a former primary that has received no heartbeat since
        return because("does not lead", leader=node.name)
    return because("follows", [entry for entry, _ in beats], leader=node.name, other=sender, t=t)


def _disk(evidence: Evidence, node: NodeView) -> Iterator[Reason]:
    """Describe the unsynced records that a power cut would lose, and the consequence."""
    syncs = evidence.of_node(node.name, ev.Synced)
    if evidence.view.skipped and all(entry.seq < evidence.view.skipped_at for entry, _ in syncs):
        return
    if not node.unsynced:
        yield because("all on disk")
        return
    if node.role == "leader":
        records = counted(node.unsynced, "record")
        yield because("learns again", records=records)
        return
    instances = evidence.view.matrix.unsynced(node.name)
    named = [f"#{instance}" for instance in instances[:MAX_INSTANCES_NAMED]]
    if len(instances) > MAX_INSTANCES_NAMED:
        named.append(f"{len(instances) - MAX_INSTANCES_NAMED} more")
    what = tuple(named) or ("its promise",)
    yield because("not on disk", instances=what)
    yield because("nobody told")
