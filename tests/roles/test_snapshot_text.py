"""A snapshot returns every text exactly, and is ordinary JSON wherever that does so too."""

import json
import random

from paxos_engine.roles.clients.sessions import Sessions
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.history.snapshot import Snapshot, SnapshotBody
from tests.work_budget import seeds

ALPHABET = ["\ud800", "\ud83d", "\udbff", "\udc00", "\ude00", "\udfff", "\\ud83d", *'😀é"\\\0a']


def random_text(rng):
    return "".join(rng.choices(ALPHABET, k=rng.randrange(5)))


@seeds(500, 50_000)
def test_keys_contents_and_answers_come_back_exactly(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        store = KeyValueStore()
        store.items = {random_text(rng): random_text(rng) for _ in range(rng.randrange(20))}
        sessions = [[1, "C1", 2, 0, [[1, 2, random_text(rng)]]]]
        body = SnapshotBody.of(store.snapshot(), Sessions.from_plain(sessions))

        snapshot = Snapshot(2, "", b"".join(body))
        restored = KeyValueStore()
        restored.restore(snapshot.machine)
        assert restored.items == store.items, seed
        assert snapshot.sessions.to_plain() == sessions, seed

        for content, stored in ((store.items, snapshot.machine), (sessions, body.tail)):
            ordinary = json.dumps(content, sort_keys=True).encode()
            assert (ordinary in stored) == (json.loads(ordinary) == content), seed
