"""The disk pane's display of unsynced writes."""

from paxos_engine import NOOP, ClusterView, Entry, Event, Header, ProposalNumber
from paxos_engine.roles.events import AcceptedValue, Learned
from paxos_tui.console.widgets.disk_pane import DiskPane

NUMBER = ProposalNumber(1, 1)


def pending(node: str, event: Event) -> tuple[str, str]:
    """Return the text and style of a node's pending column after `event`."""
    view = ClusterView()
    header = Header(("A1",), ("L1",), (1, 1), "multi", 1, {})
    view.apply(Entry(0, 0.0, "cluster", header))
    view.apply(Entry(1, 1.0, node, event))
    pane = DiskPane("disks")
    pane.view = view
    part = pane.row([*view.leaders, *view.acceptors].index(view.nodes[node]), 60)[2]
    return part.text.strip(), part.paint


def test_a_vote_that_is_not_durable_is_a_fault_since_its_answer_waits() -> None:
    assert pending("A1", AcceptedValue(1, NUMBER, NOOP, 1)) == ("1 !", "fault")


def test_an_unsynced_learned_value_is_not_shown_as_a_fault() -> None:
    assert pending("L1", Learned(1, NUMBER, NOOP, "votes", ("A1",), mark=1)) == ("1", "plain")
