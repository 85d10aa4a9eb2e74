"""A client node tells a program which of its commands it never sent."""

from unittest.mock import Mock

import msgspec
import pytest

from paxos_engine import NotSent, OutcomeUnknown, Store, connect
from paxos_engine.distributed.client.command_queue import CommandQueue
from paxos_engine.distributed.client.submitter import Submitter, _Link
from paxos_engine.distributed.process.services import Outcomes, SubmitService
from paxos_engine.runtime.submissions import deliver_outcome
from tests.distributed.harness import TIMEOUT, LocalCluster


@pytest.mark.parametrize("error", [NotSent("it is busy"), OutcomeUnknown("not sent back")])
def test_the_class_of_an_error_reaches_the_program_whatever_its_words(error):
    service = Mock(_outcomes={b"c": []})
    SubmitService._on_outcome(service, b"c", 7, error)
    data = msgspec.msgpack.encode(Outcomes(b"", "C1", True, service._outcomes[b"c"]))
    outcomes = []
    link = _Link(Mock(), {7: CommandQueue().make(b"tx", outcomes.append)})
    link.rpc.receive().result = lambda kind: msgspec.msgpack.decode(data, type=kind)
    Submitter._receive(Mock(_links=[link], _deliver=deliver_outcome), link)
    assert [(type(outcome), str(outcome)) for outcome in outcomes] == [(type(error), str(error))]


@pytest.mark.slow
def test_a_call_of_store_that_times_out_without_a_quorum_is_not_sent(tmp_path):
    cluster = LocalCluster(tmp_path / "c", on_thread=True, leaders=1, acceptors=1, clients=1)
    try:
        cluster.start("L1", "C1")
        with connect(cluster.directory, TIMEOUT) as connection, pytest.raises(NotSent) as caught:
            Store(connection, timeout=0.2).incr("n")
    finally:
        cluster.stop()
    assert isinstance(caught.value, TimeoutError)
