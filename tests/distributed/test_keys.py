"""Who may have access to the key, and what helps if others do."""

from __future__ import annotations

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
    with pytest.raises(ConfigError, match="mount it with mode 440") as error:
        load("root", 0o444)
    assert "run chmod" not in str(error.value)


def test_a_key_with_the_wrong_group_gets_advice(load, monkeypatch):
    denied = PermissionError(errno.EACCES, "Permission denied")
    monkeypatch.setattr(spec, "read_text_file", Mock(side_effect=denied))
    with pytest.raises(ConfigError, match="Permission denied: mount it with mode 440"):
        load("root", 0o440)
