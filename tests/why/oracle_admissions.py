"""Oracle checks for sentences about a new disk."""

import math

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Admit, Prepare, Rejoin, TakeSnapshot
from tests.why.oracle_instances import SentenceFields, confirms
from tests.why.oracle_nodes import last_of, leads_since
from tests.why.oracle_waits import answering, are_connected, taking_part, up
from tests.why.trace_prefix import TracePrefix


@confirms("joining")
def _joining(moment: TracePrefix, given: SentenceFields) -> bool:
    made = last_of(moment, given["node"], ev.NewDisk)
    return made is not None and made.t == given["t"] and moment.is_joining(made.node)


@confirms("rejoining")
def _rejoining(moment: TracePrefix, given: SentenceFields) -> bool:
    return moment.is_joining(given["node"])


@confirms("nobody admits")
def _nobody_admits(moment: TracePrefix, given: SentenceFields) -> bool:
    return not moment.end.all(ev.Admitted)


@confirms("needs a disk", "help: new disk")
def _needs_a_disk(moment: TracePrefix, given: SentenceFields) -> bool:
    return all(is_wiped(moment, name) for name in given.get("nodes", [given["node"]]))


# --- what it waits for -----------------------------------------------------------------------


@confirms("admit: no primary")
def _no_primary(moment: TracePrefix, given: SentenceFields) -> bool:
    return not primaries(moment)


@confirms("no admitted leader")
def _no_admitted_leader(moment: TracePrefix, given: SentenceFields) -> bool:
    leaders = moment.header.leaders
    return bool(up(moment, leaders)) and not taking_part(moment, leaders)


@confirms("admit: cut off")
def _cut_off(moment: TracePrefix, given: SentenceFields) -> bool:
    leaders = primaries(moment)
    is_reached = any(are_connected(moment, leader, given["node"]) for leader in leaders)
    return given["leader"] in leaders and not is_reached


@confirms("admit: few acceptors")
def _few_acceptors(moment: TracePrefix, given: SentenceFields) -> bool:
    counts = [len(answering(moment, leader)) for leader in primaries(moment)]
    counts = counts or [len(taking_part(moment, moment.header.acceptors))]
    return given["count"] in counts and given["count"] < given["needed"] == max(
        moment.header.quorum
    )


@confirms("admit: rejoin")
def _asks(moment: TracePrefix, given: SentenceFields) -> bool:
    leader = given["leader"]
    is_enough = len(answering(moment, leader)) >= max(moment.header.quorum)
    is_reached = are_connected(moment, leader, given["node"])
    return leader in primaries(moment) and is_enough and is_reached


@confirms("admit: phase 1")
def _phase_one(moment: TracePrefix, given: SentenceFields) -> bool:
    made = last_of(moment, given["node"], ev.NewDisk)
    return made is not None and any(
        (entry.node, event.number, event.reason) == (given["leader"], given["number"], "rejoin")
        for entry, event in moment.all(ev.Prepared)
        if entry.seq > made.seq
    )


@confirms("admit: snapshots")
def _snapshots(moment: TracePrefix, given: SentenceFields) -> bool:
    node = given["node"]
    last = given["last"]
    is_lacking = all(snapshot_of(moment, leader) < last for leader in given["leaders"])
    return node in moment.header.acceptors and moment.is_joining(node) and is_lacking


@confirms("admit: history")
def _fetches(moment: TracePrefix, given: SentenceFields) -> bool:
    node = given["node"]
    last = given["last"]
    later = [it for e, it in moment.end.all(ev.Admitted) if e.node == node and e.seq > moment.last]
    is_needed = all(admitted.floor >= last for admitted in later[:1])
    return moment.is_joining(node) and is_needed and history_of(moment, node) < last


@confirms("admit: no acceptors")
def _no_acceptors(moment: TracePrefix, given: SentenceFields) -> bool:
    left = [name for name in moment.header.acceptors if not has_lost_disk(moment, name)]
    is_short = len(left) == given["count"] < given["needed"] == max(moment.header.quorum)
    return is_short and is_never_admitted(moment, given["node"])


@confirms("admit: no leaders")
def _no_leaders(moment: TracePrefix, given: SentenceFields) -> bool:
    is_none_left = all(has_lost_disk(moment, name) for name in moment.header.leaders)
    return is_none_left and is_never_admitted(moment, given["node"])


@confirms("out of its reach")
def _out_of_reach(moment: TracePrefix, given: SentenceFields) -> bool:
    return not any(are_connected(moment, given["leader"], name) for name in given["nodes"])


@confirms("needs both")
def _needs_both(moment: TracePrefix, given: SentenceFields) -> bool:
    changes = moment.all(ev.WrittenOff)
    written_off = set(changes[-1][1].leaders) - set(primaries(moment)) if changes else set()
    return len(set(moment.header.leaders) - written_off) == 2


@confirms("no snapshot yet")
def _no_snapshot_yet(moment: TracePrefix, given: SentenceFields) -> bool:
    leader = given["leader"]
    last = given["last"]
    applied = any(entry.node == leader for entry, _ in moment.about(ev.Applied, last))
    return applied and snapshot_of(moment, leader) < last


# --- the messages ----------------------------------------------------------------------------


@confirms("sends rejoin")
def _sends_rejoin(moment: TracePrefix, given: SentenceFields) -> bool:
    return (given["node"], given["leader"], Rejoin(given["disk"])) in sent(moment, Rejoin)


@confirms("asks for a snapshot")
def _asks_for_a_snapshot(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [(leader, body.up_to) for leader, _, body in sent(moment, TakeSnapshot)]
    return (given["leader"], given["last"]) in asked


@confirms("took a snapshot")
def _took_a_snapshot(moment: TracePrefix, given: SentenceFields) -> bool:
    made = [(entry.node, event.kind, event.applied) for entry, event in moment.all(ev.SnapshotMade)]
    return (given["leader"], "taken", given["last"]) in made


@confirms("sends admit")
def _sends_admit(moment: TracePrefix, given: SentenceFields) -> bool:
    admits = [(leader, to, body.number) for leader, to, body in sent(moment, Admit)]
    return (given["leader"], given["node"], given["number"]) in admits


@confirms("admitting phase")
def _admitting_phase(moment: TracePrefix, given: SentenceFields) -> bool:
    number = given["number"]
    reasons = [event.reason for _, event in moment.all(ev.Prepared) if event.number == number]
    named = {
        f"disk {disk} of {node}"
        for _, _, body in sent(moment, Prepare)
        for node, disk in body.disks
        if body.number == number
    }
    is_named = given["disk"] in {"a new disk", *named}
    return "rejoin" in reasons and is_named and given["needed"] == max(moment.header.quorum)


@confirms("promise dropped")
def _promise_dropped(moment: TracePrefix, given: SentenceFields) -> bool:
    dropped = [(entry.node, event.acceptor) for entry, event in moment.all(ev.PromiseDropped)]
    return (given["leader"], given["acceptor"]) in dropped


# --- after the admission ---------------------------------------------------------------------


@confirms("admitted")
def _admitted(moment: TracePrefix, given: SentenceFields) -> bool:
    entry = last_of(moment, given["node"], ev.Admitted)
    if entry is None or has_lost_disk(moment, entry.node):
        return False
    return (entry.t, getattr(entry.event, "number", None)) == (given["t"], given["number"])


@confirms("floor")
def _floor(moment: TracePrefix, given: SentenceFields) -> bool:
    entry = last_of(moment, given["node"], ev.Admitted)
    return entry is not None and getattr(entry.event, "floor", 0) == given["last"]


@confirms("has the history")
def _has_the_history(moment: TracePrefix, given: SentenceFields) -> bool:
    entry = last_of(moment, given["node"], ev.Admitted)
    return entry is not None and history_of(moment, entry.node, entry.seq) >= given["last"]


@confirms("below the floor")
def _below_the_floor(moment: TracePrefix, given: SentenceFields) -> bool:
    entry = last_of(moment, given["node"], ev.Admitted)
    return entry is not None and getattr(entry.event, "floor", 0) >= given["instance"]


@confirms("fresh rounds")
def _fresh_rounds(moment: TracePrefix, given: SentenceFields) -> bool:
    entry = last_of(moment, given["node"], ev.Admitted)
    assert entry is not None
    assert isinstance(entry.event, ev.Admitted)
    later = [e for e, _ in moment.end.all(ev.NewDisk) if e.node == entry.node and e.seq > entry.seq]
    return all(
        prepared.number.round > entry.event.number.round
        for claim, prepared in moment.end.all(ev.Prepared)
        if claim.node == entry.node
        and entry.seq < claim.seq
        and not later
        and moment.on_disk(entry)
    )


# --- what several of them ask ----------------------------------------------------------------


def primaries(moment: TracePrefix) -> list[str]:
    """Return the leaders that are up and believe that they lead."""
    return [name for name in up(moment, moment.header.leaders) if leads_since(moment, name)]


def sent[M](moment: TracePrefix, kind: type[M]) -> list[tuple[str, str, M]]:
    """Return (sender, receiver, message) of the messages of one kind."""
    return [(e.node, it.to, it.body) for e, it in moment.all(ev.Sent) if isinstance(it.body, kind)]


def is_wiped(moment: TracePrefix, node: str) -> bool:
    """Return whether `node` has been down since it lost its disk."""
    last = last_of(moment, node, ev.Crashed, ev.Restarted)
    return last is not None and getattr(last.event, "kind", "") == "wipe"


def has_lost_disk(moment: TracePrefix, node: str) -> bool:
    """Return whether `node` has no disk that counts."""
    return is_wiped(moment, node) or moment.is_joining(node)


def is_never_admitted(moment: TracePrefix, node: str) -> bool:
    """Return whether the rest of the run has no admission of `node`."""
    return all(e.node != node or e.seq <= moment.last for e, _ in moment.end.all(ev.Admitted))


def history_of(moment: TracePrefix, leader: str, before: float = math.inf) -> int:
    """Return the last instance that `leader` had applied or installed before that entry."""
    reached = [(e, it.instance) for e, it in moment.all(ev.Applied)]
    reached += [(e, it.applied) for e, it in moment.all(ev.Restarted)]
    reached += [(e, it.applied) for e, it in moment.all(ev.SnapshotMade) if it.kind == "installed"]
    own = [(e.seq, last) for e, last in reached if e.node == leader and e.seq < before]
    return max(own, default=(0, 0))[1]


def snapshot_of(moment: TracePrefix, leader: str) -> int:
    """Return the last instance in a snapshot that `leader` has made on its present disk."""
    wipes = [e.seq for e, it in moment.all(ev.Crashed) if (e.node, it.kind) == (leader, "wipe")]
    made = moment.all(ev.SnapshotMade)
    since = max(wipes, default=0)
    return max((it.applied for e, it in made if e.node == leader and e.seq > since), default=0)
