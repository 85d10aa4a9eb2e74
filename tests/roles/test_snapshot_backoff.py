"""A leader that cannot load a snapshot fetches it less and less often, and never gives up."""

import random
from itertools import pairwise

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.history.transfer import make_chunk
from paxos_engine.roles.messages import CatchUpReply, Envelope, SnapshotRequest
from tests.roles.link import Link, Network


def break_restore(monkeypatch, link):
    """Make every `restore` fail; return the list that gets the time of each attempt."""
    attempts = []

    def restore(machine, snapshot):
        attempts.append(link.now)
        raise MemoryError

    monkeypatch.setattr(KeyValueStore, "restore", restore)
    return attempts


@pytest.mark.parametrize("seed", range(10))
def test_the_wait_doubles_up_to_half_a_minute_and_a_later_attempt_can_succeed(monkeypatch, seed):
    rng = random.Random(seed)
    network = Network(jitter=rng.uniform(0, 0.1), duplicates=rng.choice([0, 0.5]), seed=seed)
    link = Link(network)
    link.choose(rng.choice([1, 10]), 10_000)
    link.compact()
    with monkeypatch.context() as broken:
        attempts = break_restore(broken, link)
        link.run_until(lambda: len(attempts) == 8)
    waits = [later - earlier for earlier, later in pairwise(attempts)]
    for wait, expected in zip(waits, [1, 2, 4, 8, 16, 30, 30], strict=True):
        assert expected <= wait < expected + 3
    link.finish()
    assert link.now < attempts[-1] + 33


def test_a_loaded_snapshot_ends_the_backoff(monkeypatch):
    link = Link(Network())
    for _ in range(2):
        link.choose(1, 10)
        link.compact()
        with monkeypatch.context() as broken:
            attempts = break_restore(broken, link)
            link.run_until(lambda attempts=attempts: len(attempts) == 5)
        assert attempts[1] - attempts[0] < 3
        link.finish()


def asks_for_snapshot(learner, peer):
    """Return whether `learner` asks `peer` for its snapshot, on hearing that the log is gone."""
    effects = Effects()
    learner.receive(Envelope("", peer, "L1", CatchUpReply(1, (), 5, 5)), 0.1, effects)
    return any(type(outgoing.message) is SnapshotRequest for outgoing in effects.messages)


@pytest.mark.parametrize(("options", "asks_again"), [({}, False), ({"revision": 6}, True)])
def test_only_the_peer_whose_snapshot_failed_has_to_wait(options, asks_again):
    learner = ProtocolConfig(leaders=3, **options).make("L1", 1).learner
    unreadable = Snapshot(5, "00", memoryview(b"{}"))
    chunk = make_chunk(unreadable, SnapshotRequest(0, 0))
    learner.on_snapshot_chunk("L2", "L2.1", chunk, 0.0, Effects())
    assert learner.log.restore_error is not None
    assert asks_for_snapshot(learner, "L2") == asks_again
    assert asks_for_snapshot(learner, "L3")
