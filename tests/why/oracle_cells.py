"""Oracle checks for sentences about one node's state for one instance."""

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept, Accepts
from tests.why.oracle_instances import SentenceFields, confirms
from tests.why.oracle_nodes import holds, last_applied, leads_since
from tests.why.trace_prefix import TracePrefix

# --- of an acceptor --------------------------------------------------------------------------


@confirms("accepted")
def _accepted(moment: TracePrefix, given: SentenceFields) -> bool:
    vote = vote_of(moment, given).event
    assert isinstance(vote, ev.AcceptedValue)
    return (vote.number, vote.value) == (given["number"], given["value"])


@confirms("on disk")
def _on_disk(moment: TracePrefix, given: SentenceFields) -> bool:
    synced = moment.on_disk(vote_of(moment, given))
    return synced is not None and synced.t == given["t"]


@confirms("not counted")
def _not_counted(moment: TracePrefix, given: SentenceFields) -> bool:
    return moment.on_disk(vote_of(moment, given)) is None


@confirms("is chosen")
def _is_chosen(moment: TracePrefix, given: SentenceFields) -> bool:
    return moment.values(given["instance"]) == [given["value"]]


@confirms("not chosen yet")
def _not_chosen_yet(moment: TracePrefix, given: SentenceFields) -> bool:
    votes = moment.votes(given["instance"], given["number"], given["value"])
    sizes = (len(votes), moment.header.quorum[1]) == (given["count"], given["needed"])
    return sizes and not moment.values(given["instance"])


@confirms("both are chosen")
def _both_are_chosen(moment: TracePrefix, given: SentenceFields) -> bool:
    return {given["value"], given["other"]} <= set(moment.values(given["instance"]))


@confirms("another is chosen")
def _another_is_chosen(moment: TracePrefix, given: SentenceFields) -> bool:
    return moment.values(given["instance"]) == [given["other"]] != [given["value"]]


@confirms("no vote")
def _no_vote(moment: TracePrefix, given: SentenceFields) -> bool:
    return not votes_of(moment, given["node"], given["instance"])


@confirms("promised there")
def _promised_there(moment: TracePrefix, given: SentenceFields) -> bool:
    return moment.highest_number(given["node"], given["instance"]) == given["number"]


@confirms("not asked")
def _not_asked(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    asked = {
        event.message
        for _, event in moment.all(ev.Sent)
        if (isinstance(event.body, Accept) and event.body.instance == instance)
        or (isinstance(event.body, Accepts) and event.body.first <= instance <= event.body.last)
    }
    came = [(entry, e.message) for entry, e in moment.all(ev.Delivered) if e.message in asked]
    return not any(e.node == given["node"] and _is_processed(moment, e) for e, _ in came)


@confirms("has refused")
def _has_refused(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(
        (entry.node, event.number, event.promised)
        == (given["node"], given["refused"], given["promised"])
        for entry, event in moment.about(ev.Rejected, given["instance"])
    )


@confirms("dropped there")
def _dropped_there(moment: TracePrefix, given: SentenceFields) -> bool:
    dropped = [event.up_to for e, event in moment.all(ev.Dropped) if e.node == given["node"]]
    return given["last"] == max(dropped) >= given["instance"]


@confirms("lost its vote")
def _lost_its_vote(moment: TracePrefix, given: SentenceFields) -> bool:
    cast = [e for e, _ in moment.about(ev.AcceptedValue, given["instance"])]
    return any(entry.node == given["node"] and not holds(moment, entry) for entry in cast)


# --- of a leader -----------------------------------------------------------------------------


@confirms("learned by votes", "was told")
def _learned(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(
        (event.value, event.peer) == (given["value"], given.get("other"))
        and event.voters == given.get("acceptors", ())
        for entry, event in moment.about(ev.Learned, given["instance"])
        if entry.node == given["node"] and holds(moment, entry)
    )


@confirms("knows it")
def _knows_it(moment: TracePrefix, given: SentenceFields) -> bool:
    return moment.knows(given["node"], given["instance"], given["value"])


@confirms("from a snapshot")
def _from_a_snapshot(moment: TracePrefix, given: SentenceFields) -> bool:
    installed = [
        event.applied
        for entry, event in moment.all(ev.SnapshotMade)
        if entry.node == given["node"] and event.kind == "installed"
    ]
    return max(installed, default=0) >= given["instance"]


@confirms("proposes")
def _proposes(moment: TracePrefix, given: SentenceFields) -> bool:
    proposed = moment.proposed(given["instance"], given["number"], given["value"])
    since = leads_since(moment, given["node"])
    is_its = proposed is not None and proposed.node == given["node"]
    return is_its and since is not None and moment.is_up(given["node"])


@confirms("proposed once")
def _proposed_once(moment: TracePrefix, given: SentenceFields) -> bool:
    proposed = moment.proposed(given["instance"], given["number"], given["value"])
    return proposed is not None and proposed.node == given["node"]


@confirms("knows nothing")
def _knows_nothing(moment: TracePrefix, given: SentenceFields) -> bool:
    node = given["node"]
    instance = given["instance"]
    learned = [e for e, _ in moment.about(ev.Learned, instance) if e.node == node]
    return last_applied(moment, node) < instance and not any(holds(moment, e) for e in learned)


# --- what several of them ask ----------------------------------------------------------------


def _is_processed(moment: TracePrefix, delivered: ev.Entry) -> bool:
    """Return whether a delivered message is fully processed: another node's turn has begun."""
    return any(
        entry.seq > delivered.seq and entry.node != delivered.node
        for kind in ev.ALL_EVENTS
        for entry, _ in moment.all(kind)
    )


def votes_of(moment: TracePrefix, acceptor: str, instance: int) -> list[ev.Entry]:
    """Return the votes that an acceptor had cast for an instance, and not lost."""
    cast = [entry for entry, _ in moment.about(ev.AcceptedValue, instance)]
    return [entry for entry in cast if entry.node == acceptor and holds(moment, entry)]


def vote_of(moment: TracePrefix, given: SentenceFields) -> ev.Entry:
    """Return the vote that counts: the last one."""
    return votes_of(moment, given["node"], given["instance"])[-1]
