"""A signal that `nohup` ignores stays ignored."""

import signal
from collections.abc import Iterator
from unittest.mock import Mock

import pytest

from paxos_tui.commands.reports.explore import _stopping
from paxos_tui.commands.shared.cluster import stopping


@pytest.fixture(autouse=True)
def nohup() -> Iterator[None]:
    previous = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    yield
    signal.signal(signal.SIGHUP, previous)


def test_run_survives_a_hang_up_but_not_kill() -> None:
    with stopping(Mock()):
        signal.raise_signal(signal.SIGHUP)
        with pytest.raises(SystemExit, match="143"):
            signal.raise_signal(signal.SIGTERM)


def test_explore_survives_a_hang_up_but_not_kill() -> None:
    previous = signal.getsignal(signal.SIGTERM)
    with _stopping() as stop:
        signal.raise_signal(signal.SIGHUP)
        assert not stop.number
        signal.raise_signal(signal.SIGTERM)
        assert stop.number == signal.SIGTERM
        assert signal.getsignal(signal.SIGTERM) == previous, "a second one ends it at once"
