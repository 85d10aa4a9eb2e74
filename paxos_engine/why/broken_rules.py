"""Finds the steps that broke a protocol rule in an instance.

Each breach is a group of sentences: the wrong step, its cause and its consequence. A correct run
has none.
"""

from collections.abc import Iterable, Iterator
from itertools import chain
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.why.evidence import CountedVote, Evidence, Proposal, ReceivedPromise, in_range
from paxos_engine.why.false_decisions import false_decisions
from paxos_engine.why.proposed import reports_of
from paxos_engine.why.reason import Reason, because

MAX_STEPS: Final = 3
"""Maximum breaches reported per instance. The earliest are kept, since they cause the others."""

type Breach = list[Reason]
"""A sentence that states a wrong step, followed by the sentences that explain it."""


def broken_rules(evidence: Evidence, instance: int) -> list[Reason]:
    """Return the sentences for the earliest rule breaches in `instance`."""
    steps = [
        *_proposals(evidence, instance),
        *_late_votes(evidence, instance),
        *_wrong_nacks(evidence, instance),
        *_hidden_votes(evidence, instance),
        *false_decisions(evidence, instance),
    ]
    steps.sort(key=lambda step: step[0].events[-1])
    return list(chain(*steps[:MAX_STEPS]))


# --- what leaders do ---------------------------------------------------------------------


def _proposals(evidence: Evidence, instance: int) -> Iterator[Breach]:
    """Find proposals that lack a phase 1 quorum, ignore a reported vote or reuse a number."""
    needed = evidence.quorum[0]
    kinds: set[str] = set()
    before: dict[ProposalNumber, Proposal] = {}
    for proposal in evidence.proposals(instance):
        step = (
            _too_few_promises(evidence, proposal, needed)
            or _replaced_promise(evidence, proposal)
            or ignored_report(evidence, proposal)
            or _reused_number(evidence, before.setdefault(proposal[1].number, proposal), proposal)
        )
        if step and step[0].kind not in kinds:
            kinds.add(step[0].kind)
            yield step


def _too_few_promises(evidence: Evidence, proposal: Proposal, needed: int) -> Breach:
    entry, proposed = proposal
    promises = evidence.promises_behind(proposal)
    if len(promises) >= needed:
        return []
    fields = {"value": proposed.value, "number": proposed.number, "instance": proposed.instance}
    sizes = {"count": len(promises), "needed": needed}
    entries = [*(promise.entry for promise in promises), entry]
    return [because("too few promises", entries, leader=entry.node, **fields, **sizes)]


def _replaced_promise(evidence: Evidence, proposal: Proposal) -> Breach:
    """Report a proposal on the promise of a disk that was replaced under a lower number."""
    entry, proposed = proposal
    for promise in evidence.promises_behind(proposal):
        for admitted, event in evidence.of_node(promise.acceptor, ev.Admitted):
            made = evidence.disk_since(promise.acceptor, admitted)
            if promise.entry and promise.entry.seq < made and event.number < proposed.number:
                return [because(
                    "old promise", [promise.entry, admitted, entry],
                    leader=entry.node, value=proposed.value, number=proposed.number,
                    instance=proposed.instance, acceptor=promise.acceptor,
                )]  # fmt: skip
    return []


def ignored_report(evidence: Evidence, proposal: Proposal) -> Breach:
    """Report a proposal that ignores the highest vote in its promises; else return []."""
    entry, proposed = proposal
    reports = reports_of(evidence.promises_behind(proposal))
    if not reports or reports[0].value == proposed.value:
        return []
    best = reports[0]
    return [because(
        "ignored", [*best.entries, entry],
        leader=entry.node, value=proposed.value, higher=proposed.number, instance=proposed.instance,
        acceptors=best.acceptors, other=best.value, number=best.number,
    )]  # fmt: skip


def _reused_number(evidence: Evidence, first: Proposal, proposal: Proposal) -> Breach:
    (earlier, before) = first
    (entry, proposed) = proposal
    if before.value == proposed.value:
        return []
    wrong = because(
        "same number", [earlier, entry],
        leader=entry.node, value=proposed.value, other=before.value,
        number=proposed.number, instance=proposed.instance,
    )  # fmt: skip
    return [wrong, *_restart_between(evidence, entry.node, earlier, entry)]


# --- what acceptors do -------------------------------------------------------------------


def _late_votes(evidence: Evidence, instance: int) -> Iterator[Breach]:
    """Find a vote for a number below the acceptor's earlier promise.

    If there are several, prefer one that helped to choose a value.
    """
    chosen = evidence.view.chosen_values(instance)
    found = [
        (entry, vote, earlier, promised)
        for entry, vote in evidence.about(instance, ev.AcceptedValue)
        for earlier, promised in [_bound_by(evidence, instance, entry, vote.number)]
        if earlier is not None
    ]
    if not found:
        return
    worst = [learned for learned in found if (learned[1].number, learned[1].value) in chosen]
    entry, vote, earlier, promised = (worst or found)[0]
    step = [_late_vote(entry, vote, earlier, promised)]
    if isinstance(earlier.event, ev.AcceptedValue):
        yield step
        return
    step += _restart_between(evidence, entry.node, earlier, entry)
    for number, value in chosen:
        if worst and number >= promised and value != vote.value:
            proposal = evidence.proposal(instance, number, value)
            heard = evidence.promises_behind(proposal) if proposal else []
            if proposal is None or all(promise.acceptor != entry.node for promise in heard):
                continue  # that promise never reached the leader
            step.append(because(
                "relied on", [proposal[0], entry],
                leader=number.leader, value=value, number=number, instance=instance,
                acceptor=entry.node, promised=promised, other=vote.value,
            ))  # fmt: skip
            break
    yield step


def broken_promise(evidence: Evidence, entry: ev.Entry, vote: ev.AcceptedValue) -> Reason | None:
    """Report the promise that `vote` broke, or return None."""
    earlier, promised = _bound_by(evidence, vote.instance, entry, vote.number)
    return _late_vote(entry, vote, earlier, promised) if earlier is not None else None


def _late_vote(
    entry: ev.Entry, vote: ev.AcceptedValue, earlier: ev.Entry, promised: ProposalNumber
) -> Reason:
    fields = {"instance": vote.instance, "acceptor": entry.node, "promised": promised}
    fields |= {"value": vote.value, "number": vote.number}
    if isinstance(earlier.event, ev.AcceptedValue):
        return because("went back", [earlier, entry], other=earlier.event.value, **fields)
    return because("broke promise", [earlier, entry], **fields)


def _wrong_nacks(evidence: Evidence, instance: int) -> Iterator[Breach]:
    """Find a number that was refused though nothing higher had been promised."""
    for entry, refusal in evidence.about(instance, ev.Rejected):
        if refusal.number >= refusal.promised:
            yield [refused_wrongly(entry, instance, refusal.number, refusal.promised)]
            return


def refused_wrongly(
    entry: ev.Entry, instance: int, number: ProposalNumber, promised: ProposalNumber
) -> Reason:
    """Return the sentence that an acceptor rejected a number that its promise allows."""
    fields = {"acceptor": entry.node, "number": number, "promised": promised}
    return because("refused wrongly", [entry], instance=instance, **fields)


def _bound_by(
    evidence: Evidence, instance: int, entry: ev.Entry, number: ProposalNumber
) -> tuple[ev.Entry | None, ProposalNumber]:
    """Return the earlier promise or vote above `number`, and its number; or (None, number)."""
    promises = [
        (found, event.number)
        for found, event in evidence.of_node(entry.node, ev.Promised)
        if in_range(instance, event.from_instance, event.to_instance)
    ]
    votes = [
        (found, event.number)
        for found, event in evidence.about(instance, ev.AcceptedValue)
        if found.node == entry.node
    ]
    since = evidence.disk_since(entry.node, entry)
    for earlier in (promises, votes):
        binding = [
            (found, promised)
            for found, promised in earlier
            if since < found.seq < entry.seq
            and promised > number
            and found.seq not in evidence.lost
        ]
        if binding:
            return max(binding, key=lambda report: report[1])
    return None, number


def _hidden_votes(evidence: Evidence, instance: int) -> Iterator[Breach]:
    """Find a promise that omitted a vote, and so misled the leader."""
    for proposal in evidence.proposals(instance):
        entry, proposed = proposal
        for promise in evidence.promises_behind(proposal):
            step = unreported_vote(evidence, instance, promise, proposed.number)
            if not step:
                continue
            hidden = step[0].given["value"]
            if hidden != proposed.value:
                fields = {"instance": instance, "promised": proposed.number, "leader": entry.node}
                step.append(
                    because("not told", [entry], other=hidden, value=proposed.value, **fields)
                )
            yield step
            return


def unreported_vote(
    evidence: Evidence, instance: int, promise: ReceivedPromise, promised: ProposalNumber
) -> Breach:
    """Report the vote that `promise` omitted and the cause; return [] if it omitted none."""
    vote = _hidden(evidence, instance, promise, promised)
    if vote is None or promise.entry is None:
        return []
    step = because(
        "kept back", [vote.accepted, promise.entry],
        acceptor=vote.acceptor, value=vote.value, number=vote.number,
        instance=instance, promised=promised,
    )  # fmt: skip
    return [step, *_why_hidden(evidence, instance, vote, promise.entry)]


def _hidden(
    evidence: Evidence, instance: int, promise: ReceivedPromise, promised: ProposalNumber
) -> CountedVote | None:
    """Return the acceptor's highest synced vote if `promise` failed to report it.

    A vote of a replaced disk may be forgotten, unless it has helped to choose a value.
    """
    since = evidence.disk_since(promise.acceptor, promise.entry)
    chosen = evidence.view.chosen_values(instance)
    votes = [
        vote
        for vote in evidence.votes(instance)
        if vote.acceptor == promise.acceptor
        and vote.number < promised
        and promise.entry is not None
        and vote.since.seq < promise.entry.seq
        and (vote.since.seq > since or (vote.number, vote.value) in chosen)
    ]
    highest = max(votes, key=lambda vote: vote.number, default=None)
    if highest is None or (promise.report is not None and promise.report.number >= highest.number):
        return None
    return highest


def _why_hidden(
    evidence: Evidence, instance: int, vote: CountedVote, promise: ev.Entry
) -> Iterable[Reason]:
    for dropped, event in evidence.of_node(vote.acceptor, ev.Dropped):
        if vote.accepted.seq < dropped.seq < promise.seq and event.up_to >= instance:
            return [because("had dropped", [dropped], node=vote.acceptor, instance=instance)]
    return _restart_between(evidence, vote.acceptor, vote.accepted, promise)


def _restart_between(
    evidence: Evidence, node: str, before: ev.Entry, after: ev.Entry
) -> Iterator[Reason]:
    """Yield a sentence if `node` restarted between the entries, which explains lost state."""
    for entry, _ in evidence.of_node(node, ev.Restarted):
        if before.seq < entry.seq < after.seq:
            yield because("had forgotten", [entry], node=node, t=entry.t)
            return
