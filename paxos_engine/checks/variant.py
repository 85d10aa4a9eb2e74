"""Judges a variant of the protocol by its outcomes. Any other broken rule is only a warning.

An instance is *decided* for the first value that a quorum accepts there, or that a leader learns or
applies there. The harms are:

- validity: a decided command was never submitted;
- agreement: another value is chosen, learned or applied in a decided instance;
- the history: leaders apply out of order, reach different states, or apply a command twice;
- the answers: one is given twice or unasked, has the wrong result, or says that a write is in an
  instance that is decided otherwise. Reads need no instance: linearizability judges them.

So a variant may learn early, share numbers or hide votes, as long as nothing comes of it.

The header of a variant's trace names its file, so any checker of that trace judges it in this way.

Memory: grows with the run, which is a short simulated one.

"""

from collections import defaultdict
from collections.abc import Iterable
from typing import Any, Final, NamedTuple

from paxos_engine.checks.agreement import ONE_VALUE, Decided
from paxos_engine.checks.base import (
    DURABILITY_EVENTS,
    DurabilityTracker,
    InvariantCheck,
    new_violation,
    violated,
)
from paxos_engine.checks.batches import BatchAssembler
from paxos_engine.checks.history import (
    ANSWER_IS_TRUE,
    APPLIED_ONCE,
    IN_ORDER,
    LEARNED_IS_CHOSEN,
    ONE_ANSWER,
    SAME_PREFIX,
    SUBMISSION_ORDER,
    VOTERS_ARE_QUORUM,
)
from paxos_engine.checks.invariants import INVARIANTS
from paxos_engine.checks.results import RIGHT_RESULT
from paxos_engine.checks.validity import SUBMITTED_FIRST, ValidityCheck
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import KINDS
from paxos_engine.roles.values import ProposalNumber, Value, commands_of, value_of

_HISTORY_RULES: Final = (IN_ORDER, SAME_PREFIX, APPLIED_ONCE, SUBMISSION_ORDER, ONE_ANSWER)
"""The invariants of which every violation is a harm."""

_ANSWER_KINDS: Final = ("not asked", "wrong result", "answer unsent")
"""The kinds of violation that make an answer false, however the command was carried out."""

_OUTCOMES: Final = (
    *_HISTORY_RULES,
    ONE_VALUE,
    SUBMITTED_FIRST,
    LEARNED_IS_CHOSEN,
    ANSWER_IS_TRUE,
    RIGHT_RESULT,
)


class _Decision(NamedTuple):
    """The first value of an instance; `number` is None if a leader was ahead of the votes."""

    value: Value
    evidence: tuple[int, ...]
    number: ProposalNumber | None = None


class VariantCheck(InvariantCheck):
    """Runs all checks, but reports only harms. `warnings` has the first violation of the rest.

    Args:
        checks: the checks of the built-in rules, in their order.
        quorum: the votes that choose a value under the variant.
        earlier: the latest entries that `checks` have already observed.
    """

    watches = ev.ALL_EVENTS
    rules = tuple(rule for rule in INVARIANTS if rule.name in _OUTCOMES)

    def __init__(
        self, checks: Iterable[InvariantCheck], quorum: int, earlier: Iterable[ev.Entry] = ()
    ) -> None:
        self.warnings: dict[str, ev.Violation] = {}
        self._checks: dict[type[Any], list[InvariantCheck]] = {}
        for check in checks:
            if isinstance(check, ValidityCheck):
                self._validity = check
            for kind in check.watches:
                for watched in KINDS if kind is ev.Sent else (kind,):
                    self._checks.setdefault(watched, []).append(check)
        self._quorum = quorum
        self._unsynced: DurabilityTracker[tuple[ev.AcceptedValue, int]] = DurabilityTracker()
        self._voters: dict[tuple[int, ProposalNumber, Value], dict[str, int]] = defaultdict(dict)
        self._decisions: dict[int, _Decision] = {}
        self._assembler = BatchAssembler()
        self._writes: set[tuple[str, int]] = set()  # by client and sequence
        self._early_answers: dict[int, list[ev.Entry]] = defaultdict(list)  # by instance
        for entry in earlier:
            self._judge(entry)

    def observe(self, entry: ev.Entry) -> ev.Violation | None:
        """Check one trace entry, and return the harm that it reveals, if any."""
        event = entry.event
        kind: type[Any] = type(event.body) if type(event) is ev.Sent else type(event)
        violations = [check.observe(entry) for check in self._checks.get(kind, ())]
        harm = self._judge(entry)
        for violation in filter(None, violations):
            if violation.rule in _HISTORY_RULES or violation.kind in _ANSWER_KINDS:
                harm = harm or violation
            elif harm is None and violation.rule != ONE_VALUE:  # that is for the variant's quorum
                self.warnings.setdefault(violation.rule, violation)
                if violation.rule == VOTERS_ARE_QUORUM:
                    self._warn_if_unchosen(entry)
        return harm

    def _warn_if_unchosen(self, entry: ev.Entry) -> None:
        """Add the warning that too few voters hide, since a check reports one violation."""
        assert isinstance(entry.event, ev.Learned)
        if self._decisions[entry.event.instance].number is None:
            unchosen = violated(entry, LEARNED_IS_CHOSEN, "learned early")
            self.warnings.setdefault(LEARNED_IS_CHOSEN, unchosen)

    def _judge(self, entry: ev.Entry) -> ev.Violation | None:
        event = entry.event
        if type(event) is ev.AcceptedValue:
            vote = (event, entry.seq)
            is_durable = self._unsynced.add(entry.node, event.mark, vote)
            return self._count(entry.node, *vote) if is_durable else None
        if type(event) is ev.Learned:
            return self._learn(entry, event.instance, event.value, "learned another")
        if type(event) is ev.Applied and (rows := self._assembler.add(entry, event)):
            value = value_of([row.command for _, row in rows if row.command is not None])
            return self._learn(entry, event.instance, value, "applied unchosen")
        if type(event) is ev.Submitted and event.command.value[:4] != "get ":
            self._writes.add((event.client, event.sequence))
        if type(event) is ev.Answered:
            return self._check_answer(entry)
        if type(event) in DURABILITY_EVENTS:
            if type(event) is ev.Restarted:
                self._assembler.discard(entry.node)
            harms = [self._count(entry.node, *vote) for vote in self._unsynced.observe(entry)]
            return next(filter(None, harms), None)
        return None

    def _count(self, node: str, vote: ev.AcceptedValue, seq: int) -> ev.Violation | None:
        voters = self._voters[vote.instance, vote.number, vote.value]
        voters[node] = seq
        if len(voters) < self._quorum:
            return None
        chosen = _Decision(vote.value, tuple(sorted(voters.values())), vote.number)
        first = self._decisions.get(vote.instance)
        if first is None:
            return self._decide(vote.instance, chosen)
        if first.value == vote.value:
            if first.number is None:
                self._decisions[vote.instance] = chosen
            return None
        evidence = sorted((*first.evidence, *chosen.evidence))
        fields = {"instance": vote.instance, "number": vote.number, "value": vote.value}
        fields |= {"other": first.value}
        if first.number is None:
            return new_violation(LEARNED_IS_CHOSEN, "chosen after learned", evidence, **fields)
        return new_violation(ONE_VALUE, "two values", evidence, other_number=first.number, **fields)

    def _learn(
        self, entry: ev.Entry, instance: int, value: Value, kind: str
    ) -> ev.Violation | None:
        first = self._decisions.get(instance)
        if first is None:
            return self._decide(instance, _Decision(value, (entry.seq,)))
        if first.value == value:
            return None
        if first.number is None:
            kind = "learned two"
        fields = {"value": value, "other": first.value}
        return violated(entry, LEARNED_IS_CHOSEN, kind, *first.evidence, **fields)

    def _decide(self, instance: int, decision: _Decision) -> ev.Violation | None:
        self._decisions[instance] = decision
        harms = [
            self._validity.check_decision(Decided(instance, decision.value, decision.evidence)),
            *map(self._check_answer, self._early_answers.pop(instance, ())),
        ]
        return next(filter(None, harms), None)

    def _check_answer(self, entry: ev.Entry) -> ev.Violation | None:
        answer = entry.event
        assert isinstance(answer, ev.Answered)
        name = (answer.client, answer.sequence)
        if answer.outcome != "chosen" or name not in self._writes:
            return None
        decision = self._decisions.get(answer.instance)
        if decision is None:
            self._early_answers[answer.instance].append(entry)
            return None
        if name in [(command.client, command.sequence) for command in commands_of(decision.value)]:
            return None
        return violated(entry, ANSWER_IS_TRUE, "answer unchosen", *decision.evidence)
