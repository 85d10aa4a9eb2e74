"""For each field of each event and message: how a change of it is a lie, or why it is harmless.

A field that is in neither table fails a test, so a new one has to be checked or explained.
"""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accepted, Promise, Replies, Reply
from tests.checks.field_changes import FAR, changed

Trace = Sequence[ev.Entry]


def always(*_: object) -> bool:
    return True


class Lie(NamedTuple):
    """How to change a field, in the entries in which the result cannot be another correct run."""

    when: Callable[[Trace, ev.Entry], Any] = always
    change: Callable[..., Any] = changed


def events_of(trace: Trace, kind: type) -> list[tuple[str, Any]]:
    return [(entry.node, entry.event) for entry in trace if type(entry.event) is kind]


# --- which entries the rest of a run relies on -----------------------------------------------


def is_delivered(trace: Trace, sent: ev.Entry) -> bool:
    return any(event.message == sent.event.message for _, event in events_of(trace, ev.Delivered))


def is_first_record_of_an_answer(trace: Trace, entry: ev.Entry) -> bool:
    """Return whether an acceptor has sent an answer that rests on this record and no other."""
    if sum(event.mark == entry.event.mark for event in records_of(trace, entry.node)) > 1:
        return False
    kind = Promise if type(entry.event) is ev.Promised else Accepted
    return any(
        (node, event.after, event.body.number) == (entry.node, entry.event.mark, entry.event.number)
        for node, event in events_of(trace, ev.Sent)
        if type(event.body) is kind
    )


def records_of(trace: Trace, acceptor: str) -> list[Any]:
    records = events_of(trace, ev.Promised) + events_of(trace, ev.AcceptedValue)
    return [event for node, event in records if node == acceptor]


def is_first_promise(trace: Trace, entry: ev.Entry) -> bool:
    """Return whether no earlier promise of the number can stand in for this one."""
    first = next(it for it in records_of(trace, entry.node) if it.number == entry.event.number)
    return first is entry.event and is_first_record_of_an_answer(trace, entry)


def is_awaited(trace: Trace, synced: ev.Entry) -> bool:
    """Return whether the node's next event is a message that has waited for this sync."""
    later = (it.event for it in trace if it.seq > synced.seq and it.node == synced.node)
    following = next(later, None)
    return type(following) is ev.Sent and following.after == synced.event.mark


def is_applied_by_others(trace: Trace, entry: ev.Entry) -> bool:
    return any(
        node != entry.node and event.instance == entry.event.instance and not event.more
        for node, event in events_of(trace, ev.Applied)
    )


def takes_effect(trace: Trace, entry: ev.Entry) -> bool:
    return entry.event.took_effect and is_applied_by_others(trace, entry)


def ends_shared_instance(trace: Trace, entry: ev.Entry) -> bool:
    return not entry.event.more and is_applied_by_others(trace, entry)


def is_answered(trace: Trace, entry: ev.Entry) -> bool:
    command = (entry.event.client, entry.event.sequence)
    return any((it.client, it.sequence) == command for _, it in events_of(trace, ev.Answered))


def replies_in(sent: ev.Sent) -> tuple[Reply, ...]:
    if type(sent.body) is Replies:
        return sent.body.replies
    return (sent.body,) if type(sent.body) is Reply else ()


def has_the_only_replies(trace: Trace, entry: ev.Entry) -> bool:
    """Return whether the commands in a message are answered, and no other message names them."""
    others = {
        reply
        for _, event in events_of(trace, ev.Sent)
        if event is not entry.event
        for reply in replies_in(event)
    }
    answered = {(it.client, it.sequence) for _, it in events_of(trace, ev.Answered)}
    return all(
        reply not in others and (reply.client, reply.sequence) in answered
        for reply in replies_in(entry.event)
    )


def is_replaced_acceptor(trace: Trace, entry: ev.Entry) -> bool:
    return entry.node in trace[0].event.acceptors and entry.event.floor > 0


def has_durable_records(trace: Trace, restart: ev.Entry) -> bool:
    """Return whether a node restarts with a disk that it has synced."""
    history = [it.event for it in trace if it.node == restart.node and it.seq < restart.seq]
    was_wiped = any(type(it) is ev.Crashed and it.kind == "wipe" for it in history)
    return not was_wiped and any(type(it) is ev.Synced for it in history)


# --- changes in the direction that matters ---------------------------------------------------


def to_zero(*_: object) -> int:
    return 0


def with_more_instances(intervals: Any, _: object) -> Any:
    *earlier, (low, high) = intervals
    return (*earlier, (low, high + FAR))


def with_another_value(entries: Any, rng: Any) -> Any:
    *earlier, (number, value) = entries
    return (*earlier, (number, changed(value, rng)))


def with_another_result(replies: Any, rng: Any) -> Any:
    *earlier, last = replies
    return (*earlier, Reply(last.client, last.sequence, last.instance, changed(last.result, rng)))


def with_another_text(command: Any, rng: Any) -> Any:
    return type(command)(command.client, command.sequence, changed(command.value, rng))


def lies(*fields: str, **options: Any) -> dict[str, Lie]:
    return dict.fromkeys(fields, Lie(**options))


LIES: dict[str, dict[str, Lie]] = {
    "delivered": lies("node", "message", "from_"),
    "sent": lies("after") | lies("node", "message", "to", when=is_delivered),
    "prepared": lies("node"),
    "primary": lies("node"),
    "promised": (
        lies("reported", "compacted")
        | lies("node", "number", "from_instance", "mark", when=is_first_promise)
        | lies("to_instance", when=is_first_promise, change=to_zero)
    ),
    "sent promise": (
        lies("number", "reported", "compacted")
        | lies(
            "cursor", when=lambda _, it: it.event.body.cursor > it.event.body.first, change=to_zero
        )
        | lies("covers_to", when=lambda _, it: not it.event.body.final)
        | lies("first", change=to_zero)
    ),
    "proposed": lies("node", "instance", "number", "value"),
    "sent accept": lies("number", "instance", "value"),
    "sent accepts": lies("number", "first", "values"),
    "accepted": (
        lies("instance", "number", "value")
        | lies("node", "mark", when=is_first_record_of_an_answer)
    ),
    "sent accepted": lies("number") | lies("intervals", change=with_more_instances),
    "synced": lies("node", when=is_awaited) | lies("mark", when=is_awaited, change=to_zero),
    "learned": (
        lies("instance", "value")
        | lies("voters", change=lambda voters, _: voters[:1] * len(voters))
    ),
    "sent decision": lies("number") | lies("intervals", change=with_more_instances),
    "sent catch-up-reply": (
        lies("first", when=lambda _, it: it.event.body.entries)
        | lies("entries", change=with_another_value)
    ),
    "applied": (
        lies("instance", "command")
        | lies("node", when=lambda _, it: it.event.instance > 1)
        | lies("result", "expired", "early", when=takes_effect)
        | lies("duplicate_of", when=takes_effect, change=to_zero)
        | lies("state", when=ends_shared_instance)
        | lies("more", when=lambda _, it: it.event.more)
    ),
    "snapshot": lies("applied", "state"),
    "compacted": lies("up_to"),
    "submitted": (
        lies("client", "sequence", when=is_answered)
        | lies("command", when=is_answered, change=with_another_text)
    ),
    "sent reply": lies("instance", "result", "outcome", when=has_the_only_replies),
    "sent replies": lies("replies", when=has_the_only_replies, change=with_another_result),
    "answered": lies("client", "sequence", "instance", "result"),
    "restarted": (
        lies("promised", "accepted", "applied", when=has_durable_records)
        | lies("mark", when=has_durable_records, change=to_zero)
        | lies("state", when=lambda _, it: it.event.applied)
    ),
    "admitted": lies("number") | lies("floor", when=is_replaced_acceptor, change=to_zero),
}
"""Event or message -> field -> the change to which the checker must object."""

DISPLAY = "only shown to people: no node acts on it"
PROGRESS = "decides who leads, or when something is sent, which matters only for progress"
NETWORK = "the network may lose, repeat and delay any message"
ANY_PROMISE = "an acceptor may promise or refuse anything: its promises and votes are checked"
HINT = "asks or allows the receiver to act, and that act is checked"
SCRIPT = "says what was done to the run, which a checker has to believe"
DISK = "describes the node's own disk, which only its next restart shows"

HARMLESS: dict[str, dict[str, str]] = {
    "sent": {"cause": DISPLAY},
    "delivered": {"by": DISPLAY},
    "prepared": dict.fromkeys(("number", "from_instance", "to_instance"), ANY_PROMISE)
    | {"reason": DISPLAY, "mark": DISK},
    "primary": {"number": PROGRESS, "reason": DISPLAY},
    "sent promise": {
        "last": "our acceptors have promised all later instances under that number anyway",
        "final": "a page counts only up to `covers_to`, whatever this says",
        "disks": HINT,
    },
    "proposed": {"promises": "promises that have arrived count even if they are not cited"},
    "sent accept": {"chosen_up_to": HINT},
    "sent accepts": {"chosen_up_to": HINT},
    "synced": dict.fromkeys(("records", "bytes", "disk"), DISPLAY),
    "learned": dict.fromkeys(
        ("node", "number", "source", "peer", "message"), "anybody may learn a chosen value anyhow"
    )
    | {"mark": DISK},
    "sent catch-up-reply": {"chosen_up_to": HINT, "compacted": HINT},
    "applied": {"changed": DISPLAY},
    "snapshot": dict.fromkeys(("node", "kind", "mark"), DISK) | {"bytes": DISPLAY},
    "compacted": {"node": "any node may drop what the snapshots cover"},
    "submitted": {"node": DISPLAY},
    "sent reply": dict.fromkeys(("client", "sequence"), HINT),
    "answered": {"node": DISPLAY, "seconds": DISPLAY, "outcome": "`unknown` promises nothing"},
    "restarted": {
        "node": SCRIPT,
        "disk": SCRIPT,
        "note": DISPLAY,
        "newest": "it matters only in a run that continues from disks, which has tests of its own",
    },
    "admitted": dict.fromkeys(("node", "disk", "has_history"), SCRIPT) | {"mark": DISK},
}
"""Event or message -> field -> why a change of it alone cannot make a run unsafe."""

HARMLESS_SUBJECTS = {
    DISPLAY: (
        "chosen, gap_found, gap_filled, catch_up, waiting, session, turns, violation, slow_motion,"
        " timer_set"
    ),
    PROGRESS: (
        "timer, retried, suspected, yielded, silent, heartbeat, promise_dropped,"
        " sent heartbeat-reply, sent pre-vote, sent pre-vote-reply, sent redirect,"
        " sent catch-up-request, sent snapshot-request"
    ),
    NETWORK: "lost, duplicated, delayed, refused, overflow, sent_own",
    ANY_PROMISE: "rejected, sent prepare, sent nack, sent compacted",
    HINT: (
        "sent heartbeat, sent request, sent requests, sent snapshot-chunk, sent rejoin, sent admit,"
        " sent take-snapshot"
    ),
    SCRIPT: (
        "header, failed, recovered, crashed, paused, resumed, faults_changed, written_off,"
        " new_disk, skipped"
    ),
}
"""Why -> the events and messages in which no field can make a run unsafe by itself."""
