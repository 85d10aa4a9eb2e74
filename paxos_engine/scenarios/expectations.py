"""Checks the trace of a scenario against its expectations."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.roles.events import (
    Answered,
    Applied,
    Crashed,
    Entry,
    Failed,
    Header,
    Recovered,
    Restarted,
    SnapshotMade,
    Submitted,
    Violation,
)
from paxos_engine.roles.messages import Message
from paxos_engine.scenarios.model import Expectations
from paxos_engine.trace.value_text import value_text


@dataclass(frozen=True, slots=True)
class Check:
    """The result of checking one expectation.

    Args:
        text: a description of the expectation.
        met: whether it was met.
        found: the actual outcome if it was not met; otherwise empty.
    """

    text: str
    met: bool
    found: str = ""

    def __str__(self) -> str:
        return self.text if self.met else f"{self.text}, but {self.found}"


def check_expectations(
    expected: Expectations,
    entries: Sequence[Entry],
    played: Sequence[Entry],
    messages: Mapping[str, Message],
    agreement: AgreementChecker,
    violations: Sequence[Violation],
) -> Iterator[Check]:
    """Yield one `Check` per expectation.

    Args:
        expected: the expectations for the rules that were used.
        entries: the complete trace.
        played: the entries after the setup.
        messages: every message, by id.
        agreement: an agreement checker that has observed the complete trace.
        violations: all violations in the trace.
    """
    yield _check_safety(expected, violations)
    if expected.in_instance:
        yield _check_violated_instance(expected, entries, violations)
    if expected.history is not None:
        yield _check_history(expected.history, entries)
    for instance, value in expected.chosen.items():
        found = agreement.chosen(instance)
        text = "nothing" if found is None else value_text(found)
        description = f"{value} is chosen in instance {instance}"
        yield _expect_equal(description, value, text, f"it is {text}")
    answered = _answered(entries)
    for value in expected.answered:
        yield _expect(f"{value} is answered", value in answered, "it is not")
    for value in expected.unanswered:
        yield _expect(f"{value} is not answered", value not in answered, "it is")
    for pattern in expected.see:
        seen = any(pattern.matches(entry, messages) for entry in played)
        yield _expect(f"seen: {pattern.text}", seen, "it never happened")
    for pattern in expected.never:
        when = next((entry.t for entry in played if pattern.matches(entry, messages)), None)
        happened = "" if when is None else f"it happened at {when:.3f} s"
        yield _expect(f"never seen: {pattern.text}", when is None, happened)


def _expect(text: str, met: bool, otherwise: str) -> Check:
    return Check(text, met, "" if met else otherwise)


def _expect_equal(text: str, wanted: str, found: str, otherwise: str) -> Check:
    return _expect(text, wanted == found, otherwise)


def _check_safety(expected: Expectations, violations: Sequence[Violation]) -> Check:
    broken = [violation.rule for violation in violations]
    if expected.violates:
        found = ", ".join(f'"{rule}"' for rule in dict.fromkeys(broken))
        others = f"only {found}" if broken else "no violation"
        text = f'the invariant "{expected.violates}" is violated'
        return _expect(text, expected.violates in broken, others)
    first = next(iter(violations), None)
    text = "safe: no invariant is violated"
    return _expect(text, first is None, f"{first.rule}: {first.text}" if first else "")


def _check_violated_instance(
    expected: Expectations, entries: Sequence[Entry], violations: Sequence[Violation]
) -> Check:
    """Check the instance of the event that completes the violation."""
    ends = {
        max(violation.evidence, default=0)
        for violation in violations
        if violation.rule == expected.violates
    }
    instances = {getattr(entry.event, "instance", 0) for entry in entries if entry.seq in ends}
    text = f"the violation is in instance {expected.in_instance}"
    return _expect(text, expected.in_instance in instances, "it is not")


def _answered(entries: Sequence[Entry]) -> set[str]:
    """Return the submitted values that got a "chosen" reply."""
    values: dict[tuple[str, int], str] = {}
    answered = set()
    for entry in entries:
        match entry.event:
            case Submitted(client=client, sequence=sequence, command=command):
                values[client, sequence] = str(command.value)
            case Answered(outcome="chosen", client=client, sequence=sequence):
                answered.add(values[client, sequence])
    return answered


def _check_history(wanted: tuple[str, ...], entries: Sequence[Entry]) -> Check:
    """Compare each live leader's log with `wanted`; after a snapshot, only the suffix."""
    text = f"history: {', '.join(wanted) or 'nothing'}"
    for leader, rows, is_complete in _histories(entries):
        comparable = wanted if is_complete else wanted[max(0, len(wanted) - len(rows)) :]
        if rows != comparable:
            return Check(text, False, f"{leader} has applied {', '.join(rows) or 'nothing'}")
    return Check(text, True)


def _histories(entries: Sequence[Entry]) -> Iterator[tuple[str, tuple[str, ...], bool]]:
    """Yield (name, applied commands, whether these are complete) for each live leader."""
    header = entries[0].event
    assert isinstance(header, Header), "a trace begins with its header"
    rows: dict[str, dict[int, list[str]]] = {name: {} for name in header.leaders}
    partial: dict[str, list[str]] = {name: [] for name in header.leaders}
    from_snapshot = set()
    down = set()
    for entry in entries:
        match entry.event:
            case Applied(instance=instance) as applied:
                if applied.command is None or not applied.command.opens_session:
                    partial[entry.node].append(_format_applied(applied))
                if not applied.more:
                    rows[entry.node][instance] = partial[entry.node]
                    partial[entry.node] = []
            case SnapshotMade(kind="installed"):
                from_snapshot.add(entry.node)
            case Failed() | Crashed():
                down.add(entry.node)
            case Recovered() | Restarted():
                down.discard(entry.node)
    for name, applied_rows in rows.items():
        if name not in down:
            ordered = (row for instance in sorted(applied_rows) for row in applied_rows[instance])
            yield name, tuple(ordered), name not in from_snapshot


def _format_applied(applied: Applied) -> str:
    text = value_text(applied.command)
    if applied.duplicate_of is not None:
        return f"{text} again"
    if applied.early:
        return f"{text} early"
    return f"{text} expired" if applied.expired else text
