"""Two learners on a simulated link: L1 lags, and fetches from L2."""

import heapq
import random
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.history import transfer
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.window import MAX_REQUESTS
from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.messages import CatchUpReply, Envelope, Message, SnapshotChunk
from paxos_engine.roles.values import Command, ProposalNumber


@dataclass
class Network:
    """Times are in seconds. Only L2's replies queue, each for `per_reply`."""

    rtt: float = 0.02
    per_reply: float = 0.0
    jitter: float = 0.0
    loss: float = 0.0
    duplicates: float = 0.0
    seed: int = 0


def learner(kind: type[Learner], peers: tuple[str, ...], window: int, retain: int) -> Learner:
    config = ProtocolConfig(acceptors=1, room=2 * window * transfer.CHUNK_BYTES, retain=retain)
    made = kind(config.quorums, peers, config, ReplicatedLog(), PaxosLeaderProtocol)
    made.log.open_initial_session("c")
    return made


class Link:
    """Runs the transfer on a virtual clock. `drops` may lose chosen messages."""

    def __init__(
        self,
        network: Network,
        window: int = MAX_REQUESTS,
        retain: int = 10_000,
        kind: type[Learner] = Learner,
    ) -> None:
        self.network = network
        self.receiver = learner(kind, ("L2", "L3"), window, retain)  # L3 never answers
        self.sender = learner(kind, ("L1",), window, retain)
        self.now = 0.0
        self.drops: Callable[[Message], bool] = lambda message: False
        self.sent: list[tuple[float, str, Message]] = []
        self.most_replies_in_flight = 0
        self.longest_queue = 0.0
        self.busy_until = 0.0  # L2's replies leave no earlier
        self._rng = random.Random(network.seed)
        self._order = count()
        self._in_flight: list[tuple[float, int, str, Message]] = []

    def choose(self, entries: int, size: int) -> None:
        """Add entries with values of `size` bytes to L2's log."""
        log = self.sender.log
        for instance in range(log.chosen_up_to + 1, log.chosen_up_to + entries + 1):
            command = Command("c", instance, f"set k{instance} {'v' * size}", instance)
            log.learn(instance, ProposalNumber(1, 2), command)
        self.sender.apply(Effects())

    def compact(self) -> None:
        """Let L2 take a snapshot, and compact as much as it will."""
        self.sender.take_snapshot(Effects())
        self.sender.compact(self.sender.snapshot_applied, self.now, Effects())

    def of_kind(self, kind: type) -> list:
        return [message for _, _, message in self.sent if type(message) is kind]

    def run_until(self, condition: Callable[[], object]) -> None:
        self.receiver.on_peer_progress(self.sender.log.chosen_up_to, self.now)
        while not condition():
            assert self.now < 600, "the transfer never ends"
            self._step()

    def finish(self) -> float:
        """Run until L1 has L2's state; return the seconds since its first request."""
        self.run_until(lambda: self.receiver.log.state == self.sender.log.state)
        return self.now - self.sent[0][0]

    def _step(self) -> None:
        effects = Effects()
        timer = self.receiver.ask_at
        if self._in_flight and (timer is None or self._in_flight[0][0] <= timer):
            self.now, _, to, message = heapq.heappop(self._in_flight)
            if type(message) is SnapshotChunk:
                self.receiver.on_snapshot_chunk("L2", "", message, self.now, effects)
            elif to == "L1":
                self.receiver.receive(Envelope("", "L2", to, message), self.now, effects)
            else:
                self.sender.receive(Envelope("", "L1", to, message), self.now, effects)
        else:
            self.now = max(self.now, timer)
            self.receiver.tick("L2", self.now, effects)
        self.receiver.apply(effects)
        for outgoing in effects.messages:
            self._send(outgoing.to, outgoing.message)

    def _send(self, to: str, message: Message) -> None:
        network = self.network
        rng = self._rng
        leaves_at = self.now
        self.sent.append((self.now, to, message))
        if to == "L3" or self.drops(message) or rng.random() < network.loss:
            return
        if type(message) in (SnapshotChunk, CatchUpReply):
            self.longest_queue = max(self.longest_queue, self.busy_until - self.now)
            leaves_at = max(self.now, self.busy_until) + network.per_reply
            self.busy_until = leaves_at
        for _ in range(1 + (rng.random() < network.duplicates)):
            due = leaves_at + network.rtt / 2 + rng.random() * network.jitter
            heapq.heappush(self._in_flight, (due, next(self._order), to, message))
        replies = sum(packet[2] == "L1" for packet in self._in_flight)
        self.most_replies_in_flight = max(self.most_replies_in_flight, replies)
