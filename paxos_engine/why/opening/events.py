"""Opens the explanation of an event that is not about a message."""

from collections.abc import Iterator

from msgspec.structs import replace

from paxos_engine.ladder.faults import FAULT_MERGE_SECONDS
from paxos_engine.ladder.rows import Row
from paxos_engine.roles import events as ev
from paxos_engine.trace.event_text import tell
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.trace.outbid_text import why_yielded
from paxos_engine.trace.value_text import as_typed
from paxos_engine.trace.wording import listed
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.opening.phrases import MAX_LISTED, instances_text, range_text, reports_text
from paxos_engine.why.reason import Reason, because


def open_with_event(evidence: Evidence, entry: ev.Entry) -> Iterator[Reason]:
    """Yield the sentence that states an event, and for a node that is back, its absence."""
    yield _statement(evidence, entry)
    if isinstance(entry.event, ev.Recovered | ev.Resumed | ev.Restarted):
        yield from _absence(evidence, entry)


def open_with_merged_row(evidence: Evidence, row: Row, entry: ev.Entry) -> Reason | None:
    """Return the sentence for a row that shows more events than `entry`; None for any other."""
    if isinstance(entry.event, ev.GapFound):
        return because("misses", [entry], node=entry.node, instances=instances_text(row.instances))
    if not isinstance(entry.event, ev.FaultsChanged):
        return None
    steps = [(entry, entry.event)]
    for earlier, change in reversed(list(evidence.of_node(entry.node, ev.FaultsChanged))):
        if earlier.seq < entry.seq and steps[0][0].t < earlier.t + FAULT_MERGE_SECONDS:
            steps.insert(0, (earlier, change))
    if len(steps) == 1:
        return None
    reasons = [change.reason for _, change in steps]
    if len(reasons) > MAX_LISTED + 1:
        reasons[MAX_LISTED:] = [f"and {len(reasons) - MAX_LISTED} more"]
    entries = [found for found, _ in steps]
    return because("network steps", entries, count=len(steps), steps="; ".join(reasons))


def _statement(evidence: Evidence, entry: ev.Entry) -> Reason:
    event = as_typed(evidence.view.messages.results.reword(entry.event), evidence.is_typed)
    kind = "event"
    fields = {name: getattr(event, name, None) for name in ("instance", "number", "value")}
    match event:
        case ev.Prepared(_, first, last):
            kind = "begins phase 1"
            fields["range"] = range_text(first, last)
        case ev.Promised(_, first, last, reported):
            kind = "promises"
            fields["range"] = range_text(first, last)
            fields["reports"] = reports_text(reported, is_textbook=evidence.wording.is_textbook)
        case ev.Proposed() | ev.AcceptedValue():
            kind = "makes a proposal" if isinstance(event, ev.Proposed) else "casts a vote"
        case ev.ValueChosen(voters=voters):
            kind = "completes a quorum"
            fields["voters"] = voters
        case ev.Rejected():
            kind = "rejects"
        case ev.Learned():
            kind = "learns"
        case ev.BecamePrimary():
            kind = "finishes phase 1"
        case ev.Yielded() if cause := evidence.journeys.cause_of(entry):
            event = replace(event, reason=why_yielded(event, cause.sender, cause.body))
        case ev.Applied(command=command) if command is not None:
            kind = "applies"
            fields["value"] = command
        case ev.Restarted():
            kind = "restarts"
        case ev.TimerRanOut(due) if due:
            kind = "timer ran out"
            fields["timers"] = listed(due)
    what = tell(event, body_of=evidence.view.messages.body_of)
    return because(kind, [entry], node=entry.node, what=what, **fields)


def _absence(evidence: Evidence, back: ev.Entry) -> Iterator[Reason]:
    """Say how long a node was away, if the entries show when it went."""
    changes = [
        entry
        for kind in DOWN_OR_UP
        for entry, _ in evidence.of_node(back.node, kind)
        if entry.seq < back.seq
    ]
    gone = None
    for entry in sorted(changes, key=lambda change: change.seq):
        is_down = isinstance(entry.event, ev.Failed | ev.Paused | ev.Crashed)
        gone = (gone or entry) if is_down else None
    if gone is not None and evidence.shows_all_since(gone) and not evidence.wording.is_textbook:
        yield because("was away for", [gone, back], seconds=back.t - gone.t)
