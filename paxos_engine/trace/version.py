"""The version of the trace format, which the header of a recording names."""

from typing import Final

TRACE_VERSION: Final = 2
"""Version 2 may have early commands and exact commands of the store, which 1.x would misjudge."""
