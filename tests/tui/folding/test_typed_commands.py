"""Under an adversary, the last typed command stays readable on a small screen."""

import re
from collections import defaultdict

import pytest

from paxos_engine.ladder.label_parts import has_crossed_arrow
from paxos_engine.ladder.rows import Row
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Promise
from paxos_tui.folding.fold import Fold
from tests.tui.driving import timeline_of
from tests.tui.folding.log_oracle import Run, Screen
from tests.tui.folding.runs import growing, indexed, page
from tests.tui.folding.typed_runs import (
    NAMES,
    SMALL_HEIGHT,
    drawn,
    election_run,
    random_typed_run,
    typed_run,
)

TWO_DOWN = ("A1", "A2")

SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 8))]


def watch(entries, commands):
    """Yield each command, with a timeline that has followed the run until the user looked."""
    timeline = timeline_of(entries)
    timeline.cursor.follow()
    for command in commands:
        timeline.cursor.index.advance(command.seen_at - timeline.indexed_count)
        yield command, timeline


def at_end(entries):
    timeline = indexed(entries)
    timeline.cursor.follow()
    timeline.log.resize(SMALL_HEIGHT)
    return timeline


class Events:
    """The delays and votes of a run, from its raw events."""

    def __init__(self, entries):
        self.entries = entries
        self.sent_at = {it.event.message: it.t for it in entries if type(it.event) is ev.Sent}
        self.votes = defaultdict(list)
        for entry in entries:
            if type(entry.event) is ev.AcceptedValue:
                self.votes[entry.event.instance, entry.event.number].append(entry)

    def check(self, row, text):
        if row.what == "arrival":
            arrivals = [self.entries[message.seq] for message in row.messages]
            delay = max(it.t - self.sent_at[it.event.message] for it in arrivals)
            assert f"+{delay * 1000:.0f} ms" in text
        elif found := re.search(r"accepted #(\d+) .*by (\d)", text):
            votes = self.votes[int(found[1]), row.number]
            assert int(found[2]) == len({it.node for it in votes if it.seq < row.last_seq}), text


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        {"count": 5},
        {"count": 3, "down": TWO_DOWN, "load": 10},
        pytest.param({"count": 30, "down": TWO_DOWN}, marks=pytest.mark.slow),
        pytest.param({"count": 20, "profile": "lossy", "load": 50}, marks=pytest.mark.slow),
        pytest.param({"count": 20, "profile": "jittery"}, marks=pytest.mark.slow),
        pytest.param({"count": 1, "pause": 90}, marks=pytest.mark.slow),
    ],
    ids=str,
)
def test_the_rows_of_a_command_have_true_figures_and_few_labels_are_cut(options):
    entries, commands = typed_run(**options)
    events = Events(entries)
    rows = []
    for command, timeline in watch(entries, commands):
        assert timeline.log.is_folded
        lines = page(timeline, SMALL_HEIGHT)
        texts = drawn(lines, timeline.seq)
        assert f"request {command.value}" in "".join(texts)
        for line, text in zip(lines, texts, strict=True):
            if isinstance(line, Row):
                events.check(line, text)
                rows.append(text)
    every_row = drawn(timeline.latest_ladder.rows, timeline.seq)
    for texts in (rows, every_row):
        cut = [text for text in texts if "…" in text]
        assert len(cut) <= len(texts) / 10, "\n".join(cut)


@pytest.mark.slow
@pytest.mark.parametrize("width", [80, 120])
def test_every_kind_of_row_says_that_it_was_doubled(width):
    entries = typed_run(count=12, mode="classic")[0]
    doubled = {it.event.message for it in entries if type(it.event) is ev.Duplicated}
    kinds = set()
    for row in at_end(entries).latest_ladder.rows:
        [text] = drawn([row], len(entries), width)
        if row.what == "arrival" or doubled.isdisjoint(it.ident for it in row.messages):
            assert "doubled" not in text
        elif "doubled" in text:
            kinds.add(row.what)
        else:  # a narrow row has more important things to say
            assert width == 80, text
            tells_lost_try = has_crossed_arrow(row, len(entries)) and "lost" in text
            assert "[CHOSEN]" in text or "…" in text or tells_lost_try, text
    assert kinds >= {"request", "prepare", "accept", "accepted"}


@pytest.mark.slow
def test_spare_lines_go_to_the_prepare_and_promises_of_the_newest_command():
    for command, timeline in watch(*typed_run(count=5, mode="classic")):
        screen = "\n".join(drawn(page(timeline, 18), timeline.seq, 120))
        steps = rf"(?s)request {command.value}.* prepare .* promise .* accept #{command.instance} "
        assert re.search(steps, screen), screen


@pytest.mark.slow
def test_a_command_is_drawn_whole_or_not_at_all_after_the_outline_was_thinned(monkeypatch):
    monkeypatch.setattr("paxos_tui.folding.run_outline.MAX_LINES", 60)
    entries, commands = typed_run(count=30, down=TWO_DOWN)
    timeline = at_end(entries)
    assert timeline.cursor.index.outline.whole().commands_from
    run = Run()
    for entry in entries:
        run.read(entry)
    texts = drawn(page(timeline, 1_000), timeline.seq)
    assert f"request {commands[-1].value}" in "".join(texts)
    assert "contains 14+ commands" in "".join(drawn(page(timeline, 1_000), timeline.seq, 120))
    assert not list(Screen(NAMES, texts, run).faults()), "\n".join(texts)


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("seed", range(8))
def test_the_four_statements_hold_at_every_height(seed):
    entries = random_typed_run(seed)
    run = Run()
    read_count = 0
    for timeline in growing(entries, len(entries) // 6):
        for entry in entries[read_count : timeline.seq + 1]:
            run.read(entry)
        read_count = timeline.seq + 1
        for height in range(2, 16) if timeline.log.is_folded else ():
            texts = drawn(page(timeline, height), timeline.seq)
            assert not list(Screen(NAMES, texts, run).faults()), "\n".join(texts)


@pytest.mark.slow
def test_a_low_page_counts_votes_to_have_room_for_the_newest_command():
    entries, commands = typed_run(3)
    pages = [
        "\n".join(drawn(page(timeline, 7), timeline.seq))
        for command in commands
        for timeline in growing(entries[: command.seen_at], step=command.seen_at)
    ]
    assert any(re.search(r"(?s)\d votes?\b.*CHOSEN", text) for text in pages), pages


def test_no_fold_repeats_that_the_command_was_chosen():
    for command, timeline in watch(*typed_run(count=5)):
        screen = "\n".join(drawn(page(timeline, SMALL_HEIGHT), timeline.seq))
        assert "chosen" not in screen.partition(f"request {command.value}")[2]


def test_a_tall_screen_shows_more_and_opening_the_folds_gives_every_row():
    timeline = at_end(typed_run(count=5)[0])
    assert len(page(timeline, 35)) > 30
    log = timeline.log
    log.resize(SMALL_HEIGHT)
    while fold := next((line for line in log.lines() if isinstance(line, Fold)), None):
        log.go_to_row(fold.seq)
        log.open_fold(fold)
    assert [row.seq for row in log.lines()] == [row.seq for row in timeline.latest_ladder.rows]


def test_a_jump_to_a_folded_message_shows_its_row():
    timeline = at_end(typed_run(count=5)[0])
    arrivals = [row for row in timeline.latest_ladder.rows if row.what == "arrival"]
    for row in arrivals[-8:]:
        timeline.go_to_event(row.seq)
        timeline.finish_seek()
        selected = timeline.log.selected_line()
        assert (type(selected), selected.seq) == (Row, row.seq)


def is_on_page(row, lines):
    """Return whether a row has a line, or lies in a fold that has one."""
    return any(it.covers(row.seq) if isinstance(it, Fold) else it.seq == row.seq for it in lines)


def promised_by(entries, election):
    """Return the acceptors whose promise had been delivered when a leader won."""
    events = [entry.event for entry in entries[: election.seq]]
    sent = [it for it in events if type(it) is ev.Sent and type(it.body) is Promise]
    promises = {it.message for it in sent if it.body.number == election.event.number}
    return sorted(
        {it.from_ for it in events if type(it) is ev.Delivered and it.message in promises}
    )


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("then", ["calm", "hostile"])
def test_an_election_never_seems_to_be_won_by_too_few_promises(seed, then):
    entries = election_run(seed, then)
    election = [entry for entry in entries if type(entry.event) is ev.BecamePrimary][-1]
    quorum = " ".join(promised_by(entries, election))
    timeline = at_end(entries)
    rows = [row for row in timeline.latest_ladder.rows if row.number == election.event.number]
    promises = [row for row in rows if row.kind == "promise" and row.seq < election.seq]
    heard = [
        sum(it.fate_in_row(election.seq) == "delivered" for it in row.links()) for row in promises
    ]
    for height in (7, SMALL_HEIGHT - 1, SMALL_HEIGHT, 18):
        lines = page(timeline, height)
        screen = "\n".join(drawn(lines, timeline.seq))
        assert max(heard) == 3 or f"leads  promised by {quorum}" in screen, screen
        assert all(is_on_page(row, lines) for row in promises), screen


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("event", "kind"),
    [
        (ev.Submitted, "request"),
        (ev.Proposed, "accept"),
        (ev.AcceptedValue, "accept"),
        (ev.ValueChosen, "accepted"),
        (ev.Answered, "reply"),
    ],
)
def test_a_jump_to_an_event_selects_the_row_of_its_message(event, kind):
    entries = typed_run(count=5)[0]
    timeline = at_end(entries)
    found = [entry for entry in entries if type(entry.event) is event][-4:]
    assert found
    for entry in found:
        timeline.go_to_event(entry.seq)
        timeline.finish_seek()
        timeline.log.go_to_row_of_event()
        timeline.finish_seek()
        row = timeline.log.selected_line()
        assert row in timeline.log.page()
        assert row.kind == kind
        if event is ev.Submitted:
            assert row.subject == entry.event.command.value
        else:
            assert any(low <= entry.event.instance <= high for low, high in row.instances)
