"""`paxos-tui submit`: submits one value to a cluster of processes."""

from __future__ import annotations

import json
import sys
import time
from concurrent.futures import wait
from pathlib import Path
from typing import NoReturn

import click

from paxos_engine import ClusterFailed, OutcomeUnknown, Reply, check_value, connect
from paxos_engine.roles.typed import parse_value
from paxos_tui.commands.cluster_dir import (
    directory_argument,
    json_option,
    one_line_errors,
    timeout_option,
)


@click.command()
@directory_argument
@click.argument("words", metavar="VALUE", nargs=-1, required=True)
@timeout_option(10.0, "Give up after this long.")
@json_option
def submit(directory: Path, words: tuple[str, ...], timeout: float, as_json: bool) -> None:
    """Submit a value to a running cluster, and print the result.

    For example: paxos-tui submit DIR "set colour blue"

    Put -- before a value that starts with a minus sign.

    The exit code is 0 if the command was applied, whatever its result. It is 1 if the outcome is
    unknown, so that the command may still take effect, and 2 if it was not sent.
    """
    from paxos_engine.distributed.spec import load_spec  # noqa: PLC0415 - for a quick start
    from paxos_engine.distributed.submitter import NotSent  # noqa: PLC0415 - as above
    from paxos_tui.text import visible  # noqa: PLC0415 - as above

    with one_line_errors(ValueError):
        # Only the key-value store has a syntax that we may tidy.
        value = " ".join(words) if load_spec(directory).machine else parse_value(" ".join(words))
        check_value(value)
        try:
            reply = _submit(directory, value, timeout)
        except (ConnectionError, NotSent) as error:
            _fail("not sent", error, 2, as_json)
        except OutcomeUnknown as error:
            _fail("unknown", error, 1, as_json)
    if as_json:
        fields = {"outcome": "chosen", "instance": reply.instance, "result": reply.result}
        click.echo(json.dumps(fields))
    elif sys.stdout.isatty():
        click.echo("\n".join(visible(line, full=True) for line in reply.result.split("\n")))
    else:
        click.echo(reply.result, color=True)  # without `color`, click would alter the data


def _submit(directory: Path, value: str, timeout: float) -> Reply:
    deadline = time.monotonic() + timeout
    with connect(directory, timeout) as cluster:
        future = cluster.submit(value)
        timed_out = not wait([future], deadline - time.monotonic()).done
    if timed_out and (error := future.exception()) and not isinstance(error, ClusterFailed):
        outcome = "may still take effect" if type(error) is OutcomeUnknown else "was not sent"
        raise type(error)(
            f"no answer within {timeout:g} s, and the command {outcome}:"
            f" see paxos-tui status {directory}"
        )
    return future.result()


def _fail(outcome: str, error: Exception, code: int, as_json: bool) -> NoReturn:
    if as_json:
        click.echo(json.dumps({"outcome": outcome, "error": str(error)}))
    click.echo(f"paxos-tui: {error}", err=True)
    sys.exit(code)
