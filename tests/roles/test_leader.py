"""What a leader keeps, gives up and proposes when it claims, leads and steps down."""

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import ChosenRecord
from paxos_engine.roles.events import BecamePrimary, Proposed, Refused
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import (
    Accept,
    AcceptedReport,
    CatchUpReply,
    CatchUpRequest,
    Compacted,
    Envelope,
    Heartbeat,
    HeartbeatReply,
    Nack,
    Prepare,
    Promise,
    Rejoin,
    Requests,
)
from paxos_engine.roles.phase_one import MAX_UNANSWERED_ATTEMPTS
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from tests.roles.by_hand import (
    NEW_A1,
    ONE,
    THREE,
    TWO,
    claiming,
    complete,
    give,
    primary,
    promise,
    restored,
    sent,
)

EARLIER = ProposalNumber(0, 2)
LATER = ProposalNumber(7, 2)


def test_a_round_is_not_used_again_after_any_number_of_checkpoints() -> None:
    leader = restored("L1", restored("L1", claiming().checkpoint()).checkpoint())
    leader.election.suspect_at = 0.0
    assert sent(leader.tick(0.0), Prepare)["A1"].number == TWO


def test_a_restart_applies_everything_that_is_chosen() -> None:
    leader = restored("L1", [ChosenRecord(instance, ONE, NOOP) for instance in (1, 2, 3)])
    assert leader.log.applied_up_to == 3


def test_nothing_is_proposed_until_what_the_acceptors_have_dropped_is_fetched() -> None:
    leader = claiming()
    vote = AcceptedReport(3, EARLIER, NOOP)
    give(leader, "A1", Promise(ONE, 1, None, 1, None, True, 2, (vote,)))
    assert give(leader, "A2", promise(ONE)).messages == []
    assert sent(leader.tick(1.0), CatchUpRequest) == {"L2": CatchUpRequest(1, 2)}
    effects = give(leader, "L2", CatchUpReply(1, ((EARLIER, NOOP),) * 2, 2))
    assert sent(effects, Accept)["A1"] == Accept(ONE, 3, NOOP, 2)


def test_promises_that_arrive_after_a_leader_has_stepped_down_count_for_nothing() -> None:
    leader = claiming()
    give(leader, "A1", Nack(ONE, 1, LATER))
    complete(leader, ())
    assert leader.state is LeaderState.FOLLOWING


def test_a_claim_yields_to_a_lower_number_only_if_no_acceptor_answers() -> None:
    leader = claiming()
    give(leader, "L2", Heartbeat(EARLIER, 0))
    assert leader.state is LeaderState.PREPARING
    for second in range(1, MAX_UNANSWERED_ATTEMPTS):
        leader.tick(float(second))
    give(leader, "L2", Heartbeat(EARLIER, 0))
    assert leader.state is LeaderState.FOLLOWING


def test_a_follower_ignores_the_heartbeats_of_an_earlier_primary() -> None:
    leader = restored("L1", [])
    for number in (LATER, EARLIER):
        give(leader, "L2", Heartbeat(number, 0))
    assert leader.election.primary_number == LATER


def test_a_heartbeat_shows_a_follower_that_it_is_behind() -> None:
    leader = restored("L1", [])
    give(leader, "L2", Heartbeat(LATER, 5))
    assert sent(leader.tick(leader.learner.ask_at), CatchUpRequest) == {"L2": CatchUpRequest(1, 5)}


def test_a_primary_stays_primary_through_another_phase_one() -> None:
    leader = primary()
    give(leader, "A1", Rejoin(2))
    assert (leader.state, leader.election.primary) == (LeaderState.PRIMARY, "L1")
    assert BecamePrimary not in map(type, complete(leader, NEW_A1).events)


def test_another_phase_one_proposes_the_open_instances_again_under_its_number() -> None:
    leader = claiming()
    give(leader, "A1", promise(ONE))
    complete(leader, (), voted=1)
    give(leader, "A3", promise(ONE))
    give(leader, "A1", Rejoin(2))
    assert not sent(leader.tick(0.4), Accept), "the old number is given up"
    assert sent(complete(leader, NEW_A1, voted=1), Accept)["A2"] == Accept(TWO, 1, NOOP, 0)


@pytest.mark.parametrize("number", [EARLIER, TWO], ids=str)
def test_a_refusal_of_another_number_does_not_end_a_claim(number: ProposalNumber) -> None:
    leader = claiming()
    give(leader, "A1", Nack(number, 1, LATER))
    assert leader.state is LeaderState.PREPARING


def test_a_leader_that_meets_a_forgotten_number_of_its_own_prepares_above_it() -> None:
    effects = give(claiming(), "A1", Nack(ONE, 1, TWO))
    assert sent(effects, Prepare)["A1"].number == THREE


@pytest.mark.parametrize(("answered", "hearers"), [(ONE, 4), (EARLIER, 3), (TWO, 3)], ids=str)
def test_the_other_leaders_hear_a_primary_only_while_acceptors_answer_its_number(
    answered: ProposalNumber, hearers: int
) -> None:
    leader = primary()
    for acceptor in ("A1", "A2"):
        leader.receive(Envelope("x", acceptor, "L1", HeartbeatReply(answered, answered)), 10.0)
    assert len(sent(leader.tick(10.0), Heartbeat)) == hearers


def test_a_primary_steps_down_when_a_heartbeat_is_answered_with_a_higher_promise() -> None:
    leader = primary()
    give(leader, "A1", HeartbeatReply(ONE, LATER))
    assert leader.state is LeaderState.FOLLOWING


def test_a_primary_whose_instance_is_compacted_fetches_it() -> None:
    leader = primary()
    give(leader, "A1", Compacted(ONE, 1, 5))
    assert sent(leader.tick(0.4), CatchUpRequest) == {"L2": CatchUpRequest(1, 5)}


def test_a_primary_proposes_every_command_of_one_message() -> None:
    commands = tuple(Command(client, 0, "open session") for client in ("C1", "C2"))
    effects = give(primary(), "C1", Requests(commands))
    assert tuple(event.value for event in effects.events if type(event) is Proposed) == commands


@pytest.mark.parametrize(
    ("sender", "message"),
    [
        ("L2", Nack(ONE, 1, LATER)),
        ("C1", HeartbeatReply(ONE, LATER)),
        ("C1", Rejoin(2)),
        ("A1", Heartbeat(LATER, 0)),
        ("L2", Prepare(LATER, 1, None, 1)),
    ],
    ids=lambda parameter: parameter if type(parameter) is str else type(parameter).__name__,
)
def test_a_message_from_the_wrong_kind_of_node_is_refused(sender: str, message) -> None:
    effects = give(primary(), sender, message)
    assert ([*map(type, effects.events)], effects.messages) == ([Refused], [])


def test_a_primary_that_is_behind_its_peers_compacts_only_what_it_knows() -> None:
    leader = primary(ProtocolConfig(leaders=3, acceptors=3))
    for peer in ("L2", "L3"):
        give(leader, peer, HeartbeatReply(ONE, ONE, 5))
    assert sent(leader.tick(0.3), Heartbeat)["A1"].compacted == 0


def test_a_primary_without_gaps_runs_no_phase_one_to_fill_them() -> None:
    assert primary().fill_gaps(0.0).messages == []
