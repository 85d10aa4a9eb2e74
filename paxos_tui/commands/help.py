"""`paxos-tui help`: the pages of the manual, which are installed with the program."""

import re
import shutil
import sys
from collections.abc import Iterable, Iterator
from pathlib import PurePath
from typing import Final

import click
lazy from markdown_it.token import Token
lazy from rich.console import Console, ConsoleOptions, RenderResult
lazy from rich.markdown import Markdown, TableElement
lazy from rich.table import Table

from paxos_tui.manual_pages import sections, title_of

MAX_WIDTH: Final = 100
"""Columns beyond which lines of prose are hard to follow."""


@click.command()
@click.argument("page", default="")
def help(page: str) -> None:  # noqa: A001 - a command is named after its module
    """Show a page of the manual, or list the pages.

    On a terminal, the page opens in a pager. Otherwise it is printed as Markdown. For a command
    without a page, this shows the command's --help.
    """
    by_section = sections()
    if not page:
        lines = []
        for heading, files in by_section.items():
            lines += [
                heading,
                *(f"  {name:14}{title_of(file)}" for name, file in files.items()),
                "",
            ]
        lines.append("paxos-tui help PAGE shows one, paxos-tui COMMAND --help lists options.")
        # A pager only if the guide, which comes first, would scroll away.
        is_too_long = sys.stdout.isatty() and len(lines) >= shutil.get_terminal_size().lines
        (click.echo_via_pager if is_too_long else click.echo)("\n".join(lines))
        return
    known = {name: file for files in by_section.values() for name, file in files.items()}
    name = PurePath(page).stem  # the pages refer to each other as ../reference/console.md
    if name not in known and (usage := _command_help(page)):
        click.echo(usage)
        return
    if name not in known:
        raise click.ClickException(
            f"there is no page or command {page!r}: choose from {', '.join(known)};"
            " paxos-tui --help lists the commands"
        )
    text = known[name].read_text(encoding="utf-8")
    if sys.stdout.isatty():
        click.echo_via_pager(render_markdown(text))
    else:
        click.echo(text, nl=False)


def _command_help(name: str) -> str:
    """Return what `paxos-tui NAME --help` prints, or "" if there is no such command."""
    root = click.get_current_context().find_root()
    group = root.command
    if not isinstance(group, click.Group) or (command := group.get_command(root, name)) is None:
        return ""
    return command.get_help(click.Context(command, root, name))


def render_markdown(text: str) -> str:
    """Return Markdown as plain text that fits the terminal."""

    # Rich takes a while to import, and only this needs it.
    class WholeWords(TableElement):
        """A table that wraps overlong words, which Rich would truncate."""

        def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
            for part in super().__rich_console__(console, options):
                if isinstance(part, Table):
                    for column in part.columns:
                        column.overflow = "fold"
                yield part

    class Page(Markdown):
        elements = {**Markdown.elements, "table_open": WholeWords}  # noqa: RUF012 - as in Rich

    console = Console(color_system=None)
    console.width = min(console.width, MAX_WIDTH)
    page = Page(text, hyperlinks=False)
    for block in page.parsed:
        block.children = block.children and list(_as_plain_text(block.children))
    with console.capture() as capture:
        console.print(page)
    laid_out = "\n".join(line.rstrip() for line in capture.get().splitlines())
    # Rich pads lists and code, and leaves blank lines for comments and pictures.
    return re.sub(r"\n{3,}", "\n\n", laid_out).strip("\n")


def _as_plain_text(tokens: Iterable[Token]) -> Iterator[Token]:
    """Yield the tokens of a paragraph without its pictures, and with its links as text."""
    target = ""
    for token in tokens:
        if token.type == "link_open":
            target = str(token.attrs["href"])
        elif token.type == "link_close":
            yield token.copy(type="text", tag="", nesting=0, content=_link_hint(target))
        elif token.type != "image":
            yield token


def _link_hint(target: str) -> str:
    """Return what follows the text of a link, so that the reader can find its target."""
    path = target.partition("#")[0]
    if path.endswith(".md") and "://" not in path:
        return f" (help {PurePath(path).stem})"
    return f" ({target})" if path else ""
