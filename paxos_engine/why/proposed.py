"""Explains a leader's choice of value: forced by a vote reported in phase 1, or free."""

from collections.abc import Iterable, Iterator
from typing import Any, Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, NoOp, ProposalNumber, Value, commands_of
from paxos_engine.why.evidence import Evidence, Proposal, ReceivedPromise
from paxos_engine.why.reason import Reason, because

MAX_LOWER_REPORTS: Final = 2
"""Maximum number of lower-numbered votes mentioned, highest first."""


class ReportedVote(NamedTuple):
    """A vote that one or more promises reported.

    Args:
        number: the proposal number of the vote.
        value: the accepted value.
        entries: the promises that reported the vote.
        acceptors: the senders of those promises.
    """

    number: ProposalNumber
    value: Value
    entries: tuple[ev.Entry | None, ...]
    acceptors: tuple[str, ...]


def reports_of(received: Iterable[ReceivedPromise]) -> list[ReportedVote]:
    """Group the votes reported in promises by proposal number, highest first."""
    found: dict[ProposalNumber, ReportedVote] = {}
    for acceptor, entry, report in sorted(received, key=lambda promise: promise.acceptor):
        if report is not None:
            empty = ReportedVote(report.number, report.value, (), ())
            _, _, entries, acceptors = found.get(report.number, empty)
            merged = empty._replace(entries=(*entries, entry), acceptors=(*acceptors, acceptor))
            found[report.number] = merged
    return sorted(found.values(), key=lambda report: report.number, reverse=True)


def why_proposed(evidence: Evidence, proposal: Proposal) -> Iterator[Reason]:
    """Explain why a leader proposed its value; rule breaches are reported elsewhere."""
    entry, proposed = proposal
    received = evidence.promises_behind(proposal)
    promises = [promise.entry for promise in received]
    if None in promises:
        yield because("kept in part", value=proposed.value, instance=proposed.instance)
        return
    if len(received) < evidence.quorum[0]:
        return  # a breach, which `broken_rules` reports
    fields = {
        **_proposal_fields(proposal),
        "acceptors": tuple(sorted(promise.acceptor for promise in received)),
    }
    yield because("quorum promised", [_prepared(evidence, proposal), *promises], **fields)
    reports = reports_of(received)
    if reports:
        yield from _why_forced(evidence, proposal, reports, fields["acceptors"])
    elif isinstance(proposed.value, NoOp):
        yield because("no-op is safe", promises, quorum=evidence.quorum_name(2), **fields)
        yield because("no older one", promises, **fields)
        yield because("why a no-op", [entry], **fields)
    else:
        clients = tuple(dict.fromkeys(command.client for command in commands_of(proposed.value)))
        submitted = _submitted(evidence, proposed.value)
        yield because("free", [*submitted, *promises, entry], clients=clients, **fields)


def why_reproposed(evidence: Evidence, proposal: Proposal) -> Iterator[Reason]:
    """Explain briefly why a leader re-proposed a chosen value."""
    entry, proposed = proposal
    reports = reports_of(evidence.promises_behind(proposal))
    if reports and reports[0].value == proposed.value:
        best = reports[0]
        fields = {**_proposal_fields(proposal), "acceptors": best.acceptors}
        yield because("so did", [*best.entries, entry], **fields)
        yield from lower_reports(proposed.instance, reports)


def why_found(evidence: Evidence, instance: int, command: Command) -> Iterator[Reason]:
    """Explain the last proposal of `command`, if its promises reported an earlier vote."""
    for proposal in reversed(list(evidence.proposals(instance))):
        if command in commands_of(proposal[1].value):
            if reports_of(evidence.promises_behind(proposal)):
                yield from why_proposed(evidence, proposal)
            return


def _why_forced(
    evidence: Evidence, proposal: Proposal, reports: list[ReportedVote], promisers: tuple[str, ...]
) -> Iterator[Reason]:
    """Explain why the leader had to re-propose the highest-numbered reported value."""
    entry, proposed = proposal
    best = reports[0]
    yield because(
        "highest of several" if len(reports) > 1 else "highest report", best.entries,
        acceptors=best.acceptors, value=best.value, number=best.number,
        instance=proposed.instance, promised=proposed.number,
    )  # fmt: skip
    if best.value != proposed.value:
        return  # a breach, which `broken_rules` reports
    yield from lower_reports(proposed.instance, reports)
    others = tuple(a.name for a in evidence.view.acceptors if a.name not in promisers)
    may_be_chosen = others and len(best.acceptors) + len(others) >= evidence.quorum[1]
    kind = "had to" if may_be_chosen else "had to anyway"
    yield because(kind, [entry], others=others, **_proposal_fields(proposal))
    yield from _was_already_chosen(evidence, proposal, best)


def lower_reports(instance: int, reports: list[ReportedVote]) -> Iterator[Reason]:
    """Explain why values reported under lower numbers cannot have been chosen."""
    best, *others = reports
    for lower in [other for other in others if other.value != best.value][:MAX_LOWER_REPORTS]:
        yield because(
            "lower report", lower.entries,
            instance=instance, acceptors=lower.acceptors, value=lower.value, number=lower.number,
            higher=best.number, best=best.value,
        )  # fmt: skip


def _was_already_chosen(
    evidence: Evidence, proposal: Proposal, best: ReportedVote
) -> Iterator[Reason]:
    """State whether the re-proposed value was already chosen, if the evidence shows it."""
    again = proposal[0].seq
    instance = proposal[1].instance
    fields = {"instance": instance, "value": best.value}
    earlier = [
        number
        for number, value in evidence.view.chosen_values(instance)
        if value == best.value and number < best.number
    ]
    for number in (*earlier, best.number):
        since = evidence.chosen_at(instance, number, best.value)
        if since is not None:
            if since.seq < again:  # else late votes have chosen it under the old number, too
                yield because("chosen indeed", [since], number=number, t=since.t, **fields)
            return
    if earlier:
        return  # chosen, but the evidence does not show when
    if evidence.proposal(instance, best.number, best.value) is not None:  # else votes may be older
        votes = evidence.votes_for(instance, best.number, best.value)
        yield because(
            "not chosen then", [vote.accepted for vote in votes.values()],
            number=best.number, count=len(votes), needed=evidence.quorum[1], **fields,
        )  # fmt: skip


def _proposal_fields(proposal: Proposal) -> dict[str, Any]:
    entry, proposed = proposal
    fields = {"instance": proposed.instance, "number": proposed.number, "value": proposed.value}
    return {"leader": entry.node, **fields}


def _prepared(evidence: Evidence, proposal: Proposal) -> ev.Entry | None:
    """Return the `Prepared` entry that began phase 1 for `proposal`, if known."""
    entry, proposed = proposal
    known = evidence.view.takeovers.by_number.get(proposed.number)
    prepares = [
        found
        for found, event in evidence.of_node(entry.node, ev.Prepared)
        if event.number == proposed.number
        and found.seq < entry.seq
        and event.from_instance <= proposed.instance
    ]
    return prepares[-1] if prepares else known.prepared if known else None


def _submitted(evidence: Evidence, value: Value) -> list[ev.Entry]:
    found = [evidence.of_command(c.client, c.sequence, ev.Submitted) for c in commands_of(value)]
    return [entry for group in found for entry, _ in group]
