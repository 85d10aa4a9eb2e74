"""`paxos-tui explain`: explains an instance, node, command or event of a recording."""

import contextlib
import json
import re
from collections import deque
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import dropwhile, islice
from pathlib import Path
from typing import Final, NamedTuple

import click

from paxos_engine import (
    ClusterView,
    Entry,
    Evidence,
    Explanation,
    Recording,
    explain_cell,
    explain_command,
    explain_event,
    explain_instance,
    explain_node,
    instance_of,
)
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.progress import Progress, stages
from paxos_engine.trace.recording.files import DamagedFile, file_lines
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.turns_search import head_and_tail
from paxos_engine.trace.view.matrix import NO_INSTANCE
from paxos_engine.why.client import is_client, node_of
from paxos_engine.why.event import without_opening
from paxos_engine.why.journeys import last_consequence, message_of
from paxos_engine.why.reason import because
from paxos_engine.why.sentences import breaches, unseen
from paxos_tui.commands.shared import traces
from paxos_tui.commands.shared.progress import file_progress, progress_bar
from paxos_tui.text import visible
from paxos_tui.wrapping import wrap

EVIDENCE_ENTRIES: Final = 50_000
"""Maximum entries kept as evidence. The window stops sliding once the subject has appeared."""

FATE_ENTRIES: Final = 20_000
"""How far after the event in question the fate of its message is looked for."""

FIRST_TURNS_LINES: Final = 20_000
"""How far the first `turns` event of a real cluster is looked for."""

_COMMAND: Final = re.compile(
    r"(?:(?P<ours>C\d+(?:-\w+)?)[#. ]+|(?P<other>.*\S) *# *)(?P<sequence>\d{1,20})", re.IGNORECASE
)

_WRONG_RULES: Final = re.compile(rb'"wrong_rules":\s*\[\s*"')


class Question(NamedTuple):
    """The subject to explain; `at` is the last event to read, or None to read to the end."""

    instance: int | None = None
    node: str = ""
    command: tuple[str, int] | None = None
    event: int | None = None
    at: int | None = None

    def matches(self, entry: Entry) -> bool:
        """Return whether `entry` concerns the instance or command in question."""
        if self.instance is not None:
            return instance_of(entry) == self.instance
        if self.command is None:
            return False
        event = entry.event
        client = getattr(event, "client", "")
        sequence = getattr(event, "sequence", 0)
        name, wanted = self.command
        return sequence == wanted and name.casefold() in (
            client.casefold(),
            node_of(client).casefold(),
        )


class Answer(NamedTuple):
    """An explanation, with sentences about what the recording lacks.

    `place` is the file and line of the event in question, if the trace has several files.
    """

    explanation: Explanation
    notes: list[str]
    is_incomplete: bool
    place: str = ""


def question_of(
    instance: int | None, node: str, asked: str | None, event: int | None, at: int | None
) -> Question:
    """Build a `Question`; raise ClickException unless exactly one subject is given."""
    if sum(subject is not None for subject in (instance or node or None, asked, event)) != 1:
        raise click.ClickException("ask about one thing: --instance, --node, --command or --event")
    return Question(instance, node.strip(), parse_command(asked) if asked else None, event, at)


def _spelled(name: str, known: Collection[str]) -> str:
    """Return a name in the letter case that the trace uses, or else in that of our own names."""
    if name in known:
        return name
    matches = (other for other in known if other.casefold() == name.casefold())
    return next(matches, _normalise_name(name))


def _normalise_name(name: str) -> str:
    """Return a node name or client id in the letter case that the program uses: C1-3fa9c2."""
    node, dash, run = name.strip().partition("-")
    return f"{node.upper()}{dash}{run.lower()}"


def parse_command(text: str) -> tuple[str, int]:
    """Parse a command reference such as "C1#5" into (client, sequence number)."""
    found = _COMMAND.fullmatch(text.strip())
    if found is None:
        raise click.ClickException(
            f"{text!r} is not a command: write its client and number, such as C1#5"
        )
    return found["other"] or _normalise_name(found["ours"]), int(found["sequence"])


def answer_from(paths: Sequence[Path], question: Question, *, is_typed: bool = False) -> Answer:
    """Read a recording and explain the subject of `question`.

    Args:
        paths: the recording, or one file for each process.
        question: the subject to explain.
        is_typed: whether the store's commands read as they are typed, and not as they are stored.

    Raises:
        ClickException: the node or event is not in the recording.
        TraceFormatError: the file is not a trace.
        OSError: the file cannot be read.
    """
    view = ClusterView()
    files = traces.pin(paths)
    is_wrong = _names_a_wrong_rule(files)
    place = ""
    with progress_bar("reading") as bar:
        looking, folding = stages(bar, 0 if question.event is None else 1, 2)
        if question.event is not None:
            last, place = _look_ahead(files, question.event, looking)
            if question.at is not None:  # the event itself is always part of the answer
                last = min(last, max(question.at, question.event))
            question = question._replace(at=last)
        recording = traces.read(files, file_progress(folding, files.values(), last=question.at))
        checker = RecordingChecker(recording.header, lambda: traces.read(files))
        read = recording.with_skips()
        if is_wrong is None:
            # Only a violation can tell, and another program may have format errors.
            read = _checked(recording, checker)
        entries, reached = _read_window(view, read, question)
    name = traces.trace_name(paths)
    notes = [f"{name} {omission}." for omission in traces.omissions(recording, checker)]
    if recording.damage or (question.at is not None and reached < question.at):
        notes.append(f"This is the state after event {reached}. Later events were not seen.")
    if recording.damage:
        view.matrix.complete_from = NO_INSTANCE
    has_wrong_rule = bool(is_wrong or checker.violations or checker.departures.by_rule)
    evidence = Evidence(view, entries, has_wrong_rule=has_wrong_rule)
    evidence.is_typed = is_typed and recording.header.has_store
    found = _explain(evidence, entries, question)
    is_doubtful = bool(checker.format_error or checker.unordered) and not checker.violations
    if is_doubtful and any(reason.kind in breaches.SENTENCES for reason in found.lines):
        found = Explanation(because("blame unseen"))
    kind = without_opening(found).title.kind
    is_unseen = (kind in unseen.SENTENCES and kind != "events missing") or (
        view.skipped > 0 and kind in ("not seen", "no answer seen")
    )
    is_unsure = bool(
        recording.damage or recording.slip or checker.format_error or checker.unordered
    )
    return Answer(found, notes, is_unseen or is_unsure, place)


def _look_ahead(files: traces.Files, seq: int, progress: Progress) -> tuple[int, str]:
    """Find an event, and follow its message if it has one.

    Returns:
        The `seq` of the last event that the explanation needs, and where the event stands if the
        trace has several files.

    Raises:
        ClickException: there is no such event.
    """
    recording = traces.read(files, file_progress(progress, files.values(), last=seq + FATE_ENTRIES))
    entries = dropwhile(lambda entry: entry.seq < seq, recording.with_skips())
    entry = next(entries, None)
    if entry is None or entry.seq != seq:
        causes = "".join(f"; the file {omission}" for omission in recording.omissions)
        raise click.ClickException(f"there is no event {seq}{causes}")
    place = recording.place if recording.file else ""
    message = message_of(entry)
    if not message:
        return seq, place
    ahead = [entry, *islice(entries, FATE_ENTRIES)]
    return last_consequence(ahead, {message}, ahead[-1].seq), place


def _explain(evidence: Evidence, entries: Sequence[Entry], question: Question) -> Explanation:
    view = evidence.view
    if question.node:
        question = question._replace(node=_spelled(question.node, {*view.nodes, *evidence.names}))
    if question.node and not (question.node in view.nodes or is_client(evidence, question.node)):
        raise click.ClickException(
            f"there is no node {question.node}: choose from {', '.join(view.nodes)}"
        )
    if question.event is not None:
        entry = next(entry for entry in reversed(entries) if entry.seq == question.event)
        return explain_event(evidence, entry)
    if question.instance is not None:
        if question.node:
            return explain_cell(evidence, question.node, question.instance)
        return explain_instance(evidence, question.instance)
    if question.command is not None:
        client, sequence = question.command
        return explain_command(evidence, _spelled(client, evidence.names), sequence)
    return explain_node(evidence, question.node)


def show(answer: Answer, *, as_json: bool) -> None:
    """Print each sentence of an explanation with its supporting events."""
    explanation, notes, _, place = answer
    if as_json:
        extra = {key: told for key, told in (("not_seen", notes), ("place", place)) if told}
        click.echo(json.dumps({**explanation.to_plain(), **extra}))
        return
    click.echo("\n".join(_lines(answer)))


def _lines(answer: Answer) -> Iterator[str]:
    for note in answer.notes:
        yield from wrap(visible(note, full=True))
    for at, reason in enumerate(answer.explanation.lines):
        events = ", ".join(map(str, reason.events[:6]))
        more = ", ..." if len(reason.events) > 6 else ""
        noun = "event" if len(reason.events) == 1 else "events"
        shown = f"  [{noun} {events}{more}]" if events else ""
        sentence = visible(reason.text, full=True) + shown
        yield from wrap(f"  {sentence}", 4) if at else wrap(sentence)
    if answer.place:
        yield from wrap(f"  This event is in {visible(answer.place, full=True)}.", 4)


def _names_a_wrong_rule(files: dict[Path, PinnedFile]) -> bool | None:
    """Return whether the recording names a wrong rule; None if it does not name its rules.

    They are in the first `turns` event. A simulated run has that in its last line, and any other
    near its start or not at all.
    """
    header = traces.read(files).header
    is_simulated = not (header.is_foreign or any((header.ports or {}).values()))
    for file in files.values():
        lines = head_and_tail(file) if is_simulated else islice(file_lines(file), FIRST_TURNS_LINES)
        with contextlib.suppress(DamagedFile):
            for line in lines:
                if b'"wrong_rules":' in line:
                    return _WRONG_RULES.search(line) is not None
    return None


def _checked(recording: Recording, checker: RecordingChecker) -> Iterator[Entry]:
    for entry in checker.entries_of(recording):
        checker.observe(entry)
        yield entry


def _read_window(
    view: ClusterView, entries: Iterable[Entry], question: Question
) -> tuple[list[Entry], int]:
    """Fold a recording up to the moment asked about; return the evidence and the last `seq`."""
    kept: deque[Entry] = deque(maxlen=EVIDENCE_ENTRIES)
    has_begun = False
    reached = 0
    last = question.at
    for entry in entries:
        if last is not None and entry.seq > last:
            break
        view.apply(entry)
        reached = entry.seq
        if not has_begun and question.matches(entry):
            has_begun = True
            while len(kept) > EVIDENCE_ENTRIES // 2:  # make room for what follows
                kept.popleft()
        if not (has_begun and len(kept) == EVIDENCE_ENTRIES):
            kept.append(entry)
        if entry.seq == last:
            break  # damage in the next line does not matter
    return list(kept), reached
