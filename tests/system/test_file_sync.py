"""What a user saves is synced before it gets its name, where the file system can do that."""

import errno
import os
from pathlib import Path
from unittest.mock import Mock

import pytest

from paxos_engine.lab import Lab, LabError
from paxos_tui.console import settings
from paxos_tui.course import progress
from tests.storage.syncs import SyncWatcher

RECORDING = Path(__file__).parents[1] / "released/1.3.1/trace.jsonl.gz"

SAVES = {
    "a branch": lambda path: Lab().save(path, overwrite=True),
    "a branch with its past": lambda path: Lab.from_recording(RECORDING, 50).save(
        path, overwrite=True
    ),
    "progress": lambda path: progress._write(path, {}),
    "settings": lambda path: settings._replace_file(path, b"ascii = true"),
}

pytestmark = pytest.mark.parametrize("save", SAVES.values(), ids=SAVES)


def test_each_file_is_synced_whole_before_it_is_renamed(save, tmp_path, monkeypatch):
    watcher = SyncWatcher(monkeypatch)
    replace = Path.replace
    was_synced = {}

    def watched(draft, target):
        was_synced[target] = watcher.is_synced(draft)
        return replace(draft, target)

    monkeypatch.setattr(Path, "replace", watched)
    save(tmp_path / "saved.toml")
    assert was_synced[tmp_path / "saved.toml"]
    assert all(was_synced.values())


@pytest.mark.parametrize("code", [errno.EINVAL, errno.ENOSYS, errno.ENOTSUP])
def test_a_file_system_without_fsync_gets_the_file(save, code, tmp_path, monkeypatch):
    monkeypatch.setattr(os, "fsync", Mock(side_effect=OSError(code, "no fsync")))
    save(tmp_path / "saved.toml")
    assert (tmp_path / "saved.toml").read_bytes()


def test_a_failed_sync_is_reported_and_keeps_the_old_file(save, tmp_path, monkeypatch):
    path = tmp_path / "saved.toml"
    path.write_text("old")
    monkeypatch.setattr(os, "fsync", Mock(side_effect=OSError(errno.EIO, "bad disk")))
    with pytest.raises((OSError, LabError), match="bad disk"):
        save(path)
    assert path.read_text() == "old"
