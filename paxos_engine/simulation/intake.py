"""Collects the node inputs of a simulated run, to be stored in its recording."""

from __future__ import annotations

from paxos_engine.inputs import Input
from paxos_engine.journal.form import encode
from paxos_engine.journal.setting import Setting
from paxos_engine.journal.squeeze import squeeze
from paxos_engine.roles.assembly import Shape
from paxos_engine.roles.events import Entry, TurnsTaken


class Intake:
    """Every input of every node of one run, in order."""

    def __init__(self) -> None:
        self._given: list[tuple[str, Input]] = []

    def write(self, node: str, what: Input) -> None:
        """Append one input of `node`."""
        self._given.append((node, what))

    def entry(self, seq: int, t: float, shape: Shape) -> Entry:
        """Return a `TurnsTaken` entry with all inputs, for the end of the trace.

        Args:
            seq: the entry's sequence number.
            t: the time at which the run ended.
            config: the protocol configuration.
        """
        setting = Setting(shape, "simulated", None)
        places = {name: at for at, name in enumerate(setting.nodes)}
        data = squeeze(encode([(places[node], what) for node, what in self._given]))
        return Entry(seq, t, "cluster", TurnsTaken(data, setting.to_plain()))
