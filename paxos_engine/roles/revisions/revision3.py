"""The leaders up to revision 3 (version 0.7.0), as far as they differ from the next."""

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.revisions.lenient import LenientLeader, LenientPoll


class NoPeerPollLeader(PaxosLeader):
    """Asks its peers only when it knows that it is behind."""

    def _poll_peers(self, now: float, effects: Effects) -> None:
        """Ask nobody."""


class WeakVetoPoll(LenientPoll):
    """Lets later replies complete an overdue poll, although an acceptor hears the primary."""

    def _on_veto(self) -> None:
        """Keep waiting for a quorum."""


class WeakVetoLeader(LenientLeader):
    """May claim after a veto."""

    _poll_class = WeakVetoPoll
