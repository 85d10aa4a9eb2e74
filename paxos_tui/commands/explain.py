"""`paxos-tui explain`: explains an instance, node, command or event of a recording."""

import json
import sys
from pathlib import Path
from typing import Any

import click

from paxos_engine import TraceFormatError
from paxos_tui.commands.shared.files import INCOMPLETE, trace_argument, unreadable
lazy from paxos_engine.why.glossary import TERMS
lazy from paxos_tui.commands.reports.explain import answer_from, question_of, show
lazy from paxos_tui.picture.legend import meanings
lazy from paxos_tui.wrapping import fit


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
@click.option("--word", help="What a sign, or a term of Paxos or Raft, means; needs no FILE.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
def explain(files: tuple[Path, ...], word: str | None, as_json: bool, **asked: Any) -> None:
    """Explain something in a recording.

    Each sentence names the events that prove it. For example:
    paxos-tui explain run.jsonl --instance 4

    --event says what the event is, what came of it, and then how things stand. For a message,
    it reads on until the message has arrived or is lost, but not beyond --at.

    Several files, one for each process, are merged by their messages. --event then also says
    where an event stands in them.

    The exit code is 3 if the recording is damaged, departs from the format, or lacks the events
    that hold the answer.
    """
    if word is not None:
        found = meanings(word)
        if not found:
            known = ", ".join(TERMS)
            raise click.ClickException(f"{word!r} is not explained here: choose from {known}")
        plain = {"word": word, "meanings": found}
        click.echo(json.dumps(plain) if as_json else "\n".join(fit(found)))
        return
    if not files:
        raise click.ClickException("which recording? give a FILE; --record makes one")
    try:
        answer = answer_from(files, question_of(**asked), is_typed=not as_json)
    except TraceFormatError as error:
        raise click.ClickException(str(error)) from error
    except OSError as error:
        raise click.ClickException(unreadable(error, files)) from error
    show(answer, as_json=as_json)
    if answer.is_incomplete:
        sys.exit(INCOMPLETE)
