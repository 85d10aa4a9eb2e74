"""A pane ends with the last message of each kind that its node has sent or received."""

import pytest

from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import ZERO, Command
from paxos_tui.picture.nodes.messages import RECENT_SECONDS, ROUND_SECONDS, message_lines
from tests.tui.picture.pane_feeder import ACCEPTORS, FIRST, SECOND, PaneFeeder, squeezed, value_of

X = value_of(1)


@pytest.fixture
def feeder():
    return PaneFeeder()


def lines(feeder, name, rows=5, width=70, *, has_times=False):
    feeder.view.advance(feeder.now)
    return message_lines(feeder.view, feeder.view.nodes[name], rows, width, has_times=has_times)


def texts(feeder, name, *arguments, **options):
    return list(map(squeezed, lines(feeder, name, *arguments, **options)))


def accept(first, last=None, number=FIRST):
    if last is None:
        return msg.Accept(number, first, X, 0)
    return msg.Accepts(number, first, (X,) * (last - first + 1), 0)


def accepted(*intervals, number=FIRST):
    return msg.Accepted(number, intervals)


def promise(number, first=1, reported=()):
    return msg.Promise(number, first, None, first, None, True, 0, reported)


@pytest.mark.parametrize(
    ("body", "text"),
    [
        (msg.Prepare(FIRST, 1, None, 1), "prepare 1.L2 to L1"),
        (promise(FIRST), "promise 1.L2 to L1"),
        (msg.Admit(FIRST, 4, ()), "admit 1.L2 to L1"),
        (accept(3, 5), "accept #3…5 to L1"),
        (accepted((1, 2), (4, 4)), "accepted #1…2,#4 to L1"),
        (accepted((1, 2), (4, 4), (6, 6)), "accepted #1…2,#4… to L1"),
        (msg.Nack(FIRST, 3, SECOND), "nack: promised 2.L1 to L1"),
        (msg.Request(X), "request v1 to L1"),
        (msg.Requests((Command("C1", 1, "\x1b" + "x" * 30),)), f"request ␛{'x' * 10}… to L1"),
        (msg.Requests((X, X, X)), "3 requests to L1"),
        (msg.Rejoin(2), "rejoin to L1"),
        (msg.Redirect("C1", 1, "L2"), "to L1: L2 is working on it"),
        (msg.Redirect("C1", 1, "L2", held=True), "to L1: L2 waits for an earlier command"),
        (msg.PreVoteReply(SECOND, 5), "to L1: last heard L1"),
        (msg.PreVoteReply(ZERO, 0), "to L1: has heard no primary"),
        (msg.Decision(FIRST, ((2, 4),)), "to L1: #2…4 chosen"),
        (msg.CatchUpRequest(2, 4), "to L1: asks for #2…4"),
        (msg.CatchUpReply(2, ((FIRST, X),), 9), "to L1: sends #2"),
        (msg.CatchUpReply(2, (), 1), "to L1: has nothing to send"),
        (msg.SnapshotChunk(4, "", 9, b"", 0, b"x"), "to L1: a part of a snapshot"),
    ],
    ids=lambda it: it if isinstance(it, str) else "",
)
def test_both_ends_describe_a_message_alike(feeder, body, text):
    feeder.send("L2", body, "L1")
    assert texts(feeder, "L2") == [f"→ {text}"]
    assert texts(feeder, "L1") == [f"← {text.replace('to L1', 'from L2')}"]


def test_the_newest_kinds_have_a_line_each_and_the_newest_is_last(feeder):
    feeder.send("L2", msg.Prepare(FIRST, 1, None, 1), "A1")
    feeder.send("L2", accept(1), "A1")
    voted = feeder.send("A1", accepted((1, 1)), "L2")
    asked = feeder.send("L2", accept(2, 3), "A1")
    feeder.beat("L2", "A1")
    assert texts(feeder, "A1", 2) == ["→ accepted #1 to L2", "← accept #2…3 from L2"]
    assert [line.sent_seq for line in lines(feeder, "A1", 2)] == [voted, asked]
    assert texts(feeder, "A1")[0] == "← prepare 1.L2 from L2"


def test_a_kind_that_goes_both_ways_has_two_lines(feeder):
    feeder.send("L1", accept(1), "L2")
    feeder.send("L2", accept(1), "L1")
    assert texts(feeder, "L1") == ["→ accept #1 to L2", "← accept #1 from L2"]


def test_a_broadcast_goes_to_all_only_if_no_acceptor_is_left_out(feeder):
    feeder.send("L2", accept(1), "L1", *ACCEPTORS[1:])
    assert texts(feeder, "L2") == ["→ accept #1 to L1 A2 A3 A4"]
    feeder.send("L2", accept(1), "A1")
    assert texts(feeder, "L2") == ["→ accept #1 to all"]


@pytest.mark.parametrize(
    ("older", "newer", "text"),
    [
        (promise(FIRST), promise(FIRST, reported=((1, FIRST, X),)), "promise 1.L2 from A1 A2"),
        (promise(FIRST), promise(SECOND), "promise 2.L1 from A2"),
        (promise(FIRST), promise(FIRST, first=2), "promise 1.L2 from A2"),
        (msg.PreVoteReply(FIRST, 5), msg.PreVoteReply(FIRST, 9), "from A1 A2: last heard L2"),
        (msg.PreVoteReply(SECOND, 5), msg.PreVoteReply(FIRST, 5), "from A2: last heard L2"),
        (accepted((3, 5)), accepted((1, 5)), "accepted #3…5 from A1 A2"),
        (accepted((1, 5)), accepted((1, 1), (4, 5)), "accepted #4…5 from A1 A2"),
        (accepted((1, 1), (3, 3)), accepted((1, 1), (3, 3)), "accepted #1,#3 from A1 A2"),
        (accepted((1, 1), (5, 5)), accepted((3, 3), (5, 5)), "accepted #5 from A1 A2"),
        (accepted((1, 4)), accepted((1, 5)), "accepted #1…5 from A2"),
        (accepted((1, 5), number=SECOND), accepted((1, 5)), "accepted #1…5 from A2"),
        (accept(5), accept(3, 5), "accept #5 from A1 A2"),
        (msg.Nack(FIRST, 1, ZERO), msg.Nack(FIRST, 1, SECOND), "nack: promised 2.L1 from A2"),
    ],
    ids=lambda it: it if isinstance(it, str) else "",
)
def test_a_line_says_only_what_is_true_of_each_of_its_peers(feeder, older, newer, text):
    feeder.send("A1", older, "L2")
    feeder.send("A2", newer, "L2")
    assert texts(feeder, "L2") == [f"← {text}"]


def test_a_line_has_only_the_instances_that_all_of_three_peers_share(feeder):
    for name, first in (("A1", 4), ("A2", 1), ("A3", 1)):
        feeder.send(name, accepted((first, 5)), "L2")
    assert texts(feeder, "L2") == ["← accepted #4…5 from A1 A2 A3"]


def test_a_line_has_the_time_of_its_newest_message_and_leaves_out_much_older_ones(feeder):
    for name, age in (("A1", 1.5 * ROUND_SECONDS), ("A2", 0.5 * ROUND_SECONDS), ("A3", 0)):
        feeder.now = 3 - age
        feeder.send(name, accepted((1, 1)), "L2")
    assert texts(feeder, "L2", has_times=True) == ["← accepted #1 from A2 A3 3.00"]


@pytest.mark.parametrize(
    ("second", "text"),
    [
        (accept(2), "accept #2 again"),
        (accept(4), "accept #4 again"),
        (accept(2, 4), "accept #2…4 again"),
        (accept(1), "accept #1"),
        (accept(5), "accept #5"),
        (accept(3, number=SECOND), "accept #3"),
    ],
    ids=lambda it: it if isinstance(it, str) else "",
)
def test_an_accept_goes_again_if_its_peer_was_sent_it_under_that_number(feeder, second, text):
    feeder.send("L2", accept(2, 4), "A1")
    feeder.send("L2", second, "A1")
    assert texts(feeder, "L2") == [f"→ {text} to A1"]


def test_a_repeated_accept_names_only_those_who_get_it_again(feeder):
    feeder.send("L2", accept(1), *ACCEPTORS)
    feeder.send("L2", accept(1), "A2", "A3")
    assert texts(feeder, "L2") == ["→ accept #1 again to A2 A3"]


def test_a_narrow_line_keeps_its_peers_while_it_is_recent_and_later_its_time(feeder):
    feeder.now = 5.0
    feeder.send("L2", accept(1), "A1", "A2")
    assert texts(feeder, "L2", width=24, has_times=True) == ["→ accept #1 to A1 A2"]
    feeder.now += RECENT_SECONDS + 0.5
    assert texts(feeder, "L2", width=24, has_times=True) == ["→ accept #1 5.00"]
