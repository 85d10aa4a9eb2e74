"""What the explanations, the status line and the ladder say about a new disk."""

import pytest

from paxos_engine import ClusterView, Entry, Evidence, Explanation, Lab, Ladder, explain_node
from paxos_engine.ladder.labels import row_label
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.messages import Admit
from paxos_engine.trace.view.incidents.summary import describe_cause
from paxos_engine.trace.view.matrix import CellState
from paxos_engine.why.admission_causes import why_joining
from paxos_tui.picture.status import status_sentences
from paxos_tui.picture.wipe_warnings import wipe_outlook
from tests.tui.activity_runs import series_of
from tests.why.oracle import unconfirmed
from tests.why.simulated import SimulatedCluster
from tests.why.trace_prefix import TracePrefix


def replaced(node: str, *faults: tuple[str, ...]) -> SimulatedCluster:
    """Return a cluster with the primary L2, one second after `node` got a new disk."""
    cluster = SimulatedCluster(ProtocolConfig(leaders=2, acceptors=3))
    cluster.submit("x")
    assert cluster.is_answered(5.0)
    assert cluster.view.primaries == ["L2"]
    cluster.inject("wipe", node)
    for fault in faults:
        cluster.inject(*fault)
    cluster.run(1.0)
    cluster.inject("new disk", node)
    cluster.run(1.0)
    return cluster


def explained(cluster: SimulatedCluster, node: str) -> Explanation:
    explanation = explain_node(Evidence(cluster.view, cluster.entries), node)
    assert unconfirmed(TracePrefix(cluster.entries), explanation) == []
    return explanation


def text_of(explanation: Explanation) -> str:
    return " ".join(line.text for line in explanation.lines)


def view_of(entries: list[Entry]) -> ClusterView:
    view = ClusterView()
    view.apply_all(entries)
    return view


def wipe_in_the_trace(cluster: SimulatedCluster, node: str) -> None:
    """Add a wipe that the simulator refuses, because the cluster cannot survive it."""
    entry = Entry(cluster.entries[-1].seq + 1, cluster.view.now, node, ev.Crashed("wipe", ""))
    cluster.entries.append(entry)
    cluster.view.apply(entry)


@pytest.mark.parametrize(
    ("node", "fault", "said"),
    [
        ("L1", ("fail", "L2"), "L1 waits for a primary"),
        (
            "A1",
            ("fail", "A2"),
            "1 can answer, and an admission needs 2. A2 cannot answer (failed).",
        ),
        ("A1", ("partition", "A2"), "L2 cannot reach A2."),
        ("A1", ("partition", "A1"), "the two cannot reach each other"),
        ("A1", ("fail", "L1"), "which L1 has not taken"),
    ],
)
def test_a_joining_node_names_what_it_waits_for_and_the_remedy_admits_it(
    node: str, fault: tuple[str, ...], said: str
) -> None:
    cluster = replaced(node, fault)
    explanation = explained(cluster, node)
    assert said in text_of(explanation)
    assert f"{node} is joining: " in " ".join(it.text for it in status_sentences(cluster.view))
    cluster.apply_remedy(explanation.remedy)
    cluster.run(2.0)
    assert f"The new disk of {node} was admitted" in text_of(explained(cluster, node))


def test_the_status_line_counts_one_acceptor_in_the_singular() -> None:
    sentences = status_sentences(replaced("A1", ("fail", "A2")).view)
    assert "A1 is joining: 1 acceptor can answer, 2 needed." in [it.text for it in sentences]


def test_with_two_leaders_the_write_off_is_named_and_helps() -> None:
    cluster = replaced("A1", ("fail", "L1"))
    assert "written off (F in the console)" in text_of(explained(cluster, "A1"))
    cluster.apply_remedy(("write off", "L1"))
    cluster.run(1.0)
    assert "Its floor is #2." in text_of(explained(cluster, "A1"))
    states = [cluster.view.cell("A1", instance).state for instance in (1, 2, 3)]
    assert states == [CellState.COMPACTED, CellState.COMPACTED, CellState.PROMISED]


def test_a_primary_without_a_snapshot_may_have_too_large_a_state(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(ReplicatedLog, "take_snapshot", lambda _: None)
    cluster = replaced("A1")
    cluster.run(2.0)
    assert "L2 has applied that far, so its state may be too" in text_of(explained(cluster, "A1"))


@pytest.mark.parametrize(("node", "other"), [("A1", "A2"), ("L1", "L2")])
def test_a_disk_that_too_few_nodes_are_left_for_is_never_admitted(node: str, other: str) -> None:
    cluster = replaced(node, ("fail", other))
    assert "WARNING: It cannot be replaced" in wipe_outlook(cluster.view, other)
    wipe_in_the_trace(cluster, other)
    for name in (node, other):
        assert f"{name} can never be admitted" in text_of(explained(cluster, name))


def test_a_leader_that_fetches_the_history_says_so_until_it_is_admitted() -> None:
    cluster = replaced("A1")
    assert wipe_outlook(cluster.view, "L1") == "D then gives it a new disk."
    cluster.inject("wipe", "L1")
    cluster.inject("new disk", "L1")
    since = len(cluster.entries)

    def has_admit() -> bool:
        return any(type(getattr(e.event, "body", None)) is Admit for e in cluster.entries[since:])

    cluster.world.run(cluster.world.now + 2.0, has_admit)
    assert "L1 must first fetch the history, up to #2" in text_of(explained(cluster, "L1"))
    assert why_joining(cluster.view, cluster.view.nodes["L1"]) == "it fetches the history"
    cluster.run(1.0)
    assert "It had fetched the history up to #2" in text_of(explained(cluster, "L1"))


def test_after_missing_events_only_a_rejoin_shows_that_a_node_still_waits() -> None:
    entries = replaced("A1", ("fail", "L1")).entries
    at = len(entries) * 9 // 10
    hole = Entry(entries[at].seq, entries[at].t, "trace", ev.Skipped(1))
    with_hole = [*entries[:at], hole, *entries[at + 1 :]]
    assert explain_node(Evidence(view_of(with_hole), with_hole), "A1").title.kind == "rejoining"
    quiet = [entry for entry in with_hole if not isinstance(entry.event, ev.Sent)]
    assert explain_node(Evidence(view_of(quiet), quiet), "A1").title.kind == "admission unseen"


def test_the_chart_counts_a_joining_node_as_missing() -> None:
    entries = replaced("A1", ("fail", "A2")).entries
    series = series_of(entries)
    marks = [mark for interval in reversed(series.store) for mark in interval.marks]
    assert not any(mark.kind == "recovery" for mark in marks)
    (period,) = series.view.incidents.cause_history.current
    assert describe_cause(period.cause.faults) == "A1 was wiped and A2 was down"


def test_a_long_wait_adds_no_rows_to_the_ladder() -> None:
    cluster = replaced("A1", ("fail", "L1"))
    cluster.run(60.0)
    cluster.inject("recover", "L1")
    cluster.run(1.0)
    ladder = Ladder()
    ladder.apply_all(cluster.entries)
    labels = [
        " ".join(p.text if p.short is None else p.short for p in row_label(row, 3))
        for row in ladder.rows
    ]
    first = next(at for at, label in enumerate(labels) if "gets a new disk" in label)
    assert labels[first + 2 : first + 4] == ["rejoin disk 2 200x+", "prepare 2.L2 for A1 needs 2"]
    assert labels[-2:] == ["admit 2.L2 floor #2", "A1 is admitted under 2.L2"]
    assert len(labels) - first < 16


def test_the_textbook_case_admits_no_disk() -> None:
    lab = Lab.single()
    lab.do("wipe A1", "new-disk A1", "claim L1", "run-on")
    entries = [*lab.history(), *lab.entries]
    explanation = explain_node(Evidence(view_of(entries), entries), "A1")
    assert [reason.kind for reason in explanation.reasons] == ["nobody admits"]
    assert unconfirmed(TracePrefix(entries), explanation) == []


def test_the_list_of_single_messages_names_the_disk_and_the_floor() -> None:
    lines = {(line.kind, line.instance, line.value) for line in replaced("A1").view.log}
    assert {("rejoin", "", "disk 2"), ("take-snapshot", "1..2", ""), ("admit", "1..2", "")} <= lines
