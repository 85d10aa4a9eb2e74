"""No message between a program and a node is so long that a slow link looks dead."""

import pytest

from paxos_engine import connect
from paxos_engine.distributed.client import submitter
from paxos_engine.distributed.client.page_sizer import MIN_PAGE_BYTES, MIN_TIMEOUT, PageSizer
from paxos_engine.distributed.process.services import PAGE_BYTES, CommandOutcome, batch_outcomes
from tests.distributed.harness import TIMEOUT, LocalCluster


@pytest.mark.parametrize("kbits", [100, 600, 2000, 100_000])
@pytest.mark.parametrize("round_trip", [0.0, 0.3])
def test_pages_arrive_in_time_and_grow_with_the_link(kbits, round_trip):
    rate = kbits * 125
    sizer = PageSizer()
    for _ in range(10):
        seconds = round_trip + sizer.max_bytes / rate
        assert seconds < 2
        sizer.on_page(sizer.max_bytes, seconds)
    assert sizer.max_bytes >= min(PAGE_BYTES, rate / 2)


def test_empty_pages_say_nothing_of_the_link():
    sizer = PageSizer()
    sizer.on_page(10, 0.001)
    assert sizer.max_bytes == MIN_PAGE_BYTES


def test_a_leader_gets_more_time_while_its_pages_are_slow():
    sizer = PageSizer()
    sizer.on_page(PAGE_BYTES, 0.1)
    sizer.on_timeout()
    assert (sizer.max_bytes, sizer.timeout) == (MIN_PAGE_BYTES, 2 * MIN_TIMEOUT)
    sizer.on_page(PAGE_BYTES, 3.5)
    assert sizer.timeout > 3.5
    sizer.on_page(PAGE_BYTES, 0.1)
    assert sizer.timeout == MIN_TIMEOUT


@pytest.mark.parametrize(("size", "lengths"), [(1, [256, 44]), (20_000, [2, 2, 1])])
def test_outcomes_are_batched_by_number_and_by_size(size, lengths):
    outcomes = [CommandOutcome(number, bytes(size)) for number in range(sum(lengths))]
    assert [len(batch) for batch in batch_outcomes(outcomes)] == lengths


@pytest.mark.slow
def test_large_commands_wait_in_the_program_for_room(tmp_path, monkeypatch):
    monkeypatch.setattr(submitter, "MAX_PENDING_BYTES", 50_000)
    with (
        LocalCluster(tmp_path / "c", on_thread=True, leaders=1, acceptors=1, clients=1) as cluster,
        connect(cluster.directory, TIMEOUT) as program,
    ):
        (link,) = program._submitter._links
        others = []
        for _ in range(10):
            program.submit_then("x" * 40_000, lambda _: others.append(len(link.pending)))
        program.submit("last").result(TIMEOUT)
    assert max(others) <= 1
