"""An acceptor's pages, refusals and limits; `test_acceptor_table.py` has its promises and votes."""

import pytest

from paxos_engine.roles.acceptor import PAGE_BYTES, PaxosAcceptor
from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.effects import AcceptRecord, CompactedRecord, PromiseRecord
from paxos_engine.roles.events import Refused
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    Nack,
    Prepare,
    Promise,
    TakeSnapshot,
)
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP, MAX_ROUND_JUMP
from paxos_engine.roles.values import NOOP, Batch, Command, ProposalNumber
from tests.roles.by_hand import ONE, TWO, give, restored, sent


def test_a_vote_does_not_stand_in_for_the_range_promise_of_its_number() -> None:
    acceptor = restored("A1", [AcceptRecord(TWO, 1, NOOP)])
    assert give(acceptor, "L1", Prepare(TWO, 1, None, 1)).records == [PromiseRecord(TWO, 1, None)]
    assert sent(give(acceptor, "L1", Accept(ONE, 2, NOOP, 0)), Nack)


def test_a_vote_that_is_larger_than_a_page_gets_a_page_of_its_own() -> None:
    acceptor = PaxosAcceptor("A1", ["L1"], page_bytes=1)
    acceptor.restore([AcceptRecord(ONE, instance, NOOP) for instance in (1, 2)], 2)
    page = sent(give(acceptor, "L1", Prepare(TWO, 1, None, 1)), Promise)["L1"]
    assert ([report.instance for report in page.reported], page.final) == ([1], False)


@pytest.mark.parametrize("message", [Prepare(ONE, 3, None, 2), TakeSnapshot(1)], ids=str)
def test_a_message_that_makes_no_sense_is_refused_and_changes_nothing(message) -> None:
    effects = give(restored("A1", []), "L1", message)
    assert ([*map(type, effects.events)], effects.messages, effects.records) == ([Refused], [], [])


@pytest.mark.parametrize("has_voted", [True, False])
def test_a_restart_keeps_the_numbers_of_an_old_cluster_plausible(has_voted: bool) -> None:
    number = ProposalNumber(50 * MAX_ROUND_JUMP, 1)
    last = 50 * MAX_INSTANCE_JUMP
    record = AcceptRecord(number, last, NOOP) if has_voted else CompactedRecord(last)
    acceptor = restored("A1", [record, PromiseRecord(number, last + 1, None)])
    assert sent(give(acceptor, "L1", Accept(number, last + 1, NOOP, last)), Accepted)


def test_every_command_of_a_batch_counts_towards_the_size_of_a_page() -> None:
    batch = Batch((Command("C1", 1, "x"), Command("C1", 2, "x" * PAGE_BYTES)))
    acceptor = restored("A1", [AcceptRecord(ONE, instance, batch) for instance in (1, 2)])
    assert sent(give(acceptor, "L1", Prepare(TWO, 1, None, 1)), Promise)["L1"].covers_to == 1


class Strict(PaxosAcceptorProtocol):
    """Skips no round, and accepts only the number that it has promised."""

    def may_promise(self, number):
        return number >= self.promised and number.round <= self.promised.round + 1

    def may_accept(self, number):
        return number == self.promised


def test_a_stricter_rule_gets_its_vote_and_promise_back_from_a_checkpoint() -> None:
    numbers = [ProposalNumber(round_, 1) for round_ in (1, 2, 3)]
    before = PaxosAcceptor("A1", ["L1"], protocol=Strict)
    for number in numbers:
        give(before, "L1", Prepare(number, 1, 1, 1))
        give(before, "L1", Accept(numbers[0], 1, NOOP, 0))

    after = PaxosAcceptor("A1", ["L1"], protocol=Strict)
    after.restore(before.checkpoint(), 4)
    state = after.instance_state(1)
    assert (state.accepted_number, state.promised) == (numbers[0], numbers[-1])
    assert after.highest == numbers[-1]
