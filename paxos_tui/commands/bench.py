"""`paxos-tui bench`: measure what the program costs, in a checkout of it.

The benchmarks measure the insides of the engine, and are no part of what is installed.
"""

from __future__ import annotations

import importlib.util
import sys
from pathlib import Path

import click

from paxos_tui.commands.repeats import merge_lists

HOME = Path(__file__).resolve().parents[2] / "benchmarks"


@click.command()
@click.option("--only", multiple=True, metavar="NAMES", help="Run only these: latency,throughput")
@click.option("--quick", "scale", flag_value="quick", help="One short round, as a test.")
@click.option("--long", "scale", flag_value="long", help="More rounds and every combination.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option("--aims", "with_aims", is_flag=True, help="Say which aims are met.")
@click.option("--list", "listing", is_flag=True, help="List the benchmarks, and run none.")
def bench(
    only: tuple[str, ...], scale: str | None, as_json: bool, with_aims: bool, listing: bool
) -> None:
    """Measure latency, throughput, takeover and others, and compare them with references.

    Compare ratios: absolute figures depend on the machine. This needs a checkout of the program.
    "paxos-tui help bench" explains the output. The exit code is 1 if something could not be
    measured.
    """
    if not is_here():
        raise click.ClickException(
            "bench needs a checkout of paxos-tui, which has the benchmarks: run it there"
        )
    from benchmarks import entry, suite  # noqa: PLC0415 - only where they are

    if listing:
        for name, each in suite.BENCHMARKS.items():
            click.echo(f"{name:12}{each.about}")
        return
    names = merge_lists(only)
    if wrong := entry.unknown(names):
        raise click.ClickException(f"--only: {wrong}")
    wish = entry.Wish(names, scale or "usual", as_json, with_aims)
    if not entry.bench(wish, sys.stdout, sys.stderr):
        raise click.exceptions.Exit(1)


def is_here() -> bool:
    """Say whether the benchmarks lie beside this package, and nobody else's would be run."""
    found = importlib.util.find_spec("benchmarks")
    return found is not None and found.origin == str(HOME / "__init__.py")
