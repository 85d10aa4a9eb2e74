"""Oracle checks for sentences about a node.

"It" refers to the subject of the explanation's first sentence, so `given` includes that subject.
"""

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import PreVote, PreVoteReply
from paxos_engine.roles.values import MAX_INSTANCE, ProposalNumber
from tests.why.oracle_deeds import is_true_of_messages
from tests.why.oracle_heard import heard_in_time
from tests.why.oracle_instances import SentenceFields, confirms
from tests.why.trace_prefix import DOWN, UP, TracePrefix

WRITTEN = (ev.Prepared, ev.Promised, ev.AcceptedValue, ev.Learned, ev.SnapshotMade, ev.Admitted)
"""The events that write a record to disk."""

# --- a leader --------------------------------------------------------------------------------


@confirms("leads", "leads on")
def _leads(moment: TracePrefix, given: SentenceFields) -> bool:
    since = leads_since(moment, given["leader"])
    asked = last_of(moment, given["leader"], ev.Prepared)
    assert asked is not None
    number = getattr(asked.event, "number", None)
    if since is None or not is_unbroken(moment, since):
        return False
    return (number, since.t) == (given["number"], given["t"])


def is_unbroken(moment: TracePrefix, led: ev.Entry) -> bool:
    """Return whether a primary has been up since `led`, and nobody has replaced it.

    The textbook case has no primary, and its sentences only say that phase 1 is finished.
    """
    if not moment.all(ev.Suspected):
        return True
    away = last_of(moment, led.node, *DOWN)
    number = [event.number for e, event in moment.all(ev.Prepared) if e.node == led.node][-1]
    rivals = [
        entry
        for entry, event in moment.all(ev.BecamePrimary)
        if entry.node != led.node and event.number > number
    ]
    return not rivals and (away is None or away.seq < led.seq)


@confirms("leads again")
def _leads_again(moment: TracePrefix, given: SentenceFields) -> bool:
    since = leads_since(moment, given["leader"])
    away = last_of(moment, given["leader"], *DOWN)
    return since is not None and away is not None and since.seq < away.seq


@confirms("deposed")
def _deposed(moment: TracePrefix, given: SentenceFields) -> bool:
    led = [(entry.node, event.number, entry.t) for entry, event in moment.all(ev.BecamePrimary)]
    is_replaced = (given["other"], given["higher"], given["t"]) in led
    believes = leads_since(moment, given["leader"]) is not None
    return believes and is_replaced and given["higher"] > given["number"]


@confirms("leads for long")
def _leads_for_long(moment: TracePrefix, given: SentenceFields) -> bool:
    return leads_since(moment, given["leader"]) is not None


@confirms("missed")
def _missed(moment: TracePrefix, given: SentenceFields) -> bool:
    return last_of(moment, given["leader"], ev.Suspected) is not None


@confirms("told to lead")
def _told_to_lead(moment: TracePrefix, given: SentenceFields) -> bool:
    claims = moment.all(ev.Suspected)
    return any((entry.node, it.reason) == (given["leader"], "by the user") for entry, it in claims)


@confirms("scripted to lead", "set up to lead")
def _scripted_to_lead(moment: TracePrefix, given: SentenceFields) -> bool:
    claims = [(entry.node, it.reason) for entry, it in moment.all(ev.Suspected)]
    return moment.header.is_scripted and (given["leader"], given["why"]) in claims


@confirms("clock changed")
def _clock_changed(moment: TracePrefix, given: SentenceFields) -> bool:
    claims = [(entry.node, it.reason) for entry, it in moment.all(ev.Suspected)]
    return (given["leader"], "by a changed clock") in claims


@confirms("heartbeats hindered")
def _heartbeats_hindered(moment: TracePrefix, given: SentenceFields) -> bool:
    return _missed(moment, given) and is_true_of_messages(moment, given["why"])


@confirms("missed whom")
def _missed_whom(moment: TracePrefix, given: SentenceFields) -> bool:
    suspected = [e for e, _ in moment.all(ev.Suspected) if e.node == given["leader"]]
    beats = [
        (entry, beat.from_)
        for entry, beat in moment.all(ev.HeartbeatHeard)
        if entry.node == given["leader"]
    ]
    silences = []
    for end in suspected:
        before = [(entry.t, sender) for entry, sender in beats if entry.seq < end.seq]
        silences += [(end.t - t, sender) for t, sender in before[-1:]]
    return (given["seconds"], given["other"]) in silences


@confirms("was promised")
def _was_promised(moment: TracePrefix, given: SentenceFields) -> bool:
    has_heard = not moment.all(ev.Sent) or heard_in_time(moment, given) >= set(given["acceptors"])
    return has_heard and _promised(moment, given)


@confirms("promised")
def _promised(moment: TracePrefix, given: SentenceFields) -> bool:
    names = set(given["acceptors"])
    return promisers(moment, given) >= names and len(names) >= moment.header.quorum[0]


@confirms("led too early")
def _led_too_early(moment: TracePrefix, given: SentenceFields) -> bool:
    """Say whether so few promises were enough: those that its proposals name, if it made any.

    In the classic mode it asks again for each instance, and proposals name what was said there.
    """
    names = set(given["acceptors"])
    number = given["number"]
    *_, led = [entry for entry, event in moment.all(ev.BecamePrimary) if event.number == number]
    proposals = [event for _, event in moment.all(ev.Proposed) if event.number == number]
    named = {message.split(".")[0] for event in proposals for message in event.promises}
    if moment.header.mode == "classic":
        named = set()
    made = [entry for entry, event in moment.all(ev.Promised) if event.number == number]
    before = {entry.node for entry in made if entry.seq < led.seq}
    if moment.all(ev.Sent):
        named = heard_in_time(moment, given)
    sizes = (given["count"], given["needed"]) == (len(names), moment.header.quorum[0])
    return names == (named or before) and sizes and given["count"] < given["needed"]


@confirms("promised so far")
def _promised_so_far(moment: TracePrefix, given: SentenceFields) -> bool:
    names = set(given["acceptors"])
    needed = promises_needed(moment, given)
    sizes = (given["count"], given["needed"]) == (len(names), needed)
    return sizes and heard_in_time(moment, given) == names


@confirms("promised by few")
def _promised_by_few(moment: TracePrefix, given: SentenceFields) -> bool:
    names = set(given["acceptors"])
    needed = promises_needed(moment, given)
    sizes = (given["count"], given["needed"]) == (len(names), needed)
    return sizes and promisers(moment, given) == names


@confirms("promised in time")
def _promised_in_time(moment: TracePrefix, given: SentenceFields) -> bool:
    """Say whether the leader gave up between the named promises and all others."""
    names = set(given["acceptors"])
    others = promisers(moment, given) - names
    made = [entry for entry, event in moment.all(ev.Promised) if event.number == given["number"]]
    last_named = max(min(it.seq for it in made if it.node == name) for name in names)
    first_other = min((it.seq for it in made if it.node in others), default=0)
    has_given_up = any(
        entry.node == given["leader"] and last_named < entry.seq < first_other
        for kind in (ev.Crashed, ev.Yielded, ev.Prepared, ev.BecamePrimary)
        for entry, _ in moment.all(kind)
    )
    sizes = (given["count"], given["needed"]) == (len(names), promises_needed(moment, given))
    return sizes and has_given_up


@confirms("no promise yet")
def _no_promise_yet(moment: TracePrefix, given: SentenceFields) -> bool:
    return not promisers(moment, given)


@confirms("is silent")
def _is_silent(moment: TracePrefix, given: SentenceFields) -> bool:
    since = leads_since(moment, given["leader"])
    last = last_of(moment, given["leader"], ev.FellSilent)
    assert since is not None
    assert last is not None
    match last.event:
        case ev.FellSilent(_, heard, needed, over):
            claimed = (given["heard"], given["needed"]) == (heard, needed)
            return claimed and not over and last.seq > since.seq
    return False


@confirms("prepares")
def _prepares(moment: TracePrefix, given: SentenceFields) -> bool:
    kinds = (ev.Prepared, ev.BecamePrimary, ev.Yielded, ev.Crashed, ev.Restarted)
    last = last_of(moment, given["leader"], *kinds)
    assert last is not None
    return last.t == given["t"] and getattr(last.event, "number", None) == given["number"]


@confirms("follows")
def _follows(moment: TracePrefix, given: SentenceFields) -> bool:
    last = last_of(moment, given["leader"], ev.HeartbeatHeard)
    assert last is not None
    sender = getattr(last.event, "from_", None)
    return (sender, last.t) == (given["other"], given["t"]) and _only_follows(moment, given)


@confirms("follows nobody")
def _follows_nobody(moment: TracePrefix, given: SentenceFields) -> bool:
    heartbeat = last_of(moment, given["leader"], ev.HeartbeatHeard)
    return heartbeat is None and _only_follows(moment, given)


@confirms("does not lead")
def _does_not_lead(moment: TracePrefix, given: SentenceFields) -> bool:
    return leads_since(moment, given["leader"]) is None and _only_follows(moment, given)


@confirms("pre-vote answered", "pre-vote unanswered")
def _pre_vote_answered(moment: TracePrefix, given: SentenceFields) -> bool:
    leader = given["leader"]
    sent = {event.message: (entry, event) for entry, event in moment.all(ev.Sent)}
    asked = [
        entry
        for entry, event in sent.values()
        if (entry.node, entry.t, type(event.body)) == (leader, given["t"], PreVote)
    ]
    heard = {
        sent[event.message][0].node
        for entry, event in moment.all(ev.Delivered)
        if entry.node == leader and entry.seq > asked[0].seq
        if isinstance(sent[event.message][1].body, PreVoteReply)
    }
    header = moment.header
    counts = (given.get("count", 0), given["total"], given["needed"])
    ended = last_of(moment, leader, ev.HeartbeatHeard, ev.Prepared, *DOWN)
    return (
        heard == set(given.get("acceptors", ()))
        and counts == (len(heard), len(header.acceptors), max(header.quorum))
        and (ended is None or ended.seq < asked[0].seq)
    )


@confirms("gave way")
def _gave_way(moment: TracePrefix, given: SentenceFields) -> bool:
    last = last_of(moment, given["leader"], ev.Yielded)
    assert last is not None
    return (getattr(last.event, "number", None), last.t) == (given["number"], given["t"])


@confirms("has applied")
def _has_applied(moment: TracePrefix, given: SentenceFields) -> bool:
    return last_applied(moment, given["leader"]) == given["instance"]


# --- an acceptor -----------------------------------------------------------------------------


@confirms("votes")
def _votes(moment: TracePrefix, given: SentenceFields) -> bool:
    promised = moment.highest_number(given["node"], MAX_INSTANCE)
    return promised == given["number"] and moment.is_up(given["node"])


@confirms("has promised")
def _has_promised(moment: TracePrefix, given: SentenceFields) -> bool:
    made = [*moment.all(ev.Promised), *moment.all(ev.AcceptedValue)]
    numbers = [e.number for entry, e in made if entry.node == given["node"]]
    return given["number"] == max(numbers) and moment.is_up(given["node"])


@confirms("forgot promise")
def _forgot_promise(moment: TracePrefix, given: SentenceFields) -> bool:
    back = last_of(moment, given["node"], ev.Restarted)
    made = [e for e, p in moment.all(ev.Promised) if p.number == given["number"]]
    assert back is not None
    knows = getattr(back.event, "promised", None) or ProposalNumber(0, 0)
    kept = any(e.node == given["node"] and holds(moment, e) for e in made if e.seq < back.seq)
    return kept and back.t == given["t"] and knows < given["number"]


@confirms("votes first")
def _votes_first(moment: TracePrefix, given: SentenceFields) -> bool:
    made = [*moment.all(ev.Promised), *moment.all(ev.AcceptedValue)]
    return not any(holds(moment, entry) for entry, _ in made if entry.node == given["node"])


# --- a node that is away ---------------------------------------------------------------------


@confirms("failed", "paused", "crashed", "power cut", "wiped", "broken")
def _away(moment: TracePrefix, given: SentenceFields) -> bool:
    last = last_of(moment, given["node"], *DOWN, *UP)
    return last is not None and isinstance(last.event, DOWN) and last.t == given["t"]


@confirms("was away")
def _was_away(moment: TracePrefix, given: SentenceFields) -> bool:
    return not moment.is_up(given["node"])


# --- its disk --------------------------------------------------------------------------------


@confirms("all on disk")
def _all_on_disk(moment: TracePrefix, given: SentenceFields) -> bool:
    return not unsynced(moment, subject(given))


@confirms("not on disk")
def _not_on_disk(moment: TracePrefix, given: SentenceFields) -> bool:
    events = [entry.event for entry in unsynced(moment, subject(given))]
    written = [getattr(e, "instance", getattr(e, "from_instance", 0)) for e in events]
    named = [int(name[1:]) for name in given["instances"] if name.startswith("#")]
    return set(named) <= set(written) and bool(written)


@confirms("learns again")
def _learns_again(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(unsynced(moment, subject(given)))


# --- what several of them ask ----------------------------------------------------------------


def subject(given: SentenceFields) -> str:
    """Return the node that the sentence is about."""
    name = given["node"] if "node" in given else given["leader"]
    assert isinstance(name, str)
    return name


def last_of(
    moment: TracePrefix, node: str, *kinds: type[ev.Event], before: int | None = None
) -> ev.Entry | None:
    """Return the last entry of some kinds that a node has, or the last before another entry."""
    found = [entry for kind in kinds for entry, _ in moment.all(kind) if entry.node == node]
    found = [entry for entry in found if before is None or entry.seq < before]
    return max(found, key=lambda entry: entry.seq, default=None)


def leads_since(moment: TracePrefix, leader: str, before: int | None = None) -> ev.Entry | None:
    """Return the entry since which a node leads, or led before another entry; None for neither."""
    kinds = (ev.BecamePrimary, ev.Yielded, ev.Crashed, ev.Restarted)
    last = last_of(moment, leader, *kinds, before=before)
    return last if last is not None and isinstance(last.event, ev.BecamePrimary) else None


def _only_follows(moment: TracePrefix, given: SentenceFields) -> bool:
    kinds = (ev.Prepared, ev.Yielded, ev.Crashed, ev.Restarted)
    last = last_of(moment, given["leader"], *kinds)
    return last is None or not isinstance(last.event, ev.Prepared)


def promisers(moment: TracePrefix, given: SentenceFields) -> set[str]:
    """Return the acceptors that made an open-ended promise for the number."""
    number = given["number"]
    dropped = [event for _, event in moment.all(ev.PromiseDropped) if event.number == number]
    made = {(entry.node, event.disk): entry.seq for entry, event in moment.all(ev.NewDisk)}
    counts_from = {event.acceptor: made[event.acceptor, event.disk] for event in dropped}
    return {
        entry.node
        for entry, event in moment.all(ev.Promised)
        if event.number == number and event.to_instance is None
        if entry.seq > counts_from.get(entry.node, 0)
    }


def promises_needed(moment: TracePrefix, given: SentenceFields) -> int:
    """Return how many promises the phase 1 needs: for a new disk, the larger quorum."""
    reasons = [it.reason for _, it in moment.all(ev.Prepared) if it.number == given["number"]]
    return max(moment.header.quorum) if reasons[-1:] == ["rejoin"] else moment.header.quorum[0]


def last_applied(moment: TracePrefix, leader: str) -> int:
    """Return the last instance that `leader` applied."""
    far = 0
    kinds = (ev.Applied, ev.SnapshotMade, ev.Restarted, ev.Crashed)
    found = [entry for kind in kinds for entry, _ in moment.all(kind) if entry.node == leader]
    for entry in sorted(found, key=lambda entry: entry.seq):
        match entry.event:
            case ev.Applied(instance=instance, more=False):
                far = instance
            case ev.SnapshotMade(applied=applied):
                far = max(far, applied)
            case ev.Restarted(applied=applied):
                far = applied
            case ev.Crashed(kind="wipe"):
                far = 0
    return far


def holds(moment: TracePrefix, written: ev.Entry) -> bool:
    """Return whether a write has survived all power cuts and wipes."""
    later = [e for e in moment.all(ev.Crashed) if e[0].node == written.node]
    crashes = [event.kind for entry, event in later if entry.seq > written.seq]
    if "wipe" in crashes:
        return False
    return moment.on_disk(written) is not None or not set(crashes) - {"crash"}


def unsynced(moment: TracePrefix, node: str) -> list[ev.Entry]:
    """Return the writes of `node` that a power cut would lose."""
    back = last_of(moment, node, ev.Restarted)
    synced = last_of(moment, node, ev.Restarted, ev.Synced)
    begun = back.seq if back else 0
    mark = getattr(synced.event, "mark", 0) if synced else 0
    written = [entry for kind in WRITTEN for entry, _ in moment.all(kind) if entry.node == node]
    return [e for e in written if e.seq > begun and getattr(e.event, "mark", 0) > mark]
