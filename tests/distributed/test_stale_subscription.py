"""A subscription or a watch that reaches no leader says so once, and again when that is over."""

from contextlib import ExitStack
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import pytest

from paxos_engine import Store, connect
from paxos_engine.distributed.client import remote_subscription
from paxos_engine.distributed.client.connection import Connection
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process.history_service import HistoryPage, ReadHistory
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.mock_servers import serving

STALE = "a subscription or watch has reached no leader for {:g} s, so it may be out of date"
BACK = "a subscription or watch reads from a leader again"
REPLY = "reply"


def lines_after(steps, monkeypatch, caplog):
    """Return the log of two leaders and 10 seconds, after requests and replies at given times."""
    clock = SimpleNamespace()
    monkeypatch.setattr(remote_subscription, "time", clock)
    silence = remote_subscription._SilenceLog(2, 10)
    for now, step in steps:
        clock.monotonic = partial(float, now)
        if step == REPLY:
            silence.on_reply()
        else:
            silence.before_request(step)
    return caplog.messages


@pytest.mark.parametrize(
    "steps",
    [
        [(0, "L1"), (1, "L2"), (9.9, "L1"), (10, REPLY)],
        [(0, "L1"), (12, "L2"), (12, REPLY), (12, "L1"), (24, "L2"), (24, REPLY)],
        [(0, "L1"), (0, REPLY), (60, "L1"), (60, "L2"), (61, "L1"), (61, REPLY)],
    ],
    ids=["short outage", "frozen leader", "slow reader"],
)
def test_nothing_is_logged_unless_all_leaders_are_silent_for_long(steps, monkeypatch, caplog):
    assert lines_after(steps, monkeypatch, caplog) == []


def test_each_outage_has_its_two_lines(monkeypatch, caplog):
    outage = [(0, "L1"), (1, "L2"), (10, "L1"), (50, "L2"), (51, REPLY), (52, REPLY)]
    steps = [(start + now, step) for start in (0, 100) for now, step in outage]
    assert lines_after(steps, monkeypatch, caplog) == [STALE.format(10), BACK] * 2


def test_a_subscription_warns_after_the_timeout_of_its_connection(caplog):
    spec = plan_cluster(Path("c"))
    key = ClusterKey.generate()
    page = HistoryPage((1, 0), leading=False, commands=[])
    with ExitStack() as stack:
        connection = stack.enter_context(Connection(spec, key, timeout=0.1))
        stack.enter_context(connection.subscribe())
        wait_for(lambda: caplog.messages)
        stack.enter_context(serving(spec, key, "L2", "service", ReadHistory, lambda request: page))
        wait_for(lambda: BACK in caplog.messages)
    assert caplog.messages[:2] == [STALE.format(0.1), BACK]


@pytest.mark.slow
def test_a_watch_is_silent_in_a_takeover_and_goes_on_after_an_outage(tmp_path, caplog):
    directory = tmp_path / "demo"

    def set_key(value):
        with connect(directory, TIMEOUT) as writer:
            Store(writer, TIMEOUT).set("k", value)

    with LocalCluster(directory, acceptors=1) as cluster, connect(directory, 3) as connection:
        watch = Store(connection, TIMEOUT).watch("k")
        cluster.control(cluster.wait_until_ready(), "kill")
        set_key("1")
        assert (watch.get(TIMEOUT).new, watch.get(3.5), caplog.messages) == ("1", None, [])
        cluster.stop()
        wait_for(lambda: caplog.messages)
        cluster.start()
        set_key("2")
        assert watch.get(TIMEOUT).new == "2"
    assert caplog.messages == [STALE.format(3), BACK]
