"""Where `<` and `>` stop in a run with a load."""

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command
from paxos_tui.folding.notable_commands import NotableCommands
from tests.tui.folding.runs import fail_primary, indexed, loaded_run

START = ["tries to lead", "leads"]


def stops(entries):
    """Return the kind of the row at each stop of `>`, without the end of the run."""
    timeline = indexed(entries)
    names = []
    while not timeline.is_at_end:
        timeline.go_to_event_of_interest(1)
        timeline.finish_seek()
        lines = timeline.log.lines()
        names.append(lines[timeline.log.selected_row(lines)].what)
    return names[:-1]


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("rate", [1, 20])
@pytest.mark.parametrize("mode", ["multi", "classic"])
def test_the_commands_of_the_steady_load_are_skipped(mode, rate):
    entries = loaded_run(4, rate, {2: fail_primary}, mode=mode)
    assert stops(entries) == [*START, "fails", *START]


@pytest.mark.slow
def test_the_load_of_another_program_is_skipped_from_its_first_command():
    entries = loaded_run(3, rate=10, value="set key{} 1".format)
    assert stops(entries) == START


@pytest.mark.slow
def test_the_vote_that_chooses_a_typed_command_is_a_stop():
    entries = loaded_run(2, actions={1: lambda cluster: cluster.submit("set x 1")})
    timeline = indexed(entries)
    timeline.go_to_now()
    timeline.finish_seek()
    timeline.go_to_event_of_interest(-1)  # its reply
    timeline.go_to_event_of_interest(-1)
    timeline.finish_seek()
    ((_, value),) = timeline.view.chosen_values(timeline.view.chosen_count - 2)
    assert value.value == "set x 1", "the same vote chooses two commands of the load"
    assert stops(entries) == [*START, "request", "accepted", "reply"]


@pytest.mark.slow
def test_a_gap_of_many_instances_is_one_stop():
    actions = {1: lambda cluster: cluster.fail("L1"), 3: lambda cluster: cluster.recover("L1")}
    expected = [*START, "fails", "is back", "misses"]
    assert stops(loaded_run(5, actions=actions)) == expected


def test_a_typed_command_is_notable_even_if_it_looks_like_the_load():
    commands = NotableCommands()
    commands.expect_typed("work-7")
    for sequence in (1, 2):
        event = ev.Submitted("C1", sequence, Command("C1", sequence, "work-7"))
        commands.on_submitted(ev.Entry(sequence, 0.0, "C1", event), event)
    assert commands.includes(Command("C1", 1, "work-7"))
    assert not commands.includes(Command("C1", 2, "work-7"))
