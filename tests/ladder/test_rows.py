"""Ladder rows: one per protocol round, labelled as of any point in the run."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from itertools import pairwise
from operator import attrgetter

import pytest

from paxos_engine import ClusterView, Entry, Ladder, TraceLevel, read_trace
from paxos_engine.ladder.label_parts import Brevity
from paxos_engine.ladder.labels import message_label, row_label
from paxos_engine.ladder.rounds import MAX_MESSAGE_GAP
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import Accepted, AcceptedReport, Promise, Reply, Requests
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from paxos_engine.simulation.plan import PlannedCommand, SimulationPlan
from paxos_engine.simulation.world import World
from paxos_engine.trace.wording import counted
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.ladder.reading import label_text, ladder_of, row_contents
from tests.ladder.runs import storm
from tests.recorded_traces import TRACES
from tests.tui.folding.runs import loaded_run
from tests.work_budget import seeds


def delivered(entries: Iterable[Entry]) -> Iterator[Entry]:
    """Deliver each message as soon as it is sent."""
    for entry in entries:
        yield Entry(2 * entry.seq, entry.t, entry.node, entry.event)
        if isinstance(sent := entry.event, ev.Sent):
            yield Entry(2 * entry.seq + 1, entry.t, sent.to, ev.Delivered(sent.message, entry.node))


def test_a_value_that_no_leader_knows_is_found_and_proposed_again() -> None:
    rows = [label_text(row) for row in ladder_of(played("S04").entries).rows]
    begins = rows.index("request X")
    assert rows[begins : begins + 11] == [
        "request X",
        "accept #3 X 1.L1 in flight to L2, A2",
        "accepted #3 [CHOSEN] no leader receives it",
        "L1 fails",
        "L2 tries to lead scenario's order",
        "prepare 2.L2 asks what was accepted from #3 on in flight to A3",
        "promise 2 of 3 A1 had accepted #3 X 1.L1",
        "L2 leads",
        "accept #3 X 2.L2 a promise reported this value",
        "accepted #3 by 3 of 3 already chosen",
        "request Y",
    ]


def test_of_two_reported_values_the_row_of_the_promises_says_which_one_counts() -> None:
    rows = [label_text(row) for row in ladder_of(played("S05").entries).rows]
    assert "promise 3 of 3 #3 Y 2.L2 from A2 outranks X 1.L1 from A1, A3" in rows


def test_a_promise_names_who_had_accepted_in_the_order_of_the_columns() -> None:
    number = ProposalNumber(2, 1)
    report = AcceptedReport(3, ProposalNumber(1, 2), NOOP)
    entries = []
    for seq, name in enumerate(("A10", "A9", "A1"), 1):
        reported = (report,) if name != "A1" else ()
        promise = Promise(number, 1, None, 1, None, True, 0, reported)
        entries.append(Entry(seq, 0.0, name, ev.Sent(f"{name}.1", "L1", promise, 0)))
    (row,) = ladder_of(delivered(entries)).rows
    assert "A9, A10 had accepted #3" in label_text(row)


def test_a_client_that_asks_again_is_told_what_becomes_of_its_command() -> None:
    rows = [label_text(row) for row in ladder_of(storm(942)).rows]
    shown = " ".join(row for row in rows if row.startswith("request"))
    assert "L1 redirects to L2" in " ".join(rows)
    assert "names no primary" in shown
    rows = [label_text(row) for row in ladder_of(played("S02").entries).rows]
    assert "request again c 9 tries L1 is working on it" in rows


def test_a_primary_with_a_full_log_is_not_said_to_know_no_primary() -> None:
    asks = tuple(PlannedCommand(2 + n / 10, "C1", "incr n") for n in range(12))
    config = ProtocolConfig(acceptors=3, snapshot_every=2, retain=4)
    entries = []
    world = World(SimulationPlan(1, config, asks=asks), [entries.append])
    world.run(1.5)
    world.faults.partition([{"L1"}, {"L2", "A1", "A2", "A3", "C1"}])
    world.run(5)
    assert world.node("L2").role.state is LeaderState.PRIMARY
    assert any("L2 names no primary" in label_text(row) for row in ladder_of(entries).rows)


def test_a_message_is_called_doubled_only_from_its_duplication_on() -> None:
    entries = storm(112)
    doubled_at = {e.event.message: e.seq for e in entries if isinstance(e.event, ev.Duplicated)}
    rows = [row for row in ladder_of(entries).rows if len(row.messages) == 1]
    rows = [row for row in rows if "doubled" in label_text(row)]
    assert rows
    for row in rows:
        (message,) = row.messages
        seq = doubled_at[message.ident]
        for at in (seq - 1, seq):
            expanded = " ".join(part.text for part in message_label(message, at, single=False))
            assert ("doubled" in label_text(row, at)) == (at == seq)
            assert ("a second time" in expanded) == (at == seq)


def test_a_leader_that_proposes_against_the_reports_is_called_wrong() -> None:
    rows = [label_text(row) for row in ladder_of(played("S04", wrong=True).entries).rows]
    assert any("WRONG: " in row and "had reported X" in row for row in rows), rows
    assert any("[A SECOND VALUE IS CHOSEN]" in row for row in rows), rows


def test_each_chosen_instance_appears_in_exactly_one_row() -> None:
    for name in ("gap", "two_primaries", "adversarial", "load"):
        ladder = Ladder()
        view = ClusterView()
        for entry in read_trace(TRACES / f"{name}.jsonl"):
            ladder.apply(entry)
            view.apply(entry)
        shown = [instance for row in ladder.rows for _, instance in row.choices]
        shown += [row.instances[0][0] for row in ladder.rows if row.what == "chosen"]
        assert len(shown) == len({*shown}) == view.chosen_count, name
        for row in ladder.rows:
            about = sum(high - low + 1 for low, high in row.instances)
            count = len(row.choices)
            some = f"[{counted(count, 'instance')} CHOSEN]" if count < about else "[CHOSEN]"
            decided = {
                it for other in ladder.rows for vote, it in other.choices if vote <= row.last_seq
            }
            if count < about and all(
                {*range(low, high + 1)} <= decided for low, high in row.instances
            ):
                some = "[ALL CHOSEN]"
            assert not row.choices or some in label_text(row)


def test_a_node_that_comes_back_votes_in_a_row_of_its_own() -> None:
    vote = Accepted(ProposalNumber(1, 1), ((1, 1),))
    happens = [
        ("cluster", ev.Header(("A1", "A2", "A3"), ("L1",), (2, 2), "multi", 0, {})),
        ("A3", ev.Failed()),
        ("A1", ev.Sent("A1.1", "L1", vote, 0)),
        ("A3", ev.Recovered()),
        ("A3", ev.Sent("A3.1", "L1", vote, 0)),
    ]
    ladder = ladder_of(Entry(seq, 0.0, node, event) for seq, (node, event) in enumerate(happens))
    assert [row.what for row in ladder.rows] == ["fails", "accepted", "is back", "accepted"]


def test_a_partition_separates_isolated_nodes_from_the_rest() -> None:
    rows = ladder_of(read_trace(TRACES / "two_primaries.jsonl")).rows
    split = next(row for row in rows if row.what == "network")
    assert label_text(split) == "network splits  L2 A1 A2 | L1 A3 A4 A5"
    assert split.setting.cut_off == {"L2", "A1", "A2"}


def test_promises_that_come_late_are_counted_on_and_one_that_comes_twice_is_one() -> None:
    counts: dict[object, list[int]] = {}
    for seed in range(6):
        for row in ladder_of(storm(seed)).rows:
            if row.what == "promise":
                (tally,) = row.tallies
                topic = (seed, row.number, row.messages[0].body.first)  # type: ignore[attr-defined]
                counts.setdefault(topic, []).append(tally.until(row.last_seq))
    assert any(count[0] < count[-1] for count in counts.values())
    assert all(count == sorted(count) for count in counts.values())
    assert max(count[-1] for count in counts.values()) <= 7


def test_a_row_knows_nothing_of_what_came_after_the_moment_it_is_told_of() -> None:
    rows = ladder_of(played("S04").entries).rows
    promise = next(row for row in rows if label_text(row).startswith("promise 2 of 3 A1 had"))
    first, second = promise.messages
    assert label_text(promise, first.seq) == "promise A1 in flight"
    assert label_text(promise, first.end).startswith("promise 1 of 3 had accepted #3 X")
    assert label_text(promise, second.end).startswith("promise 2 of 3")
    assert "in flight" in message_label(first, first.seq)[1].text
    assert "arrived after" in message_label(first)[1].text


@seeds(6, 300)
def test_a_row_ends_where_a_node_comes_back_so_that_no_arrow_ends_at_one_that_is_down(
    seeds: range,
) -> None:
    for seed in seeds:
        rows = [*ladder_of(storm(seed)).rows]
        for row in rows:
            for before, message in pairwise(row.messages):
                if message.to in row.setting.down and message.t > before.t + MAX_MESSAGE_GAP:
                    now = rows[bisect_right(rows, message.seq, key=attrgetter("seq")) - 1]
                    assert message.to in now.setting.down, (
                        seed,
                        label_text(row),
                    )  # a pause, it waits


def test_many_commands_at_once_are_few_rows() -> None:
    ladder = ladder_of(read_trace(TRACES / "load.jsonl"))
    commands = sum(row.count for row in ladder.rows if row.what == "reply")
    assert commands > 2 * len(ladder.rows)


@pytest.mark.slow
@seeds(6, 300)
def test_a_copy_goes_on_as_the_ladder_itself_does(seeds: range) -> None:
    for seed in seeds:
        entries = storm(seed)
        full = ladder_of(entries)
        for part in (5, 2):
            at = len(entries) // part
            ladder = ladder_of(entries[:at])
            copied = ladder.copy()
            ladder.apply_all(entries[at:])
            copied.apply_all(entries[at:])
            assert [*map(row_contents, copied.rows)] == [*map(row_contents, full.rows)], (
                seed,
                part,
            )
            assert [*map(row_contents, ladder.rows)] == [*map(row_contents, full.rows)], (
                seed,
                part,
            )


@seeds(6, 300)
def test_a_past_label_matches_a_ladder_built_up_to_that_point(seeds: range) -> None:
    for seed in seeds:
        entries = storm(seed)
        rows = [*ladder_of(entries).rows]
        for at in range(len(rows) // 3, len(rows) - 1, max(1, len(rows) // 5)):
            if rows[at + 1].what == "network":
                continue  # it tells all that changed at once, from the last change on
            moment = rows[at + 1].seq - 1
            until = [*ladder_of(e for e in entries if e.seq <= moment).rows]
            if until[-1].count == rows[at].count:  # nothing else has joined the row since
                assert label_text(until[-1]) == label_text(rows[at], moment), (seed, at)


def test_rows_beyond_the_limit_are_dropped_and_counted() -> None:
    ladder = Ladder(10)
    ladder.apply_all(played("S04").entries)
    full = len(ladder_of(played("S04").entries).rows)
    assert len(ladder.rows) == 10
    assert ladder.dropped == full - 10


@pytest.mark.parametrize("pulse", [False, True])
def test_heartbeats_have_rows_where_somebody_asks_for_them(pulse: bool) -> None:
    ladder = Ladder(pulse=pulse)
    ladder.apply_all(read_trace(TRACES / "fresh.jsonl"))
    assert any(row.what == "heartbeat" for row in ladder.rows) is pulse


@pytest.mark.slow
def test_no_row_tells_of_a_vote_before_the_row_of_its_proposal() -> None:
    runs = [*(played(scenario).entries for scenario in BUNDLED_SCENARIOS), *map(storm, range(6))]
    for entries in runs:
        proposed: set[int] = set()
        for row in ladder_of(entries).rows:
            about = {at for low, high in row.instances for at in range(low, high + 1)}
            if row.what == "accept":
                proposed |= about
            assert row.what != "accepted" or about <= proposed, label_text(row)


def test_votes_for_two_values_under_one_number_choose_nothing() -> None:
    rows = [label_text(row) for row in ladder_of(played("S12", wrong=True).entries).rows]
    assert any(row.startswith("accepted #1") and "[CHOSEN]" in row for row in rows)
    assert not any("SECOND" in row for row in rows)
    view = ClusterView()
    view.apply_all(played("S12", wrong=True).entries)
    assert len(view.chosen_values(1)) == 1


@pytest.mark.slow
@seeds(3, 40)
def test_a_row_whose_state_is_the_same_says_the_same(seeds: range) -> None:
    for seed in seeds:
        ladder = Ladder()
        shown: dict[tuple[object, ...], list[object]] = {}
        for entry in storm(seed)[:3_000]:
            before = ladder.version
            ladder.apply(entry)
            for row in [*ladder.rows][-8:] if ladder.version > before else []:
                labels = [label_text(row), *map(message_label, row.messages)]
                assert shown.setdefault((row.seq, row.state), labels) == labels
        assert len(shown) > len(ladder.rows)


@pytest.mark.parametrize(
    ("dropped", "told"),
    [(2, "nothing accepted from #3 on"), (5, "has dropped up to #5 nothing accepted from #6 on")],
)
def test_a_promise_does_not_call_dropped_instances_empty(dropped, told):
    promise = Promise(ProposalNumber(2, 1), 3, None, 3, None, True, dropped, ())
    (row,) = ladder_of(delivered([Entry(1, 0.0, "A1", ev.Sent("A1.1", "L1", promise, 0))])).rows
    assert label_text(row) == f"promise 1 of 3 {told}"


@pytest.mark.parametrize(
    ("first", "last", "told"), [(4, None, "none from #4 on"), (2, 2, "none in #2")]
)
@pytest.mark.parametrize("brevity", Brevity)
def test_the_short_form_of_an_empty_promise_keeps_its_instances(first, last, told, brevity):
    promise = Promise(ProposalNumber(2, 1), first, last, first, last, True, 0, ())
    (row,) = ladder_of(delivered([Entry(1, 0.0, "A1", ev.Sent("A1.1", "L1", promise, 0))])).rows
    assert row_label(row, 3, brevity=brevity)[-1].short == told


def test_an_answer_that_is_repeated_says_so():
    sent = [entry for entry in played("S04").entries if isinstance(entry.event, ev.Sent)]
    first = next(entry for entry in sent if isinstance(entry.event.body, Reply))
    second = Entry(first.seq + 1, first.t + 1, first.node, first.event)
    rows = [label_text(row) for row in ladder_of([first, second]).rows]
    assert rows == ["reply #1 session 1", "reply again #1 session 1"]


@pytest.mark.parametrize("sender", ["C1", "L2"])
@pytest.mark.parametrize(
    ("datagrams", "expected"),
    [
        pytest.param("ab ab ab a", ["ab", "ab ab a"], id="the same commands"),
        pytest.param("a b a ab", ["a", "b", "a ab"], id="one that is older than the row"),
        pytest.param("a a b ab ab a", ["a", "a", "b", "ab ab a"], id="a younger one"),
        pytest.param("a a b a ab", ["a", "a a", "b", "ab"], id="one between its messages"),
        pytest.param("a a ab ab", ["a", "a", "ab ab"], id="a first request"),
        pytest.param("a b a b ab", ["a", "b", "a ab", "b"], id="one that was retried since"),
    ],
)
def test_a_row_of_retries_takes_only_commands_requested_when_it_began(datagrams, expected, sender):
    entries = []
    for seq, letters in enumerate(datagrams.split()):
        body = Requests(tuple(Command("C1", ord(letter), letter) for letter in letters))
        entries.append(Entry(seq, seq / 2, sender, ev.Sent(letters, "L1", body, after=0)))
    rows = ladder_of(entries).rows
    assert [" ".join(message.ident for message in row.messages) for row in rows] == expected


def labels_of_votes(**last_instances):
    """Return the labels after each acceptor has voted in all instances up to its last."""
    number = ProposalNumber(1, 1)
    events = [("cluster", ev.Header(("A1", "A2", "A3"), ("L1",), (2, 2), "multi", 0, {}))]
    for name, last in last_instances.items():
        events += [(name, ev.AcceptedValue(at, number, NOOP, at)) for at in range(1, last + 1)]
        events.append((name, ev.Synced(last, last, 0)))
        events.append((name, ev.Sent(name, "L1", Accepted(number, ((1, last),)), last)))
    ladder = ladder_of(
        delivered(Entry(seq, seq / 1000, *event) for seq, event in enumerate(events))
    )
    return [*map(label_text, ladder.rows)]


def test_a_row_that_chooses_the_last_of_its_instances_calls_all_chosen():
    assert "accepted #1 to #2 [ALL CHOSEN]" in labels_of_votes(A1=2, A2=1, A3=2)[-1]


def test_a_full_count_never_stands_above_the_row_that_says_chosen():
    assert labels_of_votes(A1=1, A2=2, A3=1) == [
        "accepted #1 by 1 of 3",
        "accepted #1 to #2 [1 instance CHOSEN] L1 heard A2",
        "accepted #1 already chosen L1 heard A3",
    ]


def test_a_trace_without_messages_does_not_say_that_votes_were_never_sent() -> None:
    actions = {1: lambda cluster: [cluster.fail(node) for node in cluster.acceptors]}
    ladder = ladder_of(loaded_run(2, 5, actions, trace_level=TraceLevel.PROTOCOL))
    labels = [label_text(row) for row in ladder.rows]
    assert "A3 fails" in labels
    assert not any("tell anybody" in label for label in labels)
