"""Builds short runs and single incidents, for the tests of `trace/view/incidents`."""

from msgspec.structs import replace

from paxos_engine import ClusterView
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.trace.view.incidents.headlines import headlines
from paxos_engine.trace.view.incidents.incident import Incident
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from paxos_engine.trace.view.incidents.summary import tell
from tests.tui.activity_runs import RunBuilder
from tests.tui.folding.stretches import view_of

NUMBER = ProposalNumber(1, 1)
LOSSY_NETWORK = {"profile": "lossy", "everywhere": {"loss": 0.15}}


def viewed(entries, **header) -> ClusterView:
    """Return the view of a trace, with some fields of its header changed."""
    first, *others = entries
    return view_of([replace(first, event=replace(first.event, **header)), *others])


def told(entries, **header) -> list[str]:
    """Return the sentence of each headline."""
    return [tell(it) for it in headlines(viewed(entries, **header).incidents)]


def led() -> RunBuilder:
    """Return a run of L1 L2 and A1 A2 A3, in which L2 leads from 0.1 s on."""
    return RunBuilder().leads(0.1, "L2")


def down(run: RunBuilder, *spans) -> RunBuilder:
    """Fail and recover a node for each (node, start, end)."""
    for node, start, end in spans:
        run.add(start, node, ev.Failed()).add(end, node, ev.Recovered())
    return run


def fail(run: RunBuilder, t: float, nodes: str) -> RunBuilder:
    """Fail some nodes for good, in the given order."""
    for node in nodes.split():
        run.add(t, node, ev.Failed())
    return run


def idle(run: RunBuilder, start: int, end: int) -> RunBuilder:
    """Let the view see time pass, twice a second."""
    for half_seconds in range(2 * start, 2 * end + 1):
        run.add(half_seconds / 2, "C1", ev.TimerRanOut(("retry",)))
    return run


def vote(run: RunBuilder, t: float, instances, nodes: str = "L1 L2 A1 A2 A3") -> RunBuilder:
    """Let the acceptors among `nodes` vote durably in some instances, and the leaders learn."""
    for instance in instances:
        for node in nodes.split():
            if node.startswith("L"):
                run.add(t, node, ev.Learned(instance, NUMBER, NOOP, "votes"))
            else:
                run.add(t, node, ev.AcceptedValue(instance, NUMBER, NOOP, instance))
                run.add(t, node, ev.Synced(instance, 1, 1))
    return run


def away(nodes: str, kind: IncidentKind = IncidentKind.DOWN) -> Condition:
    """Return the condition of some nodes."""
    return Condition(kind, tuple(nodes.split()))


def incident(condition: Condition, start: float, end: float | None = None, **fields) -> Incident:
    """Return an incident of a run that has an entry every millisecond."""
    seq = round(start * 1000)
    end_seq = None if end is None else round(end * 1000)
    return Incident(seq, condition, seq, start, 1, end_seq, end)._replace(**fields)
