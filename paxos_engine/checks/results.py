"""A reply carries the result that the state machine returned for the command.

("Paxos Made Simple", 3: servers execute the same commands in the same order, so that the client
gets the output that the state machine generated.)

Memory: the undelivered results of up to `MAX_PENDING_RESULTS` instances.
"""

from collections import OrderedDict
from collections.abc import Iterable
from typing import Final

from msgspec import Struct

from paxos_engine.checks.base import Invariant, InvariantCheck, violated
from paxos_engine.checks.batches import AppliedRow, BatchAssembler
from paxos_engine.roles.events import Answered, Applied, Entry, Restarted, Violation

RIGHT_RESULT: Final = "an answer is the result of applying the command"

MAX_PENDING_RESULTS: Final = 100_000
"""Maximum instances with results that await a reply; clients may have given up on older ones."""


class _Result(Struct, frozen=True, gc=False):
    """The result of one applied command, and the `seq` of its entry."""

    client: str
    sequence: int
    result: str
    seq: int

    def matches(self, answer: Answered) -> bool:
        """Return whether `answer` is the reply to this command."""
        return (self.client, self.sequence) == (answer.client, answer.sequence)

    def __str__(self) -> str:
        return f"{self.client}#{self.sequence}, which returned {self.result!r}"


class ReplyResultCheck(InvariantCheck):
    """Checks each reply against the result of applying its command."""

    watches = (Applied, Answered, Restarted)
    rules = (
        Invariant(
            RIGHT_RESULT,
            '"Paxos Made Simple", 3',
            "The answer to a command is the result that applying it had, in the instance that"
            " the answer names.",
        ),
    )

    def __init__(self) -> None:
        self._highest = 0  # the highest instance that any leader has applied
        self._assembler = BatchAssembler()
        self._results: OrderedDict[int, list[_Result]] = OrderedDict()

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Applied:
            rows = self._assembler.add(entry, event)
            if rows and event.instance > self._highest:
                self._highest = event.instance
                self._store(event.instance, rows)
        elif type(event) is Answered:
            return self._check_reply(entry, event)
        elif type(event) is Restarted:
            self._assembler.discard(entry.node)
            self._highest = max(self._highest, event.applied)  # perhaps applied before this trace
        return None

    def _store(self, instance: int, rows: Iterable[AppliedRow]) -> None:
        self._results[instance] = [
            _Result(row.command.client, row.command.sequence, row.result or "", seq)
            for seq, row in rows
            if row.command is not None and not row.early  # nobody is answered for an early one
        ]
        if len(self._results) > MAX_PENDING_RESULTS:
            self._results.popitem(last=False)

    def _check_reply(self, entry: Entry, event: Answered) -> Violation | None:
        if event.outcome != "chosen":
            return None
        results = self._results.get(event.instance)
        if results is None:
            if event.instance <= self._highest:
                return None
            return violated(entry, RIGHT_RESULT, "answer unapplied")
        for index, found in enumerate(results):
            if found.matches(event):
                del results[index]
                break
        else:
            other = " and ".join(map(str, results))
            evidence = (result.seq for result in results)
            kind = "answer of another" if other else "answer of the no-op"
            return violated(entry, RIGHT_RESULT, kind, *evidence, other=other)
        if not results:
            del self._results[event.instance]
        if found.result == event.result:
            return None
        fields = {"answer": repr(event.result), "value": repr(found.result)}
        return violated(entry, RIGHT_RESULT, "wrong result", found.seq, **fields)
