"""`paxos-tui submit`: submits a value, or each line of its input, to a cluster of processes."""

from __future__ import annotations

import contextlib
import io
import itertools
import json
import re
import shlex
import sys
import time
from collections.abc import Iterator
from concurrent.futures import wait
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NoReturn

import click

from paxos_engine import check_value
from paxos_engine.roles.clients.typed import (
    is_store_command,
    parse_value,
    parse_words,
    stores_comment,
)
from paxos_engine.roles.history.machine import USAGE
from paxos_tui.commands.shared.cluster_dir import (
    directory_argument,
    json_option,
    one_line_errors,
    timeout_option,
)

if TYPE_CHECKING:
    from paxos_engine import Connection, Reply

MAX_LINE_LENGTH: Final = 100_000
"""Characters in a line of input: the longest value, and room for its padding and quotes."""

_OPTION: Final = re.compile(r"-[^\d.]")
"""Matches a word that looks like an option, as a negative number does not."""


class _SubmitCommand(click.Command):
    """Refuses a word of the value that looks like an option, even `-h`."""

    def make_parser(self, ctx: click.Context) -> Any:
        parser = super().make_parser(ctx)
        parser.ignore_unknown_options = True  # lets negative numbers through
        return parser

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if not ctx.resilient_parsing:
            found, _, _ = self.make_parser(ctx).parse_args(list(args))
            known = {flag for parameter in self.params for flag in parameter.opts}
            if not isinstance(found.get("words"), tuple) or not found["words"]:
                known.update(ctx.help_option_names)
            for word in itertools.takewhile("--".__ne__, args):
                if _OPTION.match(word) and word.partition("=")[0] not in known:
                    ctx.fail(
                        f"{word[:40]!r} looks like an option: if it belongs to the value, put --"
                        " before the value; for the options, see paxos-tui submit --help"
                    )
        return super().parse_args(ctx, args)


@click.command(cls=_SubmitCommand)
@directory_argument
@click.argument("words", metavar="VALUE", nargs=-1, required=True)
@timeout_option(10.0, "Give up when a command has no answer for this long.")
@json_option
def submit(directory: Path, words: tuple[str, ...], timeout: float, as_json: bool) -> None:
    """Submit a value to a running cluster, and print the result.

    For example: paxos-tui submit DIR set colour "dark blue"

    With - as VALUE, each line of standard input is a command. They take effect in order, and the
    first one that is refused or gets no answer ends the run. Put -- before a value with a word
    that looks like an option.

    The exit code is 0 if the command was applied, whatever its result. It is 1 if the outcome is
    unknown, so that the command may still take effect, and 2 if it was not sent.
    """
    from paxos_engine.distributed.spec import load_spec

    with one_line_errors():
        # Only the key-value store has a syntax that we may tidy.
        has_store = not load_spec(directory).machine
    with contextlib.closing(_Session(directory, timeout, as_json, has_store)) as session:
        if words == ("-",):
            session.submit_lines(_input_lines())
            return
        with one_line_errors(ValueError):
            value = parse_words(words) if has_store else " ".join(words)
            check_value(value)
        session.submit(value)
        # A later word with spaces was in quotes, so its # is meant.
        session.warn_of_comment(" ".join([words[0], *(w for w in words[1:] if " " not in w)]))


class _Session:
    """Submits one command at a time, because commands in flight together may be reordered."""

    def __init__(self, directory: Path, timeout: float, as_json: bool, has_store: bool) -> None:
        self._directory = directory
        self._timeout = timeout
        self._as_json = as_json
        self._has_store = has_store
        self._connection: Connection | None = None
        self._line = 0  # of standard input; 0 for a value from the command line
        self._applied = 0
        self._has_warned = False  # of a comment for the user's state machine

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()

    def submit_lines(self, lines: Iterator[str]) -> None:
        for self._line, line in enumerate(lines, 1):
            try:
                value = self._parse(line)
            except ValueError as error:
                self._fail("not sent", error)
            if value:
                self.submit(value)
                self.warn_of_comment(line)
        if not self._applied:
            click.echo("paxos-tui: nothing was submitted, because the input is empty", err=True)

    def submit(self, value: str) -> None:
        from paxos_engine import NotSent, OutcomeUnknown

        with one_line_errors(ValueError):
            try:
                reply = self._request(value)
            except (ConnectionError, NotSent) as error:
                self._fail("not sent", error)
            except OutcomeUnknown as error:
                self._fail("unknown", error)
        self._applied += 1
        self._print(reply, only_ordered=self._has_store and not is_store_command(value))

    def warn_of_comment(self, line: str) -> None:
        """Warn if the submitted line seems to end in a comment."""
        if self._has_store and stores_comment(line):
            self._warn("the comment was stored too: remove it, or put CONTENT in quotes to keep it")
        elif not (self._has_store or self._has_warned) and re.search(r"(^|\s)#+(\s|$)", line):
            self._has_warned = True  # it may be the machine's own syntax, and quotes mean nothing
            self._warn("# starts no comment: your state machine gets each line unchanged")

    def _parse(self, line: str) -> str:
        """Return the value for a line of input; empty for a blank line."""
        if len(line) > MAX_LINE_LENGTH:
            raise ValueError(f"the line has more than {MAX_LINE_LENGTH:,} characters")
        if re.search("[\0\ud800-\udfff]", line):
            raise ValueError("the line is not text: save the input as UTF-8")
        if not line.lstrip("\ufeff").strip():
            return ""
        if self._has_store:
            return parse_value(line)
        check_value(line)
        return line

    def _request(self, value: str) -> Reply:
        from paxos_engine import ClusterFailed, NotSent, connect

        deadline = time.monotonic() + self._timeout
        if self._connection is None:
            self._connection = connect(self._directory, self._timeout)
        future = self._connection.submit(value)
        if not wait([future], deadline - time.monotonic()).done:
            self.close()  # this decides whether the command was sent
            if (error := future.exception()) and not isinstance(error, ClusterFailed):
                fate = "was not sent" if isinstance(error, NotSent) else "may still take effect"
                raise type(error)(
                    f"no answer within {self._timeout:g} s, and the command {fate}:"
                    f" see paxos-tui status {shlex.quote(str(self._directory))}"
                )
            self._connection = None  # the answer may have come at the last moment
        return future.result()

    def _print(self, reply: Reply, *, only_ordered: bool) -> None:
        if self._as_json:
            self._print_json(
                outcome="chosen",
                instance=reply.instance,
                result=reply.result,
                only_ordered=only_ordered,
            )
        elif sys.stdout.isatty():
            from paxos_tui.text import visible

            click.echo("\n".join(visible(line, full=True) for line in reply.result.split("\n")))
        else:
            click.echo(reply.result, color=True)  # without `color`, click would alter the data
        if only_ordered:
            self._warn(f"only ordered: it is not a store command ({', '.join(USAGE)})")

    def _print_json(self, **fields: object) -> None:
        click.echo(json.dumps({"line": self._line, **fields} if self._line else fields))

    def _warn(self, text: str) -> None:
        where = f"line {self._line}: " if self._line else ""
        click.echo(f"paxos-tui: {where}{text}", err=True)

    def _fail(self, outcome: str, error: Exception) -> NoReturn:
        if self._as_json:
            self._print_json(outcome=outcome, error=str(error))
        self._warn(f"{error}; the lines before it were applied" if self._applied else str(error))
        sys.exit(1 if outcome == "unknown" else 2)


def _input_lines() -> Iterator[str]:
    """Yield each line of standard input as it arrives, with surrogates for undecodable bytes."""
    stream: Any = sys.stdin.buffer
    try:
        stream = stream if hasattr(stream, "peek") else io.BufferedReader(stream)
        encoding = json.detect_encoding(stream.peek(4)[:4])
        text = io.TextIOWrapper(stream, encoding, "surrogateescape")
        while line := text.readline(MAX_LINE_LENGTH + 1):
            yield line.removesuffix("\n")
    except (OSError, UnicodeError) as error:
        raise click.ClickException(f"standard input cannot be read: {error}") from error
