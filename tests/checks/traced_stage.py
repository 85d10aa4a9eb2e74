"""The role tests' `Stage`, extended to record a trace as a real driver would."""

from typing import Any

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import (
    Crashed,
    Delivered,
    Entry,
    Event,
    Failed,
    Header,
    Recovered,
    Restarted,
    Sent,
    Synced,
)
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Envelope
from tests.roles.stage import Stage


class TracedStage(Stage):
    """A stage whose `entries` are what a cluster would have recorded."""

    def __init__(self, acceptors: int = 3, leaders: int = 2, **options: Any) -> None:
        self.entries: list[Entry] = []
        self.now = 0.0
        super().__init__(acceptors, leaders, **options)
        quorum = (self.quorums.phase1, self.quorums.phase2)
        mode = "classic" if options.get("classic") else "multi"
        header = Header(tuple(self.acceptors), tuple(self.leaders), quorum, mode, 0, {})
        self.entries.insert(0, Entry(0, 0.0, "cluster", header))

    def deliver_envelope(self, envelope: Envelope) -> None:
        """Deliver one message now."""
        if envelope.to not in self.failed and envelope.sender not in self.failed:
            self._emit(envelope.to, Delivered(envelope.id, envelope.sender))
        super().deliver_envelope(envelope)

    def fail(self, name: str) -> None:
        """Stop a node's timers, and drop messages to and from it."""
        self._emit(name, Failed())
        super().fail(name)

    def recover(self, name: str) -> None:
        """Resume a failed node."""
        self._emit(name, Recovered())
        super().recover(name)

    def restart(self, name: str, forget: bool = False) -> None:
        """Restart a node from its records, or with no state if `forget` is set."""
        self._emit(name, Crashed("wipe" if forget else "crash", "its memory"))
        super().restart(name, forget)

    def _apply_effects(self, name: str, effects: Effects) -> None:
        self._emit_restart(name)
        for event in effects.events:
            self._emit(name, event)
        if effects.records:
            self._emit(name, Synced(effects.mark, len(effects.records), 0))
        before = len(self.in_flight)
        super()._apply_effects(name, effects)
        sent = zip(self.in_flight[before:], effects.messages, strict=True)
        for envelope, outgoing in sent:
            self._emit(name, Sent(envelope.id, envelope.to, envelope.message, outgoing.after))

    def _emit_restart(self, name: str) -> None:
        """Emit `Restarted` with the recovered state, if the node has just crashed."""
        last = next((e.event for e in reversed(self.entries) if e.node == name), None)
        if not isinstance(last, Crashed):
            return
        role = self.roles[name]
        mark = len(self.records[name])
        if isinstance(role, PaxosAcceptor):
            self._emit(name, Restarted(role.highest, role.votes, 0, mark))
        elif isinstance(role, PaxosLeader):
            self._emit(name, Restarted(None, 0, role.log.applied_up_to, mark))

    def _emit(self, node: str, event: Event) -> None:
        self.entries.append(Entry(len(self.entries) + 1, self.now, node, event))
