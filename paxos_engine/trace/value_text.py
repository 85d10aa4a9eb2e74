"""Short display text for values and instance ranges."""

import ast
import re
from collections.abc import Sequence
from typing import Any, Final

from msgspec import Struct
from msgspec.structs import astuple, replace

from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import NOOP, Batch, Command, Value, commands_of
from paxos_engine.trace.wording import cut_clauses
from paxos_engine.typed_text import typed_line

QUOTED_VALUE: Final = re.compile(r"""(?<![^ ])('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")(?= |$)""")
"""Matches the content of a command, as `brief` quotes it."""

MAX_RETYPED: Final = 40
"""No line has room for more commands of a batch, so the others are not worth parsing."""

_COMMAND_ID: Final = r"C\d+#\d+ "

_EXACT_COMMAND: Final = re.compile(rf"({_COMMAND_ID})('[a-z]+: (?:[^'\\\0\r\n]|\\['\\nt])*')")
"""Matches a whole exact command as `brief` quotes it, unless it has an unusual escape."""


def as_typed[T](item: T, has_store: bool = True) -> T:
    """Return a command's text, or a value, message or event, with its commands as they are typed.

    The result is only for display. Unless the machine is known to be the store, it is `item`.
    """
    return _retyped(item, is_command=True) if has_store else item


def _retyped(item: Any, *, is_command: bool = False) -> Any:
    if is_command and type(item) is str:
        return typed_line(item) if item.endswith(")") else item
    if type(item) is Command:
        return replace(item, value=_retyped(item.value, is_command=True))
    if isinstance(item, Struct | AcceptedReport):
        return type(item)(*map(_retyped, astuple(item) if isinstance(item, Struct) else item))
    if type(item) is tuple:
        return (*map(_retyped, item[:MAX_RETYPED]), *item[MAX_RETYPED:])
    return item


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


def with_typed_commands(text: str, has_store: bool) -> str:
    """Return a stored sentence of the checker, with `as_typed` applied to the commands in it."""
    return _EXACT_COMMAND.sub(
        lambda found: found[1] + repr(as_typed(ast.literal_eval(found[2]), has_store)), text
    )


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
