"""Collects the node inputs of a simulated run, to be stored in its recording."""

from paxos_engine.journal.codec import compress_block, encode
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.node.inputs import Input
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Entry, TurnsTaken


class InputLog:
    """Every input of every node of one run, in order."""

    def __init__(self) -> None:
        self._inputs: list[tuple[str, Input]] = []

    def write(self, node: str, item: Input) -> None:
        """Append one input of `node`."""
        self._inputs.append((node, item))

    def entry(self, seq: int, t: float, config: ProtocolConfig) -> Entry:
        """Return a `TurnsTaken` entry with all inputs, for the end of the trace.

        Args:
            seq: the entry's sequence number.
            t: the time at which the run ended.
            config: the protocol configuration.
        """
        run_config = RunConfig(config, "simulated", None)
        node_index = {name: index for index, name in enumerate(run_config.nodes)}
        data = compress_block(encode([(node_index[node], item) for node, item in self._inputs]))
        return Entry(seq, t, "cluster", TurnsTaken(data, run_config.to_plain()))
