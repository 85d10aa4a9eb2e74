"""Rewrites configuration and click errors in terms of the command line."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

import click

_TYPE_NAMES: Final = {"integer": "a whole number", "float": "a number"}
"""Plain wording for click's type names."""


def with_flag_name(error: Exception, command: click.Command) -> str:
    """Return the message of a configuration error, with the field name replaced by its flag.

    Args:
        error: an engine error; its message starts with the field's name if it concerns one.
        command: the click command whose parameters are named after the fields.
    """
    field, blank, rest = str(error).partition(" ")
    return f"{_flags(command).get(field, field)}{blank}{rest}"


def simplify_message(message: str) -> str:
    """Replace click's type names and range notation in `message` with plain words."""
    message = re.sub(
        r"is not a valid (integer|float)(?: range)?\b",
        lambda found: f"is not {_TYPE_NAMES[found[1]]}",
        message,
    )
    message = re.sub(r"is not in the range (\S+)<=x<=(\S+?)\.?$", r"is not from \1 to \2.", message)
    return re.sub(r"is not in the range x>=(\S+?)\.?$", r"is less than \1.", message)


def _flags(command: click.Command) -> Mapping[str, str]:
    return {parameter.name: parameter.opts[0] for parameter in command.params if parameter.name}
