"""Applies the voting rules to a plain log, in each way in which it can be understood.

A log is safe or violated only if these open questions make no difference:

- In which order did a node write its files?
- Is a skipped line with the right fields a promise, vote or decision under another name?
- Is a promise or vote that repeats a line of its sender only a received message?
- Are values that differ only in the address of an object copies of one value?
- In a log without instances, does another field hold them?
- Does a promise with both `instance` and `from_instance` cover one instance, or a range?
- Does a field such as `slot` limit a promise that has neither?
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Final

from paxos_engine.checks.safety import MAX_VIOLATIONS
from paxos_engine.checks.voting.plain_evidence import SINGLE_DECREE
from paxos_engine.checks.voting.records import DISAGREEMENT_KINDS, PROMISE_KINDS, Finding, Record
from paxos_engine.checks.voting.rules import VotingRules
from paxos_engine.trace.recording.forms import quoted
from paxos_engine.trace.recording.plain.lines import (
    ACCEPTED,
    DECIDED,
    NO_OP,
    PROMISED,
    PlainLine,
    PlainLocation,
    is_integer,
    unread_instances,
)
from paxos_engine.trace.recording.plain.log import PlainLog
from paxos_engine.trace.recording.plain.object_values import shares_objects, without_addresses
from paxos_engine.trace.recording.plain.values import WHAT_TO_LOG

_NOUNS: Final = {PROMISED: "promise", ACCEPTED: "vote", DECIDED: "decision"}

_NOBODY: Final = "\n"
"""The node of a decision that must not excuse any vote."""


@dataclass(slots=True)
class Reading:
    """The rules after one pass over a log, and what they have found.

    Attributes:
        violations: up to `MAX_VIOLATIONS`, beginning with the one that takes precedence.
        omitted: the number of the others.
    """

    rules: VotingRules
    violations: list[Finding] = field(default_factory=list)
    omitted: int = 0
    chosen_before_violation: int = 0


class Readings:
    """The ways to understand one log.

    Args:
        log: the log.
        acceptors: how many there are.
        phase2: how many votes choose a value.
        votes_only: whether departures from the paper are only warnings.
    """

    def __init__(self, log: PlainLog, acceptors: int, phase2: int, *, votes_only: bool) -> None:
        self._log = log
        self._acceptors = acceptors
        self._phase2 = phase2
        self._votes_only = votes_only
        self._ignores_addresses = False
        self._limits_promises = False
        self._split_nodes: dict[str, list[str]] = {}  # the acceptors with several files
        for node, files in log.acceptors.items():
            all_files = sorted({*files, *log.deciders.get(node, ())})
            if len(all_files) > 1:
                self._split_nodes[node] = all_files

    def certain(self) -> tuple[Reading, str]:
        """Return a reading with only certain violations, and why the log cannot be safe, or ""."""
        reading = self._read()
        broken_promises = self._broken_promises(reading)
        if self._log.unread_instance and broken_promises:
            self._limits_promises = True
            reading = self._read()
        if reading.violations and self._may_have_copies():
            self._ignores_addresses = True
            reading = self._read()
        doubt = self._doubt_about_order(reading)
        if self._split_nodes and reading.violations:
            reading = replace(self._read(is_lenient=True), rules=reading.rules)
        if not doubt or reading.violations:
            doubt = self._doubt_about_instances(reading) or self._doubt_about_lookalikes(reading)
            if doubt:
                reading.violations.clear()
        if self._ignores_addresses and not reading.violations:
            doubt = (
                f"{self._log.first_address}: the value seems to hold the address of an object,"
                f" which differs between its copies. {WHAT_TO_LOG.capitalize()}"
            )
        if not (doubt or reading.violations) and (place := self._log.ambiguous_promise):
            doubt = (
                f"{place}: promised has both 'instance' and 'from_instance'. Leave out 'instance'"
                " if it covers all instances from there on, or else 'from_instance'"
            )
        is_excused = self._limits_promises and broken_promises != self._broken_promises(reading)
        if is_excused and not (doubt or reading.violations):
            doubt = self._doubt_about_unread_instance()
        return reading, doubt

    def _broken_promises(self, reading: Reading) -> set[str]:
        """Return the kinds of finding that go below a promise, and count for the verdict."""
        findings = list(reading.violations)
        if not self._votes_only:
            findings += [*reading.rules.steps_back(), *reading.rules.below_rank.values()]
        return {finding.kind for finding in findings if finding.kind in PROMISE_KINDS}

    def _may_have_copies(self) -> bool:
        """Return whether one value may be logged with several addresses."""
        return bool(self._log.first_address) and not shares_objects(line for _, line in self._log)

    def _read(self, *, is_lenient: bool = False, with_lookalikes: bool = False) -> Reading:
        """Feed the log to new rules.

        Args:
            is_lenient: whether to excuse what some order of a node's files could excuse.
            with_lookalikes: whether skipped lines count as what their fields suggest.
        """
        rules = VotingRules(self._acceptors, self._phase2, hash(NO_OP))
        rules.is_ordered = False
        reading = Reading(rules)
        current_file: dict[str, str] = {}
        for place, line, is_known in self._lines(is_lenient=is_lenient):
            if not (is_known or with_lookalikes):
                continue
            node = line.node
            if node in self._split_nodes:
                if is_lenient and current_file.get(node) != place.file:
                    current_file[node] = place.file
                    rules.restart(Record(node, place.position))  # no other file's promise binds it
                elif not is_lenient and line.event == DECIDED:
                    is_with_votes = place.file in self._log.acceptors[node]
                    node = node if is_with_votes else _NOBODY
            value = without_addresses(line.value) if self._ignores_addresses else line.value
            self._feed(rules, line, Record(node, place.position, line.ballot, hash(value)))
            if rules.findings:
                self._collect(reading)
        return reading

    def _lines(self, *, is_lenient: bool) -> Iterator[tuple[PlainLocation, PlainLine, bool]]:
        """Yield the lines. A lenient reading begins with the decisions that may excuse votes."""
        if not is_lenient:
            yield from self._log.with_lookalikes()
            return
        for wants_early in (True, False):
            for place, line, is_known in self._log.with_lookalikes():
                is_early = line.event == DECIDED and line.node in self._split_nodes
                if is_early == wants_early:
                    yield place, line, is_known

    def _feed(self, rules: VotingRules, line: PlainLine, record: Record) -> None:
        instance = SINGLE_DECREE if line.instance is None else line.instance
        if "event" not in line.raw:
            # A printed message may name either end, and come late. Only its value is certain.
            if line.event == ACCEPTED:
                rules.propose(instance, record)
            elif line.event == DECIDED:
                rules.decide(instance, Record(_NOBODY, record.position, value=record.value))
        elif line.event == DECIDED:
            rules.decide(instance, record)
        elif line.event == PROMISED:
            self._feed_promise(rules, line, record)
        elif line.node in self._log.acceptors or len(self._log.acceptors) < self._acceptors:
            rules.vote(instance, record)
        else:  # a lookalike of a node that cannot be an acceptor
            rules.propose(instance, record)

    def _feed_promise(self, rules: VotingRules, line: PlainLine, record: Record) -> None:
        """Feed a promise for what it certainly covers, which is nothing if its fields disagree."""
        limits = set(unread_instances(line).values()) if self._limits_promises else set()
        if len(limits) == 1:
            (instance,) = limits
            rules.promise(record, instance, instance)
        elif not limits and line.rival_from_instance in (None, line.instance):
            rules.promise(record, *self._log.span(line))

    def _collect(self, reading: Reading) -> None:
        """Move the findings of the rules into the reading."""
        for finding in reading.rules.findings:
            if self._log.format_error and finding.kind not in DISAGREEMENT_KINDS:
                continue
            if not reading.violations:
                reading.chosen_before_violation = reading.rules.chosen
            if reading.violations and finding.precedence < reading.violations[0].precedence:
                reading.violations.insert(0, finding)
            else:
                reading.violations.append(finding)
            if len(reading.violations) > MAX_VIOLATIONS:
                reading.violations.pop()
                reading.omitted += 1
        reading.rules.findings.clear()

    def _doubt_about_order(self, strict: Reading) -> str:
        """Name a node whose files could hide a violation, or could have caused one."""
        suspects = [node for node in self._split_nodes if len(self._log.acceptors[node]) > 1]
        if strict.violations:
            suspects += self._split_nodes
        if not suspects:
            return ""
        node = min(suspects)
        first, second, *_ = self._split_nodes[node]
        return (
            f"node {quoted(node)} has lines in both {first} and {second}, and their order is"
            " unknown. Give each node's lines in one file, in the order in which it wrote them:"
            " for example, join rotated files with cat, the oldest first"
        )

    def _doubt_about_lookalikes(self, reading: Reading) -> str:
        """Name a skipped line, if the verdict is another once such lines count."""
        if not self._log.has_lookalikes:
            return ""
        is_lenient = bool(self._split_nodes and reading.violations)
        other = self._read(is_lenient=is_lenient, with_lookalikes=True)
        if bool(other.violations) == bool(reading.violations):
            return ""
        finding = (other.violations or reading.violations)[0]

        def relevance(item: tuple[PlainLocation, PlainLine]) -> tuple[bool, bool, bool]:
            place, line = item
            is_same_node = line.node == finding.record.node
            is_same_instance = line.instance in (None, finding.instance)
            return place.position in finding.evidence, is_same_instance, is_same_node

        lines = self._log.with_lookalikes()
        place, line = max(((at, it) for at, it, is_known in lines if not is_known), key=relevance)
        name = line.raw.get("event")
        if self._log.is_received(line):
            return (
                f"{place}: this {quoted(name)} repeats a line of its sender, and the verdict"
                ' depends on whether it is a received message. If so, write "event": "received".'
                " If not, leave out the sender"
            )
        subject = quoted(name) if type(name) is str else 'this line without an "event"'
        return (
            f"{place}: {subject} has the fields of a {_NOUNS[line.event]}, and the verdict depends"
            f' on whether it is one. If so, write "event": "{line.event}". If not, leave such lines'
            ' out, or give a message a "to" or "from"'
        )

    def _doubt_about_unread_instance(self) -> str:
        assert self._log.unread_instance is not None
        place, keys = self._log.unread_instance
        return (
            f"{place}: the verdict depends on whether {keys} limits this promise. If so, call it"
            ' "instance", or "from_instance" if the promise covers all later ones too. If not,'
            ' write "from_instance": 0 in every such promise'
        )

    def _doubt_about_instances(self, reading: Reading) -> str:
        """Name a field that may be the instance, if the first violation would then be none."""
        if self._log.has_instances or not reading.violations:
            return ""
        evidence = reading.violations[0].evidence
        cited = [line for place, line in self._log if place.position in evidence]
        keys = _varying_integers(cited)
        for key in _instance_keys((line for _, line in self._log), keys):
            return (
                f"as a single decree, the log breaks a rule, but {quoted(key)} may be the instance."
                ' If so, call it "instance". If not, write "instance": 0 in every line'
            )
        if self._log.wrapping.wrappers or any(map(_has_instance_in_span, cited)):
            return (
                "as a single decree, the log breaks a rule, but the logger's own fields may hold"
                ' the instance. Write "instance" beside every "event", with 0 for a single decree'
            )
        return ""


def _has_instance_in_span(line: PlainLine) -> bool:
    """Return whether a span of Rust's `tracing` has an instance. Flat events keep their spans."""
    spans = [line.raw.get("span")]
    if type(line.raw.get("spans")) is list:
        spans += line.raw["spans"]
    return any(type(span) is dict and "instance" in span for span in spans)


def _varying_integers(lines: list[PlainLine]) -> list[str]:
    """Return the added fields that hold integers, and differ among `lines`."""
    contents = defaultdict(set)
    for line in lines:
        for key, content in line.raw.items():
            if key not in ("node", "ballot", "value") and is_integer(content):
                contents[key].add(content)
    return [key for key, seen in contents.items() if len(seen) > 1]


def _instance_keys(lines: Iterable[PlainLine], keys: list[str]) -> list[str]:
    """Return those of `keys` that behave like an instance, unlike a logger's clock or counter.

    Every vote and decision has an instance, it does not follow from the event, and nodes that name
    the same value mostly name the same instance.
    """
    remaining = set(keys)
    by_event: dict[tuple[str, str], object] = {}
    varies = set()
    values = set()
    first_nodes: dict[tuple[str, object, int], str] = {}
    agreement: Counter[str] = Counter()
    for line in lines:
        if not remaining:
            break
        if line.event == PROMISED:
            continue
        remaining = {key for key in remaining if is_integer(line.raw.get(key))}
        value = hash(line.value)
        for key in remaining:
            content = line.raw[key]
            if by_event.setdefault((key, line.event), content) != content:
                varies.add(key)
            if (key, content, value) in first_nodes:
                agreement[key] += first_nodes[key, content, value] != line.node
            else:
                first_nodes[key, content, value] = line.node
                agreement[key] -= value in values
        values.add(value)
    return [key for key in keys if key in remaining & varies and agreement[key] >= 0]
