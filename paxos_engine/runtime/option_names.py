"""Rewords advice for a program, which gives arguments where the command line gives flags."""

import contextlib
import re
from collections.abc import Iterator
from dataclasses import fields
from typing import Final

from paxos_engine.runtime.config import ClusterConfig
from paxos_engine.storage.disk import StorageError
from paxos_engine.wire.pump import PortInUse

_FIELDS: Final = {field.name.replace("_", "-"): field for field in fields(ClusterConfig)}

_FLAG: Final = re.compile(
    rf"(?<= )--(?P<flag>{'|'.join(_FIELDS)})(?: (?P<number>\d+))?(?=(?P<more> --)|[,;]|\.? |$)"
)


def for_caller(config: ClusterConfig, text: str) -> str:
    """Return `text` with `leaders=2` for `--leaders 2`, unless `config` comes from our command."""
    is_our_command = str(config.command).startswith("paxos-tui")
    return text if is_our_command else _FLAG.sub(_as_argument, text)


@contextlib.contextmanager
def errors_for_caller(config: ClusterConfig) -> Iterator[None]:
    """Apply `for_caller` to the errors that advise another option."""
    try:
        yield
    except (StorageError, PortInUse) as error:
        error.args = (for_caller(config, str(error)),)
        raise


def _as_argument(match: re.Match[str]) -> str:
    field = _FIELDS[match["flag"]]
    value = "True" if field.default is False else match["number"]
    argument = f"{field.name}={value}" if value else field.name
    return f"{argument}," if match["more"] else argument
