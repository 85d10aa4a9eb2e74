"""The limit on the temporary files of this process, and how they share it."""

from dataclasses import dataclass
from typing import Final

DEFAULT_BYTES: Final = 1 << 30

VISITOR_BYTES: Final = 32 << 20
"""The limit in a browser: `serve` has many visitors, and the site's files are in memory."""


@dataclass(slots=True)
class Quota:
    """A number of bytes, divided among the kinds of temporary files."""

    total_bytes: int = DEFAULT_BYTES

    @property
    def archive_bytes(self) -> int:
        """The share of the events."""
        return self.total_bytes // 4

    @property
    def journal_bytes(self) -> int:
        """The share of the nodes' inputs."""
        return self.total_bytes // 4

    @property
    def checkpoint_bytes(self) -> int:
        """The share of all packed checkpoints together."""
        return self.total_bytes - self.archive_bytes - self.journal_bytes


QUOTA: Final = Quota()
"""A program that needs a lower limit sets it before it opens a run."""
