"""Nothing says that an acceptor has promised a number under which it has only voted."""

import pytest
from msgspec import structs

from paxos_engine import (
    ClusterView,
    Evidence,
    SafetyChecker,
    explain_event,
    explain_instance,
    explain_node,
)
from paxos_engine.lab import Lab
from paxos_engine.ladder.fold import Ladder
from paxos_engine.roles.events import Rejected, Restarted
from paxos_engine.roles.values import ZERO


def after_the_vote(*moves, wrong_rule=""):
    """A3 has missed both prepares, and has voted under 1.L2. L1's accepts are in flight."""
    lab = Lab.single(wrong_rule)
    for leader in ("L1", "L2"):
        lab.do(f"claim {leader}", f"deliver prepare {leader}->A1,A2", "deliver promise *->*")
    lab.do("deliver accept L2->*", *moves)
    return lab


@pytest.mark.parametrize(
    ("acceptors", "verb"),
    [("A2", "promised"), ("A3", "voted under"), ("A2,A3", "promised or voted under")],
)
def test_the_log_and_the_explanations_say_what_has_bound_the_acceptors(acceptors, verb):
    lab = after_the_vote(f"deliver accept L1->{acceptors}")
    entries = [*lab.history(), *lab.entries]
    ladder = Ladder()
    ladder.apply_all(entries)
    assert [row.why for row in ladder.rows if row.what == "nack"] == [f"has {verb} 1.L2"]
    view = ClusterView()
    view.apply_all(entries)
    evidence = Evidence(view, entries)
    lines = explain_instance(evidence, 1).lines
    assert any(f"had {verb} a higher number" in line.text for line in lines)
    if "," not in acceptors:
        (nack,) = (entry for entry in entries if isinstance(entry.event, Rejected))
        assert f"it has {verb} 1.L2" in explain_event(evidence, nack).title.text
        assert f"has {verb}" in explain_node(evidence, acceptors).title.text


@pytest.mark.parametrize(("message", "deed"), [("accept", "accepted"), ("prepare", "promised")])
def test_the_checker_names_the_vote(message, deed):
    lab = after_the_vote(f"deliver {message} L1->A3", wrong_rule="accept-no-promise")
    text = lab.violations[0].text
    assert text.startswith(f"A3 {deed} 1.L1")
    assert text.endswith("although it had voted under 1.L2")


@pytest.mark.parametrize(
    ("acceptor", "ending"), [("A2", "had promised 1.L2"), ("A3", "had voted under it")]
)
def test_a_forgetful_restart_names_what_had_bound_the_acceptor(acceptor, ending):
    lab = after_the_vote(f"crash {acceptor}", f"recover {acceptor}")
    entries = [*lab.history(), *lab.entries]
    *_, restart = (entry for entry in entries if isinstance(entry.event, Restarted))
    checker = SafetyChecker.of(entries[0].event)
    for entry in entries[: entries.index(restart)]:
        assert checker.observe(entry) is None
    forgetful = structs.replace(restart, event=structs.replace(restart.event, promised=ZERO))
    assert checker.observe(forgetful).text.endswith(ending)
