"""Feeds the events of a trace to the voting rules, and words their findings.

Memory: that of `VotingRules`, the records that are not durable yet, and `MAX_RECENT_DECISIONS`
values.
"""

import math
from collections import OrderedDict
from collections.abc import Iterator
from typing import Final

from paxos_engine.checks.acceptor_state import WIPE
from paxos_engine.checks.agreement import MAX_RECENT_DECISIONS
from paxos_engine.checks.base import DURABILITY_EVENTS, DurabilityTracker, digest, new_violation
from paxos_engine.checks.promises import NOT_BELOW
from paxos_engine.checks.voting.records import NO_BALLOT, NOT_OVERRULED, Ballot, Finding, Record
from paxos_engine.checks.voting.rules import VotingRules
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP, ProposalNumber, Value
from paxos_engine.trace.value_text import format_instance_range

_FORGOTTEN_VALUE: Final = "another value"


class TraceVoting:
    """Checks a trace against the voting rules. A promise binds, and a vote counts, once durable.

    Args:
        header: the first line of the trace.
    """

    watches: Final = frozenset({
        ev.Promised, ev.Proposed, ev.AcceptedValue, ev.Learned, *DURABILITY_EVENTS,
    })  # fmt: skip

    def __init__(self, header: ev.Header) -> None:
        self._acceptors = frozenset(header.acceptors)
        quorum = header.quorum[1]
        self.rules = VotingRules(len(self._acceptors), quorum, digest(NOOP), header.leaders)
        self._written: DurabilityTracker[ev.Entry] = DurabilityTracker()
        self._synced: dict[str, int] = {}
        self._values: OrderedDict[int, Value] = OrderedDict()  # by their hashes

    def observe(self, entry: ev.Entry) -> list[ev.Violation]:
        """Check an entry whose type is in `watches`, and return what it reveals."""
        event = entry.event
        if type(event) is ev.Proposed:
            self.rules.propose(event.instance, self._record(entry, event.number, event.value))
        elif type(event) is ev.Learned:
            self.rules.decide(event.instance, self._record(entry, NO_BALLOT, event.value))
        elif entry.node in self._acceptors:
            self._observe_acceptor(entry)
        violations = list(map(self._worded, self.rules.findings))
        self.rules.findings.clear()
        return violations

    def miss(self) -> None:
        """Note that entries are missing here. One may have been a crash that lost records."""
        self._written = DurabilityTracker()

    def open_findings(self) -> Iterator[ev.Violation]:
        """Yield what is wrong if the trace ends here and lacks nothing. None of it is a proof."""
        return map(self._worded, self.rules.open_findings())

    def _observe_acceptor(self, entry: ev.Entry) -> None:
        event = entry.event
        if type(event) is ev.Promised or type(event) is ev.AcceptedValue:
            if type(event) is ev.Promised:
                self.rules.begin_promise(self._record(entry, event.number), *_range(event))
            if self._written.add(entry.node, event.mark, entry):
                self._count(entry)
            return
        for written in self._written.observe(entry):
            self._count(written)
        if type(event) is ev.Synced:
            self._synced[entry.node] = event.mark
        elif type(event) is ev.Restarted:
            self._restart(entry, event)
        elif type(event) is ev.Crashed and event.kind == WIPE:
            self.rules.restart(self._record(entry, NO_BALLOT))

    def _restart(self, entry: ev.Entry, restart: ev.Restarted) -> None:
        if restart.promised is not None:
            self.rules.restart(self._record(entry, restart.promised))
        if restart.mark < self._synced.get(entry.node, 0):  # any promise may be among the lost
            self.rules.restart(self._record(entry, NO_BALLOT))
        self._synced[entry.node] = restart.mark

    def _count(self, entry: ev.Entry) -> None:
        """Pass on a promise or vote that has become durable."""
        event = entry.event
        if type(event) is ev.AcceptedValue:
            self.rules.vote(event.instance, self._record(entry, event.number, event.value))
        elif type(event) is ev.Promised:
            self.rules.promise(self._record(entry, event.number), *_range(event))

    def _record(self, entry: ev.Entry, ballot: Ballot, value: Value | None = None) -> Record:
        if value is None:
            return Record(entry.node, entry.seq, ballot)
        value_hash = digest(value)
        self._values[value_hash] = value
        if len(self._values) > MAX_RECENT_DECISIONS:
            self._values.popitem(last=False)
        return Record(entry.node, entry.seq, ballot, value_hash)

    def _worded(self, finding: Finding) -> ev.Violation:
        record = finding.record
        fields: dict[str, object] = {"node": record.node, "instance": finding.instance}
        fields["value"] = self._values.get(record.value, "a value")
        if finding.rule == NOT_OVERRULED.name:
            fields["verb"] = "accepts" if record.node in self._acceptors else "proposes"
        if record.ballot:
            fields["number"] = _number(record.ballot)
        if finding.other and finding.rule == NOT_BELOW:
            fields["instances"] = format_instance_range(finding.instance, finding.instance)
            fields["highest"] = _number(finding.other.ballot)
        elif finding.other:
            fields["other"] = self._values.get(finding.other.value, _FORGOTTEN_VALUE)
            if finding.other.ballot:
                fields["other_number"] = _number(finding.other.ballot)
        return new_violation(finding.rule, finding.kind, finding.evidence, **fields)


def _range(promise: ev.Promised) -> tuple[float, float]:
    last = promise.to_instance
    return promise.from_instance, math.inf if last is None else last


def _number(ballot: Ballot) -> ProposalNumber:
    """Return a ballot as a proposal number, which it is no longer after it was packed."""
    return ProposalNumber(*map(int, ballot))
