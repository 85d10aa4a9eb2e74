"""Diagnoses a pending command: the main cause, its evidence and a remedy."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from paxos_engine.roles.values import Command
from paxos_engine.trace.commands import NOT_SEEN, AnswerLine, PendingCommand
from paxos_engine.trace.view import ClusterView
from paxos_engine.why import absent, hindered, leaderless
from paxos_engine.why.cause import Cause, Wait
from paxos_engine.why.reason import Explanation, Reason, because

if TYPE_CHECKING:
    from paxos_engine.runtime.cluster import Cluster

CAUSES: Final[tuple[Callable[[Wait], Cause | None], ...]] = (
    absent.few_acceptors,
    absent.no_leader,
    absent.full_logs,
    hindered.cut_off,
    hindered.client_cut_off,
    absent.lost_history,
    hindered.slow_disks,
    hindered.bad_network,
    leaderless.duel,
    leaderless.nobody_leads,
    hindered.gap,
)
"""The cause detectors, by priority: an earlier cause must be removed before later ones matter."""


def explain_wait(view: ClusterView) -> Explanation | None:
    """Explain why the oldest pending command is waiting; None if there is none.

    The first reason is the cause. The command is answered only after the remedy is applied or, if
    none is needed, after some time.
    """
    if not view.pending:
        return None
    asked = next(iter(view.pending.values()))
    cause = first_cause(view, asked)
    told = {"client": asked.client, "sequence": asked.sequence, "t": asked.since}
    title = Reason("waits", {**told, "value": named(asked)}, (asked.seq,))
    return Explanation(title, cause.lines, cause.remedy or ())


def named(asked: PendingCommand | AnswerLine) -> Command | str:
    """Return the command for use in a sentence, or "command N" if its value is unknown."""
    if asked.value == NOT_SEEN:
        return f"command {asked.sequence}"
    return Command(asked.client, asked.sequence, asked.value)


def why_pending(view: ClusterView) -> str:
    """Return a short cause for the oldest pending command, or "" if there is none."""
    if not view.pending:
        return ""
    return first_cause(view, next(iter(view.pending.values()))).reason.in_short


def first_cause(view: ClusterView, asked: PendingCommand) -> Cause:
    """Return the highest-priority cause that keeps `command` waiting."""
    wait = Wait(view, asked)
    known = CAUSES if view.header is not None else ()  # the header lists the nodes
    found = (look(wait) for look in known)
    cause = next((cause for cause in found if cause), Cause(because("goes on")))
    return Cause(because("cause unseen")) if view.skipped and _is_guess(view, cause) else cause


def _is_guess(view: ClusterView, cause: Cause) -> bool:
    """Return whether a cause rests on state that missing events may have changed."""
    unseen = [node for node in (*view.leaders, *view.acceptors) if not node.status_seen]
    if any(node.status != "up" for node in unseen):
        return True
    match cause.reason.kind:
        case "nobody yet":
            return True
        case "leader gone":
            return view.is_primary_unseen
        case "goes on":
            return bool(unseen)
        case "open gap" | "unknown gap":
            return view.is_incomplete(cause.reason.given["instance"])
    return False


def why_waiting(cluster: Cluster) -> str:
    """Return a short reason why commands are stalled, or "" if none is found.

    This needs no trace, so it checks only node statuses and log sizes. `why_pending` detects more
    causes.
    """
    up = [name for name in cluster.leaders if cluster.status(name) == "up"]
    away = [name for name in cluster.leaders if name not in {*up, *cluster.written_off}]
    count = sum(cluster.status(name) == "up" for name in cluster.acceptors)
    total, least = len(cluster.acceptors), cluster.quorums.phase2
    if count < least:
        return because("few acceptors", count=count, total=total, needed=least).in_short
    if not up:
        return because("no leader").in_short
    if away and any(cluster.kept(name) > cluster.config.retain for name in up):
        return absent.wait_for_snapshots(away).in_short
    return ""
