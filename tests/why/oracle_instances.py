"""Oracle checks for sentences about an instance, computed from the raw events.

A check sees only the sentence's `given` fields, and no other state of the explanation.
"""

from collections.abc import Callable, Mapping
from typing import Any, Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import NoOp, ProposalNumber, commands_of
from tests.why.trace_prefix import TracePrefix

type SentenceFields = Mapping[str, Any]
type SentenceCheck = Callable[[TracePrefix, SentenceFields], bool]

SENTENCE_CHECKS: Final[dict[str, SentenceCheck]] = {}
"""The check for each sentence kind."""


def confirms(*kinds: str) -> Callable[[SentenceCheck], SentenceCheck]:
    """Register the decorated function as the check for these sentence kinds."""

    def keep(reading: SentenceCheck) -> SentenceCheck:
        assert not SENTENCE_CHECKS.keys() & set(kinds), "one reading for each kind"
        SENTENCE_CHECKS.update(dict.fromkeys(kinds, reading))
        return reading

    return keep


# --- how an instance stands ------------------------------------------------------------------


@confirms("holds")
def _holds(moment: TracePrefix, given: SentenceFields) -> bool:
    return _holds_now(moment, given) and _holds_now(moment.end, given)


@confirms("holds now")
def _holds_now(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    first = moment.chosen(instance)[:1]
    chosen = [(choice.number, choice.value) for choice in first]
    return chosen == [(given["number"], given["value"])] and len(moment.values(instance)) == 1


@confirms("two values")
def _two_values(moment: TracePrefix, given: SentenceFields) -> bool:
    return moment.values(given["instance"])[:2] == [given["first"], given["second"]]


@confirms("leaders differ")
def _leaders_differ(moment: TracePrefix, given: SentenceFields) -> bool:
    learned = [(e.node, event.value) for e, event in moment.about(ev.Learned, given["instance"])]
    one = (given["leader"], given["value"])
    other = (given["other"], given["another"])
    return one in learned and other in learned and given["value"] != given["another"]


@confirms("voted on")
def _voted_on(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    right = (len(votes), moment.header.quorum[1]) == (given["count"], given["needed"])
    return right and not moment.values(given["instance"])


@confirms("proposed only")
def _proposed_only(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    return not votes and proposed_it(moment, given) and not moment.values(given["instance"])


@confirms("untouched", "gap")
def _untouched(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    touched = [*moment.about(ev.Proposed, instance), *moment.about(ev.AcceptedValue, instance)]
    return not touched


@confirms("too old")
def _too_old(moment: TracePrefix, given: SentenceFields) -> bool:
    return not moment.is_whole and bool(moment.values(given["instance"]))


@confirms("kept in part")
def _kept_in_part(moment: TracePrefix, given: SentenceFields) -> bool:
    return not moment.is_whole


# --- why a value was proposed ----------------------------------------------------------------


@confirms("quorum promised")
def _quorum_promised(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [(entry.node, event.number) for entry, event in moment.all(ev.Prepared)]
    promised = [_promise(moment, given, name)[0] for name in given["acceptors"]]
    is_quorum = len(set(given["acceptors"])) >= moment.header.quorum[0]
    return (given["leader"], given["number"]) in asked and all(promised) and is_quorum


@confirms("free")
def _free(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [event.command for _, event in moment.all(ev.Submitted)]
    commands = commands_of(given["value"])
    known = {(c.client, c.sequence) for c in asked} >= {(c.client, c.sequence) for c in commands}
    clients = {command.client for command in commands} == set(given["clients"])
    return known and clients and proposed_it(moment, given) and _nothing_reported(moment, given)


@confirms("highest report", "highest of several")
def _highest_report(moment: TracePrefix, given: SentenceFields) -> bool:
    reported = [
        report for report in reports(moment, given["instance"], given["promised"]) if report
    ]
    whose = {name: report for name, report in reported if report.number == given["number"]}
    right = {report.value for report in whose.values()} == {given["value"]}
    highest = all(report.number <= given["number"] for _, report in reported)
    return right and highest and set(whose) == set(given["acceptors"])


@confirms("lower report")
def _lower_report(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    votes = moment.votes(instance, given["number"], given["value"])
    other = moment.proposed(instance, given["higher"], given["best"])
    is_lower = given["number"] < given["higher"] and other is not None
    never = (given["number"], given["value"]) not in [c[:2] for c in moment.end.chosen(instance)]
    return is_lower and never and set(votes) >= set(given["acceptors"])


@confirms("had to")
def _had_to(moment: TracePrefix, given: SentenceFields) -> bool:
    reported = dict(reports(moment, given["instance"], given["number"]))
    best = max((report.number for report in reported.values()), default=None)
    able = {name for name, report in reported.items() if report.number == best} | set(
        given["others"]
    )
    unheard = set(moment.header.acceptors) - cited_acceptors(
        moment, given["instance"], given["number"]
    )
    enough = len(able) >= moment.header.quorum[1] and unheard == set(given["others"])
    return enough and _had_to_anyway(moment, given)


@confirms("had to anyway")
def _had_to_anyway(moment: TracePrefix, given: SentenceFields) -> bool:
    reported = [report for _, report in reports(moment, given["instance"], given["number"])]
    best = max(reported, key=lambda report: report.number, default=None)
    return best is not None and best.value == given["value"] and proposed_it(moment, given)


@confirms("chosen indeed")
def _chosen_indeed(moment: TracePrefix, given: SentenceFields) -> bool:
    again = [
        entry
        for entry, event in moment.about(ev.Proposed, given["instance"])
        if event.value == given["value"] and event.number > given["number"]
    ]
    return any(entry.t >= given["t"] for entry in again) and _chosen(moment, given)


def _chosen(moment: TracePrefix, given: SentenceFields) -> bool:
    wanted = (given["number"], given["value"], given["t"])
    return wanted in moment.chosen(given["instance"])


@confirms("not chosen then")
def _not_chosen_then(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    return len(votes) == given["count"] < given["needed"] == moment.header.quorum[1]


# --- why a no-op is safe ---------------------------------------------------------------------


@confirms("no-op is safe")
def _noop_is_safe(moment: TracePrefix, given: SentenceFields) -> bool:
    return _nothing_reported(moment, given) and isinstance(given["value"], NoOp)


@confirms("no older one")
def _no_older_one(moment: TracePrefix, given: SentenceFields) -> bool:
    promised = all(_promise(moment, given, name)[0] for name in given["acceptors"])
    chosen = moment.end.chosen(given["instance"])
    return promised and all(choice.number >= given["number"] for choice in chosen)


@confirms("why a no-op")
def _why_a_noop(moment: TracePrefix, given: SentenceFields) -> bool:
    proposal = moment.proposed(given["instance"], given["number"])
    assert proposal is not None
    touched = [*moment.all(ev.AcceptedValue), *moment.all(ev.Proposed), *moment.all(ev.Learned)]
    return any(
        entry.seq < proposal.seq and event.instance >= given["instance"] for entry, event in touched
    )


# --- why a value is chosen -------------------------------------------------------------------


@confirms("voters")
def _voters(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    enough = len(given["acceptors"]) == given["count"] >= moment.header.quorum[1]
    return enough and set(votes) >= set(given["acceptors"])


@confirms("chosen since")
def _chosen_since(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    sizes = (moment.header.quorum[1], len(moment.header.acceptors))
    claimed = set(given["acceptors"])
    names = claimed == set(votes) if moment.is_whole else claimed <= set(votes)
    right = names and sizes == (given["needed"], given["total"])
    return right and _chosen(moment, given)


@confirms("for ever", "for ever, compacted")
def _for_ever(moment: TracePrefix, given: SentenceFields) -> bool:
    proposals = moment.end.about(ev.Proposed, given["instance"])
    later = [event.value for _, event in proposals if event.number > given["number"]]
    return all(value == given["value"] for value in later)


@confirms("so did")
def _so_did(moment: TracePrefix, given: SentenceFields) -> bool:
    reported = dict(reports(moment, given["instance"], given["number"]))
    claimed = [reported[name].value if name in reported else None for name in given["acceptors"]]
    return set(claimed) == {given["value"]} and proposed_it(moment, given)


@confirms("never enough")
def _never_enough(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    few = len(votes) == given["count"] < given["needed"] == moment.header.quorum[1]
    return few and set(votes) == set(given["acceptors"])


@confirms("turned down")
def _turned_down(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    number = given["number"]
    refused = {e.node for e, r in moment.about(ev.Rejected, instance) if r.number == number}
    votes = moment.votes(instance, number, given["value"])
    names = set(given["acceptors"])
    was_proposed = moment.proposed(instance, number, given["value"]) is not None
    bound = all(moment.highest_number(name, instance) > number for name in names)
    return was_proposed and refused >= names and bound and not set(votes) & names


@confirms("known")
def _known(moment: TracePrefix, given: SentenceFields) -> bool:
    return all(moment.knows(name, given["instance"], given["value"]) for name in given["leaders"])


@confirms("unknown")
def _unknown(moment: TracePrefix, given: SentenceFields) -> bool:
    leaders = moment.header.leaders
    return not any(moment.knows(name, given["instance"], given["value"]) for name in leaders)


@confirms("done before")
def _done_before(moment: TracePrefix, given: SentenceFields) -> bool:
    done = moment.about(ev.Applied, given["earlier"])
    again = moment.about(ev.Applied, given["instance"])
    was = [event for _, event in again if event.command == given["value"]]
    key = (given["value"].client, given["value"].sequence)
    keys = [(event.command.client, event.command.sequence) for _, event in done if event.command]
    return key in keys and any(event.duplicate_of == given["earlier"] for event in was)


@confirms("early", "several early")
def _early(moment: TracePrefix, given: SentenceFields) -> bool:
    applied = moment.about(ev.Applied, given["instance"])
    early = {event.command for _, event in applied if event.early}
    return len(early) == given["count"] if "count" in given else early == {given["value"]}


# --- what an open instance lacks -------------------------------------------------------------


@confirms("votes so far")
def _votes_so_far(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    return set(votes) == set(given["acceptors"])


@confirms("vote unsynced")
def _vote_unsynced(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = [
        e
        for e, v in moment.about(ev.AcceptedValue, given["instance"])
        if (v.number, v.value) == (given["number"], given["value"]) and moment.on_disk(e) is None
    ]
    return {entry.node for entry in votes} >= set(given["acceptors"])


@confirms("away from it")
def _away(moment: TracePrefix, given: SentenceFields) -> bool:
    return not any(moment.is_up(name) for name in given["acceptors"])


@confirms("will refuse")
def _will_refuse(moment: TracePrefix, given: SentenceFields) -> bool:
    bound = [moment.highest_number(name, given["instance"]) for name in given["acceptors"]]
    return all(number > given["number"] for number in bound)


@confirms("accepts blocked")
def _accepts_blocked(moment: TracePrefix, given: SentenceFields) -> bool:
    return all(_is_blocked(moment, given["leader"], name) for name in given["acceptors"])


def _is_blocked(moment: TracePrefix, sender: str, to: str) -> bool:
    is_split = any((sender in side) != (to in side) for side in moment.faults.get("groups", ()))
    return is_split or (sender, to) in map(tuple, moment.faults.get("cuts", ()))


@confirms("can still vote")
def _can_still_vote(moment: TracePrefix, given: SentenceFields) -> bool:
    names = set(given["acceptors"])
    instance = given["instance"]
    free = all(moment.highest_number(name, instance) <= given["number"] for name in names)
    votes = moment.votes(instance, given["number"], given["value"])
    able = names <= set(moment.header.acceptors) - set(votes)
    is_blocked = any(_is_blocked(moment, given["number"].leader, name) for name in names)
    return free and able and not is_blocked and all(moment.is_up(name) for name in names)


# --- what several of them ask ----------------------------------------------------------------


def proposed_it(moment: TracePrefix, given: SentenceFields) -> bool:
    """Return whether the leader proposed the value under the number."""
    entry = moment.proposed(given["instance"], given["number"], given["value"])
    return entry is not None and entry.node == given["leader"]


def _promise(
    moment: TracePrefix, given: SentenceFields, acceptor: str
) -> tuple[bool, AcceptedReport | None]:
    return moment.promised(acceptor, given["number"], given["instance"])


def _nothing_reported(moment: TracePrefix, given: SentenceFields) -> bool:
    """Return whether the acceptors promised, reported no vote, and nothing was chosen before."""
    proposal = moment.proposed(given["instance"], given["number"])
    promises = [_promise(moment, given, name) for name in given["acceptors"]]
    chosen = [c for c in moment.chosen(given["instance"]) if c.number < given["number"]]
    return proposal is not None and promises == [(True, None)] * len(promises) and not chosen


def reports(
    moment: TracePrefix, instance: int, number: ProposalNumber
) -> list[tuple[str, AcceptedReport]]:
    """Return the votes reported in the promises that justify a proposal."""
    names = sorted(cited_acceptors(moment, instance, number))
    reported = [(name, moment.promised(name, number, instance)[1]) for name in names]
    return [(name, report) for name, report in reported if report is not None]


def cited_acceptors(moment: TracePrefix, instance: int, number: ProposalNumber) -> set[str]:
    """Return the acceptors whose promises a proposal rests on."""
    return {
        acceptor
        for entry, event in moment.about(ev.Proposed, instance)
        if event.number == number
        for acceptor in moment.heard_before(entry, event)
    }
