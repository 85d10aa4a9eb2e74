"""`paxos-tui explore --rule FILE.py`: judges a user's variant by its outcomes.

Exhaustive searches come first, the smallest first, because they give the shortest story. Chains
of takeovers follow, and then random runs in growing stages. The first harm ends the work, at a
point that does not depend on the number of workers.
"""

from __future__ import annotations

import json
import signal
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import BrokenExecutor
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Final

import click
from rich.console import Console

from paxos_engine import RIGHT, RecorderError, Rules, read_trace, write_trace
from paxos_engine.lab import Lab, LabError, break_it
from paxos_engine.lab.playthrough import VariantRaised
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.events import Violation
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios.parser import MAX_NODES
from paxos_engine.simulation import (
    BREAKS_OFF,
    LIVENESS,
    Bounds,
    CampaignBroken,
    Players,
    SchedulerError,
    Search,
    Shrunk,
    Stuck,
    Tally,
    play_campaign,
    play_path,
    tell_path,
)
from paxos_engine.simulation.exhaustive.counterexample import Counterexample, check_entries
from paxos_engine.simulation.exhaustive.steps import SearchRefused
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.simulation.variant_errors import VariantError, describe_error
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_tui.commands.reports import explore
from paxos_tui.commands.reports.exhaustive import MAX_ACCEPTORS, require_small, search_progress
from paxos_tui.commands.reports.explore_report import CampaignRequest
from paxos_tui.commands.reports.variant_report import Finding, Takeovers, VariantReport
from paxos_tui.commands.reports.variant_story import tell_branch, tell_plan, tell_run
from paxos_tui.commands.reports.variant_text import lines
from paxos_tui.wrapping import fit

FIRST_STAGE: Final = 50
"""The random runs of the first stage. Each later stage doubles the total."""

TRIAL_SEEDS: Final = 3
"""The runs that are played twice in this process, to see that the variant is deterministic."""

MAX_HARMS_SHRUNK: Final = 3

TAKEOVER_ACCEPTORS: Final = 5
TAKEOVER_LEADERS: Final = 3

RUNS_PER_BRANCH: Final = 2
"""One chain of takeovers is tried for this many random runs."""

CLUSTER_SIZES: Final = range(1, 8)
"""The numbers of acceptors that seeds draw."""

_STATEFUL_FIELDS: Final = ("acceptor", "leader", "client", "log", "election")

_TOLD_IN_ONE_LINE: Final = (
    VariantError,
    LabError,
    RecorderError,
    SchedulerError,
    CampaignBroken,
    BrokenExecutor,
)


def default_searches(variant: Rules, quorums: Quorums | None) -> list[Bounds]:
    """Return the searches that take seconds: for the given acceptors, or for 3, 4 and 5."""
    small = Bounds(rounds=1, rules=variant)
    if quorums is not None:
        count = len(quorums.acceptors)
        small = replace(small, acceptors=count, phase1=quorums.phase1, phase2=quorums.phase2)
    searches = [replace(small, crashes=True), replace(small, mode="classic")]
    if quorums is None:
        searches += [replace(small, acceptors=4), replace(small, acceptors=5)]
    if small.acceptors <= Bounds().acceptors:
        searches.append(replace(small, rounds=2))
    return searches if small.acceptors <= MAX_ACCEPTORS else []


def chosen_search(
    variant: Rules, quorums: Quorums, leaders: int, rounds: int, mode: str, crashes: bool | None
) -> Bounds:
    """Return the search that the options describe. Nodes crash if the variant may change a disk."""
    require_small(quorums)
    if crashes is None:
        restores_leader = variant.leader.restore is not RIGHT.leader.restore
        crashes = restores_leader or variant.acceptor is not RIGHT.acceptor
    sizes = (quorums.phase1, quorums.phase2)
    return Bounds(len(quorums.acceptors), leaders, rounds, mode, variant, crashes, *sizes)


class VariantJudge:
    """Collects the evidence about one variant in `report`.

    Args:
        request: the variant, and the random runs to play; there may be none.
        record: the file for the story, or None for one in `save`.
        save: the default directory; None to save only into `record`.
    """

    def __init__(self, request: CampaignRequest, record: Path | None, save: Path | None) -> None:
        self.report = VariantReport(request)
        self._request = request
        self._record = record
        self._save = save

    # --- what can be judged --------------------------------------------------------------

    def check_premises(self) -> None:
        """Raise `VariantError` if the random runs would count wrongly, or could not be repeated."""
        request = self._request
        shape = self._plan(request.seed).shape
        for count in () if request.quorums else CLUSTER_SIZES:
            quorum_sizes(replace(shape, acceptors=count))
        quorum_sizes(shape)
        for seed in request.seeds[:TRIAL_SEEDS]:
            if self._trace(seed) != self._trace(seed):
                raise VariantError(
                    f"{self.report.name} cannot be judged: seed {seed} gave two different runs."
                    " A variant may not use the clock, global random numbers or shared state"
                )

    def _plan(self, seed: int) -> SimulationPlan:
        return generate_plan(seed, *self._request.plan_options)

    def _trace(self, seed: int) -> list[object]:
        entries: list[object] = []
        run_plan(replace(self._plan(seed), calm=0.0), [entries.append])
        return entries

    # --- the exhaustive searches ---------------------------------------------------------

    def search(self, searches: Sequence[Bounds], max_states: int, command: str) -> None:
        """Make the searches until one finds harm, or shows that none of them applies."""
        report = self.report
        for bounds in searches:
            try:
                with search_progress() as on_progress:
                    result = Search(bounds, max_states=max_states).run(on_progress)
                if result.path is not None:
                    self._confirm(result.path, command)
            except SearchRefused as error:
                report.search_refusal = str(error)
                return
            except (VariantError, RecorderError):
                raise
            except Exception as error:
                report.error = describe_error(report.variant, error)
                return
            report.searches.append(result)
            if result.is_interrupted:
                raise KeyboardInterrupt
            if report.finding is not None:
                return

    def _confirm(self, path: Counterexample, command: str) -> None:
        """Take a path for a harm only if real nodes come to it; the search merely assumes so."""
        entries = play_path(path, command).entries
        checker = check_entries(entries)
        if checker.violation is None:
            raise SearchRefused("real nodes do not follow the path to two values that it found")
        for lead in checker.leads:
            self.report.story_leads[lead.rule] = lead.text
        file = self._file(f"failure-{Path(self.report.name).stem}.jsonl.gz")
        if file is not None:
            write_trace(file, entries)
        self.report.finding = Finding(
            "unsafe",
            checker.violation.rule,
            "two different values are learned in one instance",
            f"The shortest story with {path.bounds.acceptors} acceptors",
            tell_path(path),
            str(file or ""),
        )

    def _file(self, name: str) -> Path | None:
        if self._record is None and self._save is not None:
            return self._save / name
        return self._record

    # --- chains of takeovers -------------------------------------------------------------

    def try_takeovers(self) -> None:
        """Search as `B` does in the lab, where promises often report different values.

        Random runs hardly ever come to that, and the exhaustive search only with three acceptors.
        """
        request = self._request
        report = self.report
        acceptors = request.quorums.acceptors if request.quorums else range(TAKEOVER_ACCEPTORS)
        if not _fits_lab(request) or request.runs < RUNS_PER_BRANCH:
            return
        rules = RuleSet(report.name, classes=request.rules)
        lab = Lab(rules, acceptors=len(acceptors), leaders=TAKEOVER_LEADERS)
        branches = break_it(lab, seed=request.seed, max_tries=request.runs // RUNS_PER_BRANCH)
        found = None
        try:
            with _spinner("trying chains of takeovers"):
                for progress in branches:
                    report.takeovers = Takeovers(len(acceptors), TAKEOVER_LEADERS, progress.tried)
                    found = progress.first
                    if found is not None and progress.stage != "shortening":
                        break
        except VariantRaised as error:
            report.error = report.error or str(error)
        if found is not None:
            lab.replay(found.moves)
            self._tell_branch(lab, found.violation)

    def _tell_branch(self, lab: Lab, harm: Violation) -> None:
        entries = [*lab.history(), *lab.entries]
        file = self._file(f"failure-{Path(self.report.name).stem}.toml")
        assert file is not None, "random runs have a directory"
        if self._record is None:
            lab.save(file, overwrite=True)
        else:
            write_trace(file, entries)
        self.report.story_leads = {lead.rule: lead.text for lead in lab.checker.leads}
        heading = f"The shortest story found, with {lab.config.acceptors} acceptors"
        story = tell_branch(entries)
        self.report.finding = Finding("unsafe", harm.rule, harm.text, heading, story, str(file))

    # --- the random runs -----------------------------------------------------------------

    def play(self, jobs: int, scheduler: str) -> None:
        """Play stages of random runs until one has a failure, and then shrink that."""
        report = self.report
        request = self._request
        with explore.open_workers(request, jobs, scheduler) as (workers, stop):
            report.workers = workers.words
            with explore.run_progress(request.runs) as show:
                for seeds in _stages(request.seeds):
                    report.tally.add(
                        play_campaign(
                            seeds,
                            workers.executor,
                            workers.workers,
                            request.rules,
                            lambda tally: show(_sum(report.tally, tally)),
                            stop,
                            *request.plan_options[1:],
                        )
                    )
                    if report.tally.failed or report.error or stop():
                        break
            with _spinner("shrinking the failing runs"):
                self._take_failures(workers, stop)
            report.signal = stop.number

    def _take_failures(self, workers: Players, stop: explore.StopSignal) -> None:
        report = self.report
        failures = report.tally.failures
        if BREAKS_OFF in failures:
            report.error = f"{failures[BREAKS_OFF].text} (seed {failures[BREAKS_OFF].seeds[0]})"
        broken = [rule for rule, _ in report.tally.sorted_failures()]
        harms = [rule for rule in broken if rule not in (BREAKS_OFF, LIVENESS)]
        if not harms and report.error:
            return  # a node that has broken down also stops progress
        found = []
        for rule in (harms or broken)[:MAX_HARMS_SHRUNK]:
            seeds = [seed for _, seed in failures[rule].shortest]
            shrunk = explore.shrink_on(workers, stop, self._request, rule, seeds)
            found.append((rule, *(shrunk or (failures[rule].seeds[0], None))))
        if found:
            self._tell(*min(found, key=lambda run: _deliveries(run[2])))

    def _tell(self, rule: str, seed: int, run: Shrunk | Stuck | None) -> None:
        file = self._file(explore.file_name(self._request, seed))
        assert file is not None, "random runs have a directory"
        explore.save_failure(self._request, seed, rule, file, run)
        verdict = "stuck" if rule == LIVENESS else "unsafe"
        text = self.report.tally.failures[rule].text
        heading = ""
        story = []
        if isinstance(run, Stuck):
            text = run.stuck
            heading = f"The smallest run found, from seed {seed}"
            story = tell_plan(
                run, read_trace(file), is_right_stuck=_is_stuck_under_right_rules(run.plan)
            )
        elif run is not None:
            text = run.violation.text
            heading = f"The shortest story found, from seed {seed}"
            story = tell_run(read_trace(file))
        self.report.finding = Finding(verdict, rule, text, heading, story, str(file))

    def play_one(self) -> None:
        """Play the only run and record it, whether or not it fails."""
        request = self._request
        assert self._record is not None
        self.report.tally = explore.explore_one(request, self._record).tally
        self.report.recorded = str(self._record)
        for rule, failure in self.report.tally.failures.items():
            if rule == BREAKS_OFF:
                self.report.error = failure.text
            else:
                verdict = "stuck" if rule == LIVENESS else "unsafe"
                self.report.finding = Finding(verdict, rule, failure.text, file=str(self._record))


def _fits_lab(request: CampaignRequest) -> bool:
    """Return whether the lab's start, which the built-in rules have played, is one of the variant.

    A class that keeps state of its own would lack that beginning, and could do harm only for that.
    """
    if any(getattr(request.rules, name) is not getattr(RIGHT, name) for name in _STATEFUL_FIELDS):
        return False
    if (quorums := request.quorums) is None:
        return True
    is_small = len(quorums.acceptors) <= MAX_NODES["acceptors"]
    return is_small and quorums == Quorums.majorities(quorums.acceptors)


def _spinner(text: str) -> AbstractContextManager[object]:
    """Show `text` on a terminal while the context lasts."""
    return Console(stderr=True).status(text) if sys.stderr.isatty() else nullcontext()


def _stages(seeds: range) -> Iterator[range]:
    played = 0
    while played < len(seeds):
        end = max(FIRST_STAGE, 2 * played)
        yield seeds[played:end]
        played = end


def _sum(earlier: Tally, current: Tally) -> Tally:
    return Tally(earlier.runs + current.runs, failures=current.failures)


def _deliveries(run: Shrunk | Stuck | None) -> float:
    return run.deliveries if isinstance(run, Shrunk) else float("inf")


def _is_stuck_under_right_rules(plan: SimulationPlan) -> bool:
    return not run_plan(replace(plan, shape=replace(plan.shape, rules=RIGHT))).good


def variant_command(
    request: CampaignRequest,
    searches: Sequence[Bounds],
    *,
    max_states: int,
    jobs: int,
    scheduler: str,
    record: Path | None,
    shrunk: bool,
    save: Path | None,
    command: str,
    as_json: bool,
) -> int:
    """Judge the variant of `request`, print the report, and return the exit code.

    Raises:
        click.ClickException: there is no verdict; the text is one line.
    """
    began = time.monotonic()
    judge = VariantJudge(request, record, save)
    report = judge.report
    try:
        if record is None and save is not None:
            save.mkdir(parents=True, exist_ok=True)
        if request.runs:
            judge.check_premises()
        judge.search(searches, max_states, command)
        if report.finding is None:
            judge.try_takeovers()
        if request.runs == 1 and record and not (shrunk or searches):
            judge.play_one()
        elif request.runs and report.finding is None:
            judge.play(jobs, scheduler)
    except KeyboardInterrupt:
        report.signal = signal.SIGINT
    except _TOLD_IN_ONE_LINE as error:
        raise click.ClickException(str(error)) from error
    except OSError as error:
        text = f"cannot write {error.filename or record or save}: {error.strerror or error}"
        raise click.ClickException(text) from error
    except Exception as error:  # the variant's code also runs outside of a node's turn
        raise click.ClickException(describe_error(report.variant, error)) from error
    report.seconds = time.monotonic() - began
    if report.refusal:
        raise click.ClickException(report.refusal)
    for line in [json.dumps(report.as_data())] if as_json else fit(lines(report)):
        click.echo(line)
    return report.exit_code
