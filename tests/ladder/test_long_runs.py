"""A copy of the ladder stops growing early in a run, and says nothing of what it has forgotten."""

import pickle

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accepted
from paxos_engine.roles.values import NOOP, ProposalNumber
from tests.ladder.reading import label_text, ladder_of, trace

NUMBER = ProposalNumber(1, 1)


def vote(acceptor, instance):
    yield acceptor, ev.AcceptedValue(instance, NUMBER, NOOP, instance)
    yield acceptor, ev.Synced(instance, records=1, bytes=1)


def choices(count):
    for instance in range(1, count + 1):
        yield from vote("A1", instance)
        yield from vote("A2", instance)
    every_vote = Accepted(NUMBER, ((1, count),))
    yield "A1", ev.Sent("A1.1", "L1", every_vote, count)


def test_a_checkpoint_does_not_grow_with_the_votes():
    copies = [ladder_of(trace(*choices(count))).copy()._votes for count in (2_500, 5_000)]
    early, late = (len(pickle.dumps(copy._tallies)) for copy in copies)
    assert late < 1.1 * early


def test_a_very_late_vote_is_not_said_to_be_unsynced():
    report = ("A3", ev.Sent("A3.1", "L1", Accepted(NUMBER, ((1, 1),)), 1))
    ladder = ladder_of(trace(*choices(2_500), ("L2", ev.Failed()), *vote("A3", 1), report))
    assert ladder.rows[-1].instances == ((1, 1),)
    assert "not on disk" not in label_text(ladder.rows[-1])
