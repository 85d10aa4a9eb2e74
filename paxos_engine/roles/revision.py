"""Revisions of the protocol. A recording is replayed under the revision that wrote it."""

from __future__ import annotations

from typing import Final

FIRST_REVISION: Final = 1
"""The protocol up to version 0.3.0, whose recordings name no revision."""

HISTORY_FIRST: Final = 2
"""A leader is admitted only with the history, and a primary probes before a larger phase 1."""

FETCH_WINDOW: Final = 3
"""A leader fetches a snapshot, or a log of large values, with several requests in flight."""

CURRENT_REVISION: Final = FETCH_WINDOW
