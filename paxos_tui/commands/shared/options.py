"""Reusable groups of click options: cluster, storage, performance, search and console."""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final

import click

from paxos_engine import PROFILES, TraceLevel
from paxos_engine.roles.assembly.rule_set import is_variant_name
from paxos_tui.commands.shared.files import UserPath, record_option
from paxos_tui.commands.shared.repeats import merge_lists
lazy from paxos_engine.scenarios import WRONG_RULES

option_with_default: Final = partial(click.option, show_default=True)
"""An option whose help names its default."""


def disk_options() -> list[Callable[[Any], Any]]:
    """Return the options for storage, snapshots and log compaction."""
    return [
        click.option(
            "--data-dir",
            type=UserPath(file_okay=False, path_type=Path),
            help="Keep every node's records on disk, in this directory.",
        ),
        click.option(
            "--allow-empty-disk",
            is_flag=True,
            help="UNSAFE: let a known node vote although its disk is empty.",
        ),
        click.option(
            "--accept-damaged-tail",
            is_flag=True,
            help="UNSAFE: drop the last batch of a node's log if it fails its checksums.",
        ),
        option_with_default(
            "--snapshot-every",
            default=10_000,
            metavar="INSTANCES",
            help="How often a leader takes a snapshot.",
        ),
        option_with_default(
            "--retain",
            default=1_000_000,
            metavar="INSTANCES",
            help="The most instances that a leader keeps while it waits for others' snapshots.",
        ),
        click.option(
            "--write-off",
            "written_off",
            multiple=True,
            metavar="LEADERS",
            callback=lambda context, parameter, names: node_names(names),
            help="Stop waiting for the snapshots of leaders that are gone for good, such as L1.",
        ),
    ]


def speed_options[F: Callable[..., Any]]() -> list[Callable[[F], F]]:
    """Return the options that affect only performance."""
    return [
        option_with_default(
            "--batch",
            default=1,
            metavar="COMMANDS",
            help="How many commands one instance may hold.",
        ),
        option_with_default(
            "--threads",
            type=click.Choice(["auto", "each", "one"]),
            default="auto",
            help="A thread for each node, or one for all; auto: each in the console and with"
            " --data-dir, else one.",
        ),
        click.option(
            "--thrifty",
            is_flag=True,
            help="Send accepts to a quorum first, and to the others only if it does not answer.",
        ),
        click.option(
            "--distinguished",
            is_flag=True,
            help="Send votes only to the leader that proposed; it tells the others what is chosen.",
        ),
    ]


def quorum_options[F: Callable[..., Any]]() -> list[Callable[[F], F]]:
    """Return the options for the quorum sizes; their value is 0 for a majority."""
    purposes = {
        "--phase1": "promise before a leader takes over",
        "--phase2": "accept a value to choose it",
    }
    return [
        click.option(
            flag,
            type=click.IntRange(1),
            metavar="ACCEPTORS",
            callback=lambda context, parameter, size: size or 0,
            help=f"How many must {purpose}; by default, a majority.",
        )
        for flag, purpose in purposes.items()
    ]


def node_names(lists: Sequence[str]) -> tuple[str, ...]:
    """Return the distinct names in lists like `L1,A2`."""
    return merge_lists(names.upper() for names in lists)


def rule_option(help_text: str) -> Callable[[Any], Any]:
    """Return the `--rule` option, which names a wrong rule or the file of a variant."""
    return click.option(
        "--rule",
        default="",
        metavar="NAME|FILE.py",
        callback=lambda context, parameter, name: known_rule(name),
        help=help_text,
    )


def known_rule(name: str) -> str:
    """Validate and return the name of a wrong rule or of a Python file; "" is allowed.

    Raises:
        click.UsageError: there is no such rule.
    """
    if not name or is_variant_name(name):
        return name
    if name not in WRONG_RULES:
        raise click.UsageError(
            f"there is no wrong rule {name!r}: choose one of {', '.join(WRONG_RULES)},"
            " or give a file that ends in .py"
        )
    return name


_mode_option: Final = option_with_default(
    "--mode",
    type=click.Choice(["multi", "classic"]),
    default="multi",
    help="Run phase 1 once for each primary, or for each command.",
)


def cluster_options[F: Callable[..., Any]](command: F) -> F:
    """Add the cluster options that the console and `run` share."""
    options = [
        option_with_default("--leaders", default=2, help="How many leaders."),
        option_with_default("--acceptors", default=5, help="How many acceptors."),
        *quorum_options(),
        _mode_option,
        option_with_default(
            "--election",
            type=click.Choice(["number", "port"]),
            default="number",
            help="Who leads: the higher proposal number, or the higher port.",
        ),
        option_with_default(
            "--faults",
            "profile",
            type=click.Choice(list(PROFILES)),
            default="calm",
            help="What the network does to messages.",
        ),
        option_with_default("--seed", default=0, help="Seed of faults and jitter."),
        click.option("--base-port", type=int, help="First UDP port; by default, any free ones."),
        option_with_default(
            "--gap-fill-after",
            default=2.0,
            metavar="SECONDS",
            help="How long a gap in the history may last before the primary fills it.",
        ),
        record_option("Record every event to this file."),
        option_with_default(
            "--trace",
            "trace_level",
            type=click.Choice([level.value for level in TraceLevel]),
            default=TraceLevel.EVERYTHING.value,
            callback=lambda context, parameter, level: TraceLevel(level),
            help="What is recorded and checked: everything, no messages, or only counters.",
        ),
        *speed_options(),
        *disk_options(),
    ]
    return _add_options(options, command)


def campaign_options[F: Callable[..., Any]](command: F) -> F:
    """Add the options of a campaign of simulated runs."""
    options = [
        option_with_default(
            "--runs",
            default=1_000,
            type=click.IntRange(1, 1_000_000_000),
            help="How many runs, each with a seed of its own.",
        ),
        option_with_default(
            "--seed",
            default=0,
            type=click.IntRange(0),
            help="Seed of the first run.",
        ),
        rule_option("Run under this wrong rule, such as own-value, or judge your own variant."),
        click.option(
            "--acceptors",
            type=click.IntRange(1, 25),
            help="How many acceptors; by default 1 to 7, depending on the seed, or 3 with"
            " --exhaustive, which allows up to 5.",
        ),
        *quorum_options(),
        click.option("--new-disks", is_flag=True, help="Lose and replace disks in every run."),
        click.option(
            "--small-pages", is_flag=True, help="Vary the page size, so that promises are split."
        ),
        click.option(
            "--liveness",
            is_flag=True,
            help="Test progress under lasting faults, in takeovers, and after a burst.",
        ),
        click.option(
            "--jobs",
            type=click.IntRange(1, 4_096),
            help="How many processes; by default, one for each processor.",
        ),
        click.option(
            "--scheduler",
            default="",
            metavar="tcp://HOST:PORT",
            help="Run on the workers of this Dask scheduler.",
        ),
        record_option("Record the run (with --runs 1) or the path found (with --exhaustive)."),
        click.option(
            "--shrunk",
            is_flag=True,
            help="With --runs 1: shrink the run before saving it.",
        ),
        click.option(
            "--save",
            type=UserPath(file_okay=False, path_type=Path),
            default=Path(),
            metavar="DIRECTORY",
            help="Where to save recordings of failing runs; by default, here. They are named after"
            " seed and rule, and replace earlier ones.",
        ),
        click.option("--json", "as_json", is_flag=True, help="Print one JSON object."),
    ]
    return _add_options(options, command)


EXHAUSTIVE_OPTIONS: Final = ("leaders", "rounds", "mode", "crashes", "max_states")
SHARED_OPTIONS: Final = ("rule", "record", "as_json")
"""The `explore` options for the exhaustive search only, and those for both kinds of search."""


def exhaustive_options[F: Callable[..., Any]](command: F) -> F:
    """Add the options of an exhaustive search."""
    options = [
        click.option("--exhaustive", is_flag=True, help="Visit every state of a small cluster."),
        option_with_default(
            "--leaders",
            default=2,
            type=click.IntRange(1, 3),
            help="How many leaders.",
        ),
        option_with_default(
            "--rounds",
            default=2,
            type=click.IntRange(1, 4),
            help="Proposal numbers that each leader may use.",
        ),
        _mode_option,
        click.option(
            "--crashes/--no-crashes",
            default=None,
            help="Whether nodes crash and restart; by default, only if the rule needs it.",
        ),
        option_with_default(
            "--max-states",
            default=3_000_000,
            type=click.IntRange(1),
            help="Give up after this many states; a million takes about 300 MB.",
        ),
    ]
    return _add_options(options, command)


def pop_console_options(options: dict[str, Any]) -> dict[str, Any]:
    """Remove the values of `console_options` from a command's `options`, and return them."""
    return {name: options.pop(name) for name in ("theme", "no_mouse", "plain")}


def console_options[F: Callable[..., Any]](command: F) -> F:
    """Add the options of everything that opens a console."""
    theme = click.option(
        "--theme",
        metavar="NAME|FILE",
        help="A built-in theme, such as paxos-light, or your own theme file.",
    )
    # None leaves the choice to the settings file.
    no_mouse = click.option(
        "--no-mouse/--mouse", default=None, help="Leave the mouse to the terminal, or use it."
    )
    plain = click.option(
        "--ascii/--no-ascii", "plain", default=None, help="Draw with ASCII characters only, or not."
    )
    return theme(no_mouse(plain(command)))


def _add_options[F: Callable[..., Any]](options: Sequence[Callable[[F], F]], command: F) -> F:
    """Add `options` to `command`, so that its help lists them in the given order."""
    for option in reversed(options):
        command = option(command)
    return command
