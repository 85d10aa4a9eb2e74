"""What if a message had been lost: continues a run twice, with and without it, and compares.

The comparison is never with the original run. Its messages and timers depended on a real network
and a real clock, so it would differ even if nothing were lost.
"""

import sys
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import chain
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.caller import user_path
from paxos_engine.journal.past import Past
from paxos_engine.journal.recorded import RecordedPast
from paxos_engine.lab.branches import Difference, decisions
from paxos_engine.lab.choices import move_for
from paxos_engine.lab.lab import Lab
from paxos_engine.lab.later_actions import LaterActions
from paxos_engine.lab.shrink import client_violation, violation_of
from paxos_engine.progress import CHUNK, Progress, ignore_progress, stages
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Envelope
from paxos_engine.scenarios.model import Scenario
from paxos_engine.scenarios.origins import recorded_past
from paxos_engine.scenarios.runner import perform
from paxos_engine.simulation.cut import LabError
from paxos_engine.trace.view.shown_results import with_shown_results
from paxos_engine.trace.wording import counted

NOTICEABLE_DELAY: Final = 0.01
"""Seconds by which an answer must move to count as a difference."""

MAX_LINES: Final = 10
"""The number of instances, and of answers, that a report lists."""


@dataclass(frozen=True, slots=True)
class WhatIf:
    """Two continuations of one run.

    Args:
        lab: a new lab that has both as branches, and is at the end of `lost`.
        kept: the name of the branch without the loss.
        lost: the name of the branch with the loss.
        summary: the main difference, in one line.
        lines: the differences, and what was repeated from the original run.
    """

    lab: Lab
    kept: str
    lost: str
    summary: str
    lines: list[str]


class _Message(NamedTuple):
    seq: int
    t: float
    envelope: Envelope


class _Outcome(NamedTuple):
    branch: str
    chosen: dict[int, Difference]
    answers: dict[str, ev.Answered]
    primary: str
    violation: str


def what_if(
    source: Past | Path | str | Scenario | Lab,
    message_ids: str | Iterable[str],
    progress: Progress | None = None,
    *,
    at: int = 0,
    wrong: bool = False,
) -> WhatIf:
    """Work out what the loss of some messages would have changed. `source` stays as it is.

    Args:
        source: a cluster's past, the path of a recording, a scenario, or a lab.
        message_ids: the id of a message, such as "L1.17", or several.
        progress: called with the work done and its total (0 if unknown). It may raise to cancel.
        at: the `seq` from which to look for the messages.
        wrong: whether a scenario runs under its wrong rule.

    Raises:
        LabError: a message is unknown, all were lost anyway, or the run cannot be continued there.
    """
    ids = {message_ids} if isinstance(message_ids, str) else set(message_ids)
    if not ids:
        raise LabError("choose a message first")
    if isinstance(source, Lab):
        return _in_lab(source.fork(), ids, at, progress or ignore_progress)
    if isinstance(source, Scenario):
        playing, finding, entering, repeating = stages(progress, 4, 0, 4, 1)
        entries = perform(source, wrong, progress=playing).entries
        messages = _find(entries, ids, finding)
        enter = partial(Lab.from_scenario, source, wrong=wrong, progress=entering)
        lab = _enter_before_delivery(messages, enter)
        following = (entry for entry in entries if entry.seq > lab.begins)
        return _in_run(lab, messages, following, repeating, is_scripted=True)
    reading, finding, entering, repeating = stages(progress, 1, 0, 3, 6)
    past = source if isinstance(source, Past) else recorded_past(user_path(source), at, reading)
    last = sys.maxsize if isinstance(past, RecordedPast) else past.newest
    messages = _find(past.entries(at, last), ids, finding)
    lab = _enter_before_delivery(messages, partial(Lab.from_past, past, progress=entering))
    rest = chain(past.entries(lab.begins + 1, last), _unreadable_rest(past))
    return _in_run(lab, messages, rest, repeating, is_scripted=False)


def _unreadable_rest(past: Past) -> Iterator[ev.Entry]:
    """Yield a `Skipped` that names the damage, if the reading of a recording has ended at some."""
    if isinstance(past, RecordedPast) and past.error:
        yield ev.Entry(past.newest + 1, 0.0, "trace", ev.Skipped(1, reason=past.error))


def _in_run(
    lab: Lab,
    messages: Sequence[_Message],
    following: Iterable[ev.Entry],
    progress: Progress,
    *,
    is_scripted: bool,
) -> WhatIf:
    """Repeat the actions in the entries `following` the lab's start, with and without the loss."""
    reading, keeping, losing = stages(progress, 1, 6, 6)
    later = LaterActions(lab, following, is_scripted, reading)
    later.repeat(lab, keeping)
    kept = _outcome(lab)
    held = [message.envelope for message in messages if message.seq <= lab.begins]
    unsent = _counterparts(
        [message for message in messages if message.seq > lab.begins], lab.entries
    )
    if not held and not unsent:
        raise LabError("the run cannot be stopped while this message is under way: try a neighbour")
    lab.rewind(0)
    lab.do(move_for("drop", held + unsent))  # also covers duplicates and unsent messages
    later.repeat(lab, losing)
    return _compare(lab, kept, [*_loss_notes(lab, held + unsent, len(messages)), *later.notes()])


def _in_lab(lab: Lab, ids: set[str], at: int, progress: Progress) -> WhatIf:
    """Repeat the lab's own later moves: unlike a real network, they can be played again."""
    is_recent = ids <= {sent.envelope.id for sent in _sent(lab.entries)}
    earlier = () if is_recent else lab.history(at)
    messages = _find(chain(earlier, lab.entries), ids, progress)
    if _arrived(lab.history(messages[0].seq), messages):
        raise LabError("this message arrived before the lab began: leave the lab and ask there")
    count = lab.moves_before(messages[0].seq)
    if _arrived(lab.entries[: lab.offsets[count]], messages):
        count -= 1  # one move both sent and delivered it
    later = lab.moves[count:]
    lab.do("run-on")
    kept = _outcome(lab)
    lab.rewind(count)
    envelopes = [message.envelope for message in messages]
    lab.do(move_for("drop", envelopes))
    skipped = 0
    for done, move in enumerate(later):
        progress(done, len(later))
        skipped += len(lab.replay([move]))
    lab.do("run-on")
    notes = _loss_notes(lab, envelopes, len(messages))
    notes.append(f"Both branches repeat {counted(len(later), 'later move')}, and then run on.")
    if skipped:
        notes.append(f"The loss made {counted(skipped, 'move')} impossible.")
    return _compare(lab, kept, notes)


# --- finding and losing the messages -----------------------------------------------------


def _sent(entries: Iterable[ev.Entry]) -> Iterator[_Message]:
    for entry in entries:
        if isinstance(event := entry.event, ev.Sent):
            envelope = Envelope(event.message, entry.node, event.to, event.body)
            yield _Message(entry.seq, entry.t, envelope)


def _find(entries: Iterable[ev.Entry], ids: set[str], progress: Progress) -> list[_Message]:
    """Return the messages with these ids, oldest first, without those that were lost anyway."""
    about: list[ev.Entry] = []
    copies: Counter[str] = Counter()  # sent or duplicated, and not lost
    undecided = set(ids)
    for done, entry in enumerate(entries):
        if done % CHUNK == 0:
            progress(done, 0)
        event = entry.event
        if isinstance(event, ev.Sent | ev.Duplicated | ev.Lost) and event.message in undecided:
            about.append(entry)
            copies[event.message] += -1 if isinstance(event, ev.Lost) else 1
            if not copies[event.message]:
                undecided.discard(event.message)
        elif isinstance(event, ev.Delivered):
            undecided.discard(event.message)
        if not undecided:
            break
    messages = list(_sent(about))
    if unknown := ids - {message.envelope.id for message in messages}:
        raise LabError(f"this run has no record of a message {min(unknown)!r:.40}")
    if not +copies:
        raise LabError(f"{'this message was' if len(ids) == 1 else 'these were'} lost anyway")
    return [message for message in messages if copies[message.envelope.id]]


def _arrived(entries: Iterable[ev.Entry], messages: Sequence[_Message]) -> bool:
    ids = {message.envelope.id for message in messages}
    return any(isinstance(e.event, ev.Delivered) and e.event.message in ids for e in entries)


def _enter_before_delivery(messages: Sequence[_Message], enter: Callable[[int], Lab]) -> Lab:
    """Open a lab where the first message is sent, or earlier if turns overlap there."""
    first = messages[0].seq
    back = 0
    while True:
        lab = enter(max(0, first - back))
        if not _arrived(lab.history(first), messages):
            return lab
        if back >= first:
            raise LabError("this message only sets the run up: choose a later one")
        back = max(4, 2 * back)


def _counterparts(messages: Sequence[_Message], entries: Sequence[ev.Entry]) -> list[Envelope]:
    """Find each message in a repeated run: the same content on the same link, nearest in time."""
    by_content: defaultdict[object, list[_Message]] = defaultdict(list)
    for sent in _sent(entries):
        by_content[sent.envelope.sender, sent.envelope.to, sent.envelope.message].append(sent)
    found = []
    for _, t, envelope in messages:
        if same := by_content[envelope.sender, envelope.to, envelope.message]:
            _, nearest = min((abs(sent.t - t), index) for index, sent in enumerate(same))
            found.append(same.pop(nearest).envelope)
    return found


def _loss_notes(lab: Lab, envelopes: Sequence[Envelope], wanted: int) -> list[str]:
    lost = {entry.event.message for entry in lab.entries if isinstance(entry.event, ev.Lost)}
    count = sum(envelope.id in lost for envelope in envelopes)
    if count == wanted:
        return []
    if wanted == 1:
        return ["The message did not come up again, so it could not be lost."]
    return [f"Only {count} of the {wanted} messages came up again and could be lost."]


# --- the comparison ----------------------------------------------------------------------


def _outcome(lab: Lab) -> _Outcome:
    events = (entry.event for entry in with_shown_results([lab.header, *lab.entries]))
    answers = {f"{e.client}#{e.sequence}": e for e in events if isinstance(e, ev.Answered)}
    violation = violation_of(lab) or client_violation(lab)
    chosen = decisions(lab.entries, lab.checker)
    return _Outcome(lab.branch, chosen, answers, lab.primary, violation.rule if violation else "")


def _compare(lab: Lab, kept: _Outcome, notes: list[str]) -> WhatIf:
    lost = _outcome(lab)
    instances = list(_instance_changes(kept, lost))
    answers = list(_answer_changes(kept, lost))
    lines = [*_limited(instances, "instance"), *_limited(answers, "answer")]
    if lost.primary != kept.primary:
        lines.append(f"{lost.primary or 'Nobody'} leads instead of {kept.primary or 'nobody'}.")
    if lost.violation != kept.violation:
        verb = "breaks" if lost.violation else "avoids breaking"
        summary = f'The loss {verb} "{lost.violation or kept.violation}".'
    elif instances:
        summary = f"The loss changes {counted(len(instances), 'instance')}. {lines[0]}"
    elif lines:
        summary = f"The same values are chosen. {lines[0]}"
    else:
        summary = "The loss changes nothing: the same values, answers and primary."
    return WhatIf(lab, kept.branch, lost.branch, summary, lines + notes)


def _instance_changes(kept: _Outcome, lost: _Outcome) -> Iterator[str]:
    for instance in sorted({*kept.chosen, *lost.chosen}):
        old, new = (
            outcome.chosen[instance].shown if instance in outcome.chosen else None
            for outcome in (kept, lost)
        )
        if old != new:
            yield f"#{instance} has {_short(new)} instead of {_short(old)}."


def _answer_changes(kept: _Outcome, lost: _Outcome) -> Iterator[str]:
    for command in kept.answers | lost.answers:
        old = kept.answers.get(command)
        new = lost.answers.get(command)
        if old is None or new is None:
            yield f"{command} is answered only {'with' if new else 'without'} the loss."
        elif old.result != new.result:
            yield f"{command} is answered {_short(new.result)} instead of {_short(old.result)}."
        elif abs(delay := new.seconds - old.seconds) >= NOTICEABLE_DELAY:
            yield f"{command} is answered {abs(delay):.2f} s {'later' if delay > 0 else 'sooner'}."


def _short(text: str | None) -> str:
    if text is None:
        return "nothing"
    return text if len(text) <= 40 else f"{text[:37]}..."


def _limited(lines: list[str], noun: str) -> list[str]:
    rest = len(lines) - MAX_LINES
    return [*lines[:MAX_LINES], f"And {counted(rest, f'more {noun}')}."] if rest > 0 else lines
