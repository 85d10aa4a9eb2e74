"""Oracle checks for sentences about a waiting command.

Reachability comes from the faults that the network's own fault plan gives to a datagram.
"""

import re
from collections.abc import Iterable
from functools import partial

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.roles import events as ev
from paxos_engine.why.sentences.waits import CAUSES, SENTENCES
from tests.why.oracle_commands import is_preparing
from tests.why.oracle_deeds import MEDDLING, is_true_of_messages
from tests.why.oracle_instances import SENTENCE_CHECKS, SentenceFields, confirms
from tests.why.oracle_nodes import last_applied, last_of, leads_since
from tests.why.trace_prefix import TracePrefix

DUEL_WINDOW = 3.0
"""Seconds for which leaders may outbid each other in one duel."""

# --- nodes that are away ---------------------------------------------------------------------


@confirms("few acceptors")
def _few_acceptors(moment: TracePrefix, given: SentenceFields) -> bool:
    count = len(taking_part(moment, moment.header.acceptors))
    total = len(moment.header.acceptors)
    needs = {required_quorum(moment, leader) for leader in moment.header.leaders}
    stated = (given["count"], given["total"]) == (count, total) and given["needed"] in needs
    return stated and count < given["needed"]


@confirms("no leader")
def _no_leader(moment: TracePrefix, given: SentenceFields) -> bool:
    return not up(moment, moment.header.leaders)


@confirms("away")
def _away(moment: TracePrefix, given: SentenceFields) -> bool:
    if given["standing"] == "joining":
        return all(moment.is_up(name) and moment.is_joining(name) for name in given["nodes"])
    words = {"crash": "crashed", "wipe": "wiped", "power cut": "power cut"}
    found = []
    for name in given["nodes"]:
        last = last_of(moment, name, ev.Failed, ev.Paused, ev.Crashed)
        kind = getattr(last.event, "kind", "") if last else ""
        stands = last.event.name if last and not isinstance(last.event, ev.Crashed) else ""
        found.append(stands or words.get(kind, "broken"))
    return not up(moment, given["nodes"]) and set(found) == {given["standing"]}


@confirms("reaches")
def _reaches(moment: TracePrefix, given: SentenceFields) -> bool:
    return set(given["acceptors"]) == set(answering(moment, given["leader"]))


# --- what is kept, and what is lost ----------------------------------------------------------


@confirms("full logs")
def _full_logs(moment: TracePrefix, given: SentenceFields) -> bool:
    return logs_are_full(moment, given) and not up(moment, given["leaders"])


@confirms("full for now")
def _full_for_now(moment: TracePrefix, given: SentenceFields) -> bool:
    return logs_are_full(moment, given) and up(moment, given["leaders"]) == list(given["leaders"])


@confirms("full and cut off")
def _full_and_cut_off(moment: TracePrefix, given: SentenceFields) -> bool:
    others = set(up(moment, moment.header.leaders)) - set(given["leaders"])
    joined = any(
        are_connected(moment, name, other) for name in given["leaders"] for other in others
    )
    return _full_for_now(moment, given) and not joined


@confirms("one may have")
def _only_one_has(moment: TracePrefix, given: SentenceFields) -> bool:
    is_away = not moment.is_up(given["leader"])
    return (
        is_away
        and has_history(moment, given["leader"], given["last"])
        and _nobody_has(moment, given)
    )


@confirms("out of reach")
def _out_of_reach(moment: TracePrefix, given: SentenceFields) -> bool:
    leaders = up(moment, moment.header.leaders)
    able = [name for name in leaders if can_lead(moment, name)]
    having = [name for name in leaders if has_history(moment, name, given["last"])]
    joined = any(are_connected(moment, name, other) for name in able for other in having)
    return given["leader"] in having and not joined and _is_dropped(moment, given)


@confirms("lost")
def _lost(moment: TracePrefix, given: SentenceFields) -> bool:
    return _nobody_has(moment, given) and all(
        is_gone(moment, name) or not has_history(moment, name, given["last"])
        for name in moment.header.leaders
    )


# --- a gap -----------------------------------------------------------------------------------


@confirms("open gap", "unknown gap")
def _gap(moment: TracePrefix, given: SentenceFields) -> bool:
    instance = given["instance"]
    leader = given["leader"]
    learned = [entry.node for entry, _ in moment.about(ev.Learned, instance)]
    votes = {vote.instance for _, vote in moment.all(ev.AcceptedValue)}
    later = any(moment.values(at) for at in votes if at > instance)
    is_next = last_applied(moment, leader) == instance - 1 and leader not in learned
    return is_next and later and leads_since(moment, leader) is not None


# --- the network, and disks ------------------------------------------------------------------


@confirms("cut off")
def _cut_off(moment: TracePrefix, given: SentenceFields) -> bool:
    able = [name for name in up(moment, moment.header.leaders) if can_lead(moment, name)]
    return not able and _reaches_few(moment, given)


@confirms("client alone")
def _client_alone(moment: TracePrefix, given: SentenceFields) -> bool:
    leaders = up(moment, moment.header.leaders)
    return bool(leaders) and not any(
        are_connected(moment, given["client"], name) for name in leaders
    )


@confirms("client astray")
def _client_astray(moment: TracePrefix, given: SentenceFields) -> bool:
    client = given["client"]
    leader = given["leader"]
    joined = [n for n in up(moment, moment.header.leaders) if are_connected(moment, client, n)]
    return list(given["leaders"]) == joined and not is_served(moment, client, leader)


@confirms("slow disks")
def _slow_disks(moment: TracePrefix, given: SentenceFields) -> bool:
    takes = [sync_delay(moment, name) for name in given["nodes"]]
    return min(takes) > 0 and f"{max(takes):g} s" == given["seconds"]


@confirms("narrow links")
def _narrow_links(moment: TracePrefix, given: SentenceFields) -> bool:
    has_queued = any(event.by == "queue" for _, event in moment.all(ev.Delayed))
    return (
        has_queued
        and FaultPlan.from_dict(moment.faults).rules.bandwidth.describe() == given["rate"]
    )


@confirms("help: widen")
def _help_widen(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(moment.faults.get("bandwidth"))


@confirms("client down")
def _client_down(moment: TracePrefix, given: SentenceFields) -> bool:
    return not moment.is_up(given["client"])


@confirms("whole cause")
def _whole_cause(moment: TracePrefix, given: SentenceFields) -> bool:
    """Check that each named fault is in force. `tests/trace/causes/` judges whether it matters."""
    text = given["faults"]
    absent = re.findall(r"((?:[ALC]\d+ )+)(?:is|are) (?:down|paused|wiped)", text)
    servers = (*moment.header.leaders, *moment.header.acceptors)
    in_force = {
        "cut off": moment.faults.get("groups"),
        "(is|are) cut(?! off)": moment.faults.get("cuts"),
        "slow": any(sync_delay(moment, name) for name in servers),
        "network": any(link["loss"] or link["delay"] for link in links(moment)),
        "limited": moment.faults.get("bandwidth"),
    }
    are_absent = not taking_part(moment, "".join(absent).split())
    return are_absent and all(in_force[words] for words in in_force if re.search(words, text))


@confirms("lossy")
def _lossy(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["percent"] in [round(100 * link["loss"]) for link in links(moment)]


@confirms("unreliable")
def _unreliable(moment: TracePrefix, given: SentenceFields) -> bool:
    rates = [(round(100 * it["loss"]), round(100 * it.get("duplicate", 0))) for it in links(moment)]
    return (given["percent"], given["duplicated"]) in rates


@confirms("network totals")
def _network_totals(moment: TracePrefix, given: SentenceFields) -> bool:
    goes_down = (ev.Failed, ev.Paused, ev.Crashed)
    kinds = (*goes_down, ev.Recovered, ev.Resumed, ev.Restarted, ev.Lost)
    steps = [found for kind in kinds for found in moment.all(kind)]
    is_down = {}
    losses = 0
    for entry, event in sorted(steps, key=lambda found: found[0].seq):
        if not isinstance(event, ev.Lost):
            is_down[entry.node] = isinstance(event, goes_down)
        elif event.reason not in ("failed", "paused", "crashed", "broken"):
            losses += not is_down.get(entry.node)
    counts = {
        "delays": len(moment.all(ev.Delayed)),
        "duplicates": len(moment.all(ev.Duplicated)),
        "losses": losses,
    }
    return all(given[name].startswith(f"{count:,} ") for name, count in counts.items())


@confirms("slow network")
def _slow_network(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["seconds"] in [f"{link['delay']:g} s" for link in links(moment)]


# --- leading ---------------------------------------------------------------------------------


@confirms("duel")
def _duel(moment: TracePrefix, given: SentenceFields) -> bool:
    asked = [
        (entry, event.number.round)
        for entry, event in moment.all(ev.Prepared)
        if event.to_instance is None and entry.t > moment.now - DUEL_WINDOW
        if given["first"] <= event.number.round <= given["last"]
    ]
    (first, low) = asked[0]
    (last, high) = asked[-1]
    stated = (given["first"], given["last"], given["seconds"])
    names = {entry.node for entry, _ in asked} == set(given["leaders"])
    return names and stated == (low, high, f"{last.t - first.t:.1f} s") and high > low + 3


@confirms("claim")
def _claim(moment: TracePrefix, given: SentenceFields) -> bool:
    return is_preparing(moment, given) and not leading(moment)


@confirms("nobody yet")
def _nobody_yet(moment: TracePrefix, given: SentenceFields) -> bool:
    return not moment.all(ev.BecamePrimary)


@confirms("leader gone")
def _leader_gone(moment: TracePrefix, given: SentenceFields) -> bool:
    led = given["leader"] in [entry.node for entry, _ in moment.all(ev.BecamePrimary)]
    leads = leads_since(moment, given["leader"]) is not None and moment.is_up(given["leader"])
    return led and not leads and not leading(moment)


@confirms("leader cut off")
def _leader_cut_off(moment: TracePrefix, given: SentenceFields) -> bool:
    leads = leads_since(moment, given["leader"]) is not None and moment.is_up(given["leader"])
    return leads and _reaches_few(moment, given) and not leading(moment)


@confirms("hindered")
def _hindered(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(MEDDLING.search(given["deeds"])) and is_true_of_messages(moment, given["deeds"])


@confirms("waited because")
def _waited_because(moment: TracePrefix, given: SentenceFields) -> bool:
    """Check that each named fault has occurred. `tests/trace/causes/` judges whether it matters."""
    text = given["faults"]
    absent = re.findall(r"((?:[ALC]\d+ )+)(?:was|were) (?:down|paused|wiped)", text)
    were_absent = all(
        last_of(moment, name, ev.Failed, ev.Paused, ev.Crashed, ev.NewDisk)
        for name in "".join(absent).split()
    )
    plans = [moment.header.faults, *(event.plan for _, event in moment.all(ev.FaultsChanged))]
    rules = [FaultPlan.from_dict(plan).rules for plan in plans if plan]
    occurred = {
        "cut": any(it.is_partitioned for it in rules),
        "disks? .*slow": any(it.disk_delay or it.disk_delays for it in rules),
        "network": any(it.has_adversary for it in rules),
        "limited": any(it.bandwidth for it in rules),
    }
    have_occurred = all(occurred[words] for words in occurred if re.search(words, text))
    return were_absent and have_occurred and is_true_of_messages(moment, text)


@confirms("goes on")
def _goes_on(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(is_served(moment, given["client"], leader) for leader in leading(moment))


# --- what helps ------------------------------------------------------------------------------


@confirms("help: recover", "help: write off")
def _help_recover(moment: TracePrefix, given: SentenceFields) -> bool:
    names = given["nodes"]
    return bool(names) and not up(moment, names)


@confirms("help: resume")
def _help_resume(moment: TracePrefix, given: SentenceFields) -> bool:
    last = [last_of(moment, name, ev.Failed, ev.Paused, ev.Crashed) for name in given["nodes"]]
    paused = all(entry is not None and isinstance(entry.event, ev.Paused) for entry in last)
    return paused and _help_recover(moment, given)


@confirms("help: heal")
def _help_heal(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(moment.faults.get("groups") or moment.faults.get("cuts"))


@confirms("help: calm")
def _help_calm(moment: TracePrefix, given: SentenceFields) -> bool:
    return any(link["loss"] or link["delay"] for link in links(moment))


@confirms("help: fast disks")
def _help_fast_disks(moment: TracePrefix, given: SentenceFields) -> bool:
    names = given["nodes"] or (*moment.header.leaders, *moment.header.acceptors)
    return any(sync_delay(moment, name) > 0 for name in names)


@confirms("help: fill gaps")
def _help_fill_gaps(moment: TracePrefix, given: SentenceFields) -> bool:
    return bool(leading(moment))


@confirms("help: fail")
def _help_fail(moment: TracePrefix, given: SentenceFields) -> bool:
    return up(moment, given["nodes"]) == list(given["nodes"])


@confirms("help: wait")
def _help_wait(moment: TracePrefix, given: SentenceFields) -> bool:
    """Return whether some leader can become primary, now or soon."""
    return any(can_lead(moment, name) for name in up(moment, moment.header.leaders))


@confirms("no help")
def _no_help(moment: TracePrefix, given: SentenceFields) -> bool:
    nodes = (*moment.header.leaders, *moment.header.acceptors)
    return any(is_gone(moment, name) or moment.is_joining(name) for name in nodes)


# --- what several of them ask ----------------------------------------------------------------


def up(moment: TracePrefix, names: Iterable[str]) -> list[str]:
    """Return those of some nodes that are up."""
    return [name for name in names if moment.is_up(name)]


def taking_part(moment: TracePrefix, names: Iterable[str]) -> list[str]:
    """Return those of some nodes that are up, and have a disk that counts."""
    return [name for name in up(moment, names) if not moment.is_joining(name)]


def can_send(moment: TracePrefix, sender: str, to: str) -> bool:
    """Return whether any datagram can get from `sender` to `to`."""
    if not moment.faults:
        return True
    return FaultPlan.from_dict(moment.faults).fate(sender, to).lost not in ("cut", "partition")


def are_connected(moment: TracePrefix, one: str, other: str) -> bool:
    """Return whether two nodes can reach each other."""
    return one == other or (can_send(moment, one, other) and can_send(moment, other, one))


def answering(moment: TracePrefix, leader: str) -> list[str]:
    """Return the acceptors that can answer a leader."""
    acceptors = taking_part(moment, moment.header.acceptors)
    return [name for name in acceptors if are_connected(moment, leader, name)]


def required_quorum(moment: TracePrefix, leader: str) -> int:
    """Return how many acceptors a leader needs: fewer may do once it leads."""
    leads = leads_since(moment, leader) is not None and moment.is_up(leader)
    return moment.header.quorum[1] if leads else max(moment.header.quorum)


def can_lead(moment: TracePrefix, leader: str) -> bool:
    """Say whether enough acceptors can answer a leader."""
    is_enough = len(answering(moment, leader)) >= required_quorum(moment, leader)
    return is_enough and not moment.is_joining(leader)


def leading(moment: TracePrefix) -> list[str]:
    """Return the primaries that can get a value chosen."""
    leaders = up(moment, moment.header.leaders)
    return [n for n in leaders if leads_since(moment, n) is not None and can_lead(moment, n)]


def is_served(moment: TracePrefix, client: str, leader: str) -> bool:
    """Return whether the client's request can reach `leader`, and a reply the client.

    Whoever knows what is chosen can answer: by the votes, or from another leader.
    """
    leaders = up(moment, moment.header.leaders)
    asked = [name for name in leaders if can_send(moment, client, name)]
    knowing = [leader]
    for name in leaders:
        votes = [a for a in up(moment, moment.header.acceptors) if can_send(moment, a, name)]
        if can_send(moment, leader, name) and len(votes) >= moment.header.quorum[1]:
            knowing.append(name)
    for _ in leaders:
        knowing += [n for n in leaders if any(are_connected(moment, n, other) for other in knowing)]
    gets_there = any(name == leader or can_send(moment, name, leader) for name in asked)
    return gets_there and any(are_connected(moment, client, name) for name in knowing)


def logs_are_full(moment: TracePrefix, given: SentenceFields) -> bool:
    """Return whether a log is over its limit and most leaders lack a newer snapshot."""
    leaders = [name for name in moment.header.leaders if name not in written_off(moment)]
    taken = {name: snapshot_of(moment, name) for name in leaders}
    have = [name for name in leaders if taken[name] == max(taken.values())]
    kept = [
        last_applied(moment, name) - compacted_through(moment, name)
        for name in moment.header.leaders
    ]
    lag = all(taken[name] < max(taken.values()) for name in given["leaders"])
    return lag and 2 * len(have) <= len(leaders) and max(kept) > moment.header.retain


def written_off(moment: TracePrefix) -> tuple[str, ...]:
    """Return the leaders whose snapshots nobody waits for."""
    observed = [event.leaders for _, event in moment.all(ev.WrittenOff)]
    return observed[-1] if observed else ()


def snapshot_of(moment: TracePrefix, leader: str) -> int:
    """Return the last instance in the latest snapshot of `leader`."""
    made = [event.applied for e, event in moment.all(ev.SnapshotMade) if e.node == leader]
    return max(made, default=0)


def compacted_through(moment: TracePrefix, node: str) -> int:
    """Return the last instance that `node` has compacted."""
    dropped = [event.up_to for entry, event in moment.all(ev.Dropped) if entry.node == node]
    return max(dropped, default=0)


def has_history(moment: TracePrefix, leader: str, last: int) -> bool:
    """Return whether `leader` has the history up to instance `last`."""
    return last_applied(moment, leader) >= last


def is_gone(moment: TracePrefix, node: str) -> bool:
    """Return whether `node` is permanently down: it lost its disk, or broke."""
    last = last_of(moment, node, ev.Crashed)
    kind = getattr(last.event, "kind", "") if last is not None else "crash"
    return not moment.is_up(node) and kind not in ("crash", "power cut")


def sync_delay(moment: TracePrefix, node: str) -> float:
    """Return how long a sync of a node takes."""
    return FaultPlan.from_dict(moment.faults).disk_delay_of(node) if moment.faults else 0.0


def links(moment: TracePrefix) -> list[dict[str, float]]:
    """Return the faults of all links: the usual ones, and those of single links."""
    plan = moment.faults
    stated = [plan["everywhere"], *plan["links"].values()] if plan else []
    return [{"loss": 0.0, "delay": 0.0, **link} for link in stated]


def _reaches_few(moment: TracePrefix, given: SentenceFields) -> bool:
    count = len(answering(moment, given["leader"]))
    total = len(moment.header.acceptors)
    stated = (given["count"], given["total"], given["needed"])
    return (
        stated == (count, total, required_quorum(moment, given["leader"]))
        and count < given["needed"]
    )


def _is_dropped(moment: TracePrefix, given: SentenceFields) -> bool:
    return given["last"] == max(compacted_through(moment, name) for name in moment.header.acceptors)


def _nobody_has(moment: TracePrefix, given: SentenceFields) -> bool:
    leaders = up(moment, moment.header.leaders)
    return _is_dropped(moment, given) and not any(
        has_history(moment, n, given["last"]) for n in leaders
    )


def _held_earlier(kind: str, moment: TracePrefix, given: SentenceFields) -> bool:
    earlier = (TracePrefix(moment.entries[:end]) for end in range(len(moment.entries), 0, -1))
    return any(SENTENCE_CHECKS[kind](then, given) for then in earlier)


for _kind in CAUSES:
    if f"past {_kind}" in SENTENCES:
        confirms(f"past {_kind}")(partial(_held_earlier, _kind))
