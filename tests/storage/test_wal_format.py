"""The verdict on each kind of damage, on logs in memory; `test_wal.py` tries every offset."""

import tracemalloc

import pytest

from paxos_engine.storage.disk import DamagedLog, StorageError
from paxos_engine.storage.wal_format import FileHeader, pack_batch, read_log

HEADER = FileHeader("cluster", "A1", 7, 0).pack()
FIRST = pack_batch([b"one"], 0, 1)
SECOND = pack_batch([b"two", b"six", b"ten"], 1, 2)
THIRD = pack_batch([b"end"], 4, 3)
FRAME = len(FIRST)  # all frames are equally long
BODY = FRAME - 2  # an offset in the body of a frame
RESERVED = bytes(100)


def flipped(data: bytes, offset: int) -> bytes:
    return data[:offset] + bytes([data[offset] ^ 1]) + data[offset + 1 :]


def test_a_header_that_is_cut_short_or_changed_anywhere_is_refused() -> None:
    for offset in range(len(HEADER)):
        for data in (HEADER[:offset], flipped(HEADER, offset) + FIRST):
            with pytest.raises(StorageError):
                read_log(data, "log", accept_damaged_tail=True)


@pytest.mark.parametrize(
    ("tail", "dropped"),
    [
        pytest.param(SECOND[:5], 1, id="in a frame's header"),
        pytest.param(SECOND[:BODY], 1, id="in a body"),
        pytest.param(SECOND[:FRAME], 1, id="between two frames"),
        pytest.param(SECOND[:-1], 3, id="before the last byte"),
        pytest.param(flipped(SECOND, BODY)[:-1], 1, id="after a frame with a wrong body"),
        pytest.param(flipped(SECOND, BODY)[: FRAME + 5], 1, id="in the header after that frame"),
    ],
)
def test_a_batch_that_ends_early_is_torn_and_dropped_as_a_whole(tail: bytes, dropped: int) -> None:
    contents = read_log(HEADER + FIRST + tail + RESERVED, "log")
    assert (contents.bodies, contents.end) == ([b"one"], len(HEADER + FIRST))
    assert f"a torn tail of {dropped} records" in contents.notice("log")


@pytest.mark.parametrize(
    "tail",
    [
        pytest.param(flipped(SECOND, BODY), id="a body"),
        pytest.param(flipped(SECOND, 5), id="a length"),
        pytest.param(flipped(SECOND, len(SECOND) - 1), id="the last byte"),
        pytest.param(SECOND[: FRAME - 1] + b"\xff" + SECOND[FRAME:], id="an end mark"),
        pytest.param(FIRST, id="an earlier batch again"),
        pytest.param(b"\x01" + SECOND[1:], id="a first byte of one bit"),
        pytest.param(SECOND[FRAME:], id="a missing frame"),
    ],
)
def test_a_whole_last_batch_that_is_wrong_is_dropped_only_with_consent(tail: bytes) -> None:
    data = HEADER + FIRST + tail + RESERVED
    with pytest.raises(DamagedLog, match="in its last batch"):
        read_log(data, "log")
    contents = read_log(data, "log", accept_damaged_tail=True)
    assert contents.bodies == [b"one"]
    assert contents.notice("log").startswith("UNSAFE")


@pytest.mark.parametrize(
    "second", [flipped(SECOND, BODY), bytes(len(SECOND)), b""], ids=["changed", "zeroed", "missing"]
)
def test_damage_before_a_later_batch_is_never_accepted(second: bytes) -> None:
    for third in (THIRD, THIRD + b"\xa5PXR"):
        with pytest.raises(DamagedLog, match="later records are good"):
            read_log(HEADER + FIRST + second + third, "log", accept_damaged_tail=True)


def test_a_checkpoint_that_ends_early_is_no_torn_tail() -> None:
    with pytest.raises(DamagedLog, match="in its checkpoint"):
        read_log(FileHeader("cluster", "A1", 7, 1).pack() + FIRST[:-1], "log")


def test_one_flipped_bit_in_reserved_space_is_no_damage() -> None:
    contents = read_log(HEADER + FIRST + flipped(RESERVED, 60), "log")
    assert (contents.bodies, contents.notice("log")) == ([b"one"], "")


def test_packing_many_small_records_takes_little_more_memory_than_the_batch() -> None:
    bodies = [bytes(40)] * 2_000
    tracemalloc.start()
    try:
        batch = pack_batch(bodies, 0, 1)
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak < 2.5 * len(batch)
    assert read_log(HEADER + batch, "log").bodies == bodies
