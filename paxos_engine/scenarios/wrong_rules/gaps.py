"""Wrong rules for gaps in the log."""

from paxos_engine.roles.effects import (
    Effects,
)
from paxos_engine.roles.events import Learned
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.values import NOOP, ProposalNumber


class NoOpWithoutPhaseOne(PaxosLeader):
    """A primary decides a gap as a no-op by itself, whatever the promises reported (S07)."""

    def _watch_for_gaps(self, now: float, effects: Effects) -> None:
        if self.state is LeaderState.PRIMARY and self.log.highest_chosen > self.log.chosen_up_to:
            hole = self.log.chosen_up_to + 1
            mark = self.learner.commit(hole, self.number, NOOP, effects)
            effects.emit(Learned(hole, self.number, NOOP, "votes", mark=mark))
        super()._watch_for_gaps(now, effects)


class AppliesPastGaps(ReplicatedLog):
    """Instances after a gap are applied before the gap is decided (S08)."""

    def _extend_prefix(self) -> None:
        for instance in list(self.holes()):
            self.learn(instance, ProposalNumber(0, 0), NOOP)
        super()._extend_prefix()
