"""What a leader's disk held beyond its applied instances when the trace began."""

from paxos_engine.checks.base import digest
from paxos_engine.roles.events import Restarted
from paxos_engine.roles.values import Value


class RecoveredLog:
    """The values behind a gap, by a leader's first event. Their votes predate the trace."""

    def __init__(self, event: Restarted) -> None:
        self._digests = {report.instance: digest(report.value) for report in event.newest}
        # The event lists only the newest instances. Each further record may hold an earlier one.
        self._unlisted = range(event.applied + 1, min(self._digests, default=0))
        self._record_count = event.mark

    def explain(self, instance: int, value: Value) -> bool:
        """Return whether the disk can have held `value`. An unlisted one uses up a record."""
        if instance in self._unlisted and len(self._digests) < self._record_count:
            self._digests.setdefault(instance, digest(value))
        return self._digests.get(instance) == digest(value)
