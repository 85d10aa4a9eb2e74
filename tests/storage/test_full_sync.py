"""On macOS only F_FULLFSYNC reaches the disk. These tests imitate that system."""

import errno
import fcntl
import os

import pytest

from paxos_engine.storage.device import SystemDevice

FULL = 51


def sync(monkeypatch, error=None):
    """Return the system calls that a sync makes if F_FULLFSYNC fails with `error`, if any."""
    calls = []

    def control(descriptor, command):
        calls.append(command)
        if error:
            raise OSError(error, os.strerror(error))

    with monkeypatch.context() as system:
        system.setattr(fcntl, "F_FULLFSYNC", FULL, raising=False)
        system.setattr(fcntl, "fcntl", control)
        system.setattr(os, "fsync", lambda descriptor: calls.append("fsync"))
        SystemDevice().sync(-1)
    return calls


def test_a_sync_is_a_full_one_where_there_is_one(monkeypatch):
    assert sync(monkeypatch) == [FULL]


@pytest.mark.parametrize("error", [errno.ENOTSUP, errno.ENOTTY, errno.EINVAL])
def test_a_file_system_without_full_sync_gets_a_plain_fsync(monkeypatch, error):
    assert sync(monkeypatch, error) == [FULL, "fsync"]


@pytest.mark.parametrize("error", [errno.EIO, errno.ENOSPC])
def test_a_failed_full_sync_is_not_hidden_by_a_plain_one(monkeypatch, error):
    with pytest.raises(OSError, match=os.strerror(error)):
        sync(monkeypatch, error)
