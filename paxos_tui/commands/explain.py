"""`paxos-tui explain`: why something in a recording is so, as text or JSON."""

from __future__ import annotations

import json
import re
from collections import deque
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Final, NamedTuple

import click

from paxos_engine import (
    GLOSSARY,
    ClusterView,
    Entry,
    Evidence,
    Explanation,
    TraceFormatError,
    explain_cell,
    explain_command,
    explain_event,
    explain_instance,
    explain_node,
    instance_of,
    read_trace,
)
from paxos_engine.why.client import is_client, node_of
from paxos_tui.commands.files import trace_argument
from paxos_tui.picture.legend import meanings
from paxos_tui.telling.text import visible

LOOKED_AT: Final = 50_000
"""Entries that are looked at closely, from where the thing that is asked about begins."""

_COMMAND: Final = re.compile(
    r"(?P<client>C\d+(?:-\w+)?)[#. ]+(?P<sequence>\d{1,20})", re.IGNORECASE
)


class Question(NamedTuple):
    """What is asked about; `at` is the event up to which a recording counts, None for its end."""

    instance: int | None = None
    node: str = ""
    command: tuple[str, int] | None = None
    event: int | None = None
    at: int | None = None

    @property
    def last(self) -> int | None:
        """The last event that counts."""
        return self.event if self.event is not None else self.at

    def begins_with(self, entry: Entry) -> bool:
        """Say whether the thing that is asked about begins with an entry."""
        if self.instance is not None:
            return instance_of(entry) == self.instance
        event = entry.event
        client, sequence = getattr(event, "client", ""), getattr(event, "sequence", 0)
        return self.command in ((client, sequence), (node_of(client), sequence))


@click.command()
@trace_argument(required=False)
@click.option(
    "--instance", type=click.IntRange(1), help="Why this instance has its value, or none yet."
)
@click.option(
    "--node", default="", help="The status of this node; with --instance: what it has there."
)
@click.option(
    "--command", "asked", metavar="C1#5", help="What happened to this command of a client."
)
@click.option("--event", type=click.IntRange(0), help="What the event with this number means.")
@click.option("--at", type=click.IntRange(0), help="Explain the state after this event.")
@click.option("--word", help="What a word on the screen means; needs no FILE.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
def explain(file: Path | None, word: str | None, as_json: bool, **asked: Any) -> None:
    """Explain something in a recording.

    Each sentence names the events that prove it. For example:
    paxos-tui explain run.jsonl --instance 4
    """
    if word is not None:
        if not meanings(word):
            known = ", ".join(GLOSSARY)
            raise click.ClickException(f"{word!r} is not explained here: choose from {known}")
        click.echo("\n".join(meanings(word)))
        return
    if file is None:
        raise click.ClickException("which recording? give a FILE; --record makes one")
    try:
        show(explanation_of(file, question_of(**asked)), as_json=as_json)
    except TraceFormatError as error:
        raise click.ClickException(str(error)) from error
    except OSError as error:
        raise click.ClickException(f"cannot read {file}: {error.strerror or error}") from error


def question_of(
    instance: int | None, node: str, asked: str | None, event: int | None, at: int | None
) -> Question:
    """Return what is asked about. ClickException if that is nothing, or several things."""
    if sum(each is not None for each in (instance or node or None, asked, event)) != 1:
        raise click.ClickException("ask about one thing: --instance, --node, --command or --event")
    return Question(
        instance, _normalise_name(node), command_of(asked) if asked else None, event, at
    )


def _normalise_name(name: str) -> str:
    """Return a node name or client id in the letter case that the program uses: C1-3fa9c2."""
    node, dash, run = name.strip().partition("-")
    return f"{node.upper()}{dash}{run.lower()}"


def command_of(text: str) -> tuple[str, int]:
    """Return client and number of a command that a person names, as C1#5."""
    found = _COMMAND.fullmatch(text.strip())
    if found is None:
        raise click.ClickException(
            f"{text!r} is not a command: write its client and number, such as C1#5"
        )
    return _normalise_name(found["client"]), int(found["sequence"])


def explanation_of(file: Path, question: Question) -> Explanation:
    """Return why something in a recording is so.

    Args:
        file: the recording.
        question: what is asked about.

    Raises:
        ClickException: it is not in the recording.
        TraceFormatError: the file is no trace.
        OSError: it cannot be read.
    """
    view = ClusterView()
    entries = _closely(view, read_trace(file), question)
    evidence = Evidence(view, entries)
    if question.node and not (question.node in view.nodes or is_client(evidence, question.node)):
        raise click.ClickException(
            f"there is no node {question.node}: choose from {', '.join(view.nodes)}"
        )
    if question.event is not None:
        if not entries or entries[-1].seq != question.event:
            raise click.ClickException(f"there is no event {question.event}")
        return explain_event(evidence, entries[-1])
    if question.instance is not None:
        if question.node:
            return explain_cell(evidence, question.node, question.instance)
        return explain_instance(evidence, question.instance)
    if question.command is not None:
        return explain_command(evidence, *question.command)
    return explain_node(evidence, question.node)


def show(explanation: Explanation, *, as_json: bool) -> None:
    """Print an explanation: each sentence with the events that it rests on."""
    if as_json:
        click.echo(json.dumps(explanation.to_plain()))
        return
    for at, reason in enumerate(explanation.lines):
        events = ", ".join(map(str, reason.events[:6]))
        more = ", ..." if len(reason.events) > 6 else ""
        noun = "event" if len(reason.events) == 1 else "events"
        shown = f"  [{noun} {events}{more}]" if events else ""
        click.echo(f"{'  ' if at else ''}{visible(reason.text, whole=True)}{shown}")


def _closely(view: ClusterView, entries: Iterable[Entry], question: Question) -> list[Entry]:
    """Fold a recording up to the moment that counts; return the entries to look at closely."""
    kept: deque[Entry] = deque(maxlen=LOOKED_AT)
    has_begun = False
    for entry in entries:
        if question.last is not None and entry.seq > question.last:
            break
        view.apply(entry)
        if not has_begun and question.begins_with(entry):
            has_begun = True
            while len(kept) > LOOKED_AT // 2:  # make room for what follows
                kept.popleft()
        if not (has_begun and len(kept) == LOOKED_AT):
            kept.append(entry)
    return [*kept]
