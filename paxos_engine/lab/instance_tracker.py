"""Follows one instance through the events: what each leader has heard, and when it changed."""

from collections.abc import Iterable
from typing import Final, Literal

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accepted, Promise
from paxos_engine.roles.values import ProposalNumber, Value

Field = Literal["number", "promised", "accepted", "value"]
"""A line of the state under a node's name."""

type _Heard = dict[tuple[str, ProposalNumber], dict[str, int]]
"""(leader, number) -> acceptor -> the `seq` at which its reply first arrived."""

_MEMORY_LOSSES: Final = (ev.Crashed, ev.Restarted)


class InstanceTracker:
    """The replies that have reached each leader, and the last change of each node's state.

    Args:
        instance: the instance to follow.
        entries: the latest events of a run, in order.

    Attributes:
        promises: the complete promises that have arrived.
        votes: the votes that have arrived.
        repeated_votes: (leader, number) -> the acceptor and `seq` of each vote that came again.
        acted_at: (leader, number) -> the `seq` at which it acted on its promises.
        prepared: the numbers whose phase 1 began among the entries, so that none is missed.
        has_all_votes: whether the entries reach back to a proposal for the instance, or further.
        changed_at: (node, field) -> the `seq` of its last change.
        restarted_at: node -> the `seq` at which it last crashed or restarted.
        latest: (node, field) -> what the events last said of it.
    """

    def __init__(self, instance: int, entries: Iterable[ev.Entry]) -> None:
        self.instance = instance
        self.promises: _Heard = {}
        self.votes: _Heard = {}
        self.repeated_votes: dict[tuple[str, ProposalNumber], list[tuple[str, int]]] = {}
        self.acted_at: dict[tuple[str, ProposalNumber], int] = {}
        self.prepared: set[ProposalNumber] = set()
        self.has_all_votes = False
        self.changed_at: dict[tuple[str, Field], int] = {}
        self.restarted_at: dict[str, int] = {}
        self.latest: dict[tuple[str, Field], ProposalNumber | Value] = {}
        self._replies: dict[str, Promise | Accepted] = {}  # by message id
        self._has_learned: set[str] = set()  # these leaders count no more votes
        for entry in entries:
            event = entry.event
            if type(event) is ev.Sent:
                if isinstance(event.body, Promise | Accepted) and self._concerns(event.body):
                    self._replies[event.message] = event.body
            elif type(event) is ev.Delivered:
                if event.message in self._replies:
                    self._on_reply(entry, event.from_, self._replies[event.message])
            elif isinstance(event, _MEMORY_LOSSES):
                self._on_memory_loss(entry)
            else:
                self._on_step(entry)

    def _concerns(self, reply: Promise | Accepted) -> bool:
        if isinstance(reply, Promise):
            return reply.final and reply.last in (None, self.instance)
        return any(low <= self.instance <= high for low, high in reply.intervals)

    def _on_reply(self, entry: ev.Entry, acceptor: str, reply: Promise | Accepted) -> None:
        is_promise = isinstance(reply, Promise)
        key = entry.node, reply.number
        heard = (self.promises if is_promise else self.votes).setdefault(key, {})
        if acceptor not in heard:
            heard[acceptor] = entry.seq
        elif not is_promise and entry.node not in self._has_learned:
            self.repeated_votes.setdefault(key, []).append((acceptor, entry.seq))

    def _on_memory_loss(self, entry: ev.Entry) -> None:
        self.restarted_at[entry.node] = entry.seq
        self._has_learned.discard(entry.node)
        for heard in (self.promises, self.votes, self.repeated_votes, self.acted_at):
            for key in [key for key in heard if key[0] == entry.node]:
                del heard[key]

    def _on_step(self, entry: ev.Entry) -> None:
        event = entry.event
        if isinstance(event, ev.Header):
            self.has_all_votes = True
        elif isinstance(event, ev.Skipped):  # replies may be among the missing events
            self.prepared.clear()
            self.has_all_votes = False
        elif isinstance(event, ev.Prepared):
            self.prepared.add(event.number)
            self._set(entry, "number", event.number)
        elif isinstance(event, ev.BecamePrimary):
            self.acted_at.setdefault((entry.node, event.number), entry.seq)
        elif isinstance(event, ev.Promised):
            if event.from_instance <= self.instance <= (event.to_instance or self.instance):
                self._set(entry, "promised", event.number)
        elif isinstance(event, ev.AcceptedValue) and event.instance == self.instance:
            if not self._keeps_higher_promise(entry.node, event.number):
                self._set(entry, "promised", event.number)
            self._set(entry, "accepted", event.number)
            self._set(entry, "value", event.value)
        elif isinstance(event, ev.Proposed | ev.Learned) and event.instance == self.instance:
            self.changed_at[entry.node, "value"] = entry.seq
            if isinstance(event, ev.Proposed):
                self.has_all_votes = True
                self.acted_at.setdefault((entry.node, event.number), entry.seq)
            else:
                self._has_learned.add(entry.node)

    def _keeps_higher_promise(self, node: str, number: ProposalNumber) -> bool:
        """Return whether a vote breaks a promise that no restart can have erased."""
        promised = self.latest.get((node, "promised"))
        if not isinstance(promised, ProposalNumber) or promised <= number:
            return False
        return self.restarted_at.get(node, 0) < self.changed_at[node, "promised"]

    def _set(self, entry: ev.Entry, field: Field, value: ProposalNumber | Value) -> None:
        if self.latest.get((entry.node, field)) != value:
            self.latest[entry.node, field] = value
            self.changed_at[entry.node, field] = entry.seq
