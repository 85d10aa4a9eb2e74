"""Seeded runs of several Paxos designs, and harms to plant in them. Nothing of the checker is used.

A run is correct because its nodes follow the protocol, over a network that loses, repeats and
reorders messages. A harm is wrong because it is built against the run's own record of who has
promised, voted and decided what.
"""

import json
import random
from collections import Counter, defaultdict
from itertools import chain
from typing import NamedTuple

DESIGNS = ("flexible quorums", "shared numbers", "skips phase 1", "whole logs", "stores decisions")
INSTANCES = range(4)
NOTHING = (0, 0)
"""A ballot is (round, leader). This one is below all others."""


class Step(NamedTuple):
    """What a node has done. A promise without an instance covers all."""

    node: int
    event: str
    instance: int | None
    ballot: tuple[int, int] | None = None
    value: str | None = None


class Run:
    """Plays one run. Node n is acceptor and leader; `steps` has what happened, in order."""

    def __init__(self, seed, designs=None, length=200):
        rng = random.Random(seed)
        self.rng = rng
        chosen_designs = {design for design in DESIGNS if rng.random() < 0.4}
        self.designs = chosen_designs if designs is None else set(designs)
        self.nodes = range(1, rng.choice([3, 3, 4, 5]) + 1)
        size = len(self.nodes)
        self.phase2 = rng.randint(1, size) if self.does("flexible quorums") else size // 2 + 1
        self.phase1 = size - self.phase2 + 1
        if self.does("shared numbers"):  # only one leader may get the promises for a number
            self.phase1 = max(self.phase1, size // 2 + 1)
        self.is_multi = self.does("whole logs") or rng.random() < 0.5
        self.steps = []
        self._network = []
        self._promised = defaultdict(lambda: NOTHING)  # by node and instance
        self._votes = defaultdict(dict)  # by node: instance -> (ballot, value)
        self._decided = defaultdict(dict)  # by node: instance -> value
        self._round = Counter()
        self._answers = defaultdict(dict)
        if self.does("skips phase 1"):  # the lowest ballot of all belongs to node 1
            self._propose((0, 1), dict.fromkeys(INSTANCES[:2]))
        for _ in range(length):
            self._step()

    def does(self, design):
        return design in self.designs

    def order(self, ballot):
        """Return what the nodes compare of a ballot."""
        is_shared = self.does("shared numbers") and ballot[0]
        return (ballot[0], 0) if is_shared else ballot

    def _step(self):
        luck = self.rng.random()
        if luck < 0.06 or not self._network:
            self._prepare(self.rng.choice(self.nodes))
            return
        index = self.rng.randrange(max(0, len(self._network) - 8), len(self._network))
        index = self.rng.randrange(len(self._network)) if luck < 0.2 else index
        handle, *arguments = self._network[index] if luck > 0.95 else self._network.pop(index)
        if self.rng.random() < 0.9:
            handle(*arguments)

    def _broadcast(self, handle, *arguments):
        self._network += [(handle, node, *arguments) for node in self.nodes]

    def _prepare(self, leader):
        self._round[leader] += self.rng.randint(1, 2)
        instance = None if self.is_multi else self.rng.choice(INSTANCES)
        self._broadcast(self._on_prepare, (self._round[leader], leader), instance)

    def _on_prepare(self, node, ballot, instance):
        self._round[node] = max(self._round[node], ballot[0] - 1)
        if self.order(ballot) <= self.order(self._promised[node, instance]):
            return
        self._promised[node, instance] = ballot
        self.steps.append(Step(node, "promised", instance, ballot))
        self._network.append((self._on_promise, node, ballot, instance, dict(self._votes[node])))

    def _on_promise(self, acceptor, ballot, instance, votes):
        answers = self._answers[ballot, instance, "promised"]
        if acceptor in answers or len(answers) >= self.phase1:
            return
        answers[acceptor] = votes
        if len(answers) < self.phase1:
            return
        values = dict.fromkeys(INSTANCES if self.is_multi else [instance])
        if self.does("whole logs"):
            newest = max(answers.values(), key=lambda log: (log.get(0, (NOTHING,))[0], len(log)))
            values = dict.fromkeys(INSTANCES[: len(newest) + self.rng.randint(0, 2)])
            values |= {at: value for at, (_, value) in newest.items()}
        else:
            for at in values:
                reported = [held[at] for held in answers.values() if at in held]
                values[at] = max(reported, default=(NOTHING, None))[1]
        self._propose(ballot, values)

    def _propose(self, ballot, values):
        """Propose the `values` by instance, and a new one where there is none."""
        values = {at: value or f"{ballot[0]}.{ballot[1]} in {at}" for at, value in values.items()}
        for at, value in values.items():
            self.steps.append(Step(ballot[1], "proposed", at, ballot, value))
            if self.does("whole logs"):
                continue
            self._broadcast(self._on_accept, ballot, {at: value})
        if self.does("whole logs") and values:
            self._broadcast(self._on_accept, ballot, values)

    def _on_accept(self, node, ballot, values):
        scope = None if self.is_multi else min(values)
        if self.order(ballot) < self.order(self._promised[node, scope]):
            return
        if self.order(ballot) > self.order(self._promised[node, scope]):
            self._promised[node, scope] = ballot
        if self.does("whole logs"):
            self._votes[node].clear()  # a longer log is cut back to that of the leader
        for at, value in values.items():
            self._votes[node][at] = (ballot, value)
            self.steps.append(Step(node, "accepted", at, ballot, value))
            self._network.append((self._on_vote, node, at, ballot, value))

    def _on_vote(self, acceptor, instance, ballot, value):
        answers = self._answers[ballot, instance, "accepted"]
        is_new = acceptor not in answers
        answers[acceptor] = value
        if is_new and len(answers) == self.phase2:
            self._on_decision(ballot[1], instance, ballot, value)
            self._broadcast(self._on_decision, instance, ballot, value)

    def _on_decision(self, node, instance, ballot, value):
        if instance in self._decided[node]:
            return
        self._decided[node][instance] = value
        self.steps.append(Step(node, "decided", instance, None, value))
        if self.does("stores decisions"):  # as a vote, whatever it has promised
            self.steps.append(Step(node, "accepted", instance, ballot, value))


# --- bugs: runs whose acceptors may go backwards -----------------------------------------------


class ForgetsPromises(Run):
    """An acceptor sometimes loses its promise, but keeps its votes."""

    def _on_prepare(self, node, ballot, instance):
        if self.rng.random() < 0.3:
            self._promised[node, instance] = NOTHING
        super()._on_prepare(node, ballot, instance)


class VotesWithoutPromising(Run):
    """A vote does not raise the promise, so an older accept can overwrite it."""

    def _on_prepare(self, node, ballot, instance):
        if node != self.nodes[-1]:  # otherwise a promise nearly always hides the bug
            super()._on_prepare(node, ballot, instance)

    def _on_accept(self, node, ballot, values):
        promised = self._promised.copy()
        super()._on_accept(node, ballot, values)
        self._promised = promised


def goes_backwards(run, steps):
    """Return whether a node promises or votes lower than before, except to repeat its decision."""
    highest = defaultdict(lambda: NOTHING)
    decisions = set()
    for node, event, instance, ballot, value in steps:
        if event == "decided":
            decisions.add((node, instance, value))
        elif event != "proposed" and (node, instance, value) not in decisions:
            if run.order(ballot) < highest[node, event, instance]:
                return True
            highest[node, event, instance] = run.order(ballot)
    return False


# --- harms: each returns the steps of a run with one more mistake, or None if it cannot ---------


def _before_decisions(run, instance):
    """Return the steps up to the first decision in an instance, and the others."""
    events = [(step.event, step.instance) for step in run.steps]
    end = events.index(("decided", instance)) if ("decided", instance) in events else len(events)
    return run.steps[:end], run.steps[end:]


def _fresh_ballot(run, above=1):
    highest = max(step.ballot[0] for step in run.steps if step.ballot)
    return highest + above, run.rng.choice(run.nodes)


def _pick(run, event):
    """Return a random step of this kind. A vote is one from before any decision."""
    steps = [
        step for at in INSTANCES for step in _before_decisions(run, at)[0] if step.instance == at
    ]
    steps = [step for step in (run.steps if event == "decided" else steps) if step.event == event]
    return run.rng.choice(steps) if steps else None


def _inserted(run, instance, *steps):
    before, after = _before_decisions(run, instance)
    return [*before, *steps, *after]


def votes_below_its_promise(run):
    if vote := _pick(run, "accepted"):
        promise = Step(vote.node, "promised", vote.instance, _fresh_ballot(run))
        return _inserted(run, vote.instance, promise, vote)
    return None


def two_values_under_one_ballot(run):
    if vote := _pick(run, "accepted"):
        second = vote._replace(node=run.rng.choice(run.nodes), value="other")
        return _inserted(run, vote.instance, second)
    return None


def overrules_a_chosen_value(run):
    if decision := _pick(run, "decided"):
        vote = Step(
            run.rng.choice(run.nodes), "accepted", decision.instance, _fresh_ballot(run), "other"
        )
        return _inserted(run, decision.instance, vote)
    return None


def overrules_a_value_that_may_be_chosen(run):
    """In a new instance, two leaders get one vote each, and the second has skipped phase 1."""
    first, second, *_ = run.nodes
    instance = len(INSTANCES)
    low = _fresh_ballot(run)
    steps = [Step(node, "promised", instance, low) for node in run.nodes]
    steps.append(Step(first, "accepted", instance, low, "one"))
    steps.append(Step(second, "accepted", instance, _fresh_ballot(run, 2), "other"))
    return [*run.steps, *steps] if run.phase2 < len(run.nodes) else None


def decides_another_value(run):
    if decision := _pick(run, "decided"):
        return [*run.steps, decision._replace(node=run.rng.choice(run.nodes), value="other")]
    return None


def decides_on_too_few_votes(run):
    instance = len(INSTANCES)
    ballot = _fresh_ballot(run)
    voters = run.rng.sample(run.nodes, run.phase2 - 1)
    votes = [Step(node, "accepted", instance, ballot, "other") for node in voters]
    return [*run.steps, *votes, Step(ballot[1], "decided", instance, None, "other")]


PROVEN_IN_ANY_ORDER = (
    votes_below_its_promise,
    two_values_under_one_ballot,
    overrules_a_chosen_value,
    decides_another_value,
)
HARMS = (*PROVEN_IN_ANY_ORDER, overrules_a_value_that_may_be_chosen, decides_on_too_few_votes)


# --- the files of a run ------------------------------------------------------------------------


def plain_files(run, steps, written=None):
    """Return the lines of each node's plain log, with ballots as `written` or in a usual form."""
    size = len(run.nodes)
    forms = [list, lambda it: f"{it[0]}.{it[1]}", lambda it: it[0] * (size + 1) + it[1]]
    written = written or run.rng.choice(forms)
    first = run.rng.choice([0, 1, -3, 10**12])
    files = {node: [] for node in run.nodes}
    for step in steps:
        line = {"node": step.node, "event": step.event}
        if step.instance is not None:
            line["instance"] = first + step.instance
        if step.ballot:
            line["ballot"] = written(run.order(step.ballot))
        if step.value:
            line["value"] = {"text": step.value}
        files[step.node].append(f"{json.dumps(line)}\n".encode())
    return list(files.values())


def appended_to_an_earlier_run(run):
    """Return the plain files of a logger that appends; none if no line shows the new start."""
    earlier = Run(run.rng.random(), run.designs)
    while (earlier.nodes, earlier.phase2) != (run.nodes, run.phase2):
        earlier = Run(run.rng.random(), run.designs)
    steps = earlier.steps + run.steps
    return plain_files(run, steps) if goes_backwards(run, steps) else []


def with_the_leader_first(run):
    """Return plain files whose ballots are [leader, round]."""
    return plain_files(run, run.steps, lambda ballot: ballot[::-1])


def with_printed_messages(run, files):
    """Return plain files in which any node prints, at any time, the messages behind each line."""
    requests = {"promised": "prepare", "accepted": "accept", "decided": "commit"}
    noisy = [list(lines) for lines in files]
    for line in chain.from_iterable(files):
        body = json.loads(line)
        event = body.pop("event")
        request = requests.get(event, "accept")
        sender = body.pop("node")
        node = run.rng.choice(run.nodes)
        forms = [
            {"type": request, **body},
            {"type": request, "node": node, **body},
            {"type": event, "node": node, **body},
            {"event": request, **body},
            {"event": event, "from": sender, **body},
            {"msg": "handling", "node": node, **body},
        ]
        whole = json.dumps(run.rng.choice(forms))
        printed = run.rng.choice([whole, f"received {whole}", f"got {json.dumps(forms[0]):.25}..."])
        lines = run.rng.choice(noisy)
        lines.insert(run.rng.randint(0, len(lines)), f"{printed}\n".encode())
    return noisy


def full_lines(run, steps):
    """Return a run in the full form without messages and without `seq`, the header first."""
    header = {
        "t": 0, "event": "header", "level": "protocol", "mode": "multi",
        "acceptors": [f"A{node}" for node in run.nodes],
        "leaders": [f"L{node}" for node in run.nodes],
        "quorum": {"phase1": run.phase1, "phase2": run.phase2},
    }  # fmt: skip
    lines = [header]
    commands = {}
    marks = Counter()
    votes = defaultdict(dict)
    proposed = set()

    def add(node, event, **fields):
        lines.append({"t": len(lines) / 1000, "node": node, "event": event, **fields})

    for node, event, instance, ballot, value in steps:
        if value and value not in commands:
            commands[value] = {"client": "C1", "sequence": len(commands) + 1, "value": value}
            add("C1", "submitted", client="C1", sequence=len(commands), command=commands[value])
        at = (instance or 0) + 1
        number = ballot and [ballot[0], f"L{ballot[1]}"]
        vote = {"instance": at, "number": number, "value": commands.get(value)}
        if event in ("proposed", "accepted") and (at, ballot, value) not in proposed:
            proposed.add((at, ballot, value))
            add(number[1], "proposed", **vote)
        if event == "decided":
            add(f"L{node}", event, instance=at, value=commands[value])
        if event not in ("promised", "accepted"):
            continue
        marks[node] += 1
        if event == "accepted":
            votes[node][at] = vote
            add(f"A{node}", event, **vote, mark=marks[node])
        else:
            span = {"from_instance": at, "to_instance": None if instance is None else at}
            held = [it for key, it in sorted(votes[node].items()) if instance in (None, key - 1)]
            add(f"A{node}", event, number=number, **span, reported=held, mark=marks[node])
        add(f"A{node}", "synced", mark=marks[node])
    return lines


def full_files(run, steps):
    """Return the lines of each process in the full form, each with a clock that is off."""
    header, *rest = full_lines(run, steps)
    offsets = {node: run.rng.uniform(0, 0.5) for node in run.nodes}
    files = {node: [header] for node in run.nodes}
    for line in rest:
        node = int(line["node"][1:])
        files[node].append(line | {"t": line["t"] + offsets[node]})
    return list(files.values())
