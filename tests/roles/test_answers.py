"""A command's answer is its own, whichever way it takes from the log to the client."""

import random

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.clients.client import PaxosClient, check_value
from paxos_engine.roles.clients.requests import PendingReplies
from paxos_engine.roles.clients.sessions import EXPIRED
from paxos_engine.roles.effects import ChosenRecord, Effects, Outgoing
from paxos_engine.roles.events import Answered, Applied, SessionOpened
from paxos_engine.roles.history.log import MAX_RESULT_BYTES, ReplicatedLog, clipped
from paxos_engine.roles.history.machine import KeyValueStore, Outcome, as_outcome
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    AcceptedReport,
    Heartbeat,
    Promise,
    Redirect,
    Replies,
    Reply,
    Request,
)
from paxos_engine.roles.network.coalesce import coalesce
from paxos_engine.roles.values import (
    MAX_BATCH,
    NOOP,
    PORTABLE_HASH,
    Command,
    ProposalNumber,
    opening_command,
)
from tests.roles.by_hand import ONE, claiming, give, promise, restored, sent

RIVAL = ProposalNumber(0, 2)
OPEN = Command("C1", 0, "open session")
INCR = Command("C1", 1, "incr k", 1, 1)


def client_with(*values: str, window: int = 8) -> PaxosClient:
    client = PaxosClient("C1", ["L1", "L2"], random.Random(0), session=1, window=window)
    client.submit_all(values, 0.0)
    return client


def answers(effects: Effects) -> list[tuple[int, int, str, str]]:
    found = [event for event in effects.events if type(event) is Answered]
    return [(reply.sequence, reply.instance, reply.result, reply.outcome) for reply in found]


def applied(log: ReplicatedLog, *values) -> list[Applied]:
    for value in values:
        log.learn(log.chosen_up_to + 1, ONE, value)
    return [*log.apply_ready()]


def test_of_several_replies_a_client_takes_all_of_its_own_and_no_others() -> None:
    client = client_with("a", "b", "c", window=2)
    others = (Reply("C0", 1, 5, "no"), Reply("C2", 2, 6, "no"))
    effects = give(client, "L1", Replies((*others, Reply("C1", 1, 7, "A"), Reply("C1", 2, 8, "B"))))
    assert answers(effects) == [(1, 7, "A", "chosen"), (2, 8, "B", "chosen")]
    assert sent(effects, Request) == {"L1": Request(Command("C1", 3, "c", 3, 1))}


@pytest.mark.parametrize("other", ["C0", "C2"])
def test_a_reply_or_redirect_for_another_client_changes_nothing(other: str) -> None:
    client = client_with("a")
    for message in (Reply(other, 1, 5, "no"), Redirect(other, 1, "L1")):
        assert give(client, "L2", message).messages == []
    assert client.unanswered == 1


def test_a_client_opens_one_new_session_when_its_own_has_expired() -> None:
    client = client_with("a", "b")
    give(client, "L2", Reply("C1", 1, 5, EXPIRED, "unknown"))
    opening = opening_command("C1", PORTABLE_HASH)
    assert sent(client.submit("c", 0.0)[1], Request) == {"L2": Request(opening)}
    assert give(client, "L2", Reply("C1", 0, 9, "session 9")).events == [SessionOpened("C1", 9)]
    give(client, "L2", Reply("C1", 2, 6, EXPIRED, "unknown"))  # of the old session
    assert sent(client.submit("d", 0.0)[1], Request)["L2"].command.session == 9


def test_every_command_that_is_given_up_has_an_unknown_outcome_and_no_instance() -> None:
    client = client_with("a", "b", window=1)
    assert answers(client.give_up(1.0)) == [(i, 0, "given up", "unknown") for i in (1, 2)]
    assert client.unanswered == 0


def test_a_value_is_text_or_bytes() -> None:
    with pytest.raises(TypeError, match="not bytearray"):
        check_value(bytearray(b"x"))


def test_a_repeated_command_gets_its_first_result_and_one_without_a_session_none() -> None:
    pending = PendingReplies()
    effects = Effects()
    lost = Command("C2", 1, "incr k", 1, 7)
    rows = applied(ReplicatedLog(), OPEN, INCR, NOOP, INCR, lost)
    for command in (INCR, lost):
        pending.add(command.client, command)
        pending.add("", command)  # also forwarded by a follower
    pending.send_replies(rows[2:], effects)
    assert sent(effects, Reply) == {
        "C1": Reply("C1", 1, 2, "1"),
        "C2": Reply("C2", 1, 5, EXPIRED, "unknown"),
    }


def test_a_snapshot_keeps_the_replies_of_every_session() -> None:
    log = ReplicatedLog()
    other = ReplicatedLog()
    second = [Command("C2", sequence, "incr k", 1, 2) for sequence in (1, 2)]
    applied(log, OPEN, Command("C2", 0, "open session"), INCR, *second)
    other.install(log.take_snapshot())
    assert [other.reply(command) for command in (INCR, *second)] == [(3, "1"), (4, "2"), (5, "3")]
    assert other.reply(Command("C1", 1, "incr k", 1, 2)) is None, "the session of another client"


def test_a_result_is_clipped_only_if_it_does_not_fit() -> None:
    fits = "é" * (MAX_RESULT_BYTES // 2)
    assert clipped(fits) == fits
    assert len(clipped(f"{fits}x").encode()) <= MAX_RESULT_BYTES


@pytest.mark.parametrize("changed", [{"a": 1, "b": None}, [("a", 1), ("b", None)]], ids=str)
def test_a_machine_may_return_its_changes_as_a_mapping_or_as_pairs(changed) -> None:
    assert as_outcome(("ok", changed)) == Outcome("ok", (("a", "1"), ("b", None)))
    assert as_outcome(("ok", None)) == Outcome("ok")


def test_a_follower_answers_a_repeated_command_from_its_log() -> None:
    leader = restored("L1", [ChosenRecord(1, ONE, OPEN), ChosenRecord(2, ONE, INCR)])
    assert sent(give(leader, "C1", Request(INCR)), Reply) == {"C1": Reply("C1", 1, 2, "1")}


def test_a_follower_answers_the_command_that_it_has_forwarded() -> None:
    leader = restored("L1", [ChosenRecord(1, ONE, OPEN)])
    give(leader, "L2", Heartbeat(RIVAL, 1))
    give(leader, "C1", Request(INCR))
    assert sent(give(leader, "C1", Request(INCR)), Request) == {"L2": Request(INCR)}
    give(leader, "L2", Accept(RIVAL, 2, INCR, 1))
    give(leader, "A1", Accepted(RIVAL, ((2, 2),)))
    effects = give(leader, "A2", Accepted(RIVAL, ((2, 2),)))
    assert sent(effects, Reply) == {"C1": Reply("C1", 1, 2, "1")}


def test_every_waiting_client_is_sent_to_a_new_primary() -> None:
    leader = restored("L1", [])
    for client in ("C1", "C2"):
        give(leader, client, Request(Command(client, 0, "open session")))
    assert [*sent(give(leader, "L2", Heartbeat(RIVAL, 0)), Redirect)] == ["C1", "C2"]


def test_a_new_primary_takes_up_waiting_commands_once_it_has_applied_the_old_ones() -> None:
    leader = claiming()
    other = Command("C2", 0, "open session")
    give(leader, "C2", Request(other))
    give(leader, "A1", Promise(ONE, 1, None, 1, None, True, 0, (AcceptedReport(1, RIVAL, OPEN),)))
    assert sent(give(leader, "A2", promise(ONE)), Accept)["A1"].value == OPEN
    give(leader, "A1", Accepted(ONE, ((1, 1),)))
    effects = give(leader, "A2", Accepted(ONE, ((1, 1),)))
    assert sent(effects, Accept)["A1"] == Accept(ONE, 2, other, 1)


@pytest.mark.parametrize("sender", ["C1", "L2"])
def test_a_full_log_takes_no_command_not_even_a_forwarded_one(sender: str) -> None:
    config = ProtocolConfig(acceptors=3, retain=2, snapshot_every=1)
    leader = restored("L1", [ChosenRecord(i, ONE, NOOP) for i in (1, 2, 3)], config)
    leader.election.suspect_at = 0.0
    leader.tick(0.0)
    for acceptor in ("A1", "A2"):
        give(leader, acceptor, promise(ONE, first=4))
    assert leader.election.primary == "L1"
    assert not sent(give(leader, sender, Request(OPEN)), Accept)


@pytest.mark.parametrize(
    ("count", "result"), [(40, "x" * 2_000), (MAX_BATCH + 9, "")], ids=["large", "many"]
)
def test_replies_that_do_not_fit_one_message_all_arrive_in_order(count: int, result: str) -> None:
    replies = [Reply("C1", sequence, sequence, result) for sequence in range(1, count + 1)]
    parts = [out.message.replies for out in coalesce([Outgoing("C1", r, 0) for r in replies])]
    assert len(parts) > 1
    assert [reply for part in parts for reply in part] == replies


@pytest.mark.parametrize(("idle", "result"), [(1, "1"), (2, EXPIRED)])
def test_the_log_expires_a_session_that_has_been_idle_for_too_many_instances(
    monkeypatch, idle: int, result: str
) -> None:
    monkeypatch.setattr("paxos_engine.roles.clients.sessions.SESSION_TTL", 3)
    assert applied(ReplicatedLog(), OPEN, *[NOOP] * idle, INCR)[-1].result == result


def test_a_client_that_skips_numbers_keeps_the_replies_that_it_still_waits_for() -> None:
    log = ReplicatedLog()
    waited_for = Command("C1", 8, "incr k", 1, 1)
    applied(log, OPEN, INCR, waited_for, Command("C1", 9, "incr k", 8, 1))
    assert (log.reply(INCR), log.reply(waited_for)) == (None, (3, "2"))


def test_each_reply_or_redirect_goes_to_the_node_that_asked_last_and_none_to_a_follower() -> None:
    commands = [Command(client, 0, "open session") for client in ("C1", "C2", "C3")]
    for kind in (Reply, Redirect):
        pending = PendingReplies()
        effects = Effects()
        assert [pending.add("", commands[0]) for _ in range(2)] == [True, False]
        for node, command in (("old", commands[1]), ("C2", commands[1]), ("C3", commands[2])):
            pending.add(node, command)
        if kind is Reply:
            pending.send_replies(applied(ReplicatedLog(), *commands), effects)
        else:
            pending.redirect_all(None, effects)
        assert [*sent(effects, kind)] == ["C2", "C3"]


def test_a_users_machine_has_its_own_snapshot_and_may_return_plain_text() -> None:
    class Shouter:
        def apply(self, value: str) -> str:
            return value.upper()

        def snapshot(self) -> bytearray:
            return bytearray(b"mine")

    log = ReplicatedLog(Shouter)
    assert applied(log, OPEN, INCR)[-1].result == "INCR K"
    assert log.take_snapshot().machine == b"mine"


def test_bytes_are_never_a_command_of_the_store() -> None:
    store = KeyValueStore()
    assert (store.apply(b"set k 1"), store.items) == (Outcome("ok"), {})
