"""Columnar encoding for long lists of commands and replies.

A run of commands from one client session takes five fields: the two shared values, written once,
and three columns. A column can usually be validated in bulk.
"""

from collections.abc import Iterable, Iterator
from itertools import groupby, repeat
from operator import attrgetter
from typing import Any

from paxos_engine.roles.messages import Reply
from paxos_engine.roles.values import MAX_INSTANCE, Command
from paxos_engine.wire.fields import (
    MAX_ITEMS,
    FieldReader,
    WireError,
    read_content,
    read_first,
    read_instance,
    read_list,
    read_name,
    read_nonempty_list,
    read_text,
)


def read_commands(raw: Any) -> tuple[Command, ...]:
    """Decode commands from columns, or raise WireError."""
    commands: list[Command] = []
    runs = _runs(raw, shared=read_instance, number=read_instance, content=read_content)
    for client, session, sequences, oldest, values in runs:
        commands += map(Command, repeat(client), sequences, values, oldest, repeat(session))
    return tuple(commands)


def read_replies(raw: Any) -> tuple[Reply, ...]:
    """Decode replies from columns, or raise WireError."""
    replies: list[Reply] = []
    runs = _runs(raw, shared=read_name, number=read_first, content=read_text)
    for client, outcome, sequences, instances, results in runs:
        replies += map(Reply, repeat(client), sequences, instances, results, repeat(outcome))
    return tuple(replies)


def columns_of_commands(commands: Iterable[Command]) -> list[Any]:
    """Encode commands as columns, one set per run with the same client and session."""
    return _columns(commands, ("client", "session"), ("sequence", "oldest", "value"))


def columns_of_replies(replies: Iterable[Reply]) -> list[Any]:
    """Encode replies as columns, one set per run with the same client and outcome."""
    return _columns(replies, ("client", "outcome"), ("sequence", "instance", "result"))


def _columns(items: Iterable[Any], shared: tuple[str, str], names: tuple[str, ...]) -> list[Any]:
    """Return a list for each run of `items`: its `shared` fields, then a column for each name."""
    runs = []
    for shared_values, group in groupby(items, attrgetter(*shared)):
        rows = list(group)
        columns = [list(map(attrgetter(name), rows)) for name in names]
        runs.append([*shared_values, *columns])
    return runs


def _runs(
    raw: Any, shared: FieldReader, number: FieldReader, content: FieldReader
) -> Iterator[tuple[str, Any, list[int], list[int], list[Any]]]:
    """Validate each run; yield its client, its other shared field and its three columns.

    Args:
        raw: the unvalidated runs.
        shared: the reader for the shared field other than the client.
        number: the reader for the numeric column other than the sequence numbers.
        content: the reader for the text column.

    Raises:
        WireError: a run is malformed.
    """
    runs = [read_list(run, 5) for run in read_nonempty_list(raw)]
    count = sum(len(read_nonempty_list(contents)) for *_, contents in runs)
    if count > MAX_ITEMS:
        raise WireError(f"{count} rows in one message, and {MAX_ITEMS} are the most")
    for client, common, sequences, numbers, contents in runs:
        length = len(contents)
        yield (
            read_name(client),
            shared(common),
            _column(sequences, length, int, read_instance),
            _column(numbers, length, int, number),
            _column(contents, length, str, content),
        )


def _column(raw: Any, count: int, common_type: type, check: FieldReader) -> list[Any]:
    """Validate a column of `count` items, or raise WireError.

    The fast path skips `check` if all items are of `common_type` and numbers are within bounds.
    """
    column = read_list(raw, count)
    if set(map(type, column)) == {common_type}:
        if common_type is str:
            return column
        if min(column) > 0 and max(column) < MAX_INSTANCE:
            return column
    return [check(item) for item in column]
