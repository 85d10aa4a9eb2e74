"""`Caveats`: what a reader has found in a trace that limits the verdict on it."""

import json
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

MAX_UNKNOWN_NAMES: Final = 30
"""How many unknown names a message lists."""


class Caveats:
    """The unknown names and unclear restarts so far. All readers of a trace share one.

    Attributes:
        unclear_restart: the message about the first restart after which the state of a node is
            unknown; or empty. A violation may then be only an effect of the logging.
        process_of: for merged files, the process of each node that has written a line. The order
            of one process's lines is known even without messages.
    """

    def __init__(self) -> None:
        self.unclear_restart = ""
        self.process_of: Mapping[str, str] = {}
        self._first_unknown = ""
        self._listed: tuple[str, ...] = ()
        self._unlisted: list[str] = []

    @property
    def own_names(self) -> tuple[str, ...]:
        """All names that the header would have to list as the program's own."""
        return tuple(dict.fromkeys([*self._listed, *self._unlisted]))

    @property
    def unknown_names(self) -> str:
        """The message about unknown events and kinds of message; empty if there are none."""
        if not self._first_unknown:
            return ""
        return f"{self._first_unknown}. {own_advice(self.own_names)}"

    def add_unknown(self, name: str, problem: str, listed: Iterable[str]) -> None:
        """Record an unknown event or kind of message.

        Args:
            name: its name.
            problem: its place and what is wrong there, in words.
            listed: the names that the header already lists as the program's own.
        """
        self._first_unknown = self._first_unknown or problem
        self.add_unlisted(name, listed)

    def add_unlisted(self, name: str, listed: Iterable[str]) -> None:
        """Add `name` to the advice, after those that are `listed`. This limits no verdict."""
        if len(self._unlisted) < MAX_UNKNOWN_NAMES and name not in self._unlisted:
            self._listed = tuple(dict.fromkeys([*self._listed, *listed]))
            self._unlisted.append(name)


def own_advice(names: Sequence[str]) -> str:
    """Return the advice to list `names` in the header, with the field to copy."""
    field = f'"own": {json.dumps(names, ensure_ascii=False)}'
    if len(names) > 1:
        return f"If these are your program's own, list them in the header: {field:.2000}"
    return f"If it is your program's own, list it in the header: {field:.2000}"
