"""`paxos-tui bench`: run the benchmarks of a checkout.

The benchmarks measure the engine's internals, and are not installed with the program.
"""

import importlib.util
import json
import sys
from pathlib import Path

import click

from paxos_tui.commands.shared.files import UserPath
from paxos_tui.commands.shared.repeats import merge_lists

BENCHMARKS_DIR = Path(__file__).resolve().parents[2] / "benchmarks"


@click.command()
@click.option("--only", multiple=True, metavar="NAMES", help="Run only these: latency,throughput")
@click.option("--quick", "scale", flag_value="quick", help="One short round, as a test.")
@click.option("--long", "scale", flag_value="long", help="All benchmarks and sweeps; takes hours.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option("--aims", "with_aims", is_flag=True, help="Show which aims are met.")
@click.option("--list", "listing", is_flag=True, help="List the benchmarks, and run none.")
@click.option(
    "--baseline",
    type=UserPath(path_type=Path),
    metavar="DIR",
    help="Also measure the earlier checkout in DIR.",
)
def bench(
    *,
    only: tuple[str, ...],
    scale: str | None,
    as_json: bool,
    with_aims: bool,
    listing: bool,
    baseline: Path | None,
) -> None:
    """Run the benchmarks, and compare with reference systems.

    Compare ratios: absolute figures depend on the machine. This needs a checkout of the program.
    "paxos-tui help bench" explains the output. The exit code is 1 if something could not be
    measured.
    """
    if not in_checkout() or not importlib.util.find_spec("psutil"):
        raise click.ClickException(
            "the benchmarks are not installed: in a checkout, run make bench, "
            "with any options as in make bench ARGS=--list"
        )
    from benchmarks import runner, suite  # only a checkout has them

    if listing and as_json:
        descriptions = {name: found.description for name, found in suite.BENCHMARKS.items()}
        click.echo(json.dumps(descriptions))
        return
    if listing:
        for name, benchmark in suite.BENCHMARKS.items():
            click.echo(f"{name:12}{benchmark.description}")
        return
    options = runner.Options(merge_lists(only), scale or "usual", as_json, with_aims, baseline)
    if error := options.error():
        raise click.ClickException(error)
    if not runner.bench(options, sys.stdout, sys.stderr):
        raise click.exceptions.Exit(1)


def in_checkout() -> bool:
    """Return whether `benchmarks` resolves to this checkout's package, and not to another."""
    found = importlib.util.find_spec("benchmarks")
    return found is not None and found.origin == str(BENCHMARKS_DIR / "__init__.py")
