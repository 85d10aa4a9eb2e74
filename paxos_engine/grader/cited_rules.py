"""The rules that a report cites as what a correct Paxos does."""

from enum import StrEnum

from paxos_engine.grader.alone.rules import Rule


class CodeRule(StrEnum):
    """What a node's code has to do in order to keep the rules of the proof."""

    VOTE_PROMISES = "accepting a number promises it"
    VOTES_AGAIN = "an acceptor may vote again under a higher number, also for another value"
    REPORTS_HIGHEST = "a promise reports the vote with the highest number"
    TAKES_HIGHEST = "the reported value with the highest number is proposed"
    MAJORITY_PROMISES = "a majority promises a number before a value is proposed under it"
    MAJORITY_VOTES = "a majority accepts a value under one number before it is learned"
    COUNTS_ONCE = "each acceptor counts once"
    COUNTS_BY_NUMBER = "an answer counts only for its own number"
    SAVES_PROMISE = "a promise survives a crash"
    SAVES_VOTE = "a vote survives a crash"
    SAVES_NUMBER = "a number is not used again after a crash"
    SAVES_PROPOSAL = "a number has only one value, even after a crash"


class LogRule(StrEnum):
    """The rules that only a report about a log cites."""

    ONE_COMMAND = "a leader proposes one command for a number and a slot"
    ALLOWED_COMMAND = "a leader proposes for a slot only what a majority of promises allows"
    REQUESTED_COMMAND = "a leader proposes only a requested or reported command, or the no-op"
    APPLIES_CHOSEN = "a leader applies only what a majority has voted for in one slot"
    OWN_NUMBERS = "leaders share no number"
    FREE_SLOT = "a new command gets a slot that no promise reports and no proposal uses"
    IN_ORDER = "a leader applies the slots in their order, and waits at an open one"
    SKIPS_NO_OPS = "a leader skips no-ops"
    APPLIES_ONCE = "a leader applies a command once, even if it is in several slots"
    APPLIES_ALL = "a leader applies every chosen command, and passes over no-ops and repeats"
    PROPOSES = "a leader proposes what it has not applied"
    FINISHES = "a new leader proposes each unfinished slot again, and the no-op for a gap"
    OUTBIDS = "a leader that is refused tries again with a higher number"
    VOTES = "an acceptor votes unless it has promised a higher number"


type CitedRule = Rule | CodeRule | LogRule
