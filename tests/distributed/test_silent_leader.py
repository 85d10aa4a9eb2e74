"""A subscription leaves a silent leader for a primary that has new commands, and only for that."""

from contextlib import ExitStack
from functools import partial
from pathlib import Path

import pytest

from paxos_engine.distributed.client import page_sizer, primary_probe, remote_subscription
from paxos_engine.distributed.client.background_loop import BackgroundLoop
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process.history_service import PRESENT, HistoryPage, ReadHistory
from paxos_engine.distributed.process.services import pack_value
from tests.distributed.harness import TIMEOUT, wait_for
from tests.distributed.mock_servers import serving


class Leaders:
    """Mock leaders. The first that is asked for a page never answers, but keeps its connection."""

    def __init__(self):
        self.asked = []  # for a page
        self.probes = 0
        self.primary = None
        self.applied = 0

    def answer(self, name, request):
        page = HistoryPage((self.applied + 1, 0), name == self.primary, [])
        if request.instance == PRESENT:
            self.probes += 1
            return page
        if request.instance > 1:
            return None
        self.asked.append(name)
        page.commands = [(1, pack_value(f"from {name}"))]
        return None if name == self.asked[0] else page

    def report(self, primary, applied):
        """Change the reports, and wait until the subscription has seen them."""
        self.primary = None
        self.applied = applied
        self.primary = primary
        probes = self.probes
        wait_for(lambda: self.probes > probes + 6 or len(self.asked) > 1)


@pytest.mark.parametrize("successor", [0, 1])
def test_a_silent_leader_is_left_once_a_primary_is_ahead(monkeypatch, successor):
    monkeypatch.setattr(page_sizer, "MIN_TIMEOUT", 10 * TIMEOUT)
    monkeypatch.setattr(page_sizer, "MIN_OVERDUE_SECONDS", 0.0)
    monkeypatch.setattr(primary_probe, "LONG_POLL_SECONDS", 0.0)
    monkeypatch.setattr(remote_subscription, "CHECK_SECONDS", 0.01)
    spec = plan_cluster(Path("c"), leaders=3)
    key = ClusterKey.generate()
    leaders = Leaders()
    with ExitStack() as stack:
        for name in spec.leaders:
            answer = partial(leaders.answer, name)
            stack.enter_context(serving(spec, key, name, "service", ReadHistory, answer))
        history = remote_subscription.RemoteSubscription(spec, key, 1, None, None, BackgroundLoop())
        stack.callback(history.join)
        stack.callback(history.close)
        (silent,) = wait_for(lambda: leaders.asked)
        primary = [name for name in spec.leaders if name != silent][successor]
        leaders.report(primary, applied=0)
        leaders.report(None, applied=1)
        assert leaders.asked == [silent]
        leaders.report(primary, applied=1)
        assert history.get(TIMEOUT).value == f"from {primary}"


def test_a_page_on_a_slow_link_is_not_overdue_again_and_again():
    sizer = page_sizer.PageSizer()
    sizer.on_timeout()
    sizer.on_timeout()
    assert sizer.overdue_after > 1.3
    sizer.on_page(page_sizer.MIN_PAGE_BYTES, 1.3)
    assert sizer.overdue_after > 1.3
    sizer.on_page(page_sizer.MIN_PAGE_BYTES, 0.01)
    assert sizer.overdue_after == page_sizer.MIN_OVERDUE_SECONDS
