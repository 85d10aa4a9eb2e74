"""The command line of `make mutants`."""

import random
import signal
import sys
import tempfile
from pathlib import Path

import click
import pytest

from tests.mutants.campaign import Campaign
from tests.mutants.history import History
from tests.mutants.scopes import SAFETY, SCOPES, Scope
from tests.mutants.source import Mutant, mutants_of


@click.command()
@click.argument("targets", nargs=-1, metavar="[SCOPE | PATH[:FUNCTION]...]")
@click.option("--sample", type=click.IntRange(1), help="Try only this many mutants.")
@click.option("--seed", default=0, show_default=True, help="The seed that draws the sample.")
@click.option(
    "--seconds",
    type=click.FloatRange(0, min_open=True),
    default=5.0,
    show_default=True,
    help="CPU time of the tests that a survivor must pass; inf for all that reach it.",
)
@click.option("--survivors", is_flag=True, help="Try only those that survived last time.")
@click.option("--fresh", is_flag=True, help="Forget earlier runs, and measure all tests again.")
def main(
    targets: tuple[str, ...],
    sample: int | None,
    seed: int,
    seconds: float,
    survivors: bool,
    fresh: bool,
) -> None:
    """Change one line at a time, in memory, and print the changes that no test notices.

    SCOPE is safety (the default), incidents, folding, openings, panes or logs. A PATH is a file or
    folder in one of these, and FUNCTION is a part of a name. Exits with 1 if a mutant survives.
    """
    scope, mutants = _select(targets or (SAFETY.name,))
    history = scope.history_path
    total = len(mutants)
    if sample and sample < total:
        mutants = [mutants[i] for i in sorted(random.Random(seed).sample(range(total), sample))]
    history.parent.mkdir(exist_ok=True)
    if fresh:
        history.unlink(missing_ok=True)
    if survivors:
        mutants = list(filter(History.load(history).has_survived, mutants))
    print(f"Trying {len(mutants):,} of {total:,} mutants")
    campaign = Campaign(mutants, scope.source_paths, history, seconds)
    code = _run(campaign, scope)
    for path, tried in campaign.tried.items():
        print(f"{campaign.survived[path]:5} of {tried:5} survived in {path}")
    print(f"{campaign.survived.total():5} of {campaign.tried.total():5} survived")
    sys.exit(code or bool(campaign.survived))


def _select(targets: tuple[str, ...]) -> tuple[Scope, list[Mutant]]:
    """Return the scope of the first target, and the mutants of all targets in it."""
    scope = next((scope for scope in SCOPES if _files(targets[0], scope)), SAFETY)
    selected: dict[tuple[Path, int], Mutant] = {}
    for target in targets:
        name = target.partition(":")[2]
        found = {
            (path, index): mutant
            for path in _files(target, scope)
            for index, mutant in enumerate(mutants_of(path))
            if name in mutant.function.name
        }
        if not found:
            advice = "all files must be in one scope of tests/mutants/scopes.py"
            raise click.UsageError(f"no mutants in {target}; {advice}")
        selected |= found
    return scope, list(selected.values())


def _files(target: str, scope: Scope) -> list[Path]:
    """Return the files of `scope` that `target` names."""
    where = target.partition(":")[0]
    if where == scope.name:
        return scope.source_paths
    named = Path(where).resolve()
    return [path for path in scope.source_paths if path.resolve().is_relative_to(named)]


def _run(campaign: Campaign, scope: Scope) -> int:
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)  # clean up as after Ctrl-C
    with tempfile.TemporaryDirectory(prefix="mutants-", ignore_cleanup_errors=True) as scratch:
        options = ["-qq", "-m", "not soak", "--tb=no", "--assert=plain", "--capture=sys"]
        options += ["--basetemp", f"{scratch}/tests", "-W", "ignore::pytest.PytestWarning"]
        return pytest.main([*options, *map(str, scope.test_paths)], plugins=[campaign])


if __name__ == "__main__":
    main()
