"""Backup files: their format, how they appear on disk, and what `init --from` makes of them."""

import errno
import gzip
import io
import json
import os
import random
import re
import socket
import stat
import sys
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest

from paxos_engine import ChosenCommand, StateReached, StorageError
from paxos_engine.distributed.backup import file_format
from paxos_engine.distributed.backup.file_format import BackupWriter, InvalidBackup, read_backup
from paxos_engine.distributed.backup.output_file import output_file
from paxos_engine.distributed.backup.output_stream import OutputStream
from paxos_engine.distributed.init import restore
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.init.restore import history_of
from paxos_engine.distributed.spec import Options, load_spec
from paxos_engine.roles.clients import sessions
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.runtime.subscription import read_next
from paxos_engine.storage.device import SystemDevice
from tests.distributed.commands import mistake, run
from tests.work_budget import seeds

pytestmark = pytest.mark.usefixtures("no_syncs")

SPEC = plan_cluster(Path(), hosts=["a.example", "b.example"], leaders=3, options=Options(batch=8))
ITEMS = [StateReached(4, b'{"n": "7"}'), ChosenCommand(5, "incr n"), ChosenCommand(5, b"\0")]
VALUES = ("incr n", "set k \ud800é", "", b"", b"\xff\n")


def written(items=ITEMS, instance: int = 6, spec=SPEC) -> bytes:
    stream = io.BytesIO()
    writer = BackupWriter(stream, spec, 1_800_000_000)
    for item in items:
        writer.add(item)
    writer.finish(instance)
    assert writer.size == stream.tell()
    return stream.getvalue()


def read(data: bytes):
    return read_backup(io.BytesIO(data), "f")


def saved(directory: Path, data: bytes) -> Path:
    (directory / "backup").write_bytes(data)
    return directory / "backup"


def random_history(rng: random.Random) -> tuple[list, int]:
    items = []
    instance = 1
    for _ in range(rng.randrange(8)):
        instance += rng.choice((1, 1, 2, 3, 4, 9))
        if rng.random() < 0.2:
            items.append(StateReached(instance, b'{"n": "%d"}' % instance))
        else:
            items += [ChosenCommand(instance, rng.choice(VALUES)) for _ in range(rng.randint(1, 3))]
    return items, instance + rng.randrange(3)


def test_a_file_of_format_1_stays_readable() -> None:
    backup = read(Path(__file__).with_name("format-1.backup").read_bytes())
    assert ([backup.state, *backup.commands], backup.instance) == (ITEMS, 6)
    assert (backup.spec.leaders, backup.taken_at.year) == (SPEC.leaders, 2027)


@seeds(60, 3000)
def test_the_restored_history_has_each_command_in_its_instance(
    seeds: range, monkeypatch: pytest.MonkeyPatch
) -> None:
    for module in (sessions, restore):
        monkeypatch.setattr(module, "SESSION_TTL", 3)
    for seed in seeds:
        items, last = random_history(random.Random(seed))
        states = [at for at, item in enumerate(items) if isinstance(item, StateReached)]
        log = history_of(read(written(items, last))).apply(ReplicatedLog())
        found = []
        (item, position) = read_next(log, (1, 0))
        while item:
            found.append(item)
            item, position = read_next(log, position)
        assert (found, log.applied_up_to) == (items[max(states, default=0) :], last), seed


@seeds(3, 100)
def test_every_cut_and_every_changed_byte_is_refused_as_such(seeds: range) -> None:
    for seed in seeds:
        rng = random.Random(seed)
        data = written(*random_history(rng))
        for at in range(1, len(data)):
            with pytest.raises(InvalidBackup, match=f"is cut off after {at:,} bytes"):
                read(data[:at])
            changed = bytes([data[at] ^ rng.randrange(1, 256)])
            cause = "is damaged" if at > data.index(b"\n") else "damaged|not a backup|has format"
            with pytest.raises(InvalidBackup, match=cause):
                read(data[:at] + changed + data[at + 1 :])
            with pytest.raises(InvalidBackup):
                read(data[:at] + data[rng.choice((at + 1, at + 17, at - 1)) :])


@seeds(300, 20_000)
def test_any_records_with_a_valid_checksum_are_restored_or_refused(seeds: range) -> None:
    numbers = (0, 1, 2, 2, 3, 5, 5, 5, 2**40, 2**64 - 1)
    for seed in seeds:
        rng = random.Random(seed)
        stream = io.BytesIO()
        writer = BackupWriter(stream, SPEC, rng.choice(numbers))
        for _ in range(rng.randrange(3)):
            kind = rng.choice(b"CSTTBX")
            body = rng.choice((b"", b"{}", b"\xff", b"incr n"))
            writer._write_record(bytes([kind]), rng.choice(numbers), body)
        writer.finish(rng.choice(numbers))
        try:
            backup = read(stream.getvalue())
            history = history_of(backup)
        except InvalidBackup:
            continue
        machine = Mock(apply=Mock(return_value="ok"))
        history.apply(ReplicatedLog(Mock(return_value=machine)))
        assert machine.apply.call_count == len(backup.commands), seed


@pytest.mark.parametrize(
    ("data", "cause"),
    [
        (b"", "is empty"),
        (b"SQLite format 3\0", "is not a backup"),
        (gzip.compress(written()), "is compressed"),
        (written()[:-1], "is cut off"),
        (written() * 2, "more data follows its end"),
        (written().replace(b"\n", b"\r\n"), "changed its line endings"),
        (written().replace(b"incr", b"decr"), "do not match its checksum"),
        (file_format.MAGIC + b"4\nanything", "has format 4"),
        (written([StateReached(3, b"[]")]), "restore() failed at instance 3"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_init_names_the_cause_and_writes_nothing(tmp_path: Path, data: bytes, cause: str) -> None:
    assert cause in mistake("init", tmp_path / "new", "--from", saved(tmp_path, data))
    assert not (tmp_path / "new").exists()


def test_a_backup_imports_only_the_machine_that_the_user_names(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "path", [*sys.path, str(tmp_path)])
    (tmp_path / "named_in_backup.py").write_text("raise OSError('imported')")
    file = saved(tmp_path, written(spec=replace(SPEC, machine="named_in_backup:M")))
    init = ("init", tmp_path / "new", "--from", file)
    assert "give --machine named_in_backup:M" in mistake(*init)
    other = ("--machine", "tests.runtime.mistakes:Total")
    assert "belongs to the state machine named_in_backup:M" in mistake(*init, *other)
    assert "cannot be loaded: OSError: imported" in mistake(*init, "--machine", "named_in_backup:M")
    saved(tmp_path, written())
    assert "leave out --machine" in mistake(*init, *other)
    assert not (tmp_path / "new").exists()


def test_a_restored_cluster_has_the_settings_but_not_the_hosts_or_the_key(tmp_path: Path) -> None:
    new = tmp_path / "new"
    new.mkdir()
    (new / "cluster.key").touch()
    assert "to get a new key" in mistake("init", new, "--from", saved(tmp_path, written()))
    (new / "cluster.key").unlink()
    assert "up to instance 6." in run("init", new, "--from", "-", stdin=written()).output
    spec = load_spec(new)
    assert (spec.nodes.keys(), spec.options) == (SPEC.nodes.keys(), SPEC.options)
    assert {address.host for address in spec.nodes.values()} == {"127.0.0.1"}
    assert spec.predecessor == SPEC.id != spec.id
    assert "already holds a cluster" in mistake("init", new, "--from", tmp_path / "backup")


def test_named_hosts_get_the_ports_of_the_original_unless_it_runs(tmp_path: Path) -> None:
    original = plan_cluster(Path())
    options = ("--from", saved(tmp_path, written(spec=original)), "--hosts", "127.0.0.1")
    with socket.create_server(original.nodes["A2"]):
        assert "is in use" in run("init", tmp_path / "drill", *options).stderr
    assert not {*load_spec(tmp_path / "drill").nodes.values()} & {*original.nodes.values()}
    run("init", tmp_path / "new", *options)
    assert load_spec(tmp_path / "new").nodes == original.nodes


def test_an_interrupted_restore_can_be_repeated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    init = ("init", tmp_path / "new", "--from", saved(tmp_path, written()))
    with monkeypatch.context() as patch:
        patch.setattr(restore, "activate", Mock(side_effect=OSError(errno.ENOSPC, "No space")))
        assert re.search("No space.* repeat this command$", mistake(*init))
    assert not (tmp_path / "new/cluster.toml").exists()
    assert run(*init).exception is None


@pytest.mark.parametrize("has_links", [True, False])
def test_a_file_appears_whole_or_not_at_all(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_links: bool
) -> None:
    if not has_links:
        monkeypatch.setattr(os, "link", Mock(side_effect=PermissionError))
    path = tmp_path / "backup"

    def write(data: bytes, meanwhile=lambda: None, **options: bool) -> None:
        with output_file(path, **options) as stream:
            stream.write(data)
            meanwhile()

    with pytest.raises(StorageError, match="exists"):
        write(b"mine", lambda: path.write_bytes(b"theirs"))
    assert path.read_bytes() == b"theirs"
    path.unlink()
    write(old := written())
    with pytest.raises(StorageError, match="--force"):
        write(b"new", pytest.fail)
    with pytest.raises(KeyboardInterrupt):
        write(b"new", Mock(side_effect=KeyboardInterrupt), overwrite=True)
    with monkeypatch.context() as patch:
        patch.setattr(SystemDevice, "sync", Mock(side_effect=OSError(errno.ENOSPC, "No space")))
        with pytest.raises(StorageError, match="cannot be written: No space"):
            write(b"new", overwrite=True)
    assert (path.read_bytes(), stat.S_IMODE(path.stat().st_mode)) == (old, 0o600)
    write(b"new", overwrite=True)
    assert (path.read_bytes(), [*tmp_path.iterdir()]) == (b"new", [path])


@pytest.mark.parametrize("overwrite", [False, True])
def test_a_file_that_is_no_backup_is_never_replaced(tmp_path: Path, overwrite: bool) -> None:
    (key := tmp_path / "cluster.key").write_bytes(b"of another cluster")
    with pytest.raises(StorageError, match="is no backup"), output_file(key, overwrite=overwrite):
        pass
    assert (key.read_bytes(), [*tmp_path.iterdir()]) == (b"of another cluster", [key])


@pytest.mark.parametrize("size", [0, 5, 30])
def test_an_empty_or_a_cut_backup_is_replaced(tmp_path: Path, size: int) -> None:
    (path := tmp_path / "backup").write_bytes(written()[:size])
    with output_file(path, overwrite=True) as stream:
        stream.write(b"new")
    assert path.read_bytes() == b"new"


def test_the_next_backup_removes_what_a_killed_one_left(tmp_path: Path) -> None:
    left = {".monday.abcd1234.partial": written()[:30], ".sunday.abcd1234.partial": b""}
    foreign = tmp_path / ".film.abcd1234.partial"
    foreign.write_bytes(b"of another program")
    with output_file(tmp_path / "slow"):
        for name, data in left.items():
            (tmp_path / name).write_bytes(data)
        with output_file(tmp_path / "tuesday"):
            pass
    assert {path.name for path in tmp_path.iterdir()} == {foreign.name, "slow", "tuesday"}


def test_an_output_that_would_lose_or_damage_the_backup_is_refused(tmp_path: Path) -> None:
    reader, writer = os.pipe()
    with open(reader), open(writer, "w") as pipe, open(os.devnull, "w") as null:
        assert not OutputStream(pipe, null).is_shared
        with pytest.raises(StorageError, match="leave out 2>&1"):
            OutputStream(pipe, pipe)
        with pytest.raises(StorageError, match="closed"):
            OutputStream(null, pipe)
    with (tmp_path / "backup").open("wb", buffering=0) as file:
        output = OutputStream(file, file)
        file.write(b"backup, and a warning")
        with pytest.raises(StorageError, match="something else wrote"):
            output.finish(len(b"backup"))


def test_check_reads_a_backup_whole_and_restores_nothing(tmp_path: Path) -> None:
    data = written()
    backup = read_backup(io.BytesIO(data), "")
    file = saved(tmp_path, data)
    assert run("backup", "--check", file).output == (
        f"The backup is whole, up to instance {backup.instance} ({len(data):,} bytes).\n"
        f"It is from cluster {backup.spec.id}, at {backup.taken_at:%Y-%m-%d %H:%M:%S} UTC.\n"
    )
    assert json.loads(run("backup", "--check", "-", "--json", stdin=data).output) == {
        "instance": backup.instance,
        "bytes": len(data),
        "taken_at": backup.taken_at.isoformat(),
        "cluster": backup.spec.id,
        "without_quorum": False,
    }
    assert list(tmp_path.iterdir()) == [file]
    assert "is cut off" in mistake("backup", "--check", saved(tmp_path, data[:-1]))
    assert "No such file" in mistake("backup", "--check", tmp_path / "missing")
