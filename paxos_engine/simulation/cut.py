"""A cut: the complete state of a run between two turns, from which a simulation can continue."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.messages import Envelope
from paxos_engine.simulation.nodes import NodeState


class LabError(ValueError):
    """A moment cannot be continued, or a move is impossible; the text says why, in one line."""


class VariantRaised(LabError):
    """The code of a variant raised an exception, or its nodes hold what cannot be copied."""


@dataclass(frozen=True, slots=True)
class RunCut:
    """The state of a run after one entry. Copy its parts before changing them.

    Args:
        config: the protocol configuration.
        seq: the number of the last entry before the cut.
        now: the time in seconds.
        nodes: each node with its disk and clock.
        in_flight: the messages that have been sent and have not arrived, oldest first.
        faults: the fault plan, as `FaultPlan.to_dict` gives it.
        written_off: the leaders that are gone for good.
        checker: a checker that has seen all entries up to `seq`.
        sent: the earlier messages that can be delivered again.
        is_disposable: whether only one world continues it, which then takes its roles uncopied.
    """

    config: ProtocolConfig
    seq: int
    now: float
    nodes: Mapping[str, NodeState]
    in_flight: Sequence[Envelope]
    faults: dict[str, Any]
    written_off: tuple[str, ...]
    checker: SafetyChecker
    sent: Sequence[Envelope]
    is_disposable: bool = False
