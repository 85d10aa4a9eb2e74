"""The status line describes the cluster's state, and the top line lists active faults."""

import pytest

from paxos_engine import ClusterView, Command, Entry, Event, ProposalNumber
from paxos_engine.roles import events as ev
from paxos_tui.console.widgets.state_pane import progress
from paxos_tui.console.widgets.status_line import fit_sentences, fit_status
from paxos_tui.picture.columns import Columns, lay_out
from paxos_tui.picture.heads import heads
from paxos_tui.picture.parts import Part, text_of
from paxos_tui.picture.status import (
    GRACE_SECONDS,
    active_faults,
    load_note,
    names,
    recovery_hint,
    status_sentences,
)
from tests.tui.scripted_views import HEADER, view_of


def status_line(view: ClusterView) -> str:
    """Return the status line."""
    return " ".join(part.text for part in status_sentences(view))


def test_gaps_that_stay_open_are_counted_with_the_key_that_fills_them() -> None:
    gaps = [(0.0, "L1", ev.GapFound(instance, "missed")) for instance in (2, 3)]
    beat = (2 * GRACE_SECONDS, "L1", ev.HeartbeatHeard(ev.ProposalNumber(1, 2), "L2"))
    view = view_of((0.0, "cluster", HEADER), *gaps, beat)
    assert "#2 and 1 more are open. Press g to fill gaps." in status_line(view)
    view = view_of((0.0, "cluster", HEADER), *gaps[:1], beat)
    assert "#2 is open. Press g to fill gaps." in status_line(view)


@pytest.mark.parametrize(
    ("groups", "away"), [([["L1", "A1"]], 2), ([["L1", "A1"], ["L2", "A2"], ["A3"]], 5)]
)
def test_a_side_without_a_quorum_is_cut_off(groups: list[list[str]], away: int) -> None:
    split = ev.FaultsChanged({"groups": groups}, "partition")
    view = view_of((0.0, "cluster", HEADER), (0.0, "network", split))
    columns = lay_out(["L1", "L2", "A1", "A2", "A3"], 160)
    line = text_of(heads(view, columns)[1])
    assert (line.count("cut"), line.count("quorum")) == (away, 2 if away == 2 else 0)


@pytest.mark.parametrize(
    ("group", "signal"), [(["L1"], "SPLIT: L1 cut off"), (["L1", "A1"], "SPLIT: 2 of 3 connected")]
)
def test_a_split_counts_acceptors_only_if_it_divides_them(group: list[str], signal: str) -> None:
    split = ev.FaultsChanged({"groups": [group]}, "partition")
    view = view_of((0.0, "cluster", HEADER), (0.0, "network", split))
    assert [*active_faults(view)] == [signal]


def test_missing_events_are_counted() -> None:
    view = view_of((0.0, "cluster", HEADER), (0.0, "cluster", ev.Skipped(1_200)))
    assert "1,200 events" in status_line(view)


@pytest.mark.parametrize(
    ("plan", "signal"),
    [
        ({"disk_delay": 0.1}, "DISKS SLOW"),
        ({"disk_delays": {"A1": 0.1, "A2": 0.1}}, "DISK OF A1 and A2 SLOW"),
    ],
)
def test_slow_disks_are_unusual(plan: dict[str, object], signal: str) -> None:
    view = view_of((0.0, "cluster", HEADER), (0.0, "network", ev.FaultsChanged(plan, "slow")))
    assert signal in [*active_faults(view)]


def test_few_nodes_are_named_and_many_counted() -> None:
    assert names(["A1"]) == "A1"
    assert names(["A1", "A2", "L2"]) == "A1, A2 and L2"
    assert names(["A1", "A2", "A3", "A4", "A5"]) == "5 nodes"


@pytest.mark.parametrize(
    ("ahead", "told"),
    [
        (8_000, "log 0 % of 8000"),
        (12_345, "log 0 % of 12k"),
        (2_500_000, "log 0 % of 2.5M"),
    ],
)
def test_a_leader_that_catches_up_says_how_far_it_is(ahead: int, told: str) -> None:
    node = view_of((0.0, "cluster", HEADER)).nodes["L1"]
    assert progress(node, ahead) == told
    node.fetched = 0.25
    assert progress(node, ahead) == "snapshot 25 %"


def test_the_status_line_has_whole_sentences_and_first_leaves_out_what_stands_above() -> None:
    primary = Part("L2 is primary.", "primary")
    waits = Part("'x' waits: 3 needed.", "fault")
    hint = Part("Press E for help.", "dim")
    down = Part("A1 is down.", "plain")
    others = [waits, hint, down]
    assert fit_sentences([], [primary], others, 80) == [primary, *others]
    assert fit_sentences([], [primary], others, 60) == others
    assert fit_sentences([], [primary], others, 45) == [waits, hint]
    assert fit_sentences([], [primary], others, 10) == [waits], "which is then cut"


@pytest.mark.parametrize(("width", "note"), [(78, "load 20/s. "), (70, "")])
def test_the_reason_for_a_wait_outlives_the_note_on_the_load(width: int, note: str) -> None:
    waits = Part("32 commands have waited up to 2.1 s: the network loses messages.", "fault")
    notes = [load_note(20, is_held_back=False)]
    shown = fit_status(notes, [Part("L2 is primary.")], [waits], width)
    assert " ".join(part.text for part in shown) == note + waits.text


def test_the_key_that_recovers_nodes_is_named_where_there_is_room() -> None:
    assert not recovery_hint(view_of((0.0, "cluster", HEADER)))
    view = view_of((0.0, "cluster", HEADER), (0.0, "A1", ev.Failed()))
    notes = [load_note(20, is_held_back=False)]
    (leading, *others) = status_sentences(view)
    for width, hint in ((78, " Press r to recover."), (50, "")):
        shown = fit_status(notes, [leading], others, width, hint=recovery_hint(view))
        assert " ".join(part.text for part in shown).endswith(f"A1 is down.{hint}")


def test_the_key_that_recovers_nodes_is_not_offered_for_a_wiped_one() -> None:
    events = [(0.0, "cluster", HEADER), (0.0, "A3", ev.Crashed("wipe", ""))]
    assert not recovery_hint(view_of(*events))
    view = view_of(*events, (0.0, "A2", ev.Paused()))
    assert text_of(recovery_hint(view)) == "Press r to recover A2."


def test_the_narrowest_columns_call_a_failed_node_down() -> None:
    view = view_of((0.0, "cluster", HEADER), (0.0, "A1", ev.Failed()), (0.0, "A2", ev.Failed()))
    columns = Columns({"L2": 8, "A1": 12, "A2": 16, "A3": 20}, 4, 23, 80)
    assert text_of(heads(view, columns)[1]).split()[-3:] == ["DOWN", "DOWN", "up"]


@pytest.mark.parametrize("event", [ev.Failed(), ev.Paused(), ev.Crashed("power cut", "")])
def test_failed_node_shows_no_heartbeat(event: Event) -> None:
    beats = [(0.0, name, ev.HeartbeatHeard(ProposalNumber(1, 1), "L1")) for name in ("A1", "A2")]
    view = view_of((0.0, "cluster", HEADER), *beats, (0.0, "A1", event))
    view.apply(Entry(9, 0.2, "A2", beats[1][2]))
    view.apply(Entry(10, 0.4, "A2", beats[1][2]))
    line = heads(view, lay_out(["A1", "A2"], 120))[2]
    assert text_of(line).split() == ["beats", "┃·", "┃╻╻"]


def test_acceptors_are_called_further_only_once_one_is_down() -> None:
    view = view_of((0.0, "cluster", HEADER), (0.0, "A1", ev.Failed()))
    assert "No further acceptor may fail." in status_line(view)


def test_no_spare_acceptor_is_claimed_while_links_are_cut() -> None:
    events = [(0.0, "cluster", HEADER), (0.0, "L2", ev.Failed())]
    assert ". 1 acceptor may fail." in status_line(view_of(*events))
    cuts = ev.FaultsChanged({"cuts": [["L1", "A1"], ["L1", "A2"]]}, "cut")
    view = view_of(*events, (0.0, "network", cuts))
    assert "may fail" not in status_line(view)
    assert [*active_faults(view)] == ["2 LINKS CUT"]


def test_a_node_that_is_down_outlives_the_note_on_the_budget() -> None:
    limit = "the console's budget; paxos-tui run has none"
    notes = [load_note(5_000, is_held_back=False, running=800, limit=limit)]
    leading, *others = status_sentences(view_of((0.0, "cluster", HEADER), (0.0, "A1", ev.Failed())))
    assert "A1 is down." in text_of(fit_status(notes, [leading], others, 78))
    assert "has none.There is no primary.A1 is down." in text_of(
        fit_status(notes, [leading], others, 118)
    )


@pytest.mark.parametrize(("is_cause_noted", "end"), [(False, ": cause not seen."), (True, ".")])
def test_a_wait_denies_no_cause_beside_a_note_that_names_one(is_cause_noted, end) -> None:
    view = view_of(
        (0.0, "cluster", HEADER),
        (0.0, "cluster", ev.Skipped(1, "contact with A2 and A3 was lost", ("A2", "A3"))),
        (0.0, "C1", ev.Submitted("C1", 1, Command("C1", 1, "x"))),
        (1.0, "L1", ev.HeartbeatHeard(ProposalNumber(1, 2), "L2")),
    )
    sentences = [part.text for part in status_sentences(view, is_cause_noted=is_cause_noted)]
    assert f"'x' has waited 1.0 s{end}" in sentences
