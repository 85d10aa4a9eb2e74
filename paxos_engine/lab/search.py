"""Break it: searches from a moment of the lab for a violation, then for two chosen values."""

import random
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import Final, Literal

from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.lab.lab import Lab, fork_for_search
from paxos_engine.lab.shrink import Finding, client_violation, confirm, shrink, violation_of
from paxos_engine.lab.takeovers import play_random_branch
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.scenarios.wrong_rules.search_limits import BEYOND
from paxos_engine.simulation.cut import LabError
from paxos_engine.trace.wording import counted

__all__ = ["SAFETY_RULES", "Finding", "SearchProgress", "break_it"]

SAFETY_RULES: Final = {name: rule for name, rule in WRONG_RULES.items() if rule.breaks == "safety"}
"""The wrong rules that a search can expose. The others only stop progress."""

MAX_TRIES: Final = 1_000

MAX_TRIES_FOR_TWO_VALUES: Final = 400
"""The branches to try after the first finding. Some wrong rules never choose two values."""


@dataclass(frozen=True, slots=True)
class SearchProgress:
    """A progress report of a search, which is also its result if the search is cancelled.

    Args:
        wrong_rule: the rule that it plays under; empty for the right rules.
        max_tries: the number of random branches after which it ends.
        tried: the number of random branches so far.
        stage: what it is doing.
        first: the moves to the first violation that it found.
        two_values: the moves after which two values are chosen in one instance.
        note: one sentence on what limits this search, or empty.
    """

    wrong_rule: str
    max_tries: int
    tried: int = 0
    stage: Literal["searching", "shortening", "looking for two values", "done"] = "searching"
    first: Finding | None = None
    two_values: Finding | None = None
    note: str = ""

    @property
    def best(self) -> Finding | None:
        """The finding to play: two chosen values, or else the first violation."""
        return self.two_values or self.first

    @property
    def text(self) -> str:
        """One line on what the search is doing."""
        count = f"{self.tried:,} of {self.max_tries:,} branches"
        if self.stage == "done":
            return self.summary
        if self.best is None:
            return f"{self.stage.capitalize()}: {count}."
        broken = f'Broke "{self.best.violation.rule}".'
        if self.stage == "shortening":
            return f"{broken} Shortening: {counted(len(self.best.moves), 'move')}."
        return f"{broken} Looking for two values: {count}."

    @property
    def summary(self) -> str:
        """The result so far, in a few sentences."""
        branches = f"{self.tried:,} random {'branch' if self.tried == 1 else 'branches'}"
        played = RuleSet(self.wrong_rule)
        rules = played.label if played.is_user_code else played.name or "the right rules"
        if self.best is None:
            return f"Nothing found in {branches} under {rules}. That is no proof. " + (
                self.note
                or "The search tries takeovers, crashes, and lost, late and doubled messages."
            )
        moves = counted(len(self.best.moves), "move")
        if self.two_values is not None:
            return f"Under {rules}, two values are chosen after {moves}."
        return (
            f'Under {rules}, "{self.best.violation.rule}" is broken after {moves}.'
            f" Two chosen values were not found in {branches}."
        )


def break_it(
    lab: Lab, wrong_rule: str | None = None, seed: int = 0, max_tries: int = MAX_TRIES
) -> Iterator[SearchProgress]:
    """Search from the present moment of `lab`, which is copied at once and never changed.

    The iterator yields after each branch that it plays. To cancel, stop iterating. Each report has
    `tried`, a `summary`, and the findings `first`, `two_values` and `best`. A finding has `moves`
    and a `violation`, and is None until it is found.

    Args:
        lab: the moment to search from.
        wrong_rule: the name of a wrong rule, "" for the right rules, or None for those in force.
        seed: the same seed gives the same search.
        max_tries: the number of random branches to try at most.

    Raises:
        LabError: the rule is unknown or only stops progress, or there is nothing left to break.
    """
    start = fork_for_search(lab)
    if wrong_rule is not None and wrong_rule != lab.wrong_rule:
        start.do(f"rules {wrong_rule or 'right'}")
    rule = start.wrong_rule
    if rule in WRONG_RULES and rule not in SAFETY_RULES:
        raise LabError(f"{rule} only stops progress, and the search looks for broken safety")
    if violation_of(lab, ONE_VALUE):
        raise LabError("two values are chosen already: go back to an earlier moment")
    progress = SearchProgress(rule, max_tries)
    if violation_of(lab) or client_violation(lab):
        if rule != lab.wrong_rule:
            raise LabError("an invariant is broken already: go back before you change the rules")
        note = "An invariant was broken already, so only two chosen values counted."
        progress = replace(progress, stage="looking for two values", note=note)
    elif _needs_new_disks(start.rules):
        note = "This rule needs heartbeats, and enough acceptors to replace the disk of one."
        progress = replace(progress, note=note)
    elif rule == "apply-early" and not lab.config.in_order:
        note = "This rule needs ordered commands, so enter the lab from scenario S32."
        progress = replace(progress, note=note)
    elif lab.is_single and rule in BEYOND:
        note = f"One instance may be too little for this rule: {BEYOND[rule]}."
        progress = replace(progress, note=note)
    return _search(start, start.moves[len(lab.moves) :], seed, progress)


def _search(
    start: Lab, switch: tuple[str, ...], seed: int, progress: SearchProgress
) -> Iterator[SearchProgress]:
    """Run the search; `switch` is the move that changed the rules in `start`, if any."""
    while progress.tried < progress.max_tries and progress.two_values is None:
        is_first = progress.stage == "searching"
        rng = random.Random(f"{seed}/{progress.tried}")
        like = progress.first.moves if progress.first else ()
        found = _try_branch(start, rng, "" if is_first else ONE_VALUE, like)
        progress = replace(progress, tried=progress.tried + 1)
        if found is None:
            yield progress
            continue
        confirmed = None
        for shorter in shrink(start, found):
            if start.rules.is_variant and shorter != confirmed:
                confirm(start, confirmed := shorter)
            finding = replace(shorter, moves=switch + shorter.moves)
            progress = replace(
                progress,
                stage="shortening",
                first=finding if is_first else progress.first,
                two_values=finding if finding.violation.rule == ONE_VALUE else None,
            )
            yield progress
        max_tries = min(progress.max_tries, progress.tried + MAX_TRIES_FOR_TWO_VALUES)
        progress = replace(progress, stage="looking for two values", max_tries=max_tries)
    yield replace(progress, stage="done")


def _try_branch(
    start: Lab, rng: random.Random, invariant: str, like: tuple[str, ...]
) -> Finding | None:
    lab = start.fork()
    stop = partial(violation_of, rule=invariant)
    play_random_branch(lab, rng, stop, like, new_disk=_needs_new_disks(lab.rules))
    violation = violation_of(lab, invariant) or (None if invariant else client_violation(lab))
    return Finding(lab.moves[len(start.moves) :], violation) if violation else None


def _needs_new_disks(rules: RuleSet) -> bool:
    return rules.name in WRONG_RULES and WRONG_RULES[rules.name].needs_new_disks
