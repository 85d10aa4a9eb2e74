"""The benchmark of a class in the browser."""

import pytest

from benchmarks.browser import serve


@pytest.mark.soak
def test_a_visitor_in_each_lesson_is_answered():
    sample = serve._sample(len(serve.LESSONS), 2)
    assert 0 < sample["median ms"] <= sample[serve.P95]
    assert sample[serve.MEMORY] > 20 * len(serve.LESSONS)
