"""`Throttle` limits the share of time spent on checkpoints, and ignores outliers."""

import time
from itertools import pairwise

from paxos_engine.journal.throttle import Throttle


def test_one_slow_call_does_not_delay_the_next(monkeypatch) -> None:
    now = [0.0]
    monkeypatch.setattr(time, "perf_counter", lambda: now[0])
    monkeypatch.setattr(time, "thread_time", lambda: now[0])
    copies = Throttle(100)
    waits = []
    for cost in (0.01, 0.01, 5.0, 0.01, 0.02, 0.02):
        while not copies.may:
            now[0] += 0.1
        waits.append(round(now[0], 1))
        copies.begin()
        now[0] += cost
        copies.end()
        now[0] = round(now[0], 2)
    between = [round(later - earlier, 1) for earlier, later in pairwise(waits)]
    assert between == [0.0, 1.0, 6.1, 1.0, 1.0]
