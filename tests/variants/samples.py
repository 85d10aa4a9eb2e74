"""Safe and unsafe variants, each with the reason for its label. They are model-labelled."""

from __future__ import annotations

from pathlib import Path

from paxos_engine import RIGHT
from paxos_engine.roles.effects import AcceptRecord, PromiseRecord
from paxos_engine.roles.messages import Prepare
from paxos_engine.roles.values import NOOP, ZERO

FIELDS = ("acceptor", "acceptor_protocol", "election", "leader", "leader_protocol", "log")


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


# --- unsafe, and written after the search ----------------------------------------------------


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


class CheckpointsNoPromises(RIGHT.acceptor):
    """After a compaction and a restart, it votes below its promise."""

    def checkpoint(self):
        return [record for record in super().checkpoint() if not isinstance(record, PromiseRecord)]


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


HELD_OUT = (
    OrdersReportsByRound,
    PrefersItsOwnProposal,
    IgnoresOldVotes,
    AcceptsByRound,
    HidesNoOps,
    RestoresFirstNumberOfAValue,
    RestoresOnlyTheLastInstances,
    CheckpointsNoPromises,
    PromisesBeforeTheSync,
    ForgetsAcknowledgedCommands,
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


SAFE = (
    IgnoresHopelessVotes,
    SkipsRounds,
    RestoresLastVote,
    ComparesWithEveryPromise,
    SyncsEverything,
    ReportsOnlyIfPromised,
)
