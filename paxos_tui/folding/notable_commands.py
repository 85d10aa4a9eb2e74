"""Classifies commands as notable, such as typed ones, or as part of a load."""

import re
from bisect import bisect_left, bisect_right, insort
from collections import Counter, deque
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.ladder.bounded import BoundedDict
from paxos_engine.ladder.rows import NOW
from paxos_engine.roles.events import Entry, Proposed, Submitted
from paxos_engine.roles.messages import Reply
from paxos_engine.roles.values import Command, ProposalNumber, Value, commands_of
from paxos_engine.trace.holes import Spans

LOAD_PREFIX: Final = "work-"
BURST_PREFIX: Final = "burst-"
"""The console's steady load and its bursts submit these, followed by a number."""

_GENERATED: Final = re.compile(rf"({LOAD_PREFIX}|{BURST_PREFIX})\d+")

MAX_BY_HAND: Final = 6
BY_HAND_SECONDS: Final = 2.0
"""More commands than that within this time come from a program."""

LOAD_PAUSE_SECONDS: Final = 0.5
"""A load has ended if a notable command comes this long after its last one."""

MAX_REMEMBERED: Final = 20_000
"""The number of notable commands that are kept. Older ones count as load."""

_INSTANCE: Final = attrgetter("instance")


class CommandKey(NamedTuple):
    """The identity of a command."""

    client: str
    sequence: int

    @classmethod
    def of(cls, command: Command | Reply) -> CommandKey:
        """Return the key of a command, or of the one that a reply answers."""
        return cls(command.client, command.sequence)


class NotableProposal(NamedTuple):
    """A proposal whose value holds a notable command."""

    instance: int
    number: ProposalNumber
    value: Value


class _Submission(NamedTuple):
    key: CommandKey
    t: float
    seq: int


class NotableCommands:
    """The commands of a run that are not part of a load, and their proposals.

    A command that was typed or staged in this console is always notable. A trace does not say who
    submitted the others, so they are notable unless the console generated them or they come too
    fast.
    """

    def __init__(self) -> None:
        self.load_seq = NOW  # the entry that submitted the first command of a load
        self.version = 0  # grows whenever a row that exists may have to be classified anew
        self._load_changes: list[int] = []  # the entries at which a load began and ended, in turn
        self._last_load_at = 0.0
        self._typed: Counter[str | bytes] = Counter()  # values that the trace has not shown yet
        self.staged: frozenset[str] = frozenset()  # the values with which the console makes gaps
        self._recent: deque[_Submission] = deque(maxlen=MAX_BY_HAND + 1)
        self._is_notable: BoundedDict[CommandKey, bool] = BoundedDict(MAX_REMEMBERED)
        self._proposals: list[NotableProposal] = []  # ordered by instance

    def __contains__(self, key: object) -> bool:
        """Return whether the command with this key is notable."""
        return isinstance(key, CommandKey) and self._is_notable.get(key, False)

    @property
    def has_load(self) -> bool:
        """Whether any command so far was part of a load."""
        return self.load_seq != NOW

    @property
    def has_notable(self) -> bool:
        """Whether any command so far may have been notable."""
        return bool(self._is_notable)

    def unloaded_from(self, seq: int) -> int:
        """Return the entry since which no load had run at entry `seq`; `NOW` if one was running."""
        changes = bisect_right(self._load_changes, seq)
        if changes % 2:
            return NOW
        return self._load_changes[changes - 1] if changes else 0

    def expect_typed(self, value: str | bytes) -> None:
        """Count the next command with this value as typed by the user."""
        self._typed[value] += 1

    def includes(self, command: Command | Reply) -> bool:
        """Return whether a command, or the one that a reply answers, is notable."""
        return self._is_notable.get(CommandKey.of(command), False)

    def proposals(self, number: ProposalNumber | None, instances: Spans) -> list[NotableProposal]:
        """Return the notable proposals under `number` in these instances."""
        found: list[NotableProposal] = []
        for first, last in instances:
            start = bisect_left(self._proposals, first, key=_INSTANCE)
            end = bisect_right(self._proposals, last, key=_INSTANCE)
            found += self._proposals[start:end]
        numbered = [proposal for proposal in found if proposal.number == number]
        return [proposal for proposal in numbered if self._is_in(proposal.value)]

    def latest_proposals(self, last: int, max_count: int) -> list[NotableProposal]:
        """Return up to `max_count` notable proposals, the highest up to instance `last`."""
        end = bisect_right(self._proposals, last, key=_INSTANCE)
        found = self._proposals[max(0, end - max_count) : end]
        return [proposal for proposal in found if self._is_in(proposal.value)]

    def on_submitted(self, entry: Entry, event: Submitted) -> None:
        """Classify a new command. The last few may turn out to have begun a load."""
        command = event.command
        if command.opens_session:
            return
        if command.value in self._typed or command.value in self.staged:
            self._typed -= Counter([command.value])
            self._add_notable(_Submission(CommandKey.of(command), entry.t, entry.seq))
        elif isinstance(command.value, str) and _GENERATED.fullmatch(command.value):
            self._note_load(entry.seq, entry.t)
        else:
            self._classify_by_rate(_Submission(CommandKey.of(command), entry.t, entry.seq))

    def on_proposed(self, entry: Entry, event: Proposed) -> None:
        """Remember a proposal if it is notable. Any other shows that a load is not over yet."""
        if not self._is_in(event.value):
            if self.has_load and not self._is_loaded and _has_user_command(event.value):
                self._note_load(entry.seq, entry.t)
            return
        proposal = NotableProposal(event.instance, event.number, event.value)
        self.version += 1
        insort(self._proposals, proposal, key=_INSTANCE)
        if len(self._proposals) > MAX_REMEMBERED:
            del self._proposals[0]

    @property
    def _is_loaded(self) -> bool:
        return len(self._load_changes) % 2 == 1

    def _add_notable(self, submission: _Submission) -> None:
        self._is_notable.put(submission.key, True)
        self.version += 1
        if self._is_loaded and submission.t >= self._last_load_at + LOAD_PAUSE_SECONDS:
            self._load_changes.append(submission.seq)

    def _note_load(self, first_seq: int, now: float) -> None:
        self._last_load_at = now
        if not self._is_loaded:
            self.version += 1
            self.load_seq = min(self.load_seq, first_seq)
            self._load_changes.append(max([first_seq, *self._load_changes[-1:]]))

    def _classify_by_rate(self, submission: _Submission) -> None:
        recent = self._recent
        recent.append(submission)
        is_load = len(recent) > MAX_BY_HAND and submission.t < recent[0].t + BY_HAND_SECONDS
        if not is_load:
            self._add_notable(submission)
            return
        self._note_load(recent[0].seq, submission.t)
        for earlier in recent:
            if earlier.key in self:
                self.version += 1
                self._is_notable.put(earlier.key, False)

    def _is_in(self, value: Value) -> bool:
        """Return whether `value` holds a notable command."""
        if not self._is_notable:
            return False
        return any(map(self.includes, commands_of(value)))


def _has_user_command(value: Value) -> bool:
    return any(not command.opens_session for command in commands_of(value))
