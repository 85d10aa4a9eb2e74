"""What is said of a command that was chosen too early, or that the primary holds."""

import pytest

from paxos_engine import Command, explain_command, explain_event
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Redirect
from paxos_engine.simulation.swarm import ORDERED_EVERY
from tests.bundled_scenarios import played
from tests.ladder.reading import label_text, ladder_of
from tests.why.handwritten import evidence_of, text_of, trace
from tests.why.questions import each_instance, everything_else, false_sentences
from tests.why.random_runs import run
from tests.work_budget import seeds

SKIPPED = "It was chosen in #3 before an earlier command of C1, so it had no effect there."


def is_early(entry):
    return isinstance(entry.event, ev.Applied) and entry.event.early


def is_held(entry):
    return isinstance(entry.event, ev.Sent) and getattr(entry.event.body, "held", False)


def until_the_skip():
    entries = played("S32").entries
    return entries[: next(filter(is_early, entries)).seq + 1]


def test_the_event_says_that_the_command_is_skipped():
    entries = until_the_skip()
    title = explain_event(evidence_of(entries), entries[-1]).title.text
    assert title.startswith("L2 skips ")
    assert title.endswith("in instance 3, because an earlier command is missing.")


def test_a_command_that_was_only_early_still_waits_for_more_than_its_answer():
    text = text_of(explain_command(evidence_of(until_the_skip()), "C1", 2))
    assert SKIPPED in text
    assert "applied it" not in text
    assert "The answer has not reached" not in text


def test_a_command_that_was_early_takes_effect_later_and_nothing_is_wrong():
    text = text_of(explain_command(evidence_of(played("S32").entries), "C1", 2))
    assert f"{SKIPPED}\nL2 applied it in #5" in text
    assert "WRONG" not in text


def test_a_command_that_was_given_up_and_only_early_was_not_chosen_after_all():
    command = Command("C1", 2, "x")
    entries = trace(
        ("C1", ev.Submitted("C1", 2, command)),
        ("C1", ev.Answered("C1", 2, 0, "given up", "unknown", 1.0)),
        ("L1", ev.Applied(3, command, "", "", early=True)),
    )
    text = text_of(explain_command(evidence_of(entries), "C1", 2))
    assert SKIPPED in text
    assert "after all" not in text


def test_a_held_command_is_said_to_wait_for_an_earlier_one():
    entries = trace(("L1", ev.Sent("L1.1", "C1", Redirect("C1", 2, "L1", held=True), 0)))
    text = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert "L1 sends a redirect to C1: command 2 waits for an earlier one." in text
    assert "The primary held command 2 back, because it lacked the one before it." in text
    (row,) = ladder_of(entries).rows
    assert label_text(row).startswith("L1 waits for an earlier command")


@pytest.mark.slow
@seeds(7, many=80)
def test_what_is_said_around_early_and_held_commands_is_true(seeds):
    def questions(evidence, entries):
        yield from each_instance(evidence, entries)
        yield from everything_else(evidence, entries)
        yield explain_event(evidence, entries[-1])

    met = set()
    for index in seeds:
        entries = run((index + 1) * ORDERED_EVERY - 1)
        early = [entry.seq + 1 for entry in entries if is_early(entry)]
        held = [entry.seq + 1 for entry in entries if is_held(entry)]
        when = {*early[:1], *early[-1:], *held[:1], *([len(entries)] if early else [])}
        assert false_sentences(entries, sorted(when), ask=questions) == [], index
        met |= {"early"} if early else set()
        met |= {"held"} if held else set()
    assert met == {"early", "held"}
