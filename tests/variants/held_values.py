"""Values for a variant's nodes to hold, and nodes that hold them."""

from copy import deepcopy
from dataclasses import dataclass, field, replace

from paxos_engine import RIGHT
from paxos_engine.roles.assembly.config import ProtocolConfig


@dataclass(frozen=True)
class Mode:
    """Frozen, but not constant unless its notes are."""

    notes: object = field(default_factory=list)


class Guarded:
    """Only its own method can copy it."""

    def __init__(self, items):
        self.turns = (turn for turn in range(3))
        self.items = items

    def __deepcopy__(self, memo):
        return Guarded(deepcopy(self.items, memo))


def acceptor_with(make):
    class Holds(RIGHT.acceptor):
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.extra = make()

    return replace(RIGHT, acceptor=Holds)


def holding(value):
    role = ProtocolConfig(rules=acceptor_with(lambda: None)).make("A1", 1)
    role.extra = value  # in the closure of its class, a frozen one would be a constant
    return role
