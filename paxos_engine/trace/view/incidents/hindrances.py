"""Finds which of the messages that were lost or held on purpose keep commands waiting."""

from collections.abc import Iterator, Mapping
from copy import copy
from itertools import takewhile
from math import inf
from typing import Final, NamedTuple

from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.trace.view.incidents.causes import Cause, Mechanism
from paxos_engine.trace.view.incidents.deeds import HELD, Deed
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from paxos_engine.trace.view.messagelog import LogLine
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import Reachability, is_outbid
from paxos_engine.trace.view.state import ClusterState

MIN_HELD_SECONDS: Final = 0.01
"""A message that is so much later than usual, for no other reason, is held by the lab."""

_HISTORY: Final = "catch-up messages"
_CLAIMS: Final = "claims"
_ASKING: Final = ("requests", "redirects")
_PHASE_ONE: Final = ("prepares", "promises")


class Step(NamedTuple):
    """The messages of one kind that concern one client, acceptor or lagging leader."""

    messages: str  # their name in a sentence
    party: str
    number: ProposalNumber | None = None  # if a leader needs a quorum of them


class Hindrance(NamedTuple):
    """The last message of a step that was hindered, with its instance or sequence number."""

    deed: Deed
    position: int


class Hindrances:
    """The steps whose last message was hindered on purpose, and is still awaited."""

    def __init__(self) -> None:
        self.by_step: dict[Step, Hindrance] = {}
        self.is_active = False  # whether the view must report deliveries, and ask for `causes`
        self.lab_begins: float = inf  # after this `seq`, a message that stays in flight is held
        self._latency = 0.0  # the usual time of a flight; `inf` until one is seen
        self._examined_seq = 0

    def copy(self) -> Hindrances:
        """Return an independent copy."""
        clone = copy(self)
        clone.by_step = self.by_step.copy()
        return clone

    def begin_lab(self, seq: int, latency: float = 0.0) -> None:
        """Note that the lab may hold messages after the event `seq`."""
        if seq < self.lab_begins:
            self.lab_begins = seq
            self._latency = latency
            self.is_active = True

    def add(self, line: LogLine, deed: Deed) -> None:
        """Note that `deed` has hindered a message."""
        if found := _step_of(line):
            self.by_step[found[0]] = Hindrance(deed, found[1])
            self.is_active = True

    def on_claim(self, leader: str, deed: Deed | None, view: ClusterState) -> None:
        """Note a claim. An ordered one hinders only if there is a primary that it can unseat."""
        if deed and deed.is_order and _has_primary(view):
            self.by_step[Step(_CLAIMS, leader)] = Hindrance(Deed(f"ordered {deed.words}"), 0)
            self.is_active = True

    def on_delivered(self, line: LogLine, now: float) -> None:
        """Note that a message has arrived, which ends the hindrance of one like it."""
        if self._latency == inf and not line.delays:
            self._latency = now - line.t
        if self.by_step and (found := _step_of(line)):
            step, position = found
            if step in self.by_step and self.by_step[step].position == position:
                del self.by_step[step]

    def find_held(self, view: ClusterState, now: float) -> None:
        """Add the messages that the lab holds while time passes. No event reports those."""
        rules = view.fault_rules
        sent_before = now - self._latency - MIN_HELD_SECONDS
        new = takewhile(lambda it: it.seq > self._examined_seq, reversed(view.messages.lines))
        for line in reversed([it for it in new if it.t < sent_before]):
            self._examined_seq = line.seq
            receiver = view.nodes.get(line.to)
            is_absent = receiver is not None and receiver.status != "up"
            is_slow = rules.bandwidth or rules.disk_delay_of(line.from_) >= now - line.t
            if not (line.outcome or is_absent or is_slow):
                self.add(line, HELD)

    def causes(self, view: ClusterState) -> list[Cause]:
        """Forget the messages that are of no more use, and return the causes among the others."""
        steps = self.by_step.items()
        self.by_step = {step: it for step, it in steps if _is_awaited(view, step, it.position)}
        self.is_active = bool(self.by_step) or self._latency == inf
        if not (self.by_step and view.pending):
            return []
        return list(dict.fromkeys(_find_causes(view, self.by_step)))


def _step_of(line: LogLine) -> tuple[Step, int] | None:
    """Return the step and the position of a message; None if no command waits for its kind."""
    match line.body:
        case msg.Request(last) | msg.Requests((*_, last)):
            return Step("requests", last.client), last.sequence
        case msg.Redirect(client, sequence):
            return Step("redirects", client), sequence
        case msg.Reply(client, sequence) | msg.Replies((*_, msg.Reply(client, sequence))):
            return Step("replies", client), sequence
        case msg.Prepare(number):
            return Step("prepares", line.to, number), 0
        case msg.Promise(number):
            return Step("promises", line.from_, number), 0
        case msg.Accept(number, instance) | msg.Accepts(number, last=instance):
            return Step("accepts", line.to, number), instance
        case msg.Accepted(number, (*_, (_, instance))) if line.to == number.leader:
            return Step("votes", line.from_, number), instance
        case msg.CatchUpRequest() | msg.SnapshotRequest():
            return Step(_HISTORY, line.from_), 0
        case msg.CatchUpReply() | msg.SnapshotChunk():
            return Step(_HISTORY, line.to), 0
    return None


def _is_awaited(view: ClusterState, step: Step, position: int) -> bool:
    """Return whether a message would still be of use."""
    if step.messages == _CLAIMS:
        return view.nodes[step.party].phase == "preparing" or not _has_primary(view)
    if step.messages == _HISTORY:  # otherwise phase 1 brings what the leader lacks
        leader = view.nodes.get(step.party)
        dropped = max((node.compacted for node in view.acceptors), default=0)
        return leader is not None and leader.phase != "following" and leader.applied_up_to < dropped
    if step.number is None:
        return (step.party, max(position, 1)) in view.pending  # the first waits for the session
    leader = view.nodes.get(step.number.leader)
    if leader is None or leader.number != step.number or leader.phase == "following":
        return False
    if step.messages in _PHASE_ONE:
        return leader.phase == "preparing" or not leader.voters  # a primary may prepare, too
    return leader.applied_up_to < position


def _find_causes(view: ClusterState, hindrances: Mapping[Step, Hindrance]) -> Iterator[Cause]:
    """Yield a cause for each hindrance that keeps commands waiting. Some are yielded twice."""
    leader = _acting_leader(view)
    steps = _without_quorum(view, leader, hindrances) if leader else []
    for step, (deed, position) in hindrances.items():
        command = view.pending.get((step.party, max(position, 1)))
        if steps and step.messages in (*_ASKING, _CLAIMS):
            continue  # a leader would do no more if it were asked again, or had timed out
        if step.messages == _CLAIMS and _has_primary(view):
            continue
        is_leaders = leader is not None and step.party == leader.name
        if command or step in steps or is_leaders or step.messages == _CLAIMS:
            fault = Condition(IncidentKind.HINDERED, detail=deed.words, messages=(step.messages,))
            client = command.node if command else ""
            yield Cause(Mechanism.DEED, (fault,), 0.0, is_erratic=True, client=client)


def _has_primary(view: ClusterState) -> bool:
    leader = _acting_leader(view)
    return leader is not None and leader.is_primary


def _acting_leader(view: ClusterState) -> NodeView | None:
    """Return the leader that commands wait for: a primary, or else the one with the best claim."""
    able = (it for it in Reachability(view).able_leaders() if it.phase != "following")
    willing = (it for it in able if not is_outbid(it.number or ZERO, view))
    return max(willing, key=lambda it: (it.is_primary, it.number or ZERO), default=None)


def _without_quorum(
    view: ClusterState, leader: NodeView, hindrances: Mapping[Step, Hindrance]
) -> list[Step]:
    """Return the hindered steps that cost `leader` a quorum; those of one kind if that suffices."""
    assert view.header is not None, "a view with a leader has a header"
    reached = {node.name for node in Reachability(view).acceptors(leader)}
    own = [step for step in hindrances if step.number == leader.number and step.party in reached]
    found = []
    for names, needed in zip((_PHASE_ONE, ("accepts", "votes")), view.header.quorum, strict=True):
        for wanted in (names[:1], names[1:], names):
            steps = [step for step in own if step.messages in wanted]
            if len(reached - {step.party for step in steps}) < needed:
                found += steps
                break
    return found
