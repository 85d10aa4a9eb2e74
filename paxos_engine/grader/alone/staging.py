"""Stages the moves of a single node in a real cluster, to see whether they do harm.

Each node gets a script of the messages that it is to get. The node itself has its moves, and the
acceptors have the requests that make them send its answers. Chance fills in the rest: which other
attempts there are, who promises them, and who votes for them. A node that waits for a message lets
the sender go on with its script.
"""

from __future__ import annotations

import random
from collections import deque
from collections.abc import Sequence

from paxos_engine.grader.alone.peers import SPARE_TIMEOUTS, Peers
from paxos_engine.grader.steps import CRASH, RANKS, TIMEOUT, Number
from paxos_engine.grader.story import Move, Run, play_alone, rank_of


class Staging:
    """One run in which the nodes of `moves` make them, as far as their real peers allow.

    A script consists of cues: moves whose message may end after its kind and number.
    """

    def __init__(self, peers: Peers, moves: Sequence[Move], rng: random.Random) -> None:
        self._run = Run(peers.program, peers.bounds.acceptors, len(RANKS), peers.model)
        self._peers, self._rules, self._rng = peers, peers.rules, rng
        self._moves: list[Move] = []
        for move in moves:
            if move.message[0] == "accept" and rng.random() < 0.6:  # its promise may be needed
                self._moves.append(move._replace(message=("prepare", move.message[1])))
            self._moves.append(move)
        self._scripts = {n: deque(m for m in self._moves if m.node == n) for n in self._run.states}
        self._subjects = list(dict.fromkeys(move.node for move in moves))
        self._agenda: dict[tuple[Number, int, Move], None] = {}  # acceptors' cues, after their turn
        self._waiting: set[str] = set()

    def play(self) -> Run:
        """Write the scripts and play them. Then give each proposal its chance, the lowest first."""
        run, order = self._run, self._rules.order
        attempts = sorted(self._attempts(), key=lambda each: (order(each[0]), each))
        # Harm takes one attempt that is chosen, and a last one that differs. Others get few votes.
        chosen = self._rng.choice(attempts[:-1] or [None])
        for number, owner in attempts:
            if owner not in self._subjects:
                timeout, limit = Move(owner, "", TIMEOUT), self._peers.bounds.lost + SPARE_TIMEOUTS
                needed = self._rules.numbers(rank_of(owner), limit)[number]
                self._scripts[owner] += [timeout] * (needed - self._scripts[owner].count(timeout))
            votes = run.majority if (number, owner) == chosen else self._rng.randrange(run.majority)
            self._cast(number, owner, votes, is_last=(number, owner) == attempts[-1])
        # An acceptor that makes up for a broken rule may forget to do so after a crash.
        crash_rate = self._rng.choice((0, 0, 0, 0.5))
        for *_, cue in sorted(self._agenda, key=lambda each: (order(each[0]), each[1])):
            if cue.node not in self._subjects and self._rng.random() < crash_rate:
                self._scripts[cue.node].append(Move(cue.node, "", CRASH))
            self._scripts[cue.node].append(cue)
        for node in (*self._subjects, *run.states):
            self._perform(node)
        accepts = [move for move in run.network if move.message[0] == "accept"]
        run.play(sorted(accepts, key=lambda move: order(move.message[1])))
        return run

    def _attempts(self) -> set[tuple[Number, str]]:
        """Return the numbers that the moves need, and up to two more, each with its owner."""
        peers, order = self._peers, self._rules.order
        requests = [(move.sender, move.message) for move in self._moves]
        played = play_alone(peers.program, peers.bounds.acceptors, self._moves)
        for move, _, step, _ in played[len(peers.prefix) :]:
            requests += [(move.node, message) for message, _ in step.sent]
            turn = None  # a request that is overtaken or repeated stays behind the one before it
            for index, (owner, request) in enumerate(peers.causes.get(move.message, ())):
                turn = max(turn or request[1], request[1], key=order)
                cue = Move(move.sender, owner, request[:2])
                self._agenda[turn, max(index, request[0] == "accept"), cue] = None
                requests.append((owner, request))
        needed = {(m[1], owner) for owner, m in requests if m[0] in ("prepare", "accept")}
        others = [each for each in peers.attempts if each[1] not in self._subjects]
        lower = sum(any(order(n) <= order(own) for own, _ in needed) for n, _ in others)
        others = [each for each in others[: lower + 1] if each not in needed]
        count = min(len(others), self._rng.choice((0, 1, 1, 2)))
        return needed.union(self._rng.sample(others, count))

    def _cast(self, number: Number, owner: str, votes: int, *, is_last: bool) -> None:
        """Choose who promises an attempt, mostly those that know of no vote, and who votes."""
        run, rng, is_below = self._run, self._rng, self._rules.is_below
        prepare, accept = ("prepare", number), ("accept", number)
        names = rng.sample(run.acceptors, len(run.acceptors))
        if rng.random() < (0.3 if is_last else 0.8):  # so that the attempts differ in their values
            cast = [cue for *_, cue in self._agenda if cue.message[0] == "accept"]
            names.sort(key={c.node for c in cast if is_below(c.message[1], number)}.__contains__)
        # An acceptor whose own moves get this far has either this prepare, or no time for it.
        asked = {move.node for move in self._moves if move[1:] == (owner, prepare)}
        busy = {m.node for m in self._moves if m.sender and not is_below(m.message[1], number)}
        names.sort(key=lambda name: (name not in asked, name in busy))
        promisers = names[: run.majority]
        self._scripts[owner] += [Move(owner, name, ("promise", number)) for name in promisers]
        if owner not in self._subjects:
            for request in self._peers.program.requests(rank_of(owner))[:1]:
                self._scripts[owner].append(Move(owner, "", request))
                if rng.random() < 0.3:  # for a leader that proposes only when it takes over
                    self._scripts[owner].appendleft(Move(owner, "", request))
        promises = [move for move in self._moves if move.message[0] == "promise"]
        excused = busy | {m.sender for m in promises if self._rules.hides(m.message, number)}
        names = names if rng.random() < 0.5 else rng.sample(names, len(names))
        votes -= sum(m[1] == owner and m.message[:2] == accept for m in self._moves)
        voters = [name for name in names if name not in excused][: max(0, votes)]
        for phase, request, receivers in ((0, prepare, promisers + voters), (1, accept, voters)):
            cues = [Move(name, owner, request) for name in receivers if name not in busy]
            self._agenda.update({(number, phase, cue): None for cue in cues})

    def _perform(self, node: str, until: Move | None = None) -> None:
        """Follow a node's script to its end, or until it has sent the message of a cue."""
        self._waiting.add(node)
        script, is_repeated = self._scripts[node], False
        while script and (is_repeated or not (until and self._matches(until))):
            cue = script.popleft()
            # If the moves repeat a prepare, its later answer is the one that matters.
            is_repeated = cue.message[0] == "prepare" and node in self._subjects and cue in script
            if cue.sender and cue.sender not in self._waiting:
                self._perform(cue.sender, cue)
            matches = self._matches(cue) or self._matches(cue._replace(message=cue.message[:2]))
            self._run.play(matches[-1:])
        self._waiting.remove(node)

    def _matches(self, cue: Move) -> list[Move]:
        if not cue.sender:
            return [cue]
        sent = (move for move in self._run.network if move[:2] == cue[:2])
        return [move for move in sent if move.message[: len(cue.message)] == cue.message]
