"""`paxos-tui explore --rule FILE.py`: judges a user's variant by its outcomes.

The built-in scenarios and lessons come first, because they take only seconds. Exhaustive searches
follow, the smallest first, then chains of takeovers, and then random runs in growing stages. The
first harm ends the work, at a point that does not depend on the number of workers.
"""

from __future__ import annotations

import json
import signal
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import BrokenExecutor
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

import click

from paxos_engine import RIGHT, RecorderError, Rules, read_trace, write_trace
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab import shrink as branches
from paxos_engine.lab.playthrough import VariantRaised
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios.variant_file import source_files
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
    player_here,
    tell_path,
)
from paxos_engine.simulation.exhaustive.counterexample import Counterexample, check_entries
from paxos_engine.simulation.exhaustive.steps import SearchRefused
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.simulation.variant_errors import VariantError, describe_error
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_engine.variants.chains import (
    CHAINS_PER_TASK,
    ChainSearch,
    chain_searches,
    savable_branch,
)
from paxos_engine.variants.loop_guard import EndlessLoop, stopping_loops
from paxos_engine.variants.mistakes import find_mistakes
from paxos_engine.variants.scripts import ScriptResult, built_in_scripts, play_script
from paxos_tui.commands.reports import explore
from paxos_tui.commands.reports.exhaustive import MAX_ACCEPTORS, require_small
from paxos_tui.commands.reports.explore_report import CampaignRequest
from paxos_tui.commands.reports.variant_counterexample import (
    describe_branch,
    describe_run,
    describe_stuck_run,
    describe_until,
)
from paxos_tui.commands.reports.variant_progress import spinner, stage_bar
from paxos_tui.commands.reports.variant_report import Finding, Takeovers, VariantReport
from paxos_tui.commands.reports.variant_text import lines
from paxos_tui.text import counted, visible
from paxos_tui.wrapping import fit

FIRST_STAGE: Final = 50
"""The random runs of the first stage. Each later stage doubles the total."""

TRIAL_SEEDS: Final = 3
"""The runs that are played twice in this process, to see that the variant is deterministic."""

MAX_HARMS_SHRUNK: Final = 3

CLUSTER_SIZES: Final = range(1, 8)
"""The numbers of acceptors that a random run may have."""

_ONE_LINE_ERRORS: Final = (
    VariantError,
    EndlessLoop,
    LabError,
    RecorderError,
    SchedulerError,
    CampaignBroken,
    BrokenExecutor,
)


def default_searches(variant: Rules, quorums: Quorums | None) -> list[Bounds]:
    """Return the bounds of the usual exhaustive searches: for `quorums`, or 3 to 5 acceptors."""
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
    """Return the bounds of the exhaustive search that the options ask for.

    If `crashes` is None, nodes crash only if the variant can change what they store or restore.
    """
    require_small(quorums)
    if crashes is None:
        restores_leader = variant.leader.restore is not RIGHT.leader.restore
        crashes = restores_leader or variant.acceptor is not RIGHT.acceptor
    sizes = (quorums.phase1, quorums.phase2)
    return Bounds(len(quorums.acceptors), leaders, rounds, mode, variant, crashes, *sizes)


class VariantJudge:
    """Runs the searches on one variant, and collects their results in `report`.

    Args:
        request: the variant, and the random runs to play; there may be none.
        record: the file for the counterexample, or None for one in `save`.
        save: the default directory; None to save only into `record`.
    """

    def __init__(self, request: CampaignRequest, record: Path | None, save: Path | None) -> None:
        self.report = VariantReport(request)
        self._request = request
        self._record = record
        self._save = save
        self._stuck_scripts: list[ScriptResult] = []

    def search_before_runs(
        self, searches: Sequence[Bounds], max_states: int, command: str, jobs: int
    ) -> None:
        """Go through the stages that precede the random runs, until one finds harm."""
        if self._request.runs:
            self.check_premises()
        if self._request.runs > 1:
            self.replay_scripts(command)
        if self.report.finding is None:
            self.search(searches, max_states, command)
        if self.report.finding is None:
            self.try_takeovers(jobs)

    # --- what can be judged --------------------------------------------------------------

    def check_file(self) -> None:
        """Print a warning for code that never runs; raise `VariantError` if it is surely wrong."""
        mistakes = find_mistakes(self.report.variant)
        for mistake in mistakes:
            if mistake.is_certain:
                raise VariantError(mistake.text)
        self.report.mistakes = [mistake.text for mistake in mistakes]
        for text in self.report.mistakes:
            click.echo(f"paxos-tui: warning: {visible(text, full=True)}", err=True)

    def check_premises(self) -> None:
        """Raise `VariantError` unless quorums depend only on size, and a seed repeats its run."""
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

    # --- scenarios and lessons -----------------------------------------------------------

    def replay_scripts(self, command: str) -> None:
        """Play the built-in scenarios and lessons, and report the shortest that ends in harm."""
        report = self.report
        scripts = built_in_scripts(report.variant, self._request.quorums)
        harmful = []
        with stage_bar("scenarios and lessons", len(scripts)) as bar:
            for script in scripts:
                result = play_script(script, report.variant, command)
                if result.run is not None:
                    report.scripts += 1
                    if result.run.harm is not None:
                        harmful.append(result)
                if result.error and not report.error:
                    report.error = f"{result.error} ({script.name})"
                if result.stuck:
                    self._stuck_scripts.append(result)
                bar.advance()
        if harmful:
            self._report_shortest(harmful)

    def report_stuck_script(self) -> None:
        """Report a script that has left the variant stuck, unless a search has found more."""
        if self.report.finding is None and self._stuck_scripts:
            self._report_shortest(self._stuck_scripts)

    def _report_shortest(self, results: Sequence[ScriptResult]) -> None:
        result = min(results, key=lambda result: len(_script_steps(result)))
        run = result.run
        assert run is not None
        if run.harm is None:
            finding = Finding("stuck", LIVENESS, result.stuck)
        else:
            finding = Finding("unsafe", run.harm.rule, run.harm.text)
        acceptors = counted(run.cluster.shape.acceptors, "acceptor")
        self._keep_warnings(run.warnings)
        self.report.finding = replace(
            finding,
            heading=f"A counterexample from {result.script.name}, with {acceptors}",
            steps=_script_steps(result),
            file=self._save_trace(run.recording),
        )

    # --- the exhaustive searches ---------------------------------------------------------

    def search(self, searches: Sequence[Bounds], max_states: int, command: str) -> None:
        """Run exhaustive searches in order, until one finds harm or cannot handle the variant."""
        report = self.report
        for done, bounds in enumerate(searches):
            try:
                with stage_bar("exhaustive searches", len(searches), done) as bar:
                    result = Search(bounds, max_states=max_states).run(bar.show_states)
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
        """Replay a path of the exhaustive search on real nodes, and report it as the finding.

        Raises:
            SearchRefused: they do no harm, so the variant breaks an assumption of the search.
        """
        entries = play_path(path, command).entries
        checker = check_entries(entries)
        if checker.violation is None:
            raise SearchRefused("real nodes do not follow the path to two values that it found")
        self._keep_warnings(checker.leads)
        self.report.finding = Finding(
            "unsafe",
            checker.violation.rule,
            "two different values are learned in one instance",
            f"The shortest counterexample with {path.bounds.acceptors} acceptors",
            tell_path(path),
            self._save_trace(entries),
        )

    def _keep_warnings(self, warnings: Sequence[Violation]) -> None:
        self.report.counterexample_warnings = {warning.rule: warning.text for warning in warnings}

    def _save_trace(self, entries: Sequence[Entry]) -> str:
        """Write the recording of a counterexample; return its path, or "" if none is wanted."""
        file = self._file(f"failure-{Path(self.report.name).stem}.jsonl.gz")
        if file is None:
            return ""
        write_trace(file, entries)
        return str(file)

    def _file(self, name: str) -> Path | None:
        if self._record is None and self._save is not None:
            return self._save / name
        return self._record

    # --- chains of takeovers -------------------------------------------------------------

    def try_takeovers(self, jobs: int) -> None:
        """Play contended and then ordinary chains on `jobs` processes, until one ends in harm."""
        request = self._request
        searches = chain_searches(request.rules, request.runs, request.quorums)
        is_small = all(search.chains <= CHAINS_PER_TASK for search in searches)
        pool = player_here() if is_small else explore.local_workers(request, jobs)
        with pool as workers:
            for search in searches:
                if self.report.finding is None:
                    self._try_chains(search, workers)

    def _try_chains(self, search: ChainSearch, workers: Players) -> None:
        report = self.report
        variant = RuleSet(report.name, classes=self._request.rules)
        try:
            lab = search.open_lab(variant)
        except LabError:
            return  # nobody came to lead; the random runs judge progress
        try:
            found = self._first_harmful_chain(search, lab, variant, workers)
        except VariantRaised as error:
            report.error = report.error or str(error)
            return
        if found is not None:
            self._report_chain(lab, _shrink_chain(lab, found))

    def _first_harmful_chain(
        self, search: ChainSearch, lab: Lab, variant: RuleSet, workers: Players
    ) -> branches.Finding | None:
        stage = "contended chains of takeovers" if search.is_contended else "chains of takeovers"
        results = search.play(variant, self._request.seed, workers.executor)
        with stage_bar(stage, search.chains) as bar:
            for index, found in enumerate(results):
                tried = Takeovers(lab.config.acceptors, lab.config.leaders, index + 1)
                if search.is_contended:
                    self.report.contended = tried
                else:
                    self.report.takeovers = tried
                if found is not None:
                    return found
                bar.advance()
        return None

    def _report_chain(self, lab: Lab, found: branches.Finding) -> None:
        """Make a chain the finding. Save it as a branch if possible, or else as a recording."""
        lab.replay(found.moves)
        entries = [*lab.history(), *lab.entries]
        branch = savable_branch(lab, found)
        if branch is None or self._record is not None:
            file = self._save_trace(entries)
        else:
            file = str(self._file(f"failure-{Path(self.report.name).stem}.toml"))
            branch.save(file, overwrite=True)
        self._keep_warnings(lab.checker.leads)
        heading = f"The shortest counterexample found, with {lab.config.acceptors} acceptors"
        steps = describe_run(entries) if branch is None else describe_branch(entries)
        harm = found.violation
        self.report.finding = Finding("unsafe", harm.rule, harm.text, heading, steps, file)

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
            with spinner("shrinking the failing runs"):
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
            self._report_run(*min(found, key=lambda run: _deliveries(run[2])))

    def _report_run(self, rule: str, seed: int, run: Shrunk | Stuck | None) -> None:
        file = self._file(explore.file_name(self._request, seed))
        assert file is not None, "random runs have a directory"
        explore.save_failure(self._request, seed, rule, file, run)
        verdict = "stuck" if rule == LIVENESS else "unsafe"
        text = self.report.tally.failures[rule].text
        heading = ""
        steps = []
        if isinstance(run, Stuck):
            text = run.stuck
            heading = f"The smallest run found, from seed {seed}"
            steps = describe_stuck_run(
                run, read_trace(file), is_right_stuck=_is_stuck_under_right_rules(run.plan)
            )
        elif run is not None:
            text = run.violation.text
            heading = f"The shortest counterexample found, from seed {seed}"
            steps = describe_run(read_trace(file))
        self.report.finding = Finding(verdict, rule, text, heading, steps, str(file))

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


def _script_steps(result: ScriptResult) -> list[str]:
    assert result.run is not None
    return describe_until(result.run.harm, result.run.recording)


def _shrink_chain(start: Lab, found: branches.Finding) -> branches.Finding:
    """Return the fewest moves found that do the same harm; an exception ends the shrinking."""
    shortest = found
    with spinner("shrinking the counterexample"), suppress(VariantRaised):
        for shorter in branches.shrink(start, found):
            shortest = shorter
    return shortest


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
        judge.check_file()
        with stopping_loops(source_files(report.variant)):
            judge.search_before_runs(searches, max_states, command, jobs)
            if request.runs == 1 and record and not (shrunk or searches):
                judge.play_one()
            elif request.runs and report.finding is None:
                judge.play(jobs, scheduler)
        judge.report_stuck_script()
    except KeyboardInterrupt:
        report.signal = signal.SIGINT
    except _ONE_LINE_ERRORS as error:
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
