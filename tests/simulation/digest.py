"""The digest of a simulated run, to compare it across processes."""

import hashlib
import json

from paxos_engine.roles.events import Entry
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.trace.recording.json_codec import to_json


def trace_of(seed: int) -> str:
    """Return a digest of every line that a run's trace would have in a file."""
    digest = hashlib.sha256()

    def take(entry: Entry) -> None:
        digest.update(json.dumps(to_json(entry)).encode())

    run_plan(generate_plan(seed), (take,))
    return digest.hexdigest()
