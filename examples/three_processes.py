"""A small Paxos of three processes, which logs what it does and imports nothing of paxos-tui.

python examples/three_processes.py logs && paxos-tui check logs/*.jsonl          # safe
python examples/three_processes.py logs --bug && paxos-tui check logs/*.jsonl    # VIOLATED

Each process has an acceptor, a leader and a client, and talks over UDP. A leader runs both phases
in one instance after another, until its client's commands are chosen. It writes the full form of
the log, which "paxos-tui help check" describes.
"""

import argparse
import contextlib
import json
import multiprocessing
import multiprocessing.connection
import random
import socket
import time
from collections import defaultdict
from dataclasses import dataclass, field
from multiprocessing.synchronize import Event
from pathlib import Path
from typing import Any, TextIO

RANKS = (1, 2, 3)
QUORUM = 2
TIMEOUT = 0.05  # seconds; a leader waits once or twice as long, so that two do not duel for ever

Json = dict[str, Any]
Number = list[Any]  # [round, leader], which Python compares as Paxos does, up to L9


class Log:
    """The file of one process. It counts its own lines, and has its own clock."""

    def __init__(self, file: TextIO) -> None:
        self._file = file
        self._start = time.monotonic()
        self.seq = 0
        self.write(
            "cluster",
            "header",
            acceptors=[f"A{rank}" for rank in RANKS],
            leaders=[f"L{rank}" for rank in RANKS],
            quorum={"phase1": QUORUM, "phase2": QUORUM},
            mode="classic",
        )

    def write(self, node: str, event: str, **fields: Any) -> None:
        """Write a line, before anything can follow from it."""
        t = round(time.monotonic() - self._start, 6)
        line = {"seq": self.seq, "t": t, "node": node, "event": event, **fields}
        print(json.dumps(line), file=self._file, flush=True)
        self.seq += 1


class Network:
    """Sends and receives messages, and logs both. A message carries its id."""

    def __init__(self, log: Log, udp: socket.socket, ports: dict[int, int]) -> None:
        self._log = log
        self._udp = udp
        self._ports = ports

    def send(self, node: str, to: str, body: Json, after: int = 0) -> None:
        """Send a message that rests on the record `after`."""
        message = f"{node}-{self._log.seq}"
        self._log.write(node, "sent", message=message, to=to, after=after, **body)
        datagram = json.dumps({"message": message, "from": node, "to": to, **body})
        self._udp.sendto(datagram.encode(), ("127.0.0.1", self._ports[int(to[1:])]))

    def receive(self, seconds: float) -> Json | None:
        """Return the next message, or None if none comes in time."""
        self._udp.settimeout(seconds)
        try:
            received: Json = json.loads(self._udp.recv(65_536))
        except TimeoutError:
            return None
        envelope = {key: received[key] for key in ("message", "from")}
        self._log.write(received["to"], "delivered", **envelope)
        return received


@dataclass
class Slot:
    """What an acceptor holds in one instance."""

    promised: Number = field(default_factory=list)
    vote: Json | None = None


class Acceptor:
    """Promises and votes. It ignores a number that is too low, so the leader times out."""

    def __init__(self, name: str, log: Log, network: Network, has_bug: bool) -> None:
        self.name = name
        self._log = log
        self._network = network
        self._has_bug = has_bug
        self._slots: dict[int, Slot] = defaultdict(Slot)
        self._mark = 0

    def on_prepare(self, prepare: Json) -> None:
        """Phase 1b."""
        number = prepare["number"]
        instance = prepare["first"]
        if number < self._slots[instance].promised:
            return
        if self._has_bug:
            self._slots[instance] = Slot(promised=number)  # THE BUG: this forgets the vote
        slot = self._slots[instance]
        slot.promised = number
        report = {"number": number, "reported": [slot.vote] if slot.vote else [], "compacted": 0}
        self._record("promised", from_instance=instance, to_instance=instance, **report)
        page = {"first": instance, "last": instance, "cursor": instance, "covers_to": None}
        self._answer(prepare, {"kind": "promise", **report, **page, "final": True})

    def on_accept(self, accept: Json) -> None:
        """Phase 2b."""
        number = accept["number"]
        instance = accept["instance"]
        slot = self._slots[instance]
        if number < slot.promised:
            return
        slot.promised = number
        slot.vote = {"instance": instance, "number": number, "value": accept["value"]}
        self._record("accepted", **slot.vote)
        intervals = [[instance, instance]]
        self._answer(accept, {"kind": "accepted", "number": number, "intervals": intervals})

    def _record(self, event: str, **fields: Any) -> None:
        self._mark += 1
        self._log.write(self.name, event, mark=self._mark, **fields)
        # A program with a disk calls fsync here. Without this line, the record would not count.
        self._log.write(self.name, "synced", mark=self._mark, records=1, bytes=0)

    def _answer(self, request: Json, body: Json) -> None:
        self._network.send(self.name, request["from"], body, after=self._mark)


class Leader:
    """Gets commands chosen. While it waits, it serves the acceptor of its process."""

    def __init__(self, name: str, log: Log, network: Network, acceptor: Acceptor) -> None:
        self.name = name
        self._log = log
        self._network = network
        self._acceptor = acceptor
        self._round = 0
        self._instance = 1

    def submit(self, command: Json) -> None:
        """Return once `command` is chosen."""
        while True:
            chosen = self._run_ballot(command)
            if chosen is not None:
                self._instance += 1
            if chosen == command:
                return

    def serve(self, seconds: float) -> Json | None:
        """Handle one message for the acceptor, or return one for the leader."""
        received = self._network.receive(seconds)
        if received is None or received["to"] == self.name:
            return received
        self._round = max(self._round, received["number"][0])
        if received["kind"] == "prepare":
            self._acceptor.on_prepare(received)
        else:
            self._acceptor.on_accept(received)
        return None

    def _run_ballot(self, command: Json) -> Json | None:
        """Run both phases under a new number; return the chosen value, or None after a timeout."""
        self._round += 1
        number = [self._round, self.name]
        instance = self._instance
        span = {"from_instance": instance, "to_instance": instance}
        self._log.write(self.name, "prepared", number=number, **span, reason="a command waits")
        page = {"first": instance, "last": instance, "cursor": instance}
        promises = self._ask({"kind": "prepare", "number": number, **page}, "promise")
        if not promises:
            return None
        votes = [vote for promise in promises for vote in promise["reported"]]
        value: Json = max(votes, key=lambda vote: vote["number"])["value"] if votes else command
        proposal = {"instance": instance, "number": number, "value": value}
        cited = [promise["message"] for promise in promises]
        self._log.write(self.name, "proposed", **proposal, promises=cited)
        answers = self._ask({"kind": "accept", **proposal, "chosen_up_to": 0}, "accepted")
        if not answers:
            return None
        voters = [answer["from"] for answer in answers]
        self._log.write(self.name, "learned", **proposal, source="votes", voters=voters)
        return value

    def _ask(self, request: Json, answer_kind: str) -> list[Json]:
        """Send a request to all acceptors; return the answers of a quorum, or none."""
        for rank in RANKS:
            self._network.send(self.name, f"A{rank}", request)
        answers: dict[str, Json] = {}
        deadline = time.monotonic() + random.uniform(TIMEOUT, 2 * TIMEOUT)
        while len(answers) < QUORUM:
            seconds = deadline - time.monotonic()
            if seconds <= 0:
                return []
            answer = self.serve(seconds)
            if answer and (answer["kind"], answer["number"]) == (answer_kind, request["number"]):
                answers[answer["from"]] = answer
        return list(answers.values())


def run_process(
    rank: int,
    udp: socket.socket,
    ports: dict[int, int],
    finished: dict[int, Event],
    options: argparse.Namespace,
) -> None:
    """Submit this process's commands, and then serve the others until they have finished."""
    with (options.folder / f"process{rank}.jsonl").open("w", encoding="utf-8") as file:
        log = Log(file)
        network = Network(log, udp, ports)
        leader = Leader(f"L{rank}", log, network, Acceptor(f"A{rank}", log, network, options.bug))
        client = f"C{rank}"
        for sequence in range(1, options.commands + 1):
            command = {"client": client, "sequence": sequence, "value": f"set x {rank}.{sequence}"}
            log.write(client, "submitted", client=client, sequence=sequence, command=command)
            leader.submit(command)
        finished[rank].set()
        while not all(event.is_set() for event in finished.values()):
            leader.serve(TIMEOUT)


def main() -> None:
    """Run the three processes."""
    parser = argparse.ArgumentParser(description="Run a Paxos of three processes, and log it.")
    parser.add_argument("folder", type=Path, help="where the three logs go")
    parser.add_argument("--commands", type=int, default=2, help="of each client")
    parser.add_argument("--bug", action="store_true", help="a new promise erases the vote")
    options = parser.parse_args()
    options.folder.mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as stack:
        sockets = {
            rank: stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for rank in RANKS
        }
        for udp in sockets.values():
            udp.bind(("127.0.0.1", 0))
        ports = {rank: udp.getsockname()[1] for rank, udp in sockets.items()}
        finished = {rank: multiprocessing.Event() for rank in RANKS}
        processes = {
            rank: multiprocessing.Process(
                target=run_process, args=(rank, udp, ports, finished, options), daemon=True
            )
            for rank, udp in sockets.items()
        }
        for process in processes.values():
            process.start()
        while running := [process.sentinel for process in processes.values() if process.is_alive()]:
            multiprocessing.connection.wait(running)
            if any(process.exitcode for process in processes.values()):
                raise SystemExit("a process has failed")


if __name__ == "__main__":
    main()
