"""Where a primary proposes, and what becomes of its commands when others choose first."""

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import ChosenRecord, Effects
from paxos_engine.roles.events import Proposed
from paxos_engine.roles.history.transfer import make_chunk
from paxos_engine.roles.messages import (
    Accepted,
    AcceptedReport,
    CatchUpReply,
    Nack,
    Promise,
    Request,
    Requests,
    SnapshotRequest,
)
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from tests.roles.by_hand import ONE, claiming, complete, give, primary, restored

EARLIER = ProposalNumber(0, 2)
LATER = ProposalNumber(7, 2)
W, X, Y, Z = (Command(f"C{client}", 0, "open session") for client in (1, 2, 3, 4))


def proposed(effects: Effects) -> dict[int, Command]:
    return {event.instance: event.value for event in effects.events if type(event) is Proposed}


def single(number: ProposalNumber, *reported: AcceptedReport) -> Promise:
    return Promise(number, 1, 1, 1, 1, True, 0, reported)


def test_classic_mode_counts_only_promises_of_its_number_and_adopts_their_votes() -> None:
    leader = primary(ProtocolConfig(acceptors=3, mode="classic"))
    give(leader, "C1", Request(X))
    give(leader, "A1", single(ONE, AcceptedReport(1, EARLIER, Y)))
    assert proposed(give(leader, "A2", single(EARLIER))) == {}
    assert proposed(give(leader, "A2", single(ONE))) == {1: Y}
    assert proposed(give(leader, "A3", single(ONE))) == {}


def test_a_primary_skips_exactly_the_instances_that_it_has_learned_from_others() -> None:
    leader = primary()
    for _ in range(2):
        give(leader, "L2", CatchUpReply(2, ((LATER, NOOP),), 0))
    assert proposed(give(leader, "C1", Requests((X, Y)))) == {1: X, 3: Y}


def test_one_vote_for_several_instances_frees_as_many_places_in_the_pipeline() -> None:
    leader = primary(ProtocolConfig(acceptors=3, pipeline=2))
    assert proposed(give(leader, "C1", Requests((W, X, Y, Z)))) == {1: W, 2: X}
    give(leader, "A1", Accepted(ONE, ((1, 2),)))
    assert proposed(give(leader, "A2", Accepted(ONE, ((1, 2),)))) == {3: Y, 4: Z}


def test_commands_whose_instances_a_snapshot_covers_are_proposed_again_and_no_others() -> None:
    leader = primary()
    peer = restored("L2", [ChosenRecord(i, LATER, NOOP) for i in (1, 2)])
    give(leader, "C1", Requests((X, Y, Z)))
    chunk = make_chunk(peer.log.take_snapshot(), SnapshotRequest(0, 0))
    again = proposed(give(leader, "L2", chunk))
    assert ([*again], {*again.values()}) == ([4, 5], {X, Y})


def test_a_leader_that_has_stepped_down_proposes_nothing_more() -> None:
    leader = claiming(ProtocolConfig(acceptors=3, pipeline=1))
    assert proposed(complete(leader, (), voted=3)) == {1: NOOP}
    assert proposed(give(leader, "A1", Nack(ONE, 1, LATER))) == {}
