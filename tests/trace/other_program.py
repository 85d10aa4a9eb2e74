"""A seeded Paxos that shares no code with the engine, and logs as another program would.

Process n holds the nodes An and Ln. The client C1 has a process of its own.
"""

import copy
import json
import random
from collections import defaultdict
from pathlib import Path

ACCEPTORS = ["A1", "A2", "A3"]
LEADERS = ["L1", "L2", "L3"]
HEADER = {
    "t": 0.0, "node": "cluster", "event": "header", "acceptors": ACCEPTORS, "leaders": LEADERS,
    "quorum": {"phase1": 2, "phase2": 2}, "mode": "classic", "seed": 0, "faults": {},
}  # fmt: skip
MESSAGE_EVENTS = ("sent", "delivered")


class OtherProgram:
    """Runs one ballot after another, with random losses and delays. Rounds count per instance."""

    def __init__(self, seed, bug=""):
        self.lines = [copy.deepcopy(HEADER)]
        self._rng = random.Random(seed)
        self._bug = bug
        self._in_flight = []
        self._marks = defaultdict(int)
        self._promised = defaultdict(list)
        self._votes = {}
        self._rounds = defaultdict(int)
        self._next = dict.fromkeys(LEADERS, 1)
        self._ballots = {}

    def log(self, node, event, **fields):
        line = {"t": len(self.lines) / 1000, "node": node, "event": event, **fields}
        self.lines.append(json.loads(json.dumps(line)))

    def send(self, node, to, kind, **fields):
        message = f"m{len(self.lines)}"
        after = self._marks[node]
        self.log(node, "sent", message=message, to=to, after=after, kind=kind, **fields)
        self._in_flight.append({"message": message, "from": node, "to": to, "kind": kind, **fields})

    def record(self, node, event, **fields):
        self._marks[node] += 1
        self.log(node, event, mark=self._marks[node], **fields)
        self.log(node, "synced", mark=self._marks[node], records=1, bytes=1)

    def command(self, sequence):
        """Have a command chosen through one of the leaders, which first catches up."""
        leader = LEADERS[sequence % 3]
        command = {"client": "C1", "sequence": sequence, "value": f"set k {sequence}"}
        self.log("C1", "submitted", client="C1", sequence=sequence, command=command)
        self.send("C1", leader, "request", command=command)
        self.deliver(self._in_flight.pop())
        chosen = None
        while chosen != command:
            instance = self._next[leader]
            if chosen := self.ballot(leader, instance, command):
                self.log(
                    leader, "applied", instance=instance, command=chosen, result="ok",
                    state=f"after {instance}",
                )  # fmt: skip
                self._next[leader] += 1
        answer = {"client": "C1", "sequence": sequence, "instance": instance, "result": "ok"}
        self.send(leader, "C1", "reply", **answer)
        self.deliver(self._in_flight.pop())
        self.log("C1", "answered", **answer, outcome="chosen", seconds=0.1)

    def ballot(self, leader, instance, command):
        self._rounds[leader, instance] += 1
        number = [self._rounds[leader, instance], leader]
        span = {"from_instance": instance, "to_instance": instance}
        self.log(leader, "prepared", number=number, **span, reason="asked")
        page = {"first": instance, "last": instance, "cursor": instance}
        promises = self.ask(leader, "prepare", number=number, **page)
        if not promises:
            return None
        votes = [vote for promise in promises for vote in promise["reported"]]
        value = max(votes, key=lambda vote: vote["number"])["value"] if votes else command
        proposal = {"instance": instance, "number": number, "value": value}
        if self._bug == "ignores reports":
            proposal["value"] = command
        self.log(leader, "proposed", **proposal, promises=[it["message"] for it in promises])
        voters = [it["from"] for it in self.ask(leader, "accept", **proposal, chosen_up_to=0)]
        if not voters:
            return None
        self.log(leader, "learned", **proposal, source="votes", voters=voters)
        return proposal["value"]

    def ask(self, leader, kind, **fields):
        """Return the answers of a quorum, or none. Other messages stay in flight."""
        for acceptor in ACCEPTORS:
            self.send(leader, acceptor, kind, **fields)
        asked = {message["message"] for message in self._in_flight[-3:]}
        answers = []
        while self._in_flight and len(answers) < 2:
            message = self._in_flight.pop(self._rng.randrange(len(self._in_flight)))
            if self._rng.random() < 0.05:
                continue
            count = len(self._in_flight)
            self.deliver(message)
            if message["message"] in asked and message["to"] == leader:
                answers.append(message)
            elif message["message"] in asked:
                asked.update(answer["message"] for answer in self._in_flight[count:])
        return answers if len(answers) == 2 else []

    def deliver(self, message):
        node = message["to"]
        self.log(node, "delivered", **{key: message[key] for key in ("message", "from")})
        if message["kind"] not in ("prepare", "accept"):
            return
        number = message["number"]
        instance = message.get("instance", message.get("first"))
        if number < self._promised[node, instance]:
            return
        self._promised[node, instance] = number
        if message["kind"] == "accept":
            vote = {"instance": instance, "number": number, "value": message["value"]}
            self._votes[node, instance] = vote
            self.record(node, "accepted", **vote)
            intervals = [[instance, instance]]
            self.send(node, message["from"], "accepted", number=number, intervals=intervals)
            return
        vote = None if self._bug == "hides votes" else self._votes.get((node, instance))
        report = {"number": number, "reported": [vote] if vote else [], "compacted": 0}
        self.record(node, "promised", from_instance=instance, to_instance=instance, **report)
        page = {"first": instance, "last": instance, "cursor": instance, "covers_to": None}
        self.send(node, message["from"], "promise", **report, **page, final=True)


def run(seed=0, commands=3, bug="", level="everything"):
    """Return the lines of a run in their true order, without `seq`."""
    program = OtherProgram(seed, bug)
    for sequence in range(1, commands + 1):
        program.command(sequence)
    if level == "everything":
        return program.lines
    header, *rest = program.lines
    return [header | {"level": level}, *(it for it in rest if it["event"] not in MESSAGE_EVENTS)]


def encoded(lines):
    """Return lines as a file has them, numbered unless they have a `seq`."""
    return [f"{json.dumps({'seq': seq, **line})}\n".encode() for seq, line in enumerate(lines)]


def by_process(lines, offsets=(0.0, 0.03, -0.03, 0.06)):
    """Return the lines of each process by file name, each with a clock that is off."""
    header, *rest = lines
    names = ("client.jsonl", "p1.jsonl", "p2.jsonl", "p3.jsonl")
    files = {name: [header] for name in names}
    for line in rest:
        process = 0 if line["node"] == "C1" else int(line["node"][1])
        files[names[process]].append(line | {"t": line["t"] + offsets[process]})
    return files


def saved(folder, files):
    """Write files of lines into a folder, and return their paths as text."""
    for name, lines in files.items():
        Path(folder, name).write_bytes(b"".join(encoded(lines)))
    return [str(Path(folder, name)) for name in files]
