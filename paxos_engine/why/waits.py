"""Diagnoses a pending command: the main cause, its evidence and a remedy."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from paxos_engine.roles.values import Command
from paxos_engine.trace.pending import NOT_SEEN, PendingCommand
from paxos_engine.trace.view.cluster import AnswerLine, ClusterView
from paxos_engine.trace.view.incidents.causes import Mechanism
from paxos_engine.trace.view.reachability import count_live_acceptors, primary_quorum
from paxos_engine.why import wait_causes
from paxos_engine.why.cause import Cause
from paxos_engine.why.fault_causes import fault_cause, with_deeds
from paxos_engine.why.present import view_of_faults
from paxos_engine.why.reason import Explanation, Reason, because, worded
from paxos_engine.why.wait_causes import WaitContext
from paxos_engine.why.wording import Wording, departs_from_rules

if TYPE_CHECKING:
    from paxos_engine.runtime.cluster import Cluster

CAUSES: Final[tuple[Callable[[WaitContext], Cause | None], ...]] = (
    wait_causes.full_logs,
    wait_causes.lost_history,
    fault_cause,
    wait_causes.duel,
    wait_causes.no_primary,
    wait_causes.gap,
)
"""The cause detectors, by priority: an earlier cause must be removed before later ones matter."""

_BEFORE_ALL_OTHERS: Final = (Mechanism.NO_QUORUM, Mechanism.NO_LEADER, Mechanism.CLIENT_CUT_OFF)
"""With one of these, the command does not get as far as a full log or a lost history."""


def explain_wait(view: ClusterView) -> Explanation | None:
    """Explain why the oldest pending command is waiting; None if there is none.

    The first reason is the cause. The command is answered only after the remedy is applied or, if
    none is needed, after some time.
    """
    if not view.pending:
        return None
    command = next(iter(view.pending.values()))
    cause = first_cause(view, command)
    wording = Wording(has_wrong_rule=departs_from_rules(view))
    return worded(Explanation(wait_title(command), cause.lines, cause.remedy or ()), wording)


def wait_title(command: PendingCommand) -> Reason:
    """Return the sentence that says since when `command` waits."""
    fields = {"client": command.client, "sequence": command.sequence, "t": command.since}
    return Reason("waits", {**fields, "value": command_label(command)}, (command.seq,))


def oldest_blocked(view: ClusterView) -> PendingCommand | None:
    """Return the oldest command for which waiting is not enough; None if there is none."""
    unblocked_clients = set()
    for command in view.pending.values():
        if command.node not in unblocked_clients:
            if first_cause(view, command).is_blocking:
                return command
            unblocked_clients.add(command.node)
    return None


def command_label(command: PendingCommand | AnswerLine) -> Command | str:
    """Return the command for use in a sentence, or "command N" if its value is unknown."""
    if command.value == NOT_SEEN:
        return f"command {command.sequence}"
    return Command(command.client, command.sequence, command.value)


def why_pending(view: ClusterView) -> str:
    """Return a short cause for the oldest pending command, or "" if there is none."""
    if not view.pending:
        return ""
    return first_cause(view, next(iter(view.pending.values()))).in_short


def first_cause(view: ClusterView, command: PendingCommand) -> Cause:
    """Return the highest-priority cause that keeps `command` waiting."""
    wait = WaitContext(view, command)
    known = CAUSES if view.header is not None else ()  # the header lists the nodes
    if wait.mechanism in _BEFORE_ALL_OTHERS:
        known = (fault_cause,)
    found = (detect(wait) for detect in known)
    cause = with_deeds(wait, next((cause for cause in found if cause), Cause(because("goes on"))))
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


def why_waiting(cluster: "Cluster") -> str:  # noqa: UP037 - for `inspect.signature`
    """Return a short reason why commands are stalled, or "" if none is found.

    This needs no trace, so it knows only the faults and the log sizes. `why_pending` detects more
    causes.
    """
    view = view_of_faults(cluster)
    view.advance(wait_causes.STALL_SECONDS if cluster.unanswered else 0.0)
    client = next((name for name, node in view.nodes.items() if node.role == "client"), "")
    wait = WaitContext(view, PendingCommand(client, 1, NOT_SEEN, since=0.0, node=client))
    up = [name for name in cluster.leaders if cluster.status(name) == "up"]
    unavailable = [name for name in cluster.leaders if name not in {*up, *cluster.written_off}]
    is_full = unavailable and any(cluster.kept(name) > cluster.config.retain for name in up)
    if is_full and wait.mechanism not in _BEFORE_ALL_OTHERS:
        return wait_causes.wait_for_snapshots(unavailable).in_short
    cause = fault_cause(wait)
    if cause is None:
        return ""
    if cause.reason.kind == "few acceptors" and count_live_acceptors(view) >= primary_quorum(view):
        return f"{cause.in_short} for an election"
    return cause.in_short
