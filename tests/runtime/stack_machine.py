"""A state machine such as a user would write."""

import json

from paxos_engine.roles.history.machine import Outcome


class Stack:
    """A stack: `push word`, `pop`."""

    def __init__(self) -> None:
        self._words: list[str] = []

    def apply(self, value: str | bytes) -> Outcome:
        """Apply one command."""
        match str(value).split():
            case ["push", word]:
                self._words.append(word)
                return Outcome(str(len(self._words)))
            case ["pop"] if self._words:
                return Outcome(self._words.pop())
        return Outcome("error")

    def snapshot(self) -> bytes:
        """Serialize the stack."""
        return json.dumps(self._words).encode()

    def restore(self, snapshot: bytes) -> None:
        """Restore the stack from a snapshot."""
        self._words = json.loads(snapshot)
