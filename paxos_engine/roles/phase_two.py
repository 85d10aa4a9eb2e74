"""A primary's phase 2: which value it proposes in which instance."""

from paxos_engine.roles.assembly.parameters import Parameters
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import GapFound, Prepared, Proposed
from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol, PromiseReceived, ProposalState
from paxos_engine.roles.leading.gaps import OpenGap, gap_filled_event
from paxos_engine.roles.leading.heartbeat import HeartbeatTracker
from paxos_engine.roles.leading.proposer import Proposals, send_proposal
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.messages import Envelope, Promise
from paxos_engine.roles.phase_one import PhaseOne
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, ZERO, ProposalNumber


class PhaseTwo:
    """Proposes again in the instances that phase 1 left open, and then the queued commands."""

    def __init__(
        self,
        quorums: Quorums,
        config: Parameters,
        learner: Learner,
        proposals: Proposals,
        heartbeats: HeartbeatTracker,
    ) -> None:
        self._quorums = quorums
        self._pipeline = config.pipeline
        self._classic = config.mode == "classic"
        self._thrifty = config.thrifty
        self._learner = learner
        self._log = learner.log
        self._proposals = proposals
        self._heartbeats = heartbeats
        self.promises = PhaseOne(ZERO, 1, quorums, "")  # the last completed phase 1
        self._round_mark = 0  # the mark of its `RoundRecord`
        # The instances that it left open, and that are still to be proposed.
        self.recover_next = 1
        self.recover_last = 0
        self.next_instance = 1  # for a new command
        self._filling: dict[int, OpenGap] = {}  # only for events

    def begin(self, promises: PhaseOne, round_mark: int, floor: int) -> None:
        """Plan to re-propose the reported values, and no-ops for the holes, at least up to `floor`.

        Any two quorums share an acceptor, so whatever may be chosen already is in these reports.
        Beyond the last instance that they name, the leader may propose new commands (paper 3).
        `floor` is the last instance in which a replaced disk may have voted, or 0.
        """
        self.promises = promises
        self._round_mark = round_mark
        self.recover_next = self._log.chosen_up_to + 1
        wanted = max([floor, *self._proposals.own])
        self.recover_last = max(promises.highest_reported, self._log.highest_chosen, wanted)
        self.next_instance = self.recover_last + 1

    def fill_pipeline(self, number: ProposalNumber, now: float, effects: Effects) -> None:
        """Fill the pipeline: first the instances that phase 1 left open, then new commands."""
        in_flight = self._proposals.in_flight
        while len(in_flight) < self._pipeline:
            if self.recover_next <= self.recover_last:
                self._recover_next_instance(number, now, effects)
            elif self._log.knows(self.next_instance):
                self.next_instance += 1
            elif (value := self._proposals.next_value(self._log)) is not None:
                instance = self.next_instance
                self.next_instance += 1
                self._proposals.own[instance] = value
                self.propose(number, instance, self._classic, now, effects)
            else:
                return

    def _recover_next_instance(self, number: ProposalNumber, now: float, effects: Effects) -> None:
        """Propose in the next instance that phase 1 left open, since it holds up all later ones."""
        instance = self.recover_next
        self.recover_next += 1
        if not self._log.knows(instance):
            self._filling[instance] = OpenGap(self.promises.reason, None)
            effects.emit(GapFound(instance, self.promises.reason))
            self.propose(number, instance, prepare=False, now=now, effects=effects)

    def propose(
        self, number: ProposalNumber, instance: int, prepare: bool, now: float, effects: Effects
    ) -> None:
        """Propose a value for `instance`.

        With `prepare`, as in classic mode, the instance first gets a phase 1 of its own. Otherwise
        the promises for all instances apply, and the accept leaves at once.
        """
        proposal = self._learner.record(instance).proposal(number)
        assert proposal.value is None, f"{number} has proposed for {instance} already"
        if prepare:
            self._send_classic_prepare(proposal, effects)
        else:
            assert self.promises.number == number, "only promises for this number count"
            # A value may be chosen here already. If so, one of these promises reports it, and
            # the proposal takes it in place of our own (P2c, scenario S06).
            for promise in self.promises.promises_for(instance):
                proposal.transition(promise)
            self._send_accept(proposal, now, effects)
        self._proposals.track(proposal, now)

    def _send_classic_prepare(self, proposal: PaxosLeaderProtocol, effects: Effects) -> None:
        instance = proposal.instance
        effects.emit(Prepared(proposal.number, instance, instance, "classic", self._round_mark))
        everyone = self._quorums.acceptors
        send_proposal(proposal, everyone, self._learner.peers, self._log.chosen_up_to, effects)

    def on_classic_promise(
        self,
        number: ProposalNumber,
        envelope: Envelope,
        promise: Promise,
        now: float,
        effects: Effects,
    ) -> None:
        """Count a promise of classic mode, and propose when it completes the quorum.

        It needs no check for replaced disks (new-disk rule 5). It is requested only after
        `promises` is complete, and by then no disk that was replaced under a lower number answers.
        """
        proposal = self._proposals.in_flight.get(promise.first)
        if proposal is None or proposal.number != promise.number or not promise.is_complete_single:
            return
        if proposal.state is not ProposalState.PREPARING:
            return
        self._proposals.on_answer(envelope.sender, proposal.instance, now)
        report = promise.reported[0] if promise.reported else None
        received = PromiseReceived(envelope.sender, report, (envelope.id,))
        if proposal.transition(received) is ProposalState.PREPARED:
            assert proposal.number == number, "a number that was given up proposes nothing more"
            self._send_accept(proposal, now, effects)
            self._proposals.on_sent(proposal, now)

    def _send_accept(self, proposal: PaxosLeaderProtocol, now: float, effects: Effects) -> None:
        """Phase 2a: fix the value of a prepared proposal, and ask the acceptors to accept it."""
        instance = proposal.instance
        # An empty instance would hold up all later ones, so without a command of our own we offer
        # a no-op (paper 3). A reported value takes the place of either.
        own = self._proposals.own.get(instance, NOOP)
        value = proposal.propose(own)
        if instance in self._filling:
            reason = self._filling[instance].reason
            self._filling[instance] = OpenGap(reason, proposal.highest_report)
        if value is not own and value != own:
            self._proposals.requeue_displaced(instance, value)
        effects.emit(Proposed(instance, proposal.number, value, proposal.promise_messages))
        if self._thrifty:
            alive = self._heartbeats.active_acceptors(now)
            recipients = self._quorums.pick_phase2(instance, alive)
            self._proposals.on_thrifty_accept(instance, recipients)
        else:
            recipients = self._quorums.acceptors
        send_proposal(proposal, recipients, self._learner.peers, self._log.chosen_up_to, effects)

    def on_decided(self, instances: list[int], effects: Effects) -> None:
        """Finish the proposals and the gaps of instances that the log has just learned."""
        for instance in instances:
            chosen = self._log.chosen(instance)
            assert chosen is not None, "decided means chosen"
            wanted = self._proposals.own.get(instance)
            self._proposals.on_decided(instance, chosen.value)
            if (gap := self._filling.pop(instance, None)) is not None:
                effects.emit(gap_filled_event(instance, gap, chosen.value, wanted))

    def on_snapshot_installed(self, up_to: int) -> None:
        """Forget the proposals and the gaps that a snapshot covers."""
        self._proposals.on_snapshot_installed(up_to)
        self._filling = {
            instance: gap for instance, gap in self._filling.items() if instance > up_to
        }

    def abandon(self) -> None:
        """Drop all proposals and gaps, because the leader steps down."""
        self._proposals.abandon()
        self._filling.clear()
