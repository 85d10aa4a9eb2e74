"""Roles that raise or never finish, so that a simulated run fails."""

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.messages import Envelope, Reply


class Falls(PaxosAcceptor):
    """An acceptor that raises on every message."""

    def receive(self, envelope: Envelope, now: float) -> Effects:
        raise ValueError("a\ndefect")


class Stillborn(PaxosAcceptor):
    """An acceptor whose constructor raises."""

    def __init__(self, *_: object, **__: object) -> None:
        raise TypeError("a\ndefect")


class Deaf(PaxosClient):
    """A client that ignores all replies."""

    def receive(self, envelope: Envelope, now: float) -> Effects:
        if isinstance(envelope.message, Reply):
            return Effects()
        return super().receive(envelope, now)
