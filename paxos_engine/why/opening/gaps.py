"""Opens the explanation of gaps that a leader has filled with the help of another leader."""

from collections.abc import Iterator

from paxos_engine.roles import events as ev
from paxos_engine.trace.view.gap_ranges import GapRange
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.opening.phrases import instances_text, names_text
from paxos_engine.why.reason import Reason, because


def open_with_gap(evidence: Evidence, gap: GapRange) -> Iterator[Reason]:
    """Yield the sentences about a fetch of values or of a snapshot; none for other outcomes."""
    missed = instances_text([(gap.first, gap.last)])
    if gap.count < gap.length:
        missed = f"{gap.count:,} of {missed}"
    if gap.outcome == "catch-up":
        fetches = [
            (entry, event.peer)
            for entry, event in evidence.of_node(gap.node, ev.Learned)
            if event.source == "catch-up" and event.peer and gap.first <= event.instance <= gap.last
        ]
        # The evidence may have only a part of this fetch, or a second one after a lost disk.
        is_exact = len(fetches) == gap.count
        yield because(
            "fetched values",
            [entry for entry, _ in fetches[:1]],
            node=gap.node,
            instances=missed,
            it="it" if gap.count == 1 else "them",
            peers=names_text(peer for _, peer in fetches) if is_exact else "another leader",
        )
    elif gap.outcome == "covered by a snapshot":
        installs = [
            entry
            for entry, event in evidence.of_node(gap.node, ev.SnapshotMade)
            if event.kind == "installed" and event.applied >= gap.last
        ]
        if installs or not evidence.view.skipped:  # else it may have learned the values unseen
            yield because("fetched a snapshot", installs[:1], node=gap.node, instances=missed)
