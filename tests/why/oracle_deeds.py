"""Checks what a sentence says was done to messages on purpose."""

import re

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from tests.why.trace_prefix import TracePrefix

KINDS = {
    "requests": msg.Request | msg.Requests,
    "redirects": msg.Redirect,
    "replies": msg.Reply | msg.Replies,
    "prepares": msg.Prepare,
    "promises": msg.Promise,
    "accepts": msg.Accept | msg.Accepts,
    "votes": msg.Accepted,
    "heartbeats": msg.Heartbeat | msg.HeartbeatReply,
    "catch-up": msg.CatchUpRequest | msg.CatchUpReply | msg.SnapshotRequest | msg.SnapshotChunk,
}

MEDDLING = re.compile(
    r"(.*?) were (lost|dropped|held back|delayed|ordered) (?:by the \w+|on purpose)"
)


def is_true_of_messages(moment: TracePrefix, text: str) -> bool:
    """Return whether a message of each kind that `text` names has met the fate that it names."""
    for kinds, fate in MEDDLING.findall(text):
        if fate == "ordered":
            if not any(f"ordered {it.reason}" in text for _, it in moment.all(ev.Suspected)):
                return False
            continue
        ids = _met(moment, fate)
        bodies = [sent.body for _, sent in moment.all(ev.Sent) if sent.message in ids]
        named = [kind for word, kind in KINDS.items() if word in kinds]
        if not (named and all(any(isinstance(it, kind) for it in bodies) for kind in named)):
            return False
    return True


def _met(moment: TracePrefix, fate: str) -> set[str]:
    """Return the ids of the messages with this fate."""
    if fate in ("lost", "dropped"):
        reason = "by the user" if fate == "lost" else "drop"
        return {it.message for _, it in moment.all(ev.Lost) if it.reason == reason}
    if not moment.header.is_scripted:
        return set()
    reason = "delay" if fate == "delayed" else "hold"
    marked = {it.message for _, it in moment.all(ev.Delayed) if it.by == reason}
    if fate == "delayed":
        return marked
    ends = {
        it.message: entry.t for kind in (ev.Delivered, ev.Lost) for entry, it in moment.all(kind)
    }
    sent = moment.all(ev.Sent)  # the lab holds messages without an event
    return marked | {
        it.message for at, it in sent if ends.get(it.message, moment.now) > at.t + 0.01
    }
