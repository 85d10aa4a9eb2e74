"""A class's folder holds the link's secret and the return codes: it is private and durable."""

import pytest

from paxos_tui.web.roster import Roster, RosterError
from tests.storage.syncs import SyncWatcher


def test_other_users_cannot_read_the_folder_or_the_secret(tmp_path):
    roster = Roster(tmp_path / "class")
    with roster.locked():
        roster.secret()
    assert roster.folder.stat().st_mode & 0o777 == 0o700
    assert (roster.folder / "secret").stat().st_mode & 0o777 == 0o600


def test_a_second_server_is_kept_out_of_the_folder(tmp_path):
    refusal = pytest.raises(RosterError, match="another server uses")
    with Roster(tmp_path).locked(), refusal, Roster(tmp_path).locked():
        pass


def test_a_visitors_file_is_synced(tmp_path, monkeypatch):
    syncs = SyncWatcher(monkeypatch)
    Roster(tmp_path).add("Ada")
    assert syncs.is_synced(tmp_path / "visitor-1.json")
