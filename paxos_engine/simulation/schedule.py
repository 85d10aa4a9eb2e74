"""Schedules: a run as a list of node turns, submissions and faults.

`World` logs every step. Any subset of the steps can be replayed without the virtual clock and
network, which is the basis for shrinking.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from operator import eq
from typing import Any, NamedTuple

from msgspec.structs import astuple

from paxos_engine.inputs import Input
from paxos_engine.roles.events import Delivered, Entry, Event, Suspected
from paxos_engine.roles.messages import Envelope, Message
from paxos_engine.simulation.cast import Cast
from paxos_engine.simulation.plan import Act, Plan


class Step(NamedTuple):
    """One step of a schedule.

    Args:
        kind: "turn", "ask" (a submission), "act" (a fault) or "disks" (a new fsync delay).
        t: the true time in seconds.
        local: the time on the node's own clock.
        node: the node's name.
        payload: by kind, the messages, the value, the fault's kind and amount, or the delay.
    """

    kind: str
    t: float
    local: float
    node: str
    what: tuple[Any, ...] = ()


class Rehearsal:
    """Replays a schedule, delivering only the messages that its steps list.

    Any sent message may be delivered at any later step, repeatedly, as on a real network. Removing
    steps lowers later rounds and instances, so the most similar sent message is substituted for the
    listed one.

    Args:
        plan: supplies the configuration and the seed.
        sinks: callbacks for each trace entry, in order.
        command: the command line for the header.
        write: a callback for each input to a node.
    """

    def __init__(
        self,
        plan: Plan,
        sinks: Iterable[Callable[[Entry], None]],
        command: str = "",
        write: Callable[[str, Input], None] | None = None,
    ) -> None:
        self._sinks = tuple(sinks)
        self._count = 0
        self._now = 0.0
        self._sent: dict[tuple[str, str, type[Message]], list[Envelope]] = {}
        self.delivered = self.of_clients = 0
        self.taken: list[Step] = []
        self._suspects = False
        self._clients = plan.shape.client_names
        self.cast = Cast(plan.shape, self._publish, self._carry, write)
        self._emit(self.cast.header(plan.seed, {}, command))

    def take(self, steps: Iterable[Step], stop: Callable[[], bool]) -> bool:
        """Run `steps` until `stop` returns True; return whether it did.

        `executed` logs the steps with the messages actually delivered. Each election timeout
        becomes an explicit "suspect" step, so that the log does not depend on timing.
        """
        for step in steps:
            self._suspects = False
            taken = self._take(step)
            if self._suspects and self.taken[-1:] != [_suspicion(step)]:
                self.taken.append(_suspicion(step))
            self.taken.append(taken)
            if stop():
                return True
        return False

    def _take(self, step: Step) -> Step:
        self._now = step.t
        match step.kind:
            case "ask":
                self.cast.submit(step.node, step.what[0], step.local)
            case "disks":
                self.cast.disk_delay = step.what[0]
            case "act":
                kind, amount = step.what
                self.cast.befall(Act(step.t, kind, (step.node,), amount), step.t)
            case _:
                found = [self._most_like(step.node, envelope) for envelope in step.what]
                envelopes = [envelope for envelope in found if envelope is not None]
                step = step._replace(what=tuple(envelopes))
                if self.cast.nodes[step.node].standing != "paused":
                    self.cast.turn(step.node, envelopes, [], step.local)
        return step

    def _carry(self, sender: str, to: str, envelopes: list[Envelope]) -> None:
        for envelope in envelopes:
            self._sent.setdefault((sender, to, type(envelope.message)), []).append(envelope)

    def _most_like(self, to: str, wanted: Envelope) -> Envelope | None:
        """Return the sent message most similar to `wanted`, preferring the latest, or None."""
        sent = self._sent.get((wanted.sender, to, type(wanted.message)), [])
        best, score = None, (-1, False)
        for envelope in reversed(sent):
            alike = (_alike(envelope.message, wanted.message), envelope.id == wanted.id)
            if alike > score:
                best, score = envelope, alike
        return best

    def _publish(self, node: str, *events: Event) -> None:
        for event in events:
            self._count += 1
            if isinstance(event, Delivered):
                self.delivered += 1
                self.of_clients += not {node, event.from_}.isdisjoint(self._clients)
            self._suspects = self._suspects or isinstance(event, Suspected)
            self._emit(Entry(self._count, self._now, node, event))

    def _emit(self, entry: Entry) -> None:
        for sink in self._sinks:
            sink(entry)


def _suspicion(step: Step) -> Step:
    return Step("act", step.t, 0.0, step.node, ("suspect", 0.0))


def _alike(one: Message, other: Message) -> int:
    """Count the equal fields of two messages of the same type."""
    return sum(map(eq, astuple(one), astuple(other)))
