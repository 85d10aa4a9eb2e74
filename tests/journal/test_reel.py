"""The block store evicts its oldest blocks when full, and old checkpoints are thinned out."""

from __future__ import annotations

import pytest

from paxos_engine.journal.reel import Reel
from paxos_engine.journal.waypoints import DETAIL, Waypoints


def test_blocks_come_back_and_the_oldest_make_room() -> None:
    reel = Reel(800)
    blocks = [bytes([number]) * 30 for number in range(60)]
    for block in blocks:
        reel.append(block)
    assert len(reel) == 60
    assert 600 < 30 * (60 - reel.first) <= 800
    assert [reel.read(number) for number in range(reel.first, 60)] == blocks[reel.first :]
    for gone in (reel.first - 1, 60):
        with pytest.raises(LookupError):
            reel.read(gone)
    reel.close()
    reel.close()


def test_a_block_that_fills_all_the_room_is_kept_alone() -> None:
    reel = Reel(40)
    for number in range(5):
        reel.append(bytes([number]) * 50)
    assert (reel.first, reel.read(4)) == (4, bytes([4]) * 50)
    reel.close()


def test_moments_are_close_together_near_the_present_and_sparse_behind_it() -> None:
    spacing, now = 10, 100_000
    moments: Waypoints[int] = Waypoints(spacing)
    for place in range(0, now + 1, spacing):
        moments.add(place, place)
    assert len(moments) < 15 * DETAIL
    for back in (5, 100, 1_000, 10_000, 60_000, 99_990):
        found = moments.before(now - back)
        assert found is not None
        assert now - back - found[0] <= max(spacing, back // DETAIL + spacing)


def test_moments_can_be_dropped_from_the_beginning_or_far_from_a_place() -> None:
    moments: Waypoints[str] = Waypoints(1)
    for place in (1, 3, 5, 7, 9):
        moments.add(place, str(place))
    moments.add(5, "again")
    assert moments.before(6) == (5, "again")
    moments.keep_nearest(8, 3)
    assert [place for place, _ in moments] == [5, 7, 9]
    moments.drop_before(6)
    assert moments.before(6) is None
    assert moments.last == 9
