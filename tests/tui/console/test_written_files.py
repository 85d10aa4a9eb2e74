"""The console's settings survive a power cut, and its crash reports are private."""

import tempfile

import pytest

from paxos_tui.console.crash_report import LOG_NAME, report_crash
from paxos_tui.console.settings import Settings
from tests.storage.syncs import SyncWatcher


def test_a_kept_theme_is_synced(tmp_path, monkeypatch):
    syncs = SyncWatcher(monkeypatch)
    path = tmp_path / "settings.toml"
    Settings(path).keep_theme("paxos-safe")
    assert syncs.synced_bytes(path) == b'theme = "paxos-safe"\n'


@pytest.mark.parametrize("has_state_directory", [True, False])
def test_other_users_cannot_read_a_crash_report(tmp_path, monkeypatch, has_state_directory):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    if not has_state_directory:
        (tmp_path / "state").touch()
    report_crash(ValueError(), {})
    (log,) = tmp_path.rglob(LOG_NAME)
    assert log.parent.stat().st_mode & 0o777 == 0o700
