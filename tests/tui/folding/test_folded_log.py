"""The folded log: what it keeps, what its folds add up to, and what it costs."""

from functools import cache

import pytest

from paxos_engine import Ladder
from paxos_engine.ladder.labels import row_label
from paxos_engine.ladder.rows import Row
from paxos_tui.folding.fold import Fold
from paxos_tui.folding.run_outline import RunOutline
from tests.tui.folding.runs import fail_primary, growing, indexed, loaded_run, page, turn_hostile

HIGH = 1_000
"""A height at which nothing scrolls away."""


@cache
def hostile_takeover():
    return loaded_run(8, actions={1: turn_hostile, 3: fail_primary})


@cache
def calm_takeover():
    return loaded_run(14, actions={1: fail_primary})


def follow(entries, height):
    """Yield the lines of the log, frame by frame, once the load has begun."""
    for timeline in growing(entries):
        if timeline.log.is_folded:
            yield page(timeline, height)


def last_lines(entries, height):
    return page(at_end(entries), height)


def at_end(entries):
    timeline = indexed(entries)
    timeline.cursor.follow()
    assert timeline.log.is_folded
    return timeline


@cache
def calm_takeover_at_end():
    return at_end(calm_takeover())


def labels(lines):
    rows = [line for line in lines if isinstance(line, Row)]
    texts = (" ".join(part.text for part in row_label(row)) for row in rows)
    return [text.partition(" promised by")[0] for text in texts]  # that depends on the delays


def summaries(lines):
    folds = [line for line in lines if isinstance(line, Fold)]
    return [part.summary() for fold in folds for part in (fold, *fold.omitted)]


@pytest.mark.slow
def test_rows_and_folds_add_up_to_the_whole_run():
    timeline = at_end(hostile_takeover())
    lines = page(timeline, HIGH)
    rows = timeline.log.ladder().rows
    assert len(lines) < len(rows) / 2
    assert len(labels(lines)) + sum(fold.rows for fold in summaries(lines)) == len(rows)


@pytest.mark.slow
def test_messages_to_a_failed_node_do_not_count_as_lost():
    totals = summaries(page(calm_takeover_at_end(), 30))
    assert sum(total.lost for total in totals) == 0
    assert sum(total.retries for total in totals) > 0


@pytest.mark.slow
@pytest.mark.parametrize("height", [7, 11, 22])
@pytest.mark.parametrize("run", [calm_takeover, hostile_takeover])
def test_the_failure_and_the_new_primary_stay_in_every_frame(run, height):
    frames = []
    for lines in filter(None, follow(run(), height)):
        assert len(lines) <= height
        frames.append(labels(lines))
    has_both = ["L2 fails" in frame and "L1 leads" in frame for frame in frames]
    assert all(has_both[has_both.index(True) :])
    assert sum(has_both) > 30


@pytest.mark.slow
def test_a_takeover_is_whole_where_there_is_room():
    shown = labels(page(calm_takeover_at_end(), 30))
    after_failure = " | ".join(shown[shown.index("L2 fails") :])
    for words in ("asks who is primary", "L1 tries to lead", "prepare 2.L1", "promise", "L1 leads"):
        assert words in after_failure


@pytest.mark.slow
def test_late_answers_and_repeats_are_folded_before_the_steps_of_a_takeover():
    outline = labels(page(calm_takeover_at_end(), 11))[:-3]
    assert [label.split()[0] for label in outline] == ["L2", "L1", "prepare", "promise", "L1"]


@pytest.mark.slow
@pytest.mark.parametrize("rate", [1, 2])
def test_a_gentle_load_is_folded_too(rate):
    assert "L1 leads" in labels(last_lines(loaded_run(12, rate, {2: fail_primary}), 11))


def test_a_run_without_a_load_or_an_adversary_is_never_folded():
    timeline = indexed(loaded_run(5, 2, {2: fail_primary}, "set x {}".format))
    assert timeline.log.lines() == list(timeline.log.ladder().rows)


def test_an_adversary_folds_a_run_without_a_load():
    *_, timeline = growing(loaded_run(1, 0, {0: turn_hostile}))
    assert timeline.log.is_folded


def test_a_fault_among_the_newest_rows_is_drawn_once():
    entries = loaded_run(2, actions={1: lambda cluster: cluster.fail("A1")})
    failure = next(entry.seq for entry in entries if entry.event.name == "failed")
    assert labels(last_lines(entries[: failure + 1], 16)).count("A1 fails") == 1


@pytest.mark.slow
def test_classic_mode_folds_the_phase_one_of_each_command():
    shown = labels(last_lines(loaded_run(3, mode="classic"), 30)[:-7])
    assert [label for label in shown if label.startswith("prepare")] == [
        "prepare 1.L2 asks what was accepted from #1 on"
    ]


def test_a_typed_command_is_picked_out_of_the_rows_that_it_shares():
    def value(number):
        return "set x 1" if number == 250 else f"work-{number}"

    entries = loaded_run(2, rate=200, value=value)
    lines = last_lines(entries, 16)
    typed = [label for label in labels(lines[:-4]) if not label.startswith(("L2", "pr"))]
    assert typed == [
        "request set x 1",
        "accept #251 set x 1 1.L2",
        "accepted #251 [CHOSEN]",
        "reply #251 ok",
    ]
    folds = [line for line in lines if isinstance(line, Fold)]
    counted = sum(fold.summary().chosen for fold in folds)
    drawn = sum(len(line.choices) for line in lines if not isinstance(line, Fold))
    assert counted + drawn == 401, "each command, and the session, is either drawn or counted"


def test_a_typed_command_counts_the_rest_of_its_row_until_a_fold_does():
    def value(number):
        return "set x 1" if number == 200 else f"work-{number}"

    entries = loaded_run(1, rate=200, value=value)
    assert "accepted #201 [CHOSEN] with 19 more" in labels(last_lines(entries, 16))


@pytest.mark.slow
@pytest.mark.usefixtures("few_rows")
def test_the_outline_outlives_the_rows_that_the_ladder_keeps_although_nobody_looks():
    timeline = indexed(calm_takeover())
    timeline.cursor.follow()
    assert "L2 fails" not in labels(timeline.log.ladder().rows)
    assert "L2 fails" in labels(page(timeline, 11))


@pytest.mark.slow
@pytest.mark.usefixtures("few_rows")
def test_every_row_is_reached_by_opening_folds_and_stepping_down():
    ladder = Ladder(10_000)
    ladder.apply_all(calm_takeover())
    timeline = indexed(calm_takeover())
    reached = []
    while timeline.log.move(1) and timeline.log.selection:
        while fold := timeline.log.selected_fold():
            timeline.log.open_fold(fold)
            timeline.finish_seek()
        timeline.finish_seek()
        reached.append(timeline.log.selected_seq)
    assert reached == [row.seq for row in ladder.rows]


@pytest.mark.slow
@pytest.mark.usefixtures("few_rows")
def test_a_swipe_in_an_opened_fold_stops_at_the_rows_that_are_not_read_yet():
    timeline = indexed(calm_takeover())
    fold = timeline.log.lines()[-1]
    timeline.log.open_fold(fold)
    timeline.finish_seek()
    timeline.log.move(10_000)
    assert fold.seq < timeline.log.selected_seq < timeline.cursor.index.ladder.rows[0].seq


@pytest.mark.slow
def test_a_frame_costs_no_more_as_the_run_grows(monkeypatch):
    work = []
    line_of = RunOutline.line_of
    monkeypatch.setattr(RunOutline, "line_of", lambda *args: work.append(1) or line_of(*args))
    costs = []
    for _ in follow(calm_takeover(), 11):
        costs.append(len(work))
        work.clear()
    half = len(costs) // 2
    assert max(costs[-10:]) <= max(costs[half : half + 10]) + 5


@pytest.mark.slow
def test_a_long_outline_is_bounded_and_keeps_its_causes(monkeypatch):
    monkeypatch.setattr("paxos_tui.folding.run_outline.MAX_LINES", 12)
    for timeline in growing(hostile_takeover()):
        assert len(timeline.cursor.index.outline._settled.lines) <= 12
    assert {"network is hostile", "L2 fails", "L1 leads"} <= set(labels(page(timeline, HIGH)))
