"""Shared options and error handling of the commands for a cluster of processes."""

import contextlib
import math
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import click

from paxos_engine import ConfigError, StorageError
from paxos_tui.commands.shared.files import UserPath
from paxos_tui.commands.shared.options import option_with_default
lazy from paxos_engine.distributed.address import parse_listen_host
lazy from paxos_engine.distributed.log_format import printable
lazy from paxos_engine.distributed.ownership import CLUSTER_PARTS
lazy from paxos_engine.trace.recording.overwriting import overwritten_input

directory_argument = click.argument("directory", metavar="DIR", type=UserPath(path_type=Path))
json_option = click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")


def timeout_option[F: Callable[..., Any]](default: float, description: str) -> Callable[[F], F]:
    """Return the `--timeout` option."""
    return option_with_default(
        "--timeout",
        default=default,
        metavar="SECONDS",
        type=click.FloatRange(0.1, 86_400),
        callback=finite_seconds,
        help=description,
    )


def listen_option[F: Callable[..., Any]](description: str) -> Callable[[F], F]:
    """Return the `--listen` option, whose value is empty if it is not given."""
    return click.option("--listen", metavar="ADDRESS", callback=_listen_host, help=description)


def _listen_host(context: click.Context, parameter: click.Parameter, text: str | None) -> str:
    with one_line_errors():
        return "" if text is None else parse_listen_host(text)


def finite_seconds(context: click.Context, parameter: click.Parameter, seconds: float) -> float:
    """Reject infinity and NaN; NaN passes every range check."""
    if not math.isfinite(seconds):
        raise click.BadParameter(f"{seconds} is not a number of seconds")
    return seconds


@contextlib.contextmanager
def one_line_errors(*also: type[Exception]) -> Iterator[None]:
    """Report a mistake in the cluster's files, disks or addresses in one line, with exit code 2."""
    expected: tuple[type[Exception], ...] = (ConfigError, StorageError, OSError, *also)
    try:
        yield
    except expected as error:
        raise click.ClickException(printable(str(error))) from error


def refuse_cluster_file(file: Path, directory: Path) -> None:
    """Keep an output from replacing, or lying among, the files that the cluster needs."""
    if overwritten_input(file, (directory / part for part in CLUSTER_PARTS)):
        raise click.UsageError(f"{str(file)!r} belongs to the cluster: choose another file")
