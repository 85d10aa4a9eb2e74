"""The benchmark `store` measures a watch's start, and its delay."""

from benchmarks.protocol import store


def test_a_watch_begins_with_all_keys() -> None:
    sample = store.time_watch(300)
    assert sample["keys"] == 300
    assert sample["ms"] > 0


def test_each_change_is_timed_from_its_own_set() -> None:
    sample = store.time_change(0.01)
    assert sample.keys() == {store.SET, store.CHANGE}
    assert min(sample.values()) > 0
