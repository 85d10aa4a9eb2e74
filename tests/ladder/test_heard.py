"""A row of replies counts what has arrived, and narrow rows keep their point."""

import re
from dataclasses import replace
from functools import cache
from itertools import product

import pytest
from rich.cells import cell_len

from paxos_engine import Lab, words
from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.ladder.labels import row_label
from paxos_engine.ladder.rounds import MAX_MESSAGES_PER_ROW
from paxos_engine.ladder.rows import NOW
from paxos_engine.roles import events as ev
from paxos_engine.trace.value_text import as_typed
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.mermaid import diagram
from paxos_tui.picture.parts import ASCII, text_of
from paxos_tui.picture.plain import lines, rows_of
from paxos_tui.picture.rows import draw, fit_label
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.ladder.runs import LOST_REPORT, storm
from tests.work_budget import seeds


@cache
def scenario_ladders():
    """Return the entries, the rows and the narrow lines of each scenario under both rules."""
    runs = [
        played(name, wrong).entries
        for name, scenario in BUNDLED_SCENARIOS.items()
        for wrong in {False, bool(scenario.wrong_rule)}
    ]
    return [*map(ladder, runs)]


def ladder(entries):
    rows = [*rows_of(entries)]
    return entries, rows, [*lines(entries[0].event, rows, 80)]


def trace_of(lab, *moves):
    for move in moves:
        lab.do(move)
    return [*lab.history(), *lab.entries]


def narrow(entries, **options):
    return [*lines(entries[0].event, rows_of(entries), 80, **options)]


def assert_counts_what_arrived(entries, rows, narrow_lines):
    """Compare each label with the `Delivered` and `Lost` events, at the end and in between."""
    acceptors = len(entries[0].event.acceptors)
    ends = {}
    for entry in entries:
        if isinstance(entry.event, ev.Delivered | ev.Lost):
            ends.setdefault(entry.event.message, entry)
    heading, *drawn = narrow_lines
    hidden = set(heading.partition("not shown: ")[2].split(", "))
    for row, line in zip(rows, drawn, strict=True):
        if row.what not in ("promise", "accepted") or len(row.messages) >= MAX_MESSAGES_PER_ROW:
            continue
        leader = row.number.leader
        for at in (row.last_seq, (row.last_seq + row.end) // 2, NOW):
            replies = [message for message in row.messages if message.to == leader]
            fates = {
                reply.ident: "late" if reply.late else end.event.name
                for reply in replies
                if (end := ends.get(reply.ident)) and end.seq <= at
            }
            arrived = [reply for reply in replies if fates.get(reply.ident) == "delivered"]
            heard = {message.sender for message in arrived}
            label = row_label(row, acceptors, at)
            text = " ".join(part.text for part in label)
            text = re.sub(r"(?<=CHOSEN\]) by \d+ of \d+", "", text)  # votes cast, heard or not
            said = re.search(rf"(\d+) of {acceptors}|{leader} heard ((?:A\d+(?:, )?)+|\d+)", text)
            is_simple = len({reply.body for reply in replies}) == 1 or row.what == "promise"
            assert said or not (heard and is_simple), text
            if said:
                count = said[1] or said[2]
                assert count in (str(len(heard)), ", ".join(sorted(heard))), text
            if row.what == "promise":
                reported = [it.value for message in arrived for it in message.body.reported]
                known = {words(as_typed(value, row.has_store)) for value in reported}
                shown = [part.text for part in label if part.tone == "value"]
                assert {*shown} <= known, text
                assert arrived or "nothing accepted" not in text
            assert ("CHOSEN]" in text) == any(vote <= at for vote, _ in row.choices), text
            assert arrived or not re.search(r"CHOSEN\].*A\d+ lost", text), "only copies are lost"
            missing = [reply for reply in replies if reply.sender not in heard]
            if leader in row.setting.down or not is_simple:
                continue
            for fate, pattern, sign in (
                ("lost", "lost|no leader rec|got none", "✗"),
                (None, "in flight", "◁"),
                ("late", "late", "○"),
            ):
                if senders := {
                    message.sender for message in missing if fates.get(message.ident) == fate
                }:
                    assert re.search(pattern, text), text
                    has_arrow = leader not in hidden and senders - hidden
                    shown = f"{pattern}|{sign if has_arrow else ''}.*…$"
                    if row.has_adversary and has_arrow:  # a short label may leave it to the sign
                        shown += f"|{sign}"
                    assert at != NOW or re.search(shown, line), line


@pytest.mark.slow
def test_replies_count_what_arrived_in_every_scenario_under_both_rules():
    for case in scenario_ladders():
        assert_counts_what_arrived(*case)


@pytest.mark.slow
@seeds(4, 100)
def test_replies_count_what_arrived_in_simulated_runs(seeds):
    for seed in seeds:
        assert_counts_what_arrived(*ladder(storm(seed)[:3_000]))


@seeds(4, 100)
def test_narrow_rows_of_votes_have_whole_parts_and_no_count_that_contradicts_chosen(seeds):
    for seed in seeds:
        entries = storm(seed)[:1_500]
        header = entries[0].event
        acceptors = len(header.acceptors)
        nodes = [*header.leaders, *header.acceptors]
        votes = [row for row in rows_of(entries) if row.kind == "accepted"]
        for row, room in product(votes, (25, 32)):
            columns = replace(lay_out(nodes, 200), label_x=200 - room)
            for at in ((row.last_seq + row.end) // 2, NOW):
                label = text_of(draw(row, columns, acceptors, at))[columns.label_x :]
                assert label.count("[") == label.count("]"), label
                assert not re.search(r"[◁✗]|#\d+…? \d+( \[|$)|arr\w{,3}…", label), label
                count = re.search(r"(\d+)(?:/| of )\d.*CHOSEN", label)
                assert not count or int(count[1]) >= header.quorum[1], label


def test_a_lost_report_is_not_shown_as_known():
    entries = trace_of(Lab.single(), *LOST_REPORT)
    assert re.search(r"promise L2 heard A2, A3 +A1 lost", narrow(entries)[-3])
    assert "L2 heard A2, A3  A1 lost" in narrow(entries, glyphs=ASCII)[-3]
    notes = [
        line for line in diagram(entries[0].event, [*rows_of(entries)]) if "promise L2" in line
    ]
    assert notes == ["    Note over L2: promise L2 heard A2, A3, nothing accepted, A1 lost"]


def test_a_row_has_both_signs_when_one_reply_is_lost_and_another_is_in_flight():
    moves = ("claim L1", "deliver prepare L1->*", "deliver promise A1->L1", "lose promise A2->L1")
    assert "◀✗◁" in narrow(trace_of(Lab.single(), *moves))[-1]


@pytest.mark.slow
def test_a_row_has_both_signs_when_one_reply_is_late_and_another_is_in_flight():
    assert any("◁○" in line for line in narrow(storm(36)[:3_000]))


def test_a_short_label_names_the_lost_vote_of_an_acceptor_without_a_column():
    assert_counts_what_arrived(*ladder(storm(5)[:3_000]))


def test_a_report_that_arrives_late_is_shown_where_it_arrives():
    moves = (*LOST_REPORT[:-2], "deliver promise A2,A3->L2", "deliver promise A1->L2")
    first, *_, last = narrow(trace_of(Lab.single(), *moves))[-4:]
    assert "A1 late" in first
    assert " X" not in first
    assert re.search("promise arrives.*from A1.* X", last)


@pytest.mark.slow
def test_only_the_textbook_case_names_no_range_of_instances():
    entries = trace_of(Lab.single(), *LOST_REPORT)
    assert "from #" not in "".join(lines(entries[0].event, rows_of(entries), 200))
    assert not any(row.single for _, rows, _ in scenario_ladders() for row in rows)


@pytest.mark.slow
def test_narrow_rows_keep_a_margin_and_broken_rules_keep_their_point():
    for _, rows, (_, *drawn) in scenario_ladders():
        for row, line in zip(rows, drawn, strict=True):
            assert cell_len(line) < 80, line
            assert not re.search("refus", line)
            if row.violation is not None:
                point = row.violation.text.split(" (")[0].split(" in its promise")[0]
                ending = re.findall(r"[\w.]+", row.violation.text.split(" (")[0])[-1]
                endings = (ending, point.split()[-1], "'open")
                assert any(ending in line[-16:] for ending in endings), line
                assert row.violation.rule not in line, "the last resort is not needed"


def test_a_label_loses_its_least_important_part_first_and_shows_it():
    label = [
        LabelPart("accept", "what"),
        LabelPart("a long value", "value"),
        LabelPart("1.L1", "number", ""),
    ]
    assert [text_of(fit_label(label, width, "plain")) for width in (24, 23, 20, 15, 5)] == [
        "accept a long value 1.L1",
        "accept a long value …",
        "accept a long value…",
        "accept a long…",
        "acce…",
    ]
