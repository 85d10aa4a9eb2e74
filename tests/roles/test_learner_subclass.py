"""A subclass of `Learner` can override the methods that version 1.0.0 had in that class."""

from __future__ import annotations

import pytest

from paxos_engine.roles import learner
from paxos_engine.roles.history import syncing_replica
from tests.roles.link import Link, Network


@pytest.mark.parametrize(
    "method",
    [
        "apply",
        "check_lag",
        "commit",
        "compact",
        "is_open",
        "on_peer_progress",
        "on_snapshot_chunk",
        "receive",
        "take_snapshot",
        "tick",
        "_continue_after",
        "_next_peer",
        "_on_catch_up_reply",
        "_on_catch_up_request",
        "_persist_snapshot",
        "_request_catch_up",
        "_send_snapshot",
    ],
)
def test_an_override_takes_part_in_a_catch_up(method):
    calls = []

    def override(self, *arguments):
        calls.append(arguments)
        return getattr(super(subclass, self), method)(*arguments)

    subclass = type("Watching", (learner.Learner,), {method: override})
    link = Link(Network(), kind=subclass)
    link.choose(5, 20_000)
    link.compact()
    link.choose(5, 10)
    link.finish()
    assert link.receiver.log.chosen_up_to == 10
    assert calls


def test_the_limits_of_a_catch_up_keep_their_released_path():
    assert learner.CATCH_UP_SPAN == syncing_replica.CATCH_UP_SPAN
    assert learner.MAX_HOLES_REPORTED == syncing_replica.MAX_HOLES_REPORTED
