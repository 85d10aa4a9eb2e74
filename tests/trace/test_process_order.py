"""The order of files, and of the lines between them, is found whatever way they are read in."""

from itertools import permutations

import pytest

from paxos_engine import Recording
from paxos_engine.distributed.events import process_logs
from paxos_engine.distributed.events.process_files import FileStart, files_by_process
from tests.checks.foreign_logs import judged_files
from tests.checks.log_builder import LOW, Log
from tests.trace.other_program import HEADER, encoded

PING_HEADER = HEADER | {"own": ["ping"]}


def sent(sender, to):
    fields = {"message": f"{sender}>{to}", "to": to, "after": 0, "kind": "ping"}
    return {"t": 0, "node": sender, "event": "sent", **fields}


def delivered(sender, to):
    return {"t": 0, "node": to, "event": "delivered", "message": f"{sender}>{to}", "from": sender}


def lost(sender, to):
    return delivered(sender, to) | {"event": "lost", "reason": "refused"}


def timer(node):
    return {"t": 1, "node": node, "event": "timer", "due": []}


def verdicts(*files):
    """Return the verdicts for all orders in which the files can be given."""
    named = {f"p{count}": encoded(lines) for count, lines in enumerate(files)}
    return {judged_files(dict(order)).verdict for order in permutations(named.items())}


@pytest.mark.parametrize("batch_lines", [1, 3])
def test_an_arrival_waits_for_a_sender_whose_file_is_not_read_that_far(batch_lines, monkeypatch):
    monkeypatch.setattr(process_logs, "BATCH_LINES", batch_lines)
    receiver = [PING_HEADER, delivered("L1", "L2")]
    sender = [PING_HEADER, *[timer("L1")] * 5, sent("L1", "L2")]
    assert verdicts(receiver, sender) == {"safe"}


@pytest.mark.parametrize("other", [[], [timer("L3")]], ids=["no line", "a line"])
def test_a_loss_without_its_sending_costs_no_other_message_its_order(other):
    receiver = [PING_HEADER, delivered("L1", "L2")]
    sender = [PING_HEADER, timer("L1"), lost("L3", "L1"), sent("L1", "L2")]
    assert verdicts(receiver, sender, [PING_HEADER, *other]) == {"safe"}


def test_a_client_may_write_to_several_files():
    assert verdicts([HEADER, timer("C1")], [HEADER, timer("C1")]) == {"safe"}


def test_a_file_starts_with_the_records_that_all_its_nodes_have_kept():
    log = Log().restart("L1", mark=2).add("A1", "timer", due=[]).restart("A1", LOW, mark=3)
    recording = Recording(encoded([HEADER, *log.lines[3:]]))
    start = FileStart.of(recording.header, list(recording), 0.0)
    assert (start.nodes, start.records) == ({"L1", "A1"}, 5)


def test_a_file_without_a_restart_precedes_one_that_restarts_with_nothing():
    first = encoded([HEADER, timer("A1")])
    second = encoded(Log("everything").restart("A1").lines)
    merged = process_logs.MergedRecording({"a": second, "b": first})
    assert not merged.decoder.caveats.unclear_restart


def test_files_that_share_nodes_only_through_others_are_one_process():
    writers = {"a-8": {"A1"}, "a-9": {"A1", "L1"}, "a-10": {"L1"}}
    for order in permutations(writers):
        starts = {name: FileStart(frozenset(writers[name]), -1, 0.0, 0, 0) for name in order}
        assert files_by_process(starts) == [["a-8", "a-9", "a-10"]]
