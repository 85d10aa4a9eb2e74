"""`Caveats`: what a reader has found in a trace that limits the verdict on it."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Final

MAX_UNKNOWN_NAMES: Final = 30
"""How many unknown names a message lists."""


class Caveats:
    """The unknown names and unclear restarts so far. All readers of a trace share one.

    Attributes:
        unclear_restart: the message about the first restart after which the state of a node is
            unknown; or empty. A violation may then be only an effect of the logging.
    """

    def __init__(self) -> None:
        self.unclear_restart = ""
        self._first_unknown = ""
        self._own_names: list[str] = []  # what the header would have to list
        self._unknown_count = 0

    @property
    def unknown_names(self) -> str:
        """The message about unknown events and kinds of message; empty if there are none."""
        if not self._first_unknown:
            return ""
        return f"{self._first_unknown}. {own_advice(self._own_names)}"

    def add_unknown(self, name: str, problem: str, listed: Iterable[str]) -> None:
        """Record an unknown event or kind of message.

        Args:
            name: its name.
            problem: its place and what is wrong there, in words.
            listed: the names that the header already lists as the program's own.
        """
        if not self._first_unknown:
            self._first_unknown = problem
            self._own_names = list(listed)
        if self._unknown_count < MAX_UNKNOWN_NAMES and name not in self._own_names:
            self._own_names.append(name)
            self._unknown_count += 1


def own_advice(names: list[str]) -> str:
    """Return the advice to list `names` in the header, with the field to copy."""
    field = f'"own": {json.dumps(names, ensure_ascii=False)}'
    return f"If it is your program's own, list it in the header: {field:.2000}"
