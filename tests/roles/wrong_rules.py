"""Additional wrong rules, which the text scripts must detect.

The wrong rules that users can select are in `paxos_engine.scenarios`.
"""

import pickle
from collections.abc import Iterable

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import AcceptRecord, Effects, Record
from paxos_engine.roles.events import AcceptedValue
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import (
    Accept,
    CatchUpRequest,
    Envelope,
    Nack,
    Prepare,
    Redirect,
)
from paxos_engine.roles.phase_one import PhaseOne
from paxos_engine.roles.values import NOOP, Command
from paxos_engine.wire.codec import Codec


class NeverNacks(PaxosAcceptor):
    """An acceptor that rejects messages without sending a nack."""

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Drop all outgoing nacks."""
        effects = super().receive(envelope, now)
        effects.messages = [o for o in effects.messages if not isinstance(o.message, Nack)]
        return effects


class ForgetsInACrash(PaxosAcceptor):
    """Promises and votes are kept in memory only."""

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Ignore the records."""


class PagesForEver(PaxosAcceptor):
    """Further pages of a promise are answered although something higher has been promised."""

    def _prepare(self, envelope: Envelope, prepare: Prepare, effects: Effects) -> None:
        if prepare.cursor != prepare.first:
            effects.send(envelope.sender, self._page(prepare))
        else:
            super()._prepare(envelope, prepare, effects)


class TakesASecondValue(PaxosAcceptor):
    """A second value under a number that was accepted already takes the place of the first."""

    def _accept(self, envelope: Envelope, accept: Accept, effects: Effects) -> bool:
        protocol = self._load(accept.instance)
        if protocol.accepted_number != accept.number:
            return super()._accept(envelope, accept, effects)
        mark = effects.record(AcceptRecord(accept.number, accept.instance, accept.value))
        self._vote(protocol, accept)
        effects.emit(AcceptedValue(accept.instance, accept.number, accept.value, mark))
        return True


class AsksOnce(PaxosLeader):
    """A lost prepare, promise or page is not asked for again."""

    def _prepare(self, reason: str, now: float, effects: Effects) -> None:
        super()._prepare(reason, now, effects)
        assert self._phase_one is not None
        self._phase_one.retransmit_at = now + 3600.0


class IgnoresNacks(PaxosLeader):
    """A leader that is told of a higher promise goes on under its number."""

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Do not listen to nacks."""
        if isinstance(envelope.message, Nack):
            return self._effects()
        return super().receive(envelope, now)


class BeatsWhilePreparing(PaxosLeader):
    """A primary that sends heartbeats under a number whose phase 1 is incomplete."""

    def may_say_that_it_leads(self, now: float) -> bool:
        """Check only that a quorum of acceptors responds."""
        return self._heartbeats.has_quorum(now)


class NeverRedirects(PaxosLeader):
    """A follower that never redirects clients."""

    def _on_request(self, node: str, command: Command, now: float, effects: Effects) -> bool:
        in_hand = super()._on_request(node, command, now, effects)
        effects.messages = [o for o in effects.messages if not isinstance(o.message, Redirect)]
        return in_hand


class NeverCatchesUp(PaxosLeader):
    """A recovered leader that never fetches the decisions it missed."""

    def tick(self, now: float) -> Effects:
        """Drop all outgoing catch-up requests."""
        effects = super().tick(now)
        effects.messages = [
            o for o in effects.messages if not isinstance(o.message, CatchUpRequest)
        ]
        return effects


class RetriesInANewInstance(PaxosLeader):
    """A command whose instance must be prepared again is moved to a new one."""

    def _begin_phase_two(self, phase: PhaseOne, now: float, effects: Effects) -> None:
        for instance in sorted(self._proposals.own):
            self._proposals.requeue_displaced(instance, NOOP)
        super()._begin_phase_two(phase, now, effects)


class Unpickles(Codec):
    """A codec that also accepts pickles."""

    def decode(self, data: bytes, to: str) -> list[Envelope]:
        """Unpickle the payload, unverified, if it looks like a pickle."""
        content = data[25 + data[24] :] if len(data) > 25 else b""
        if content[:1] == b"\x80":  # as every pickle of our time begins
            return [pickle.loads(content)]
        return super().decode(data, to)
