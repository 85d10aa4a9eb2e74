"""The rows agree with the order of events, however messages are delayed."""

import random
import re
from collections import defaultdict
from copy import deepcopy

import pytest

from paxos_engine import Entry, Ladder, Violation, read_trace
from paxos_engine.ladder.order import MAX_OPEN_ROWS
from paxos_engine.ladder.rounds import MAX_MESSAGE_GAP, MAX_MESSAGES_PER_ROW, instances_of
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.mermaid import diagram
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.plain import lines, nodes_of, rows_of
from paxos_tui.picture.rows import draw
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.ladder.reading import label_text, ladder_of, row_contents
from tests.ladder.runs import storm
from tests.recorded_traces import TRACES
from tests.work_budget import seeds

HEADER = ev.Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {})
FIRST = ProposalNumber(1, 1)
SECOND = ProposalNumber(2, 2)
ACCEPT = msg.Accept(FIRST, 1, NOOP, 0)


def trace(*events):
    """Number pairs of node and event; time stands still."""
    return [Entry(seq, 0.0, *event) for seq, event in enumerate((("cluster", HEADER), *events))]


def text(entries, width=120):
    return "\n".join(lines(entries[0].event, rows_of(entries), width))


def is_harmless(message, reaction):
    """Exceptions at leaders: answers beyond a quorum, and a backup's copy of an accept."""
    if (
        not message.to.startswith("L")
        or message.delayed
        or message.ended > message.t + MAX_MESSAGE_GAP
    ):
        return False
    if isinstance(message.body, msg.Accepted):
        return isinstance(reaction, msg.Reply | msg.Replies | msg.Decision)
    if isinstance(message.body, msg.Accept | msg.Accepts):
        return isinstance(reaction, msg.Accepted) and reaction.number == message.body.number
    proposes = isinstance(reaction, msg.Accept | msg.Accepts)
    return (
        isinstance(message.body, msg.Promise)
        and proposes
        and reaction.number == message.body.number
    )


def assert_truthful(entries):
    ladder = Ladder(len(entries))
    ladder.apply_all(entries)
    rows = [*ladder.rows]
    arrived = {e.event.message: e.seq for e in entries[::-1] if isinstance(e.event, ev.Delivered)}
    last = max((row.instances[-1][1] for row in rows if row.instances), default=0)
    columns = defaultdict(list)
    shown = set()
    sent = set()
    for y, row in enumerate(rows):
        for message in row.messages if row.kind != "snapshot" else ():
            marks = [(message.to if row.what == "arrival" else message.sender, message.seq)]
            sent.add(message.ident)
            if message.fate_in_row() == "delivered":
                assert message.to not in row.setting.down
                shown.add(message.ident)
                if row.what != "arrival":
                    marks.append((message.to, arrived[message.ident]))
            spans = instances_of(message.body)
            if isinstance(message.body, msg.Prepare | msg.Promise) and message.body.last is None:
                spans = ((message.body.first, last),)
            for instance in (at for low, high in spans for at in range(low, high + 1)):
                for node, seq in marks:
                    columns[node, instance].append((seq, y, message))
    if all(len(row.messages) < MAX_MESSAGES_PER_ROW for row in rows):
        assert shown == sent & arrived.keys()
    for where, marks in columns.items():
        earlier = {}
        lowest = 0
        for _, y, message in sorted(marks, key=lambda mark: mark[0]):
            for below in earlier.keys() & range(y + 1, lowest + 1):
                assert where[0] == message.to
                assert is_harmless(message, earlier[below]), (
                    where,
                    label_text(rows[y]),
                    label_text(rows[below]),
                )
            earlier[y] = message.body
            lowest = max(lowest, y)
    assert_no_quorum_is_counted_above_its_choice(rows, entries[0].event.quorum[1])


def assert_no_quorum_is_counted_above_its_choice(rows, quorum):
    counted = set()
    for row in rows:
        assert not counted & {(row.number, instance) for _, instance in row.choices}, label_text(
            row
        )
        if row.what == "accepted" and min(it.until(row.last_seq) for it in row.tallies) >= quorum:
            counted |= {(row.number, instance) for span in row.instances for instance in span}


@pytest.mark.slow
def test_columns_are_in_order_in_every_scenario_under_both_rules():
    for name, scenario in BUNDLED_SCENARIOS.items():
        for wrong in {False, bool(scenario.wrong_rule)}:
            assert_truthful(played(name, wrong).entries)


@seeds(6, 300)
def test_columns_are_in_order_in_simulated_runs(seeds):
    for seed in seeds:
        assert_truthful(storm(seed))


@pytest.mark.parametrize("name", ["adversarial", "load", "two_primaries", "durable"])
def test_columns_are_in_order_in_recordings_of_real_clusters(name):
    assert_truthful([*read_trace(TRACES / f"{name}.jsonl")])


def test_columns_are_in_order_when_held_messages_are_delivered_and_lost_in_any_order():
    answers = {
        ACCEPT: msg.Accepted(FIRST, ((1, 1),)),
        msg.Accept(SECOND, 1, NOOP, 0): msg.Accepted(SECOND, ((1, 1),)),
        msg.Prepare(SECOND, 1, None, 1): msg.Promise(SECOND, 1, None, 1, None, True, 0, ()),
    }
    events = []
    held = []

    def send(sender, receivers, body, cause=""):
        for to in receivers:
            sent = ev.Sent(f"m{len(events)}", to, body, 0, cause)
            events.extend([(sender, sent), (to, ev.Delayed(sent.message, sender, "hold", 0.0))])
            held.append((sender, sent))

    for seed in range(60):
        chance = random.Random(seed)
        events.clear()
        for body in answers:
            send(body.number.leader, HEADER.acceptors, body)
        while held:
            sender, sent = held.pop(chance.randrange(len(held)))
            if chance.random() < 0.2:
                events.append((sent.to, ev.Lost(sent.message, sender, "drop")))
                continue
            events.append((sent.to, ev.Delivered(sent.message, sender)))
            if sent.body in answers:
                send(sent.to, HEADER.leaders, answers[sent.body], sent.message)
        assert_truthful(trace(*events))


def test_an_overtaken_accept_is_late_and_arrives_just_above_its_nack():
    rows = text(played("S21").entries, 80).splitlines()
    assert any("●───○│───○│───○│───○│    accept #3 A 1.L1  arrives later" in row for row in rows)
    assert "│○───▶────▶────▶────▶    accept #3 A 1.L1 arrives late" in rows[-2]
    assert "nack 1.L1" in rows[-1]


@pytest.mark.parametrize("scenario", ["S04", "S21"])
def test_a_row_says_in_flight_only_while_one_of_its_messages_is(scenario):
    entries = played(scenario).entries
    columns = lay_out(nodes_of(entries[0].event, []), 160)
    for row in rows_of(entries):
        for at in {message.end for message in row.messages if message.end} | {row.last_seq}:
            line = text_of(draw(row, columns, 3, at))
            is_under_way = any(not 0 < message.end <= at for message in row.until(at))
            assert is_under_way or not re.search("in flight|[▷◁]", line), line


def test_a_diagram_shows_the_arrival_where_it_happened():
    entries = played("S21").entries
    drawn = [line.strip() for line in diagram(entries[0].event, [*rows_of(entries)])]
    assert (
        drawn.index("L1--)A1: accept #35;3 A 1.L1, arrives later")
        < drawn.index("A1->>L2: promise")
        < drawn.index("Note over A1: accept #35;3 A 1.L1 arrives late, sent at 0.009 by L1")
        < drawn.index("A1->>L1: nack")
    )


def test_a_healthy_run_has_no_arrival_rows():
    assert not {"▷", "◁", "○"} & {*text(played("S01").entries)}
    assert "arrives" not in text([*read_trace(TRACES / "acceptor_failed.jsonl")])


def test_a_classic_prepare_and_its_promise_name_one_instance():
    entries = trace(
        ("L1", ev.Sent("m1", "A1", msg.Prepare(FIRST, 2, 2, 2), 0)),
        ("A1", ev.Sent("m2", "L1", msg.Promise(FIRST, 2, 2, 2, None, True, 0, ()), 0)),
        ("L1", ev.Delivered("m2", "A1")),
    )
    assert [*map(label_text, ladder_of(entries).rows)] == [
        "prepare 1.L1 asks what was accepted in #2",
        "promise 1 of 3 nothing accepted in #2",
    ]


def test_a_leader_is_not_blamed_for_a_report_that_it_never_received():
    report = msg.AcceptedReport(1, FIRST, Command("C1", 1, "X"))
    entries = trace(
        ("A1", ev.Sent("m1", "L2", msg.Promise(SECOND, 1, None, 1, None, True, 0, (report,)), 0)),
        ("L2", ev.Proposed(1, SECOND, NOOP, ("m2", "m3"))),
        ("L2", ev.Sent("m4", "A1", msg.Accept(SECOND, 1, NOOP, 0), 0)),
    )
    assert not ladder_of(entries).rows[-1].wrong


@pytest.mark.parametrize(
    ("name", "wrong", "expected"),
    [
        ("S05", False, "reports #3 Y beats X (2 votes)"),
        ("S05", False, "╎   │✗──│✗──│───●"),  # no cross at the leader that is down
        ("S05", True, "WRONG: must be Y"),
        ("S02", False, "forwards c\n"),
        ("S03", False, "accept #2 X 1.L1 (3 messages lost)"),
        ("S10b", False, "▼    │    A2 goes down: power cut"),
        ("S11", True, "accepted #3  not on disk yet"),
        ("S18", True, "accepted #3 (1.L1) arrives again"),
        ("M01", True, "A2 reports nothing for #3 but had accepted 1.L1"),
    ],
)
def test_a_narrow_row_says_what_happened(name, wrong, expected):
    assert expected in text(played(name, wrong).entries, 80)


@seeds(3, 100)
def test_a_ladder_and_its_copy_do_not_change_each_other(seeds):
    for seed in seeds:
        entries = storm(seed)
        votes = [at for at, entry in enumerate(entries) if isinstance(entry.event, ev.Synced)]
        for at in votes[5:50:15]:
            ladder = ladder_of(entries[:at])
            before = deepcopy(ladder.rows)
            ladder.copy().apply_all(entries[at : at + 500])
            assert ladder.rows == before
            kept = ladder.copy()
            ladder.apply_all(entries[at : at + 500])
            assert kept.rows == before
            assert [*map(row_contents, ladder.rows)] == [
                *map(row_contents, ladder_of(entries[: at + 500]).rows)
            ]


@pytest.mark.parametrize("seed", range(6))
def test_an_arrival_row_knows_when_the_earliest_of_its_messages_left(seed):
    acceptors = ["A1", "A2", "A3"]
    sent = [("L1", ev.Sent(f"to {name}", name, ACCEPT, 0)) for name in acceptors]
    filler = [("L2", ev.Overflowed(1))] * MAX_OPEN_ROWS
    random.Random(seed).shuffle(acceptors)
    arrivals = [(name, ev.Delivered(f"to {name}", "L1")) for name in acceptors]
    first, *_, last = ladder_of(trace(*sent, *filler, *arrivals)).rows
    assert (len(last.messages), last.sent) == (3, first.seq)


def test_a_copy_delivers_a_very_old_message_without_changing_the_original():
    filler = [("L2", ev.Overflowed(1))] * MAX_OPEN_ROWS
    *entries, arrival = trace(
        ("L1", ev.Sent("m1", "A1", ACCEPT, 0)), *filler, ("A1", ev.Delivered("m1", "L1"))
    )
    ladder = ladder_of(entries)
    branch = ladder.copy()
    branch.apply(arrival)
    assert (branch.rows[0].messages[0].late, branch.rows[-1].what) == (True, "arrival")
    assert not ladder.rows[0].messages[0].fate


def test_violations_do_not_cross_between_a_branch_and_the_original():
    header, entry = trace(("A1", ev.Synced(1, 1, 1)))
    ladder = ladder_of([header])
    replay = ladder.copy()
    branch = ladder.copy(branch=True)
    for target, rule in ((replay, "first"), (ladder, "second"), (branch, "third")):
        target.apply(entry)
        target.mark(entry, Violation(rule, ()))
        assert [row.subject for row in target.rows] == [rule]


def test_retransmitted_prepares_share_one_row_that_counts_them():
    prepare = msg.Prepare(FIRST, 6, 6, 6)
    entries = trace(*(("L1", ev.Sent(f"m{at}", "A1", prepare, 0)) for at in range(5)))
    spaced = [Entry(it.seq, it.seq * 0.5, it.node, it.event) for it in entries]
    assert [*map(label_text, ladder_of(spaced).rows)] == [
        "prepare 1.L1 asks what was accepted in #6",
        "prepare again #6 1.L1 4 tries",
    ]


def test_a_prepare_for_the_next_page_is_no_retransmission():
    pages = [msg.Prepare(FIRST, 1, None, cursor) for cursor in (1, 40)]
    entries = trace(*(("L1", ev.Sent(f"m{it.cursor}", "A1", it, 0)) for it in pages))
    assert [row.again for row in ladder_of(entries).rows] == [False, False]


def test_an_accept_that_is_repeated_at_once_does_not_split_the_first_broadcast():
    receivers = enumerate(["A1", "A2", "A2", "A3", "A3"])
    entries = trace(*(("L1", ev.Sent(f"m{at}", to, ACCEPT, 0)) for at, to in receivers))
    [row] = ladder_of(entries).rows
    assert (row.again, [it.to for it in row.links()]) == (False, ["A1", "A2", "A3"])


def test_a_burst_of_accepts_loses_no_receiver_to_a_full_row():
    instances = range(1, MAX_MESSAGES_PER_ROW)
    sent = [(to, instance) for to in HEADER.acceptors for instance in instances]
    events = (ev.Sent(f"{to} {at}", to, msg.Accept(FIRST, at, NOOP, 0), 0) for to, at in sent)
    rows = ladder_of(trace(*(("L1", event) for event in events))).rows
    assert [(it.to, it.body.instance) for row in rows for it in row.messages] == sent
    assert not any(row.again for row in rows)
