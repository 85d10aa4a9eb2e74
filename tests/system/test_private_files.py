"""Files that only their owner can read."""

import errno
import os

from paxos_engine.system.private_files import open_private, tighten, write_private
from tests.file_modes import mode_of, usual_umask


@usual_umask()
def test_a_new_file_is_private_from_its_creation(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "fchmod", lambda descriptor, mode: None)
    write_private(tmp_path / "marks.csv", b"7")
    assert mode_of(tmp_path / "marks.csv") == 0o600


@usual_umask()
def test_an_existing_file_is_replaced_and_private(tmp_path):
    (path := tmp_path / "marks.csv").write_bytes(b"an older table")
    write_private(path, b"7")
    assert (path.read_bytes(), mode_of(path)) == (b"7", 0o600)


@usual_umask()
def test_a_pipe_keeps_its_mode(tmp_path):
    os.mkfifo(pipe := tmp_path / "pipe")
    os.close(open_private(pipe, os.O_RDWR))
    tighten(pipe)
    assert mode_of(pipe) == 0o644


def test_tightening_gives_the_owner_no_new_rights(tmp_path):
    (path := tmp_path / "log").touch()
    path.chmod(0o444)
    tighten(path)
    assert mode_of(path) == 0o400


@usual_umask()
def test_tightening_leaves_links_folders_and_missing_files_alone(tmp_path):
    (shared := tmp_path / "shared").touch()
    (tmp_path / "link").symlink_to(shared)
    (tmp_path / "folder").mkdir()
    for name in ("link", "folder", "missing"):
        tighten(tmp_path / name)
    assert (mode_of(shared), mode_of(tmp_path / "folder")) == (0o644, 0o755)
    assert not (tmp_path / "missing").exists()


@usual_umask()
def test_a_file_system_without_modes_still_takes_the_file(tmp_path, monkeypatch):
    def refuse(descriptor, mode):
        raise PermissionError(errno.EPERM, "Operation not permitted")

    (path := tmp_path / "marks.csv").touch()
    monkeypatch.setattr(os, "fchmod", refuse)
    write_private(path, b"7")
    assert path.read_bytes() == b"7"
