"""The instance details: every command in full, the votes, and the leaders that learned it."""

from collections.abc import Sequence

import pytest
from msgspec.structs import replace

from paxos_engine import (
    NOOP,
    Batch,
    CellState,
    ClusterView,
    Command,
    Entry,
    Event,
    Header,
    ProposalNumber,
    Value,
)
from paxos_engine.roles.events import AcceptedValue, Applied, Learned, Promised, Skipped, Synced
from paxos_tui.console.widgets.instance_text import (
    Holder,
    InstanceFacts,
    facts_of,
    lines_of,
)
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.instances import instance_row
from paxos_tui.picture.parts import GLYPHS, text_of
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.driving import ConsoleDriver, open_trace

NUMBER = ProposalNumber(3, 2)
LONG = "set poem " + "word " * 400 + "end\x1b[2J"
BATCH = Batch(tuple(Command("C1", 5 + at, value) for at, value in enumerate(("a", "  ", LONG))))


def trace(*events: tuple[str, Event]) -> list[Entry]:
    """Return a trace of two leaders and three acceptors."""
    header = Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {})
    told: Sequence[tuple[str, Event]] = (("cluster", header), *events)
    return [Entry(seq, seq / 100, node, event) for seq, (node, event) in enumerate(told)]


def votes(
    value: Value, *acceptors: str, number: ProposalNumber = NUMBER
) -> list[tuple[str, Event]]:
    """Return votes for `value` in instance 1 that are on disk."""
    return [
        (acceptor, event)
        for acceptor in acceptors
        for event in (AcceptedValue(1, number, value, number.round), Synced(number.round, 1, 0))
    ]


def view_of(entries: list[Entry]) -> ClusterView:
    view = ClusterView()
    view.apply_all(entries)
    return view


def held_by(node: str, facts: InstanceFacts) -> Holder:
    return next(holder for holder in facts.holders if holder.node == node)


async def read(console: ConsoleDriver) -> str:
    """Press Enter in the list of instances and return the details shown."""
    console.app.main.activate("instances")
    why = await console.why("enter")
    assert "nodes\n" in why
    return why


@pytest.mark.slow
async def test_a_batch_says_in_its_row_how_many_commands_and_in_full_every_one() -> None:
    missing = ("trace", Skipped(1))  # what led to the votes, so that nothing is held against it
    entries = trace(
        missing, *votes(BATCH, "A1", "A2"), ("L2", Learned(1, NUMBER, BATCH, "votes", ()))
    )
    async with open_trace(entries, size=(80, 24)) as console:
        assert "3: a,   , set poem" in console.rows("instances")[0]
        details = await read(console)
        assert "chosen under 3.L2; 1 of 2 leaders learned it" in details
        assert "value, chosen  3 commands" in details
        assert "C1#5  a\n" in details
        assert "C1#6  ␣␣\n" in details, "blanks can be seen"
        assert f"C1#7  {LONG[:-4]}␛[2J" in details
        box = console.app.main.why
        await console.until(lambda: box.max_scroll_y > 0)
        await console.press("pagedown")
        await console.until(lambda: box.scroll_y > 0)


def test_a_vote_for_another_value_is_shown_with_that_value() -> None:
    one = Command("C1", 1, "one")
    two = Command("C1", 2, "two")
    later = ProposalNumber(4, 1)
    entries = trace(*votes(two, "A3"), *votes(one, "A1", "A2", number=later))
    facts = facts_of(view_of(entries), 1)
    assert facts.values == (one, two)
    assert facts.chosen == 1
    assert {h.node: h.cell.value for h in facts.holders if h.cell.value} == {
        "A1": one,
        "A2": one,
        "A3": two,
    }


@pytest.mark.slow
async def test_two_values_chosen_for_one_instance_have_a_row_each_and_are_both_read() -> None:
    async with open_trace(NarratedScenario(played("S04", wrong=True))) as console:
        second, first = console.rows("instances", 120)[:2]
        assert "#3" in first
        assert "X  chosen under 1.L1" in first
        assert "#3" in second
        assert "no-op  chosen under 2.L2" in second
        for keys in ((), ("escape", "up")):
            await console.press(*keys)
            details = await read(console)
            assert details.startswith("#3 has two chosen values, 'X' and a no-op.")
            assert "value 2, chosen  no-op" in details
            assert "2 values are chosen, under 1.L1 and 2.L2" in details


async def test_a_command_that_was_chosen_twice_is_seen_to_have_been_done_once() -> None:
    value = Command("C1", 5, "incr n")
    voted = votes(value, "A1", "A2")
    second = [(node, replace(vote, instance=2)) for node, vote in voted if vote.name == "accepted"]
    synced = [(node, Synced(4, 1, 0)) for node in ("A1", "A2")]
    done = [("L1", Applied(1, value, "1", "a")), ("L1", Applied(2, value, "1", "b", 1))]
    entries = trace(("trace", Skipped(1)), *voted, *second, *synced, *done)
    async with open_trace(entries) as console:
        rows = console.rows("instances", 120)
        assert ["does nothing" in row for row in rows] == [True, False]
        assert "C1#5  incr n  (no effect: already applied in instance 1)" in await read(console)


@pytest.mark.parametrize(
    ("value", "remark"), [(BATCH.commands[0], "  too early"), (BATCH, "  1 too early")], ids=str
)
async def test_a_command_that_was_chosen_too_early_is_seen_to_have_no_effect(value, remark) -> None:
    skipped = ("L1", Applied(1, BATCH.commands[0], "", "a", early=True))
    async with open_trace(trace(*votes(value, "A1", "A2"), skipped)) as console:
        (row,) = console.rows("instances", 120)
        assert remark in row
        assert (await read(console)).count("(no effect: an earlier command is missing)") == 1


def test_of_a_batch_only_the_commands_are_without_effect_that_were_done_before() -> None:
    first, second, _ = BATCH.commands
    details = list(lines_of(BATCH, {first: 3, second: 0}))
    assert "(no effect: already applied in instance 3)" in details[0]
    assert "(no effect: already applied in an earlier instance)" in details[1]
    assert "no effect" not in details[2]


def test_a_vote_that_is_not_on_disk_is_called_so_and_nothing_is_chosen_by_it() -> None:
    value = Command("C1", 1, "one")
    facts = facts_of(view_of(trace(("A1", AcceptedValue(1, NUMBER, value, 1)))), 1)
    assert facts.state == "accepted by some acceptors, but not known to be chosen"
    assert not facts.chosen
    assert facts.values == (value,)
    voter = held_by("A1", facts)
    assert (voter.glyph, voter.paint, voter.is_unsynced) == (GLYPHS.unsynced, "fault", True)


def test_a_promise_that_is_not_on_disk_is_no_vote() -> None:
    promise = Promised(NUMBER, 1, None, (), 0, 1)
    facts = facts_of(view_of(trace(("A1", promise))), 1)
    promised = held_by("A1", facts)
    assert promised.cell.state is CellState.PROMISED
    assert (promised.glyph, promised.is_unsynced) == (GLYPHS.nothing, True)


def test_a_batch_has_a_line_for_every_command() -> None:
    assert list(lines_of(NOOP)) == ["no-op: it fills the instance, and does nothing"]
    assert list(lines_of(Command("C1", 0, ""))) == ["C1#0  opens a session"]
    assert [line.split()[0] for line in lines_of(BATCH)] == ["C1#5", "C1#6", "C1#7"]


def test_an_instance_that_is_kept_no_more_says_so() -> None:
    view = ClusterView(kept=1)
    view.apply_all(trace(*votes(NOOP, "A1", "A2")))
    view.matrix._evict_before(2)
    assert facts_of(view, 1) == InstanceFacts("no longer kept")


def test_the_value_takes_the_width_that_is_there() -> None:
    view = view_of(trace(*votes(Command("C1", 1, "x" * 250), "A1", "A2")))
    nodes = [node.name for node in (*view.leaders, *view.acceptors)]
    assert "x" * 200 in text_of(instance_row(view, 1, lay_out(nodes, 300)))
