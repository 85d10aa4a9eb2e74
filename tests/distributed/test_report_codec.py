"""No text in a reply ends the process that sends it."""

import msgspec
import pytest

from paxos_engine.distributed.control import GetStatus, NodeStatus, ProtocolPosition
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.report_codec import encode_report
from paxos_engine.distributed.rpc import RpcClient, RpcError
from paxos_engine.roles.values import ProposalNumber
from tests.distributed.harness import TIMEOUT
from tests.distributed.mock_servers import serving


def status_with(text):
    position = ProtocolPosition(1.5, ProposalNumber(3, 1))
    return NodeStatus(
        "A1", "broken", text, seen={text: b"\xff"}, position=position, earlier_hashes={7: "ab"}
    )


@pytest.mark.parametrize("character", map(chr, [0xDCFC, 0xD800]), ids=ascii)
def test_only_the_text_that_is_no_utf8_changes(character):
    data = encode_report(status_with(f"ü{character}"))
    expected = status_with(f"ü{ascii(character)[1:-1]}")
    assert msgspec.msgpack.decode(data, type=NodeStatus) == expected


def test_a_server_goes_on_after_a_refusal_and_a_reply_with_such_text(tmp_path):
    spec = plan_cluster(tmp_path)
    key = ClusterKey.generate()
    requests = []

    def answer(request):
        requests.append(request)
        if len(requests) == 1:
            raise RpcError("d\udcfcmo cannot be made")
        return NodeStatus("A1", "broken", "d\udcfcmo")

    with serving(spec, key, "A1", "control", GetStatus, answer), RpcClient(spec, key, "A1") as rpc:
        with pytest.raises(RpcError, match=r"^d\\udcfcmo cannot be made$"):
            rpc.call(GetStatus(), NodeStatus, TIMEOUT)
        assert rpc.call(GetStatus(), NodeStatus, TIMEOUT).reason == r"d\udcfcmo"
