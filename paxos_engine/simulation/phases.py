"""Tracks the phase of a cluster from its trace, so that coverage can count faults by phase.

The tracker has a global view: it derives chosen values from the votes, including unsynced ones.
"""

from collections.abc import Callable
from typing import Any, Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.events import Entry
from paxos_engine.roles.messages import Message, Promise
from paxos_engine.roles.values import ProposalNumber, Value

PHASES: Final = (
    "two lead",
    "phase 1",
    "known to none",
    "voting",
    "gap open",
    "none leads",
    "waiting",
    "all quiet",
)
"""The phases of a cluster, in order of priority: the first that applies is reported.

"two lead": two leaders consider themselves primary. "phase 1": a leader is collecting promises.
"known to none": a value is chosen but no leader has learned it. "voting": a value is proposed but
not chosen. "gap open": a leader has found a gap. "none leads": there is no primary. "waiting": a
command is unanswered. "all quiet": none of these.
"""


class PhaseTracker:
    """The global state of one run, updated by passing each trace entry to `observe`.

    `last_change` is the effect of the last entry: "chosen" (a decision), "lost" (too few live
    acceptors for a quorum), "back" (a quorum is live again), or empty.
    """

    def __init__(self) -> None:
        self.acceptors: tuple[str, ...] = ()
        self.quorum = (0, 0)
        self.last_change = ""
        self.leading: dict[str, str] = {}  # leader -> "preparing" or "primary"
        self.paused_states: dict[str, str] = {}  # the `leading` values of paused leaders
        self.down: set[str] = set()
        self.kinds: dict[str, type[Message]] = {}  # message -> its kind
        self.promises: dict[str, Promise] = {}
        self.last_received: dict[str, type[Message] | None] = {}  # node -> message type
        # latest vote per node
        self.votes: dict[int, dict[str, tuple[ProposalNumber, Value]]] = {}
        self.chosen: dict[int, Value] = {}
        self.proposers: dict[tuple[int, ProposalNumber], str] = {}
        self.unlearned: dict[int, str] = {}  # chosen instance -> its proposer
        self.proposed: set[int] = set()  # proposed but not chosen
        self.gaps: set[int] = set()
        self.unanswered = 0
        self._handlers: dict[type[ev.Event], Callable[[str, Any], None]] = {
            ev.Header: self._header,
            ev.Sent: self._sent,
            ev.Delivered: self._delivered,
            ev.Prepared: self._prepared,
            ev.BecamePrimary: self._primary,
            ev.Yielded: self._yielded,
            ev.Proposed: self._proposed,
            ev.AcceptedValue: self._accepted,
            ev.Learned: self._learned,
            ev.GapFound: self._gap_found,
            ev.GapFilled: self._gap_filled,
            ev.Submitted: self._submitted,
            ev.Answered: self._answered,
            ev.Failed: self._went_down,
            ev.Crashed: self._went_down,
            ev.Paused: self._paused,
            ev.Recovered: self._came_up,
            ev.Restarted: self._came_up,
            ev.Resumed: self._resumed,
        }

    def observe(self, entry: Entry) -> None:
        """Update the state with one trace entry."""
        self.last_change = ""
        handler = self._handlers.get(type(entry.event))
        if handler is not None:
            handler(entry.node, entry.event)

    @property
    def primaries(self) -> list[str]:
        """The live leaders that consider themselves primary."""
        return [leader for leader, role in self.leading.items() if role == "primary"]

    @property
    def phase(self) -> str:
        """The current phase: one of `PHASES`."""
        primaries = len(self.primaries)
        conditions = (
            primaries > 1,
            primaries < len(self.leading),
            bool(self.unlearned),
            bool(self.proposed),
            bool(self.gaps),
            not primaries,
            self.unanswered > 0,
        )
        return next(
            (phase for phase, true in zip(PHASES, conditions, strict=False) if true), PHASES[-1]
        )

    # --- the events ----------------------------------------------------------------------

    def _header(self, _: str, event: ev.Header) -> None:
        self.acceptors = event.acceptors
        self.quorum = event.quorum

    def _sent(self, _: str, event: ev.Sent) -> None:
        self.kinds[event.message] = type(event.body)
        if type(event.body) is Promise:
            self.promises[event.message] = event.body

    def _delivered(self, node: str, event: ev.Delivered) -> None:
        self.last_received[node] = self.kinds.get(event.message)

    def _prepared(self, node: str, event: ev.Prepared) -> None:
        if event.to_instance is None:
            self.leading[node] = "preparing"

    def _primary(self, node: str, _: ev.BecamePrimary) -> None:
        self.leading[node] = "primary"

    def _yielded(self, node: str, _: ev.Yielded) -> None:
        self.leading.pop(node, None)

    def _proposed(self, node: str, event: ev.Proposed) -> None:
        self.proposers[event.instance, event.number] = node
        if event.instance not in self.chosen:
            self.proposed.add(event.instance)

    def _accepted(self, node: str, event: ev.AcceptedValue) -> None:
        votes = self.votes.setdefault(event.instance, {})
        votes[node] = (event.number, event.value)
        if event.instance in self.chosen:
            return
        if sum(number == event.number for number, _ in votes.values()) >= self.quorum[1]:
            self.chosen[event.instance] = event.value
            self.unlearned[event.instance] = self.proposers.get((event.instance, event.number), "")
            self.proposed.discard(event.instance)
            self.last_change = "chosen"

    def _learned(self, _: str, event: ev.Learned) -> None:
        self.unlearned.pop(event.instance, None)

    def _gap_found(self, _: str, event: ev.GapFound) -> None:
        self.gaps.add(event.instance)

    def _gap_filled(self, _: str, event: ev.GapFilled) -> None:
        self.gaps.discard(event.instance)

    def _submitted(self, _: str, __: ev.Submitted) -> None:
        self.unanswered += 1

    def _answered(self, _: str, __: ev.Answered) -> None:
        self.unanswered -= 1

    def _went_down(self, node: str, _: ev.Event) -> None:
        self.leading.pop(node, None)
        self.paused_states.pop(node, None)
        self._set_down(node, down=True)

    def _paused(self, node: str, _: ev.Paused) -> None:
        role = self.leading.pop(node, "")
        if role:
            self.paused_states[node] = role
        self._set_down(node, down=True)

    def _came_up(self, node: str, _: ev.Event) -> None:
        self._set_down(node, down=False)

    def _resumed(self, node: str, _: ev.Resumed) -> None:
        role = self.paused_states.pop(node, "")
        if role:
            self.leading[node] = role
        self._set_down(node, down=False)

    def _set_down(self, node: str, *, down: bool) -> None:
        had_quorum = self._has_quorum()
        if down:
            self.down.add(node)
        else:
            self.down.discard(node)
        if had_quorum != self._has_quorum():
            self.last_change = "lost" if had_quorum else "back"

    def _has_quorum(self) -> bool:
        return sum(name not in self.down for name in self.acceptors) >= max(self.quorum)
