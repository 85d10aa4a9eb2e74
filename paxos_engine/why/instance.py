"""Explains an instance: why its value was chosen, or which votes it still lacks."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from paxos_engine.caller import check_instance
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber, Value, commands_of
from paxos_engine.trace.nack_causes import common_verb
from paxos_engine.trace.view.reachability import Reachability
from paxos_engine.why.broken_rules import broken_rules
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.proposed import why_proposed, why_reproposed
from paxos_engine.why.reason import Explanation, Reason, because
from paxos_engine.why.unseen import qualified, unseen_instance

_ACCEPTOR_KINDS: Final = (
    "votes so far",
    "vote unsynced",
    "away from it",
    "will refuse",
    "accepts blocked",
    "can still vote",
)
"""The sentences about the acceptors of an open instance, in order."""


@qualified
def explain_instance(evidence: Evidence, instance: int) -> Explanation:
    """Explain the value of `instance`, how it was chosen, and why no other can be.

    Args:
        evidence: the run up to the moment that is asked about.
        instance: which one.
    """
    check_instance(instance)
    chosen = evidence.view.chosen_values(instance)
    if not chosen and (
        instance <= evidence.view.before_trace or not evidence.view.is_kept(instance)
    ):
        return Explanation(because("too old", instance=instance))
    broken = broken_rules(evidence, instance)
    if len(chosen) > 1:
        (_, first), (_, second), *_ = chosen
        entries = [evidence.chosen_at(instance, *found) for found in chosen[:2]]
        title = because("two values", entries, instance=instance, first=first, second=second)
        votes = [reason for found in chosen for reason in _votes(evidence, instance, *found)]
        return Explanation(title, (*broken, *votes))
    disagreement = _leaders_differ(evidence, instance)
    if not chosen and evidence.view.is_incomplete(instance):
        return Explanation(disagreement or unseen_instance(evidence, instance), tuple(broken))
    if not chosen:
        found = explain_open(evidence, instance)
        return Explanation(disagreement or found.title, (*broken, *found.reasons))
    ((number, value),) = chosen
    known = evidence.chosen_at(instance, number, value)
    title = because(
        "holds now" if broken else "holds", [known], instance=instance, value=value, number=number
    )
    reasons = list(_why_chosen(evidence, instance, number, value))
    if not broken:
        reasons += _why_final(evidence, instance, number, value)
    if all(reason.kind != "lower report" for reason in reasons):
        reasons += _outvoted(evidence, instance, number, value)
    reasons += _learners(evidence, instance, number, value)
    reasons += _duplicates(evidence, instance)
    reasons += _early(evidence, instance)
    return Explanation(disagreement or title, (*broken, *reasons))


def _why_chosen(
    evidence: Evidence, instance: int, number: ProposalNumber, value: Value
) -> Iterator[Reason]:
    """Explain why `value` was proposed, and name the acceptors that voted for it."""
    proposal = evidence.proposal(instance, number, value)
    if proposal is None:
        yield because("kept in part", instance=instance, value=value)
    else:
        yield from why_proposed(evidence, proposal)
    yield from _votes(evidence, instance, number, value)


def _why_final(
    evidence: Evidence, instance: int, number: ProposalNumber, value: Value
) -> Iterator[Reason]:
    """Explain why the choice is final, citing a later leader's re-proposal if there is one."""
    acceptors = evidence.view.acceptors
    disks = sum(not node.has_lost_its_disk for node in acceptors)
    is_reported = all(max(node.compacted, node.floor) < instance for node in acceptors)
    if disks >= evidence.quorum[0]:  # otherwise there is no such quorum
        kind = "for ever" if is_reported else "for ever, compacted"
        quorum = evidence.quorum_name(1)
        yield because(kind, instance=instance, value=value, number=number, quorum=quorum)
    later = [found for found in evidence.proposals(instance) if found[1].number > number]
    for again in later[:1]:
        yield from why_reproposed(evidence, again)


def _duplicates(evidence: Evidence, instance: int) -> Iterator[Reason]:
    """Name the commands in `instance` that were deduplicated, having been applied earlier."""
    for command, earlier in evidence.view.done_before(instance).items():
        if earlier:
            applied = [e for e, a in evidence.about(instance, ev.Applied) if a.command == command]
            fields = {"instance": instance, "value": command, "earlier": earlier}
            yield because("done before", applied[:1], **fields)


def _early(evidence: Evidence, instance: int) -> Iterator[Reason]:
    """Name the command in `instance` that was skipped as early, or count them."""
    commands = evidence.view.chosen_early(instance)
    skips = [entry for entry, event in evidence.about(instance, ev.Applied) if event.early]
    if len(commands) == 1:
        (command,) = commands
        yield because("early", skips[:1], instance=instance, value=command, client=command.client)
    elif commands:
        yield because("several early", skips[:1], instance=instance, count=len(commands))


def _votes(
    evidence: Evidence, instance: int, number: ProposalNumber, value: Value
) -> Iterator[Reason]:
    """Name the quorum that chose `value`, and the time if it is known."""
    view = evidence.view
    needed = evidence.quorum[1]
    votes = evidence.votes_for(instance, number, value)
    names = evidence.accepted_by(instance, number, value)
    if len(names) < needed:
        return  # the votes predate the evidence
    fields = {"instance": instance, "value": value, "number": number, "acceptors": names}
    since = evidence.chosen_at(instance, number, value)
    entries = [v.accepted for v in votes.values() if since is None or v.since.seq <= since.seq]
    if since is None:
        yield because("voters", entries, count=len(names), total=len(view.acceptors), **fields)
    else:
        sizes = {"needed": needed, "total": len(view.acceptors)}
        yield because("chosen since", [*entries, since], t=since.t, **sizes, **fields)


def _outvoted(
    evidence: Evidence, instance: int, chosen: ProposalNumber, value: Value
) -> Iterator[Reason]:
    """Explain why the last competing proposal was not chosen."""
    others = [
        event
        for _, event in evidence.proposals(instance)
        if event.value != value and event.number <= chosen
    ]
    for event in others[-1:]:
        fields = {"instance": instance, "value": event.value, "number": event.number}
        votes = evidence.votes_for(instance, event.number, event.value)
        if votes and not evidence.view.is_incomplete(instance):
            sizes = {"count": len(votes), "needed": evidence.quorum[1]}
            entries = [vote.accepted for vote in votes.values()]
            names = tuple(sorted(votes))
            yield because("never enough", entries, acceptors=names, **sizes, **fields)
        refused = {
            entry.node: (entry, evidence.how_bound(entry.node, refusal.promised, entry))
            for entry, refusal in evidence.about(instance, ev.Rejected)
            if refusal.number == event.number < refusal.promised and entry.node not in votes
        }
        if names := tuple(sorted(refused)):
            nacks, verbs = zip(*refused.values(), strict=True)
            yield because("turned down", nacks, acceptors=names, bound=common_verb(verbs), **fields)


def _learners(
    evidence: Evidence, instance: int, number: ProposalNumber, value: Value
) -> Iterator[Reason]:
    learned = {
        entry.node: entry
        for entry, event in reversed(list(evidence.about(instance, ev.Learned)))
        if event.value == value
    }
    others = {
        entry.node
        for entry, event in evidence.about(instance, ev.Applied)
        if event.command not in (commands_of(value) or (None,))
    }
    by_state = {
        node.name
        for node in evidence.view.leaders
        if node.applied_up_to >= instance
        and evidence.view.cell(node.name, instance).value == value
        and node.name not in others
    }
    names = tuple(sorted(learned.keys() | by_state))
    if names:
        yield because("known", learned.values(), leaders=names, instance=instance, value=value)
    elif evidence.view.is_incomplete(instance):
        return
    elif evidence.chosen_at(instance, number, value) is not None:  # the evidence is complete
        yield because("unknown", instance=instance, value=value)


def _leaders_differ(evidence: Evidence, instance: int) -> Reason | None:
    """Report two leaders that learned different values, which violates agreement."""
    learned = list(evidence.about(instance, ev.Learned))
    for entry, event in learned[1:]:
        first, earlier = learned[0]
        if event.value != earlier.value:
            return because(
                "leaders differ", [first, entry],
                instance=instance, leader=first.node, value=earlier.value,
                other=entry.node, another=event.value,
            )  # fmt: skip
    return None


def explain_open(evidence: Evidence, instance: int) -> Explanation:
    """Explain an undecided instance: its highest proposal, and the votes that it lacks."""
    view = evidence.view
    best = _highest_proposal(evidence, instance)
    if best is None:
        if instance >= view.matrix.highest_chosen:
            return Explanation(because("untouched", instance=instance))
        found = [entry for entry, _ in evidence.about(instance, ev.GapFound)]
        return Explanation(because("gap", found, instance=instance))
    number, value = best
    proposal = evidence.proposal(instance, number, value)
    votes = evidence.votes_for(instance, number, value)
    fields = {"instance": instance, "value": value, "number": number}
    groups = _classify_acceptors(evidence, instance, number, value)
    if count := len(groups["votes so far"]):
        entries = [vote.accepted for vote in votes.values()]
        title = because("voted on", entries, count=count, needed=evidence.quorum[1], **fields)
    else:
        entries = [proposal[0]] if proposal is not None else []
        title = because("proposed only", entries, leader=number.leader, **fields)
    reasons = list(why_proposed(evidence, proposal)) if proposal is not None else []
    for kind in _ACCEPTOR_KINDS:
        if names := groups[kind]:
            shown = [votes[name].accepted for name in names if name in votes]
            if kind == "away from it":
                shown = [entry for name in names if (entry := view.nodes[name].changed)]
            cause = {}
            if kind == "accepts blocked":
                cause["leader"] = number.leader
            elif kind == "will refuse":
                cause["bound"] = common_verb(
                    evidence.how_bound(name, evidence.promised_by(name, instance)) for name in names
                )
            reasons.append(because(kind, shown, acceptors=tuple(names), **cause, **fields))
    return Explanation(title, (*reasons, *_under_other_numbers(evidence, instance, number, value)))


def _under_other_numbers(
    evidence: Evidence, instance: int, number: ProposalNumber, value: Value
) -> Iterator[Reason]:
    """Name the acceptors that hold `value` under another number, where it does not add up."""
    view = evidence.view
    cells = {node.name: view.cell(node.name, instance) for node in view.acceptors}
    names = tuple(name for name, c in cells.items() if c.value == value and c.number != number)
    if names:
        cast = evidence.about(instance, ev.AcceptedValue)
        votes = {entry.node: entry for entry, _ in cast if entry.node in names}
        fields = {"instance": instance, "value": value, "number": number}
        yield because("other numbers", votes.values(), acceptors=names, **fields)


def _highest_proposal(evidence: Evidence, instance: int) -> tuple[ProposalNumber, Value] | None:
    """Return the proposal with the highest number that any node has made or accepted."""
    view = evidence.view
    # What a leader has learned stands for a proposal, unless it was decided without any vote.
    unfounded = {
        (event.number, event.value)
        for _, event in evidence.about(instance, ev.Learned)
        if event.source == "votes" and not event.voters
    }
    of_leaders = [view.cell(node.name, instance) for node in view.leaders]
    cells = [cell for cell in of_leaders if (cell.number, cell.value) not in unfounded]
    cells += [view.cell(node.name, instance) for node in view.acceptors]
    held = [(c.number, c.value) for c in cells if c.number is not None and c.value is not None]
    proposed = [(event.number, event.value) for _, event in evidence.proposals(instance)]
    return max([*held, *proposed], key=lambda found: found[0], default=None)


def _classify_acceptors(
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
        elif node.is_joining:  # its admission will rule out this number
            continue
        elif view.cell(node.name, instance)[1:] == (number, value):
            kind = "vote unsynced"
        elif evidence.promised_by(node.name, instance) > number:
            kind = "will refuse"
        elif not Reachability(view).reaches(number.leader, node.name):
            kind = "accepts blocked"
        else:
            kind = "can still vote"
        found[kind].append(node.name)
    return found
