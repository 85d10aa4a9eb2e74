"""An acceptor's answers match a reference model with one state machine per instance."""

import random

import pytest

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    Compacted,
    Heartbeat,
    HeartbeatReply,
    Message,
    Nack,
    Prepare,
    Promise,
)
from paxos_engine.roles.values import NOOP, ZERO, ProposalNumber
from tests.roles.by_hand import give

LAST = 4


class Model:
    """An acceptor without ranges. The instance after `LAST` stands for all further ones."""

    def __init__(self) -> None:
        self.table = {i: PaxosAcceptorProtocol(i) for i in range(1, LAST + 2)}
        self.highest = ZERO
        self.compacted = 0

    def answer(self, message: Prepare | Accept | Heartbeat) -> Message:
        number = message.number
        if isinstance(message, Heartbeat):
            self.compacted = max(self.compacted, message.compacted)
            self.table = {i: protocol for i, protocol in self.table.items() if i > self.compacted}
            return HeartbeatReply(number, self.highest)
        is_accept = isinstance(message, Accept)
        first, last = (message.instance,) * 2 if is_accept else (message.first, message.last)
        asked = [protocol for i, protocol in self.table.items() if first <= i <= (last or i)]
        if not asked:
            return Compacted(number, first, self.compacted)
        if (promised := max(protocol.promised for protocol in asked)) > number:
            return Nack(number, first, promised)
        self.highest = max(self.highest, number)
        for protocol in asked:
            protocol.transition(message)
        if is_accept:
            return Accepted(number, ((first, first),))
        reports = tuple(filter(None, (protocol.report() for protocol in asked)))
        return Promise(number, first, last, first, last, True, self.compacted, reports)


def any_message(rng: random.Random, step: int) -> Prepare | Accept | Heartbeat:
    number = ProposalNumber(rng.randint(1, 3) + step // 3, 1)
    at = rng.randint(1, LAST)
    heartbeat = Heartbeat(number, LAST, rng.choice([0, 0, 0, 1, 2]))
    single = Prepare(number, at, at, at)
    accept = Accept(number, at, NOOP, 0)
    return rng.choice([single, single, accept, accept, Prepare(number, at, None, at), heartbeat])


@pytest.mark.parametrize("restarts_from", ["nothing", "its log", "a checkpoint"])
def test_the_acceptor_answers_as_the_model_does(restarts_from: str) -> None:
    for seed in range(40):
        rng = random.Random(seed)
        model = Model()
        log = []
        acceptor = PaxosAcceptor("A1", ["L1"])
        for step in range(15):
            message = any_message(rng, step)
            effects = give(acceptor, "L1", message)
            assert [out.message for out in effects.messages] == [model.answer(message)], seed
            log += effects.records
            if restarts_from != "nothing" and step % 4 == 3:
                if restarts_from == "a checkpoint":
                    log = acceptor.checkpoint()
                    model.highest = max(protocol.promised for protocol in model.table.values())
                acceptor = PaxosAcceptor("A1", ["L1"])
                acceptor.restore(log, 0)
            for i, right in model.table.items():
                kept = acceptor.instance_state(i)
                assert (kept.promised, kept.report()) == (right.promised, right.report()), seed
            votes = [protocol.report() for protocol in model.table.values() if protocol.report()]
            assert ([*acceptor.newest()], acceptor.votes) == (votes[::-1], len(votes))
            assert acceptor._promises.keys() <= model.table.keys()
