"""Deliberately wrong protocol rules, each overriding one method. Used only on request.

Robinson's toy Paxos of 2009 had several of them ("Museum 2009"). Scenarios and the explorer run
them to show the failure that the right rule prevents.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from typing import Final

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.config import Rules
from paxos_engine.roles.effects import (
    AcceptRecord,
    Effects,
    PromiseRecord,
    Record,
    RoundRecord,
)
from paxos_engine.roles.election import Election, LeaderState
from paxos_engine.roles.events import Learned
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol
from paxos_engine.roles.log import ReplicatedLog
from paxos_engine.roles.messages import Accept, AcceptedReport, Envelope, Prepare
from paxos_engine.roles.recovery import RecoveryCheck
from paxos_engine.roles.sessions import Session
from paxos_engine.roles.values import NOOP, Command, ProposalNumber, Value
from paxos_engine.scenarios.wrong_rules.clients import KeepsTheHighestSequence, ReadsLocally
from paxos_engine.scenarios.wrong_rules.progress import (
    BeatsWithoutAQuorum,
    DiesOfADuplicate,
    NeverSendsAgain,
    WaitsForAQuorumOfNacks,
)
from paxos_engine.scenarios.wrong_rules.quorums import HalfIsEnough


class LastReplyOnly(PaxosLeaderProtocol):
    """The value is taken from the promise that completes the quorum."""

    def value_to_propose(self, own: Value) -> Value:
        """Use only the last promise's report."""
        last = list(self.promises.values())[-1].report
        return own if last is None else last.value


class MostCommonReport(PaxosLeaderProtocol):
    """A leader proposes the most often reported value, not the highest-numbered one."""

    def value_to_propose(self, own: Value) -> Value:
        """Return the most often reported value."""
        values = [p.report.value for p in self.promises.values() if p.report is not None]
        return max(values, key=values.count) if values else own


class CountsMessages(PaxosLeaderProtocol):
    """Votes are counted per message, not per acceptor."""

    def is_quorum(self, voters: Collection[str], size: int) -> bool:
        """Count duplicates too."""
        return len(voters) >= size


class OnlyMajorityReports(PaxosLeaderProtocol):
    """A leader ignores values that fewer than a quorum of acceptors report."""

    def value_to_propose(self, own: Value) -> Value:
        """Adopt a value only if a quorum reports it."""
        values = [p.report.value for p in self.promises.values() if p.report is not None]
        quorum_values = [v for v in values if values.count(v) >= self.quorums.phase1]
        return quorum_values[0] if quorum_values else own


class ReportsPromised(PaxosAcceptorProtocol):
    """An acceptor omits its vote from a promise for a higher number."""

    def report(self) -> AcceptedReport | None:
        """Report no vote once a higher number is promised."""
        if self.accepted_number is not None and self.promised > self.accepted_number:
            return None
        return super().report()


class AcceptsBelowPromise(PaxosAcceptorProtocol):
    """An acceptor accepts proposals numbered below its promise."""

    def may_accept(self, number: ProposalNumber) -> bool:
        """Accept everything."""
        return True


class AcceptKeepsThePromise(PaxosAcceptorProtocol):
    """Accepting a proposal does not raise the promised number (S13)."""

    def transition(self, message: Prepare | Accept) -> bool:
        """Put the old promise back after an accept."""
        before = self.promised
        succeeded = super().transition(message)
        if isinstance(message, Accept):
            self.promised = before
        return succeeded


class ComparesPortWithCount(PaxosAcceptorProtocol):
    """An acceptor compares a rank with a round (in Robinson's toy Paxos, port with count)."""

    def may_accept(self, number: ProposalNumber) -> bool:
        """Compare the proposal's rank with the promised round."""
        return number.rank >= self.promised.round


class AlwaysOwnValue(PaxosLeaderProtocol):
    """A leader proposes its own value, whatever the promises report."""

    def value_to_propose(self, own: Value) -> Value:
        """Ignore all reports."""
        return own


class FirstReport(PaxosLeaderProtocol):
    """A leader proposes the first reported value, not the highest-numbered one."""

    def value_to_propose(self, own: Value) -> Value:
        """Return the first reported value."""
        reports = [p.report for p in self.promises.values() if p.report is not None]
        return reports[0].value if reports else own


class SmallQuorum(PaxosLeaderProtocol):
    """One acceptor fewer than a quorum is enough, as if one that is down did not count."""

    def is_quorum(self, voters: Collection[str], size: int) -> bool:
        """Require one voter fewer than `size`."""
        return super().is_quorum(voters, max(1, size - 1))


class ForgetsPromises(PaxosAcceptor):
    """A promise is not on disk: a crash forgets it (S10b)."""

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Recover votes but not promises."""
        super().restore([r for r in records if not isinstance(r, PromiseRecord)], mark)


class ForgetsVotes(PaxosAcceptor):
    """A vote is not on disk: a crash forgets it (S10a)."""

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Recover promises but not votes."""
        super().restore([r for r in records if not isinstance(r, AcceptRecord)], mark)


class AnswersBeforeTheDisk(PaxosAcceptor):
    """An acceptor responds without writing to its WAL, so a crash loses all its state."""

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Handle the message, but discard its WAL records."""
        effects = super().receive(envelope, now)
        effects.records.clear()
        return effects


class SaysNothingAccepted(PaxosAcceptor):
    """An acceptor reports compacted instances as having no votes (S24)."""

    @property
    def dropped_up_to(self) -> int:
        """Always 0, as if nothing had been compacted."""
        return 0


class BelievesAnyCopy(RecoveryCheck):
    """Recovery accepts a stale copy of the WAL as complete (S31)."""

    def is_whole(self, found: int, expected: int | None) -> bool:
        """Accept any log."""
        return True


class ReusesNumbers(PaxosLeader):
    """The round is not on disk: after a restart the same number is used again (S12)."""

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Recover without the records of used rounds."""
        super().restore([r for r in records if not isinstance(r, RoundRecord)], mark)


class NoOpWithoutPhaseOne(PaxosLeader):
    """A primary decides a gap as a no-op by itself, whatever the promises reported (S07)."""

    def _watch_for_gaps(self, now: float, effects: Effects) -> None:
        if self.state is LeaderState.PRIMARY and self.log.highest_chosen > self.log.chosen_up_to:
            hole = self.log.chosen_up_to + 1
            mark = self.learner.commit(hole, self.number, NOOP, effects)
            effects.emit(Learned(hole, self.number, NOOP, "votes", mark=mark))
        super()._watch_for_gaps(now, effects)


class ClaimsAtOnce(Election):
    """A preempted leader retries without backoff, so two leaders duel for ever (S03)."""

    def back_off(self, now: float) -> None:
        """Retry immediately."""
        self.primary = None
        self.suspect_at = now


class AppliesTwice(ReplicatedLog):
    """A command that was chosen twice has its effect twice (S09)."""

    def is_done(self, command: Command, session: Session) -> bool:
        """Never detect a duplicate."""
        return False


class AppliesPastGaps(ReplicatedLog):
    """Instances after a gap are applied before the gap is decided (S08)."""

    def _extend_prefix(self) -> None:
        for instance in list(self.holes()):
            self.learn(instance, ProposalNumber(0, 0), NOOP)
        super()._extend_prefix()


@dataclass(frozen=True, slots=True)
class WrongRule:
    """A wrong rule's implementation, and its description for the user.

    Args:
        name: the name used on the command line and in scenario files.
        wrong: a short description of the wrong rule.
        right: the correct rule that it replaces, with its source.
        breaks: "safety" or "liveness".
        rules: the classes that implement the roles under this rule.
        museum: whether Robinson's toy Paxos of 2009 had this bug.
    """

    name: str
    wrong: str
    right: str
    breaks: str
    rules: Rules
    museum: bool = False


_PMS: Final = "Paxos Made Simple"


_HIGHEST: Final = f"the value of the highest-numbered report (P2c, {_PMS} 2.2)"

_ALL: Final = (
    WrongRule(
        "last-reply",
        "the value comes from the promise that completes the quorum",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=LastReplyOnly),
        museum=True,
    ),
    WrongRule(
        "first-reply",
        "the value comes from the first promise that reports one",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=FirstReport),
    ),
    WrongRule(
        "most-common",
        "the value that most acceptors report is proposed",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=MostCommonReport),
    ),
    WrongRule(
        "majority-reports",
        "a value that only a minority reports is ignored",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=OnlyMajorityReports),
    ),
    WrongRule(
        "own-value",
        "a leader proposes its own value, whatever was reported",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=AlwaysOwnValue),
    ),
    WrongRule(
        "count-messages",
        "messages are counted instead of acceptors",
        f"a quorum is a set of distinct acceptors ({_PMS} 2.2)",
        "safety",
        Rules(leader_protocol=CountsMessages),
        museum=True,
    ),
    WrongRule(
        "small-quorum",
        "one acceptor fewer than a majority is enough",
        f"any two quorums share an acceptor ({_PMS} 2.2)",
        "safety",
        Rules(leader_protocol=SmallQuorum),
    ),
    WrongRule(
        "half-is-enough",
        "half of the acceptors make a quorum of either phase",
        "each quorum of phase 1 shares an acceptor with each of phase 2 (Flexible Paxos 3)",
        "safety",
        Rules(leader=HalfIsEnough),
    ),
    WrongRule(
        "report-promised",
        "an acceptor hides its vote once it has promised a higher number",
        f"a promise reports the highest-numbered proposal accepted ({_PMS} 2.2)",
        "safety",
        Rules(acceptor_protocol=ReportsPromised),
        museum=True,
    ),
    WrongRule(
        "accept-below",
        "an acceptor accepts lower numbers than it has promised",
        f"an acceptor accepts no number below its promise (P1a, {_PMS} 2.2)",
        "safety",
        Rules(acceptor_protocol=AcceptsBelowPromise),
        museum=True,
    ),
    WrongRule(
        "accept-no-promise",
        "accepting a number does not promise it",
        "accepting raises the promise of its instance (S13)",
        "safety",
        Rules(acceptor_protocol=AcceptKeepsThePromise),
    ),
    WrongRule(
        "port-and-count",
        "the leader of one number is compared with the round of another",
        f"numbers are ordered as (round, leader) ({_PMS} 2.5)",
        "safety",
        Rules(acceptor_protocol=ComparesPortWithCount),
        museum=True,
    ),
    WrongRule(
        "forget-promises",
        "an acceptor loses its promises in a crash",
        f"an acceptor's answer is in stable storage before it leaves ({_PMS} 2.5)",
        "safety",
        Rules(acceptor=ForgetsPromises),
        museum=True,
    ),
    WrongRule(
        "forget-votes",
        "an acceptor loses its votes in a crash",
        f"an acceptor's answer is in stable storage before it leaves ({_PMS} 2.5)",
        "safety",
        Rules(acceptor=ForgetsVotes),
        museum=True,
    ),
    WrongRule(
        "answer-first",
        "an acceptor answers before it has written anything",
        f"an acceptor's answer is in stable storage before it leaves ({_PMS} 2.5)",
        "safety",
        Rules(acceptor=AnswersBeforeTheDisk),
    ),
    WrongRule(
        "old-copy",
        "a node votes with an older copy of its log",
        "a node whose log lacks records neither votes nor leads (S31)",
        "safety",
        Rules(recall=BelievesAnyCopy),
    ),
    WrongRule(
        "reuse-numbers",
        "a leader forgets which rounds it has used",
        f"no number is ever used twice ({_PMS} 2.5)",
        "safety",
        Rules(leader=ReusesNumbers),
    ),
    WrongRule(
        "compacted-is-empty",
        "an acceptor reports nothing accepted in instances that it has dropped",
        "an acceptor says which instances it has dropped (S24)",
        "safety",
        Rules(acceptor=SaysNothingAccepted),
    ),
    WrongRule(
        "no-op-at-once",
        "a gap is filled with a no-op at once, whatever was accepted there",
        f"a gap is filled by both phases ({_PMS} 3)",
        "safety",
        Rules(leader=NoOpWithoutPhaseOne),
    ),
    WrongRule(
        "apply-past-gaps",
        "instances after a gap are applied before the gap is filled",
        f"commands are executed in order, without holes ({_PMS} 3)",
        "safety",
        Rules(log=AppliesPastGaps),
    ),
    WrongRule(
        "apply-twice",
        "a command that was chosen twice takes effect twice",
        "each (client, sequence) is applied once (S09)",
        "safety",
        Rules(log=AppliesTwice),
    ),
    WrongRule(
        "highest-sequence",
        "a session remembers only the highest sequence number",
        "commands that are outstanding together may be applied in any order (S29)",
        "safety",
        Rules(log=KeepsTheHighestSequence),
    ),
    WrongRule(
        "local-read",
        "a primary answers a read from its own state",
        "a read goes through the log, like a write (S26, S28)",
        "safety",
        Rules(leader=ReadsLocally),
    ),
    WrongRule(
        "claim-at-once",
        "a leader that gave way tries again at once",
        f"duelling leaders wait for random times ({_PMS} 2.4)",
        "liveness",
        Rules(election=ClaimsAtOnce),
    ),
    WrongRule(
        "never-again",
        "an accept is sent once, and never again",
        f"messages may be lost, so they are repeated until answered ({_PMS} 2.1)",
        "liveness",
        Rules(leader=NeverSendsAgain),
        museum=True,
    ),
    WrongRule(
        "beat-unheard",
        "a primary sends heartbeats although no acceptor answers it",
        "a primary sends heartbeats only while a quorum answers it (S15)",
        "liveness",
        Rules(leader=BeatsWithoutAQuorum),
    ),
    WrongRule(
        "quorum-of-nacks",
        "a leader keeps its number until a majority has refused it",
        "one refusal is reason enough to try a higher number (S22)",
        "liveness",
        Rules(leader=WaitsForAQuorumOfNacks),
    ),
    WrongRule(
        "no-duplicates",
        "a duplicate message crashes the node",
        f"messages may be duplicated ({_PMS} 2.1)",
        "liveness",
        Rules(acceptor_protocol=DiesOfADuplicate),
        museum=True,
    ),
)

WRONG_RULES: Final[dict[str, WrongRule]] = {rule.name: rule for rule in _ALL}
"""Every wrong rule, by name."""
