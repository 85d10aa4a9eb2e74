"""Submits key-value commands over several connections until standard input is closed.

    python -m tests.distributed.workload DIR HISTORY

HISTORY gets one `Operation` per line, as JSON. All times come from the clock of this process.
"""

import dataclasses
import itertools
import json
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from msgspec.structs import asdict, replace

from paxos_engine import OutcomeUnknown
from paxos_engine.checks.linearization_search import Operation
from paxos_engine.distributed.address import Address
from paxos_engine.distributed.client.connection import Connection, EagerConnection
from paxos_engine.distributed.keys import load_key
from paxos_engine.distributed.spec import load_spec

CONNECTIONS = ("C1", "C2", "C3", "any1", "any2", "any3")
"""Three stay with one client node, so that both sides of a partition get commands."""

KEYS = "abc"
COMMANDS = ("get {key}", "get {key}", "incr {key}", "incr {key}", "set {key} {number}")


def connect(directory: Path, name: str) -> Connection:
    """Connect to the cluster; if `name` is a client node, the others are out of reach."""
    spec = load_spec(directory)
    others = set(spec.clients) - {name} if name in spec.clients else ()
    unreachable = {other: Address("127.0.0.1", spec.nodes[other].port) for other in others}
    return (EagerConnection if others else Connection)(
        dataclasses.replace(spec, nodes={**spec.nodes, **unreachable}), load_key(directory), 60
    )


def drive(directory: Path, name: str, stop: threading.Event) -> list[Operation]:
    """Submit one command at a time; return each with its times and its result, if it has one."""
    rng = random.Random(name)
    history = []
    with connect(directory, name) as connection:
        for sequence in itertools.count():
            is_last = stop.wait(rng.uniform(0, 0.04))
            command = rng.choice(COMMANDS).format(key=rng.choice(KEYS), number=rng.getrandbits(40))
            operation = Operation(name, sequence, command, time.monotonic_ns())
            try:
                reply = connection.submit(command).result(120)
            except OutcomeUnknown:
                history.append(operation)
                continue
            now = time.monotonic_ns()
            history.append(
                replace(operation, answered=now, result=reply.result, hint=reply.instance)
            )
            if is_last:  # so this connection has outlived every fault
                break
    return history


def main(directory: Path, file: Path) -> None:
    """Drive the cluster, then write the history."""
    stop = threading.Event()
    with ThreadPoolExecutor(len(CONNECTIONS)) as pool:
        drivers = [pool.submit(drive, directory, name, stop) for name in CONNECTIONS]
        sys.stdin.read()
        stop.set()
    lines = [json.dumps(asdict(operation)) for driver in drivers for operation in driver.result()]
    file.write_text("\n".join(lines), encoding="utf-8")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
