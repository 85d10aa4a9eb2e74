"""The explanation of a blocked command stays true while the cluster goes on."""

import re

import pytest

from paxos_engine import Entry, Evidence, Explanation, explain_command
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Skipped
from paxos_engine.why.followed_wait import follow_wait
from paxos_engine.why.outdated import after_the_wait
from paxos_engine.why.reason import because
from paxos_engine.why.sentences import SENTENCES
from tests.why.oracle import unconfirmed
from tests.why.simulated import SimulatedCluster
from tests.why.trace_prefix import TracePrefix


def followed(*failed, seconds=3.0):
    cluster = SimulatedCluster(ProtocolConfig())
    cluster.submit("first")
    assert cluster.is_answered(10)
    cluster.inject("fail", *failed)
    cluster.submit("second")
    cluster.run(seconds)
    explanation = explain_command(Evidence(cluster.view, cluster.entries), "C1", 2)
    return cluster, follow_wait(explanation, cluster.view)


def text_of(wait):
    return " ".join(line.text for line in wait.explanation.lines)


def test_it_changes_with_each_fault_and_ends_with_the_answer():
    cluster, wait = followed("A1", "A2", "A3", "A4")
    cluster.run(1)
    assert not wait.update(cluster.view)
    cluster.apply_remedy(("recover", "A1"))
    cluster.run(1)
    assert wait.update(cluster.view)
    assert not wait.update(cluster.view)
    assert wait.explanation.remedy == ("recover", "A2")
    assert "retried at least" in text_of(wait)
    cluster.apply_remedy(wait.explanation.remedy)
    assert cluster.is_answered(10)
    assert wait.update(cluster.view)
    assert wait.is_over
    assert not list(unconfirmed(TracePrefix(cluster.entries), wait.explanation))


def test_a_slow_command_keeps_its_explanation_until_it_is_blocked():
    cluster, wait = followed("L2", seconds=0.01)
    for node in ("A1", "A2", "A3"):
        assert "You only have to wait." in text_of(wait)
        cluster.inject("fail", node)
        cluster.run(0.01)
        assert wait.update(cluster.view) == (node == "A3")
    assert text_of(wait).endswith("Bring A1 back.")


def test_a_command_that_was_only_slow_keeps_its_reasons_after_the_answer():
    cluster, wait = followed("L2", seconds=0.01)
    title, submitted, *_ = wait.explanation.lines
    assert cluster.is_answered(10)
    assert wait.update(cluster.view)
    assert [line.text for line in wait.explanation.lines] == [
        "C1 no longer waits for its answer to 'second'.",
        submitted.text,
        "L2 no longer led, and nobody had taken over yet.",
    ]
    assert wait.explanation.title.events == title.events
    assert not unconfirmed(TracePrefix(cluster.entries), wait.explanation)
    assert not wait.update(cluster.view)


def test_a_sentence_in_the_past_tense_needs_no_other_fields():
    for kind, past in SENTENCES.items():
        present = SENTENCES[kind.removeprefix("past ")]
        assert all(field in present for field in re.findall(r"{\w+}", past))


@pytest.mark.parametrize(("verb", "stays"), [("calm", True), ("fail", False), ("fill gaps", False)])
def test_a_remedy_outlasts_the_wait_only_if_it_ends_a_fault(verb, stays):
    later = after_the_wait(Explanation(because("waits"), (because(f"help: {verb}"),), (verb,)))
    assert bool(later.remedy) == bool(later.reasons) == stays


def test_the_text_has_no_counters_that_would_change_in_every_frame():
    cluster, wait = followed("A1", "A2", "A3", seconds=0.1)
    cluster.network(loss=0.9)
    cluster.apply_remedy(("recover", "A1"))
    cluster.run(1.5)
    assert wait.update(cluster.view)
    assert wait.explanation.remedy == ("calm",)
    assert "So far" not in text_of(wait)


def test_missing_events_are_taken_neither_for_an_answer_nor_for_a_reason_to_wait():
    cluster, wait = followed("A1", "A2", "A3")
    cluster.inject("fail", "A4")
    cluster.run(0.1)
    cluster.view.apply(Entry(cluster.entries[-1].seq, cluster.view.now, "trace", Skipped(1)))
    for sentence in ["No answer to 'second' was seen", "has waited for its answer"]:
        assert wait.update(cluster.view)
        assert not wait.is_over
        assert sentence in text_of(wait)
        assert "only have to wait" not in text_of(wait)
        assert text_of(wait).endswith("1 event was not seen.")
        cluster.run(10)


def test_it_turns_to_the_oldest_command_of_each_later_outage():
    cluster, wait = followed("L2", seconds=0.01)
    for value in ("third", "fourth"):
        assert cluster.is_answered(10)
        wait.update(cluster.view)
        assert not wait.goes_on(cluster.view)
        cluster.inject("fail", "A1", "A2", "A3")
        cluster.submit(value)
        cluster.submit("later")
        cluster.run(1)
        assert wait.goes_on(cluster.view)
        assert wait.update(cluster.view)
        assert not wait.is_over
        assert value in wait.explanation.title.text
        assert wait.explanation.remedy == ("recover", "A1")
        assert not list(unconfirmed(TracePrefix(cluster.entries), wait.explanation))
        cluster.apply_remedy(("recover", "A1", "A2", "A3"))


def test_an_answer_on_its_way_does_not_outlast_a_later_outage():
    cluster, wait = followed(seconds=0.0001)
    while "has not reached C1" not in text_of(wait):
        cluster.run(0.0001)
        explanation = explain_command(Evidence(cluster.view, cluster.entries), "C1", 2)
        wait = follow_wait(explanation, cluster.view)
    cluster.inject("fail", "A1", "A2", "A3")
    cluster.submit("third")
    cluster.run(1)
    assert wait.update(cluster.view)
    assert "has not reached C1" not in text_of(wait)
    assert text_of(wait).endswith("Bring A1 back.")
