"""The table of deliberately wrong protocol rules, which are used only on request.

Each rule is a subclass that overrides one method, in the module of its topic. Recordings contain
the class names, so these must not change. Scenarios and the explorer run a wrong rule to show the
failure that the right one prevents. Robinson's toy Paxos had several of them ("Museum 2009").
"""

from dataclasses import dataclass
from typing import Final

from paxos_engine.roles.assembly.config import Rules
from paxos_engine.roles.assembly.rule_set import RIGHT_RULES, RuleSet
from paxos_engine.scenarios.wrong_rules import (
    clients,
    durability,
    gaps,
    new_disks,
    progress,
    promises,
    quorums,
    value_choice,
)


@dataclass(frozen=True, slots=True)
class WrongRule:
    """A wrong rule's implementation, and its description for the user.

    Args:
        name: the name used on the command line and in scenario files.
        wrong: a short description of the wrong rule.
        right: the correct rule that it replaces, with its source.
        breaks: "safety" or "liveness".
        rules: the classes that implement the roles under this rule.
        needs_new_disks: whether it shows only in runs in which a disk is replaced.
        counts_repeated_votes: whether a leader's count of votes includes their copies.
    """

    name: str
    wrong: str
    right: str
    breaks: str
    rules: Rules
    needs_new_disks: bool = False
    counts_repeated_votes: bool = False


_PMS: Final = "Paxos Made Simple"

_HIGHEST: Final = f"the value of the highest-numbered report (P2c, {_PMS} 2.2)"

_ALL: Final = (
    WrongRule(
        "last-reply",
        "the value comes from the promise that completes the quorum",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=value_choice.LastReplyOnly),
    ),
    WrongRule(
        "first-reply",
        "the value comes from the first promise that reports one",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=value_choice.FirstReport),
    ),
    WrongRule(
        "most-common",
        "the value that most acceptors report is proposed",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=value_choice.MostCommonReport),
    ),
    WrongRule(
        "majority-reports",
        "a value that only a minority reports is ignored",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=value_choice.OnlyMajorityReports),
    ),
    WrongRule(
        "own-value",
        "a leader proposes its own value, whatever was reported",
        _HIGHEST,
        "safety",
        Rules(leader_protocol=value_choice.AlwaysOwnValue),
    ),
    WrongRule(
        "count-messages",
        "messages are counted instead of acceptors",
        f"a quorum is a set of distinct acceptors ({_PMS} 2.2)",
        "safety",
        Rules(leader_protocol=quorums.CountsMessages),
        counts_repeated_votes=True,
    ),
    WrongRule(
        "small-quorum",
        "one acceptor fewer than a majority is enough",
        f"any two quorums share an acceptor ({_PMS} 2.2)",
        "safety",
        Rules(leader_protocol=quorums.SmallQuorum),
    ),
    WrongRule(
        "half-is-enough",
        "half of the acceptors make a quorum of either phase",
        "each quorum of phase 1 shares an acceptor with each of phase 2 (Flexible Paxos 3)",
        "safety",
        Rules(leader=quorums.HalfIsEnough),
    ),
    WrongRule(
        "report-promised",
        "an acceptor hides its vote once it has promised a higher number",
        f"a promise reports the highest-numbered proposal accepted ({_PMS} 2.2)",
        "safety",
        Rules(acceptor_protocol=promises.ReportsPromised),
    ),
    WrongRule(
        "accept-below",
        "an acceptor accepts lower numbers than it has promised",
        f"an acceptor accepts no number below its promise (P1a, {_PMS} 2.2)",
        "safety",
        Rules(acceptor_protocol=promises.AcceptsBelowPromise),
    ),
    WrongRule(
        "accept-no-promise",
        "accepting a number does not promise it",
        "accepting raises the promise of its instance (S13)",
        "safety",
        Rules(acceptor_protocol=promises.AcceptKeepsThePromise),
    ),
    WrongRule(
        "port-and-count",
        "the leader of one number is compared with the round of another",
        f"numbers are ordered as (round, leader) ({_PMS} 2.5)",
        "safety",
        Rules(acceptor_protocol=promises.ComparesPortWithCount),
    ),
    WrongRule(
        "forget-promises",
        "an acceptor loses its promises in a crash",
        f"an acceptor's answer is in stable storage before it leaves ({_PMS} 2.5)",
        "safety",
        Rules(acceptor=durability.ForgetsPromises),
    ),
    WrongRule(
        "forget-votes",
        "an acceptor loses its votes in a crash",
        f"an acceptor's answer is in stable storage before it leaves ({_PMS} 2.5)",
        "safety",
        Rules(acceptor=durability.ForgetsVotes),
    ),
    WrongRule(
        "answer-first",
        "an acceptor answers before it has written anything",
        f"an acceptor's answer is in stable storage before it leaves ({_PMS} 2.5)",
        "safety",
        Rules(acceptor=durability.AnswersBeforeTheDisk),
    ),
    WrongRule(
        "old-copy",
        "a node votes with an older copy of its log",
        "a node whose log lacks records neither votes nor leads (S31)",
        "safety",
        Rules(recall=durability.BelievesAnyCopy),
    ),
    WrongRule(
        "reuse-numbers",
        "a leader forgets which rounds it has used",
        f"no number is ever used twice ({_PMS} 2.5)",
        "safety",
        Rules(leader=durability.ReusesNumbers),
    ),
    WrongRule(
        "compacted-is-empty",
        "an acceptor reports nothing accepted in instances that it has dropped",
        "an acceptor says which instances it has dropped (S24)",
        "safety",
        Rules(acceptor=promises.SaysNothingAccepted),
    ),
    WrongRule(
        "no-op-at-once",
        "a gap is filled with a no-op at once, whatever was accepted there",
        f"a gap is filled by both phases ({_PMS} 3)",
        "safety",
        Rules(leader=gaps.NoOpWithoutPhaseOne),
    ),
    WrongRule(
        "apply-past-gaps",
        "instances after a gap are applied before the gap is filled",
        f"commands are executed in order, without holes ({_PMS} 3)",
        "safety",
        Rules(log=gaps.AppliesPastGaps),
    ),
    WrongRule(
        "apply-twice",
        "a command that was chosen twice takes effect twice",
        "each (client, sequence) is applied once (S09)",
        "safety",
        Rules(log=clients.AppliesTwice),
    ),
    WrongRule(
        "highest-sequence",
        "a session remembers only the highest sequence number",
        "independent commands that are outstanding together may be applied in any order (S29)",
        "safety",
        Rules(log=clients.KeepsTheHighestSequence),
    ),
    WrongRule(
        "apply-early",
        "a command of an ordered session is applied although an earlier one is missing",
        "a command that is chosen too early has no effect, and is proposed again (S32)",
        "safety",
        Rules(log=clients.AppliesEarly),
    ),
    WrongRule(
        "local-read",
        "a primary answers a read from its own state",
        "a read goes through the log, like a write (S26, S28)",
        "safety",
        Rules(leader=clients.ReadsLocally),
    ),
    WrongRule(
        "lease-read",
        "a primary answers a read from its own state while its lease lasts",
        "a read goes through the log, so no clock has to be right (S27)",
        "safety",
        Rules(leader=clients.ReadsUnderALease),
    ),
    WrongRule(
        "count-old-promise",
        "a promise still counts after its disk was replaced",
        "a leader drops a promise if another shows a newer disk of its acceptor (S25)",
        "safety",
        Rules(phase_one=new_disks.CountsOldPromises),
        needs_new_disks=True,
    ),
    WrongRule(
        "admit-at-once",
        "a new disk is admitted without a phase 1",
        "a phase 1 finds or stops the votes of the old disk (S25b)",
        "safety",
        Rules(leader=new_disks.AdmitsAtOnce),
        needs_new_disks=True,
    ),
    WrongRule(
        "no-floor",
        "a new disk reports nothing accepted where the old one may have voted",
        "a new disk treats every instance up to the floor as compacted (S25c)",
        "safety",
        Rules(acceptor=new_disks.IgnoresTheFloor),
        needs_new_disks=True,
    ),
    WrongRule(
        "claim-at-once",
        "a leader that gave way tries again at once",
        f"duelling leaders wait for random times ({_PMS} 2.4)",
        "liveness",
        Rules(election=progress.ClaimsAtOnce),
    ),
    WrongRule(
        "never-again",
        "an accept is sent once, and never again",
        f"messages may be lost, so they are repeated until answered ({_PMS} 2.1)",
        "liveness",
        Rules(leader=progress.NeverSendsAgain),
    ),
    WrongRule(
        "beat-unheard",
        "a primary sends heartbeats although no acceptor answers it",
        "a primary sends heartbeats only while a quorum answers it (S15)",
        "liveness",
        Rules(leader=progress.BeatsWithoutAQuorum),
    ),
    WrongRule(
        "quorum-of-nacks",
        "a leader keeps its number until a majority has refused it",
        "one nack is reason enough to try a higher number (S22)",
        "liveness",
        Rules(leader=progress.WaitsForAQuorumOfNacks),
    ),
    WrongRule(
        "no-duplicates",
        "a duplicate message crashes the node",
        f"messages may be duplicated ({_PMS} 2.1)",
        "liveness",
        Rules(acceptor_protocol=progress.DiesOfADuplicate),
    ),
)

WRONG_RULES: Final[dict[str, WrongRule]] = {rule.name: rule for rule in _ALL}
"""Every wrong rule, by name."""


def rule_sets(code: RuleSet | None = None) -> dict[str, RuleSet]:
    """Return all that a run can be played under, by name; `code` is the user's own Paxos."""
    wrong = (RuleSet(rule.name, rule.wrong, rule.rules) for rule in WRONG_RULES.values())
    return {
        rule_set.name: rule_set for rule_set in (RIGHT_RULES, *wrong, code) if rule_set is not None
    }
