"""Oracle checks for sentences about a command, a takeover or a refusal."""

import re
from collections import Counter
from collections.abc import Iterable

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import (
    CatchUpReply,
    PreVote,
    Redirect,
)
from paxos_engine.roles.values import ProposalNumber, commands_of
from tests.why.oracle_instances import SentenceFields, confirms
from tests.why.oracle_nodes import is_unbroken, leads_since
from tests.why.trace_prefix import Choice, TracePrefix, result_for_program

# --- a command -------------------------------------------------------------------------------


def _result(moment, command, stored):
    return result_for_program(moment.entries, command.client, command.sequence, stored) or "nothing"


@confirms("answered")
def _answered(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(
        (event.instance, _result(moment, event, event.result), event.seconds)
        == (given["instance"], given["result"], given["seconds"])
        for _, event in command_events(moment, given, ev.Answered)
        if event.outcome == "chosen"
    )


@confirms("unknown outcome")
def _unknown_outcome(moment: TracePrefix, given: SentenceFields) -> bool:
    answers = [
        (event.outcome, event.result) for _, event in command_events(moment, given, ev.Answered)
    ]
    return answers == [("unknown", "given up")]


@confirms("may still be chosen")
def _may_still_be_chosen(moment: TracePrefix, given: SentenceFields) -> bool:
    return _unknown_outcome(moment, given) and not applied(moment, given)


@confirms("session expired")
def _session_expired(moment: TracePrefix, given: SentenceFields) -> bool:
    expired = {event.instance for _, event in applied(moment, given) if event.expired}
    return given["instance"] in expired


@confirms("no answer seen")
def _no_answer_seen(moment: TracePrefix, given: SentenceFields) -> bool:
    return not moment.is_whole


@confirms("has session")
def _has_session(moment: TracePrefix, given: SentenceFields) -> bool:
    opened = [(event.client, event.session) for _, event in moment.all(ev.SessionOpened)]
    return (given["client"], given["instance"]) in opened


@confirms("wants session")
def _wants_session(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [entry.seq for entry, _ in command_events(moment, given, ev.Submitted)]
    opened = [e.seq for e, event in moment.all(ev.SessionOpened) if event.client == given["client"]]
    return asked[-1] > max(opened, default=0)


@confirms("was chosen after all")
def _was_chosen_after_all(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["instance"] in {event.instance for _, event in applied(moment, given)}


@confirms("waits")
def _waits(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [entry.t for entry, _ in command_events(moment, given, ev.Submitted)]
    return given["t"] in asked and not command_events(moment, given, ev.Answered)


@confirms("waits no more")
def _waits_no_more(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(command_events(moment, given, ev.Answered))


@confirms("not seen")
def _not_seen(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = any(command_events(moment, given, kind) for kind in (ev.Submitted, ev.Answered))
    return not (asked and moment.is_whole)


@confirms("only chosen")
def _only_chosen(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(given["value"] in commands_of(value) for value in moment.values(given["instance"]))


@confirms("client", "client id")
def _client(moment: TracePrefix, given: SentenceFields) -> bool:
    ids = {event.client for entry, event in moment.all(ev.Submitted) if entry.node == given["node"]}
    return ids == {given.get("client", given["node"])}


@confirms("client waits")
def _client_waits(moment: TracePrefix, given: SentenceFields) -> bool:
    asked, answered = (
        {event.sequence for _, event in moment.all(kind) if event.client == given["client"]}
        for kind in (ev.Submitted, ev.Answered)
    )
    return given["commands"].startswith(f"{len(asked - answered - {0})} command")


@confirms("submitted")
def _submitted(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["t"] in [entry.t for entry, _ in command_events(moment, given, ev.Submitted)]


@confirms("asked again")
def _asked_again(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = list(command_events(moment, given, ev.Retried))
    times = "once" if len(asked) == 1 else f"{len(asked)} times"
    return times == given["times"]


@confirms("applied")
def _applied(moment: TracePrefix, given: SentenceFields) -> bool:
    done = [
        (entry.node, event.instance, _result(moment, event.command, event.result))
        for entry, event in applied(moment, given)
        if event.duplicate_of is None and not event.expired
    ]
    leaders = {node for node, *outcome in done if outcome == [given["instance"], given["result"]]}
    named = set(given["leaders"])
    return named == leaders if moment.is_whole else bool(named) and named <= leaders


@confirms("was early")
def _was_early(moment: TracePrefix, given: SentenceFields) -> bool:
    key = (given["client"], given["sequence"])
    early = {
        event.instance
        for _, event in moment.all(ev.Applied)
        if event.early and event.command and (event.command.client, event.command.sequence) == key
    }
    named = {int(number) for number in re.findall(r"\d+", given["instances"])}
    return named == early if moment.is_whole else named <= early


@confirms("answer is missing")
def _answer_is_missing(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(applied(moment, given)) and not command_events(moment, given, ev.Answered)


@confirms("applied once")
def _applied_once(moment: TracePrefix, given: SentenceFields) -> bool:
    again = [e.instance for _, e in applied(moment, given) if e.duplicate_of is not None]
    return given["again"] in again


# --- a takeover ------------------------------------------------------------------------------


@confirms("tries to lead")
def _tries_to_lead(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["leader"] in {entry.node for entry, _ in moment.all(ev.Suspected)}


@confirms("asks who leads", "one hears it")
def _asks_who_leads(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [e.node for e, event in moment.all(ev.Sent) if isinstance(event.body, PreVote)]
    return given["leader"] in asked


@confirms("has to catch up")
def _has_to_catch_up(moment: TracePrefix, given: SentenceFields) -> bool:
    behind = [entry.node for entry, _ in moment.all(ev.CatchUpAsked)]
    sent = [event.body for _, event in moment.all(ev.Sent) if event.to == given["leader"]]
    replies = [body for body in sent if isinstance(body, CatchUpReply)]
    return given["leader"] in behind or any(it.entries or it.compacted for it in replies)


@confirms("asks for promises")
def _asks_for_promises(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [(e.node, event.number) for e, event in moment.all(ev.Prepared)]
    return is_preparing(moment, given) and (given["leader"], given["number"]) in asked


@confirms("asked in vain")
def _asked_in_vain(moment: TracePrefix, given: SentenceFields) -> bool:
    led = {event.number for _, event in moment.all(ev.BecamePrimary)}
    return given["number"] not in led


@confirms("asks again", "asked anew")
def _asks_again(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [
        entry.seq
        for entry, event in moment.all(ev.Prepared)
        if event.number == given["number"] and event.to_instance is None
    ]
    return leads_since(moment, given["leader"], asked[0]) is not None


@confirms("got to lead")
def _got_to_lead(moment: TracePrefix, given: SentenceFields) -> bool:
    led = [(entry.node, entry.t, event.number) for entry, event in moment.all(ev.BecamePrimary)]
    return (given["leader"], given["t"], given["number"]) in led


@confirms("asked for promises")
def _asked_for_promises(moment: TracePrefix, given: SentenceFields) -> bool:
    since = leads_since(moment, given["leader"])
    return since is not None and since.t == given["t"] and is_unbroken(moment, since)


@confirms("number used before")
def _number_used_before(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [
        entry.t
        for entry, event in moment.all(ev.Prepared)
        if event.number == given["number"]
        and event.to_instance is None
        and entry.node == given["leader"]
    ]
    return len(asked) > 1 and given["t"] == asked[0]


@confirms("reports")
def _reports(moment: TracePrefix, given: SentenceFields) -> bool:
    return set(given["acceptors"]) <= {
        entry.node
        for entry, event in moment.all(ev.Promised)
        if event.number == given["takeover"]
        for report in event.reported
        if report == (given["instance"], given["number"], given["value"])
    }


@confirms("must repeat one")
def _must_repeat_one(moment: TracePrefix, given: SentenceFields) -> bool:
    number = given["number"]
    observed = [
        report
        for _, event in moment.all(ev.Promised)
        if event.number == number
        for report in event.reported
        if report.instance == given["instance"] and report.number < number
    ]
    return given["value"] in [report.value for report in observed]


@confirms("must repeat", "more reports")
def _must_repeat(moment: TracePrefix, given: SentenceFields) -> bool:
    return len(reported(moment, given["number"], *moment.header.acceptors)) > 1


@confirms("dropped before")
def _dropped_before(moment: TracePrefix, given: SentenceFields) -> bool:
    of_range = {
        (entry.node, event.compacted)
        for entry, event in moment.all(ev.Promised)
        if event.number == given["number"] and event.to_instance is None
    }
    return {(acceptor, given["last"]) for acceptor in given["acceptors"]} <= of_range


@confirms("gaps in reports")
def _gaps_in_reports(moment: TracePrefix, given: SentenceFields) -> bool:
    instances = [int(name[1:]) for name in given["instances"] if name.startswith("#")]
    older = chosen_before(moment, given["number"], instances)
    stated = reported(moment, given["number"], *given["acceptors"])
    return not older and stated.isdisjoint(instances)


@confirms("nothing reported")
def _nothing_reported(moment: TracePrefix, given: SentenceFields) -> bool:
    number = given["number"]
    first = given["first"]
    votes = {vote.instance for _, vote in moment.all(ev.AcceptedValue) if vote.instance >= first}
    older = chosen_before(moment, number, votes)
    return not reported(moment, number, *given["acceptors"]) and not older


# --- a refusal -------------------------------------------------------------------------------


@confirms("refused")
def _refused(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(
        (entry.node, event.number, event.promised)
        == (given["acceptor"], given["number"], given["promised"])
        for entry, event in moment.about(ev.Rejected, given["instance"])
    )


@confirms("why refuse")
def _why_refuse(moment: TracePrefix, given: SentenceFields) -> bool:
    made = [(entry.node, event.number) for entry, event in moment.all(ev.Promised)]
    is_lower = given["number"] < given["promised"]
    return is_lower and (given["acceptor"], given["promised"]) in made


@confirms("voted higher")
def _voted_higher(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.about(ev.AcceptedValue, given["instance"])
    made = [(entry.node, vote.number) for entry, vote in votes]
    return (given["acceptor"], given["promised"]) in made


@confirms("asks higher")
def _asks_higher(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(given["promised"].leader == given["other"])


@confirms("gives way")
def _gives_way(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(given["promised"].leader != given["other"])


@confirms("redirect")
def _redirect(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["other"] not in (given["leader"], None) and False in led_then(moment, given)


@confirms("no leader known")
def _no_leader_known(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["other"] in (given["leader"], None) and False in led_then(moment, given)


@confirms("held")
def _held(moment: TracePrefix, given: SentenceFields) -> bool:
    sent = (event.body for _, event in moment.all(ev.Sent))
    held = {(it.client, f"command {it.sequence}") for it in sent if getattr(it, "held", False)}
    return (given["client"], given["command"]) in held


@confirms("in hand", "cannot take it")
def _in_hand(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["other"] in (given["leader"], None) and True in led_then(moment, given)


# --- the network, and everything else --------------------------------------------------------


@confirms("network")
def _network(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["reason"] in [event.reason for _, event in moment.all(ev.FaultsChanged)]


@confirms("link faults", "no link faults")
def _link_faults(moment: TracePrefix, given: SentenceFields) -> bool:
    said = " ".join(given.get("faults", ()))
    shares = {verb: float(share) for verb, share in re.findall(r"(\w+) ([\d.]+)%", said)}
    stated = (shares.get("loses", 0), shares.get("duplicates", 0), "delays" in said)
    links = [Counter(plan.get("everywhere")) for plan in plans_of(moment, given)]
    return any(
        stated[:2] == pytest.approx((100 * link["loss"], 100 * link["duplicate"]), rel=1e-5)
        and stated[2] == bool(link["delay"] or link["reorder"])
        for link in links
    )


@confirms("own link faults")
def _own_link_faults(moment: TracePrefix, given: SentenceFields) -> bool:
    counts = [len(plan.get("links") or ()) for plan in plans_of(moment, given)]
    return int(given["links"].split()[0]) in counts


@confirms("bandwidth is limited")
def _narrow_links(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(plan.get("bandwidth") for plan in plans_of(moment, given))


@confirms("disks are slow")
def _slow_disks(moment: TracePrefix, given: SentenceFields) -> bool:
    nodes = (*moment.header.leaders, *moment.header.acceptors)
    return set(given["nodes"]) in [
        {node for node in nodes if plan.get("disk_delays", {}).get(node, plan.get("disk_delay"))}
        for plan in plans_of(moment, given)
    ]


@confirms("no partition")
def _no_partition(moment: TracePrefix, given: SentenceFields) -> bool:
    plans = plans_of(moment, given)
    return any(not plan.get("groups") and not plan.get("cuts") for plan in plans)


@confirms("links are cut")
def _links_are_cut(moment: TracePrefix, given: SentenceFields) -> bool:
    plans = plans_of(moment, given)
    cuts = [len(plan.get("cuts") or ()) for plan in plans if not plan.get("groups")]
    return given["count"] in cuts


@confirms("no leader there")
def _no_leader_there(moment: TracePrefix, given: SentenceFields) -> bool:
    return not set(given["nodes"]) & set(moment.header.leaders)


@confirms("can choose")
def _can_choose(moment: TracePrefix, given: SentenceFields) -> bool:
    side = set(given["nodes"])
    header = moment.header
    enough = len(side & set(header.acceptors)) >= max(header.quorum)
    return enough and bool(side & set(header.leaders))


@confirms("cannot choose")
def _cannot_choose(moment: TracePrefix, given: SentenceFields) -> bool:
    header = moment.header
    needed = max(header.quorum) if header.mode == "classic" else header.quorum[1]
    return len(set(given["nodes"]) & set(header.acceptors)) < needed


@confirms("cannot elect")
def _cannot_elect(moment: TracePrefix, given: SentenceFields) -> bool:
    phase1, phase2 = moment.header.quorum
    return phase2 <= len(set(given["nodes"]) & set(moment.header.acceptors)) < phase1


@confirms("rule broken", "what broke")
def _rule_broken(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["rule"] in [event.rule for _, event in moment.all(ev.Violation)]


@confirms("begins")
def _begins(moment: TracePrefix, given: SentenceFields) -> bool:
    header = moment.header
    stated = (given["acceptors"], given["leaders"], given["needed"])
    return stated == (header.acceptors, header.leaders, header.quorum[1])


# --- what several of them ask ----------------------------------------------------------------


def plans_of(moment: TracePrefix, given: SentenceFields) -> list[dict]:
    """Return the fault plans of the changes that have the given reason."""
    return [e.plan for _, e in moment.all(ev.FaultsChanged) if e.reason == given["reason"]]


def command_events[E: (ev.Submitted, ev.Retried, ev.Answered)](
    moment: TracePrefix, given: SentenceFields, kind: type[E]
) -> list[tuple[ev.Entry, E]]:
    """Return a command's events of type `kind`."""
    key = (given["client"], given["sequence"])
    return [found for found in moment.all(kind) if (found[1].client, found[1].sequence) == key]


def applied(moment: TracePrefix, given: SentenceFields) -> list[tuple[ev.Entry, ev.Applied]]:
    """Return when a command was applied, other than too early."""
    key = (given["client"], given["sequence"])
    return [
        (entry, event)
        for entry, event in moment.all(ev.Applied)
        if event.command and (event.command.client, event.command.sequence) == key
        if not event.early
    ]


def led_then(moment: TracePrefix, given: SentenceFields) -> set[bool]:
    """Return whether a leader led when it sent such a redirect; it may have sent several."""
    return {
        leads_since(moment, given["leader"], entry.seq) is not None
        for entry, event in moment.all(ev.Sent)
        if isinstance(event.body, Redirect)
        and entry.node == given["leader"]
        and (event.body.client, event.body.primary) == (given["client"], given["other"])
    }


def is_preparing(moment: TracePrefix, given: SentenceFields) -> bool:
    """Return whether the leader is still in phase 1 with the given number."""
    kinds = (ev.Prepared, ev.BecamePrimary, ev.Yielded, ev.Crashed, ev.Restarted)
    found = [
        entry for kind in kinds for entry, _ in moment.all(kind) if entry.node == given["leader"]
    ]
    last = max(found, key=lambda entry: entry.seq)
    return getattr(last.event, "number", None) == given["number"]


def reported(moment: TracePrefix, number: ProposalNumber, *acceptors: str) -> set[int]:
    """Return the instances for which the acceptors' promises report an older vote."""
    won = (entry.seq for entry, e in moment.all(ev.BecamePrimary) if e.number == number)
    end = max(won, default=moment.last + 1)  # a new disk may promise the number again, too late
    made = [
        e for entry, e in moment.all(ev.Promised) if entry.node in acceptors and entry.seq < end
    ]
    made = [event for event in made if event.number == number]
    promises = [event for event in made if event.to_instance is None]
    reports = [report for event in promises for report in event.reported]
    return {report.instance for report in reports if report.number < number}


def chosen_before(
    moment: TracePrefix, number: ProposalNumber, instances: Iterable[int]
) -> list[Choice]:
    """Return what had been chosen under lower numbers when the last promise of one was made."""
    last = max(entry.t for entry, event in moment.all(ev.Promised) if event.number == number)
    chosen = [choice for instance in instances for choice in moment.chosen(instance)]
    return [choice for choice in chosen if choice.number < number and choice.t < last]
