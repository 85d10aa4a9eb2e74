"""`VariantJudge`: judges a user's variant by its outcomes.

The built-in scenarios and lessons come first, because they take only seconds. Exhaustive searches
follow, the smallest first, then chains of takeovers, and then random runs in growing stages. The
first harm ends the work, at a point that does not depend on the number of workers.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Final

from paxos_engine.explore.failures import StopSignal, file_name, save_failure, shrink_on
from paxos_engine.explore.request import CampaignRequest
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab import shrink as branches
from paxos_engine.lab.playthrough import VariantRaised
from paxos_engine.roles.assembly.config import RIGHT
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.scenarios.variant_file import source_files
from paxos_engine.simulation import (
    BREAKS_OFF,
    LIVENESS,
    Bounds,
    Players,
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
from paxos_engine.simulation.record_failures import record_run
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.simulation.variant_errors import VariantError, describe_error
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_engine.trace.recording.reader import read_trace
from paxos_engine.trace.recording.recorder import RecorderError, write_trace
from paxos_engine.trace.wording import counted
from paxos_engine.variants.chains import (
    CHAINS_PER_TASK,
    ChainSearch,
    chain_searches,
    savable_branch,
)
from paxos_engine.variants.counterexample import (
    describe_branch,
    describe_run,
    describe_stuck_run,
    describe_until,
)
from paxos_engine.variants.host import Host
from paxos_engine.variants.loop_guard import stopping_loops
from paxos_engine.variants.mistakes import find_mistakes
from paxos_engine.variants.report import Finding, Takeovers, VariantReport
from paxos_engine.variants.scripts import ScriptResult, built_in_scripts, play_script

FIRST_STAGE: Final = 50
"""The random runs of the first stage. Each later stage doubles the total."""

TRIAL_SEEDS: Final = 3
"""The runs that are played twice in this process, to see that the variant is deterministic."""

MAX_HARMS_SHRUNK: Final = 3

CLUSTER_SIZES: Final = range(1, 8)
"""The numbers of acceptors that a random run may have."""


class VariantJudge:
    """Runs the searches on one variant, and collects their results in `report`.

    Args:
        request: the variant, and the random runs to play; there may be none.
        host: provides the workers, and shows the progress.
        record: the file for the counterexample, or None for one in `save`.
        save: the default directory; None to save only into `record`.
        command: the command line, for the headers of recordings.
    """

    def __init__(
        self,
        request: CampaignRequest,
        host: Host,
        record: Path | None = None,
        save: Path | None = None,
        command: str = "",
    ) -> None:
        self.report = VariantReport(request)
        self._request = request
        self._host = host
        self._record = record
        self._save = save
        self._command = command
        self._stuck_scripts: list[ScriptResult] = []

    def search(self, searches: Sequence[Bounds], max_states: int) -> None:
        """Go through the stages until one finds harm, with `searches` as the exhaustive ones."""
        report = self.report
        runs = self._request.runs
        with stopping_loops(source_files(report.variant)):
            if runs:
                self._check_premises()
            if runs > 1:
                self._replay_scripts()
            if report.finding is None:
                self._search_exhaustively(searches, max_states)
            if report.finding is None:
                self._try_takeovers()
            if runs and report.finding is None:
                self._play_runs()
        if report.finding is None and self._stuck_scripts:
            self._report_shortest(self._stuck_scripts)

    # --- what can be judged --------------------------------------------------------------

    def check_file(self) -> list[str]:
        """Return warnings about code that never runs; `VariantError` if it is surely wrong."""
        mistakes = find_mistakes(self.report.variant)
        for mistake in mistakes:
            if mistake.is_certain:
                raise VariantError(mistake.text)
        self.report.mistakes = [mistake.text for mistake in mistakes]
        return self.report.mistakes

    def _check_premises(self) -> None:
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

    def _replay_scripts(self) -> None:
        """Play the built-in scenarios and lessons, and report the shortest that ends in harm."""
        report = self.report
        scripts = built_in_scripts(report.variant, self._request.quorums)
        harmful = []
        with self._host.stage("scenarios and lessons", len(scripts)) as bar:
            for script in scripts:
                result = play_script(script, report.variant, self._command)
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

    def _search_exhaustively(self, searches: Sequence[Bounds], max_states: int) -> None:
        """Run exhaustive searches in order, until one finds harm or cannot handle the variant."""
        report = self.report
        for done, bounds in enumerate(searches):
            try:
                with self._host.stage("exhaustive searches", len(searches), done) as bar:
                    result = Search(bounds, max_states=max_states).run(bar.show_states)
                if result.path is not None:
                    self._confirm(result.path)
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

    def _confirm(self, path: Counterexample) -> None:
        """Replay a path of the exhaustive search on real nodes, and report it as the finding.

        Raises:
            SearchRefused: they do no harm, so the variant breaks an assumption of the search.
        """
        entries = play_path(path, self._command).entries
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

    def _try_takeovers(self) -> None:
        """Play contended and then ordinary chains, until one ends in harm."""
        request = self._request
        searches = chain_searches(request.rules, request.runs, request.quorums)
        is_small = all(search.chains <= CHAINS_PER_TASK for search in searches)
        pool = player_here() if is_small else self._host.chain_workers()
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
            with self._host.spinner("shrinking the counterexample"):
                self._report_chain(lab, _shrink_chain(lab, found))

    def _first_harmful_chain(
        self, search: ChainSearch, lab: Lab, variant: RuleSet, workers: Players
    ) -> branches.Finding | None:
        stage = "contended chains of takeovers" if search.is_contended else "chains of takeovers"
        results = search.play(variant, self._request.seed, workers.executor)
        with self._host.stage(stage, search.chains) as bar:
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

    def _play_runs(self) -> None:
        """Play stages of random runs until one has a failure, and then shrink that."""
        report = self.report
        request = self._request
        with self._host.run_workers() as (workers, stop):
            report.workers = workers.words
            with self._host.run_progress(request.runs) as show:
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
            with self._host.spinner("shrinking the failing runs"):
                self._take_failures(workers, stop)
            report.signal = stop.number

    def _take_failures(self, workers: Players, stop: StopSignal) -> None:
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
            shrunk = shrink_on(workers, stop, self._request, rule, seeds)
            found.append((rule, *(shrunk or (failures[rule].seeds[0], None))))
        if found:
            self._report_run(*min(found, key=lambda run: _deliveries(run[2])))

    def _report_run(self, rule: str, seed: int, run: Shrunk | Stuck | None) -> None:
        file = self._file(file_name(self._request, seed))
        assert file is not None, "random runs have a directory"
        save_failure(self._request, seed, rule, file, run)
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

    def record_one_run(self) -> None:
        """Play the only run and record it, whether or not it fails."""
        request = self._request
        assert self._record is not None
        with stopping_loops(source_files(self.report.variant)):
            self._check_premises()
            self.report.tally = record_run(
                request.seed,
                self._record,
                request.rules,
                request.command(request.seed),
                *request.plan_options[1:],
            )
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
    with suppress(VariantRaised):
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
