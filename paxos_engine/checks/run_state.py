"""The state of a run that lies outside its nodes, computed from the trace."""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Any, Final, NamedTuple

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.events import (
    BY_USER,
    Delivered,
    Duplicated,
    Entry,
    FaultsChanged,
    Header,
    Lost,
    Sent,
    WrittenOff,
)
from paxos_engine.roles.messages import Accept, Accepts, Envelope

MAX_IN_FLIGHT: Final = 20_000
"""Beyond this, the older half counts as lost. A full socket drops messages without naming them."""


@dataclass(slots=True)
class NetworkState:
    """The messages in flight, the fault plan and the written-off leaders."""

    faults: dict[str, Any] = field(default_factory=dict)
    written_off: tuple[str, ...] = ()
    last_accept: int = 0  # the `seq` at which the latest accept was sent; 0 after a user's loss
    _sent: dict[str, Entry] = field(default_factory=dict)
    _extra_copies: dict[str, int] = field(default_factory=dict)

    def copy(self) -> NetworkState:
        """Return an independent copy."""
        return replace(self, _sent=self._sent.copy(), _extra_copies=self._extra_copies.copy())

    def in_flight(self) -> list[Envelope]:
        """Return the messages in flight, oldest first, with one item for each copy."""
        return [
            Envelope(message_id, entry.node, entry.event.to, entry.event.body)
            for message_id, entry in self._sent.items()
            if isinstance(entry.event, Sent)
            for _ in range(1 + self._extra_copies.get(message_id, 0))
        ]

    def observe_all(self, entries: Iterable[Entry]) -> None:
        """Apply trace entries. This is a hot path, so it avoids the slower `match` statement."""
        sent = self._sent
        copies = self._extra_copies
        for entry in entries:
            event: Any = entry.event
            kind = type(event)
            if kind not in _WATCHED:
                continue
            if kind is Sent:
                sent[event.message] = entry
                if type(event.body) in (Accept, Accepts):
                    self.last_accept = entry.seq
                if len(sent) > MAX_IN_FLIGHT:
                    self._drop_older_half()
            elif kind is Delivered and not copies:
                sent.pop(event.message, None)
            elif kind is Delivered or kind is Lost:
                self._end_copy(event)
            elif kind is Duplicated:
                if event.message in sent:
                    copies[event.message] = copies.get(event.message, 0) + 1
            elif kind is WrittenOff:
                self.written_off = event.leaders
            else:
                self.faults = event.faults if kind is Header else event.plan

    def _end_copy(self, event: Delivered | Lost) -> None:
        if isinstance(event, Lost) and event.reason == BY_USER:
            self.last_accept = 0  # a lab that went back there would undo the loss
        extra = self._extra_copies.pop(event.message, 0)
        if not extra:
            self._sent.pop(event.message, None)
        elif extra > 1:
            self._extra_copies[event.message] = extra - 1

    def _drop_older_half(self) -> None:
        for message_id in list(self._sent)[: MAX_IN_FLIGHT // 2]:
            del self._sent[message_id]
            self._extra_copies.pop(message_id, None)


_WATCHED: Final = frozenset({Sent, Delivered, Lost, Duplicated, WrittenOff, Header, FaultsChanged})


class RunState(NamedTuple):
    """A checker and a network state that have seen the same entries."""

    checker: SafetyChecker
    network: NetworkState

    def copy(self) -> RunState:
        """Return an independent copy."""
        return RunState(self.checker.copy(), self.network.copy())
