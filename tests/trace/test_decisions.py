"""A trace marks a value as chosen at the vote that makes it durable on a quorum."""

import pytest

from paxos_engine.roles.events import (
    AcceptedValue,
    Crashed,
    Event,
    Restarted,
    Synced,
    ValueChosen,
)
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.world import World
from paxos_engine.trace.decisions import DecisionDetector
from paxos_engine.trace.view.cluster import ClusterView

ONE = ProposalNumber(1, 1)
TWO = ProposalNumber(2, 2)


class Votes:
    """Publishes acceptors' votes and collects the resulting decisions."""

    def __init__(self) -> None:
        self.said: list[tuple[str, Event]] = []
        self.decisions = DecisionDetector(
            2, lambda node, *events: self.said.extend((node, e) for e in events)
        )

    def vote(self, node: str, instance: int, number: ProposalNumber, mark: int) -> None:
        self.decisions.publish(node, AcceptedValue(instance, number, NOOP, mark))

    def sync(self, node: str, mark: int) -> None:
        self.decisions.publish(node, Synced(mark, 1, 0))

    @property
    def chosen(self) -> list[tuple[str, int, ProposalNumber, tuple[str, ...]]]:
        return [
            (node, event.instance, event.number, event.voters)
            for node, event in self.said
            if isinstance(event, ValueChosen)
        ]


def test_a_value_is_chosen_when_the_vote_that_makes_a_quorum_is_on_disk() -> None:
    votes = Votes()
    votes.vote("A1", 1, ONE, 1)
    votes.sync("A1", 1)
    votes.vote("A2", 1, ONE, 1)
    assert votes.chosen == []
    votes.sync("A2", 1)
    assert votes.chosen == [("A2", 1, ONE, ("A1", "A2"))]
    votes.vote("A3", 1, ONE, 1)
    votes.sync("A3", 1)
    assert len(votes.chosen) == 1


def test_votes_for_two_numbers_make_no_quorum_together() -> None:
    votes = Votes()
    for node, number in (("A1", ONE), ("A2", TWO)):
        votes.vote(node, 1, number, 1)
        votes.sync(node, 1)
    assert votes.chosen == []


@pytest.mark.parametrize(("kind", "chosen"), [("power cut", 0), ("crash", 1)])
def test_a_power_cut_takes_a_vote_that_was_not_synced_and_a_crash_does_not(
    kind: str, chosen: int
) -> None:
    votes = Votes()
    votes.vote("A1", 1, ONE, 1)
    votes.sync("A1", 1)
    votes.vote("A2", 1, ONE, 1)
    votes.decisions.publish("A2", Crashed(kind, ""))
    votes.sync("A2", 1)
    assert len(votes.chosen) == chosen


def test_votes_from_before_the_trace_count_and_are_not_said_again() -> None:
    votes = Votes()
    reports = (AcceptedReport(1, ONE, NOOP), AcceptedReport(2, ONE, NOOP))
    votes.decisions.publish("A1", Restarted(ONE, 2, 0, 2, newest=reports))
    votes.decisions.publish("A2", Restarted(ONE, 1, 0, 1, newest=reports[:1]))
    assert votes.chosen == []
    votes.vote("A2", 2, ONE, 2)
    votes.sync("A2", 2)
    assert [instance for _, instance, *_ in votes.chosen] == [2]


@pytest.mark.slow
def test_the_decisions_in_a_trace_match_its_votes() -> None:
    for seed in range(8):
        view = ClusterView()
        said = dict[int, ProposalNumber]()

        def observe(entry, view=view, said=said) -> None:
            view.apply(entry)
            if isinstance(entry.event, ValueChosen):
                assert entry.event.instance not in said
                said[entry.event.instance] = entry.event.number
                assert view.chosen_number(entry.event.instance) == entry.event.number

        plan = generate_plan(seed)
        World(plan, (observe,)).run(plan.storm)
        assert len(said) == view.chosen_count
