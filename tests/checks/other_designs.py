"""A seeded Paxos with switches for designs other than ours, and for bugs.

Three leaders compete for three slots, over a network that loses, repeats and reorders messages.
Process n holds An and Ln, and may be killed. The program itself knows whether a run went wrong.
"""

import json
import random
from collections import defaultdict

from tests.trace.other_program import ACCEPTORS, HEADER, LEADERS

DESIGNS = (
    "reports all votes", "answers any prepare", "votes do not promise", "drops decided",
    "logs drops", "repeats itself", "skips phase 1", "waits for more", "cites nothing",
    "uses two promises", "names no voters", "logs decided", "answers early", "raises promise",
)  # fmt: skip
BUGS = (
    "ignores reports", "takes the lowest", "accepts anything", "forgets votes", "forgets promises",
    "one promise is enough", "one vote is enough", "all skip phase 1", "reuses dropped",
)  # fmt: skip
SLOTS = (1, 2, 3)
ZERO = [0, "L0"]


class Run:
    """Plays one run with some of `DESIGNS` and `BUGS`, and keeps its `lines`."""

    def __init__(self, seed, switches, steps=250):
        self.rng = random.Random(seed)
        self.switches = switches
        self.lines = [HEADER | {"own": ["decide"]}]
        self.network = []
        self.decided = defaultdict(set)
        self.nodes = {name: Acceptor(self, name) for name in ACCEPTORS}
        self.nodes |= {name: Leader(self, name) for name in LEADERS}
        for _ in range(steps):
            self.step()

    @property
    def has_two_values(self):
        return any(len(values) > 1 for values in self.decided.values())

    def step(self):
        luck = self.rng.random()
        process = self.rng.randint(1, 3)
        if luck < 0.02:
            self.nodes[f"A{process}"].restart()
            self.nodes[f"L{process}"].restart()
        elif luck < 0.1 or not self.network:
            self.nodes[f"L{process}"].time_out()
        else:
            message = self.rng.choice(self.network)
            if luck > 0.15:
                self.network.remove(message)
            if luck < 0.9:
                node = self.nodes[message["to"]]
                node.log("delivered", **{key: message[key] for key in ("message", "from")})
                getattr(node, f"on_{message['kind']}")(message)


class Node:
    """Logs and sends."""

    def __init__(self, run, name):
        self.run = run
        self.name = name
        self.mark = 0

    def does(self, switch):
        return switch in self.run.switches

    def log(self, event, **fields):
        line = {"t": len(self.run.lines) / 1000, "node": self.name, "event": event, **fields}
        self.run.lines.append(json.loads(json.dumps(line)))

    def send(self, receivers, kind, **fields):
        for to in receivers:
            message = {"message": f"m{len(self.run.lines)}", "to": to, "kind": kind, **fields}
            self.log("sent", after=self.mark, **message)
            self.run.network.append(message | {"from": self.name})


class Acceptor(Node):
    """Has a promise and a list of votes for each slot."""

    def __init__(self, run, name):
        super().__init__(run, name)
        self.promised = {}
        self.votes = {}
        self.dropped = set()

    def record(self, event, **fields):
        self.mark += 1
        self.log(event, mark=self.mark, **fields)
        self.log("synced", mark=self.mark, records=1, bytes=1)

    def on_prepare(self, message):
        slot = message["first"]
        number = message["number"]
        promised = self.promised.get(slot, ZERO)
        if slot in self.dropped or (number < promised and not self.does("answers any prepare")):
            return
        self.promised[slot] = max(number, promised)
        votes = sorted(self.votes.get(slot, []), key=lambda vote: vote["number"], reverse=True)
        reported = votes if self.does("reports all votes") else votes[:1]
        report = {"number": number, "reported": reported, "compacted": 0}
        self.record("promised", from_instance=slot, to_instance=slot, **report)
        page = {"first": slot, "last": slot, "cursor": slot, "covers_to": None, "final": True}
        self.send([message["from"]], "promise", **report, **page)

    def on_accept(self, message):
        slot = message["instance"]
        number = message["number"]
        promised = self.promised.get(slot, ZERO)
        if slot in self.dropped or (number < promised and not self.does("accepts anything")):
            return
        if not self.does("votes do not promise"):
            self.promised[slot] = max(number, promised)
        vote = {"instance": slot, "number": number, "value": message["value"]}
        self.votes.setdefault(slot, []).append(vote)
        self.record("accepted", **vote)
        self.send([message["from"]], "accepted", number=number, intervals=[[slot, slot]])

    def on_decide(self, message):
        slot = message["instance"]
        if self.does("drops decided") or self.does("reuses dropped"):
            self.votes.pop(slot, None)
            self.promised.pop(slot, None)
            if not self.does("reuses dropped"):
                self.dropped.add(slot)
            if self.does("logs drops") and self.dropped == set(range(1, slot + 1)):
                self.log("compacted", up_to=slot)

    def restart(self):
        if self.does("forgets votes"):
            self.votes.clear()
        if self.does("forgets promises"):
            self.promised.clear()
        highest = max(self.promised.values(), default=ZERO)
        if self.does("raises promise"):
            highest = [highest[0] + 1, "L1"]
            self.promised = dict.fromkeys(SLOTS, highest)
        self.log("restarted", promised=highest, accepted=len(self.votes), applied=0, mark=self.mark)


class Leader(Node):
    """Proposes its one command for the first slot that it has not learned."""

    def __init__(self, run, name):
        super().__init__(run, name)
        self.command = {"client": name, "sequence": 1, "value": {"op": "add", "by": name}}
        self.log("submitted", client=name, sequence=1, command=self.command)
        self.rounds = dict.fromkeys(SLOTS, 0)  # all that it keeps in a restart
        self.forget()

    def forget(self):
        self.learned = {}
        self.applied = 0
        self.ballot = None

    def restart(self):
        self.forget()
        self.log("restarted", promised=None, accepted=0, applied=0, mark=0)

    def time_out(self):
        slot = self.applied + 1
        if slot not in SLOTS:
            return
        if self.ballot and self.does("repeats itself") and self.run.rng.random() < 0.5:
            self.propose() if self.value else self.prepare()
            return
        self.rounds[slot] += 1
        self.ballot = {"instance": slot, "number": [self.rounds[slot], self.name]}
        self.promises = {}
        self.voters = set()
        self.value = None
        is_owner = self.does("skips phase 1") and self.name == LEADERS[slot - 1]
        if self.rounds[slot] == 1 and (is_owner or self.does("all skip phase 1")):
            self.ballot["number"] = [0, self.name]
            self.value = self.command
            self.propose()
        else:
            self.prepare()

    def prepare(self):
        slot, number = self.ballot.values()
        self.log("prepared", number=number, from_instance=slot, to_instance=slot, reason="")
        self.send(ACCEPTORS, "prepare", number=number, first=slot, last=slot, cursor=slot)

    def on_promise(self, message):
        if self.ballot != {"instance": message["first"], "number": message["number"]} or self.value:
            return
        self.promises[message["from"]] = message
        needed = self.run.rng.choice([2, 3]) if self.does("waits for more") else 2
        if len(self.promises) < needed and not self.does("one promise is enough"):
            return
        promises = list(self.promises.values())
        used = promises[-2:] if self.does("uses two promises") else promises
        votes = [vote for promise in used for vote in promise["reported"]]
        self.value = self.command
        if votes and not self.does("ignores reports"):
            pick = min if self.does("takes the lowest") else max
            self.value = pick(votes, key=lambda vote: vote["number"])["value"]
        self.propose()

    def propose(self):
        ids = [promise["message"] for promise in self.promises.values()]
        cited = [] if self.does("cites nothing") else ids
        self.log("proposed", **self.ballot, value=self.value, promises=cited)
        self.send(ACCEPTORS, "accept", **self.ballot, value=self.value, chosen_up_to=0)

    def on_accepted(self, message):
        if self.ballot != {"instance": message["intervals"][0][0], "number": message["number"]}:
            return
        self.voters.add(message["from"])
        if len(self.voters) >= 2 or self.does("one vote is enough"):
            decision = {**self.ballot, "value": self.value}
            voters = [] if self.does("names no voters") else sorted(self.voters)
            self.ballot = None
            self.learn(**decision, source="votes", voters=voters)
            self.send([*ACCEPTORS, *LEADERS], "decide", **decision)

    def on_decide(self, message):
        self.learn(message["instance"], message["number"], message["value"], source="decision")

    def learn(self, instance, number, value, **source):
        self.run.decided[instance].add(value["client"])
        self.learned[instance] = value
        if self.does("logs decided"):
            self.log("decided", instance=instance, value=value)
        else:
            self.log("learned", instance=instance, number=number, value=value, **source)
        if self.does("answers early"):
            self.answer(instance)
        while command := self.learned.get(self.applied + 1):
            self.applied += 1
            self.log("applied", instance=self.applied, command=command, result=1, state="")
            self.answer(self.applied)

    def answer(self, slot):
        if self.learned[slot] == self.command:
            answer = {"instance": slot, "result": 1, "outcome": "chosen", "seconds": 0}
            self.log("answered", client=self.name, sequence=1, **answer)


def lives(lines):
    """Return, for each process, the lines of each of its lives. Each begins with the header."""
    header, *rest = lines
    found = {f"p{number}": [[header]] for number in (1, 2, 3)}
    for line in rest:
        own = found[f"p{line['node'][1]}"]
        if line["event"] == "restarted" and line["node"] in ACCEPTORS:
            own.append([header | {"t": line["t"]}])
        own[-1].append(line)
    return found
