"""The textbook case: leaders that compete for one instance, each with a value of its own."""

from dataclasses import replace
from functools import cache
from typing import Any, Final

from paxos_engine.roles.assembly.config import Rules
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.values import ZERO, Command

INSTANCE: Final = 1
CLIENT: Final = "C1"
VALUES: Final = "XYZUVWRST"
"""The value that each leader wants, by rank."""


def wanted_value(rank: int) -> Command:
    """Return the value that the leader of this rank wants."""
    return Command(CLIENT, rank, VALUES[rank - 1])


class SingleInstanceLeader(PaxosLeader):
    """The real leader without timers, heartbeats and peers. Both phases are inherited."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.wanted = wanted_value(self.election.rank)
        self.peers = ()
        self.learner.peers = ()
        self._proposed_under = ZERO
        self.log.open_initial_session(CLIENT)

    @property
    def timers(self) -> dict[str, float | None]:
        """No timers: the user decides when a leader tries again."""
        return {}

    def claim(self, now: float) -> Effects:
        """Give up any earlier attempt, and begin phase 1 under a higher number."""
        effects = self._effects()
        self.state = LeaderState.FOLLOWING
        self._prepare("takeover", now, effects)
        return self._finish(effects, now)

    def _propose_more(self, now: float, effects: Effects) -> None:
        is_due = self._phase_one is None and self._proposed_under != self.number
        if is_due and not self.log.knows(INSTANCE):
            self._proposed_under = self.number
            self._proposals.own[INSTANCE] = self.wanted
            self._phase_two.propose(self.number, INSTANCE, False, now, effects)

    def _send_heartbeat(self, now: float, effects: Effects) -> None:
        """Send nothing."""


@cache
def single_instance_rules(rules: Rules) -> Rules:
    """Return `rules` with a leader that is limited to one instance."""
    if issubclass(rules.leader, SingleInstanceLeader):
        return rules
    leader = type(
        f"SingleInstance{rules.leader.__name__}", (SingleInstanceLeader, rules.leader), {}
    )
    return replace(rules, leader=leader)
