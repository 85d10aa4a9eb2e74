"""A client node tells a program which of its commands it never sent."""

from __future__ import annotations

from unittest.mock import Mock

import msgspec
import pytest

from paxos_engine import NotSent, OutcomeUnknown
from paxos_engine.distributed.client.command_queue import CommandQueue
from paxos_engine.distributed.client.submitter import Submitter, _Link
from paxos_engine.distributed.process.services import Outcomes, SubmitService
from paxos_engine.runtime.submissions import deliver_outcome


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
