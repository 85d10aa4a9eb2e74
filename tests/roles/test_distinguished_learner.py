"""Distinguished learner: votes go only to the proposer, which notifies the other leaders.

("Paxos Made Simple", 2.3.)
"""

from paxos_engine.roles.events import Learned
from paxos_engine.roles.messages import Accepted, Decision, Envelope
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP
from paxos_engine.roles.values import Command, ProposalNumber
from tests.roles.stage import Stage


def with_primary(**options: bool) -> Stage:
    """Return a stage of three acceptors and three leaders on which L3 leads."""
    stage = Stage(3, 3, distinguished=True, **options)
    stage.lead("L3")
    stage.settle()
    return stage


def decided(lost: str = "") -> Stage:
    """Return a stage on which L3 has learned x from votes, and its decision is in flight.

    Args:
        lost: the leader whose accept is lost; empty for none.
    """
    stage = with_primary()
    stage.submit("x")
    stage.deliver("request")
    if lost:
        stage.drop("accept", to=lost)
    stage.deliver("accept")
    stage.deliver("accepted")
    return stage


def learned(stage: Stage, leader: str) -> list[Learned]:
    """Return a leader's `Learned` events, in order."""
    return [e for node, e in stage.events if node == leader and isinstance(e, Learned)]


def values(stage: Stage) -> list[str | bytes]:
    """Return the commands that are chosen, by instance."""
    return [c.value for _, c in sorted(stage.chosen.items()) if isinstance(c, Command)]


def test_votes_go_only_to_the_proposer_which_sends_decisions_to_its_peers() -> None:
    stage = with_primary()
    stage.submit("x")
    stage.deliver("request")
    stage.deliver("accept")
    assert {envelope.to for envelope in stage.waiting("accepted")} == {"L3"}
    stage.deliver("accepted")
    decisions = stage.waiting("decision")
    assert {envelope.to for envelope in decisions} == {"L1", "L2"}
    stage.settle()
    assert values(stage) == ["x"]
    assert stage.history("L1") == stage.history("L3") == stage.history("L2") != []
    (by_votes,) = learned(stage, "L3")
    (by_word,) = learned(stage, "L1")
    assert (by_votes.source, len(by_votes.voters)) == ("votes", 2)
    assert (by_word.source, by_word.voters, by_word.peer) == ("decision", (), "L3")
    assert by_word.message in {envelope.id for envelope in decisions}


def test_a_decision_that_overtakes_the_accept_counts_once_the_value_is_known() -> None:
    stage = with_primary()
    stage.submit("x")
    stage.deliver("request")
    for acceptor in stage.acceptors:
        stage.deliver("accept", to=acceptor)
    stage.deliver("accepted")
    stage.deliver("decision", to="L1")
    assert learned(stage, "L1") == []
    stage.deliver("accept", to="L1")
    assert [event.source for event in learned(stage, "L1")] == ["decision"]


def test_a_leader_that_missed_the_accept_fetches_the_value_from_a_peer() -> None:
    stage = decided(lost="L1")
    stage.deliver("decision")
    assert learned(stage, "L1") == []
    stage.wait(0.5)  # no heartbeat arrives meanwhile
    assert stage.deliver("catch-up-request", sender="L1") == 1
    stage.deliver("catch-up-reply", to="L1")
    assert [event.source for event in learned(stage, "L1")] == ["catch-up"]
    assert stage.history("L1") == stage.history("L3")


def test_decision_from_the_primary_resets_the_election_timer() -> None:
    stage = decided()
    election = stage.leader("L1").election
    election.suspect_at = stage.now  # as after a silence: heartbeats wait in a queue
    stage.deliver("decision", to="L1")
    assert election.suspect_at > stage.now


def test_leader_that_missed_the_decision_catches_up_after_a_heartbeat() -> None:
    stage = decided()
    stage.drop("decision", to="L1")
    stage.run(2.0)
    assert stage.history("L1") == stage.history("L3") != []


def test_preempted_leader_still_sends_decisions_for_late_votes() -> None:
    stage = with_primary()
    stage.submit("x")
    stage.deliver("request")
    stage.deliver("accept")
    stage.lead("L2")
    stage.deliver("accepted")
    assert [event.source for event in learned(stage, "L3")] == ["votes"]
    assert {envelope.to for envelope in stage.waiting("decision")} >= {"L1", "L2"}
    stage.settle()
    assert stage.history("L1") == stage.history("L3") == stage.history("L2") != []


def test_decision_lists_only_the_chosen_instances() -> None:
    stage = with_primary()
    leader = stage.leader("L3")
    for n in range(4):
        stage.submit(f"v{n}")
    stage.deliver("request")
    first = min(accept.message.instance for accept in stage.waiting("accept", to="A1"))  # type: ignore[union-attr]
    number = leader.number
    for acceptor in ("A1", "A2"):
        vote = Accepted(number, ((first, first + 1), (first + 3, first + 3)))
        effects = leader.receive(Envelope(f"{acceptor}.x", acceptor, "L3", vote), stage.now)
    decisions = [
        message.message for message in effects.messages if isinstance(message.message, Decision)
    ]
    assert decisions == [Decision(number, ((first, first + 1), (first + 3, first + 3)))] * 2


def test_decision_is_refused_unless_the_sender_owns_the_proposal_number() -> None:
    stage = with_primary()
    leader = stage.leader("L1")
    primary = leader.election.primary_number
    own = ProposalNumber(1, 1)
    for sender, number in (("A1", primary), ("L3", own), ("L2", primary)):
        word = Decision(number, ((1, 1),))
        effects = leader.receive(Envelope(f"{sender}.x", sender, "L1", word), stage.now)
        assert [event.name for event in effects.events] == ["refused"]


def test_decision_with_a_huge_interval_uses_bounded_memory() -> None:
    stage = with_primary()
    leader = stage.leader("L1")
    for intervals in ((), ((1, 2**48 - 1),)):
        word = Decision(leader.election.primary_number, intervals)
        leader.receive(Envelope("L3.x", "L3", "L1", word), stage.now)
    assert len(leader.learner.records) <= MAX_INSTANCE_JUMP
