"""Who may have access to the key, and what helps if others do."""

import errno
import os
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from paxos_engine import ConfigError
from paxos_engine.distributed import keys, spec
from paxos_engine.distributed.init.create import write_key


@pytest.fixture
def load(tmp_path, monkeypatch):
    write_key(tmp_path)
    path = tmp_path / keys.KEY_FILE

    def load_with(owner, mode):
        uid = path.stat().st_uid
        monkeypatch.setattr(keys, "ROOT", uid if owner == "root" else uid + 1)
        path.chmod(mode)
        return keys.load_key(tmp_path)

    return load_with


def test_only_root_may_let_a_group_read_it(load):
    assert load("root", 0o440) == load("root", 0o640) == load("user", 0o400)
    with pytest.raises(ConfigError, match="chmod 600"):
        load("user", 0o440)


@pytest.mark.parametrize("mode", [0o660, 0o650, 0o444, 0o604, 0o642])
def test_any_further_access_is_refused(load, mode):
    with pytest.raises(ConfigError, match=f"mode {mode:o}"):
        load("root", mode)


@pytest.mark.parametrize(
    ("call", "result"), [("statvfs", SimpleNamespace(f_flag=os.ST_RDONLY)), ("geteuid", 54321)]
)
def test_chmod_is_not_advised_where_it_cannot_work(load, monkeypatch, call, result):
    monkeypatch.setattr(os, call, lambda *_: result)
    with pytest.raises(ConfigError, match="mount it as a secret with mode 440") as error:
        load("root", 0o444)
    assert "run chmod" not in str(error.value)


@pytest.mark.parametrize("owner", ["root", "user"])
@pytest.mark.parametrize(("mode", "folder_mode"), [(0o660, 0o700), (0o664, 0o2770)])
def test_a_mode_that_a_mount_may_set_again_needs_a_secret(load, tmp_path, owner, mode, folder_mode):
    tmp_path.chmod(folder_mode)
    with pytest.raises(ConfigError, match=r"\): mount it as a secret .* fsGroup") as error:
        load(owner, mode)
    assert "run chmod" not in str(error.value)
    assert load("root", 0o440)


def test_a_plain_copy_needs_only_chmod(load):
    with pytest.raises(ConfigError, match=r"\): run chmod 600"):
        load("user", 0o664)


def test_a_key_with_the_wrong_group_gets_advice(load, monkeypatch):
    denied = PermissionError(errno.EACCES, "Permission denied")
    monkeypatch.setattr(spec, "read_text_file", Mock(side_effect=denied))
    with pytest.raises(ConfigError, match="Permission denied: mount it as a secret with mode 440"):
        load("root", 0o440)
