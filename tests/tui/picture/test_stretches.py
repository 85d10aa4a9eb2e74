"""Where the rows of the instance table begin under a load, and what they say."""

import re

import pytest

from paxos_engine import ClusterView, Command, Entry, ProposalNumber, TraceLevel
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP
from paxos_engine.trace.view import coverage
from paxos_engine.trace.view.stretch import Share, count_stretch
from paxos_engine.why.stretch import explain_stretch
from paxos_tui.picture.parts import GLYPHS
from paxos_tui.picture.stretch_layout import divide
from paxos_tui.picture.stretch_remarks import stretch_remarks
from paxos_tui.picture.stretches import share_cell
from tests.tui.folding.runs import loaded_run
from tests.tui.folding.stretches import outage_run, stretch_texts, view_of, wipe_run

VALUE = Command("C1", 1, "work-1")
FIRST = ProposalNumber(1, 2)
SECOND = ProposalNumber(2, 1)


def emit(view: ClusterView, node: str, event: ev.Event) -> None:
    view.apply(Entry(view.version, view.now, node, event))


def choose(view: ClusterView, instances, number=FIRST, value=VALUE, without="") -> None:
    """Have every node accept or learn `value`, in ten instances a second."""
    for instance in instances:
        view.advance(view.now + 0.1)
        for node in view.acceptors:
            if node.name == without:
                continue
            emit(view, node.name, ev.AcceptedValue(instance, number, value, view.version))
            emit(view, node.name, ev.Synced(view.version, 1, 1))
        for node in view.leaders:
            emit(view, node.name, ev.Learned(instance, number, value, "votes"))


@pytest.mark.parametrize("kept", [None, 3])
def test_an_outage_has_a_row_also_after_its_cells_are_gone(kept: int | None) -> None:
    assert stretch_texts(view_of(outage_run(), kept=kept), rows=4) == [
        "#1… ■ ■ □ □ □ 11 chosen under 1.L2",
        "#12… ■ ■ · □ □ 10 chosen under 1.L2 A1 was down",
        "#22… ■ ■ □ □ □ 20 chosen under 1.L2",
    ]


def test_a_merged_row_still_says_who_missed_how_much() -> None:
    (text,) = stretch_texts(view_of(outage_run()), rows=2)
    assert text == "#1… ■ ■ 75% □ □ 41 chosen under 1.L2 A1 was down, missed 10"


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        (lambda faults: faults.partition([["A1"]]), "cut off"),
        (lambda faults: faults.cut("L2", "A1"), "cut off"),
    ],
)
def test_a_node_that_is_up_and_stops_voting_gets_a_row(fault, cause: str) -> None:
    actions = {1: lambda cluster: fault(cluster.faults), 4: lambda cluster: cluster.faults.clear()}
    texts = stretch_texts(view_of(loaded_run(5, 10, actions)), rows=4)
    assert texts[1] == f"#12… ■ ■ · □ □ 30 chosen under 1.L2 A1 was {cause}"
    assert texts[2].endswith("under 1.L2")


def test_a_silence_gets_a_row_only_if_it_leaves_holes() -> None:
    view = view_of(outage_run()[:1])
    choose(view, range(1, 11))
    choose(view, range(11, 51), without="A1")
    choose(view, range(51, 91))
    assert stretch_texts(view, rows=4)[1] == "#11… ■ ■ · □ □ 40 chosen under 1.L2 A1 was silent"
    choose(view, range(11, 51))
    assert stretch_texts(view, rows=4) == ["#1… ■ ■ □ □ □ 87 chosen under 1.L2"]


@pytest.mark.slow
def test_a_bad_network_has_a_row_and_mixed_causes_only_a_count() -> None:
    actions = {
        0: lambda cluster: cluster.fail("A1"),
        1: lambda cluster: cluster.recover("A1"),
        2: lambda cluster: cluster.faults.set_link("L2", "A1", LinkFaults(loss=0.5)),
        4: lambda cluster: cluster.faults.clear(),
    }
    view = view_of(loaded_run(7, 10, actions))
    (text,) = [text for text in stretch_texts(view) if "network" in text]
    assert re.fullmatch(r"#22… .* 20 chosen under 1.L2 on a bad network", text)
    assert re.search(r"L2 A1 missed \d+$", stretch_texts(view, rows=2)[0])


def told(view: ClusterView, first: int, last: int) -> tuple[str, str]:
    """Return the fullest remark of a stretch, and its explanation."""
    remark = stretch_remarks(view, count_stretch(view, first, last))[0]
    return remark.text, " ".join(it.text for it in explain_stretch(view, first, last).reasons)


@pytest.mark.slow
def test_a_stretch_tells_only_a_wait_of_its_own_instances() -> None:
    actions = {
        1: lambda cluster: cluster.faults.partition([["L2", "A1"]]),
        4: lambda cluster: cluster.faults.set_link("L1", "A2", LinkFaults(loss=1)),
        8: lambda cluster: cluster.faults.set_link("L1", "A2", LinkFaults()),
    }
    entries = loaded_run(11, 5, actions)
    before = view_of(entries, until=4)
    after = view_of(entries)
    last = before.matrix.highest_chosen
    (wait,) = re.findall(r"commands waited \S+", told(before, 1, last)[0])
    assert all(wait in text for text in told(after, 1, last))
    for text in told(after, last + 1, after.highest_instance):
        assert re.search(r"commands waited [3-6]\.", text)


def test_a_trace_without_messages_says_lacks_also_where_the_cause_is_known() -> None:
    run = loaded_run(
        2, 10, {1: lambda cluster: cluster.fail("A1")}, trace_level=TraceLevel.PROTOCOL
    )
    remark, explanation = told(view_of(run), 1, 20)
    assert remark == "A1 was down, lacks 9"
    assert "A1 lacks 9 votes" in explanation


def test_a_lost_quorum_has_a_row() -> None:
    actions = {
        1: lambda cluster: [cluster.fail(node) for node in ("A1", "A2")],
        2: lambda cluster: [cluster.recover(node) for node in ("A1", "A2")],
    }
    view = view_of(loaded_run(4, 10, actions))
    assert stretch_texts(view, rows=2)[0].endswith("1 outage")
    texts = stretch_texts(view)
    assert re.fullmatch("#12… .* 10 chosen under 1.L2 waited for a quorum", texts[1])
    stretch = count_stretch(view, 12, 21)
    held_up_twice = stretch._replace(incidents=stretch.incidents * 2)
    assert stretch_remarks(view, held_up_twice)[0].text == "waited for a quorum"


def test_a_vote_for_another_value_is_not_missed() -> None:
    view = view_of(outage_run()[:1])
    for instance in (1, 2):
        emit(view, "A1", ev.AcceptedValue(instance, FIRST, NOOP, 1))
    choose(view, [1, 2, 3], SECOND, without="A1")
    assert stretch_texts(view, 2) == ["#1… ■ ■ △ □ □ 2 chosen under 2.L1 A1 voted for other values"]


@pytest.mark.slow
@pytest.mark.parametrize("thrifty", [False, True])
def test_nothing_is_missed_at_any_moment_of_a_calm_run(thrifty: bool) -> None:
    view = ClusterView()
    remarks = set()
    for entry in loaded_run(3, 20, thrifty=thrifty):
        view.apply(entry)
        if type(entry.event) is ev.Synced and view.matrix.highest_chosen > 3:
            stretch = count_stretch(view, 1, view.matrix.highest_chosen)
            assert not any(share.missed for share in stretch.shares.values())
            remarks |= {remark.text for remark in stretch_remarks(view, stretch)[:1]}
    assert remarks == ({"not every acceptor was asked"} if thrifty else set())


def test_a_stretch_counts_an_open_instance_once_it_is_overdue() -> None:
    view = view_of(outage_run()[:1])
    choose(view, [1, 2, 4, 5])
    assert stretch_texts(view, 2)[0].endswith("3 chosen under 1.L2")
    choose(view, range(6, 40))
    assert stretch_texts(view, 2)[0].endswith(", 1 open")


def test_forgetting_old_numbers_chooses_no_open_instance(monkeypatch) -> None:
    monkeypatch.setattr(coverage, "MAX_SPANS", 8)
    view = view_of(outage_run()[:1])
    for instance in (1, *range(3, 20)):
        choose(view, [instance], ProposalNumber(instance, 1))
    assert len(view.matrix.coverage.chosen.spans) == 8
    assert count_stretch(view, 1, 19).open == 1


def test_what_a_new_disk_calls_compacted_is_not_missed() -> None:
    assert stretch_texts(view_of(wipe_run("A1"), until=2))[0].startswith("#1… ■ ■ ■ · □ □")
    assert stretch_texts(view_of(wipe_run("A1")))[0].startswith("#1… ■ ■ ■ ░ □ □")


def test_what_was_not_seen_is_neither_missed_nor_open() -> None:
    header, *entries = outage_run()
    view = view_of([header, *(entry for entry in entries if entry.t > 2.6)])
    assert stretch_texts(view)[0].endswith(" not seen")
    stretch = count_stretch(view, 1, view.highest_instance)
    assert not stretch.open
    assert not any(share.missed for share in stretch.shares.values())


def test_a_node_whose_events_are_missing_misses_nothing() -> None:
    header, *entries = outage_run()
    view = view_of([header, *(it for it in entries if it.t > 2.6 and it.node != "A2")])
    assert count_stretch(view, 31, 40).shares["A2"] == Share(unseen=10)


def test_takeovers_no_ops_found_values_and_open_instances_have_rows() -> None:
    view = view_of(outage_run()[:1])
    choose(view, range(1, 11))
    choose(view, [11, 12], SECOND, NOOP)
    choose(view, [*range(13, 21), *range(24, 51)], SECOND)
    choose(view, range(51, 61), ProposalNumber(3, 2))
    for instance in (13, 14):
        emit(view, "L1", ev.GapFilled(instance, "takeover", "found", VALUE, FIRST))
    assert stretch_texts(view) == [
        "#1… ■ ■ □ □ □ 10 chosen under 1.L2",
        "#11… ■ ■ □ □ □ 2 no-ops fill a gap",
        "#13… ■ ■ □ □ □ 2 chosen under 2.L1 re-proposed by L1",
        "#15… ■ ■ □ □ □ 6 chosen under 2.L1",
        "#21… ◇ ◇ · · · 3 open",
        "#24… ■ ■ □ □ □ 27 chosen under 2.L1",
        "#51… ■ ■ □ □ □ 9 chosen under 3.L2",
    ]
    assert range(21, 24) in divide(view, 4)


def test_old_rows_merge_first_and_the_others_stay_put() -> None:
    view = view_of(outage_run()[:1])
    choose(view, range(1, 40))
    for instance in range(40, 90, 2):
        choose(view, [instance + 1])  # the one before it is open for a moment
        assert [row.start for row in divide(view, 4, typed=[10, 20])] == [1, 20, 21, instance + 1]
        choose(view, [instance])


def test_a_violation_never_merges() -> None:
    view = view_of(outage_run()[:1], kept=10)
    choose(view, range(1, 8))
    choose(view, [5], SECOND, NOOP)
    choose(view, range(8, 60))
    rows = divide(view, 3, typed=[40, 50], violated=[20])
    assert [row.start for row in rows] == [1, 5, 6, 20, 21, 59]


@pytest.mark.parametrize(
    ("share", "text"),
    [
        (Share(held=9), "□"),
        (Share(missed=9), "·"),
        (Share(held=99_999, missed=1), "99%"),
        (Share(held=1, missed=99_999), "<1%"),
        (Share(held=1, missed=1, compacted=8, unseen=8), "50%"),
        (Share(held=1, compacted=8), "□░"),
        (Share(held=1, unseen=8), "□?"),
        (Share(compacted=8), "░"),
        (Share(unseen=8), " "),
    ],
)
def test_a_share_is_never_rounded_to_all_or_none(share: Share, text: str) -> None:
    assert share_cell(share, GLYPHS.accepted, GLYPHS).text == text
