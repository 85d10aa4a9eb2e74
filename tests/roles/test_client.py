"""The client: exactly one reply per command, despite leader changes and message loss."""

import random

import pytest

from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Answered
from paxos_engine.roles.messages import Envelope, Heartbeat, Message, Redirect, Reply, Request
from paxos_engine.roles.values import MAX_COMMAND_BYTES, ProposalNumber

LEADERS = ("L1", "L2", "L3")


class NoJitter(random.Random):
    """A random generator that always returns 0.5."""

    def random(self) -> float:
        """Return 0.5."""
        return 0.5


def new_client(window: int = 128) -> PaxosClient:
    """Return a client of three leaders."""
    return PaxosClient("C1", LEADERS, random.Random(0), window=window, session=1)


def deliver(client: PaxosClient, sender: str, message: Message, now: float = 0.0) -> Effects:
    """Let the client receive a message."""
    return client.receive(Envelope(f"{sender}.1", sender, "C1", message), now)


def requests_sent(effects: Effects) -> list[tuple[str, int]]:
    """Return (leader, sequence) for each request sent."""
    requests = [(o.to, o.message) for o in effects.messages]
    return [(to, m.command.sequence) for to, m in requests if isinstance(m, Request)]


def names(effects: Effects) -> list[str]:
    """Return the names of the emitted events."""
    return [event.name for event in effects.events]


def test_new_client_sends_to_the_highest_ranked_leader() -> None:
    sequence, effects = new_client().submit("x", 0.0)
    assert sequence == 1
    assert requests_sent(effects) == [("L3", 1)]
    assert names(effects) == ["submitted"]


def test_a_redirect_is_followed_at_once_and_remembered_for_the_next_command() -> None:
    client = new_client()
    client.submit("x", 0.0)
    assert requests_sent(deliver(client, "L3", Redirect("C1", 1, "L1"))) == [("L1", 1)]
    assert requests_sent(client.submit("y", 0.0)[1]) == [("L1", 2)]


def test_redirect_without_a_primary_is_retried_after_a_short_delay() -> None:
    client = new_client()
    client.submit("x", 0.0)
    assert requests_sent(deliver(client, "L3", Redirect("C1", 1, None))) == []
    assert client.deadline is not None
    assert 0.0 < client.deadline < 0.25
    assert requests_sent(client.tick(client.deadline)) == [("L3", 1), ("L1", 1)]


@pytest.mark.parametrize("primary", ["L3", "L9", "A1", ""])
def test_redirect_to_the_sender_or_an_unknown_leader_is_not_followed(primary: str) -> None:
    client = new_client()
    client.submit("x", 0.0)
    effects = deliver(client, "L3", Redirect("C1", 1, primary))
    assert requests_sent(effects) == []
    assert client.unanswered == 1


def test_client_breaks_a_redirect_loop_and_retries_later() -> None:
    client = new_client()
    client.submit("x", 0.0)
    asked_whom = "L3"
    sendings = 0
    for _ in range(100):
        other = "L1" if asked_whom == "L3" else "L3"
        sent = requests_sent(deliver(client, asked_whom, Redirect("C1", 1, other)))
        if not sent:
            break
        asked_whom = sent[0][0]
        sendings += 1
    assert sendings <= len(LEADERS)
    assert client.deadline is not None, "it must ask again later"
    assert requests_sent(client.tick(client.deadline)) != []


def test_a_timeout_resends_to_the_same_leader_and_tries_the_others() -> None:
    # The answer may be lost, or the leader, or the link to it: then others can say who leads. The
    # first of them may be away too, so later retries go to all.
    client = new_client()
    client.submit("x", 0.0)
    order = []
    waits = []
    now = 0.0
    for _ in range(5):
        due = client.deadline
        assert due is not None
        waits.append(due - now)
        now = due
        order.append("+".join(leader for leader, _ in requests_sent(client.tick(now))))
    assert order == ["L3+L1", *["L3+L1+L2"] * 4]
    assert waits[0] < waits[1] < waits[2], "nobody is heard"
    assert max(waits) <= 1.25


def test_nearly_due_retries_are_sent_with_due_ones() -> None:
    client = PaxosClient("C1", LEADERS, NoJitter(), retry_after=0.3, session=1)
    for at in (0.0, 0.1, 0.2):
        client.submit("x", at)
    assert client.deadline == pytest.approx(0.3)
    again = [sequence for leader, sequence in requests_sent(client.tick(0.301)) if leader == "L3"]
    assert again == [1, 2]


def test_duplicate_reply_is_ignored() -> None:
    client = new_client()
    client.submit("x", 1.0)
    first = deliver(client, "L3", Reply("C1", 1, 7, "ok"), 1.5)
    assert first.events == [Answered("C1", 1, 7, "ok", "chosen", 0.5)]
    assert deliver(client, "L2", Reply("C1", 1, 7, "ok"), 1.6) == Effects()
    assert client.unanswered == 0


def test_answered_command_is_never_retried() -> None:
    client = new_client()
    client.submit("x", 0.0)
    deliver(client, "L3", Reply("C1", 1, 1, "ok"))
    assert requests_sent(client.tick(100.0)) == []
    assert client.deadline is None


def test_only_the_unanswered_command_among_thousands_is_retried() -> None:
    client = new_client()
    client.submit("never answered", 0.0)
    for sequence in range(2, 3_000):
        client.submit("x", 0.0)
        deliver(client, "L3", Reply("C1", sequence, sequence, "ok"))
    again: list[tuple[str, int]] = []
    now = 0.0
    while not again:
        now = client.deadline or 0.0
        again = requests_sent(client.tick(now))
    assert again == [("L3", 1), ("L1", 1)]
    assert 0.2 < now < 1.0
    assert requests_sent(client.tick(now)) == []


def test_retry_resends_the_identical_request() -> None:
    client = new_client()
    _, first = client.submit("x", 0.0)
    again = client.tick(client.deadline or 0.0)
    assert first.messages[0].message == again.messages[0].message


def test_each_command_carries_the_oldest_unanswered_sequence() -> None:
    client = new_client()

    def oldest_named(value: str) -> int:
        (outgoing,) = client.submit(value, 0.0)[1].messages
        assert isinstance(outgoing.message, Request)
        return outgoing.message.command.oldest

    oldest = [oldest_named(value) for value in ("a", "b", "c")]
    deliver(client, "L3", Reply("C1", 2, 1, "ok"))
    deliver(client, "L3", Reply("C1", 1, 2, "ok"))
    assert [*oldest, oldest_named("d")] == [1, 1, 1, 3]


def test_commands_beyond_the_window_wait_in_order_for_an_answer() -> None:
    client = new_client(window=2)
    sent = [requests_sent(client.submit(v, 0.0)[1]) for v in "abcd"]
    assert sent == [[("L3", 1)], [("L3", 2)], [], []]
    assert requests_sent(deliver(client, "L3", Reply("C1", 2, 1, "ok"))) == [("L3", 3)]
    assert client.unanswered == 3


def test_a_message_for_another_client_or_of_another_kind_is_refused_with_an_event() -> None:
    client = new_client()
    client.submit("x", 0.0)
    for message in (Reply("C2", 1, 1, "ok"), Heartbeat(ProposalNumber(1, 1), 0)):
        assert names(deliver(client, "L3", message)) == ["refused"]
    assert client.unanswered == 1


@pytest.mark.parametrize("message", [Reply("C1", 1, 1, "ok"), Redirect("C1", 1, "L1")])
@pytest.mark.parametrize("sender", ["A1", "C2", "L9"])
def test_the_client_accepts_replies_only_from_leaders(sender: str, message: Message) -> None:
    client = new_client()
    client.submit("x", 0.0)
    assert names(deliver(client, sender, message)) == ["refused"]
    assert client.unanswered == 1
    assert ("L1", 1) in requests_sent(client.tick(100.0)), "it can still turn to another leader"


@pytest.mark.parametrize(
    "value",
    ["x" * (MAX_COMMAND_BYTES + 1), "ü" * 30_001, b"\0" * 60_001],
    ids=["ascii", "utf-8", "bytes"],
)
def test_value_too_large_for_a_datagram_is_refused(value: str | bytes) -> None:
    client = new_client()
    with pytest.raises(ValueError, match=r"^the value has [\d,]+ bytes.*submit a shorter one$"):
        client.submit(value, 0.0)
    assert client.unanswered == 0
    assert client.submit("x", 0.0)[0] == 1, "a refused value uses up no sequence number"
    assert client.submit(value[:-1], 0.0)[0] == 2, "exactly 60,000 bytes are allowed"


def test_the_client_opens_its_session_early_once_at_the_preferred_leader() -> None:
    client = PaxosClient("C1", ["L1", "L2", "L3"], random.Random(1))
    client.prefer_leader("L2")
    assert requests_sent(client.open(0.0)) == [("L2", 0)]
    assert requests_sent(client.open(0.0)) == [], "it is asked for already"
    deliver(client, "L2", Reply("C1", 0, 7, "ok"))
    assert requests_sent(client.open(0.0)) == [], "it is open"
    client.prefer_leader("L1")
    assert requests_sent(client.submit("x", 0.0)[1]) == [("L1", 1)]
    with pytest.raises(ValueError, match="there is no leader 'L9': choose from L1, L2, L3"):
        client.prefer_leader("L9")


@pytest.mark.parametrize(("round_trip", "is_repeated"), [(0.1, True), (0.4, False)])
def test_a_reply_ends_the_backoff_unless_the_initial_timeout_is_too_short(
    round_trip: float, is_repeated: bool
) -> None:
    client = PaxosClient("C1", LEADERS, NoJitter(), retry_after=0.3, session=1)
    client.submit("lost", 0.0)
    client.tick(0.3)
    client.tick(1.0)  # the next retry is due at 2.0
    client.submit("answered", 1.0)
    deliver(client, "L3", Reply("C1", 2, 5, "ok"), 1.0 + round_trip)
    assert bool(requests_sent(client.tick(1.5))) is is_repeated


@pytest.mark.parametrize(("other_replier", "repeats"), [("L1", [("L1", 1)]), ("L3", [])])
def test_commands_follow_to_a_new_leader_only_if_the_old_one_is_silent(
    other_replier: str, repeats: list[tuple[str, int]]
) -> None:
    client = PaxosClient("C1", LEADERS, NoJitter(), retry_after=2.0, session=1)
    client.submit_all(["left with L3", "answered by L1"], 0.0)
    deliver(client, "L1", Reply("C1", 2, 5, "ok"), 0.1)
    client.submit("sent to L1", 0.2)
    assert requests_sent(client.tick(0.2)) == []
    deliver(client, other_replier, Reply("C1", 2, 5, "ok"), 0.25)
    deliver(client, "L1", Reply("C1", 3, 6, "ok"), 0.3)
    assert requests_sent(client.tick(0.4))[:1] == repeats
