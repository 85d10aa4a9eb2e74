"""The common habits of other designs, which get only a warning in another program's log.

This list is closed. `voting/` decides what is a violation, and whatever else the checks find is a
departure (`departures.py`). The habits here were warnings before there were departures, and stay
so because users' scripts rely on their exit code 0.

Memory: an `IntSet` of learned instances per node, the unanswered reads, the unapplied answers, and
the last `MAX_PENDING_RESULTS` results.
"""

from collections import OrderedDict, defaultdict
from collections.abc import Callable, Iterable
from typing import ClassVar, Final

from paxos_engine.checks import new_disks
from paxos_engine.checks.acceptor_state import AcceptorTracker, TrackedAcceptor
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import IntSet, InvariantCheck, violated
from paxos_engine.checks.compaction import COVERED
from paxos_engine.checks.durability import DURABLE_FIRST
from paxos_engine.checks.history import (
    ANSWER_IS_TRUE,
    APPLIED_ONCE,
    LEARNED_IS_CHOSEN,
    ONE_ANSWER,
    SUBMISSION_ORDER,
    VOTERS_ARE_QUORUM,
)
from paxos_engine.checks.numbers import ONE_OWNER, ONE_USE
from paxos_engine.checks.promises import NEVER_LESS, NOT_BELOW
from paxos_engine.checks.proposals import DEMANDED, QUORUM_PROMISED, ProposalValueCheck
from paxos_engine.checks.proposed_values import ONE_PROPOSAL, UniqueProposalCheck
from paxos_engine.checks.reports import TRUE_REPORT, PromiseReportCheck
from paxos_engine.checks.restarts import NOT_INVENTED, SURVIVES, RestartCheck
from paxos_engine.checks.results import MAX_PENDING_RESULTS, RIGHT_RESULT
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accepted, Decision, Promise
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.trace.reports import highest_reports

type _Execution = tuple[int, str, int]
"""The instance, client and sequence of an applied command."""

OUR_RULES: Final = {
    ONE_OWNER: "Leaders may share numbers, if an acceptor promises each number only once.",
    ONE_USE: "A leader may repeat its phase 1.",
    NEVER_LESS: "An acceptor may answer a lower prepare, as long as it keeps the higher promise.",
    NOT_INVENTED: "A node may raise its promise, or apply more of its log, as it restarts.",
    VOTERS_ARE_QUORUM: "A leader need not name all voters, as long as the value is chosen.",
    APPLIED_ONCE: "Paxos itself does not notice that a command was chosen twice.",
    SUBMISSION_ORDER: "Paxos itself keeps no order between the commands of a client.",
    ONE_ANSWER: "Every replica may answer.",
    COVERED: "A node may drop any decided instance.",
    new_disks.SILENT: "",
    new_disks.FRESH: "",
    new_disks.WITH_HISTORY: "",
    new_disks.NOT_REPLACED: "",
}
"""The invariants that Paxos does not require, each with what another design may do."""

EXCEPTIONS: Final = {
    ONE_PROPOSAL: "a leader proposes the same value again",
    NOT_BELOW: "the acceptor has voted under the higher number, but never promised it",
    TRUE_REPORT: (
        "the promise reports the decided value where the acceptor's own vote belongs, or if it"
        " says that a decided instance is compacted although no `compacted` line came before"
    ),
    QUORUM_PROMISED: (
        "the leader has already learned the value, or it skips phase 1 with the lowest number of"
        " the instance, which is in round 0 or 1 and was never prepared in any instance"
    ),
    DEMANDED: (
        "the leader has already learned the value, or has also received other promises that allow"
        " it"
    ),
    DURABLE_FIRST: "the message is neither a promise nor a vote",
    SURVIVES: (
        "the node is a leader, or an acceptor that loses only what it had in decided instances, or"
        " only a number that it has voted under without promising it"
    ),
    LEARNED_IS_CHOSEN: (
        "a leader announces a decided instance under a number that had no proposal in it"
    ),
    ANSWER_IS_TRUE: "a `get` is answered without going through the log",
    RIGHT_RESULT: "a chosen command is answered before it is applied",
}
"""For invariants that Paxos requires: when our check asks for more, and so only warns."""

WEAKER_SERVICES: Final = (APPLIED_ONCE, ANSWER_IS_TRUE, RIGHT_RESULT)
"""After a warning about one of these, even a correct Paxos may fail linearizability."""

MAX_FIRST_ROUND: Final = 1
"""Programs count their rounds from 0 or from 1."""


class DesignChoices:
    """Picks the warnings from what the checks find. It must `observe` each entry first.

    Args:
        header: the first line of the log.
        checks: all checks that run on the log.

    Attributes:
        warnings: the first harmless departure from each invariant, by its name.
        is_ordered: whether the order between the lines of different nodes is known.
    """

    def __init__(self, header: ev.Header, checks: tuple[InvariantCheck, ...]) -> None:
        self.warnings: dict[str, ev.Violation] = {}
        self.is_ordered = True
        self._header = header
        self._agreement = _find(AgreementChecker, checks)
        self._acceptors = _find(AcceptorTracker, checks)
        self._proposals = _find(UniqueProposalCheck, checks)
        _find(RestartCheck, checks).is_excused = self.excuse
        _find(PromiseReportCheck, checks).is_excused = self.excuse
        for check in checks:
            if isinstance(check, ProposalValueCheck):  # absent from a log without messages
                check.tries_all_quorums = True
        self._learned: dict[str, IntSet] = defaultdict(IntSet)
        self._has_applied = False
        self._decided_up_to = 0
        self._first_numbers: set[ProposalNumber] = set()  # of the proposals in a first round
        self._prepared: set[ProposalNumber] = set()  # likewise, those with a phase 1
        self._reads: set[tuple[str, int]] = set()  # by client and sequence
        self._is_read = False  # whether the last answer was to one
        self._excused_answer: ev.Entry | None = None
        self._early_answers: dict[_Execution, ev.Entry] = {}
        self._results: OrderedDict[_Execution, tuple[str, int]] = OrderedDict()  # with the `seq`

    @property
    def unverified_answer(self) -> ev.Entry | None:
        """The first answer, if the log has no `applied` line to compare any result with."""
        return None if self._has_applied else next(iter(self._early_answers.values()), None)

    @property
    def has_inherited(self) -> bool:
        """Whether a node began with records from before the log."""
        return self._acceptors.has_inherited

    def observe(self, entry: ev.Entry) -> None:
        """Record what later judgements need, before the checks see `entry`."""
        event = entry.event
        if type(event) is ev.Learned or type(event) is ev.Applied:
            self._learned[entry.node].add(event.instance)
            self._has_applied |= type(event) is ev.Applied
        elif type(event) is ev.Prepared or type(event) is ev.Promised:
            if event.number.round <= MAX_FIRST_ROUND:
                self._prepared.add(event.number)
        elif type(event) is ev.Proposed and event.number.round <= MAX_FIRST_ROUND:
            self._first_numbers.add(event.number)
        elif type(event) is ev.Submitted and event.command.value[:4] == "get ":
            self._reads.add((event.client, event.sequence))
        elif type(event) is ev.Answered:
            self._is_read = (event.client, event.sequence) in self._reads
            self._reads.discard((event.client, event.sequence))
        elif type(event) is ev.Dropped:  # afterwards, all dropped instances may count as decided
            self._decided_up_to = self._agreement.decided_up_to(self._decided_up_to)

    def excuse_repetition(self, entry: ev.Entry) -> bool:
        """Warn and return True if `entry` repeats a proposal. The checks must then not see it."""
        if type(entry.event) is not ev.Proposed or not self._proposals.repeats(entry.event):
            return False
        self.warnings.setdefault(ONE_PROPOSAL, violated(entry, ONE_PROPOSAL, "proposed twice"))
        return True

    def check_claim(self, entry: ev.Entry) -> ev.Violation | None:
        """Check what the other checks leave out: a `chosen`, and an early or repeated answer."""
        event = entry.event
        if type(event) is ev.ValueChosen and not self._acceptors.has_inherited:
            return self._proposals.check_chosen(entry, event.number, event.instance)
        if type(event) is ev.Applied and event.command and event.result is not None:
            key = (event.instance, event.command.client, event.command.sequence)
            self._results.setdefault(key, (event.result, entry.seq))
            if len(self._results) > MAX_PENDING_RESULTS:
                self._results.popitem(last=False)
            if early := self._early_answers.pop(key, None):
                return self._check_result(early)
        return self._check_result(entry) if entry is self._excused_answer else None

    def _check_result(self, entry: ev.Entry) -> ev.Violation | None:
        answer = entry.event
        assert isinstance(answer, ev.Answered)
        applied = self._results.get((answer.instance, answer.client, answer.sequence))
        if applied is None or answer.outcome != "chosen":
            return None
        result, seq = applied
        if answer.result == result:
            return None
        fields = {"answer": repr(answer.result), "value": repr(result)}
        return violated(entry, RIGHT_RESULT, "wrong result", seq, **fields)

    def why_unchecked(self, violation: ev.Violation, entry: ev.Entry) -> str:
        """Return why the checks cannot judge the design that `violation` shows; "" if they can."""
        match violation.kind, entry.event:
            case "records gained", _:
                return "lines may be missing, so flush each line before you act on it"
            case "dropped too much", ev.Dropped(up_to=up_to) if up_to > self._decided_up_to:
                if entry.node in self._header.acceptors:
                    return f"no votes show that #{self._decided_up_to + 1} is decided"
            case "answer unchosen", ev.Answered(instance=0) if not self._is_read:
                return "of the answers without an instance, only those to `get KEY` can be checked"
        return ""

    def excuse(self, violation: ev.Violation, entry: ev.Entry) -> bool:
        """Warn and return True if `violation` is a listed habit."""
        if entry is self._excused_answer and violation.kind in _MISPLACED_ANSWERS:
            return True
        if self.why_unchecked(violation, entry):
            return False
        is_harmless = self._TESTS.get(violation.kind)
        is_ours = violation.rule in OUR_RULES or violation.kind in _HARMLESS_KINDS
        if not (is_ours or (is_harmless and is_harmless(self, entry, dict(violation.fields)))):
            return False
        self.warnings.setdefault(violation.rule, violation)
        if type(answer := entry.event) is ev.Answered:
            self._excused_answer = entry
            if violation.kind == "answer unapplied":
                self._early_answers[answer.instance, answer.client, answer.sequence] = entry
        return True

    # --- whether a violation is harmless, given its entry and its fields -----------------

    def _proposes_learned_value(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        proposed = entry.event
        assert isinstance(proposed, ev.Proposed)
        is_chosen = self._agreement.is_chosen(proposed.instance, proposed.value)
        return bool(is_chosen) and proposed.instance in self._learned[entry.node]

    def _needs_no_promises(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        proposed = entry.event
        assert isinstance(proposed, ev.Proposed)
        if self._proposes_learned_value(entry, fields):
            return True
        number = proposed.number
        if number.round > MAX_FIRST_ROUND or number in self._prepared:
            return False
        return not any(
            other < number or other not in self._prepared
            for other in self._first_numbers - {number}
            if self._proposals.has_proposal(other, proposed.instance)
        )

    def _is_no_promise_or_vote(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        assert isinstance(entry.event, ev.Sent)
        return not isinstance(entry.event.body, Promise | Accepted)

    def _is_no_acceptor(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        return entry.node not in self._header.acceptors

    def _keeps_undecided_votes(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        restart = entry.event
        assert isinstance(restart, ev.Restarted)
        voted = self._state_of(entry.node).voted_up_to(restart.mark)
        return restart.accepted >= sum(not self._may_be_decided(instance) for instance in voted)

    def _keeps_undecided_promises(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        restart = entry.event
        assert isinstance(restart, ev.Restarted)
        return all(
            last is not None and self._may_all_be_decided(range(first, last + 1))
            for number, first, last in self._state_of(entry.node).promises_up_to(restart.mark)
            if number > (restart.promised or ZERO)
        )

    def _reports_decision(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        promise = entry.event.body if isinstance(entry.event, ev.Sent) else entry.event
        assert isinstance(promise, Promise | ev.Promised)
        report = highest_reports(promise.reported)[int(fields["instance"])]
        is_chosen = self._agreement.is_chosen(report.instance, report.value)
        is_known = any(report.instance in learned for learned in self._learned.values())
        if is_chosen is None or not is_known:
            return not self.is_ordered
        if is_chosen and "highest" in fields:  # a lower number must still beat all other values
            return report.number >= (self._agreement.chosen_number(report.instance) or ZERO)
        return is_chosen

    def _compacts_decided(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        return self._may_be_decided(int(fields["claimed"]))

    def _names_no_proposal(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        claim = entry.event.body if isinstance(entry.event, ev.Sent) else entry.event
        assert isinstance(claim, Decision | ev.ValueChosen)
        instance = int(fields["instance"])
        is_proposed = self._proposals.has_proposal(claim.number, instance)
        return self._agreement.is_decided(instance) and not is_proposed

    def _answers_a_read(self, entry: ev.Entry, fields: dict[str, str]) -> bool:
        return self._is_read

    def _may_be_decided(self, instance: int) -> bool:
        return not self.is_ordered or self._agreement.is_decided(instance)

    def _may_all_be_decided(self, instances: range) -> bool:
        return not self.is_ordered or all(map(self._agreement.is_decided, instances))

    def _state_of(self, node: str) -> TrackedAcceptor:
        return self._acceptors.state_of(node) or TrackedAcceptor()

    _TESTS: ClassVar[dict[str, Callable[[DesignChoices, ev.Entry, dict[str, str]], bool]]] = {
        "report ignored": _proposes_learned_value,
        "too few promises": _needs_no_promises,
        "sent before sync": _is_no_promise_or_vote,
        "records lost": _is_no_acceptor,
        "votes lost": _keeps_undecided_votes,
        "promise lost": _keeps_undecided_promises,
        "promise lowered": _keeps_undecided_promises,
        "restarts below vote": _keeps_undecided_promises,
        "vote invented": _reports_decision,
        "vote altered": _reports_decision,
        "older vote reported": _reports_decision,
        "compaction invented": _compacts_decided,
        "decision unchosen": _names_no_proposal,
        "answer unchosen": _answers_a_read,
    }


_HARMLESS_KINDS: Final = (
    "accepted below vote", "needless report ignored", "history lost", "answer unapplied",
)  # fmt: skip

_MISPLACED_ANSWERS: Final = ("answer unapplied", "answer of another", "answer of the no-op")
"""What a repeated answer, or a read without an instance, also looks like."""


def _find[C: InvariantCheck](kind: type[C], checks: Iterable[InvariantCheck]) -> C:
    return next(check for check in checks if isinstance(check, kind))
