"""Write-ahead rule: a response is sent only after its WAL record is written and fsynced.

("Paxos Made Simple", 2.5: an acceptor records its intended response in stable storage before
actually sending the response.)
"""

from typing import Final

from paxos_engine.checks.acceptor_state import WIPE, AcceptorTracker, TrackedAcceptor
from paxos_engine.checks.base import MAX_INTERVAL_LENGTH, Invariant, InvariantCheck, violated
from paxos_engine.roles.events import Crashed, Entry, Restarted, Sent, Synced, Violation
from paxos_engine.roles.messages import Accepted, Promise
from paxos_engine.trace.value_text import format_instance_range

DURABLE_FIRST: Final = "a record is durable before its answer leaves"
RECORDED: Final = "an answer rests on a record"


class WriteAheadCheck(InvariantCheck):
    """Checks that the records that a message depends on are durable when it is sent.

    Args:
        acceptors: the acceptors' state, which must observe each entry before this check.
    """

    watches = (Sent, Synced, Crashed, Restarted)
    needs_messages = True
    rules = (
        Invariant(
            DURABLE_FIRST,
            '"Paxos Made Simple", 2.5',
            "No message leaves a node before everything that it depends on is durable there: a"
            " crash must not take back what others have heard.",
        ),
        Invariant(
            RECORDED,
            '"Paxos Made Simple", 2.5',
            "An acceptor sends a promise or a vote only if it has written a record of it, and the"
            " message waits for that record to reach the disk.",
        ),
    )

    def __init__(self, acceptors: AcceptorTracker) -> None:
        self._acceptors = acceptors
        self._synced: dict[str, int] = {}  # node -> highest synced mark

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Sent:
            if event.after and event.after > self._synced.get(entry.node, 0):
                synced = self._synced.get(entry.node, 0)
                fields = {"to": event.to, "after": event.after, "synced": synced}
                return violated(entry, DURABLE_FIRST, "sent before sync", **fields)
            body = event.body
            if type(body) is Accepted:
                return self._check_accepted(entry, event, body)
            if type(body) is Promise:
                return self._check_promise(entry, event, body)
        elif type(event) is Synced or type(event) is Restarted:
            self._synced[entry.node] = event.mark
        elif type(event) is Crashed and event.kind == WIPE:
            self._synced[entry.node] = 0
        return None

    def _check_accepted(self, entry: Entry, event: Sent, body: Accepted) -> Violation | None:
        state = self._acceptors.state_of(entry.node) or TrackedAcceptor()
        for low, high in body.intervals:
            last = min(high, low + MAX_INTERVAL_LENGTH)
            if state.votes.covers(low, last, body.number, event.after):
                continue
            for instance in range(low, last + 1):  # a vote may be superseded or compacted
                vote = state.vote(instance, body.number)
                if state.may_have_voted(instance) if vote is None else vote.mark <= event.after:
                    continue
                fields = {"number": body.number, "instance": instance, "after": event.after}
                if vote is None:
                    return violated(entry, RECORDED, "vote unrecorded", **fields)
                kind = "vote mark too low"
                return violated(entry, RECORDED, kind, vote.seq, mark=vote.mark, **fields)
        return None

    def _check_promise(self, entry: Entry, event: Sent, body: Promise) -> Violation | None:
        state = self._acceptors.state_of(entry.node) or TrackedAcceptor()
        record = state.promise(body.number, body.first, body.last)
        if state.may_have_promised if record is None else record.mark <= event.after:
            return None
        instances = format_instance_range(body.first, body.last)
        fields = {"number": body.number, "instances": instances, "after": event.after}
        if record is None:
            return violated(entry, RECORDED, "promise unrecorded", **fields)
        kind = "promise mark too low"
        return violated(entry, RECORDED, kind, record.seq, mark=record.mark, **fields)
