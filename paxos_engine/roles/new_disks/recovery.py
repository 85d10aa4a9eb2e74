"""The crash recovery rule: a node may rejoin only if its WAL has lost no synced record."""


class RecoveryCheck:
    """Checks the WAL that a node finds on restart; a wrong rule overrides the check."""

    def is_whole(self, found: int, expected: int | None) -> bool:
        """Return whether no record is missing; a sent vote or number may depend on any.

        Args:
            found: the number of records on disk, counting those replaced by compaction.
            expected: the number before the restart; None if unknown, and the disk is trusted.
        """
        return expected is None or found >= expected
