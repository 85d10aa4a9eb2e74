"""Values are stored in clear, so other users cannot read a data directory."""

import shutil

from paxos_engine.roles.effects import RoundRecord
from tests.file_modes import mode_of, usual_umask
from tests.storage.data_dirs import open_dir


def modes(folder):
    files = {mode_of(path) for path in folder.rglob("*") if path.is_file()}
    folders = {mode_of(path) for path in folder.rglob("*") if path.is_dir()}
    return files, folders


def expose(folder):
    for path in folder.rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)


@usual_umask()
def test_a_new_directory_is_private_also_after_a_compaction(tmp_path):
    data = open_dir(tmp_path / "parent/data")
    data.disks["A1"].replace([RoundRecord(5)])
    data.close()
    assert modes(tmp_path / "parent") == ({0o600}, {0o700})
    assert mode_of(tmp_path / "parent") == 0o755


@usual_umask()
def test_the_logs_are_private_in_folders_that_the_user_made(tmp_path):
    (tmp_path / "data/A1").mkdir(parents=True)
    open_dir(tmp_path / "data").close()
    assert modes(tmp_path)[0] == {0o600}
    assert mode_of(tmp_path / "data") == mode_of(tmp_path / "data/A1") == 0o755


def test_our_files_in_an_old_directory_are_tightened(path):
    shutil.copytree(path / "L1", path / "before-restore-7/L1")
    for name in ("before-disk-2.log-00000001", "outdated.saved-4.log-00000002"):
        (path / "A1" / name).write_bytes(b"values")
    (path / "A2/log-00000001").write_bytes(b"a damaged log")
    expose(path)
    open_dir(path).close()
    assert modes(path)[0] == {0o600}


def test_the_files_of_a_user_keep_their_modes(path):
    theirs = [path / "notes.txt", path / "L1/shop.sqlite", path / "L1/log-00000001.txt"]
    for file in theirs:
        file.touch()
    expose(path)
    open_dir(path).close()
    assert set(map(mode_of, theirs)) == {0o644}
