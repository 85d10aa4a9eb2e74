"""Asks for explanations at moments of a trace, and has the oracle judge them."""

import random
from collections.abc import Callable, Iterable, Iterator, Sequence

from paxos_engine import Entry
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.cell import explain_cell
from paxos_engine.why.command import explain_command
from paxos_engine.why.event import explain_event, without_opening
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.instance import explain_instance
from paxos_engine.why.node import explain_node
from paxos_engine.why.reason import Explanation
from tests.why.oracle import unconfirmed
from tests.why.trace_prefix import TracePrefix

type Questions = Callable[[Evidence, Sequence[Entry]], Iterable[Explanation]]
"""Produces the explanations to check at a moment, from the available entries."""


MAX_LINES = 12
"""The maximum length of an explanation after its opening, in lines."""


def each_instance(evidence: Evidence, entries: Sequence[Entry]) -> Iterator[Explanation]:
    """Yield the explanation of each instance, and of the next unused one."""
    for instance in range(1, evidence.view.highest_instance + 2):
        yield explain_instance(evidence, instance)


def everything_else(evidence: Evidence, entries: Sequence[Entry]) -> Iterator[Explanation]:
    """Yield the explanation of each node and command, and of some cells and events."""
    view = evidence.view
    rng = random.Random(entries[-1].seq)
    cells = range(1, view.highest_instance + 2)
    for node in (*view.leaders, *view.acceptors):
        yield explain_node(evidence, node.name)
        for instance in rng.sample(cells, min(3, len(cells))):
            yield explain_cell(evidence, node.name, instance)
    asked = [(a.client, a.sequence) for a in (*view.pending.values(), *view.answers)]
    for client in sorted({client for client, _ in asked}):
        yield explain_node(evidence, client)
    for client, sequence in [*asked, ("C1", 0), ("C1", 1_000)]:
        yield explain_command(evidence, client, sequence)
    for entry in rng.sample(entries, min(20, len(entries))):
        yield explain_event(evidence, entry)


def false_sentences(
    entries: Sequence[Entry],
    when: Iterable[int],
    known: int = 0,
    foresee: bool = True,
    ask: Questions = each_instance,
) -> list[tuple[int, str]]:
    """Return the sentences that the oracle rejects, each with its position.

    Args:
        entries: the trace.
        when: the positions to check.
        known: how many entries before a position are available; 0 for all.
        foresee: whether claims about the future must hold until the end of the trace.
        ask: produces the explanations at each position.
    """
    view = ClusterView()
    seen = 0
    found = []
    end = TracePrefix(entries) if foresee else None
    for until in when:
        view.apply_all(entries[seen:until])
        seen = until
        first = max(0, until - known) if known else 0
        available = entries[first:until]
        evidence = Evidence(view, available)
        moment = TracePrefix(entries[:until], end, is_whole=first == 0)
        for explanation in ask(evidence, available):
            assert len(without_opening(explanation).lines) <= MAX_LINES, (
                until,
                explanation.title.text,
            )
            found += [(until, text) for text in unconfirmed(moment, explanation)]
    return found
