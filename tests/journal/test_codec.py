"""Node inputs survive an encoding round trip, and corruption gives a clear error."""

import random

import pytest

from paxos_engine.journal.codec import (
    JournalError,
    compress_block,
    decode,
    decompress_block,
    encode,
)
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.node.inputs import Call, Input, Order, RoleCall, Turn
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import RoundRecord
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.world import World
from paxos_engine.trace.recording.zstandard import Missing

INPUTS: list[tuple[int, Input]] = [
    (0, Turn(1.25, (b"letter", b""), 2, (Call("submit", ("a", b"\xff", "\ud800")),), (0, 0.5))),
    (1, Turn(2.0, failure="Input/output error")),
    (2, RoleCall(0.0, Call("write off", ("L1",)))),
    (3, Order("restore", "a note", True, 7, (RoundRecord(3),), (), (12,))),
    (3, Order("power cut", written_off=("L2",))),
]


def plain(thing: object) -> object:
    """Convert tuples and structs to lists recursively, for comparison."""
    if isinstance(thing, list | tuple):
        return [plain(item) for item in thing]
    if hasattr(thing, "__struct_fields__"):
        return [type(thing), *(plain(getattr(thing, name)) for name in thing.__struct_fields__)]
    return thing


def test_every_kind_of_input_comes_back_as_it_was() -> None:
    assert plain(decode(encode(INPUTS))) == plain(INPUTS)


def test_a_changed_byte_is_reported_or_decodes_to_other_inputs() -> None:
    rng = random.Random(1)
    taken: list[tuple[int, Input]] = []
    world = World(generate_plan(3), (), write=lambda node, what: taken.append((0, what)))
    world.run(1.0)
    intact = encode([*INPUTS, *taken[:40]])
    detected = 0
    for _ in range(2_000):
        changed = bytearray(intact)
        for _ in range(rng.randint(1, 3)):
            changed[rng.randrange(len(changed))] = rng.randrange(256)
        try:
            decode(bytes(changed[: rng.randint(1, len(changed))]))
        except JournalError:
            detected += 1
    assert detected > 1_000


def test_compression_round_trips_and_reports_corruption() -> None:
    data = bytes(range(256)) * 100
    small = compress_block(data)
    assert len(small) < len(data) / 10
    assert decompress_block(small) == data
    for damaged in (small[:-5], small[:10] + b"xx" + small[12:], b"", b"no block"):
        with pytest.raises(JournalError):
            decompress_block(damaged)


def test_without_zstd_blocks_are_compressed_by_zlib_and_zstd_blocks_are_refused(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with_zstd = compress_block(b"bytes" * 100)
    for name, value in {"HAS_ZSTD": False, "zstd": Missing()}.items():
        monkeypatch.setattr(f"paxos_engine.journal.codec.{name}", value)
    small = compress_block(b"bytes" * 100)
    assert len(small) < 50
    assert decompress_block(small) == b"bytes" * 100
    with pytest.raises(JournalError, match="no zstd module"):
        decompress_block(with_zstd)


def test_a_block_that_claims_more_than_any_of_ours_is_refused_before_it_is_unpacked() -> None:
    with pytest.raises(JournalError, match="too long"):
        decompress_block(compress_block(bytes(65 << 20)))


@pytest.mark.parametrize(
    "change",
    [
        {"shape": 3},
        {"disks": None},
        {"written_off": "L1"},
        {"shape": {"leaders": 2}},
        {"shape": {**RunConfig(ProtocolConfig()).to_plain()["shape"], "acceptors": 10**9}},
    ],
)
def test_an_invalid_run_config_is_refused(change: dict[str, object]) -> None:
    plain_setting = RunConfig(ProtocolConfig(seed=7)).to_plain()
    assert RunConfig.from_plain(plain_setting) == RunConfig(ProtocolConfig(seed=7))
    with pytest.raises(JournalError):
        RunConfig.from_plain({**plain_setting, **change})


def test_a_snapshot_in_recovered_records_survives_encoding() -> None:
    from paxos_engine.roles.effects import SnapshotRecord

    record = SnapshotRecord(Snapshot(5, "00" * 8, b"{}"))
    ((_, order),) = decode(encode([(0, Order("restore", records=(record,)))]))
    assert isinstance(order, Order)
    assert order.records == [record]
