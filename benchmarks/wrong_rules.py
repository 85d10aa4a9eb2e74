"""Prints how many random runs expose each wrong rule, and the size of the shrunk failure.

python -m benchmarks.wrong_rules [NAME ...]
"""

import argparse
import time
from collections.abc import Iterator
from itertools import groupby

from paxos_engine.scenarios.wrong_rules import WRONG_RULES, WrongRule
from paxos_engine.simulation.campaign import Tally
from paxos_engine.simulation.record_failures import smallest_of
from paxos_engine.simulation.shrink.liveness import shrink_stuck
from paxos_engine.simulation.shrink.safety import Shrunk
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import RunResult, run_plan
from paxos_engine.trace.wording import counted

BLIND = 2_000
"""Random search must find a shrinkable failure within this many runs."""

BATCH = 500
"""After each batch of this many runs, the shortest failures so far are shrunk."""

DELIVERIES = 15
"""The maximum number of deliveries in a shrunk counterexample."""

THREE_CLAIMS = 17
"""The limit for rules that fail only when two values are reported: the minimum plus one."""

AT_MOST = {
    "first-reply": THREE_CLAIMS,
    "most-common": THREE_CLAIMS,
    "apply-twice": 16,
    "apply-early": 19,
    "count-old-promise": 19,
    "no-floor": 16,
}
"""The rules with a bound of their own."""

SMALL_RUN = "violated invariant | deliveries | between servers | cluster"
HEADERS = {
    "safety": f"| wrong rule | runs | {SMALL_RUN} |",
    "liveness": "| wrong rule | runs | what is left of the plan |",
}


def main() -> None:
    """Print one table for safety violations and one for liveness failures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="a wrong rule (default: all)")
    names = parser.parse_args().names
    unknown = [name for name in names if name not in WRONG_RULES]
    if unknown:
        parser.error(f"no wrong rule {unknown[0]!r}: choose among {', '.join(WRONG_RULES)}")
    selected = [WRONG_RULES[name] for name in names or WRONG_RULES]
    for breaks, head in HEADERS.items():
        rules = [rule for rule in selected if rule.breaks == breaks]
        if rules:
            print(f"\n{head} seconds |\n{'|---' * (head.count('|') - 1)}|---|")
        for rule in rules:
            start = time.process_time()
            row = line(rule)
            print(f"{row} {time.process_time() - start:.1f} |", flush=True)


def line(rule: WrongRule, begin: int = 0) -> str:
    """Return a rule's table row, without the timing. The search starts at seed `begin`."""
    outcome = next(failures(rule, begin))
    row = f"| `{rule.name}` | {outcome.seed + 1:,} |"
    if outcome.violation is None:
        stuck = shrink_stuck(generate_plan(outcome.seed, rule.rules))
        assert stuck is not None, "the same plan has the same end"
        return f"{row} {stuck.size} |"
    found = small_run(rule, outcome.seed)
    assert found is not None, "the same steps break the same rule"
    _, small = found
    shape = small.plan.shape
    cluster = f"{counted(shape.leaders, 'leader')}, {counted(shape.acceptors, 'acceptor')}"
    row += f" {small.violation.rule} | {small.deliveries} | {small.between_servers} |"
    return f"{row} {cluster} |"


def failures(rule: WrongRule, begin: int) -> Iterator[RunResult]:
    """Run the seeds from `begin` on, and yield the failing outcomes."""
    for seed in range(begin, BLIND):
        outcome = run_plan(generate_plan(seed, rule.rules, new_disks=rule.needs_new_disks))
        if outcome.violation is not None if rule.breaks == "safety" else outcome.stuck:
            yield outcome


def small_run(rule: WrongRule, begin: int) -> tuple[int, Shrunk] | None:
    """Return the seed and the shrunk run of a small counterexample, or None."""
    enough = AT_MOST.get(rule.name, DELIVERIES)
    seeds = _short_ones(rule, begin)
    plans = (generate_plan(seed, rule.rules, new_disks=rule.needs_new_disks) for seed in seeds)
    return smallest_of(plans, enough)


def _short_ones(rule: WrongRule, begin: int) -> Iterator[int]:
    """Yield the first failing seed, then each batch's shortest runs with the same violation."""
    first = next(failures(rule, begin))
    assert first.violation is not None
    yield first.seed
    tally = Tally()
    tried = {first.seed}
    for _, batch in groupby(failures(rule, first.seed), lambda outcome: outcome.seed // BATCH):
        for outcome in batch:
            tally.take(outcome)
        shortest = {seed for _, seed in tally.failures[first.violation.rule].shortest}
        yield from sorted(shortest - tried)
        tried |= shortest


if __name__ == "__main__":
    main()
