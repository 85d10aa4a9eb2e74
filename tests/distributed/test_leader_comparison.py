"""A client node refuses commands for as long as it knows that two leaders differ."""

from unittest.mock import MagicMock, Mock

import pytest
from msgspec.structs import replace

from paxos_engine import ClusterFailed, NotSent, OutcomeUnknown
from paxos_engine.distributed.backup import best_leader
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.process import services
from paxos_engine.distributed.process.leader_comparison import GONE_SECONDS, LeaderComparison
from paxos_engine.distributed.process.session_renewal import RenewingClient
from paxos_engine.distributed.rpc import Caller


def at(name, hashes):
    """Return the report of a leader that has applied the last instance of `hashes`."""
    last = max(hashes)
    return NodeStatus(name, "up", applied=last, state_hash=hashes[last], earlier_hashes=hashes)


PRIMARY = at("L2", {8: "same", 9: "right"})
OTHER = at("L1", {8: "same", 9: "wrong"})
NEW_DISK = {"disks": (("L1", 2),)}
DIFFERENCE = "the leaders got different results (L1 and L2 at instance 9)"


def difference_after(*reports):
    comparison = LeaderComparison()
    for now, report in enumerate(reports):
        comparison.update([report], now * 60)
    return comparison.difference


@pytest.mark.parametrize(
    "later",
    [
        PRIMARY,
        NodeStatus("L1", "crashed"),
        NodeStatus("L2", "crashed"),
        at("L1", {8: "same"}),
        at("L1", {8: "same", 20: "far ahead"}),
        at("L1", {64: "nothing in common"}),
        at("L3", {9: "right"}),
    ],
)
def test_a_difference_lasts_while_nothing_disproves_it(later):
    assert "L1 and L2 at instance 9" in difference_after(OTHER, PRIMARY, later)


@pytest.mark.parametrize(
    "later",
    [
        [at("L1", {9: "right"})],
        [at("L1", {12: "new"}), at("L2", {12: "new"})],
        [NodeStatus("L1", "starting", **NEW_DISK), PRIMARY],
        [replace(at("L1", {0: "empty"}), **NEW_DISK)],
    ],
)
def test_it_ends_once_they_agree_or_one_has_a_new_disk(later):
    assert difference_after(OTHER, PRIMARY) == DIFFERENCE
    assert not difference_after(OTHER, PRIMARY, *later)


def test_a_new_disk_is_compared_like_the_old_one():
    again = replace(OTHER, **NEW_DISK)
    assert difference_after(OTHER, PRIMARY, again, NodeStatus("L1", "crashed", **NEW_DISK))


def test_a_leader_that_is_written_off_counts_only_while_it_could_take_over():
    comparison = LeaderComparison(written_off=["L1"])
    for now in (0, 60):
        comparison.update([OTHER, PRIMARY], now)
        comparison.update([PRIMARY], now + GONE_SECONDS)
        assert comparison.difference == DIFFERENCE
    comparison.update([PRIMARY], 61 + GONE_SECONDS)
    assert not comparison.difference


@pytest.mark.parametrize(
    ("nodes", "expected"),
    [
        ([at("L1", {9: "right"}), replace(PRIMARY, leading=True)], ""),
        ([OTHER, replace(PRIMARY, leading=True)], "L2"),
        ([NodeStatus("L1", "crashed"), PRIMARY, NodeStatus("C1", "up", difference="yes")], "L2"),
    ],
)
def test_a_backup_reads_one_leader_only_while_they_differ(monkeypatch, nodes, expected):
    monkeypatch.setattr(best_leader, "StatusPoller", poller := MagicMock())
    poller().__enter__().poll.return_value = nodes
    assert best_leader.choose_state(Mock(), Mock(), ["L1", "L2"]) == expected


def test_a_refused_command_is_not_sent_and_the_cluster_has_failed():
    running = Mock(status="up", role=Mock(RenewingClient, last_sequence=0, client="C1"))
    service = services.SubmitService(server := Mock(), running, lambda: "primary", [])
    service.comparison.update([OTHER, PRIMARY], 0)
    service.handle(Caller(b"program", 1), services.Submit(0, (b"tsell",)))
    service.send_replies()
    (outcome,) = server.reply.call_args.args[1].outcomes
    error = services.error_of(outcome)
    assert (isinstance(error, ClusterFailed), isinstance(error, NotSent)) == (True, True)
    assert (DIFFERENCE in str(error), service.submissions.unanswered) == (True, 0)


@pytest.mark.parametrize(("was_sent", "kind"), [(True, OutcomeUnknown), (False, NotSent)])
def test_no_other_error_says_that_the_cluster_has_failed(was_sent, kind):
    outcome = services.CommandOutcome(0, services.pack_value(DIFFERENCE), was_sent=was_sent)
    assert type(services.error_of(outcome)) is kind
