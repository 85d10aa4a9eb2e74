"""Node inputs survive an encoding round trip, and corruption gives a clear error."""

from __future__ import annotations

import random

import pytest

from paxos_engine.inputs import Aside, Call, Input, Order, Turn
from paxos_engine.journal.form import JournalError, decode, encode
from paxos_engine.journal.setting import Setting
from paxos_engine.journal.squeeze import squeeze, unsqueeze
from paxos_engine.roles.assembly import Shape
from paxos_engine.roles.effects import RoundRecord
from paxos_engine.roles.log import Snapshot
from paxos_engine.simulation.swarm import draw
from paxos_engine.simulation.world import World
from paxos_engine.trace.zstandard import Missing

GIVEN: list[tuple[int, Input]] = [
    (0, Turn(1.25, (b"letter", b""), 2, (Call("submit", ("a", b"\xff", "\ud800")),), (0, 0.5))),
    (1, Turn(2.0, failure="Input/output error")),
    (2, Aside(0.0, Call("write off", ("L1",)))),
    (3, Order("restore", "a note", True, 7, (RoundRecord(3),), (), (12,))),
    (3, Order("power cut", written_off=("L2",))),
]


def plain(thing: object) -> object:
    """Convert tuples and structs to lists recursively, for comparison."""
    if isinstance(thing, list | tuple):
        return [plain(each) for each in thing]
    if hasattr(thing, "__struct_fields__"):
        return [type(thing), *(plain(getattr(thing, name)) for name in thing.__struct_fields__)]
    return thing


def test_every_kind_of_input_comes_back_as_it_was() -> None:
    assert plain(decode(encode(GIVEN))) == plain(GIVEN)


def test_a_changed_byte_is_said_or_makes_other_inputs_and_nothing_else() -> None:
    rng = random.Random(1)
    taken: list[tuple[int, Input]] = []
    world = World(draw(3), (), write=lambda node, what: taken.append((0, what)))
    world.run(1.0)
    whole = encode([*GIVEN, *taken[:40]])
    told = 0
    for _ in range(2_000):
        changed = bytearray(whole)
        for _ in range(rng.randint(1, 3)):
            changed[rng.randrange(len(changed))] = rng.randrange(256)
        try:
            decode(bytes(changed[: rng.randint(1, len(changed))]))
        except JournalError:
            told += 1
    assert told > 1_000


def test_bytes_that_were_made_small_come_back_and_damage_is_said() -> None:
    data = bytes(range(256)) * 100
    small = squeeze(data)
    assert len(small) < len(data) / 10
    assert unsqueeze(small) == data
    for damaged in (small[:-5], small[:10] + b"xx" + small[12:], b"", b"no block"):
        with pytest.raises(JournalError):
            unsqueeze(damaged)


def test_without_zstd_blocks_are_compressed_by_zlib_and_zstd_blocks_are_refused(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with_zstd = squeeze(b"bytes" * 100)
    for name, value in {"HAS_ZSTD": False, "zstd": Missing()}.items():
        monkeypatch.setattr(f"paxos_engine.journal.squeeze.{name}", value)
    small = squeeze(b"bytes" * 100)
    assert len(small) < 50
    assert unsqueeze(small) == b"bytes" * 100
    with pytest.raises(JournalError, match="no zstd module"):
        unsqueeze(with_zstd)


def test_a_block_that_claims_more_than_any_of_ours_is_refused_before_it_is_unpacked() -> None:
    with pytest.raises(JournalError, match="too long"):
        unsqueeze(squeeze(bytes(65 << 20)))


@pytest.mark.parametrize(
    "change",
    [
        {"shape": 3},
        {"disks": None},
        {"written_off": "L1"},
        {"shape": {"leaders": 2}},
        {"shape": {**Setting(Shape()).to_plain()["shape"], "acceptors": 10**9}},
    ],
)
def test_a_setting_that_is_none_is_said_to_be_none(change: dict[str, object]) -> None:
    plain_setting = Setting(Shape(seed=7)).to_plain()
    assert Setting.from_plain(plain_setting) == Setting(Shape(seed=7))
    with pytest.raises(JournalError):
        Setting.from_plain({**plain_setting, **change})


def test_a_snapshot_survives_within_what_a_disk_gave() -> None:
    from paxos_engine.roles.effects import SnapshotRecord

    record = SnapshotRecord(Snapshot(5, "00" * 8, b"{}"))
    ((_, order),) = decode(encode([(0, Order("restore", records=(record,)))]))
    assert isinstance(order, Order)
    assert order.records == [record]
