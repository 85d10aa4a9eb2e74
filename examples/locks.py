"""A lock service with fencing tokens, whose requests are safe to repeat.

paxos-tui init locks --machine locks:Locks && cp examples/locks.py locks/
paxos-tui up locks --new &
python examples/locks.py locks acquire printer alice    # prints a token, such as 1, or "busy"
python examples/locks.py locks release printer 1

Send the token with each write to the resource, which must refuse one that is lower than the highest
it has seen. Then it is safe to release the lock of a holder that seems dead ("holder printer").

A restored backup or --accept-loss forgets the latest tokens, and would give them out again. Before
programs reconnect, run "skip TOKEN" with a number above any that the old cluster can have given.
"""

import json
import sys
import time
import uuid

from paxos_engine import Cluster, Connection, NotSent, OutcomeUnknown, connect

REMEMBERED = 100_000  # requests; a retry must come before this many others
ATTEMPTS = 5


class Locks:
    """The state machine. A command is the JSON list [request id, verb, lock, ...]."""

    def __init__(self) -> None:
        self.last_token = 0
        self.held: dict[str, list[str]] = {}  # lock -> [token, owner]
        self.results: dict[str, str] = {}  # by request id, oldest first

    def apply(self, value: str | bytes) -> str:
        """Run a request once; a repetition gets the first result. This must never raise."""
        try:
            words = json.loads(value)
        except ValueError, RecursionError:
            words = None
        if not (isinstance(words, list) and words and all(isinstance(w, str) for w in words)):
            return "error: send a JSON list of strings"
        request, *command = words
        if request not in self.results:
            self.results[request] = self._run(command)
            if len(self.results) > REMEMBERED:
                del self.results[next(iter(self.results))]
        return self.results[request]

    def _run(self, command: list[str]) -> str:
        match command:
            case ["acquire", lock, _] if lock in self.held:
                return "busy"
            case ["acquire", lock, owner]:
                self.last_token += 1
                self.held[lock] = [str(self.last_token), owner]
                return str(self.last_token)
            case ["release", lock, token] if lock in self.held and self.held[lock][0] == token:
                del self.held[lock]
                return "released"
            case ["release", _, _]:
                return "not held"
            case ["holder", lock]:
                return " ".join(self.held.get(lock, ["free"]))
            case ["skip", token] if token.isdecimal() and len(token) < 19:
                self.last_token = max(self.last_token, int(token))
                return str(self.last_token)
        return "error: write acquire LOCK OWNER, release LOCK TOKEN, holder LOCK or skip TOKEN"

    def snapshot(self) -> bytes:
        """Return the state. The results belong to it, or a retry after a restart would run."""
        return json.dumps([self.last_token, self.held, self.results]).encode()

    def restore(self, snapshot: bytes) -> None:
        """Load what `snapshot` returned."""
        self.last_token, self.held, self.results = json.loads(snapshot)


def call(cluster: Cluster | Connection, *command: str, pause: float = 1.0) -> str:
    """Return the result of a command. It takes effect once, however often it has to be sent."""
    value = json.dumps([uuid.uuid4().hex, *command])  # every attempt has the same request id
    errors: list[OutcomeUnknown] = []
    while len(errors) < ATTEMPTS:
        try:
            return cluster.submit(value).result().result
        except OutcomeUnknown as error:
            errors.append(error)
            time.sleep(pause)
    # NotSent speaks of one attempt. If any other was sent, the command may have taken effect.
    raise next((error for error in errors if not isinstance(error, NotSent)), errors[-1])


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    connection = connect(sys.argv[1])
    try:
        print(call(connection, *sys.argv[2:]))
    finally:
        connection.close(wait=False)  # after Ctrl-C, nobody would get the token
