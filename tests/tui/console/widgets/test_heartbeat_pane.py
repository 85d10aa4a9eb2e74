"""The heartbeat pane: each node's heartbeat source, and missed heartbeats."""

from paxos_engine import ClusterView
from paxos_tui.console.widgets.heartbeat_pane import HeartbeatPane
from tests.tui.driving import recorded


def heartbeat_senders(trace: str, silence: float = 0.0) -> dict[str, str]:
    """Return whose heartbeats each node receives at the end of a recorded trace."""
    pane = HeartbeatPane("hearts")
    pane.view = ClusterView()
    pane.view.apply_all(recorded(trace))
    pane.view.advance(pane.view.now + silence)
    rows = [pane.row(number, 80) for number in range(pane.row_count())]
    return {row[0].text.strip(): row[1].text.strip() for row in rows}


def test_every_node_says_whom_it_hears_also_where_two_believe_that_they_lead() -> None:
    ours = dict.fromkeys(("A1", "A2"), "L2")
    theirs = dict.fromkeys(("A3", "A4", "A5"), "L1")
    assert heartbeat_senders("two_primaries") == {
        "★ L1": "(primary)",
        "★ L2": "(primary)",
        **ours,
        **theirs,
    }
    assert heartbeat_senders("gap")["L2"] == "DOWN"


def test_a_node_hears_nobody_once_the_beats_have_stopped() -> None:
    assert heartbeat_senders("two_primaries", silence=5.0)["A1"] == "nobody"
