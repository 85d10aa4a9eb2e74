"""The causes that can keep a command waiting, and their remedies."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from paxos_engine.roles.events import Entry
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.commands import PendingCommand
from paxos_engine.trace.nodeview import NodeView
from paxos_engine.trace.view import ClusterView
from paxos_engine.why.reason import Reason, because
from paxos_engine.why.ways import Ways


class Cause(NamedTuple):
    """The reason why a command is still pending, with its remedy.

    Args:
        reason: the sentence that states the cause.
        remedy: see `Explanation`; None if the cluster cannot recover.
        details: further sentences about the cause.
    """

    reason: Reason
    remedy: tuple[str, ...] | None = ()
    more: tuple[Reason, ...] = ()

    @property
    def lines(self) -> tuple[Reason, ...]:
        """All sentences: the cause, the details, then the remedy."""
        if self.remedy is None:
            return (self.reason, *self.more, because("no help"))
        kind, *nodes = self.remedy or ("wait",)
        return (self.reason, *self.more, because(f"help: {kind}", nodes=tuple(nodes)))


class Wait:
    """A pending command, and the cluster state needed to diagnose it.

    Args:
        view: the cluster.
        asked: the command.
    """

    def __init__(self, view: ClusterView, asked: PendingCommand) -> None:
        self.view = view
        self.client = asked.node
        self.seconds = view.now - asked.since
        self.ways = Ways(view)
        self.up = [node for node in view.leaders if node.status == "up"]
        self.able = [node for node in self.up if self.ways.can_lead(node)]
        leading = [node for node in self.able if node.is_primary]
        self.leader = max(leading, key=lambda node: node.number or ZERO, default=None)

    def by_faults(self, kind: str, entries: Iterable[Entry | None] = (), /, **given: Any) -> Reason:
        """Return a sentence that cites `entries` and the last change of the fault plan."""
        reason = because(kind, entries, **given)
        return reason._replace(events=tuple(sorted({*reason.events, self.view.faults_at})))


def bring_back(nodes: Iterable[NodeView], count: int) -> tuple[str, ...] | None:
    """Return the remedy that recovers `count` of `nodes`; None if too few can recover."""
    able = [node for node in nodes if node.status != "broken" and node.standing != "wiped"][:count]
    if len(able) < count:
        return None
    paused = all(node.status == "paused" for node in able)
    return ("resume" if paused else "recover", *(node.name for node in able))
