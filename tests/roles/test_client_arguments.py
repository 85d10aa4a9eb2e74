"""A client takes its released arguments as plain parameters, and stays an ordinary object."""

from __future__ import annotations

import pickle
import random

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.messages import Envelope, Reply, Request

LEADERS = ("L1", "L2", "L3")

RELEASED = {"asks_all_leaders": "asks_all_leaders", "ignores_outages": "strict_elections"}
"""Each released argument of a client, and the argument of `ProtocolConfig` that means the same."""


def make(kind=PaxosClient, **options):
    return kind("C1", LEADERS, random.Random(0), session=1, **options)


def play(client, seed):
    """Return what `client` sends to leaders that answer late, and sometimes not for seconds."""
    rng = random.Random(seed)
    sent = []
    unanswered = []
    for step in range(600):
        now = step * 0.02
        outputs = [client.tick(now)]
        if rng.random() < 0.2:
            outputs.append(client.submit("x", now)[1])
        is_outage = step % 200 > 80
        if unanswered and not is_outage:
            leader, sequence = unanswered.pop(rng.randrange(len(unanswered)))
            reply = Reply("C1", sequence, sequence + 1, "ok")
            outputs.append(client.receive(Envelope(f"{leader}.{step}", leader, "C1", reply), now))
        for effects in outputs:
            for send in effects.messages:
                assert isinstance(send.message, Request)
                unanswered.append((send.to, send.message.command.sequence))
                sent.append((now, *unanswered[-1]))
        unanswered = unanswered[-5:]
    return sent


@pytest.mark.parametrize("keyword", RELEASED)
@pytest.mark.parametrize("seed", range(3))
def test_a_released_argument_acts_like_that_of_the_configuration(keyword, seed):
    earlier_class = ProtocolConfig(**{RELEASED[keyword]: False}).classes.client
    sent = play(make(**{keyword: False}), seed)
    assert sent == play(make(earlier_class), seed)
    assert sent != play(make(**{keyword: True}), seed)


@pytest.mark.parametrize("keyword", RELEASED)
def test_a_subclass_can_pass_a_released_argument_on_and_keeps_its_class(keyword):
    class Earlier(PaxosClient):
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options, **{keyword: False})

    client = make(Earlier)
    assert type(client) is Earlier
    assert play(client, 0) == play(make(**{keyword: False}), 0)


@pytest.mark.parametrize("options", [{}, *({keyword: False} for keyword in RELEASED)])
def test_a_pickled_client_goes_on_like_the_original(options):
    client = make(**options)
    client.submit("first", 0.0)
    copy = pickle.loads(pickle.dumps(client))
    assert play(copy, 0) == play(client, 0)


def test_a_misspelt_argument_is_blamed_on_the_constructor():
    with pytest.raises(TypeError, match=r"PaxosClient\.__init__\(\) .* 'windw'"):
        make(windw=1)
