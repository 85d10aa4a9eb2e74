"""A format error in another program's log is neither safe nor a violation."""

import re

import pytest

from paxos_engine import Recording, SafetyChecker, TraceFormatError, Violation
from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.checks.format_errors.causes import format_error_behind
from paxos_engine.checks.format_errors.suspect import Suspect
from paxos_engine.checks.offline import judge_recording
from paxos_engine.checks.proposals import DEMANDED, QUORUM_PROMISED
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.checks.reports import TRUE_REPORT
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.checks.foreign_logs import findings, outcome
from tests.checks.malformed_logs import (
    AT_ANY_LEVEL,
    HARMLESS,
    WITH_MESSAGES,
    both,
    lacking,
    renamed,
    setting,
    without,
)
from tests.trace.other_program import OtherProgram, encoded, run
from tests.work_budget import one_in

FORMAT_ERRORS = AT_ANY_LEVEL | WITH_MESSAGES
CASES = [(name, "everything") for name in FORMAT_ERRORS] + [
    (name, "protocol") for name in AT_ANY_LEVEL
]
SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(1, 5))]
ONLY_VOTES = without("learned", "applied", "answered")


def judged(lines):
    written = encoded(lines)
    return judge_recording(lambda: Recording(written))


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(("name", "level"), CASES)
def test_a_format_error_in_a_correct_run_is_reported_with_its_line_and_the_right_form(
    name, level, seed
):
    change, advice = FORMAT_ERRORS[name]
    judgement = judged(change(run(seed, commands=2, level=level)))
    assert outcome(judgement) == "not checked", judgement.violations
    assert re.search(r"line \d+: ", judgement.why_unchecked)
    assert advice in judgement.why_unchecked


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", AT_ANY_LEVEL)
def test_no_format_error_makes_two_chosen_values_safe(name, seed):
    lines = ONLY_VOTES(run(seed, 2, "ignores reports", "protocol"))
    assert ONE_VALUE in [violation.rule for violation in judged(lines).violations]
    assert judged(FORMAT_ERRORS[name][0](lines)).verdict != "safe"


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("name", HARMLESS)
def test_a_harmless_liberty_changes_no_verdict(name):
    change = HARMLESS[name]
    assert judged(change(run())).verdict == "safe"
    assert judged(change(run(bug="ignores reports"))).cause.violation.rule == DEMANDED
    assert judged(change(run(bug="hides votes"))).cause.violation.rule == TRUE_REPORT


def test_the_first_line_that_is_not_understood_is_named():
    lines = setting("accepted", "event", "Accepted")(run())
    line = next(at for at, line in enumerate(lines, 1) if line["event"] == "Accepted")
    assert judged(lines).why_unchecked.startswith(f"line {line}: the event 'Accepted' is unknown")


def test_a_format_error_that_shows_at_the_end_names_the_line_of_the_first_vote():
    lines = ONLY_VOTES(without("synced")(run(level="protocol")))
    line = next(at for at, line in enumerate(lines, 1) if line["event"] == "accepted")
    assert judged(lines).why_unchecked.startswith(f"line {line}: ")


def test_two_values_stand_beside_a_format_error_that_spares_the_votes():
    judgement = judged(without("submitted")(run(bug="ignores reports")))
    kinds = {violation.kind for violation in judgement.violations}
    assert kinds == {"overrules chosen", "two values", "learned another"}
    assert "`submitted`" in judgement.slip
    assert not judgement.hole


def test_a_violation_stands_before_a_format_error():
    lines = run(bug="hides votes")
    lines[-1]["outcome"] = "ok"
    judgement = judged(lines)
    assert (judgement.verdict, judgement.cause.violation.rule) == ("violated", TRUE_REPORT)
    assert judgement.slip.startswith(f"line {len(lines)}: ")


def test_unsynced_votes_of_one_acceptor_do_not_hide_a_second_value():
    lines = ONLY_VOTES(run(commands=2, bug="ignores reports", level="protocol"))
    second = next(at for at, line in enumerate(lines) if line.get("sequence") == 2)
    lines[0] |= {"ports": {}}  # in another program's log, the proposal is already a violation
    kept = [it for it in lines[second:] if it["event"] != "synced" or it["node"] == "A1"]
    assert "#1 would have two values" in judged([*lines[:second], *kept]).why_unchecked


def test_chosen_lines_do_not_replace_the_votes():
    votes = both(
        setting("accepted", "voters", ["A1", "A2"]), setting("accepted", "event", "chosen")
    )
    lines = votes(ONLY_VOTES(without("promised")(run(bug="ignores reports", level="protocol"))))
    assert "no line is `accepted`" in judged(lines).why_unchecked


@pytest.mark.parametrize(
    ("change", "advice"),
    [
        (setting("header", "quorum", 2), '"quorum": {"phase1": 2, "phase2": 2}'),
        (setting("header", "acceptors", 3), '"acceptors": ["A1", "A2", "A3"]'),
        (lacking("header", "mode"), '"mode": "classic"'),
        (renamed("header", "level", "Level"), "(it has 'Level')"),
        (setting("header", "event", "Header"), '"event": "header"'),
        (lambda lines: lines[1:], '"event": "header"'),
    ],
)
def test_a_format_error_in_the_header_is_refused_with_the_right_form(change, advice):
    with pytest.raises(TraceFormatError, match=re.escape(advice)):
        judged(change(run(commands=1, level="protocol")))


def assert_no_format_error_in_any_prefix(entries):
    """Assert that a run of our own has the verdict of the invariants alone, wherever it ends."""
    header = entries[0].event
    plain = SafetyChecker.of(header)
    checker = RecordingChecker(header, lambda: entries)
    reader = Recording(encoded(run(commands=0)))
    for entry in entries:
        assert checker.observe(entry) == plain.observe(entry)
        assert (checker.format_error or checker.format_error_at_end(reader)) is None
    assert checker.explanation == plain.explanation


@pytest.mark.quick_one_in(7)
@pytest.mark.parametrize("scenario", one_in(4, BUNDLED_SCENARIOS.values()), ids=BUNDLED_SCENARIOS)
def test_no_scenario_has_a_format_error_under_the_right_or_the_wrong_rule(scenario):
    assert_no_format_error_in_any_prefix(played(scenario.id).entries)
    if scenario.wrong is not None:
        assert_no_format_error_in_any_prefix(played(scenario.id, wrong=True).entries)


@pytest.mark.parametrize("scenario", one_in(4, BUNDLED_SCENARIOS.values()), ids=BUNDLED_SCENARIOS)
def test_a_run_of_a_wrong_rule_is_not_searched_for_format_errors(scenario):
    entries = played(scenario.id, wrong=scenario.wrong is not None).entries
    checker = RecordingChecker(entries[0].event, lambda: pytest.fail("it is read again"))
    for entry in entries:
        checker.observe(entry)


def test_our_own_recording_is_not_read_again_for_a_violation_that_no_format_error_explains():
    first, *_, last = played(next(iter(BUNDLED_SCENARIOS)), wrong=False).entries
    violation = Violation("a rule without causes", (), "it is broken")
    suspect = Suspect(
        violation, last, [last], first.event, lambda: pytest.fail("it is read"), is_merged=False
    )
    assert format_error_behind(suspect) is None


@pytest.mark.parametrize("seed", one_in(10, range(20)))
def test_no_simulated_run_has_a_format_error(seed):
    entries = []
    run_plan(generate_plan(seed, new_disks=seed % 2 == 1), (entries.append,))
    assert_no_format_error_in_any_prefix(entries)


def test_proposals_are_checked_if_each_instance_counts_its_own_rounds():
    program = OtherProgram(0)
    command = {"client": "C1", "sequence": 9, "value": "x"}
    program.log("C1", "submitted", client="C1", sequence=9, command=command)
    for _ in range(4):
        program.ballot("L1", 1, command)
    program.ballot("L1", 2, command)
    assert judged(program.lines).verdict == "safe"
    last = max(at for at, line in enumerate(program.lines) if line["event"] == "proposed")
    assert program.lines[last]["number"] == [1, "L1"]
    early = [*program.lines[: last - 1], program.lines[last]]  # before its second promise arrives
    assert findings(judged(early))[0].rule == QUORUM_PROMISED


def test_a_seq_that_jumps_is_reported_with_how_it_should_count():
    lines = [line | {"seq": 2 * at} for at, line in enumerate(run(commands=1))]
    assert "should be one more than the last" in judged(lines).why_unchecked
