"""A long gap is shown with its true range and count, though only its first holes have events."""

import random

import pytest

from paxos_engine import ClusterConfig, read_trace
from paxos_engine.roles import events as ev
from paxos_engine.trace.holes import above, count_instances, without
from paxos_tui.picture.gaps import gap_lines
from paxos_tui.picture.status import status_sentences
from tests.ladder.reading import label_text, ladder_of
from tests.runtime.driving import converged_history, new_cluster
from tests.trace.gap_events import asks_from, learned, trace, view_of


def heading(entries):
    return "".join(part.text for part in gap_lines(view_of(entries), 120, 2)[0])


def missing_labels(entries):
    return [label_text(row) for row in ladder_of(entries).rows if row.what == "misses"]


@pytest.mark.slow
def test_a_leader_that_was_down_shows_all_that_it_fetches(tmp_path):
    path = tmp_path / "run.jsonl"
    with new_cluster(ClusterConfig(record=path)) as cluster:
        cluster.submit("first").result()
        converged_history(cluster)
        cluster.fail("L1")
        instances = [cluster.submit(f"v{number}").result().instance for number in range(100)]
        cluster.runner.sleep(0.1)  # or it would still get the last votes
        cluster.recover("L1")
        cluster.submit("last").result()
        converged_history(cluster)
    entries = list(read_trace(path))
    assert f"is missing #{instances[0]} to #{instances[-1]} " in missing_labels(entries)[0]
    assert " 100 filled" in heading(entries)
    assert [gap.instance for gap in view_of(entries).gaps] == instances
    (fetched,) = view_of(entries).gap_ranges
    assert (fetched.first, fetched.last, fetched.count) == (instances[0], instances[-1], 100)


def test_the_open_instances_are_counted_without_those_known_in_between():
    entries = trace(*learned(1, 100, 201), *asks_from(2))
    assert missing_labels(entries)[0].startswith("L1 is missing #2 to #99, #101 to #200 ")
    assert " 198 open" in heading(entries)
    view = view_of(entries)
    view.advance(100.0)
    assert any("#2 and 197 more are open" in part.text for part in status_sentences(view))


def test_a_repeated_request_counts_no_instance_twice():
    fetched = learned(*range(1, 51), source="catch-up")
    entries = trace(*learned(201), *asks_from(1), *fetched, *asks_from(51), *asks_from(51))
    assert " 150 open  50 filled" in heading(entries)


def test_the_count_goes_on_beyond_the_gaps_that_are_listed():
    fetched = learned(*range(1, 1_501), source="catch-up")
    assert " 1,500 filled" in heading(trace(*learned(1_501), *asks_from(1), *fetched))


@pytest.mark.parametrize(
    ("event", "counts"),
    [
        (ev.SnapshotMade("installed", 150, "", 1), (50, 150)),
        (ev.Crashed("crash", ""), (0, 0)),
    ],
)
def test_a_snapshot_fills_and_a_crash_forgets_unlisted_holes(event, counts):
    view = view_of(trace(*learned(201), *asks_from(1), event))
    assert (view.open_gap_count, view.filled_gap_count) == counts


def test_after_missing_events_the_range_is_not_shown_as_complete():
    entries = trace(*learned(1), ev.Skipped(500), *learned(301), *asks_from(2))
    assert "#2 to #65 and perhaps more" in missing_labels(entries)[0]
    assert " 64+ open" in heading(entries)


def test_a_restart_begins_at_what_the_disk_holds():
    restarted = ev.Restarted(None, 0, 7, 0, "")
    entries = trace(*learned(*range(1, 10)), restarted, *learned(201), *asks_from(8))
    assert "#8 to #200 later" in missing_labels(entries)[0]


def test_a_copy_keeps_its_counts_while_the_original_goes_on():
    entries = trace(*learned(201), *asks_from(1), *learned(100), *asks_from(1))
    view = view_of(entries[:-66])
    copy = view.copy()
    view.apply_all(entries[-66:])
    copy.apply_all(entries[-65:])
    assert (view.open_gap_count, copy.open_gap_count) == (199, 200)
    assert (view.filled_gap_count, copy.filled_gap_count) == (1, 0)


def test_spans_behave_like_a_set():
    for seed in range(50):
        rng = random.Random(seed)
        spans = ((1, 30),)
        expected = set(range(1, 31))
        for instance in rng.choices(range(33), k=25):
            spans = without(spans, instance)
            expected.discard(instance)
            assert [n for first, last in spans for n in range(first, last + 1)] == sorted(expected)
            assert count_instances(above(spans, 15)) == sum(n > 15 for n in expected)
