"""Short chains of takeovers, which end by asking each quorum to choose another value.

A lost promise or a premature decision does no harm until a rival happens to ask the right quorum,
and a random chain seldom goes on in just that way. So a short chain delivers its votes, and is then
copied once for each quorum. Its cluster makes rare boundaries common. Nothing here knows which
rules are in force.
"""

import random
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import combinations
from typing import Final

from paxos_engine.lab.choices import move_for
from paxos_engine.lab.lab import Lab
from paxos_engine.lab.moves import submit_move
from paxos_engine.lab.shrink import violation_of
from paxos_engine.lab.takeovers import Moves, make_moves
from paxos_engine.roles import messages as msg
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.scenarios.model import Setup

ACCEPTORS: Final = (3, 3, 3, 3, 3, 3, 3, 3, 4, 5)
"""Few acceptors have few quorums to ask, and leave chance few ways to miss."""

ROUND_BOUNDARIES: Final = (10, 10, 100, 256, 256, 65_536)
"""The rounds at which a number needs another digit or byte."""

MAX_QUORUMS: Final = 10
"""Five acceptors have this many. Of a larger cluster, only a sample is asked."""

MAX_PAGES: Final = 20
MAX_BIDS: Final = 3

NO_CATCH_UP: Final = "hold catch-up-request *->*"
"""A leader that fetches the chosen values from its peers would not ask the acceptors."""

_ACCEPTS: Final = (msg.Accept, msg.Accepts)


def with_boundaries(start: Setup, rng: random.Random) -> Setup:
    """Return `start` with a random choice of acceptors, tiny pages, batches, rounds and mode."""
    return replace(
        start,
        acceptors=rng.choice(ACCEPTORS),
        clients=2,
        mode=rng.choices(("multi", "classic"), weights=(5, 1))[0],
        batch=rng.choice((1, 1, 2)),
        page_bytes=rng.choice((1, start.page_bytes, start.page_bytes)),
        first_round=rng.choice(ROUND_BOUNDARIES) - rng.choice((1, 1, 2)),
    )


def play_short_chain(lab: Lab, rng: random.Random) -> Iterator[Lab]:
    """Play a chain in `lab`, and yield each of its endings, which is valid until the next.

    One ending restarts the acceptors, and delivers the accepts that are still held. In each of the
    others a rival asks one quorum: in half of the chains before that, and in the rest after it.
    """
    make_moves(lab, _Chain(lab, rng).moves(), violation_of)
    if violation_of(lab):
        yield lab
        return
    restarted = lab.fork() if rng.random() < 0.5 else lab
    make_moves(restarted, _restart_and_deliver_late(restarted), violation_of)
    yield restarted
    every_quorum = list(combinations(lab.config.acceptor_names, lab.config.quorums.phase1))
    quorums = rng.sample(every_quorum, min(MAX_QUORUMS, len(every_quorum)))
    for quorum in quorums:
        ending = lab if quorum is quorums[-1] else lab.fork()
        make_moves(ending, _challenge(ending, quorum), violation_of)
        yield ending


class _Chain:
    """Takeovers in which each accept reaches other acceptors. Each chain draws its own rates."""

    def __init__(self, lab: Lab, rng: random.Random) -> None:
        self._lab = lab
        self._rng = rng
        self._leaders = lab.config.leader_names
        self._acceptors = lab.config.acceptor_names
        self._restart_rate = rng.choice((0.0, 0.0, 0.5))
        self._compaction_rate = rng.choice((0.0, 0.0, 0.0, 0.5))
        self._peers_hear_accepts = rng.choice((False, True))
        self._votes_reach = rng.choice(("nobody", "proposer", "proposer", "all", "all", "all"))
        self._last_voters: list[str] = []

    def moves(self) -> Moves:
        lab = self._lab
        rng = self._rng
        if rng.random() < 0.7:
            yield NO_CATCH_UP
        # Votes can only differ while nothing is chosen, so the first leaders reach too few.
        quorum_rates = [0.0] * rng.choice((0, 1, 1, 1, 1, 2, 3, 3))
        quorum_rates += [0.8] * rng.choice((1, 2, 2))
        leader = lab.primary or self._leaders[0]
        quorum = list(self._acceptors)
        for takeovers, quorum_rate in enumerate(quorum_rates):
            if takeovers:
                leader = rng.choice(self._leaders)
                quorum = self._quorum_with_few_voters()
                yield from _take_over(lab, leader, quorum)
            yield from _submit(lab, leader, quorum, rng.choice((0, 1, 1, 2)))
            yield from self._phase_two(leader, quorum_rate)

    def _quorum_with_few_voters(self) -> list[str]:
        """Return a quorum of phase 1. Safety rests on its overlap with the voters."""

        def rank(name: str) -> float:
            return self._rng.random() + (0.8 if name in self._last_voters else 0.0)

        return sorted(self._acceptors, key=rank)[: self._lab.config.quorums.phase1]

    def _phase_two(self, leader: str, quorum_rate: float) -> Moves:
        rng = self._rng
        yield from _deliver(self._arriving_accepts(leader, quorum_rate))
        learners = {"nobody": (), "proposer": (leader,), "all": self._leaders}[self._votes_reach]
        yield from _deliver(_held(self._lab, (msg.Accepted,), learners))
        if rng.random() < self._compaction_rate:
            yield from (f"snapshot {name}" for name in self._leaders)
            yield "wait 0.21 s"  # until the next heartbeat
        if rng.random() < self._restart_rate:
            count = rng.randint(1, len(self._acceptors))
            yield from map(_restart, rng.sample(self._acceptors, count))

    def _arriving_accepts(self, leader: str, quorum_rate: float) -> list[msg.Envelope]:
        """Pick the receivers of each accept: a quorum at `quorum_rate`, or else one fewer."""
        rng = self._rng
        quorum = self._lab.config.quorums.phase2
        peers = self._leaders if self._peers_hear_accepts else ()
        proposals = defaultdict(list)
        for accept in _held(self._lab, _ACCEPTS, (*self._acceptors, *peers), leader):
            proposals[accept.message].append(accept)
        arriving = []
        for accepts in proposals.values():
            count = quorum if rng.random() < quorum_rate else quorum - 1
            self._last_voters = rng.sample(self._acceptors, count)
            arriving += [accept for accept in accepts if accept.to in (*self._last_voters, *peers)]
        return arriving


# --- the endings -----------------------------------------------------------------------------


def _restart_and_deliver_late(lab: Lab) -> Moves:
    acceptors = lab.config.acceptor_names
    yield from map(_restart, acceptors)
    yield from _deliver(_held(lab, _ACCEPTS, acceptors))


def _challenge(lab: Lab, quorum: Sequence[str]) -> Moves:
    """Let the leader that knows least take over with `quorum`, and get its proposals chosen."""
    rival = min(lab.config.leader_names, key=lambda name: _leader(lab, name).log.chosen_up_to)
    yield "hold catch-up-request,heartbeat *->*"  # the heartbeats would only cost time
    yield from _take_over(lab, rival, quorum)
    yield from _submit(lab, rival, quorum, 1)
    yield from _deliver(_held(lab, _ACCEPTS, lab.config.acceptor_names, rival))


# --- the moves -------------------------------------------------------------------------------


def _take_over(lab: Lab, leader: str, quorum: Sequence[str]) -> Moves:
    if _leader(lab, leader).state is not LeaderState.FOLLOWING:
        yield f"crash {leader}\nrestart {leader}"
    for _ in range(MAX_BIDS):  # it may not have heard of the highest number
        if _leader(lab, leader).state is not LeaderState.FOLLOWING:
            return
        yield f"claim {leader}"
        yield from _collect_promises(lab, leader, quorum)


def _submit(lab: Lab, leader: str, quorum: Sequence[str], count: int) -> Moves:
    """Submit new values. In classic mode, `quorum` answers their prepares."""
    for client in lab.config.client_names[:count]:
        yield submit_move(f"V{len(lab.moves)}", leader, client)
    yield from _collect_promises(lab, leader, quorum)


def _collect_promises(lab: Lab, leader: str, quorum: Sequence[str]) -> Moves:
    for _ in range(MAX_PAGES):
        prepares = _held(lab, (msg.Prepare,), quorum, leader)
        if not prepares:
            return
        yield from _deliver(prepares)
        yield from _deliver(_held(lab, (msg.Promise, msg.Nack), (leader,)))


def _restart(name: str) -> str:
    return f"power-cut {name}\nrestart {name}"


def _deliver(envelopes: Sequence[msg.Envelope]) -> Moves:
    if envelopes:
        yield move_for("deliver", envelopes)


def _held(
    lab: Lab, kinds: Collection[type], receivers: Collection[str], leader: str = ""
) -> list[msg.Envelope]:
    """Return the held messages of these kinds; with `leader`, only under its present number."""
    number = _leader(lab, leader).number if leader else None
    return [
        envelope
        for envelope in lab.pending()
        if type(envelope.message) in kinds and envelope.to in receivers
        if number in (None, getattr(envelope.message, "number", None))
    ]


def _leader(lab: Lab, name: str) -> PaxosLeader:
    role = lab.role(name)
    assert isinstance(role, PaxosLeader)
    return role
