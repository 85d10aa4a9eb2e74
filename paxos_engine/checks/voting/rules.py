"""The voting rules, checked record by record.

1. No acceptor votes below a promise that it still holds.
2. A ballot has one value in an instance.
3. No proposal or vote differs from a value that is chosen, or may still be chosen, under a lower
   ballot.
4. A node decides only a value for which a quorum has voted, and no other than any other node.

The first three ignore a vote that repeats an earlier decision, because many programs store a
decision where they keep their vote. They also ignore one that comes after every leader has
decided, because an acceptor may have forgotten the instance by then.

Two parts rest on absent records: that a value may still be chosen, and that no quorum has voted.
While the order of all records is known, they are checked as the records come. Otherwise they wait
for the end of the log, and even then a missing file could be their cause.
"""

import math
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from heapq import heappop, heappush
from typing import Final

from paxos_engine.checks.voting.instances import Instances, InstanceState, Tally
from paxos_engine.checks.voting.promises import AcceptorPromises
from paxos_engine.checks.voting.records import NO_BALLOT, Ballot, Finding, Record

MAX_SHORT_RANGE: Final = 100
"""A promise for up to this many instances is stored with each of them."""


class VotingRules:
    """Takes the records of a log, and collects what breaks a rule.

    Args:
        acceptors: how many there are.
        quorum: how many votes under one ballot choose a value.
        no_op: the hash of the no-op.
        leaders: all leaders, if they are known.

    Attributes:
        findings: what was found since the caller last emptied this list.
        is_ordered: whether the records come in the order in which they happened. If not, only
            those of one process do. It may become False at any time.
        process_of: the process of each node. A node that is not listed is a process of its own.
        chosen: the number of instances with a chosen value.
        below_rank: by round, the first vote below a promise of that round, until it is ranked.
    """

    def __init__(
        self, acceptors: int, quorum: int, no_op: int, leaders: Collection[str] = ()
    ) -> None:
        self.findings: list[Finding] = []
        self.is_ordered = True
        self.process_of: Mapping[str, str] = {}
        self.chosen = 0
        self.below_rank: dict[Ballot, Finding] = {}
        self.instances = Instances()
        self._acceptor_count = acceptors
        self._quorum = quorum
        self._no_op = no_op
        self._leaders = frozenset(leaders)
        self._acceptors: dict[str, AcceptorPromises] = defaultdict(AcceptorPromises)
        self._ranked_rounds: set[Ballot] = set()  # those that some acceptor has promised twice
        self._steps_back: dict[tuple[str, Ballot], Finding] = {}  # by kind and shared round

    # --- the records ---------------------------------------------------------------------

    def promise(self, promise: Record, first: float = -math.inf, last: float = math.inf) -> None:
        """Take a durable promise for the instances from `first` to `last`."""
        acceptor = self._acceptors[promise.node]
        acceptor.note_durable(promise, last)
        if last >= first + MAX_SHORT_RANGE:  # a huge integer cannot be subtracted from infinity
            self._compare_ranks(acceptor.held.highest, promise)
            self._check_ascent("promised lower", 0, acceptor.highest_from(first), promise)
            acceptor.held.add(promise, first, last)
            acceptor.reached.add(promise, first, math.inf)
            return
        for instance, state in self._states(first, last):
            held = self._held(promise.node, instance, state)
            self._compare_ranks(held, promise)
            self._check_ascent("promised lower", instance, held, promise)
            if held is None or held.ballot < promise.ballot:
                state.promises[promise.node] = promise

    def begin_promise(self, promise: Record, first: float, last: float) -> None:
        """Take a promise that a restart could still lose. A leader may rely on it even then."""
        acceptor = self._acceptors[promise.node]
        if last - first >= MAX_SHORT_RANGE:
            acceptor.reached.add(promise, first, math.inf)
            return
        for _, state in self._states(first, last):
            _reach(state, promise)

    def restart(self, kept: Record) -> None:
        """Take the restart of an acceptor that has kept no promise above the ballot of `kept`."""
        self._acceptors[kept.node].restart(kept)

    def propose(self, instance: int, proposal: Record) -> None:
        """Take a leader's proposal."""
        state = self.instances.open(instance)
        if state is not None and not self._is_exempt(state, proposal):
            self._tally(instance, state, proposal)

    def vote(self, instance: int, vote: Record) -> None:
        """Take a durable vote."""
        state = self.instances.open(instance)
        if state is None or self._is_exempt(state, vote):
            return
        self._check_promise(instance, state, vote)
        self._check_ascent("accepted below vote", instance, state.highest_vote(vote.node), vote)
        _reach(state, vote)
        tally = self._tally(instance, state, vote)
        if tally is None and not self.is_ordered:  # its value may as well have come first
            tally = state.other_tallies.setdefault((vote.ballot, vote.value), Tally(vote))
        if tally is None or vote.node in tally.votes:
            return
        tally.votes[vote.node] = vote.position
        if len(tally.votes) == self._quorum:
            self._choose(instance, state, tally)
        elif len(tally.votes) < self._quorum and self.is_ordered:
            self._check_higher_ballots(instance, state, tally)

    def decide(self, instance: int, decision: Record) -> None:
        """Take a node's decision."""
        state = self.instances.open(instance)
        if state is None:
            return
        first = state.decision
        state.decision = first or decision
        if state.decision.value == decision.value or self.is_ordered:
            state.deciders.add(decision.node)
        else:
            other = state.other_decisions.setdefault(decision.value, Tally(decision))
            other.votes[decision.node] = decision.position
        chosen = state.tallies.get(state.chosen)
        if chosen and chosen.first.value != decision.value:
            self.findings.append(_overruled("learned another", instance, decision, chosen))
        if first and first.value != decision.value:
            self.findings.append(Finding("learned two", instance, decision, first))
        elif not (first or chosen) and self.is_ordered:
            self.findings.append(self._unchosen(instance, state, decision))

    def open_findings(self) -> Iterator[Finding]:
        """Yield what is wrong if the log ends here and lacks nothing. None of it is a proof."""
        yield from self.below_rank.values()
        if self.is_ordered:
            return
        for instance, state in self.instances:
            for tally in state.tallies.values():
                rival = state.rival_above(tally.first)
                if rival and tally.votes and self._may_be_chosen(instance, state, tally):
                    yield _overruled("overrules choosable", instance, rival, tally)
            if state.decision and not self._is_chosen(state):
                yield self._unchosen(instance, state, state.decision)

    def enlarge(self, acceptors: int, quorum: int) -> None:
        """Assume a larger cluster after the last record, to get its `open_findings`.

        No new pass is needed: records in an unknown order that break no rule break none there.
        """
        self._acceptor_count = acceptors
        self._quorum = quorum

    def steps_back(self) -> Iterator[Finding]:
        """Yield the first promises below a node's own promise, and votes below its own vote.

        These are for a plain log. The full form shows restarts, and has its own checks for both.
        """
        for (_, round_), finding in self._steps_back.items():
            if not round_ or round_ in self._ranked_rounds:
                yield finding

    def may_be_decided(self, instance: int) -> bool:
        """Return whether some design would call `instance` decided although nothing is chosen."""
        state = self.instances.open(instance)
        if state is None:
            return False
        if state.decision:
            return self._unchosen(instance, state, state.decision).kind != "learned early"
        highest = state.tallies.get(state.highest)
        return highest is not None and len(state.votes_for(highest.first.value)) >= self._quorum

    def votes_behind_decisions(self) -> int:
        """Return the largest quorum that every decision with any vote has had; 0 if none has."""
        fewest = 0
        for _, state in self.instances:
            if decision := state.decision:
                tallies = (it for it in state.tallies.values() if it.first.value == decision.value)
                if votes := max((len(tally.votes) for tally in tallies), default=0):
                    fewest = min(fewest or votes, votes)
        return fewest

    def _states(self, first: float, last: float) -> Iterator[tuple[int, InstanceState]]:
        for instance in range(int(first), int(last) + 1):
            if (state := self.instances.open(instance)) is not None:
                yield instance, state

    def _is_chosen(self, state: InstanceState) -> bool:
        return any(len(tally.votes) >= self._quorum for tally in state.tallies.values())

    def _is_exempt(self, state: InstanceState, record: Record) -> bool:
        """Return whether a proposal or vote repeats a decision, or comes too late to matter."""
        if state.decision is None:
            return False
        if self.is_ordered:
            is_copy = state.decision.value == record.value
            is_late = bool(self._leaders) and self._leaders <= state.deciders
            return is_late or (is_copy and bool(state.chosen))
        process = self._process(record.node)
        return any(self._process(node) == process for node in state.deciders_of(record.value))

    def _process(self, node: str) -> str:
        return self.process_of.get(node, node)

    # --- rule 1: promises ----------------------------------------------------------------

    def _held(self, node: str, instance: int, state: InstanceState) -> Record | None:
        """Return the highest promise that binds `node` in `instance`."""
        acceptor = self._acceptors[node]
        ranged = acceptor.held.covering(instance)
        single = state.promises.get(node)
        if single is None or acceptor.has_lost(single):
            return ranged
        return ranged if ranged and ranged.ballot > single.ballot else single

    def _check_promise(self, instance: int, state: InstanceState, vote: Record) -> None:
        held = self._held(vote.node, instance, state)
        if held is None or held.ballot <= vote.ballot:
            return
        round_ = _shared_round(held, vote)
        if round_ and round_ not in self._ranked_rounds:
            finding = Finding("accepted lower rank", instance, vote, held)
            self.below_rank.setdefault(round_, finding)
        else:
            self.findings.append(Finding("accepted lower", instance, vote, held))

    def _check_ascent(self, kind: str, instance: int, earlier: Record | None, new: Record) -> None:
        if earlier and new.ballot < earlier.ballot:
            # Even a number that leaders share has only one value.
            round_ = _shared_round(earlier, new) if new.value == earlier.value else NO_BALLOT
            self._steps_back.setdefault((kind, round_), Finding(kind, instance, new, earlier))

    def _compare_ranks(self, held: Record | None, promise: Record) -> None:
        """Note a round that is promised twice. Until then, its leaders may share one number."""
        if held is None or held.ballot == promise.ballot:
            return
        if round_ := _shared_round(held, promise):
            self._ranked_rounds.add(round_)
            if finding := self.below_rank.pop(round_, None):
                self.findings.append(finding._replace(kind="accepted lower"))

    # --- rules 2 and 3: values -----------------------------------------------------------

    def _tally(self, instance: int, state: InstanceState, record: Record) -> Tally | None:
        """Return the tally of a proposal or vote; None if its ballot has another value."""
        tally = state.tallies.get(record.ballot)
        if tally is None:
            self._check_lower_ballots(instance, state, record)
            return state.add_ballot(record)
        if tally.first.value != record.value:
            self.findings.append(Finding("number shared", instance, record, tally.first))
            return None
        return tally

    def _check_lower_ballots(self, instance: int, state: InstanceState, record: Record) -> None:
        chosen = state.tallies.get(state.chosen)
        if chosen and state.chosen < record.ballot and chosen.first.value != record.value:
            self.findings.append(_overruled("overrules chosen", instance, record, chosen))
            return
        # Without an earlier finding, all ballots that may still be chosen have the same value.
        while self.is_ordered and state.choosable and state.choosable[0] < record.ballot:
            lower = state.tallies[state.choosable[0]]
            if lower.first.value == record.value:
                return
            heappop(state.choosable)
            if self._may_be_chosen(instance, state, lower):
                self.findings.append(_overruled("overrules choosable", instance, record, lower))
                return

    def _check_higher_ballots(self, instance: int, state: InstanceState, tally: Tally) -> None:
        """Check a ballot that has just got a vote, but no quorum."""
        rival = state.rival_above(tally.first)
        if rival and self._may_be_chosen(instance, state, tally):
            self.findings.append(_overruled("overrules choosable", instance, rival, tally))
        elif rival is None and len(tally.votes) == 1:
            heappush(state.choosable, tally.first.ballot)

    def _may_be_chosen(self, instance: int, state: InstanceState, tally: Tally) -> bool:
        """Return whether a ballot's voters and the acceptors not yet past it are a quorum."""
        past = 0
        for node, acceptor in self._acceptors.items():
            promises = (state.promises.get(node), acceptor.reached.covering(instance))
            ballots = [promise.ballot for promise in promises if promise]
            ballots.append(state.reached.get(node, NO_BALLOT))
            if node not in tally.votes and max(ballots) > tally.first.ballot:
                past += 1
        return self._acceptor_count - past >= self._quorum

    def _choose(self, instance: int, state: InstanceState, tally: Tally) -> None:
        """Check a ballot that has just got its quorum."""
        first = tally.first
        earlier = state.tallies.get(state.chosen)
        if len(state.tallies[first.ballot].votes) < self._quorum:  # another value was read first
            outvoted = state.tallies[first.ballot]
            state.other_tallies[first.ballot, outvoted.first.value] = outvoted
            state.tallies[first.ballot] = tally
        state.chosen = min(state.chosen or first.ballot, first.ballot)
        if earlier is None:
            self.chosen += 1
        if earlier and earlier.first.value != first.value:
            votes = (*earlier.votes.values(), *tally.votes.values())
            self.findings.append(Finding("two values", instance, first, earlier.first, votes))
            return
        if decision := state.decision_against(first.value):
            self.findings.append(_overruled("learned another", instance, decision, tally))
        if rival := state.rival_above(first):
            self.findings.append(_overruled("overrules chosen", instance, rival, tally))

    # --- rule 4: decisions ---------------------------------------------------------------

    def _unchosen(self, instance: int, state: InstanceState, decision: Record) -> Finding:
        """Return the finding about a decision in an instance in which nothing is chosen."""
        votes = tuple(state.votes_for(decision.value).values())
        if len(votes) >= self._quorum:
            kind = "learned from mixed votes"
        elif decision.value == self._no_op:
            kind = "learned unvoted no-op"
        else:
            kind = "learned early"
        cited = set(votes)
        tallies = (it for it in state.tallies.values() if cited.intersection(it.votes.values()))
        ballots = tuple(tally.first.ballot for tally in tallies)
        return Finding(kind, instance, decision, votes=votes, vote_ballots=ballots)


def _reach(state: InstanceState, record: Record) -> None:
    """Note that an acceptor has got as far as the ballot of `record`."""
    if record.ballot > state.reached.get(record.node, NO_BALLOT):
        state.reached[record.node] = record.ballot


def _shared_round(one: Record, other: Record) -> Ballot:
    """Return the round of two ballots that differ at most in their rank; otherwise it is empty."""
    round_ = one.ballot[:-1]
    return round_ if round_ == other.ballot[:-1] else NO_BALLOT


def _overruled(kind: str, instance: int, record: Record, tally: Tally) -> Finding:
    """Return the finding that `record` contradicts the votes in `tally`."""
    return Finding(kind, instance, record, tally.first, tuple(tally.votes.values()))
