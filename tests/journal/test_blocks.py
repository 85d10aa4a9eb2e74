"""Journal blocks store part of a run losslessly; invalid blocks give a one-line error."""

import errno

import msgspec
import pytest

from paxos_engine import Command, Entry, JournalError
from paxos_engine.journal.blocks import decode_verbatim, pack_block, stamps_of, unpack_block
from paxos_engine.journal.codec import compress_block
from paxos_engine.journal.past import Past
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Overflowed, Refused, Submitted
from tests.journal.journaled_runs import JOURNAL_BYTES


def test_entries_with_a_hole_between_them_have_two_rows() -> None:
    entries = [Entry(seq, seq / 4, "A1", Overflowed(seq)) for seq in (3, 4, 9)]
    given, stamps = unpack_block(pack_block([], stamps_of(entries, {"A1": 0})))
    assert given == []
    assert [(row.first, [*row.seconds()]) for row in stamps] == [(3, [0.75, 1.0]), (9, [2.25])]
    decoded = [decode_verbatim(verbatim) for row in stamps for verbatim in row.verbatim]
    assert decoded == [("A1", Overflowed(seq)) for seq in (3, 4, 9)]


def test_text_that_is_not_unicode_is_kept_too() -> None:
    event = Submitted("C1", 1, Command("C1", 1, "half a sign: \ud800"))
    (row,) = stamps_of([Entry(1, 0.0, "nobody", event)], {})
    assert [decode_verbatim(verbatim) for verbatim in row.verbatim] == [("nobody", event)]


def test_a_refused_datagram_is_stored_verbatim_because_it_has_no_input() -> None:
    noise = Refused("", "L1", "no message")
    message = Refused("L1.1", "L1", "no role")
    entries = [Entry(1, 0.0, "A1", noise), Entry(2, 0.0, "A1", message)]
    (row,) = stamps_of(entries, {"A1": 0})
    assert [decode_verbatim(verbatim) for verbatim in row.verbatim] == [("A1", noise)]


@pytest.mark.parametrize(
    "data", [compress_block(b"\xc1"), compress_block(msgspec.msgpack.encode([1, 2]))]
)
def test_an_invalid_block_is_refused(data: bytes) -> None:
    with pytest.raises(JournalError, match="no block"):
        unpack_block(data)


@pytest.mark.parametrize("whole", [b"\xc1", msgspec.msgpack.encode(("A1", "never heard of", 1))])
def test_an_invalid_event_is_refused(whole: bytes) -> None:
    with pytest.raises(JournalError, match="no event"):
        decode_verbatim(whole)


def test_a_full_disk_is_reported_and_the_past_goes_on(monkeypatch: pytest.MonkeyPatch) -> None:
    past = Past(RunConfig(ProtocolConfig()), JOURNAL_BYTES)

    def full(block: bytes) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(past._blocks, "append", full)
    past.take([], [Entry(1, 0.0, "A1", Overflowed(1))])
    assert past.error == "the temporary file could not be written: No space left on device"
    assert past.newest == 1
    past.close()
