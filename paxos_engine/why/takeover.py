"""Explains phase 1 of a takeover, and an acceptor's rejection of a lower number."""

from bisect import bisect_left
from collections.abc import Iterator
from itertools import islice

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.new_disks.disks import describe_table
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.reports import highest_reports
from paxos_engine.trace.view.incidents.deeds import Deed
from paxos_engine.trace.view.takeovers import Takeover
from paxos_engine.why.broken_rules import (
    broken_promise,
    ignored_report,
    refused_wrongly,
    unreported_vote,
)
from paxos_engine.why.evidence import Evidence, ReceivedPromise
from paxos_engine.why.heard import (
    Heard,
    Promises,
    promises_heard,
    promises_needed,
    unheard_promises,
)
from paxos_engine.why.proposed import ReportedVote, lower_reports, reports_of
from paxos_engine.why.reason import Explanation, Reason, because

MAX_REPORTS = 4

MAX_DETAILS = 9
"""Sentences about the promises that fit on one screen, below the first three."""

type Reports = dict[int, tuple[AcceptedReport, list[ev.Entry]]]
"""Instance -> the highest-numbered reported vote, and the promises that report it."""


def explain_takeover(evidence: Evidence, number: ProposalNumber) -> Explanation | None:
    """Explain the votes reported in phase 1, and the values that the leader must propose.

    Args:
        evidence: the run up to the moment to explain.
        number: the takeover's proposal number; the result is None if it is unknown.
    """
    takeover = evidence.view.takeovers.by_number.get(number)
    if takeover is None:
        return None
    prepared = takeover.prepared
    if prepared.seq < evidence.view.skipped_at or not evidence.view.nodes[prepared.node].role_seen:
        return Explanation(
            because("takeover unseen", [prepared], leader=prepared.node, number=number)
        )
    title = _title(evidence, takeover)
    purpose = _purpose(evidence, takeover)
    promises = _describe_promises(evidence, takeover)
    return Explanation(title, (*told_to_lead(takeover), purpose, *promises))


def told_to_lead(takeover: Takeover) -> Iterator[Reason]:
    """Say what a user or a script has done to bring a takeover about, if anything."""
    if takeover.deed and takeover.suspected:
        yield deed_reason(takeover.deed, takeover.suspected)


def deed_reason(deed: Deed, suspected: ev.Entry) -> Reason:
    """Return the sentence that `deed` has made a leader claim."""
    return because(deed.sentence, [suspected], leader=suspected.node, why=deed.words)


def _purpose(evidence: Evidence, takeover: Takeover) -> Reason:
    if not takeover.admits_a_disk:
        return because("what a promise is")
    disk = describe_table(takeover.admits) or "a new disk"
    return because("admitting phase", disk=disk, needed=promises_needed(evidence, takeover))


def _title(evidence: Evidence, takeover: Takeover) -> Reason:
    """State which leader ran phase 1, and whether it became primary."""
    prepared = takeover.prepared
    leads = takeover.became_primary
    fields = {"leader": prepared.node, "number": takeover.number}
    is_current = takeover.ended is None and evidence.view.nodes[prepared.node].status == "up"
    if leads is not None:
        is_unbroken = is_current and not was_away_since(evidence, leads)
        has_led = is_unbroken and successor_of(evidence, takeover.number) is None
        kind = "asked for promises" if has_led else "got to lead"
        return because(kind, [prepared, leads], t=leads.t, **fields)
    if was_primary_at(evidence, prepared):
        return because("asks again" if is_current else "asked anew", [prepared], **fields)
    return because("asks for promises" if is_current else "asked in vain", [prepared], **fields)


def successor_of(evidence: Evidence, number: ProposalNumber) -> ev.Entry | None:
    """Return where another leader first became primary under a higher number, if one did."""
    for takeover in evidence.view.takeovers.by_number.values():
        is_rival = takeover.number > number and takeover.number.leader != number.leader
        if is_rival and takeover.became_primary is not None:
            return takeover.became_primary
    return None


def was_away_since(evidence: Evidence, entry: ev.Entry) -> bool:
    """Return whether the node of `entry` has been down or paused after it."""
    changed = evidence.view.nodes[entry.node].changed
    return changed is not None and changed.seq > entry.seq


def used_before(takeover: Takeover, before: ev.Entry) -> Reason:
    """Return the sentence that a leader reused a proposal number."""
    fields = {"leader": before.node, "number": takeover.number, "t": before.t}
    return because("number used before", [before, takeover.prepared], **fields)


def was_primary_at(evidence: Evidence, entry: ev.Entry) -> bool:
    """Return whether the node of `entry` was primary at that entry."""
    view = evidence.view
    claims = [c for c in view.takeovers.by_number.values() if c.prepared.node == entry.node]
    if 0 <= view.skipped_at < entry.seq and not any(
        claim.became_primary and claim.became_primary.seq > view.skipped_at for claim in claims
    ):
        return view.nodes[entry.node].is_primary  # any takeover is among the missing events
    led = False
    for claim in claims:
        if claim.prepared.seq >= entry.seq:
            continue
        led = led or (claim.became_primary is not None and claim.became_primary.seq < entry.seq)
        if claim.has_lost_lead_before(entry.seq):
            led = False
    return led


def count_promises(evidence: Evidence, takeover: Takeover, heard: Heard) -> Reason:
    """Say whose promises the leader has heard or, if that is unknown, who has promised."""
    count = len(heard.acceptors)
    needed = promises_needed(evidence, takeover)
    fields = {"leader": takeover.prepared.node, "number": takeover.number}
    if not count:
        return because("heard no promise" if takeover.promises else "no promise yet", **fields)
    if count >= needed:
        kind = "was promised" if heard.is_certain else "promised"
    elif takeover.became_primary is not None and not evidence.view.skipped:
        kind = "led too early"
    elif heard.is_certain:
        kind = "promised so far"
    else:
        has_late_promises = any(entry.node not in heard.acceptors for entry in takeover.promises)
        kind = "promised in time" if has_late_promises else "promised by few"
    sizes = {"count": count, "needed": needed}
    return because(kind, heard.entries, acceptors=heard.acceptors, **sizes, **fields)


def _describe_promises(evidence: Evidence, takeover: Takeover) -> Iterator[Reason]:
    heard = promises_heard(evidence, takeover)
    found = list(_conclusions(evidence, takeover, heard))
    yield count_promises(evidence, takeover, heard)
    room = MAX_DETAILS - len(found)
    for entry in takeover.dropped[-1:]:
        assert isinstance(entry.event, ev.PromiseDropped)
        yield because("promise dropped", [entry], leader=entry.node, acceptor=entry.event.acceptor)
        room -= 1
        if room > 0:
            yield because("why dropped")
            room -= 1
    yield from found[: MAX_DETAILS - bool(takeover.dropped)]
    yield from islice(unheard_promises(evidence, takeover, heard), max(0, room))


def _conclusions(evidence: Evidence, takeover: Takeover, heard: Heard) -> Iterator[Reason]:
    """State what the promises report, and what follows from that for the leader."""
    needed = promises_needed(evidence, takeover)
    promises = heard.promises
    names = heard.acceptors
    wrong = _hidden(evidence, takeover, promises)
    if takeover.earlier_use is not None:
        wrong = [used_before(takeover, takeover.earlier_use)]
    if wrong:
        yield from wrong
        return  # invalid promises allow no conclusions
    end = takeover.became_primary
    if any(entry.seq < evidence.disk_since(entry.node, end) for entry, _ in promises):
        return  # nor does the promise of a disk that is gone
    reports = _highest_reports(takeover.number, promises)
    for instance, (report, entries) in list(reports.items())[:MAX_REPORTS]:
        acceptors = tuple(sorted({entry.node for entry in entries}))
        yield because(
            "reports", entries,
            instance=instance, acceptors=acceptors, value=report.value, number=report.number,
            takeover=takeover.number,
        )  # fmt: skip
        yield from lower_reports(instance, _all_reports(takeover.number, promises, instance))
    if len(reports) > MAX_REPORTS:
        yield because("more reports", count=len(reports) - MAX_REPORTS)
    if len(names) >= needed and heard.is_certain:
        min_reporters = min(
            (len({e.node for e in found}) for _, found in reports.values()), default=0
        )
        if not reports or len(names) - min_reporters < needed:  # else a quorum may lack it
            yield from _obligations(takeover, promises, reports)
    yield from islice(_later_breaches(evidence, takeover.number, promises, reports), 1)


def _later_breaches(
    evidence: Evidence, number: ProposalNumber, promises: Promises, reports: Reports
) -> Iterator[Reason]:
    """Yield later proposals and votes that contradict `promises`."""
    for instance in reports:
        proposal = evidence.proposal(instance, number)
        if proposal is not None:
            yield from ignored_report(evidence, proposal)
    for promise, _ in promises:
        for entry, vote in evidence.of_node(promise.node, ev.AcceptedValue):
            if vote.number < number and entry.seq > promise.seq:
                wrong = broken_promise(evidence, entry, vote)
                yield from [wrong] if wrong else []


def _hidden(evidence: Evidence, takeover: Takeover, promises: Promises) -> list[Reason]:
    """Report the first promise that omitted a vote, if any."""
    voted_on = evidence.voted_on
    for entry, promise in promises:
        reports = highest_reports(promise.reported)
        first = max(promise.from_instance, promise.compacted + 1)
        for instance in voted_on[bisect_left(voted_on, first) :]:
            received = ReceivedPromise(entry.node, entry, reports.get(instance))
            if step := unreported_vote(evidence, instance, received, takeover.number):
                return step
    return []


def _obligations(takeover: Takeover, promises: Promises, reports: Reports) -> Iterator[Reason]:
    """State the values that the leader must propose, given the quorum's reports."""
    leader = takeover.prepared.node
    prepared = takeover.prepared.event
    first = prepared.from_instance if isinstance(prepared, ev.Prepared) else 1
    dropped = max((promise.compacted for _, promise in promises), default=0)
    if dropped >= first:
        entries = [entry for entry, promise in promises if promise.compacted == dropped]
        acceptors = tuple(sorted({entry.node for entry in entries}))
        yield because("dropped before", entries, acceptors=acceptors, last=dropped, leader=leader)
    between = range(max(first, dropped + 1), max(reports, default=0))
    gaps = (at for at in between if at not in reports)
    entries = [e for e, _ in promises]
    acceptors = tuple(sorted({e.node for e, _ in promises}))
    if named := tuple(f"#{at}" for at in islice(gaps, MAX_REPORTS)):
        if further := len(between) - sum(at in between for at in reports) - len(named):
            named += (f"{further:,} more",)
        yield because(
            "gaps in reports", entries,
            leader=leader, instances=named, acceptors=acceptors, number=takeover.number,
        )  # fmt: skip
    if len(reports) == 1:
        ((instance, (report, _)),) = reports.items()
        yield because("must repeat one", leader=leader, value=report.value, instance=instance)
    elif reports:
        yield because("must repeat", leader=leader)
    else:
        fields = {"first": between.start, "acceptors": acceptors}
        yield because("nothing reported", entries, leader=leader, **fields)


def _all_reports(number: ProposalNumber, promises: Promises, instance: int) -> list[ReportedVote]:
    """Return all votes that `promises` report for `instance`, highest number first."""
    return reports_of(
        ReceivedPromise(entry.node, entry, report)
        for entry, promise in promises
        for report in promise.reported
        if report.instance == instance and report.number < number
    )


def _highest_reports(number: ProposalNumber, promises: Promises) -> Reports:
    """Return each instance's highest-numbered reported vote, with its promises."""
    found: Reports = {}
    for entry, promise in promises:
        for report in promise.reported:
            if report.number >= number:
                continue  # a late promise can report votes from this same takeover
            known = found.get(report.instance)
            if known is None or known[0].number < report.number:
                found[report.instance] = (report, [entry])
            elif known[0].number == report.number:
                known[1].append(entry)
    return dict(sorted(found.items()))


def explain_nack(
    evidence: Evidence,
    entry: ev.Entry,
    instance: int,
    number: ProposalNumber,
    promised: ProposalNumber,
) -> Explanation:
    """Explain why an acceptor rejected a proposal number.

    Args:
        evidence: the run up to the moment to explain.
        entry: the `Rejected` event, or the sending of the nack.
        instance: the instance number.
        number: the rejected number.
        promised: the number that the acceptor had promised, or voted under.
    """
    made = evidence.of_node(entry.node, ev.Promised)
    earlier = (found for found, event in made if event.number == promised and found.seq < entry.seq)
    promises = list(earlier)[:1]
    bound = evidence.how_bound(entry.node, promised, entry)
    fields = {"number": number, "promised": promised, "bound": bound}
    if number >= promised:
        return Explanation(refused_wrongly(entry, instance, number, promised))
    title = because("refused", [*promises, entry], acceptor=entry.node, instance=instance, **fields)
    votes = [
        vote
        for vote, event in evidence.about(instance, ev.AcceptedValue)
        if (vote.node, event.number) == (entry.node, promised)
    ]
    reasons = list(_why_refused(promises, votes, number, promised))
    # The explanation of the nack itself opens with its fate.
    fate = None if isinstance(entry.event, ev.Sent) else evidence.arrivals.of_nack(entry, number)
    if fate is not None and fate.state != "arrived":
        kind = "nack lost" if fate.state == "lost" else "nack under way"
        reasons.append(because(kind, [fate.entry], other=number.leader))
    return Explanation(title, tuple(reasons))


def _why_refused(
    promises: list[ev.Entry],
    votes: list[ev.Entry],
    number: ProposalNumber,
    promised: ProposalNumber,
) -> Iterator[Reason]:
    if promises:
        yield because("why refuse", promises, leader=promised.leader, number=number)
    elif votes:
        yield because("voted higher", votes, promised=promised)
    kind = "gives way" if number.leader != promised.leader else "asks higher"
    yield because(kind, other=number.leader, number=number)
