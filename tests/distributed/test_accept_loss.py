"""`init --from --accept-loss` goes on from whatever survives, and says what is certain."""

import errno
import io
import itertools
import random
import re
import shutil
from pathlib import Path

import pytest

from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.init.create import plan_cluster, write_cluster
from paxos_engine.distributed.init.salvage import Loss, recover_prefix
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.remains import read_remains
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.roles.assembly.parameters import node_names
from paxos_engine.roles.effects import AcceptRecord, ChosenRecord, CompactedRecord
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP
from paxos_engine.storage.record_codec import pack
from paxos_engine.storage.wal_format import FileHeader, pack_batch
from tests.distributed.commands import mistake, run
from tests.distributed.disks import ENTRIES, LAST, NUMBER, damage, learned, play_rounds, votes
from tests.distributed.inspection import stored

pytestmark = pytest.mark.usefixtures("no_syncs")

THREE = Quorums.majorities(node_names("A", 3))


@pytest.fixture(autouse=True)
def _no_waiting_for_old_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)


def survivors(directory: Path, machine: str = "", **logs: list) -> ClusterSpec:
    spec = plan_cluster(directory / "old", clients=1, machine=machine)
    write_cluster(spec)
    for name, records in logs.items():
        with NodeStore(spec, name) as store:
            store.create(records)
    return spec


@pytest.mark.parametrize(
    ("logs", "certain", "last"),
    [
        ({"L1": learned(LAST, snapshot=4)}, LAST, LAST),
        ({"A3": votes()}, 0, LAST),
        ({"L2": learned(3), "A3": votes()}, 3, LAST),
        ({"L2": learned(4, snapshot=4), "A3": votes(compacted=4)}, 4, LAST),
        ({"L2": learned(2), "A2": votes(compacted=4), "A3": votes(compacted=4)}, 2, 2),
        ({"A3": [*votes()[:3], *votes()[4:]]}, 0, 3),
    ],
    ids=["a leader", "an acceptor", "a mix", "a snapshot", "a leader that lags", "a hole"],
)
def test_the_refusal_names_the_flag_and_the_flag_says_what_is_certain(
    tmp_path: Path, logs: dict, certain: int, last: int
) -> None:
    command = ("init", tmp_path / "new", "--from", survivors(tmp_path, **logs).directory)
    assert mistake(*command).endswith(
        f"give --accept-loss to go on with a history that reaches instance {last}, and is certain"
        f" up to instance {certain}"
    )
    assert not (tmp_path / "old/retired").exists()
    output = run(*command, "--accept-loss").output
    assert f"hold the history up to instance {last}." in output
    assert f"is certain up to instance {certain}." in output
    assert "answered later may be missing" in output
    assert ("may not have been chosen" in output) == (last > certain)
    assert (f"Nothing is known of instance {last + 1}, so 2 instances" in output) == (last < LAST)
    assert stored(tmp_path / "new") == last - 1  # the first instance opens the session


@pytest.mark.parametrize("logs", [{}, dict.fromkeys(THREE.acceptors, votes(compacted=4))])
@pytest.mark.parametrize("flags", [[], ["--accept-loss"]])
def test_without_the_beginning_only_a_backup_is_left(tmp_path: Path, logs: dict, flags) -> None:
    old = survivors(tmp_path, **logs).directory
    refusal = mistake("init", tmp_path / "new", "--from", old, *flags)
    assert refusal.endswith("only a backup is left")
    assert "--accept-loss" not in refusal
    assert not (old / "retired").exists()


def test_the_flag_loses_nothing_where_the_disks_are_enough(tmp_path: Path) -> None:
    old = survivors(tmp_path, A1=votes(), A2=votes()[:2]).directory
    output = run("init", tmp_path / "new", "--from", old, "--accept-loss").output
    assert "no answered command is missing" in output
    assert stored(tmp_path / "new") == LAST - 1
    assert "needs --from" in mistake("init", tmp_path / "other", "--accept-loss")


@pytest.mark.parametrize("node", ["L1", "A1"])
@pytest.mark.parametrize("fate", ["lacks its state", "was set aside", "has a damaged end"])
def test_a_log_that_no_node_may_start_from_still_tells_the_truth(
    tmp_path: Path, node: str, fate: str
) -> None:
    spec = survivors(tmp_path, **{node: learned(LAST) if node == "L1" else votes()})
    if fate == "lacks its state":
        shutil.rmtree(spec.state_dir(node))
    elif fate == "was set aside":
        NodeStore(spec, node).replace_disk(2)
    else:
        (log,) = spec.data_dir(node).glob("log-*")
        log.write_bytes(log.read_bytes()[:-1] + b"?")
    run("init", tmp_path / "new", "--from", spec.directory, "--accept-loss")
    assert stored(tmp_path / "new") == LAST - 1


@pytest.mark.parametrize(
    ("logs", "flips", "last", "certain"),
    [
        (
            {"L2": learned(LAST, snapshot=4), **dict.fromkeys(THREE.acceptors, votes(compacted=4))},
            {"L2": ENTRIES[4]},
            LAST,
            LAST,
        ),
        ({"L1": learned(LAST)}, {"L1": ENTRIES[3]}, 3, 3),
        (
            {"L1": learned(LAST), "L2": learned(LAST)},
            {"L1": ENTRIES[1], "L2": ENTRIES[3]},
            LAST,
            LAST,
        ),
        ({"A1": votes(), "A2": votes()[:2]}, {"A1": votes()[4]}, 4, 0),
    ],
    ids=["behind a snapshot", "the only log", "two that complete each other", "an acceptor"],
)
def test_a_damaged_log_is_read_but_never_counts_as_complete(
    tmp_path: Path, logs: dict, flips: dict, last: int, certain: int
) -> None:
    spec = survivors(tmp_path, **logs)
    for node, record in flips.items():
        damage(spec.data_dir(node), record)
    command = ("init", tmp_path / "new", "--from", spec.directory)
    assert mistake(*command).endswith(f"instance {last}, and is certain up to instance {certain}")
    output = run(*command, "--accept-loss").output
    assert ("no answered command is missing" in output) == ("A3" in logs)
    assert stored(tmp_path / "new") == last - 1


@pytest.mark.parametrize("sectors", [(3, 9), (0, 9)], ids=["in the middle", "with a header"])
def test_logs_with_a_zeroed_sector_each_complete_each_other(tmp_path: Path, sectors) -> None:
    entries = [ChosenRecord(instance, NUMBER, NOOP) for instance in range(1, 201)]
    spec = survivors(tmp_path, L1=entries, L2=entries)
    logs = [next(spec.data_dir(node).glob("log-*")) for node in ("L1", "L2")]
    for log, sector in zip(logs, sectors, strict=True):
        with log.open("r+b") as file:
            file.seek(512 * sector)
            file.write(bytes(512))
    command = ("init", tmp_path / "new", "--from", spec.directory)
    assert mistake(*command).endswith("instance 200, and is certain up to instance 200")
    output = run(*command, "--accept-loss").output
    assert "hold the history up to instance 200." in output
    assert "answered later may be missing" in output
    assert ("has lost its header" in output) == (0 in sectors)
    for log in logs:
        assert re.search(rf"{log}: read 1\d\d intact records, and 5\d\d damaged bytes stay", output)


def test_logs_that_stay_unread_are_named(tmp_path: Path) -> None:
    (tmp_path / "log-1").write_bytes(FileHeader("other", "L1", 0, 0).pack())
    (tmp_path / "log-2").mkdir()
    (tmp_path / "log-3").write_bytes(FileHeader("c", "L1", 0, 0).pack() + pack_batch([b"?"], 0, 1))
    assert read_remains("c", tmp_path).notes == [
        f"{tmp_path}/log-1 stayed unread: it belongs to another cluster",
        f"{tmp_path}/log-2 stayed unread: Is a directory",
        f"{tmp_path}/log-3: 1 record of another version stayed unread",
    ]


def test_a_log_is_read_around_a_bad_sector(tmp_path: Path, monkeypatch) -> None:
    data = FileHeader("c", "L1", 0, 0).pack() + pack_batch([pack(ENTRIES[0])] * 200, 0, 1)

    class BadDisk(io.BytesIO):
        def read(self, size: int) -> bytes:
            if self.tell() == 4096:
                raise OSError(errno.EIO, "Input/output error")
            return super().read(size)

    (tmp_path / "log-00000001").touch()
    monkeypatch.setattr(Path, "open", lambda *_, **__: BadDisk(data))
    remains = read_remains("c", tmp_path)
    frame_bytes = len(pack_batch([pack(ENTRIES[0])], 0, 1))
    assert not remains.whole
    assert 200 - len(remains.damaged) - 4096 // frame_bytes in (1, 2)
    assert remains.notes[0].endswith("the disk could not read 1 sector")


def test_a_state_machine_in_the_old_directory_comes_along(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(tmp_path)  # restores the path afterwards
    old = survivors(tmp_path, "heirloom:Store", L1=learned(LAST)).directory
    (old / "heirloom.py").write_text("from heirloom_parts import Store")
    (old / "heirloom_parts").mkdir()
    (old / "heirloom_parts/__init__.py").write_text(
        "from paxos_engine.roles.history.machine import KeyValueStore as Store"
    )
    assert run("init", tmp_path / "new", "--from", old, "--accept-loss").exception is None
    for name in ("heirloom.py", "heirloom_parts/__init__.py"):
        assert (tmp_path / "new" / name).read_text() == (old / name).read_text()


@pytest.mark.parametrize(("phase1", "phase2"), [(3, 3), (4, 2), (2, 4)])
def test_what_is_called_certain_is_never_another_value(phase1: int, phase2: int) -> None:
    quorums = Quorums(node_names("A", 5), phase1, phase2)
    certain = 0
    for seed in range(20):
        wals, chosen = play_rounds(random.Random(seed), quorums)
        for count in range(1, 5 - phase2 + 1):
            for disks in itertools.combinations(wals.items(), count):
                history = recover_prefix(dict(disks), quorums)
                values = [entry.value for entry in history.entries]
                assert NOOP not in values
                sure = history.loss.certain
                assert values[:sure] == [chosen.get(n) for n in range(1, sure + 1)]
                certain += sure
    assert certain or phase2 > 2


def test_a_learned_value_beats_a_vote_and_doubtful_votes_make_no_quorum() -> None:
    ghost = AcceptRecord(NUMBER._replace(round=9), 1, NOOP)
    history = recover_prefix({"L1": ENTRIES[:1], "A3": [ghost, votes()[1]]}, THREE, votes()[1:2])
    assert (history.entries, history.loss) == (ENTRIES[:2], Loss(certain=1, stranded=0, reached=1))


def test_a_gap_is_never_filled_with_a_no_op() -> None:
    wals = {"A1": [CompactedRecord(2)], "A2": [], "L1": [ChosenRecord(3, NUMBER, NOOP), ENTRIES[0]]}
    history = recover_prefix(wals, THREE)
    assert (history.entries, history.loss) == (ENTRIES[:1], Loss(certain=1, stranded=1, reached=3))


def test_what_the_acceptors_have_dropped_is_named_as_lost(tmp_path: Path) -> None:
    old = survivors(tmp_path, L1=learned(2), A1=[CompactedRecord(40)]).directory
    output = run("init", tmp_path / "new", "--from", old, "--accept-loss").output
    assert "The old cluster had chosen instance 40: all after 2 is lost." in output
