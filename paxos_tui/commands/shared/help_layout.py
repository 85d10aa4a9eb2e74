"""Lays out a long `--help` in sections."""

from collections.abc import Mapping, Sequence
from typing import Final

import click

OPTION_GROUPS: Final = {
    "Cluster options": ("--leaders", "--acceptors", "--phase1", "--phase2"),
    "Protocol options": ("--mode", "--election", "--gap-fill-after"),
    "Network options": ("--faults", "--seed", "--base-port"),
    "Display options": ("--theme", "--no-mouse", "--ascii"),
    "Recording options": ("--record", "--trace"),
    "Performance options": ("--batch", "--threads", "--thrifty", "--distinguished"),
    "Storage options": ("--data-dir", "--snapshot-every", "--retain", "--write-off"),
    "Unsafe options": ("--allow-empty-disk", "--accept-damaged-tail"),
}
"""The options of the console and `run` by heading. Those that are not listed come first."""


class GroupedOptionsCommand(click.Command):
    """A command whose help lists the options under the headings of `OPTION_GROUPS`."""

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the options."""
        write_options(ctx, formatter)


def write_options(context: click.Context, formatter: click.HelpFormatter) -> None:
    """Write the options of the context's command under their headings."""
    headings = {flag: heading for heading, flags in OPTION_GROUPS.items() for flag in flags}
    sections: dict[str, list[tuple[str, str]]] = {name: [] for name in ("Options", *OPTION_GROUPS)}
    for parameter in context.command.get_params(context):
        if row := parameter.get_help_record(context):
            sections[headings.get(parameter.opts[0], "Options")].append(row)
    write_sections(formatter, sections)


def write_sections(
    formatter: click.HelpFormatter, sections: Mapping[str, Sequence[tuple[str, str]]]
) -> None:
    """Write each heading that has rows, and its rows in two columns."""
    for heading, rows in sections.items():
        if rows:
            with formatter.section(heading):
                formatter.write_dl(rows)
