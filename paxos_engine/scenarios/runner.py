"""Runs a scenario, and collects its trace, its narration and its verdict.

The roles are the real ones, on the simulator's virtual clock, so one scenario always gives the same
trace, byte for byte.
"""

import os
import shlex
from collections.abc import Callable, Iterator
from dataclasses import dataclass, fields, replace
from itertools import chain
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.checks.explain import explain
from paxos_engine.checks.linearizability import check_linearizable
from paxos_engine.checks.linearization_search import NotDecided
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.progress import Progress, reporting, stages
from paxos_engine.roles.assembly.config import RIGHT
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.events import BY_SCRIPT, Entry, Header, Sent, Violation
from paxos_engine.roles.messages import Message
from paxos_engine.roles.revisions.selection import LEGACY_SCENARIO_REVISION
from paxos_engine.scenarios.actions import MessageAction, SwitchRules
from paxos_engine.scenarios.expectations import check_expectations
from paxos_engine.scenarios.lab_world import NEEDS_CODE, LabWorld, missing_rules
from paxos_engine.scenarios.model import (
    BUILT_IN_STARTS,
    Aside,
    Elapsed,
    Expectations,
    Quiet,
    Scenario,
    ScenarioStep,
    Setup,
)
from paxos_engine.scenarios.origins import Origin, built_in_origin, recording_origin
from paxos_engine.scenarios.parser import ScenarioError, read_scenario
from paxos_engine.scenarios.patterns import EventPattern
from paxos_engine.scenarios.performance import Performance, Told, expectations_of, main_violation
from paxos_engine.scenarios.scripted_world import ScriptedWorld, plan_of
from paxos_engine.scenarios.shipped import is_shipped_file, shipped_edition, shipped_scenario
from paxos_engine.scenarios.wrong_rules import rule_sets
from paxos_engine.simulation.cut import LabError
from paxos_engine.simulation.input_log import InputLog
from paxos_engine.simulation.nodes import SimulatedNodes
from paxos_engine.simulation.past_cut import with_uncopied_nodes
from paxos_engine.simulation.trial import describe_defects
from paxos_engine.why.violation import find_causes

SETTLE_SECONDS: Final = 10.0
"""Virtual seconds allowed after the last step for in-flight messages to arrive."""

MAX_SOURCE_DEPTH: Final = 50
"""The longest chain of scenarios that continue one another."""

MAX_ENTRIES: Final = 100_000
"""Trace length at which a scenario is aborted as too long to follow."""


def perform(
    scenario: Scenario, wrong: bool = False, *, progress: Progress | None = None
) -> Performance:
    """Play a scenario in the simulator.

    Args:
        scenario: the scenario.
        wrong: whether to use the scenario's wrong rule.
        progress: called with the work done and its total, while a recording that the scenario
            continues is replayed. It may raise to cancel.

    Raises:
        ValueError: `wrong` is set, but the scenario has no wrong rule.
        ScenarioError: the run that the scenario continues is missing or damaged.
    """
    if wrong and not scenario.wrong_rule:
        raise ValueError(f"{scenario.id} has no wrong rule")
    return _ScenarioRunner(scenario, wrong, progress=progress).play()


class VariantRun(NamedTuple):
    """The outcome of a scenario's steps under a variant.

    Args:
        recording: the trace, with the inputs of the nodes unless the steps are moves of the lab.
        harm: the first violation that counts against a variant, if any.
        warnings: the first violation of each other invariant.
        cluster: the nodes at the end, with the exceptions that have stopped any of them.
    """

    recording: tuple[Entry, ...]
    harm: Violation | None
    warnings: list[Violation]
    cluster: SimulatedNodes


def perform_variant(scenario: Scenario, variant: RuleSet, command: str = "") -> VariantRun:
    """Play a scenario under a variant, until there is harm or a step does not fit.

    The variant takes the place of the wrong rule, if there is one, and plays from the first event
    on. The scenario's expectations are ignored. `command` goes into the header of the trace.

    Raises:
        ScenarioError: the scenario has a built-in start, in which the variant elects no primary.
    """
    unjudged = replace(
        scenario, code=variant, plays_variant=True, right=Expectations(line=0), wrong=None
    )
    has_wrong_rule = bool(scenario.wrong_rule)
    runner = _ScenarioRunner(unjudged, has_wrong_rule, explains=False, command=command)
    return runner.play_variant()


def inspect_nodes(
    scenario: Scenario,
    wrong: bool,
    inspect: Callable[[Entry, SimulatedNodes], None],
    progress: Progress | None = None,
) -> None:
    """Play a scenario, and call `inspect` with each entry that its nodes add to the trace."""
    runner = _ScenarioRunner(scenario, wrong, progress=progress)
    runner.inspect = inspect
    runner.play()


def scenario_origin(
    scenario: Scenario,
    at: int | None,
    after: int | None,
    wrong: bool,
    depth: int = 0,
    progress: Progress | None = None,
) -> Origin:
    """Play a scenario up to event `at` or through step `after`, and return its state there.

    Raises:
        LabError: the scenario does not get that far.
        ScenarioError: the run that it continues is missing or damaged.
    """
    if wrong and not scenario.wrong_rule:
        raise LabError(f"{scenario.id} has no wrong rule")
    if not 0 <= (after or 0) <= len(scenario.steps):
        raise LabError(f"{scenario.id} has no step {after}: the last is {len(scenario.steps)}")
    return _ScenarioRunner(scenario, wrong, depth, progress=progress).cut(at, after)


def source_origin(scenario: Scenario, depth: int = 0, progress: Progress | None = None) -> Origin:
    """Load the origin that `from` names in `[start]`; a path is relative to the scenario."""
    start = scenario.start
    path = _source_path(scenario)
    variant = scenario.code if scenario.plays_variant else None
    try:
        if start.source in BUILT_IN_STARTS:
            return built_in_origin(start, variant.classes if variant else RIGHT)
        if depth >= MAX_SOURCE_DEPTH:
            raise LabError("the scenarios continue one another without end")
        if (source := _source_scenario(start, path)) is not None:
            source = (
                source.under_variant(variant) if variant else replace(source, code=scenario.code)
            )
            return scenario_origin(source, start.at, start.after, start.wrong, depth + 1, progress)
        if start.after is not None or start.wrong:
            raise LabError("after and wrong need a scenario, and this is none")
        if os.path.exists(path) and not os.path.isfile(path):
            raise LabError(f"{path} is not a regular file")
        origin = recording_origin(path, start.at, progress, scenario.code)
        if start.revision not in (None, origin.revision):
            raise LabError(f"it ran revision {origin.revision}, not {start.revision}")
        return origin
    except (LabError, ScenarioError) as error:
        problem = f"cannot start from {start.source!r}: {error}"
        failure = ScenarioError(str(error) if depth else f"{scenario.file}: {problem}")
        failure.problem = problem
        raise failure from error


@dataclass(frozen=True, slots=True, kw_only=True)
class _PinnedScenario(Scenario):
    origin: Origin


def pin_source(scenario: Scenario, progress: Progress | None = None) -> Scenario:
    """Return a scenario that keeps the run that it continues, whatever happens to the files.

    Its start and its code must not be replaced afterwards. Raises ScenarioError as `perform` does.
    """
    if not scenario.start.source:
        return scenario
    values = {field.name: getattr(scenario, field.name) for field in fields(Scenario)}
    return _PinnedScenario(**values, origin=source_origin(scenario, progress=progress))


def uncopied_origin(origin: Origin) -> Origin:
    """Return an origin for a single use, in which no node of a variant has ever been copied."""
    cut = origin.cut
    start = origin.start
    scenario = origin.scenario
    if origin.past is not None or not isinstance(cut.config.rules, Variant):
        cut = LabWorld(cut, (), None).cut(cut.checker)
    elif scenario is None:
        cut = built_in_origin(start, cut.config.rules).cut
    else:
        if isinstance(scenario, _PinnedScenario):
            scenario = replace(scenario, origin=uncopied_origin(scenario.origin))
        cut = scenario_origin(scenario, start.at, start.after, start.wrong).cut
    return _disposable(replace(origin, cut=cut))


def _disposable(origin: Origin) -> Origin:
    """Give an origin, which nothing else uses, to one world. A journal's nodes are copies."""
    cut = origin.cut
    if origin.past is not None and isinstance(cut.config.rules, Variant):
        cut = with_uncopied_nodes(origin.past, cut, origin.positions)
    return replace(origin, cut=replace(cut, is_disposable=True))


def scenario_files(scenario: Scenario) -> Iterator[Path]:
    """Yield the file of a scenario that has been played, and all that it starts from."""
    for _ in range(MAX_SOURCE_DEPTH + 1):
        if shipped_scenario(scenario.file) is None:
            yield Path(scenario.file)
        if scenario.start.source in ("", *BUILT_IN_STARTS):
            return
        path = _source_path(scenario)
        source = _source_scenario(scenario.start, path)
        if source is None:
            yield path
            return
        scenario = source


def _source_path(scenario: Scenario) -> Path:
    return Path(scenario.file).resolve().parent / scenario.start.source


def _source_scenario(start: Setup, path: Path) -> Scenario | None:
    """Return the scenario that `start` continues, in the revision that it needs; or None."""
    source = shipped_edition(start.source, start.edition)
    if source is None and start.edition > 1:
        raise LabError(f"it has no edition {start.edition}")
    is_shipped = source is not None
    if path.suffix.lower() == ".toml":
        source = read_scenario(path, pipes=False)
        is_shipped = is_shipped_file(path)
    if source is None:
        return None
    if start.revision is not None:
        return source.with_revision(start.revision)
    # Our own files move on with each release, but a branch of them must keep its run.
    return source.with_revision(LEGACY_SCENARIO_REVISION) if is_shipped else source


class _ScenarioRunner:
    inspect: Callable[[Entry, SimulatedNodes], None] | None = None

    def __init__(
        self,
        scenario: Scenario,
        wrong: bool,
        depth: int = 0,
        *,
        explains: bool = True,
        command: str = "",
        progress: Progress | None = None,
    ) -> None:
        if scenario.code is None and scenario.code_line is not None:
            raise ScenarioError(f"{scenario.file}:{scenario.code_line}: {NEEDS_CODE}")
        for file, line in scenario.variant_lines.items():
            if file not in rule_sets(scenario.code):
                raise ScenarioError(f"{scenario.file}:{line}: {missing_rules(file)}")
        self._scenario = scenario
        variant = scenario.code if scenario.plays_variant else None
        self._wrong = wrong
        self._has_wrong_rule = wrong and variant is None
        self._explains = explains
        self._under = "wrong" if wrong else "right"
        self._expected = expectations_of(scenario, wrong)
        self._checker: SafetyChecker | None = None
        self._entries: list[Entry] = []
        self._messages: dict[str, Message] = {}
        self._narration: list[Told] = []
        self._asides: list[Aside] = []
        self._explanation: tuple[str, ...] = ()
        self._cursor = 0  # index of the first entry that the next trigger may match
        built_in_rules = rule_sets()[scenario.wrong_rule if wrong else ""]
        self._rules = variant or built_in_rules  # the last not to be right
        name = shlex.quote(scenario.file)
        options = " --wrong" if wrong else ""
        options += f" --rule {shlex.quote(variant.name)}" if variant else ""
        command = command or f"paxos-tui play {name} --headless{options}"
        self._input_log = InputLog()
        self._stop_at: int | None = None  # the entry at which to cut
        self._origin: Origin | None = None
        cutting, emitting = stages(progress, 0 if isinstance(scenario, _PinnedScenario) else 2, 1)
        if isinstance(scenario, _PinnedScenario):
            self._origin = scenario.origin
        elif scenario.start.source:
            self._origin = _disposable(source_origin(scenario, depth, cutting))
        self._max_entries = MAX_ENTRIES
        if self._origin is None:
            plan = plan_of(scenario.start, self._rules.classes)
            write = self._input_log.write
            self._world = ScriptedWorld(
                plan, (self._observe,), command, write, has_wrong_rule=self._has_wrong_rule
            )
        else:
            self._world = self._continue(self._origin, command, emitting)

    def _continue(self, origin: Origin, command: str, progress: Progress) -> LabWorld:
        """Emit the events of the run that the scenario continues; return a world at its end."""
        world = LabWorld(origin.cut, (self._observe,), self._scenario.code)
        world.interrupt = lambda: self._is_over
        if self._scenario.puzzle is not None:  # other steps are a saved branch of the user's moves
            world.author = BY_SCRIPT
        self._checker = world.checker
        code = self._scenario.code
        takes_over_recording = self._scenario.plays_variant and origin.past is not None
        if code and takes_over_recording and (error := world.execute(SwitchRules(code.name))):
            raise ScenarioError(error)
        rules = code if code and self._scenario.variant_lines else world.rules
        header = origin.header(command, has_wrong_rule=self._has_wrong_rule, rules=rules)
        for entry in chain([header], reporting(origin.history(1), origin.cut.seq, progress)):
            self._observe(entry)
        self._max_entries = len(self._entries) + 10 * MAX_ENTRIES  # one run-on can be long
        if world.rules.is_variant:
            self._rules = world.rules
        if self._has_wrong_rule:
            world.execute(SwitchRules(self._scenario.wrong_rule))
        for pattern in self._scenario.start.hold:
            world.execute(MessageAction("hold", pattern))
        return world

    def _set_up(self) -> str:
        stopped = "" if self._origin else self._world.set_up(self._scenario.start)
        self._cursor = len(self._entries)
        return stopped

    def cut(self, at: int | None, after: int | None) -> Origin:
        """Run up to event `at` or through step `after`; return the state as a lab's origin."""
        scenario = self._scenario
        stopped = self._set_up()
        is_early = at is not None and at < self._world.count
        self._stop_at = at
        if after is None and (at is None or self._is_at_cut):
            self._apply_opening_rules()
        stopped = stopped or self._play_steps((after or 0) if at is None else after)
        if self._is_too_long and not self._is_at_cut:
            stopped = f"{scenario.id} was ended after {self._max_entries:,} events"
        if stopped:
            raise LabError(stopped)
        if at is not None and not 0 <= at <= self._world.count:
            raise LabError(f"{scenario.id} has no event {at:,}: the last is {self._world.count:,}")
        assert self._checker is not None, "a trace begins with its header"
        file = Path(scenario.file)
        if ".." in file.parts:  # it would lead through the working directory, which may be deleted
            file = file.parent.resolve() / file.name
        source = str(file.absolute()) if file.suffix else scenario.file
        return Origin(
            self._world.cut(self._checker),
            Setup(source=source, at=at, after=after, wrong=self._wrong, edition=scenario.edition),
            self._entries,
            note="The lab begins where the scenario's steps begin." if is_early else "",
            clients_from=self._origin.clients_from if self._origin else 0,
            code=scenario.code,
            scenario=scenario,
        )

    def _apply_opening_rules(self) -> None:
        """Play a first step that only switches rules: a saved branch begins under those."""
        match self._scenario.steps:
            case [ScenarioStep(when=None, under="both", do=[SwitchRules() as switch]), *_]:
                self._world.execute(switch)

    def play(self) -> Performance:
        """Run the setup and all steps, then check the expectations."""
        stopped = self._set_up()
        begins = self._entries[-1].seq
        self._asides = [a for a in self._scenario.asides if a.under in ("both", self._under)]
        stopped = stopped or self._play_steps()
        if self._is_too_long:
            stopped = f"the scenario was ended after {self._max_entries:,} events"
        assert self._checker is not None, "a trace begins with its header"
        if not self._rules.name or (self._rules.is_variant and not self._checker.violations):
            stopped = describe_defects(self._world) or stopped
        violations, undecided = self._violations(self._checker)
        stopped = stopped or undecided
        entries = tuple(self._entries)
        played = [entry for entry in entries if entry.seq > begins]
        agreement = self._checker.agreement
        found = check_expectations(
            self._expected, entries, played, self._messages, agreement, violations
        )
        self._narration.sort(key=lambda line: line.seq)
        return Performance(
            self._scenario,
            self._wrong,
            entries,
            begins,
            tuple(self._narration),
            violations,
            self._explanation or self._explain_at_end(violations),
            stopped,
            () if stopped else tuple(found),
            self._turns(),
            self._rules.name,
        )

    def play_variant(self) -> VariantRun:
        """Run the setup and the steps that fit, and return the outcome."""
        if not self._set_up():
            self._play_steps()
        assert self._checker is not None, "a trace begins with its header"
        harms, _ = self._violations(self._checker)
        turns = self._turns()
        return VariantRun(
            recording=(*self._entries, turns) if turns else tuple(self._entries),
            harm=harms[0] if harms else None,
            warnings=self._checker.leads,
            cluster=self._world.cluster,
        )

    def _turns(self) -> Entry | None:
        """Return the entry with all inputs of the nodes; the lab's world does not log them."""
        if self._origin is not None:
            return None
        last = self._entries[-1]
        return self._input_log.entry(last.seq + 1, last.t, self._world.plan.shape)

    def _play_steps(self, count: int | None = None) -> str:
        """Run `count` steps, or all and let the network settle; return an error or ""."""
        steps = enumerate(self._scenario.steps[:count], 1)
        applicable = [(n, step) for n, step in steps if step.under in ("both", self._under)]
        for number, step in applicable:
            if self._is_over:
                return ""
            stopped = self._play_step(number, step)
            if stopped:
                return stopped
        is_settled = (
            bool(applicable)
            and isinstance(applicable[-1][1].when, Elapsed)
            and not applicable[-1][1].do
        )
        if count is None and self._origin is None and not is_settled and not self._is_over:
            self._run_until(SETTLE_SECONDS, Quiet())
        return ""

    @property
    def _is_over(self) -> bool:
        """Whether to stop: the expected violation (or any, if none is expected) occurred.

        A trace that is too long also stops the run. Moves of the lab go on after a violation.
        """
        if self._is_at_cut or self._origin is not None:
            return self._is_at_cut or self._is_too_long
        assert self._checker is not None, "a trace begins with its header"
        broken = [violation.rule for violation in self._checker.violations]
        expected = self._expected.violates
        return (expected in broken if expected else bool(broken)) or self._is_too_long

    @property
    def _is_at_cut(self) -> bool:
        return self._stop_at is not None and self._world.count >= self._stop_at

    @property
    def _is_too_long(self) -> bool:
        return len(self._entries) > self._max_entries

    def _play_step(self, number: int, step: ScenarioStep) -> str:
        """Wait for a step's trigger and run its actions; return an error message, or ""."""
        seq = self._await(step)
        if seq is None:
            if self._is_over:
                return ""
            return f"step {number} (line {step.line}) never happened: {_timeout_text(step)}"
        if step.do and step.when is None:
            self._cursor = len(self._entries)
        actions = (action for action in step.do if not (self._is_at_cut or self._is_too_long))
        error = next(filter(None, map(self._world.execute, actions)), "")
        if isinstance(self._world, LabWorld) and (rules := self._world.rules).name:
            self._rules = rules
        if step.say:
            done = self._entries[-1].seq if step.do else seq
            self._narration.append(Told(seq, step.say, number, done))
        return f"step {number} (line {step.line}) cannot be played: {error}" if error else ""

    def _await(self, step: ScenarioStep) -> int | None:
        """Run until the step's trigger fires; return its entry's `seq`, or None on timeout."""
        match step.when:
            case None:
                pass
            case EventPattern() as pattern:
                found = self._find(pattern)
                if found is None:
                    self._run_until(step.within, pattern)
                    found = self._find(pattern)
                if found is None:
                    return None
                self._cursor = found + 1
                return self._entries[found].seq
            case Quiet() | Elapsed() as trigger:
                if not self._run_until(step.within, trigger):
                    return None
                self._cursor = len(self._entries)
        return self._entries[-1].seq

    def _run_until(self, within: float, trigger: EventPattern | Quiet | Elapsed) -> bool:
        """Run until the trigger, the timeout or `_is_over`; return whether it fired."""
        world = self._world
        match trigger:
            case Elapsed(seconds=seconds):
                world.run(world.now + seconds, lambda: self._is_over)
                return not self._is_over
            case Quiet():
                if not world.is_quiet:
                    world.run(world.now + within, lambda: world.is_quiet or self._is_over)
                return world.is_quiet
            case EventPattern() as pattern:
                seen = len(self._entries)

                def fired() -> bool:
                    nonlocal seen
                    new = self._entries[seen:]
                    seen = len(self._entries)
                    return self._is_over or any(pattern.matches(e, self._messages) for e in new)

                return world.run(world.now + within, fired)

    def _find(self, pattern: EventPattern) -> int | None:
        for position in range(self._cursor, len(self._entries)):
            if pattern.matches(self._entries[position], self._messages):
                return position
        return None

    def _observe(self, entry: Entry) -> None:
        self._entries.append(entry)
        if self.inspect is not None:
            self.inspect(entry, self._world.cluster)
        if isinstance(entry.event, Header) and self._origin is None:
            self._checker = SafetyChecker.of(entry.event)
        if isinstance(entry.event, Sent):
            self._messages[entry.event.message] = entry.event.body
        assert self._checker is not None, "a trace begins with its header"
        # The lab's world runs the checker itself.
        violation = None if self._origin else self._checker.observe(entry)
        if violation is not None and self._explains and not self._explanation:
            self._explain(self._checker, entry)
        for aside in self._asides:
            if aside.when.matches(entry, self._messages):
                self._narration.append(Told(entry.seq, aside.say, 0, entry.seq))
                self._asides = [other for other in self._asides if other is not aside]

    def _violations(self, checker: SafetyChecker) -> tuple[tuple[Violation, ...], str]:
        """Return all violations, including linearizability, and an error message or "".

        The error is set if the linearizability search gives up, as it may with many unanswered
        commands.
        """
        found = tuple(checker.violations)
        try:
            if (origin := self._origin) is None:
                violation = check_linearizable(self._entries)
            else:
                later = (entry for entry in self._entries if entry.seq > origin.cut.seq)
                violation = origin.check_linearizable(later)
        except NotDecided as error:
            return found, f"whether what clients saw is linearizable is {error}"
        return (found if violation is None else (*found, violation)), ""

    def _describe(self, violation: Violation) -> tuple[str, ...]:
        """Describe a violation and the wrong steps before it."""
        causes = find_causes(violation, self._entries)
        has_clients = not self._rules.is_user_code
        return tuple(explain(violation, self._entries, causes=causes, has_clients=has_clients))

    def _explain_at_end(self, violations: tuple[Violation, ...]) -> tuple[str, ...]:
        """Explain a violation that was unexpected, or found only in the complete trace."""
        found = main_violation(violations, self._expected)
        return () if found is None else self._describe(found)

    def _explain(self, checker: SafetyChecker, entry: Entry) -> None:
        """Explain the main violation as soon as it is found, while its evidence is buffered."""
        wanted = self._expected.violates
        found = next((v for v in checker.violations if not wanted or v.rule == wanted), None)
        if found is not None:
            self._explanation = self._describe(checker.recent.with_related(found, entry))


def _timeout_text(step: ScenarioStep) -> str:
    match step.when:
        case EventPattern(text=text):
            reason = f'no "{text}"'
        case Quiet():
            reason = "messages are still on their way"
        case _:
            reason = "its time did not come"
    return f"{reason} within {step.within:g} s of virtual time"
