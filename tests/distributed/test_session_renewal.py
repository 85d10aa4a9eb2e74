"""An idle client node leaves its session long before the leaders close it."""

from types import SimpleNamespace

import pytest

from paxos_engine.distributed.control import GetStatus
from paxos_engine.distributed.process.session_renewal import (
    MAX_IDLE_INSTANCES,
    POLL_SECONDS,
    RenewingClient,
    SessionRenewal,
)
from paxos_engine.roles.clients.sessions import SESSION_TTL


class Leader:
    """Stands in for a leader's control port, and answers each request with its progress."""

    node = "L1"

    def __init__(self, applied: int) -> None:
        self.status = SimpleNamespace(applied=applied, clock=0.0)
        self.asked = 0
        self.answered = 0

    def send(self, request: object) -> None:
        assert isinstance(request, GetStatus)
        self.asked += 1

    def receive(self) -> object:
        if self.answered == self.asked:
            return None
        self.answered += 1
        return SimpleNamespace(result=lambda kind: self.status)


@pytest.mark.parametrize(
    ("idle", "is_busy", "leaves"),
    [
        (MAX_IDLE_INSTANCES, False, False),
        (MAX_IDLE_INSTANCES + 1, False, True),
        (SESSION_TTL // 2, False, True),
        (SESSION_TTL // 2, True, False),
    ],
)
def test_a_session_is_left_only_when_it_is_old_and_no_command_uses_it(
    idle: int, is_busy: bool, leaves: bool
) -> None:
    client = SimpleNamespace(_session=7, unanswered=int(is_busy))
    client.leave_session = lambda: RenewingClient.leave_session(client)
    renewal = SessionRenewal(client, [Leader(applied=500 + idle)])
    renewal.last_used = 500
    for now in (0.0, 0.1):
        renewal.tick(now)
    assert client._session == (0 if leaves else 7)


def test_leaders_are_asked_again_only_after_a_pause() -> None:
    leader = Leader(applied=0)
    renewal = SessionRenewal(SimpleNamespace(), [leader])
    for polls, asked in ((0, 1), (0.9, 1), (1, 2)):
        renewal.tick(polls * POLL_SECONDS)
        assert leader.asked == asked


def test_a_leader_that_has_never_answered_is_asked_without_a_pause() -> None:
    leader = Leader(applied=0)
    leader.receive = lambda: None
    renewal = SessionRenewal(SimpleNamespace(), [leader])
    assert [renewal.tick(now) for now in (0.0, 0.1)] == [[], []]
    assert leader.asked == 2
