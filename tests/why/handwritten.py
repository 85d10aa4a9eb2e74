"""Short handwritten traces, their evidence, and the text of their explanations."""

from collections.abc import Sequence

from paxos_engine import ClusterView, Entry, Event, Evidence, Explanation
from paxos_engine.roles import events as ev


def trace(*events: tuple[str, Event], mode: str = "multi") -> list[Entry]:
    header = ev.Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), mode, 0, {}, ports={"C1": 0})
    return [Entry(n, n / 10, node, e) for n, (node, e) in enumerate([("cluster", header), *events])]


def evidence_of(entries: Sequence[Entry]) -> Evidence:
    view = ClusterView()
    view.apply_all(entries)
    return Evidence(view, entries)


def text_of(explanation: Explanation) -> str:
    return "\n".join(reason.text for reason in explanation.lines)
