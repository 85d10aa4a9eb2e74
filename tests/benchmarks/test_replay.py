"""The replay benchmark."""

from dataclasses import replace

import pytest

from benchmarks.measuring.scale import QUICK
from benchmarks.traces.replay import INDEX, OPERATIONS, measure
from benchmarks.traces.trace import PARSE


@pytest.mark.usefixtures("_in_this_process")
def test_the_pass_and_every_wait_stand_beside_parsing_the_same_file() -> None:
    a_pass, waits = measure(replace(QUICK, events=200, rounds=2), lambda step: None)
    assert a_pass.title.startswith("a pass over 200 events")
    assert [row.name for row in a_pass.rows] == [PARSE, "read", INDEX]
    assert [row.name for row in waits.rows] == [PARSE, *OPERATIONS]
    for row in a_pass.rows:
        assert list(row.figures) == ["CPU us an event", "MiB"]
    for row in [*a_pass.rows[1:], *waits.rows[1:]]:
        first = next(iter(row.figures.values()))
        assert len(first.values) == 2
        assert list(first.ratios) == [PARSE]
    an_event = a_pass.rows[0].figures["CPU us an event"].values
    all_of_them = waits.rows[0].figures["CPU ms"].values
    assert [cost * 200 / 1e3 for cost in an_event] == pytest.approx(all_of_them)
