"""Oracle checks for sentences about a broken rule, computed from the raw events."""

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NoOp, commands_of
from tests.why.oracle_instances import SentenceFields, confirms, reports
from tests.why.trace_prefix import TracePrefix

# --- by leaders ------------------------------------------------------------------------------


@confirms("ignored")
def _ignored(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    own = given["higher"]
    reported = dict(reports(moment, instance, own))
    highest = max(report.number for report in reported.values()) == given["number"]
    whose = all(
        reported[name][1:] == (given["number"], given["other"]) for name in given["acceptors"]
    )
    proposed = moment.proposed(instance, own, given["value"])
    is_its = proposed is not None and proposed.node == given["leader"]
    return highest and whose and is_its and given["other"] != given["value"]


@confirms("too few promises")
def _too_few_promises(moment: TracePrefix, given: SentenceFields) -> bool:
    proposals = moment.about(ev.Proposed, given["instance"])
    rests_on = [
        len(moment.heard_before(entry, event))
        for entry, event in proposals
        if (event.number, event.value) == (given["number"], given["value"])
        and entry.node == given["leader"]
    ]
    needed = moment.header.quorum[0]
    return given["count"] in rests_on and given["count"] < needed == given["needed"]


@confirms("same number")
def _same_number(moment: TracePrefix, given: SentenceFields) -> bool:
    values = [
        event.value
        for entry, event in moment.about(ev.Proposed, given["instance"])
        if event.number == given["number"] and entry.node == given["leader"]
    ]
    return values.index(given["other"]) < values.index(given["value"])


# --- by acceptors ----------------------------------------------------------------------------


@confirms("broke promise", "went back")
def _broke_promise(moment: TracePrefix, given: SentenceFields) -> bool:
    bounds = [
        moment.highest_number(entry.node, given["instance"], before=entry.seq)
        for entry, vote in moment.about(ev.AcceptedValue, given["instance"])
        if entry.node == given["acceptor"]
        and (vote.number, vote.value) == (given["number"], given["value"])
    ]
    return given["promised"] in bounds and given["promised"] > given["number"]


@confirms("refused wrongly")
def _refused_wrongly(moment: TracePrefix, given: SentenceFields) -> bool:
    refused = [
        (entry.node, event.number, event.promised)
        for entry, event in moment.about(ev.Rejected, given["instance"])
    ]
    bound = moment.highest_number(given["acceptor"], given["instance"])
    is_right = (given["acceptor"], given["number"], given["promised"]) in refused
    return is_right and given["number"] >= given["promised"] and bound >= given["promised"]


@confirms("relied on")
def _relied_on(moment: TracePrefix, given: SentenceFields) -> bool:
    proposed = moment.proposed(given["instance"], given["number"], given["value"])
    both = set(moment.values(given["instance"])) >= {given["value"], given["other"]}
    is_its = proposed is not None and proposed.node == given["leader"]
    return both and is_its and given["promised"] <= given["number"]


@confirms("kept back")
def _kept_back(moment: TracePrefix, given: SentenceFields) -> bool:
    acceptor = given["acceptor"]
    instance = given["instance"]
    promised, report = moment.promised(acceptor, given["promised"], instance)
    voted = acceptor in moment.votes(instance, given["number"], given["value"])
    return promised and voted and (report is None or report.number < given["number"])


@confirms("old promise")
def _old_promise(moment: TracePrefix, given: SentenceFields) -> bool:
    made = [entry.seq for entry, _ in moment.all(ev.NewDisk) if entry.node == given["acceptor"]]
    proposed = moment.proposed(given["instance"], given["number"], given["value"])
    return proposed is not None and any(
        (entry.node, event.number) == (given["acceptor"], given["number"]) and entry.seq < max(made)
        for entry, event in moment.all(ev.Promised)
    )


@confirms("had forgotten")
def _had_forgotten(moment: TracePrefix, given: SentenceFields) -> bool:
    back = [entry.t for entry, _ in moment.all(ev.Restarted) if entry.node == given["node"]]
    return given["t"] in back


@confirms("had dropped")
def _had_dropped(moment: TracePrefix, given: SentenceFields) -> bool:
    dropped = [e.up_to for entry, e in moment.all(ev.Dropped) if entry.node == given["node"]]
    return max(dropped) >= given["instance"]


@confirms("not told")
def _not_told(moment: TracePrefix, given: SentenceFields) -> bool:
    reported = [report.value for _, report in reports(moment, given["instance"], given["promised"])]
    proposed = moment.proposed(given["instance"], given["promised"], given["value"])
    is_its = proposed is not None and proposed.node == given["leader"]
    return given["other"] not in reported and is_its


# --- by who learns ---------------------------------------------------------------------------


@confirms("learned too early", "learned of itself")
def _learned_too_early(moment: TracePrefix, given: SentenceFields) -> bool:
    voters = set(given.get("acceptors", ()))
    needed = moment.header.quorum[1]
    sizes = (given.get("count", 0), given.get("needed", needed)) == (len(voters), needed)
    wanted = (given["leader"], given["number"], given["value"], voters)
    return (
        len(voters) < needed
        and sizes
        and any(
            (entry.node, event.number, event.value, set(event.voters)) == wanted
            for entry, event in moment.about(ev.Learned, given["instance"])
        )
    )


@confirms("answered too early")
def _answered_too_early(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    proposal = (given["number"], given["value"])
    learned = moment.about(ev.Learned, instance)
    when = next(entry.seq for entry, _ in learned if entry.node == given["leader"])
    accepted = moment.about(ev.AcceptedValue, instance)
    cast = {entry.node for entry, vote in accepted if (vote.number, vote.value) == proposal}
    votes = moment.votes(instance, *proposal)
    return cast >= set(given["acceptors"]) and all(
        name not in votes or votes[name].seq > when for name in given["acceptors"]
    )


@confirms("mistook votes")
def _mistook_votes(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    number = given["number"]
    value = given["value"]
    accepted = moment.about(ev.AcceptedValue, instance)
    others = {e.node for e, vote in accepted if vote.number == number and vote.value != value}
    learned = {(entry.node, event.value) for entry, event in moment.about(ev.Learned, instance)}
    return others >= set(given["acceptors"]) and (given["leader"], value) in learned


@confirms("applied too early")
def _applied_too_early(moment: TracePrefix, given: SentenceFields) -> bool:
    command = None if isinstance(given["value"], NoOp) else given["value"]
    applied = moment.about(ev.Applied, given["instance"])
    did = [entry for entry, event in applied if event.command == command]
    learned = [entry.node for entry, _ in moment.about(ev.Learned, given["instance"])]
    return given["leader"] in {entry.node for entry in did} - set(learned)


@confirms("applied twice")
def _applied_twice(moment: TracePrefix, given: SentenceFields) -> bool:
    done = [
        event.instance
        for entry, event in moment.all(ev.Applied)
        if entry.node == given["leader"]
        and event.command == given["value"]
        and event.duplicate_of is None
        and not event.early
    ]
    return {given["earlier"], given["instance"]} <= set(done)


@confirms("applied after a later one")
def _applied_after_a_later_one(moment: TracePrefix, given: SentenceFields) -> bool:
    done = [
        event.command
        for entry, event in moment.all(ev.Applied)
        if entry.node == given["leader"] and event.duplicate_of is None and not event.early
    ]
    value, other = given["value"], given["other"]
    return value.sequence < other.sequence and done.index(other) < done.index(value)


@confirms("never applied")
def _never_applied(moment: TracePrefix, given: SentenceFields) -> bool:
    applied = [found for found in moment.all(ev.Applied) if found[1].command == given["value"]]
    passed = [(entry.node, event.instance) for entry, event in applied]
    nobody = all(event.duplicate_of is not None or event.early for _, event in applied)
    return nobody and (given["leader"], given["instance"]) in passed


@confirms("answered from here")
def _answered_from_here(moment: TracePrefix, given: SentenceFields) -> bool:
    held = [c for value in moment.values(given["instance"]) for c in commands_of(value)]
    answers = [(e.client, e.sequence) for _, e in moment.about(ev.Answered, given["instance"])]
    asked = (given["value"].client, given["value"].sequence)
    return given["value"] not in held and asked in answers
