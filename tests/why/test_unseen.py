"""With events missing, the view and the explanations never contradict the complete run."""

import random
from collections.abc import Sequence

import pytest

from paxos_engine import (
    CellState,
    ClusterView,
    Entry,
    Evidence,
    Skipped,
    explain_cell,
    explain_event,
    explain_instance,
    explain_node,
)
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.trace.decisions import VoteCounter
from tests.why.random_runs import run
from tests.why.simulated import SimulatedCluster
from tests.work_budget import seeds


def evidence_of(entries: Sequence[Entry]) -> Evidence:
    view = ClusterView()
    view.apply_all(entries)
    return Evidence(view, entries)


def skipping(entries: Sequence[Entry], first: int, end: int) -> list[Entry]:
    skip = Entry(entries[first].seq, entries[first].t, "trace", Skipped(end - first))
    return [*entries[:first], skip, *entries[end:]]


@pytest.mark.parametrize("announced", [True, False])
def test_a_late_reader_finds_the_primary_and_names_what_it_missed(announced: bool) -> None:
    cluster = SimulatedCluster(ProtocolConfig())
    cluster.submit("early")
    cluster.inject("fail", "A1")
    cluster.run(2.0)
    joined = len(cluster.entries)
    entries = cluster.entries
    (primary,) = cluster.view.primaries

    def late() -> Evidence:
        return evidence_of(
            skipping(entries, 1, joined) if announced else [entries[0], *entries[joined:]]
        )

    assert evidence_of(skipping(entries, 1, joined)).view.is_primary_unseen
    cluster.run(1.0)
    idle = late()
    assert idle.view.primaries == [primary]
    assert explain_node(idle, primary).title.kind == "leads for long"
    assert explain_node(idle, "A1").title.kind == "failure unseen"
    assert explain_node(idle, "A2").title.kind == "promises unseen"
    assert explain_cell(idle, "A2", 2).title.kind == "cell unseen"
    assert [r.kind for r in explain_instance(idle, 2).lines] == ["value unseen", "events missing"]
    cluster.submit("late")
    cluster.run(0.5)
    kinds = [explain_instance(late(), instance).title.kind for instance in (2, 3, 4)]
    assert kinds == ["value unseen", "holds", "untouched"]


@pytest.mark.slow
@seeds(4, many=60)
def test_nothing_contradicts_the_complete_run(seeds: range) -> None:
    for seed in seeds:
        entries = run(seed)[:4_000]
        rng = random.Random(seed)
        for is_late in (True, False, False):
            first, end = sorted(rng.sample(range(1, len(entries)), 2))
            until = entries[: end + rng.choice([5, 100, 1_000])]
            seen = skipping(until, 1 if is_late else first, end)
            part = evidence_of(seen)
            whole = evidence_of(until).view
            compare_nodes(part, whole)
            compare_instances(part, whole)
            for entry in seen[-20:]:
                assert not [r for r in explain_event(part, entry).lines if "WRONG" in r.text]


def compare_nodes(part: Evidence, whole: ClusterView) -> None:
    for node in (*part.view.leaders, *part.view.acceptors):
        true = whole.nodes[node.name]
        assert not node.status_seen or node.status == true.status
        assert not node.role_seen or node.is_primary == true.is_primary
        lines = explain_node(part, node.name).lines
        assert lines[-1].kind == "events missing"
        assert not [reason for reason in lines if "WRONG" in reason.text]


def compare_instances(part: Evidence, whole: ClusterView) -> None:
    for instance in range(1, whole.highest_instance + 1):
        lines = explain_instance(part, instance).lines
        chosen = whole.chosen_value(instance)
        assert not [reason for reason in lines if "WRONG" in reason.text]
        assert part.view.chosen_value(instance) in (None, chosen)
        if lines[0].kind != "instance unseen":
            is_decided = lines[0].kind in ("holds", "value unseen", "votes unseen", "too old")
            assert is_decided == (chosen is not None), lines[0].text
        for node in whole.acceptors:
            if whole.cell(node.name, instance).state is CellState.CHOSEN:
                assert explain_cell(part, node.name, instance).title.kind != "no vote"


def test_a_half_seen_instance_does_not_stop_the_vote_count_from_forgetting() -> None:
    count = VoteCounter(quorum=2, max_instances=8)

    def chooses(node: str, instance: int) -> bool:
        count.observe(node, ev.AcceptedValue(instance, ProposalNumber(1, 1), NOOP, 0))
        return any(
            vote.chooses
            for vote in count.observe(node, ev.Synced(mark=0, records=1, bytes=0, disk=""))
        )

    chooses("A1", 500)
    for instance in range(501, 700):
        assert [chooses("A1", instance), chooses("A2", instance)] == [False, True]
    assert (len(count._votes), count._evicted) == (9, [501, 692])
    assert not any(chooses(node, 501) for node in ("A1", "A2"))
    assert chooses("A2", 500)
