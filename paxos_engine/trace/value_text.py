"""Short display text for values and instance ranges."""

import re
from collections.abc import Sequence
from typing import Final

from paxos_engine.roles.values import NOOP, Batch, Command, Value, commands_of
from paxos_engine.trace.wording import cut_clauses

QUOTED_VALUE: Final = re.compile(r"""(?<![^ ])('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")(?= |$)""")
"""Matches the content of a command, as `brief` quotes it."""

_COMMAND_ID: Final = r"C\d+#\d+ "


def words(value: Value) -> str | bytes:
    """Return the commands of a value as text, as clients submitted them.

    A single command gives its content; a batch gives its size and all contents.
    """
    if isinstance(value, Command):
        return value.value
    commands = commands_of(value)
    if not commands:
        return "no-op"
    return format_values(commands)


def format_values(values: Sequence[Value]) -> str:
    """Format several values as their count followed by their contents."""
    return f"{len(values)}: {', '.join(text_of(words(value)) for value in values)}"


def text_of(value: str | bytes) -> str:
    """Return a submitted value as text, escaping bytes that are not UTF-8."""
    return value.decode("utf-8", "backslashreplace") if isinstance(value, bytes) else value


def brief(value: Value) -> str:
    """Format a value with its client, truncated to 60 characters."""
    return "".join(brief_clauses(value))


def brief_clauses(value: Value) -> list[str]:
    """Return what `brief` joins: a batch has a clause for its size, and one for each command."""
    if isinstance(value, Batch):
        commands = (f"{',' if n else ':'} {command}" for n, command in enumerate(value.commands))
        clauses = [f"{len(value.commands)} commands", *commands]
    else:
        clauses = [str(value)]
    if sum(map(len, clauses)) > 60:
        clauses = cut_clauses(clauses, 57)
        clauses[-1] += "..."
    return clauses


def without_ids(stored: str) -> str:
    """Return a value that a violation stores as `brief` wrote it, without its commands' ids."""
    return re.sub(_COMMAND_ID, "", stored)


def with_session_names(text: str) -> str:
    """Name the commands that open sessions after their clients, since their contents are equal."""
    return re.sub(r"(C\d+)#0 'open session'", r"the session of \1", text)


def split_contents(stored: str, *, with_ids: bool = True) -> list[str]:
    """Divide such a value into what surrounds its quoted contents and those contents, by turns."""
    pieces = QUOTED_VALUE.split(stored)
    if not with_ids:
        pieces[:-1:2] = [re.sub(f"{_COMMAND_ID}$", "", before) for before in pieces[:-1:2]]
    return pieces


def format_instance_range(first: int, last: int | None) -> str:
    """Format the instances `first` to `last`; the range is open-ended if `last` is None."""
    if last is None:
        return f"#{first} and later"
    return f"#{first}" if first == last else f"#{first} to #{last}"


def value_text(value: Value | None) -> str:
    """Format a value in the syntax of scenario files."""
    values = [str(command.value) for command in commands_of(value or NOOP)]
    return " + ".join(values) if values else "no-op"
