"""Checks that the client history of the key-value store is linearizable.

A history is linearizable if each command seems to take effect at one moment between its submission
and its answer (Herlihy, Wing, 1990). Keys are independent, so each is searched on its own.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from paxos_engine.checks.applied import AppliedCommands, fits, key_of
from paxos_engine.checks.base import Invariant
from paxos_engine.checks.orders import (
    NEVER,
    Budget,
    Content,
    NotDecided,
    Operation,
    any_explains,
    starts_of,
)
from paxos_engine.roles.events import (
    Answered,
    Applied,
    Entry,
    Header,
    Restarted,
    Skipped,
    Submitted,
    Violation,
)
from paxos_engine.roles.machine import KeyValueStore
from paxos_engine.trace.replay import EntryReader

LINEARIZABLE: Final = Invariant(
    "what clients see is linearizable",
    'Herlihy, Wing, "Linearizability", 2',
    "Each command on a key takes effect at one moment between its submission and its answer, and"
    " every answer is what one single copy of the key would have given.",
)

MOST_STEPS: Final = 1_000_000
"""The default search budget, in commands tried over all keys; it lasts a few seconds."""


class OtherMachine(NotDecided):
    """The commands are not those of the key-value store; the text gives an example."""


def check_linearizable(entries: Iterable[Entry], steps: int = MOST_STEPS) -> Violation | None:
    """Check the client history in a trace for linearizability, key by key.

    Args:
        entries: the trace, from its beginning. Only a `Recording` detects missing entries.
        steps: the number of commands that the search may try.

    Returns:
        A violation with the offending submissions and replies, or None if linearizable.

    Raises:
        NotDecided: the history is incomplete, belongs to another state machine, or takes more
            than `steps` to search.
    """
    history = ClientHistory()
    reader = entries if isinstance(entries, EntryReader) else None
    for entry in entries:
        if reader is not None:
            history.miss(reader.hole)
        history.observe(entry)
    if reader is not None:
        history.miss(reader.hole or str(reader.damage or ""))
    return history.judge(steps)


class ClientHistory:
    """Collects clients' submissions and replies for a final linearizability check.

    Memory: grows with the number of key-value commands; other commands are dropped once answered.
    """

    def __init__(self) -> None:
        self.inherited = False  # whether there was a state before this trace began
        self._follows: int | None = None  # the `seq` that follows the header
        self._open: dict[tuple[str, int], Operation] = {}
        self._done: list[Operation] = []
        self._applied = AppliedCommands()
        self._seen: set[str] = set()
        self._hole = ""
        self._stranger = ""

    @property
    def count(self) -> int:
        """How many commands on keys were answered."""
        return len(self._done)

    def judge(self, steps: int = MOST_STEPS) -> Violation | None:
        """Check the history so far; see `check_linearizable`."""
        if self._hole:
            raise NotDecided(self._hole)
        # The results of the leaders show which machine it is. Some traces only have clients.
        if stranger := self._applied.stranger if self._applied.up_to else self._stranger:
            raise OtherMachine(stranger)
        budget = Budget(steps)
        for key, operations in self._by_key().items():
            starts: list[Content] = starts_of(key, operations) if self.inherited else [None]
            if not any_explains(key, operations, starts, budget):
                return _violation(key, operations, starts)
        return None

    def miss(self, reason: str) -> None:
        """Mark the history as incomplete; an empty `reason` has no effect."""
        self._hole = self._hole or reason

    def observe(self, entry: Entry) -> None:
        """Add one trace entry to the history."""
        event = entry.event
        if self._follows is not None and entry.seq > self._follows:
            self.inherited = True  # the cluster ran before it was recorded
        self._follows = entry.seq + 1 if isinstance(event, Header) else None
        match event:
            case Submitted():
                self._submit(event, entry.seq)
            case Answered():
                self._answer(event, entry.seq)
            case Applied():
                self._applied.take(entry, event)
            case Restarted(applied=applied, accepted=accepted):
                if entry.node not in self._seen:
                    self.inherited = self.inherited or applied > 0 or accepted > 0
                self._applied.restart(entry.node, applied)
            case Skipped(count):
                self.miss(f"{count} entries of the trace were missed")
        self._seen.add(entry.node)

    def _submit(self, event: Submitted, seq: int) -> None:
        name, value = (event.client, event.sequence), event.command.value
        command = value if isinstance(value, str) else ""  # bytes touch no key either
        before = self._open.get(name)  # a restarted client reuses sequence numbers
        if before is not None and key_of(before.command) is not None:
            self._done.append(before)
        self._open[name] = Operation(*name, command, seq)
        if key_of(command) is None and key_of(command.lower()) is not None:
            self._stranger = self._stranger or f"{command!r:.60} is written in capitals"

    def _answer(self, event: Answered, seq: int) -> None:
        name = (event.client, event.sequence)
        asked = self._open.get(name)
        if asked is None:
            self.miss(f"{event.client}#{event.sequence} was answered without an open submission")
        elif event.outcome == "chosen":
            del self._open[name]
            if key_of(asked.command) is not None:
                self._done.append(replace(asked, answered=seq, result=event.result))
            elif not fits(asked.command, event.result, KeyValueStore().apply(asked.command).result):
                told = f"{asked.command!r:.60} was answered {event.result!r:.60}"
                self._stranger = self._stranger or told
        elif event.outcome != "unknown":
            outcome = f"{event.outcome!r:.60}"
            self.miss(f"the outcome of {asked.who} is {outcome} instead of chosen or unknown")

    def _by_key(self) -> dict[str, list[Operation]]:
        """Return the operations on each key, in the order of their submission."""
        instances = self._applied.instances
        operations = [
            replace(each, hint=instances.get((each.client, each.sequence, each.command), NEVER))
            for each in (*self._done, *self._open.values())
        ]
        asked = {(each.client, each.sequence, each.command) for each in operations}
        # Add commands that were applied in this trace but submitted before it began.
        operations += [
            Operation(*name, -1, hint=at) for name, at in instances.items() if name not in asked
        ]
        keyed: dict[str, list[Operation]] = defaultdict(list)
        for operation in sorted(operations, key=lambda each: each.called):
            key = key_of(operation.command)
            if key is not None:
                keyed[key].append(operation)
        return keyed


# --- reporting ------------------------------------------------------------------------


def _violation(key: str, operations: list[Operation], starts: list[Content]) -> Violation:
    """Bisect for the first non-linearizable reply, and report it with nearby writes."""
    answers = sorted(o.answered for o in operations if o.answered != NEVER)
    good, bad = 0, len(answers)  # prefix lengths, in replies: linearizable, and not
    while bad - good > 1:
        middle = (good + bad) // 2
        part = _until(operations, answers[middle - 1])
        try:
            fine = any_explains(key, part, starts, Budget(MOST_STEPS))
        except NotDecided:
            break
        good, bad = (middle, bad) if fine else (good, middle)
    culprit = next(o for o in operations if o.answered == answers[bad - 1])
    text = (
        f"no order of the commands on {key} explains that {culprit.who}, {culprit.command!r:.60},"
        f" was answered {culprit.result!r:.60}"
    )
    shown = {culprit.called, culprit.answered}
    for other in _around(operations, culprit):
        shown |= {other.called, other.answered}
    evidence = tuple(sorted(seq for seq in shown if 0 <= seq <= culprit.answered))
    return Violation(LINEARIZABLE.name, evidence, text)


def _until(operations: list[Operation], seq: int) -> list[Operation]:
    """Return the history as it was right after the answer `seq`."""
    return [
        o if o.answered <= seq else replace(o, answered=NEVER, result=None)
        for o in operations
        if o.called < seq
    ]


def _around(operations: list[Operation], culprit: Operation) -> list[Operation]:
    """Return the last few writes that could have affected the result of `culprit`."""
    writes = [o for o in operations if not o.is_passive and o.called < culprit.answered]
    return [o for o in writes if o is not culprit][-4:]
