"""A correct run is never called violated, and the same run with a harm is never called safe."""

import pytest

from paxos_engine.checks.voting import instances
from tests.checks.foreign_logs import judged, judged_files, judged_plain
from tests.checks.voting_runs import (
    HARMS,
    PROVEN_IN_ANY_ORDER,
    ForgetsPromises,
    Run,
    VotesWithoutPromising,
    appended_to_an_earlier_run,
    full_files,
    full_lines,
    goes_backwards,
    plain_files,
    with_the_leader_first,
)
from tests.trace.other_program import encoded
from tests.work_budget import seeds


@pytest.fixture(autouse=True)
def _packing(monkeypatch):
    monkeypatch.setattr(instances, "MAX_UNPACKED", 2)


def plain(run, files):
    return judged_plain(*files, acceptors=len(run.nodes), phase2=run.phase2)


def plain_by_process(run, steps):
    return plain(run, plain_files(run, steps))


def plain_joined(run, steps):
    files = plain_files(run, steps)
    run.rng.shuffle(files)
    return plain(run, [[line for file in files for line in file]])


def full_in_one_file(run, steps):
    return judged(full_lines(run, steps), votes_only=True)


def merged(files):
    return judged_files({f"p{n}": lines for n, lines in enumerate(files)}, votes_only=True)


def full_by_process(run, steps):
    return merged(map(encoded, full_files(run, steps)))


LAYOUTS = (plain_by_process, plain_joined, full_in_one_file, full_by_process)


def cut(run, lines):
    """Return the start of a file, perhaps with half a line at its end."""
    kept = lines[: run.rng.randint(1, max(1, len(lines)))]
    return [*kept[:-1], kept[-1][:-9]] if len(kept) > 1 and run.rng.random() < 0.3 else kept


@pytest.mark.parametrize("layout", LAYOUTS)
@seeds(12, 600)
def test_a_correct_run_is_safe(layout, seeds):
    chosen = 0
    for seed in seeds:
        run = Run(seed)
        if any(step.event == "accepted" for step in run.steps):
            judgement = layout(run, run.steps)
            assert judgement.verdict == "safe", (
                seed,
                judgement.why_unchecked,
                judgement.violations,
            )
            decided = {step.instance for step in run.steps if step.event == "decided"}
            assert judgement.agreed >= len(decided)
            chosen += judgement.agreed
    assert chosen > len(seeds)


@pytest.mark.slow
@seeds(12, 600)
def test_a_correct_run_is_not_violated_if_files_are_cut_or_missing(seeds):
    for seed in seeds:
        run = Run(seed)
        files = [cut(run, lines) for lines in plain_files(run, run.steps)][seed % 2 :]
        full = [cut(run, encoded(lines)) for lines in full_files(run, run.steps)][seed % 2 :]
        joined = [line for file in files for line in file]
        for judgement in (plain(run, files), plain(run, [joined]), merged(full)):
            assert not judgement.violations, (seed, judgement.violations[0])


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("harm", HARMS)
@seeds(4, 150)
def test_a_run_with_one_harm_is_never_safe(harm, layout, seeds):
    planted = 0
    for seed in seeds:
        run = Run(seed)
        if steps := harm(run):
            planted += 1
            judgement = layout(run, steps)
            assert judgement.verdict != "safe", seed
            if harm in PROVEN_IN_ANY_ORDER or layout is full_in_one_file:
                assert judgement.verdict == "violated", (seed, judgement.why_unchecked)
    assert planted


@pytest.mark.parametrize("bug", [ForgetsPromises, VotesWithoutPromising])
@seeds(20, 600)
def test_an_acceptor_that_goes_backwards_is_never_safe(bug, seeds):
    noticed = 0
    for seed in seeds:
        run = bug(seed)
        if goes_backwards(run, run.steps):
            # Whole numbers have no rank, which the exemption for shared numbers would ignore.
            files = plain_files(run, run.steps, lambda ballot: ballot[0] * 10 + ballot[1])
            judgement = plain(run, files)
            assert judgement.verdict != "safe", seed
            noticed += judgement.only_departs
    assert noticed


@pytest.mark.slow
@pytest.mark.parametrize("habit", [appended_to_an_earlier_run, with_the_leader_first])
@seeds(12, 600)
def test_a_false_alarm_names_the_habit_that_has_caused_it(habit, seeds):
    alarms = 0
    for seed in seeds:
        run = Run(seed)
        judgement = plain(run, habit(run))
        if judgement.violations or judgement.departures:
            alarms += 1
            for cause in ("lost disk", "several runs", "begin with the round"):
                assert cause in judgement.plain.possible_causes, seed
    assert alarms
