"""The explanation of a stretch. Its counts in random runs are in test_stretch_counts.py."""

import re

import pytest

from paxos_engine import ClusterView, Entry, Evidence, explain_instance
from paxos_engine.roles import events as ev
from paxos_engine.storage.disk import EMPTY_NOTE
from paxos_engine.why.stretch import explain_stretch
from tests.tui.folding.stretches import outage_run, view_of, wipe_run


def kinds(view: ClusterView, **options: bool) -> list[str]:
    return [reason.kind for reason in explain_stretch(view, 1, 15, **options).reasons]


def test_it_says_who_missed_what_why_and_why_that_is_safe() -> None:
    failure = next(entry for entry in outage_run() if type(entry.event) is ev.Failed)
    title, missed, safe, _ = explain_stretch(view_of(outage_run(), kept=3), 1, 30).lines
    assert title.text == "#1 to #30: 30 chosen under 1.L2."
    assert missed.text.startswith("A1 missed 10 votes in #12 to #21: it was down")
    assert f"{failure.t:.3f} s" in missed.text
    assert missed.events == (failure.seq,)
    assert "at least 2 of 3 votes" in safe.text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("node", "until", "expected"),
    [
        ("A1", 2, ["lost with the disk", "stretch safe", "lost disks wait"]),
        ("A1", 9, ["stretch compacted", "stretch dropped"]),
        ("L1", 2, ["lost with the disk", "stretch safe", "leaders fetch"]),
        ("L1", 9, ["made up for", "stretch complete"]),
    ],
)
def test_it_follows_a_wipe_and_a_new_disk(node: str, until: int, expected: list[str]) -> None:
    assert kinds(view_of(wipe_run(node), until)) == expected


def wipe(view: ClusterView, *nodes: str) -> ClusterView:
    for node in nodes:
        view.apply(Entry(view.version, view.now, node, ev.Crashed("wipe", "")))
    return view


def test_nothing_is_called_safe_once_too_many_disks_are_lost() -> None:
    view = wipe(view_of(outage_run()), "A2")
    assert "stretch safe" in kinds(view)
    assert "for ever" in [it.kind for it in explain_instance(Evidence(view, []), 15).reasons]
    assert kinds(wipe(view, "A3"))[-2:] == ["too few disks", "leaders hold it"]
    assert "no voter left" in [it.kind for it in explain_stretch(view, 12, 21).reasons]
    assert "for ever" not in [it.kind for it in explain_instance(Evidence(view, []), 15).reasons]


def test_snapshots_cover_nothing_once_every_leader_is_wiped() -> None:
    assert "snapshots lost" in kinds(wipe(view_of(wipe_run("A1")), "L1", "L2", "L3"))


def test_a_stretch_that_was_not_seen_in_full_is_not_called_complete() -> None:
    header, *entries = outage_run()
    view = view_of([header, *(entry for entry in entries if entry.t > 2.6)])
    assert [it.kind for it in explain_stretch(view, 1, 40).reasons] == ["stretch unseen"]


def test_nothing_is_called_safe_under_a_wrong_rule_or_after_an_unsafe_restart() -> None:
    view = view_of(outage_run())
    assert kinds(view, has_wrong_rule=True) == ["missed while absent", "stretch unsafe"]
    view.apply(Entry(view.version, view.now, "A2", ev.Restarted(None, 0, 0, 0, EMPTY_NOTE)))
    assert kinds(view) == ["missed while absent", "stretch unsafe"]


def test_no_instance_is_called_final_after_an_unsafe_restart() -> None:
    view = view_of(outage_run())
    assert "can never hold" in explain_instance(Evidence(view, []), 15).title.text
    view.apply(Entry(view.version, view.now, "A2", ev.Restarted(None, 0, 0, 0, EMPTY_NOTE)))
    text = " ".join(line.text for line in explain_instance(Evidence(view, []), 15).lines)
    assert not re.search("can never hold|Every quorum", text)
