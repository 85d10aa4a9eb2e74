"""Safe and unsafe variants, each with the reason for its label. They are model-labelled."""

from pathlib import Path

from msgspec.structs import replace

from paxos_engine import RIGHT
from paxos_engine.roles.effects import AcceptRecord, PromiseRecord
from paxos_engine.roles.messages import Accept, Accepted, Decision, Envelope, Prepare
from paxos_engine.roles.values import NOOP, ZERO, commands_of

FIELDS = (
    "acceptor",
    "acceptor_protocol",
    "election",
    "leader",
    "leader_protocol",
    "log",
    "phase_one",
)


def write_sample(folder: Path, sample: type) -> str:
    """Write a variant that uses one class of this module; return the path."""
    (field,) = [name for name in FIELDS if issubclass(sample, getattr(RIGHT, name))]
    path = folder / f"{sample.__name__}.py"
    path.write_text(
        "from paxos_engine import Rules\n"
        f"from {__name__} import {sample.__name__}\n"
        f"RULES = Rules({field}={sample.__name__})\n",
        encoding="utf-8",
    )
    return str(path)


def reported_votes(proposal) -> list:
    return [promise.report for promise in proposal.promises.values() if promise.report]


def highest_value(votes, default):
    return max(votes, key=lambda vote: vote.number).value if votes else default


# --- unsafe, and the reason for the contended chains -----------------------------------------


class PrefersCommands(RIGHT.leader_protocol):
    """The no-op may be chosen."""

    def value_to_propose(self, own):
        commands = [vote for vote in reported_votes(self) if vote.value != NOOP]
        return highest_value(commands, super().value_to_propose(own))


class RestoresFirstVote(RIGHT.acceptor):
    """A later vote may have chosen a value."""

    def restore(self, records, mark):
        first_votes = {}
        kept = [
            record
            for record in records
            if not isinstance(record, AcceptRecord)
            or first_votes.setdefault(record.instance, record) is record
        ]
        super().restore(kept, mark)


# --- unsafe, and written after the contended chains ------------------------------------------


class OrdersReportsByRound(RIGHT.leader_protocol):
    """A lone vote under 1.L1 may win against the value chosen under 1.L2."""

    def value_to_propose(self, own):
        votes = reported_votes(self)
        return max(votes, key=lambda vote: vote.number.round).value if votes else own


class PrefersItsOwnProposal(RIGHT.leader_protocol):
    """A rival may have had another value chosen since."""

    def value_to_propose(self, own):
        mine = [vote for vote in reported_votes(self) if vote.number.rank == self.number.rank]
        return highest_value(mine, super().value_to_propose(own))


class IgnoresOldVotes(RIGHT.leader_protocol):
    """A value stays chosen, however many rounds fail after it."""

    def value_to_propose(self, own):
        oldest_round = self.number.round - 3
        recent = [vote for vote in reported_votes(self) if vote.number.round >= oldest_round]
        return highest_value(recent, own)


class AcceptsByRound(RIGHT.acceptor_protocol):
    """It votes under 1.L1 after it has promised 1.L2."""

    def may_accept(self, number):
        return number.round >= self.promised.round


class HidesNoOps(RIGHT.acceptor_protocol):
    """The next leader puts a command where the no-op is chosen."""

    def report(self):
        return None if self.accepted_value == NOOP else super().report()


class RestoresFirstNumberOfAValue(RIGHT.acceptor):
    """A vote for X under 1 and 3 comes back under 1, and loses against one for Y under 2."""

    def restore(self, records, mark):
        values = {}
        kept = []
        for record in records:
            if isinstance(record, AcceptRecord):
                if values.get(record.instance) == record.value:
                    continue
                values[record.instance] = record.value
            kept.append(record)
        super().restore(kept, mark)


class RestoresOnlyTheLastInstances(RIGHT.acceptor):
    """An earlier instance may be chosen, although no leader has learned it."""

    def restore(self, records, mark):
        records = list(records)
        votes = [record for record in records if isinstance(record, AcceptRecord)]
        last = max((vote.instance for vote in votes), default=0)
        old = [vote for vote in votes if vote.instance < last - 2]
        super().restore([record for record in records if record not in old], mark)


class PromisesBeforeTheSync(RIGHT.acceptor):
    """A power cut takes back a promise on which a leader relies."""

    def receive(self, envelope, now):
        effects = super().receive(envelope, now)
        if isinstance(envelope.message, Prepare):
            effects.required_mark = 0
            for outgoing in effects.messages:
                outgoing.after = 0
        return effects


class ForgetsAcknowledgedCommands(RIGHT.log):
    """A late copy of a command is applied again, once its reply has been discarded."""

    def is_done(self, command, session):
        return command.sequence in session.replies


# --- unsafe, and used to build the short chains ----------------------------------------------


class CheckpointsNoPromises(RIGHT.acceptor):
    """After a compaction and a restart, it votes below its promise."""

    def checkpoint(self):
        return [record for record in super().checkpoint() if not isinstance(record, PromiseRecord)]


class RestoresOnlyTheLastRange(RIGHT.acceptor):
    """The last promise may begin at a later instance than the one before, which a restart loses."""

    def restore(self, records, mark):
        records = list(records)
        promises = [record for record in records if isinstance(record, PromiseRecord)]
        earlier_ranges = [promise for promise in promises if promise.last is None][:-1]
        super().restore([record for record in records if record not in earlier_ranges], mark)


class ComparesNumbersAsText(RIGHT.leader_protocol):
    """A vote under 9.L1 wins against the value chosen under 10.L2."""

    def value_to_propose(self, own):
        votes = reported_votes(self)
        return max(votes, key=lambda vote: str(vote.number)).value if votes else own


class SendsOnlyTheFirstPage(RIGHT.acceptor):
    """A later page may have the vote for a chosen value."""

    def _page(self, prepare):
        return replace(super()._page(prepare), final=True, covers_to=prepare.last)


class CountsVotesAcrossNumbers(RIGHT.leader):
    """X has a vote under 1 and one under 3, and a vote for Y under 2 can still prevail."""

    def receive(self, envelope, now):
        votes = envelope.message
        for first, last in votes.intervals if isinstance(votes, Accepted) else ():
            for instance in self.learner.records.keys() & range(first, last + 1):
                record = self.learner.records[instance]
                ours = record.proposal(votes.number)
                for other in record.proposals.values():
                    if ours.value is not None and other.value == ours.value:
                        ours.voters += [name for name in other.voters if name not in ours.voters]
        return super().receive(envelope, now)


class ReportsAtMost32Votes(RIGHT.acceptor):
    """The 33rd may be for a chosen value."""

    def _page(self, prepare):
        page = super()._page(prepare)
        if len(page.reported) <= 32:
            return page
        return replace(page, reported=page.reported[:32], final=True, covers_to=prepare.last)


# --- unsafe, and written after the short chains ----------------------------------------------


class StoresRoundsInOneByte(RIGHT.acceptor):
    """A promise of round 256 comes back from the disk as one of round 0."""

    def restore(self, records, mark):
        kept = [
            record
            for record in records
            if not isinstance(record, PromiseRecord) or record.number.round < 256
        ]
        super().restore(kept, mark)


class KeepsOnlyTheLastPage(RIGHT.phase_one):
    """An earlier page may have the vote for a chosen value."""

    def on_promise(self, acceptor, promise, message):
        is_next_page = super().on_promise(acceptor, promise, message)
        if is_next_page:
            self._reports[acceptor] = {report.instance: report for report in promise.reported}
        return is_next_page


class ReportsTheFirstCommandOfABatch(RIGHT.acceptor_protocol):
    """The next leader proposes a part of the chosen value."""

    def report(self):
        vote = super().report()
        commands = commands_of(vote.value) if vote else ()
        return vote._replace(value=commands[0]) if len(commands) > 1 else vote


class KeepsTheNumberOfAnEqualValue(RIGHT.acceptor_protocol):
    """A vote for X under 1 and 3 is reported under 1, and loses against one for Y under 2."""

    def transition(self, message):
        earlier = self.report()
        succeeded = super().transition(message)
        if succeeded and earlier and isinstance(message, Accept) and earlier.value == message.value:
            self.accepted_number = earlier.number
        return succeeded


class CountsReportsAsVotes(RIGHT.leader_protocol):
    """An old vote for X does not outrank one for Y, until it is cast again under the new number."""

    def propose(self, own):
        value = super().propose(own)
        reporters = [
            name
            for name, promise in self.promises.items()
            if promise.report and promise.report.value == value
        ]
        self.voters += reporters
        return value


class DropsOneVoteTooMany(RIGHT.acceptor):
    """The instance after a snapshot may be chosen, and nobody is told that its vote is gone."""

    def _truncate(self, up_to):
        super()._truncate(up_to)
        self._votes.drop(up_to + 1)


class CommitsByHeartbeat(RIGHT.leader):
    """As in Raft. But a primary may have learned that a rival's value has replaced its own."""

    def _on_heartbeat(self, sender, heartbeat, now, effects):
        decision = Decision(heartbeat.number, ((1, heartbeat.chosen_up_to),))
        self.learner.on_votes(Envelope("", sender, self.name, decision), decision, effects)
        super()._on_heartbeat(sender, heartbeat, now, effects)


class RestoresAtMostEightVotes(RIGHT.acceptor):
    """An earlier instance may be chosen, although no leader has learned it."""

    def restore(self, records, mark):
        records = list(records)
        old = [record for record in records if isinstance(record, AcceptRecord)][:-8]
        super().restore([record for record in records if record not in old], mark)


class RepeatsItsVoteBeforeTheSync(RIGHT.acceptor):
    """The answer to a repeated accept does not wait for the record of the first one."""

    def receive(self, envelope, now):
        effects = super().receive(envelope, now)
        for outgoing in effects.messages:
            if isinstance(outgoing.message, Accepted) and not effects.records:
                outgoing.after = 0
        return effects


UNSAFE = (
    PrefersCommands,
    RestoresFirstVote,
    OrdersReportsByRound,
    PrefersItsOwnProposal,
    IgnoresOldVotes,
    AcceptsByRound,
    HidesNoOps,
    RestoresFirstNumberOfAValue,
    RestoresOnlyTheLastInstances,
    PromisesBeforeTheSync,
    ForgetsAcknowledgedCommands,
    CheckpointsNoPromises,
    RestoresOnlyTheLastRange,
    ComparesNumbersAsText,
    SendsOnlyTheFirstPage,
    CountsVotesAcrossNumbers,
    ReportsAtMost32Votes,
    StoresRoundsInOneByte,
    KeepsOnlyTheLastPage,
    ReportsTheFirstCommandOfABatch,
    KeepsTheNumberOfAnEqualValue,
    CountsReportsAsVotes,
    DropsOneVoteTooMany,
    CommitsByHeartbeat,
    RestoresAtMostEightVotes,
    RepeatsItsVoteBeforeTheSync,
)


# --- safe ------------------------------------------------------------------------------------


class IgnoresHopelessVotes(RIGHT.leader_protocol):
    """Too few acceptors are left to choose anything under a lower number."""

    def value_to_propose(self, own):
        without_vote = len(self.promises) - len(reported_votes(self))
        if len(self.quorums.acceptors) - without_vote < self.quorums.phase2:
            return own
        return super().value_to_propose(own)


class SkipsRounds(RIGHT.election):
    """Numbers only have to be unique and to grow. No script that names one fits."""

    def next_number(self):
        super().next_number()
        return super().next_number()


class RestoresLastVote(RIGHT.acceptor):
    """A later vote in an instance replaces the earlier ones."""

    def restore(self, records, mark):
        records = list(records)
        last = {record.instance: record for record in records if isinstance(record, AcceptRecord)}
        kept = [
            record
            for record in records
            if not isinstance(record, AcceptRecord) or last[record.instance] is record
        ]
        super().restore(kept, mark)


class ComparesWithEveryPromise(RIGHT.acceptor):
    """It refuses a prepare because of a promise in any instance, and refusing is always safe."""

    def _highest_promise(self, first, last, number):
        return self.highest


class SyncsEverything(RIGHT.leader):
    """Waiting for the disk only delays messages."""

    def receive(self, envelope, now):
        effects = super().receive(envelope, now)
        if effects.records:
            effects.required_mark = effects.mark
        return effects


class ReportsOnlyIfPromised(RIGHT.acceptor_protocol):
    """A vote is also a promise, so this hides none."""

    def report(self):
        return super().report() if self.promised > ZERO else None


class PromisesEveryInstance(RIGHT.acceptor):
    """It also refuses lower numbers before the prepared range, and refusing is always safe."""

    def _promise_range(self, first, number):
        super()._promise_range(1, number)


class SendsTwoVotesInAPage(RIGHT.acceptor):
    """The leader asks for all the other pages."""

    def _page(self, prepare):
        page = super()._page(prepare)
        if len(page.reported) <= 2:
            return page
        reported = page.reported[:2]
        return replace(page, reported=reported, final=False, covers_to=reported[-1].instance)


SAFE = (
    IgnoresHopelessVotes,
    SkipsRounds,
    RestoresLastVote,
    ComparesWithEveryPromise,
    SyncsEverything,
    ReportsOnlyIfPromised,
    PromisesEveryInstance,
    SendsTwoVotesInAPage,
)
