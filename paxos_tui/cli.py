"""The command line: `paxos-tui` alone opens the console, and commands load on demand.

Textual is imported only when the console opens, so that `run` and `--help` start quickly.
"""

import os
import shlex
import sys
from importlib import import_module
from typing import Any, Final

import click

from paxos_engine import TraceLevel, relax_collector
from paxos_engine.runner import THREADS, Runner
from paxos_engine.trace.store.quota import QUOTA
from paxos_tui.commands.shared.cluster import Invocation, make_cluster, make_config, quorum_notice
from paxos_tui.commands.shared.console import (
    open_console,
    prepare_console,
    refuse_recording_to_screen,
    require_terminal,
)
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.help_layout import write_options, write_sections
from paxos_tui.commands.shared.options import cluster_options, console_options, pop_console_options
from paxos_tui.commands.shared.repeats import check_repeats
from paxos_tui.commands.shared.usage_errors import simplify_message
from paxos_tui.startup import importing

LAZY_COMMANDS: Final = {
    "learn": "Watch and learn",
    "scenarios": "Watch and learn",
    "play": "Watch and learn",
    "lab": "Watch and learn",
    "grade": "Watch and learn",
    "serve": "Watch and learn",
    "site": "Watch and learn",
    "run": "Watch and learn",
    "replay": "Recordings",
    "explain": "Recordings",
    "check": "Recordings",
    "explore": "Search",
    "init": "Processes",
    "up": "Processes",
    "status": "Processes",
    "submit": "Processes",
    "attach": "Processes",
    "restart": "Processes",
    "replace": "Processes",
    "backup": "Processes",
    "help": "Other commands",
    "bench": "Other commands",
}
"""Each command and its heading in `--help`. Its module in `commands/` is imported on first use."""


class CommandGroup(click.Group):
    """A click group that imports commands on first use, and lists them under headings."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the names of all commands, including those that are not imported yet."""
        return sorted(LAZY_COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Return a command. An unknown name imports them all, so that click can suggest one."""
        if cmd_name not in self.commands:
            for name in [cmd_name] if cmd_name in LAZY_COMMANDS else LAZY_COMMANDS:
                module = import_module(f"paxos_tui.commands.{name}")
                self.add_command(getattr(module, name))
        return super().get_command(ctx, cmd_name)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the commands, then the options."""
        self.format_commands(ctx, formatter)
        write_options(ctx, formatter)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the commands under their headings, aligned in one column."""
        width = max(map(len, LAZY_COMMANDS))
        sections: dict[str, list[tuple[str, str]]] = {}
        for name, heading in LAZY_COMMANDS.items():
            if command := self.get_command(ctx, name):
                summary = command.get_short_help_str(formatter.width - width - 6)
                sections.setdefault(heading, []).append((name.ljust(width), summary))
        write_sections(formatter, sections)

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the options of the console."""
        if not ctx.resilient_parsing:
            check_repeats(ctx, args)
        return super().parse_args(ctx, args)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Return the command that was named. For a file name, suggest the command that opens it."""
        is_unknown = self.get_command(ctx, args[0]) is None and not ctx.resilient_parsing
        if is_unknown and os.path.isfile(args[0]):
            opens = {".toml": "play", ".py": "grade"}.get(os.path.splitext(args[0])[1], "replay")
            ctx.fail(f"{args[0]!r} is a file. To open it: paxos-tui {opens} {shlex.quote(args[0])}")
        if is_unknown and args[0] == "restore":
            ctx.fail("a backup is restored as a new cluster: paxos-tui init NEW --from FILE")
        name, command, rest = super().resolve_command(ctx, args)
        if command is not None and not ctx.resilient_parsing:
            check_repeats(click.Context(command, ctx, name), rest)
        return name, command, rest


@click.group(
    cls=CommandGroup,
    invoke_without_command=True,
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.version_option(package_name="paxos-tui", prog_name="paxos-tui")
@cluster_options
@console_options
@click.pass_context
def cli(context: click.Context, /, **options: Any) -> None:
    """Open a console with a real Paxos cluster.

    Leaders and acceptors run in the background and communicate over UDP on localhost. Submit
    values, fail nodes, disturb the network, and see why all leaders keep the same history.

    First keys: s submits a value, 1 to 9 fail or recover an acceptor, p fails the primary,
    a makes the network hostile, ? explains everything.

    New to Paxos? Start with: paxos-tui learn

    Without a terminal, use: paxos-tui run
    """
    if context.invoked_subcommand is not None:
        _refuse_misplaced(context)
        return
    if options["trace_level"] is TraceLevel.COUNTERS:
        fail(
            "the console can show nothing with --trace counters: choose protocol or everything,"
            " or use paxos-tui run"
        )
    require_terminal("paxos-tui run")
    refuse_recording_to_screen(options["record"])
    with importing():
        setup = prepare_console(**pop_console_options(options), record=options["record"])
    if options["threads"] == "auto":
        options["threads"] = "each"
    cluster = make_cluster(make_config(**options, past_bytes=QUOTA.journal_bytes))
    sys.exit(open_console(setup, cluster, notice=quorum_notice(cluster.config)))


def _refuse_misplaced(context: click.Context) -> None:
    """Exit with an error if console options precede a subcommand, which would ignore them."""
    command = context.invoked_subcommand
    for parameter in context.command.params:
        given = context.get_parameter_source(parameter.name or "")
        if given is click.core.ParameterSource.COMMANDLINE:
            is_negated = parameter.secondary_opts and not context.params[parameter.name or ""]
            option = (parameter.secondary_opts if is_negated else parameter.opts)[0]
            fail(f"{option} before {command} would be ignored: write paxos-tui {command} {option}")


def main(runner: Runner = THREADS) -> None:
    """Run the command line, reporting usage errors in one line without a traceback."""
    invocation = Invocation(shlex.join(["paxos-tui", *sys.argv[1:]]), runner)
    relax_collector()  # whatever the command is: this process runs, plays or checks a cluster
    try:
        # Outside standalone mode, click returns the code of an Exit instead of raising it.
        if code := cli.main(prog_name="paxos-tui", standalone_mode=False, obj=invocation):
            sys.exit(code)
    except click.ClickException as error:
        fail(simplify_message(error.format_message()))
    except MemoryError as error:
        error.__traceback__ = None  # its frames hold the memory that the message needs
        fail("out of memory")
    except click.Abort, KeyboardInterrupt:
        click.echo("paxos-tui: stopped", err=True)
        sys.exit(130)
