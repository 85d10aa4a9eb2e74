"""Generates random branches for the search, as a series of takeovers.

Uniformly random moves seldom complete a phase. So a branch follows the protocol in outline: a
leader prepares, gets a quorum of promises, proposes, and reaches some acceptors. Faults fall in
between, and undelivered messages may arrive much later. Each branch uses only some kinds of faults
(Groce et al., "Swarm Testing", 2012). Nothing here knows which rules are in force.
"""

import random
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator
from typing import Final

from paxos_engine.lab.choices import move_for
from paxos_engine.lab.lab import Lab
from paxos_engine.lab.moves import submit_move
from paxos_engine.roles import messages as msg
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.simulation.cut import LabError, VariantRaised

type Moves = Iterator[str]
"""Each move is made before the next one is generated."""

MAX_TAKEOVERS: Final = 4
CONTENDED_TAKEOVERS: Final = 6

MAX_SINGLE_DELIVERIES: Final = 4
"""More messages than this on one link, as after a burst, are delivered in one move."""

RUN_BRIEFLY: Final = "run-on 0.01 s"
RUN_WITH_RETRIES: Final = "run-on 0.5 s"
"""A plain `run-on` would spend ten virtual seconds in every branch that is stuck."""

MAX_HEARTBEATS: Final = 6
"""How many heartbeats a branch waits for an admission. With snapshots, one takes four."""

LETTERS: Final = "YZWVUTSRQP"

_ACCEPTS: Final = (msg.Accept, msg.Accepts)


def play_random_branch(
    lab: Lab,
    rng: random.Random,
    stop: Callable[[Lab], object],
    like: Collection[str] = (),
    *,
    new_disk: bool = False,
    contended: bool = False,
) -> None:
    """Make random moves in `lab`, until the branch ends or `stop` returns a true value.

    If `like` holds the moves of an earlier finding, the branch favours the same kinds of faults.
    With `new_disk`, the branch is built around the replacement of an acceptor's disk. With
    `contended`, it makes promises report different values for one instance.
    """
    verbs = {move.split()[0] for move in like}
    branch = _RandomBranch
    if new_disk:
        branch = _NewDiskBranch
    elif contended:
        branch = _ContendedBranch
    make_moves(lab, branch(lab, rng, verbs).moves(), stop)


def make_moves(lab: Lab, moves: Moves, stop: Callable[[Lab], object]) -> None:
    """Make those of the moves that are possible, until `stop` returns a true value."""
    for move in moves:
        try:
            lab.do(move)
        except VariantRaised:
            raise  # or the search would find nothing, for the wrong reason
        except LabError:
            pass
        if stop(lab):
            return


class _RandomBranch:
    def __init__(self, lab: Lab, rng: random.Random, verbs: Collection[str]) -> None:
        def is_used(verb: str) -> bool:
            return rng.random() < (0.9 if verb in verbs else 0.05 if verbs else 0.25)

        self._lab = lab
        self._rng = rng
        self._leaders = lab.config.leader_names
        self._acceptors = lab.config.acceptor_names
        self._quorums = lab.config.quorums
        self._submitted = 0
        self._last_voters: list[str] = []
        self._avoid_rate = rng.choice((0.3, 0.9))
        self._uses_store = rng.random() < 0.3 and not verbs
        self._duplicate_rate = 0.5 if is_used("double") else 0.0
        self._gap_rate = rng.choice((0.0, 0.0, 0.5))
        self._learn_rate = rng.choice((0.0, 0.0, 0.5, 1.0))
        faults = {"put-back": self._old_copy, "wait": self._timeout, "snapshot": self._compaction}
        self._faults = [fault for verb, fault in faults.items() if is_used(verb)]
        # These often turn a first violation into two values, even if it did not need them.
        self._faults += [
            fault for fault in (self._restart, self._late, self._late) if rng.random() < 0.4
        ]

    def moves(self) -> Moves:
        lab = self._lab
        rng = self._rng
        if rng.random() < 0.8:
            yield from self._repair()
        leader = lab.primary
        if leader:
            yield from self._phase_two(leader)
        for _ in range(rng.randint(2, MAX_TAKEOVERS)):
            others = [name for name in self._leaders if name != leader]
            leader = rng.choice(others if others and rng.random() < 0.8 else self._leaders)
            yield from self._phase_one(leader)
            yield from self._phase_two(leader)
        if self._uses_store or self._timeout in self._faults:
            yield RUN_WITH_RETRIES
        if self._uses_store:
            yield submit_move("get k", lab.primary or leader, lab.config.client_names[0])
            yield RUN_BRIEFLY

    def _repair(self) -> Moves:
        """End the faults of the starting moment, which may leave no quorum."""
        faults = self._lab.faults
        if faults.is_partitioned:
            yield "heal"
        if faults.rules.bandwidth:
            yield "bandwidth off"
        servers = (*self._leaders, *self._acceptors)
        yield from (f"recover {name}" for name in servers if self._lab.status(name) != "up")
        if delay := max(map(faults.disk_delay_of, servers)):
            yield "slow-disks 0 s"
            yield f"wait {delay:f} s"

    # --- the protocol --------------------------------------------------------------------

    def _phase_one(self, leader: str) -> Moves:
        can_claim = self._role(leader).state is LeaderState.FOLLOWING or self._lab.is_single
        # After a restart a leader has forgotten the numbers of others, and may bid too low.
        if not can_claim or self._rng.random() < 0.12:
            yield f"crash {leader}\nrestart {leader}"
        yield f"claim {leader}"
        yield from self._collect_promises(leader)
        yield from self._maybe_faults()

    def _collect_promises(self, leader: str) -> Moves:
        asked = self._some_acceptors(self._quorums.phase1 - (self._rng.random() < 0.1))
        for acceptor in asked:
            yield from self._deliver((msg.Prepare,), leader, acceptor, leader)
        for acceptor in asked:
            yield from self._deliver((msg.Promise, msg.Nack), acceptor, leader, leader)

    def _phase_two(self, leader: str) -> Moves:
        lab = self._lab
        rng = self._rng
        is_proposing = self._role(leader).timers.get("retransmission") is not None
        counts = (0, 0, 0, 1) if is_proposing and not self._uses_store else (0, 1, 1, 1, 2)
        for _ in range(0 if lab.is_single else rng.choice(counts)):
            yield submit_move(self._next_value(), leader, rng.choice(lab.config.client_names))
        if lab.config.mode == "classic":
            yield from self._collect_promises(leader)
        quorum = self._quorums.phase2
        voters = self._some_acceptors(
            rng.choice((quorum, quorum, quorum - 1, rng.randrange(quorum)))
        )
        self._last_voters = voters or self._last_voters
        skip_oldest = rng.random() < self._gap_rate  # leaves a gap
        for acceptor in voters:
            yield from self._deliver(_ACCEPTS, leader, acceptor, leader, skip_oldest)
        if rng.random() < self._learn_rate:
            for acceptor in voters:
                yield from self._deliver((msg.Accepted,), acceptor, leader, leader)
        yield from self._maybe_faults()

    def _deliver(
        self, kinds: Collection[type], sender: str, to: str, leader: str, skip_oldest: bool = False
    ) -> Moves:
        """Deliver the messages on one link that carry the present number of `leader`."""
        envelopes = [
            envelope
            for envelope in self._held(kinds, leader)
            if (envelope.sender, envelope.to) == (sender, to)
        ][skip_oldest:]
        if len(envelopes) > MAX_SINGLE_DELIVERIES:
            yield move_for("deliver", envelopes)
            return
        for envelope in envelopes:
            if self._rng.random() < self._duplicate_rate:
                yield move_for("double", [envelope])
                yield move_for("deliver", [envelope])
            yield move_for("deliver", [envelope])

    def _held(self, kinds: Collection[type], leader: str) -> list[msg.Envelope]:
        """Return the held messages of these kinds that carry the present number of `leader`."""
        number = self._role(leader).number
        return [
            envelope
            for envelope in self._lab.pending()
            if type(envelope.message) in kinds
            and getattr(envelope.message, "number", None) == number
        ]

    # --- faults --------------------------------------------------------------------------

    def _maybe_faults(self) -> Moves:
        for fault in self._faults:
            if self._rng.random() < 0.4:
                yield from fault()

    def _restart(self) -> Moves:
        servers = (*self._leaders, *self._acceptors)
        random_side = self._rng.sample(servers, self._rng.randint(1, len(servers) // 2 + 1))
        for name in self._rng.choice((random_side, self._last_voters)):
            yield f"power-cut {name}\nrestart {name}"

    def _old_copy(self) -> Moves:
        name = self._rng.choice(self._acceptors)
        self._faults = [fault for fault in self._faults if fault != self._old_copy]
        yield f"put-back {name} 0.5"
        yield f"restart {name}"

    def _late(self) -> Moves:
        """Deliver stale messages: most held accepts of one round, or a few of any kind."""
        rounds = defaultdict(list)
        pending = self._lab.pending()
        for envelope in pending:
            if envelope.to in self._acceptors and isinstance(envelope.message, _ACCEPTS):
                rounds[envelope.message].append(envelope)
        late = self._rng.choice([*rounds.values(), self._rng.sample(pending, min(3, len(pending)))])
        yield from (
            move_for("deliver", [envelope]) for envelope in late if self._rng.random() < 0.8
        )

    def _timeout(self) -> Moves:
        """Let timers fire, and deliver the requests that clients repeat."""
        yield "wait 0.4 s"
        requests = [e for e in self._lab.pending() if e.sender in self._lab.config.client_names]
        yield from (move_for("deliver", [request]) for request in requests[-MAX_SINGLE_DELIVERIES:])

    def _compaction(self) -> Moves:
        """Take snapshots while one leader is away, and let heartbeats start the compaction."""
        self._faults = [fault for fault in self._faults if fault != self._compaction]
        lagging = self._rng.choice(self._leaders)
        yield f"fail {lagging}"
        yield f"write-off {lagging}"
        yield from (f"claim {name}" for name in self._leaders if not self._lab.primary)
        yield RUN_BRIEFLY
        yield from (f"snapshot {name}" for name in self._leaders if name != lagging)
        yield "wait 0.4 s"
        yield f"recover {lagging}"
        if self._rng.random() < 0.5:  # otherwise it catches up at once
            yield from (f"cut {name}->{lagging}" for name in self._leaders if name != lagging)

    # --- random choices ------------------------------------------------------------------

    def _some_acceptors(self, count: int) -> list[str]:
        up = [name for name in self._acceptors if self._lab.status(name) == "up"]
        self._rng.shuffle(up)
        if self._rng.random() < self._avoid_rate:  # safety rests on the overlap, so keep it small
            up.sort(key=self._last_voters.__contains__)
        return up[:count]

    def _next_value(self) -> str:
        if self._uses_store:
            return self._rng.choice(("incr k", "incr k", "get k"))
        lap, letter = divmod(self._submitted, len(LETTERS))
        self._submitted += 1
        return f"{LETTERS[letter]}{lap or ''}"

    def _role(self, leader: str) -> PaxosLeader:
        role = self._lab.role(leader)
        assert isinstance(role, PaxosLeader)
        return role


class _ContendedBranch(_RandomBranch):
    """Many takeovers with power cuts, in which each instance has other voters and nobody learns.

    Votes for commands and no-ops pile up in the same instances, so leaders must pick among them.
    """

    def moves(self) -> Moves:
        self._uses_store = False
        self._faults = [self._restart]
        leader = self._lab.primary or self._leaders[0]
        yield from self._split_votes(leader, new_commands=2, quorum_rate=0.1)
        for takeover in range(1, CONTENDED_TAKEOVERS + 1):
            leader = self._rng.choice([name for name in self._leaders if name != leader])
            yield from self._phase_one(leader)
            if self._role(leader).state is LeaderState.FOLLOWING:  # it bid too low, and knows now
                yield from self._phase_one(leader)
            # Votes can only differ while nothing is chosen, but harm takes two quorums after that.
            quorum_rate = min(1.0, 0.2 + takeover / CONTENDED_TAKEOVERS)
            yield from self._split_votes(leader, self._rng.choice((0, 0, 1)), quorum_rate)

    def _collect_promises(self, leader: str) -> Moves:
        """Let a quorum answer, with one move for each direction, which saves time."""
        asked = self._some_acceptors(self._quorums.phase1)
        for kinds, receivers in (((msg.Prepare,), asked), ((msg.Promise, msg.Nack), [leader])):
            held = self._held(kinds, leader)
            arriving = [envelope for name in receivers for envelope in held if envelope.to == name]
            if arriving:
                yield move_for("deliver", arriving)

    def _split_votes(self, leader: str, new_commands: int, quorum_rate: float) -> Moves:
        """Deliver each accept to a quorum with probability `quorum_rate`, or else to one fewer."""
        rng = self._rng
        for _ in range(new_commands):
            yield submit_move(self._next_value(), leader)
        quorum = self._quorums.phase2
        rounds = defaultdict(list)
        for envelope in self._held(_ACCEPTS, leader):
            rounds[envelope.message].append(envelope)
        for accepts in rounds.values():
            count = quorum if rng.random() < quorum_rate else quorum - 1
            voters = rng.sample(self._acceptors, count)
            self._last_voters = voters
            if arriving := [accept for accept in accepts if accept.to in voters]:
                yield move_for("deliver", arriving)
        yield from self._maybe_faults()


class _NewDiskBranch(_RandomBranch):
    """An acceptor votes or promises, loses its disk and is admitted. Then a rival takes over."""

    def moves(self) -> Moves:
        lab = self._lab
        rng = self._rng
        yield from self._repair()
        if not lab.primary:
            yield from self._phase_one(rng.choice(self._leaders))
        if not (primary := lab.primary):
            return
        rival = rng.choice([name for name in self._leaders if name != primary] or [primary])
        yield from self._phase_two(primary)
        lost = [name for name in self._acceptors if lab.needs_disk(name) or self._is_joining(name)]
        acceptor = rng.choice(lost or self._last_voters or self._acceptors)
        rival_plan = rng.choice(("follows", "claims", "lags"))
        if rival_plan == "claims":  # only the old disk will know of this number
            yield f"claim {rival}"
            yield from self._deliver((msg.Prepare,), rival, acceptor, rival)
            yield from self._deliver((msg.Promise,), acceptor, rival, rival)
        elif rival_plan == "lags":
            yield f"fail {rival}\nwrite-off {rival}"
        if not lost:
            yield f"wipe {acceptor}"
        yield f"new-disk {acceptor}"
        yield from self._admission(primary, acceptor, hides_compaction=rival_plan == "lags")
        if rival_plan == "lags":
            yield f"fail {primary}"
            yield f"recover {rival}"
        else:
            yield from self._phase_two(primary)
        self._last_voters = [name for name in self._last_voters if name != acceptor]
        yield f"claim {rival}"
        yield from self._collect_promises(rival)
        yield from self._phase_two(rival)

    def _admission(self, primary: str, acceptor: str, hides_compaction: bool) -> Moves:
        """Deliver what admits the new disk, but no message of the primary's earlier number."""
        lab = self._lab
        old_number = self._role(primary).number
        for _ in range(MAX_HEARTBEATS):
            yield f"wait {lab.config.timing.heartbeat_every:f} s"
            yield from self._deliver_all((msg.Rejoin,))
            if (number := self._role(primary).number) != old_number:
                for kinds in ((msg.Prepare,), (msg.Promise,), _ACCEPTS, (msg.Accepted,)):
                    yield from self._deliver_all(kinds, number)
            if hides_compaction:  # a heartbeat would tell them that the instances are decided
                unaware = (name for name in self._acceptors if name not in self._last_voters)
                yield from (f"cut {primary}->{name}" for name in unaware if name != acceptor)
                hides_compaction = False
            yield from self._deliver_all((msg.TakeSnapshot, msg.Admit))
            if not self._is_joining(acceptor):
                return

    def _deliver_all(self, kinds: Collection[type], number: ProposalNumber | None = None) -> Moves:
        """Deliver the held messages of these kinds in one move; with `number`, only its own."""
        envelopes = [
            envelope
            for envelope in self._lab.pending()
            if type(envelope.message) in kinds
            and number in (None, getattr(envelope.message, "number", None))
        ]
        if envelopes:
            yield move_for("deliver", envelopes)

    def _is_joining(self, acceptor: str) -> bool:
        role = self._lab.role(acceptor)
        return isinstance(role, PaxosAcceptor) and role.is_joining
