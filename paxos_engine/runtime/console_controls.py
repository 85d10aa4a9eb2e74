"""What only the console does to a cluster in its own process. None of it is public."""

from paxos_engine.runtime.cluster import Cluster


class ConsoleControls:
    """The console's one way to the parts of a cluster; safe to use from any thread.

    Attributes:
        pace: the cluster's clock, which can be slowed and stopped.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._parts = cluster._parts  # noqa: SLF001 - so that `Cluster` needs no public name for it
        self.pace = self._parts.pace
