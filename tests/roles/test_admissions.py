"""A primary with several admissions, or with several disks of one node."""

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Admitted, Refused
from paxos_engine.roles.messages import (
    Accepted,
    Admit,
    CatchUpReply,
    Envelope,
    HeartbeatReply,
    Nack,
    Prepare,
    Rejoin,
    TakeSnapshot,
)
from paxos_engine.roles.values import NOOP, ProposalNumber
from tests.roles.by_hand import (
    NEW_A1,
    NEW_L2,
    ONE,
    THREE,
    TWO,
    claiming,
    complete,
    give,
    joining,
    primary,
    restored,
    sent,
)

RIVAL = ProposalNumber(7, 2)


def has_admitted(node: str, config: ProtocolConfig | None = None, voted: int = 0):
    """Return a primary that has run phase 1 for the second disk of `node`, under TWO."""
    leader = primary(config) if config else primary()
    give(leader, node, Rejoin(2))
    complete(leader, ((node, 2),), voted)
    return leader


def test_rule_3_a_third_disk_needs_a_phase_one_of_its_own() -> None:
    effects = give(has_admitted("A1"), "A1", Rejoin(3))
    assert not sent(effects, Admit)
    assert sent(effects, Prepare)["A2"] == Prepare(THREE, 1, None, 1, (("A1", 3),))


def test_rule_3_a_repeated_rejoin_does_not_start_phase_one_again() -> None:
    leader = primary()
    give(leader, "A1", Rejoin(2))
    assert give(leader, "A1", Rejoin(2)).messages == []


def test_rule_3_a_leader_that_steps_down_gives_up_its_admissions_and_begins_none() -> None:
    leader = has_admitted("A1")
    give(leader, "A2", Nack(TWO, 1, RIVAL))
    for acceptor in ("A2", "A3"):
        give(leader, acceptor, HeartbeatReply(TWO, RIVAL))
    assert give(leader, "A1", Rejoin(2)).messages == []


def test_rule_6_the_log_is_filled_up_to_the_highest_floor_of_all_admissions() -> None:
    leader = has_admitted("L2", ProtocolConfig(acceptors=3, pipeline=1))
    give(leader, "A1", Rejoin(2))
    complete(leader, NEW_A1 + NEW_L2, voted=3)
    give(leader, "L2", Rejoin(3))
    assert sent(complete(leader, (*NEW_A1, ("L2", 3))), Admit)["L2"].floor == 3


def test_rule_6_the_snapshot_of_a_new_disk_still_counts_after_a_later_phase_one() -> None:
    leader = has_admitted("L2", voted=1)
    for acceptor in ("A2", "A3"):
        give(leader, acceptor, Accepted(TWO, ((1, 1),)))
    give(leader, "L2", HeartbeatReply(TWO, TWO, 1))
    give(leader, "A1", Rejoin(2))
    assert sent(complete(leader, NEW_A1 + NEW_L2), Admit)["A1"].floor == 1


def test_rule_7_a_replaced_disk_stays_known_after_a_phase_one_that_does_not_show_it() -> None:
    leader = primary()
    give(leader, "L2", Rejoin(2))
    complete(leader, (("A1", 3), *NEW_L2))
    give(leader, "L2", Rejoin(3))
    complete(leader, (("L2", 3),))
    assert [*map(type, give(leader, "A1", Rejoin(2)).events)] == [Refused]


def test_rule_9_a_repeated_admission_does_not_take_back_the_rounds_used_since() -> None:
    leader = joining("L2")
    effects = give(leader, "L1", Admit(TWO, 0, NEW_L2))
    assert effects.events == [Admitted(2, TWO, 0, effects.mark, has_history=True)]
    assert give(leader, "L1", Admit(ONE, 0, NEW_L2)).records == []


def test_rule_9_an_admitted_leader_waits_a_full_timeout_before_it_claims() -> None:
    leader = joining("L2")
    leader.receive(Envelope("L1.1", "L1", "L2", Admit(TWO, 0, NEW_L2)), 100.0)
    assert leader.tick(100.0).messages == []


def test_rule_6_the_snapshot_of_a_second_disk_goes_when_a_phase_one_shows_the_third() -> None:
    leader = has_admitted("L2", voted=1)
    for acceptor in ("A2", "A3"):
        give(leader, acceptor, Accepted(TWO, ((1, 1),)))
    give(leader, "L2", HeartbeatReply(TWO, TWO, 1))
    give(leader, "A1", Rejoin(2))
    assert not sent(complete(leader, (*NEW_A1, ("L2", 3))), Admit)


def test_rule_4_no_admission_begins_with_only_the_smaller_quorum_of_phase_one() -> None:
    leader = claiming(ProtocolConfig(acceptors=4, phase1=2, phase2=3))
    complete(leader, ())
    assert give(leader, "A1", Rejoin(2)).messages == []


def test_rule_6_a_request_for_a_snapshot_is_met_once_and_not_before_it_can_be() -> None:
    leader = restored("L2", [])
    covered = []
    for instance in (1, 2, 3):
        give(leader, "L1", CatchUpReply(instance, ((ONE, NOOP),), instance))
        give(leader, "L1", TakeSnapshot(2))
        covered.append(leader.learner.snapshot_applied)
    assert covered == [0, 2, 2]
