"""The footer has the same keys in the same places, and shows which are switched on."""

import random

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.lab import Lab
from paxos_tui.console.screens.footer_actions import footer_actions
from paxos_tui.console.widgets.footer import fit_entries, footer_parts
from paxos_tui.picture.parts import text_of
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.live import LiveTimeline
from paxos_tui.timeline.timeline import RecordedTimeline, Timeline
from tests.tui.driving import timeline_of
from tests.tui.lessons import at_task

LIVE = " s submit  w load  1-5 fail acceptor  p primary  a adversary  ? help  q quit"


def footer(timeline: Timeline, width: int = 80) -> str:
    return text_of(footer_parts(fit_entries(footer_actions(timeline), width)))


def indexed(trace: str) -> Timeline:
    timeline = timeline_of(trace)
    while timeline.work_once():
        pass
    return timeline


@pytest.mark.parametrize(("acceptors", "keys"), [(1, "1"), (3, "1-3"), (9, "1-9"), (15, "1-9")])
def test_the_footer_names_the_keys_of_the_acceptors_that_exist(acceptors: int, keys: str) -> None:
    cluster = Cluster(ClusterConfig(acceptors=acceptors))
    try:
        assert footer(LiveTimeline(cluster)) == LIVE.replace("1-5", keys)
    finally:
        cluster.stop()


@pytest.mark.parametrize(
    ("trace", "switched_on"),
    [
        ("fresh", []),
        ("adversarial", ["ADVERSARY"]),
        ("no_quorum", ["FAIL", "ACCEPTOR"]),
        ("two_primaries", ["PARTITION"]),
    ],
)
def test_a_fault_capitalises_its_key_and_moves_none(trace, switched_on, monkeypatch) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    timeline = indexed(trace)
    fresh = indexed("fresh")
    assert timeline.position == 0, "keys act on the present, wherever the cursor is"
    assert footer(fresh) == LIVE
    # In a narrower footer, a partition makes room for h.
    for width in (140, 200) if "PARTITION" in switched_on else (60, 80, 120, 200):
        assert footer(timeline, width).lower() == footer(fresh, width).lower()
    words = footer(timeline, 200).split()
    assert [word for word in words if len(word) > 1 and word.isupper()] == switched_on


def test_a_partition_offers_h_at_every_width_in_place_of_the_last_keys(monkeypatch) -> None:
    assert "heal" not in footer(indexed("two_primaries"), 200), "a recording cannot be healed"
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    lab = Lab()
    lab.do("partition L1,A1 | L2,A2,A3")
    pairs = [(indexed("two_primaries"), indexed("fresh")), (LabTimeline(lab), LabTimeline(Lab()))]
    for split, whole in pairs:
        for width in range(40, 200):
            text = footer(split, width).lower()
            before, _ = text.split("  h heal  ")
            assert len(text) <= width
            unlit = before.removesuffix("  x partition")
            assert footer(whole, width).lower().startswith(unlit)


def test_h_displaces_no_lit_key_and_never_submit_help_or_quit(monkeypatch) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    split = footer_actions(indexed("two_primaries"))
    rng = random.Random(1)
    for width in [80] * 30 + [*range(60, 140)]:
        lit = {"x", *rng.sample(["w", "1-5", "p", "a"], rng.randint(0, 4))}
        entries = [entry._replace(is_on=entry.key in lit) for entry in split]
        without_h = fit_entries([entry for entry in entries if entry.key != "h"], width)
        shown = fit_entries(entries, width)
        keys = {entry.key for entry in shown}
        assert keys >= {"s", "?", "q", *(entry.key for entry in without_h if entry.is_on)}
        assert "h" in keys or keys <= {"s", "?", "q", *lit}
        assert len(text_of(footer_parts(shown))) <= width


def test_every_footer_fits_and_ends_with_help_and_quit() -> None:
    for timeline in (indexed("fresh"), LabTimeline(Lab())):
        for width in range(60, 200):
            text = footer(timeline, width)
            assert len(text) <= width
            assert text.endswith("  ? help  q quit")
            assert "   " not in text


def test_the_footer_of_a_lesson_has_only_the_keys_that_are_introduced() -> None:
    expected = " . deliver  H hint  home restart  V solution  U all lessons  ? help  q quit"
    assert footer(at_task("1").timeline) == expected
