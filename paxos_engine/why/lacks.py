"""Explains an instance in which no value is chosen yet."""

from __future__ import annotations

from collections import defaultdict

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.proposed import why_proposed
from paxos_engine.why.reason import Explanation, because


def explain_open(evidence: Evidence, instance: int) -> Explanation:
    """Explain an undecided instance: its highest proposal, and the votes that it lacks."""
    view = evidence.view
    best = _newest(evidence, instance)
    if best is None:
        if instance >= view.matrix.highest_chosen:
            return Explanation(because("untouched", instance=instance))
        found = [entry for entry, _ in evidence.about(instance, ev.GapFound)]
        return Explanation(because("gap", found, instance=instance))
    number, value = best
    proposal = evidence.proposal(instance, number, value)
    votes = evidence.votes_for(instance, number, value)
    told = {"instance": instance, "value": value, "number": number}
    standing = _standing(evidence, instance, number, value)
    if count := len(standing["votes so far"]):
        entries = [vote.accepted for vote in votes.values()]
        title = because("voted on", entries, count=count, needed=evidence.quorum[1], **told)
    else:
        entries = [proposal[0]] if proposal is not None else []
        title = because("proposed only", entries, leader=number.leader, **told)
    reasons = [*why_proposed(evidence, proposal)] if proposal is not None else []
    for kind in ("votes so far", "vote unsynced", "away from it", "will refuse", "can still vote"):
        if names := standing[kind]:
            shown = [votes[name].accepted for name in names if name in votes]
            if kind == "away from it":
                shown = [entry for name in names if (entry := view.nodes[name].changed)]
            reasons.append(because(kind, shown, acceptors=tuple(names), **told))
    return Explanation(title, tuple(reasons))


def _newest(evidence: Evidence, instance: int) -> tuple[ProposalNumber, Value] | None:
    """Return the proposal with the highest number that any node has made or accepted."""
    cells = [evidence.view.cell(name, instance) for name in evidence.view.nodes]
    held = [(c.number, c.value) for c in cells if c.number is not None and c.value is not None]
    proposed = [(event.number, event.value) for _, event in evidence.proposals(instance)]
    return max([*held, *proposed], key=lambda found: found[0], default=None)


def _standing(
    evidence: Evidence, instance: int, number: ProposalNumber, value: Value
) -> dict[str, list[str]]:
    """Group the acceptors by their state towards a proposal, keyed by sentence kind."""
    view = evidence.view
    accepted = evidence.accepted_by(instance, number, value)
    found: defaultdict[str, list[str]] = defaultdict(list)
    for node in view.acceptors:
        if node.name in accepted:
            kind = "votes so far"
        elif node.status != "up":
            kind = "away from it"
        elif view.cell(node.name, instance)[1:] == (number, value):
            kind = "vote unsynced"
        elif evidence.promised_by(node.name, instance) > number:
            kind = "will refuse"
        else:
            kind = "can still vote"
        found[kind].append(node.name)
    return found
